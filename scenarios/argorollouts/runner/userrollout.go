package runner

import (
	"cmp"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/e2e-framework/klient/k8s"

	"reckon.dev/reckon/harness/scenario/driver"
)

// userObjects returns the user's Rollout at v1 and the objects that it references.
func (p *RolloutPlan) userObjects() (*v1alpha1.Rollout, []k8s.Object) {
	ro, workload := p.UserRollout.RolloutObject(), p.UserRollout.Deployment()
	if workload == nil {
		ro.Spec.Template.Labels = withV1Label(ro.Spec.Template.Labels)
		return ro, p.routingObjects(ro.Spec.Selector)
	}
	// The Deployment holds the pod template. An empty template in the Rollout would be invalid.
	ro.Spec.TemplateResolvedFromRef, ro.Spec.SelectorResolvedFromRef = true, ro.Spec.Selector == nil
	workload.Spec.Template.Labels = withV1Label(workload.Spec.Template.Labels)
	return ro, append(p.routingObjects(cmp.Or(ro.Spec.Selector, workload.Spec.Selector)), workload)
}

func withV1Label(set labels.Set) labels.Set {
	return labels.Merge(set, labels.Set{driver.VersionLabel: V1})
}

// routingObjects builds the Services and router objects that the user's Rollout references by name,
// in the form that the controller expects.
func (p *RolloutPlan) routingObjects(pods *metav1.LabelSelector) (out []k8s.Object) {
	names := p.names()
	for _, name := range []string{names.active, names.preview, names.stable, names.canary} {
		if name != "" {
			out = append(out, &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.ServiceSpec{
				Selector: pods.MatchLabels, Ports: []corev1.ServicePort{{Port: 80}},
			}})
		}
	}
	if names.destinationRule != "" {
		out = append(out, newIstioObject("DestinationRule", names.destinationRule, fields{
			"host": names.rollout, "subsets": []any{fields{"name": names.stableSubset}, fields{"name": names.canarySubset}},
		}))
	}
	for _, name := range []string{names.virtualService, names.second} {
		if name != "" {
			out = append(out, newIstioObject("VirtualService", name,
				fields{"hosts": []any{names.rollout}, "http": []any{names.httpRoute()}}))
		}
	}
	if names.ingress != "" {
		out = append(out, names.stableIngress())
	}
	return out
}

func newIstioObject(kind, name string, spec fields) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: fields{
		"apiVersion": "networking.istio.io/v1alpha3", "kind": kind, "metadata": fields{"name": name}, "spec": spec,
	}}
}

// httpRoute returns the VirtualService route that splits traffic between stable and canary.
func (n objectNames) httpRoute() fields {
	stable, canary := fields{"host": n.stable}, fields{"host": n.canary}
	if n.destinationRule != "" {
		stable = fields{"host": n.rollout, "subset": n.stableSubset}
		canary = fields{"host": n.rollout, "subset": n.canarySubset}
	}
	out := fields{"route": []any{
		fields{"destination": stable, "weight": int64(100)}, fields{"destination": canary, "weight": int64(0)},
	}}
	if n.route != "" {
		out["name"] = n.route
	}
	return out
}

// stableIngress returns an Ingress for the stable Service. The controller creates the canary
// Ingress.
func (n objectNames) stableIngress() *networkingv1.Ingress {
	backend := networkingv1.IngressBackend{Service: &networkingv1.IngressServiceBackend{Name: n.stable,
		Port: networkingv1.ServiceBackendPort{Number: 80}}}
	path := networkingv1.HTTPIngressPath{Path: "/", PathType: new(networkingv1.PathTypePrefix), Backend: backend}
	return &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Name: n.ingress}, Spec: networkingv1.IngressSpec{
		IngressClassName: new("nginx"),
		Rules: []networkingv1.IngressRule{{IngressRuleValue: networkingv1.IngressRuleValue{
			HTTP: &networkingv1.HTTPIngressRuleValue{Paths: []networkingv1.HTTPIngressPath{path}},
		}}},
	}}
}
