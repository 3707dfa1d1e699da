package rolloutvalidation

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/tree"
)

// defaultNamespace is also the namespace of objects whose manifests specify none.
const defaultNamespace = "default"

// mayShareNamespace reports whether two namespaces are equal, or one may be set on deployment.
func mayShareNamespace(a, b string) bool {
	isOpen := func(ns string) bool { return ns == "" || ns == defaultNamespace || manifest.HasPlaceholder(ns) }
	return a == b || isOpen(a) || isOpen(b)
}

// isInNamespace reports whether an object is in the reference's namespace. Routes, unlike other kinds,
// get no default namespace when they are read.
func (ref reference) isInNamespace(o manifest.Object) bool {
	return cmp.Or(o.GetNamespace(), ref.Namespace) == ref.Namespace
}

// find returns the object that a reference names, if exactly one is deployed with the Rollout. Among
// plain manifests, one in the Rollout's file takes precedence.
func (r *rollout) find(ref reference) *manifest.Object {
	all, isOwn := r.set.Named(ref.Kind, ref.Name), r.object.IsDeployedWith
	if own := r.set.DeployedWith(r.object, ref.Kind); len(own) < len(all) {
		all, isOwn = own, func(o manifest.Object) bool { return o.GetName() == ref.Name }
	}
	all = lists.Filter(all, func(o manifest.Object) bool { return isOwn(o) && ref.isInNamespace(o) })
	if len(all) > 1 {
		all = lists.Filter(all, func(o manifest.Object) bool { return o.File == r.object.File })
	}
	if len(all) != 1 {
		return nil
	}
	return &all[0]
}

// missing returns the problem with a reference that find did not resolve, or none if the object may
// well exist. all lists the Rollout's references.
func (r *rollout) missing(ref reference, all []reference) []Problem {
	providers := lists.Filter(r.set.Named(ref.Kind, ref.Name), func(o manifest.Object) bool {
		return mayShareNamespace(o.GetNamespace(), ref.Namespace)
	})
	siblings := r.set.DeployedWith(r.object, ref.Kind)
	if slices.ContainsFunc(providers, r.object.IsDeployedWith) || slices.ContainsFunc(siblings, hasPlaceholderName) {
		return nil
	}
	if file := r.unlistedTemplate(ref, providers); file != "" {
		p := r.problem(ref.field, "%s %s is not deployed with it; add %s to the resources of its kustomization", ref.Kind, ref.Name, file)
		p.Uncertain = !isComplete(r.set)
		return []Problem{p}
	}
	// An object that a Rollout beside it uses belongs to another environment of the same application.
	if slices.ContainsFunc(providers, func(o manifest.Object) bool { return !isUsed(r.set, o) }) {
		return nil
	}
	p := r.problem(ref.field, "%s %s is not deployed with it", ref.Kind, ref.Name)
	isShared := strings.HasSuffix(ref.Kind, "AnalysisTemplate")
	p.Replacement = r.nearMiss(ref, siblings)
	if p.Replacement != "" {
		p.Message += ", but " + p.Replacement + " is"
		p.Uncertain = isShared && len(providers) > 0 || r.object.PartialReason != ""
		return []Problem{p}
	}
	if r.object.PartialReason != "" {
		return nil
	}
	if i := slices.IndexFunc(siblings, func(o manifest.Object) bool { return o.GetName() == ref.Name }); i >= 0 {
		p.Message = ref.Kind + " " + ref.Name + " is in namespace " + siblings[i].GetNamespace() + ", not in " + ref.Namespace
		p.Uncertain = len(providers) > 0 || !isComplete(r.set)
		return []Problem{p}
	}
	return r.absent(p, ref, all, providers, siblings)
}

// absent qualifies the problem p with a reference to which no object that is deployed with the Rollout comes close.
func (r *rollout) absent(p Problem, ref reference, all []reference, providers, siblings []manifest.Object) []Problem {
	// A Rollout's Services are deployed together, so one without the other is a mistake.
	isHalf := ref.Kind == "Service" && slices.ContainsFunc(all, func(other reference) bool {
		return other.Kind == ref.Kind && r.find(other) != nil
	})
	p.Uncertain = !isHalf || len(providers) > 0 || !isComplete(r.set)
	p.IsNowhere = ref.Kind == "AnalysisTemplate" && (r.object.Application != nil || r.object.Flux != nil) && isComplete(r.set) &&
		!slices.ContainsFunc(r.set.Inputs, ref.names)
	switch {
	case isHalf:
	case len(providers) > 0, ref.Kind == "ClusterAnalysisTemplate", ref.Namespace != r.object.GetNamespace():
		return nil
	case len(siblings) == 0 && (!isComplete(r.set) || !r.deploysServices()):
		return nil
	}
	return []Problem{p}
}

func (ref reference) names(in manifest.Input) bool { return in.Kind == ref.Kind && in.Name == ref.Name }

// unlistedTemplate returns the file beside the Rollout's own that has the template and that its
// kustomization leaves out, or "". It also returns "" if something else deploys such a template.
func (r *rollout) unlistedTemplate(ref reference, providers []manifest.Object) string {
	if ref.Kind != "AnalysisTemplate" || r.object.RenderingID == "" || r.object.PartialReason != "" ||
		slices.ContainsFunc(providers, func(o manifest.Object) bool { return o.RenderingID != "" || o.Application != nil }) {
		return ""
	}
	for _, template := range r.set.Inputs {
		if ref.names(template) && template.State == manifest.InputIrrelevant && slices.ContainsFunc(r.set.Inputs, func(in manifest.Input) bool {
			return in.Kind == "Rollout" && in.State == manifest.InputUsed && path.Dir(in.File) == path.Dir(template.File) &&
				strings.Contains(r.object.GetName(), in.Name)
		}) {
			return template.File
		}
	}
	return ""
}

func hasPlaceholderName(o manifest.Object) bool { return manifest.HasPlaceholder(o.GetName()) }

// deploysServices reports whether the Rollout is part of a rendering with Services, which suggests
// that the rendering is the whole application.
func (r *rollout) deploysServices() bool {
	return r.object.RenderingID != "" && len(r.set.DeployedWith(r.object, "Service")) > 0
}

// isComplete reports whether every source of the manifests was read.
func isComplete(f *manifest.Set) bool {
	return !slices.ContainsFunc(f.Unrendered, func(s manifest.UnrenderedSource) bool { return s.Risk != manifest.RiskNone })
}

// isUsed reports whether a Rollout that is deployed with an object refers to it.
func isUsed(f *manifest.Set, o manifest.Object) bool {
	return slices.ContainsFunc(f.DeployedWith(o, "Rollout"), func(ro manifest.Object) bool {
		all := append(manifest.RolloutReferences(ro), manifest.RoutesOf(ro, routelayout.KindHTTPRoute, routelayout.KindTraefikService)...)
		return slices.ContainsFunc(all, func(ref manifest.Reference) bool {
			return ref.Kind == o.GetKind() && ref.Name == o.GetName()
		})
	})
}

// nearMiss returns the name of the unused object that a reference probably means, or "".
func (r *rollout) nearMiss(ref reference, siblings []manifest.Object) string {
	return NearestName(ref.Name, siblings, func(o manifest.Object) bool {
		return ref.isInNamespace(o) && (ref.Kind != "Service" || r.isSelectedBy(o)) && !isUsed(r.set, o)
	})
}

// isSelectedBy reports whether a Service may select the Rollout's pods.
func (r *rollout) isSelectedBy(service manifest.Object) bool {
	for key, value := range tree.MapAt(service.Object, "spec", "selector") {
		if r.hasTemplate() && r.typed.Spec.Template.Labels[key] != value {
			return false
		}
	}
	return true
}

// NearestName returns the shortest name among the eligible objects that is want with a prefix or a
// suffix, as Kustomize adds them, or else one that looks like a typo of want. It returns "" if there is none.
func NearestName(want string, objects []manifest.Object, eligible func(manifest.Object) bool) string {
	best, typo := "", ""
	for _, o := range objects {
		switch name := o.GetName(); {
		case name == want:
		case strings.Contains("-"+name+"-", "-"+want+"-"):
			if (best == "" || len(name) < len(best)) && eligible(o) {
				best = name
			}
		case typo == "" && isTypo(want, name) && eligible(o):
			typo = name
		}
	}
	if best == "" {
		return typo
	}
	return best
}

// isTypo reports whether two names are similar and differ in more than their digits.
func isTypo(a, b string) bool {
	const minLength, maxLength, maxDistance = 6, 253, 2
	letters := func(s string) string { return strings.Trim(s, "0123456789") }
	return min(len(a), len(b)) >= minLength && len(a) <= maxLength && max(len(a)-len(b), len(b)-len(a)) <= maxDistance &&
		letters(a) != letters(b) && suggest.Distance(a, b) <= maxDistance
}
