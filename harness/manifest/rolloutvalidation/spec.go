package rolloutvalidation

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/validation"
	corev1 "k8s.io/api/core/v1"
	utilvalidation "k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/fielderrors"
)

const (
	canaryPath    = "spec.strategy.canary"
	blueGreenPath = "spec.strategy.blueGreen"
	routingPath   = canaryPath + ".trafficRouting"
)

// rejections returns the reasons for which the API server or the controller rejects the spec.
func (r *rollout) rejections() []Problem {
	out := r.schemaProblems()
	for _, err := range callValidation(r.validateSpec) {
		p := r.problem(r.fieldOf(err), "%s", describe(err))
		_, isText := p.Value().(string)
		if isText && manifest.HasPlaceholder(p.Value()) || manifest.HasPlaceholder(badText(err)) || err.Field == linkedOnlyField {
			continue
		}
		p.FixedIn = r.fixedIn(err, p)
		p.Uncertain = strings.HasSuffix(p.Field, "].image")
		if !slices.ContainsFunc(out, func(q Problem) bool { return q.Field == p.Field }) {
			out = append(out, p)
		}
		if len(out) == maxProblems {
			break
		}
	}
	return append(out, r.rejectionsBefore18()...)
}

// linkedOnlyField fails validation only because Reckon links a newer Kubernetes than any release does.
// The controller converts the pod template through JSON, which loses this field.
const linkedOnlyField = "spec.template.spec.deprecatedServiceAccount"

// maxProblems limits the errors that are kept of one Rollout.
const maxProblems = 50

// validateSpec runs the checks of getRolloutValidationErrors that need no other object
// (rollout/controller.go:605, v1.9.1).
func (r *rollout) validateSpec() field.ErrorList {
	all := validation.ValidateRollout(r.typed)
	for _, check := range []func(*v1alpha1.Rollout) error{validation.ValidateRolloutNginxIngressesConfig,
		validation.ValidateRolloutAlbIngressesConfig, validation.ValidateRolloutVirtualServicesConfig} {
		if err, ok := errors.AsType[*field.Error](check(r.typed)); ok {
			all = append(all, err)
		}
	}
	return all
}

// callValidation returns the errors of upstream code, or none if it panics. That code relies on the
// API server to have validated and defaulted the objects.
func callValidation(validate func() field.ErrorList) field.ErrorList {
	defer func() { _ = recover() }()
	errs := validate()
	fielderrors.Sort(errs)
	return errs
}

// schemaProblems returns what the API server or the workloadRef resolver rejects before the
// controller validates a Rollout.
func (r *rollout) schemaProblems() (out []Problem) {
	name := r.typed.Name
	if wrong := utilvalidation.IsDNS1123Subdomain(name); len(wrong) > 0 && !manifest.HasPlaceholder(name) {
		out = append(out, r.problem("metadata.name", "%q is not a valid name: %s", name, shorten(wrong[0])))
	}
	if b := r.typed.Spec.Strategy.BlueGreen; b != nil && b.ActiveService == "" {
		out = append(out, r.problem(blueGreenPath+".activeService", "Required value"))
	}
	if ref := r.typed.Spec.WorkloadRef; ref != nil && !manifest.HasPlaceholder(ref.APIVersion+" "+ref.Kind) {
		group, _, _ := strings.Cut(ref.APIVersion, "/")
		if !(group == "apps" && (ref.Kind == "Deployment" || ref.Kind == "ReplicaSet")) && ref.Kind != "PodTemplate" {
			out = append(out, r.problem("spec.workloadRef", "apiVersion %q with kind %q is not supported: expected apps/v1 with "+
				"Deployment or ReplicaSet, or v1 with PodTemplate", ref.APIVersion, ref.Kind))
		}
	}
	return out
}

// fieldOf returns the path of an error's field in the manifest. The controller's paths omit "canary"
// and "blueGreen".
func (r *rollout) fieldOf(err *field.Error) string {
	rest, inStrategy := strings.CutPrefix(err.Field, "spec.strategy.")
	switch {
	case !inStrategy || strings.HasPrefix(rest, "canary."):
		return err.Field
	case rest == "strategy":
		return "spec.strategy"
	case r.typed.Spec.Strategy.BlueGreen != nil:
		return blueGreenPath + "." + rest
	case err.Detail == validation.InvalidSetCanaryScaleTrafficPolicy:
		i := slices.IndexFunc(r.typed.Spec.Strategy.Canary.Steps, func(s v1alpha1.CanaryStep) bool { return s.SetCanaryScale != nil })
		return fmt.Sprintf("%s.steps[%d].setCanaryScale", canaryPath, i)
	case err.Detail == validation.PingPongWithRouterOnlyMessage:
		return canaryPath + ".pingPong"
	}
	return canaryPath + "." + rest
}

// badText returns the rejected value as text, if it can hold a placeholder.
func badText(err *field.Error) string {
	switch v := err.BadValue.(type) {
	case string, map[string]string, fmt.Stringer:
		return fmt.Sprint(v)
	}
	return ""
}

// describe returns the controller's message, with the rejected value if it is a short text.
func describe(err *field.Error) string {
	detail := shorten(err.Detail)
	if err.Detail == validation.InvalidStepMessage {
		return "a step must have exactly one of " + manifest.CanaryStepFields
	}
	if detail == "" {
		detail = err.Type.String()
	}
	if text, _ := err.BadValue.(string); text != "" && len(text) < 100 && strings.HasPrefix(err.Field, "spec.template") {
		return fmt.Sprintf("%q: %s", text, detail)
	}
	return detail
}

// shorten removes the examples and the regular expression from a Kubernetes validation message.
func shorten(message string) string {
	message, _, _ = strings.Cut(message, " (e.g. ")
	return strings.TrimSuffix(message, ".")
}

// fixedIn returns the first release that no longer reports an error of the linked release.
func (r *rollout) fixedIn(err *field.Error, p Problem) string {
	switch {
	case err.Detail == validation.PingPongWithRouterOnlyMessage, err.Detail == validation.InvalidSetMirrorRouteTrafficPolicy:
		if len(r.routing().Plugins) > 0 {
			return "v1.10.0"
		}
	case strings.HasSuffix(p.Field, ".mountPropagation") && err.Type == field.ErrorTypeForbidden:
		// Earlier releases clear securityContext.privileged before they validate the pod.
		pod := r.typed.Spec.Template.Spec
		if !slices.ContainsFunc(slices.Concat(pod.Containers, pod.InitContainers), needsPrivilege) {
			return "v1.10.1"
		}
	}
	return ""
}

// needsPrivilege reports whether an unprivileged container has a bidirectional mount.
func needsPrivilege(c corev1.Container) bool {
	return (c.SecurityContext == nil || !ptr.Deref(c.SecurityContext.Privileged, false)) &&
		slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool {
			return ptr.Deref(m.MountPropagation, "") == corev1.MountPropagationBidirectional
		})
}

// rejectionsBefore18 returns the uses of plugins that only v1.7 rejects.
func (r *rollout) rejectionsBefore18() (out []Problem) {
	routing := r.routing()
	onlyPlugins := len(routing.Plugins) > 0 && routing.ALB == nil && routing.SMI == nil && routing.Istio == nil
	add := func(step int, field, message string) {
		p := r.problem(fmt.Sprintf("%s.steps[%d].%s", canaryPath, step, field), "%s", message)
		p.FixedIn = "v1.8.0"
		out = append(out, p)
	}
	for i, step := range r.canary().Steps {
		if step.Plugin != nil && step == (v1alpha1.CanaryStep{Plugin: step.Plugin}) {
			add(i, "plugin", "step plugins are not supported")
		}
		if step.Experiment != nil && onlyPlugins &&
			slices.ContainsFunc(step.Experiment.Templates, func(t v1alpha1.RolloutExperimentTemplate) bool { return t.Weight != nil }) {
			add(i, "experiment", "experiment weights need the SMI, ALB or Istio traffic router")
		}
	}
	return out
}

// canary returns the canary strategy, or an empty one.
func (r *rollout) canary() v1alpha1.CanaryStrategy {
	return ptr.Deref(r.typed.Spec.Strategy.Canary, v1alpha1.CanaryStrategy{})
}

// routing returns the traffic routing, or an empty one.
func (r *rollout) routing() v1alpha1.RolloutTrafficRouting {
	return ptr.Deref(r.canary().TrafficRouting, v1alpha1.RolloutTrafficRouting{})
}
