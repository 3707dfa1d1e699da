package render

import (
	"slices"

	"reckon.dev/reckon/harness/manifest"
)

var causeAddOn = cause{manifest.RiskNone, "the chart of a cluster add-on is in another repository, and is not checked", ""}

// addOnCharts are public charts that install a controller or an agent, and none of the user's services.
var addOnCharts = []string{
	"alloy", "argo-cd", "argo-events", "argo-rollouts", "argo-workflows", "argocd-image-updater", "aws-ebs-csi-driver", "aws-efs-csi-driver",
	"aws-load-balancer-controller", "cert-manager", "cilium", "cluster-autoscaler", "descheduler", "external-dns", "external-secrets",
	"flagger", "fluent-bit", "gatekeeper", "ingress-nginx", "istiod", "karpenter", "keda", "kube-prometheus-stack", "kube-state-metrics",
	"kyverno", "longhorn", "metallb", "metrics-server", "prometheus-adapter", "promtail", "reloader", "sealed-secrets", "traefik", "velero",
}

// markAddOns turns the missing charts of cluster add-ons into notes.
func markAddOns(sources []manifest.UnrenderedSource) {
	for i := range sources {
		if u := &sources[i]; u.Risk == manifest.RiskExternal && slices.Contains(addOnCharts, u.Chart) {
			u.Risk, u.Cause, u.Remedy = causeAddOn.risk, causeAddOn.text, causeAddOn.remedy
		}
	}
}
