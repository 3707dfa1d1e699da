package livewatch

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/workflow/live/trust"
)

func TestReleaseOf(t *testing.T) {
	const upstream, digest = "quay.io/argoproj/argo-rollouts", "@sha256:0123"
	for name, c := range map[string]struct{ image, label, component, want string }{
		"tag":                           {image: upstream + ":v1.9.2", want: "v1.9.2"},
		"tag without v":                 {image: "mirror:5000/argo-rollouts:1.9.2" + digest, want: "v1.9.2"},
		"release candidate":             {image: upstream + ":v1.9.0-rc1", want: "v1.9.0-rc1"},
		"tag beats a stale label":       {image: upstream + ":v1.9.2", label: "v1.8.2", want: "v1.9.2"},
		"digest with label":             {image: upstream + digest, label: "1.9.2", want: "v1.9.2"},
		"digest alone":                  {image: upstream + digest},
		"floating tag":                  {image: upstream + ":v1.9"},
		"floating tag, matching label":  {image: upstream + ":v1.9", label: "v1.9.2", want: "v1.9.2"},
		"floating tag, stale label":     {image: upstream + ":v1.9", label: "v1.8.2"},
		"OpenShift with label":          {image: "registry/argo-rollouts-rhel9" + digest, label: "v1.8.3", want: "v1.8.3"},
		"OpenShift's own version":       {image: "registry/argo-rollouts-rhel9:v1.17.0"},
		"renamed by a mirror":           {image: "mirror/argoproj-rollouts:v1.9.2", component: "rollouts-controller", want: "v1.9.2"},
		"dashboard":                     {image: "quay.io/argoproj/kubectl-argo-rollouts:v1.9.2", label: "v1.9.2"},
		"another workload with a label": {image: "shop/checkout:v1.9.2", label: "v1.9.2"},
	} {
		d := &appsv1.Deployment{}
		d.Labels = map[string]string{versionLabel: c.label, "app.kubernetes.io/component": c.component}
		d.Spec.Template.Spec.Containers = []corev1.Container{{Image: c.image}}
		if got := releaseOf(d); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyEmbeddedClustersAreReportedAsSimulated(t *testing.T) {
	for provider, want := range map[string]bool{"embedded": true, "kind": false, "": false} {
		s := Site{Access: &trust.Access{KubeSystemAnnotations: map[string]string{providerAnnotation: provider}}}
		if got := s.fidelity(); strings.Contains(got, "simulated") != want {
			t.Errorf("%q: %s", provider, got)
		}
	}
}

func TestTrustIsNotSuggestedWhereTheControllerIsAProcess(t *testing.T) {
	for provider, want := range map[string]bool{"embedded": false, "kind": true, "": true} {
		s := Site{Access: &trust.Access{KubeSystemAnnotations: map[string]string{providerAnnotation: provider}}}
		if got := s.explainNoDeployment(); strings.Contains(got, "reckon trust") != want {
			t.Errorf("%q: %s", provider, got)
		}
	}
}
