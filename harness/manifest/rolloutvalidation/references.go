package rolloutvalidation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/validation"
	ingressutil "github.com/argoproj/argo-rollouts/utils/ingress"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// reference is a field of a Rollout that names another object.
type reference struct {
	manifest.Reference
	field string
	// validate checks the content of the object. It is nil if only the object's existence matters.
	validate func(content map[string]any) []Problem
}

// maxReferences limits the references that are followed for one Rollout. The controller's validation
// of analyses takes quadratic time.
const maxReferences = 200

// ValidateReferences checks the objects that a valid Rollout refers to. It reports those that are
// missing, and runs the controller's validation on those that are deployed with the Rollout.
func ValidateReferences(f *manifest.Set, o manifest.Object) []Problem {
	r, err := resolve(f, o)
	if err != nil {
		return nil
	}
	all := r.references()
	if len(all) > maxReferences {
		return nil
	}
	out := r.unnamedTraefikService()
	for _, ref := range all {
		wrong, missing := r.follow(ref, all)
		if len(wrong) == 0 {
			wrong = r.malformedRoute(ref)
		}
		out = slices.Concat(out, wrong, missing)
	}
	for _, a := range slices.Concat(r.analyses(), r.experimentAnalyses()) {
		out = append(out, r.analysisProblems(a)...)
	}
	return out
}

// ValidateTrafficObjects returns the reasons for which every release rejects a Rollout because of the
// content of its Services, Ingresses and VirtualServices. It does not report missing objects.
func ValidateTrafficObjects(f *manifest.Set, o manifest.Object) (out []Problem) {
	r, err := resolve(f, o)
	if err != nil {
		return nil
	}
	all := slices.Concat(r.services(), r.ingresses(), r.istioObjects())
	for _, ref := range all[:min(len(all), maxReferences)] {
		if ref.Kind != "DestinationRule" { // the controller reads it only when it sets a weight
			wrong, _ := r.follow(ref, all)
			out = append(out, wrong...)
		}
	}
	return slices.DeleteFunc(out, func(p Problem) bool { return p.Since != "" || p.FixedIn != "" })
}

// follow returns the problems with the content of a referenced object, or with its absence.
func (r *rollout) follow(ref reference, all []reference) (wrong, missing []Problem) {
	if ref.Name == "" || manifest.HasPlaceholder(ref.Name) {
		return nil, nil
	}
	found := r.find(ref)
	if found == nil {
		return nil, r.missing(ref, all)
	}
	if found.Object["spec"] == nil || ref.validate == nil {
		return nil, nil
	}
	return ref.validate(found.Object), nil
}

func (r *rollout) reference(kind, name, field string) reference {
	return reference{Reference: manifest.Reference{Kind: kind, Namespace: r.object.GetNamespace(), Name: name}, field: field}
}

func (r *rollout) workloadReference() reference {
	return r.reference(r.typed.Spec.WorkloadRef.Kind, r.typed.Spec.WorkloadRef.Name, "spec.workloadRef.name")
}

func (r *rollout) references() []reference {
	out := slices.Concat(r.services(), r.ingresses(), r.istioObjects(), r.weightedRoutes())
	if r.typed.Spec.WorkloadRef != nil {
		out = append(out, r.workloadReference())
	}
	for _, a := range r.analyses() {
		for i, t := range a.Templates {
			out = append(out, r.templateReference(t.TemplateName, t.IsClusterScope(), fmt.Sprintf("%s.templates[%d]", a.field, i)))
		}
	}
	for _, a := range r.experimentAnalyses() {
		out = append(out, r.templateReference(a.Templates[0].TemplateName, a.Templates[0].IsClusterScope(), a.field))
	}
	return out
}

func (r *rollout) services() (out []reference) {
	add := func(name string, role validation.ServiceType) {
		ref := r.reference("Service", name, validation.GetServiceWithTypeFieldPath(role).String())
		ref.validate = func(content map[string]any) []Problem {
			var service corev1.Service
			if !r.hasTemplate() || manifest.ConvertUnstructured(content, &service) != nil {
				return nil
			}
			for key, value := range service.Spec.Selector {
				if manifest.HasPlaceholder(key + " " + value + " " + r.typed.Spec.Template.Labels[key]) {
					delete(service.Spec.Selector, key)
				}
			}
			return r.problemsAt(ref.field, func() field.ErrorList {
				return validation.ValidateService(validation.ServiceWithType{Service: &service, Type: role}, r.typed)
			})
		}
		out = append(out, ref)
	}
	if b := r.typed.Spec.Strategy.BlueGreen; b != nil {
		add(b.ActiveService, validation.ActiveService)
		add(b.PreviewService, validation.PreviewService)
		return out
	}
	c := r.canary()
	add(c.StableService, validation.StableService)
	add(c.CanaryService, validation.CanaryService)
	if c.PingPong != nil {
		add(c.PingPong.PingService, validation.PingService)
		add(c.PingPong.PongService, validation.PongService)
	}
	return out
}

func (r *rollout) ingresses() (out []reference) {
	add := func(name, at string) {
		ref := r.reference("Ingress", name, at)
		ref.validate = func(content map[string]any) []Problem {
			var ingress networkingv1.Ingress
			if content["apiVersion"] != networkingv1.SchemeGroupVersion.String() || manifest.ConvertUnstructured(content, &ingress) != nil ||
				r.routesHavePlaceholder(content["spec"], "name") {
				return nil
			}
			return r.problemsAt(at, func() field.ErrorList { return validation.ValidateIngress(r.typed, ingressutil.NewIngress(&ingress)) })
		}
		out = append(out, ref)
	}
	if nginx := r.routing().Nginx; nginx != nil {
		add(nginx.StableIngress, routingPath+".nginx.stableIngress")
		for i, name := range nginx.StableIngresses {
			add(name, fmt.Sprintf("%s.nginx.stableIngresses[%d]", routingPath, i))
		}
	}
	if alb := r.routing().ALB; alb != nil {
		add(alb.Ingress, routingPath+".alb.ingress")
		for i, name := range alb.Ingresses {
			add(name, fmt.Sprintf("%s.alb.ingresses[%d]", routingPath, i))
		}
	}
	return out
}

func (r *rollout) istioObjects() (out []reference) {
	istio := r.routing().Istio
	if istio == nil {
		return nil
	}
	if istio.VirtualService != nil {
		out = append(out, r.virtualService(*istio.VirtualService, routingPath+".istio.virtualService"))
	}
	for i, vs := range istio.VirtualServices {
		out = append(out, r.virtualService(vs, fmt.Sprintf("%s.istio.virtualServices[%d]", routingPath, i)))
	}
	if istio.DestinationRule != nil {
		out = append(out, r.destinationRule(*istio.DestinationRule))
	}
	return out
}

func (r *rollout) virtualService(vs v1alpha1.IstioVirtualService, at string) reference {
	ref := r.reference("VirtualService", vs.Name, at+".name")
	if parts := strings.Split(vs.Name, "."); len(parts) > 1 {
		ref.Name, ref.Namespace = parts[0], parts[1]
	}
	ref.validate = func(content map[string]any) []Problem {
		if r.routesHavePlaceholder(content["spec"], "name", "host", "subset", "weight", "number") {
			return nil
		}
		location, routes := ref.field, tree.MapsAt(content, "spec", "http")
		if len(vs.Routes) > 0 {
			location = at + ".routes"
		}
		problems := r.problemsAt(location, func() field.ErrorList {
			return validation.ValidateVirtualService(r.typed, unstructured.Unstructured{Object: content})
		})
		for i := range problems {
			problems[i].Message = fmt.Sprintf("VirtualService %s: %s", ref.Name, afterPrefix(problems[i].Message, ". Error: "))
			if len(vs.Routes) == 0 && len(routes) == 1 && routes[0]["name"] != nil {
				problems[i].Since = "v1.8.3" // earlier releases ignore a named route that the Rollout does not list
			}
		}
		return problems
	}
	return ref
}

// afterPrefix returns the text after the separator, or all of it if it has none.
func afterPrefix(text, separator string) string {
	if _, after, found := strings.Cut(text, separator); found {
		return after
	}
	return text
}

// destinationRule checks the subsets too. The controller does not: it sets the hash label on the
// subsets that it finds, and Istio has no endpoints for the others.
func (r *rollout) destinationRule(rule v1alpha1.IstioDestinationRule) reference {
	const at = routingPath + ".istio.destinationRule."
	ref := r.reference("DestinationRule", rule.Name, at+"name")
	ref.validate = func(content map[string]any) (out []Problem) {
		subsets := tree.MapsAt(content, "spec", "subsets")
		for _, want := range [][2]string{{"stableSubsetName", rule.StableSubsetName}, {"canarySubsetName", rule.CanarySubsetName}} {
			if !manifest.HasPlaceholder(want[1]) && !slices.ContainsFunc(subsets, func(s map[string]any) bool {
				return s["name"] == want[1] || manifest.HasPlaceholder(s["name"])
			}) {
				out = append(out, r.problem(at+want[0], "DestinationRule %s has no subset %q", rule.Name, want[1]))
			}
		}
		return out
	}
	return ref
}

// routesHavePlaceholder reports whether the Rollout's Services and routing, or the fields with the
// given keys in a router's spec, have a placeholder.
func (r *rollout) routesHavePlaceholder(spec any, keys ...string) bool {
	canary := tree.MapAt(r.object.Object, "spec", "strategy", "canary")
	routing := tree.MapAt(canary, "trafficRouting")
	return manifest.HasPlaceholder([]any{canary["stableService"], canary["canaryService"], canary["pingPong"],
		routing["istio"], tree.MapAt(routing, "alb")["rootService"]}) || hasPlaceholderAt(spec, keys)
}

func hasPlaceholderAt(value any, keys []string) bool {
	for node := range tree.All(value) {
		fields, _ := node.(map[string]any)
		if slices.ContainsFunc(keys, func(key string) bool { return manifest.HasPlaceholder(fields[key]) }) {
			return true
		}
	}
	return false
}

// problemsAt returns the errors of an upstream validation as problems with one field, in a stable order.
func (r *rollout) problemsAt(at string, validate func() field.ErrorList) (out []Problem) {
	for _, err := range callValidation(validate) {
		out = append(out, r.problem(at, "%s", shorten(err.Detail)))
	}
	slices.SortFunc(out, func(a, b Problem) int { return strings.Compare(a.Message, b.Message) })
	return out
}
