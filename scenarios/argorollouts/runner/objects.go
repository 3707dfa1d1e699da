package runner

import (
	"context"
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/e2e-framework/klient/decoder"
	"sigs.k8s.io/e2e-framework/klient/k8s"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/manifests"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// Names of the drill's objects, as declared in manifests/.
const (
	RolloutName     = "drill" // also the name of its VirtualService and DestinationRule
	StableService   = "drill-stable"
	CanaryService   = "drill-canary"
	RouteName       = "primary"
	StableSubset    = "stable"
	CanarySubset    = "canary"
	HeaderRouteName = "header" // the route managed by setHeaderRoute
)

// RevisionAnnotation is the annotation that holds a Rollout's revision
// (utils/annotations/annotations.go, v1.8.3).
const RevisionAnnotation = "rollout.argoproj.io/revision"

// create creates the Rollout at v1 and the objects that it references.
func (p *RolloutPlan) create(ctx context.Context, st *driver.Driver) error {
	if objects := p.ObjectsToApply(); objects != nil {
		return objects.Create(ctx, st)
	}
	create := func(ctx context.Context, o k8s.Object) error {
		o.SetNamespace(st.Namespace)
		if err := st.Client.Create(ctx, o); err != nil {
			return fmt.Errorf("creating %s: %w", o.GetName(), err)
		}
		return nil
	}
	for _, path := range p.manifestPaths() {
		if err := decoder.DecodeEachFile(ctx, manifests.Files, path, create); err != nil {
			return err
		}
	}
	ro := &v1alpha1.Rollout{}
	if err := p.buildDefaultRollout(ro); err != nil {
		return err
	}
	applySpec(&ro.Spec, p.Spec)
	st.ConfigureRealPods(&ro.Spec.Template, p.App)
	return create(ctx, ro)
}

// manifestPaths returns the manifests to apply before creating the Rollout.
func (p *RolloutPlan) manifestPaths() (out []string) {
	if slices.ContainsFunc(p.Spec.Steps, func(s rollouts.CanaryStep) bool { return s.Analysis }) ||
		p.isBlueGreen() && p.Spec.BlueGreen.HasPrePromotionAnalysis {
		out = append(out, "upgrade/analysis.yaml")
	}
	return append(out, p.routingManifestPaths()...)
}

// routingManifestPaths returns the manifests of the built-in Services and routes.
func (p *RolloutPlan) routingManifestPaths() (out []string) {
	switch {
	case p.IsBasicCanary() && p.Requests.UsesTraefik:
		return append(out, "routing/service.yaml")
	case p.IsBasicCanary():
		return out
	case p.isBlueGreen():
		return append(out, "bluegreen/services.yaml")
	case p.hasBuiltInIngress():
		return append(out, "routing/nginx.yaml")
	case p.Spec.RoutesOmitted:
		return append(out, "routing/one-route.yaml")
	case p.Spec.HasSecondVirtualService:
		out = append(out, "routing/second.yaml")
	}
	return append(out, "rollback/"+string(p.Spec.Routing)+".yaml")
}

// buildDefaultRollout fills ro with the built-in Rollout, including the fields that a user's
// manifest would otherwise provide.
func (p *RolloutPlan) buildDefaultRollout(ro *v1alpha1.Rollout) error {
	if err := decoder.DecodeFile(manifests.Files, "rollback/workload.yaml", ro); err != nil {
		return fmt.Errorf("reading the Rollout's manifest: %w", err)
	}
	ro.Spec.Template.Labels[recording.VersionLabel] = rollouts.V1
	ro.Spec.Strategy = p.builtInStrategy()
	return nil
}

// builtInStrategy returns the Services and routes of the built-in Rollout's spec.strategy. applySpec adds
// the rest.
func (p *RolloutPlan) builtInStrategy() v1alpha1.RolloutStrategy {
	if p.isBlueGreen() {
		return v1alpha1.RolloutStrategy{BlueGreen: &v1alpha1.BlueGreenStrategy{ActiveService: "drill-active", PreviewService: "drill-preview"}}
	}
	c := &v1alpha1.CanaryStrategy{}
	if p.hasBuiltInIngress() {
		c.CanaryService, c.StableService = CanaryService, StableService
		c.TrafficRouting = &v1alpha1.RolloutTrafficRouting{Nginx: &v1alpha1.NginxTrafficRouting{StableIngress: RolloutName}}
	} else if !p.IsBasicCanary() {
		p.addIstioRouting(c)
	}
	return v1alpha1.RolloutStrategy{Canary: c}
}

// hasBuiltInIngress reports whether the built-in route is an NGINX Ingress, because Traefik cannot carry
// the usual VirtualService.
func (p *RolloutPlan) hasBuiltInIngress() bool {
	return p.Requests.UsesTraefik && p.Spec.Routing == rollouts.RoutingServices
}

// addIstioRouting configures c to route through one or two VirtualServices.
func (p *RolloutPlan) addIstioRouting(c *v1alpha1.CanaryStrategy) {
	first := v1alpha1.IstioVirtualService{Name: RolloutName, Routes: []string{RouteName}}
	if p.Spec.RoutesOmitted {
		first.Routes = nil
	}
	istio := &v1alpha1.IstioTrafficRouting{VirtualService: &first}
	if p.Spec.HasSecondVirtualService {
		istio = &v1alpha1.IstioTrafficRouting{VirtualServices: []v1alpha1.IstioVirtualService{first,
			{Name: "drill-second", Routes: first.Routes}}}
	}
	if p.RoutesBySubsets() {
		istio.DestinationRule = &v1alpha1.IstioDestinationRule{Name: RolloutName, CanarySubsetName: CanarySubset,
			StableSubsetName: StableSubset}
	} else {
		c.CanaryService, c.StableService = CanaryService, StableService
	}
	c.TrafficRouting = &v1alpha1.RolloutTrafficRouting{Istio: istio}
	if p.usesHeaderRoute() {
		c.TrafficRouting.ManagedRoutes = []v1alpha1.MangedRoutes{{Name: HeaderRouteName}}
	}
}

// applySpec writes the scenario parameters into the built-in Rollout.
func applySpec(out *v1alpha1.RolloutSpec, spec rollouts.Spec) {
	rolloutspec.WriteFixedFields(out, &spec)
	rolloutspec.WriteEditableFields(out, &spec)
	if c := out.Strategy.Canary; c != nil {
		c.Steps = ToCanarySteps(spec.Steps)
	} else if spec.BlueGreen.HasPrePromotionAnalysis {
		out.Strategy.BlueGreen.PrePromotionAnalysis = scriptedAnalysis()
	}
}

// ToCanarySteps converts model steps to Argo Rollouts API steps. It never returns nil.
func ToCanarySteps(steps []rollouts.CanaryStep) []v1alpha1.CanaryStep {
	out := make([]v1alpha1.CanaryStep, len(steps))
	for i, step := range steps {
		if c := step.SetCanaryScale; c != nil {
			out[i].SetCanaryScale = &v1alpha1.SetCanaryScale{Replicas: int32Of(c.Replicas), Weight: int32Of(c.Weight),
				MatchTrafficWeight: c.MatchTrafficWeight}
		}
		switch {
		case step.SetWeight != nil:
			out[i].SetWeight = int32Of(step.SetWeight)
		case step.Pause != nil && step.Pause.Indefinite:
			out[i].Pause = &v1alpha1.RolloutPause{}
		case step.Pause != nil:
			out[i].Pause = &v1alpha1.RolloutPause{Duration: intOrStringOf(&step.Pause.Seconds)}
		case step.Analysis:
			out[i].Analysis = scriptedAnalysis()
		case step.Experiment != nil:
			out[i].Experiment = toExperimentStep(step.Experiment)
		case step.Header == rollouts.HeaderSet:
			out[i].SetHeaderRoute = &v1alpha1.SetHeaderRoute{Name: HeaderRouteName,
				Match: []v1alpha1.HeaderRoutingMatch{{HeaderName: "x-canary", HeaderValue: &v1alpha1.StringMatch{Exact: "yes"}}}}
		case step.Header == rollouts.HeaderRemoved:
			out[i].SetHeaderRoute = &v1alpha1.SetHeaderRoute{Name: HeaderRouteName}
		}
	}
	return out
}

// scriptedAnalysis references the template in manifests/upgrade/analysis.yaml, which runs until the
// script ends it.
func scriptedAnalysis() *v1alpha1.RolloutAnalysis {
	return &v1alpha1.RolloutAnalysis{Templates: []v1alpha1.AnalysisTemplateRef{{TemplateName: RolloutName}}}
}

func int32Of(n *int) *int32 {
	if n == nil {
		return nil
	}
	return new(int32(*n))
}

// nilIfZero converts n to an optional API field, where 0 means unset.
func nilIfZero(n int) *int32 {
	if n == 0 {
		return nil
	}
	return int32Of(&n)
}

func intOrStringOf(n *int) *intstr.IntOrString {
	if n == nil {
		return nil
	}
	return new(intstr.FromInt32(int32(*n)))
}
