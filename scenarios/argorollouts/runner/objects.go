package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/e2e-framework/klient/decoder"
	"sigs.k8s.io/e2e-framework/klient/k8s"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/manifests"
)

// Names of the drill's objects, as manifests/ has them.
const (
	Name          = "drill" // of the Rollout and of what it routes by
	StableService = "drill-stable"
	CanaryService = "drill-canary"
	Route         = "primary"
	StableSubset  = "stable"
	CanarySubset  = "canary"
	HeaderRoute   = "header" // the managed one
)

// RevisionAnnotation is a Rollout's revision (utils/annotations/annotations.go, v1.8.3).
const RevisionAnnotation = "rollout.argoproj.io/revision"

// create makes the Rollout at v1, and what it refers to.
func (p *Plan) create(ctx context.Context, st *driver.Stage) error {
	create := func(ctx context.Context, o k8s.Object) error {
		o.SetNamespace(st.Namespace)
		if err := st.Client.Create(ctx, o); err != nil {
			return fmt.Errorf("creating %s: %w", o.GetName(), err)
		}
		return nil
	}
	for _, path := range p.manifests() {
		if err := decoder.DecodeEachFile(ctx, manifests.Files, path, create); err != nil {
			return err
		}
	}
	ro := &v1alpha1.Rollout{}
	var others []k8s.Object
	if p.Own != nil {
		ro, others = p.own()
	} else if err := p.drilled(ro); err != nil {
		return err
	}
	specify(&ro.Spec, p.Spec)
	st.Furnish(&ro.Spec.Template, p.App)
	for _, o := range append(others, ro) {
		if err := create(ctx, o); err != nil {
			return err
		}
	}
	return nil
}

// manifests are the paths of what is there before the Rollout.
func (p *Plan) manifests() (out []string) {
	if slices.ContainsFunc(p.Spec.Steps, func(s rollouts.Step) bool { return s.Analysis }) || p.blueGreen() && p.Spec.BlueGreen.Analysis {
		out = append(out, "upgrade/analysis.yaml")
	}
	switch {
	case p.Own != nil, p.Basic():
		return out
	case p.blueGreen():
		return append(out, "bluegreen/services.yaml")
	case p.Spec.RoutesOmitted:
		return append(out, "routing/one-route.yaml")
	case p.Spec.SecondService:
		out = append(out, "routing/second.yaml")
	}
	return append(out, "rollback/"+string(p.Spec.Routing)+".yaml")
}

// drilled is the drill's Rollout, with what a manifest of somebody's own would bring.
func (p *Plan) drilled(ro *v1alpha1.Rollout) error {
	if err := decoder.DecodeFile(manifests.Files, "rollback/workload.yaml", ro); err != nil {
		return fmt.Errorf("reading the Rollout's manifest: %w", err)
	}
	ro.Spec.Template.Labels[driver.VersionLabel] = V1
	ro.Spec.Strategy, ro.Spec.ProgressDeadlineAbort = p.strategy(), p.Spec.ProgressDeadlineAbort
	ro.Spec.ProgressDeadlineSeconds = cmp.Or(positive(p.Spec.ProgressDeadlineSeconds), ro.Spec.ProgressDeadlineSeconds)
	return nil
}

// strategy is that of the Rollout, before specify.
func (p *Plan) strategy() v1alpha1.RolloutStrategy {
	if p.Own != nil {
		return p.Own.Object().Spec.Strategy
	}
	if b := p.Spec.BlueGreen; b != nil {
		return v1alpha1.RolloutStrategy{BlueGreen: &v1alpha1.BlueGreenStrategy{
			ActiveService: "drill-active", PreviewService: "drill-preview", PreviewReplicaCount: int32Of(b.PreviewReplicas),
			AutoPromotionEnabled: new(!b.Approval), AutoPromotionSeconds: int32(b.AutoPromotionSeconds),
		}}
	}
	c := &v1alpha1.CanaryStrategy{MaxSurge: whole(p.Spec.MaxSurge), MaxUnavailable: whole(p.Spec.MaxUnavailable)}
	if t := p.Spec.Threshold; t != nil {
		c.ReplicaProgressThreshold = &v1alpha1.ReplicaProgressThreshold{Type: v1alpha1.ProgressTypePods, Value: int32(t.Value)}
		if t.Type == rollouts.ThresholdPercent {
			c.ReplicaProgressThreshold.Type = v1alpha1.ProgressTypePercentage
		}
	}
	if !p.Basic() {
		p.istio(c)
	}
	return v1alpha1.RolloutStrategy{Canary: c}
}

// istio lets a canary be routed by one VirtualService, or by two.
func (p *Plan) istio(c *v1alpha1.CanaryStrategy) {
	first := v1alpha1.IstioVirtualService{Name: Name, Routes: []string{Route}}
	if p.Spec.RoutesOmitted {
		first.Routes = nil
	}
	istio := &v1alpha1.IstioTrafficRouting{VirtualService: &first}
	if p.Spec.SecondService {
		istio = &v1alpha1.IstioTrafficRouting{VirtualServices: []v1alpha1.IstioVirtualService{first, {Name: "drill-second", Routes: first.Routes}}}
	}
	if p.BySubsets() {
		istio.DestinationRule = &v1alpha1.IstioDestinationRule{Name: Name, CanarySubsetName: CanarySubset, StableSubsetName: StableSubset}
	} else {
		c.CanaryService, c.StableService = CanaryService, StableService
	}
	c.TrafficRouting = &v1alpha1.RolloutTrafficRouting{Istio: istio}
	if p.header() {
		c.TrafficRouting.ManagedRoutes = []v1alpha1.MangedRoutes{{Name: HeaderRoute}}
	}
}

// specify writes what parameters say of any Rollout, also against its manifest.
func specify(out *v1alpha1.RolloutSpec, spec rollouts.Spec) {
	out.Replicas, out.RollbackWindow = int32Of(&spec.Replicas), nil
	if spec.WindowRevisions > 0 {
		out.RollbackWindow = &v1alpha1.RollbackWindowSpec{Revisions: int32(spec.WindowRevisions)}
	}
	delay, abort := positive(spec.ScaleDownDelaySeconds), int32Of(spec.AbortScaleDownDelaySeconds)
	if b := out.Strategy.BlueGreen; b != nil {
		b.ScaleDownDelaySeconds, b.AbortScaleDownDelaySeconds = delay, abort
		if spec.BlueGreen.Analysis {
			b.PrePromotionAnalysis = analysis()
		}
		return
	}
	c := out.Strategy.Canary
	if c.TrafficRouting == nil || spec.DynamicStableScale { // validation refuses it
		delay = nil
	}
	c.Steps, c.DynamicStableScale, c.MinPodsPerReplicaSet = StepsOf(spec.Steps), spec.DynamicStableScale, positive(spec.MinPods)
	c.ScaleDownDelaySeconds, c.AbortScaleDownDelaySeconds = delay, abort
}

// StepsOf are those of the model as a Rollout has them; never nil.
func StepsOf(steps []rollouts.Step) []v1alpha1.CanaryStep {
	out := make([]v1alpha1.CanaryStep, len(steps))
	for i, step := range steps {
		switch c := step.SetCanaryScale; {
		case step.SetWeight != nil:
			out[i].SetWeight = int32Of(step.SetWeight)
		case step.Pause != nil && step.Pause.Indefinite:
			out[i].Pause = &v1alpha1.RolloutPause{}
		case step.Pause != nil:
			out[i].Pause = &v1alpha1.RolloutPause{Duration: whole(&step.Pause.Seconds)}
		case c != nil:
			out[i].SetCanaryScale = &v1alpha1.SetCanaryScale{Replicas: int32Of(c.Replicas), Weight: int32Of(c.Weight), MatchTrafficWeight: c.MatchTrafficWeight}
		case step.Analysis:
			out[i].Analysis = analysis()
		case step.Header == rollouts.HeaderSet:
			out[i].SetHeaderRoute = &v1alpha1.SetHeaderRoute{Name: HeaderRoute, Match: []v1alpha1.HeaderRoutingMatch{{HeaderName: "x-canary", HeaderValue: &v1alpha1.StringMatch{Exact: "yes"}}}}
		default:
			out[i].SetHeaderRoute = &v1alpha1.SetHeaderRoute{Name: HeaderRoute}
		}
	}
	return out
}

// analysis is that of manifests/upgrade/analysis.yaml, which goes on until the script ends it.
func analysis() *v1alpha1.RolloutAnalysis {
	return &v1alpha1.RolloutAnalysis{Templates: []v1alpha1.AnalysisTemplateRef{{TemplateName: Name}}}
}

func int32Of(n *int) *int32 {
	if n == nil {
		return nil
	}
	return new(int32(*n))
}

// positive is a field that 0 leaves unset.
func positive(n int) *int32 {
	if n == 0 {
		return nil
	}
	return int32Of(&n)
}

func whole(n *int) *intstr.IntOrString {
	if n == nil {
		return nil
	}
	return new(intstr.FromInt32(int32(*n)))
}
