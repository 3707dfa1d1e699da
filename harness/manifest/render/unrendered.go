package render

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/redact"
)

// A cause is a reason why sources are not rendered. See manifest.UnrenderedSource for its fields.
type cause struct {
	risk         manifest.Risk
	text, remedy string
}

var (
	causeInvalidSource  = cause{manifest.RiskBroken, "the source is not valid", "Fix the field that the message names."}
	causeExternalSource = cause{manifest.RiskExternal, "the source is not in this repository",
		"Render it and pipe the output to: reckon check -"}
	causeEndlessNesting = cause{manifest.RiskBroken, "Applications create each other endlessly", "Remove the cycle."}
	causeInvalidChart   = cause{manifest.RiskBroken, "the chart cannot be loaded", "Fix it, or the file that the message names."}
	causeRenderFailed   = cause{manifest.RiskBroken, "the chart fails to render",
		"Fix the template, or pass the values that it needs with --values."}
	causeRolloutFailed = cause{manifest.RiskBroken, "a chart with a Rollout fails to render", causeRenderFailed.remedy}
	causeInvalidValues = cause{manifest.RiskBroken, "the values file is not valid", "Fix the file."}
	causePartialValues = cause{manifest.RiskExternal, "the chart does not render with this values file alone",
		"Pass all the files of a release with --values."}
	causeNeedsValues = cause{manifest.RiskExternal, "the chart needs values that are not in the repository",
		"Pass the values that you install it with as --values."}
	causeRolloutNeedsValues = cause{manifest.RiskExternal, "a chart with a Rollout needs values that are not in the repository",
		causeNeedsValues.remedy}
	causeDeprecatedChart = cause{manifest.RiskExternal, "a deprecated chart that nothing deploys fails to render",
		"If you still deploy it, pass its values with --values to see the error."}
	causeIncompleteDefaults = cause{manifest.RiskNone, "the chart does not render without the values of an environment", ""}
	causeDisabledRollout    = cause{manifest.RiskNone, "the chart's Rollout is switched off",
		"To check it, pass values that switch it on with --values."}
	causeUnrelatedChart        = cause{manifest.RiskNone, "a chart without workloads fails to render", ""}
	causeUnrelatedInvalidChart = cause{manifest.RiskNone, "a chart without workloads cannot be loaded", ""}
	causeRemoteDependency      = cause{manifest.RiskExternal, "a dependency of the chart is not in this repository",
		"Run helm dependency build in the chart's directory first."}
	causeBrokenDependency = cause{manifest.RiskBroken, "a local dependency of the chart cannot be loaded",
		"Fix the dependency or its file:// path."}
	causeUnusedValues = cause{manifest.RiskNone, "no release uses these values files",
		"If you deploy the chart with them, pass them with --values."}
)

// at returns an unrendered source with this cause. Its digest covers the given content.
func (c cause) at(location, name, detail string, content ...any) manifest.UnrenderedSource {
	return manifest.UnrenderedSource{Location: location, Name: name, Cause: c.text, Detail: detail, Remedy: c.remedy, Risk: c.risk,
		MayHideOtherKinds: c.isFailureWithoutWorkloads(), Digest: manifest.DigestOf(c.text, content)}
}

func (c cause) isFailureWithoutWorkloads() bool {
	return c == causeUnrelatedChart || c == causeUnrelatedInvalidChart || c == causeUnrelatedBuild
}

// report records a source that is not rendered.
func (p *planner) report(u manifest.UnrenderedSource) {
	p.found.Unrendered = append(p.found.Unrendered, u)
}

// addUnrendered records that what an object deploys is not rendered, at the line of a field.
func (p *planner) addUnrendered(o manifest.Object, why cause, detail string, field ...string) {
	p.report(why.at(p.fieldLocation(o, field...), o.String(), detail, o.Object["spec"]))
}

// mergeEqualFailures lists a broken source once, even if it is reached in several ways, such as an
// Application that is both a plain manifest and a part of a kustomization.
func mergeEqualFailures(all []manifest.UnrenderedSource) (out []manifest.UnrenderedSource) {
	index := map[manifest.UnrenderedSource]int{}
	for _, u := range all {
		key := u
		key.Digest, key.Namespace = "", ""
		i, isListed := index[key]
		if !isListed || u.Risk != manifest.RiskBroken {
			index[key], out = len(out), append(out, u)
			continue
		}
		out[i].Digest = digestOfTexts([]string{out[i].Digest, u.Digest})
		if out[i].Namespace != u.Namespace {
			out[i].Namespace = ""
		}
	}
	return out
}

// A sourceError is the reason why a source of an Application or a Flux object is not rendered.
type sourceError struct {
	cause
	detail string
	// field is the path in the source that the error is about.
	field []string
}

func (e *sourceError) Error() string { return e.detail }

// atField attributes an error to a field of a source. Unless it has a cause, the source is invalid.
func atField(err error, field ...string) error {
	if known, ok := errors.AsType[*sourceError](err); ok {
		return &sourceError{known.cause, known.detail, field}
	}
	return &sourceError{causeInvalidSource, oneLine(err), field}
}

// errorAt returns an error with this cause for a field of a Flux object, such as "spec.path".
func (c cause) errorAt(field, format string, args ...any) *sourceError {
	return &sourceError{c, fmt.Sprintf(format, args...), strings.Split(field, ".")}
}

func fileError(name string, err error) error { return fmt.Errorf("%s: %w", name, err) }

// oneLine returns the error of a parser or a renderer as one line, without the input that it quotes.
func oneLine(err error) string { return redact.Message(strings.Join(strings.Fields(err.Error()), " ")) }

var causeAddOn = cause{manifest.RiskNone, "the chart of a cluster add-on is in another repository", ""}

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
			u.IsAddOn = true
		}
	}
}
