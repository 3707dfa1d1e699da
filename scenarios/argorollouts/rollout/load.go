package rollout

import (
	"context"
	"fmt"
	"slices"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// hpaSync is one simulated sync of an HPA that targets mean pod usage. Each pod carries load in
// proportion to its traffic. All usages are percentages of the HPA's target.
type look struct {
	// title is the name of the script step.
	title string
	// usage is the usage of each ready pod, by version.
	usage         map[string]int
	mean, busiest int
	// load is the usage per replica if the load were spread evenly. desired is the HPA's result.
	load, replicas, wants int
}

// UsageGuard is the ID of the guard on the busiest pod's usage during a load move. Its default
// limit is the HPA's target plus the 10 % tolerance.
const (
	Usage         = "usage"
	usageLimit    = 110
	usageSentence = "what a pod of the busiest version uses in the step of a load, in percent of the autoscaler's target"
)

// Guards returns the common Rollout guards and UsageGuard.
func (s Scenario) Guards() map[string]string {
	out := s.Base.Guards()
	out[Usage] = usageSentence
	return out
}

// simulateLoad simulates one HPA sync under the given load. The sync never scales down, because the
// HPA's stabilization window remembers the initial size.
func (c *Course) load(percent int) {
	w, meter := c.Machine().World(), runner.Meter{Spec: c.Machine().Spec()}
	l, total, pods := look{title: c.player.Title, usage: map[string]int{}, load: percent, replicas: meter.Spec.Replicas}, 0, 0
	meter.Read(&w, l.replicas, func(rs *rollouts.ReplicaSet) int { return rs.Available })
	for i, rs := range w.Sets {
		each := int(meter.Shares()[i] / 100 * float64(percent*l.replicas) / float64(max(rs.Available, 1)))
		l.usage[rs.Version], l.busiest, total, pods = each, max(l.busiest, each), total+each*rs.Available, pods+rs.Size
	}
	if c.refuseIf(meter.Spec.BlueGreen != nil, "expected of a canary: the autoscaler of a blue-green Rollout sees the active pods only") ||
		c.refuseIf(c.look != nil, "expected once in a script") || c.refuseIf(total == 0, "no ready pod has anything of it to carry") {
		return
	}
	rules, _ := hpa.RulesFor("newest")
	usage := hpa.Usage{Each: int64(total), Target: int64(100 * pods)} // the exact mean, without rounding
	l.mean, l.wants = total/pods, rules.New(hpa.Bounds{Min: 1, Max: mostReplicas}, usage, l.replicas).Sync(hpa.Pods{Measured: pods}).Current
	c.note("the busiest pods use %d %% of the target and the mean of all %d is %d %%, so the autoscaler wants %d replicas: beyond its tolerance mean x pods, at most "+
		"twice as many as before (or 4) and %d, whatever one of yours allows; the metrics API is a stub", l.busiest, pods, l.mean, l.wants, mostReplicas)
	c.look = &l
	c.do(rollouts.Scale(l.wants))
}

// addTo adds the claims on the HPA's desired replicas and the guard on pod usage to out.
func (l look) ask(p *runner.Plan, limits map[string]float64, out *judge.Prediction) {
	rules, _ := hpa.RulesFor("newest")
	basis := autoscaling.Key{Rules: rules}.Basis(hpa.RuleTolerance, hpa.RuleBounds)
	out.Claims = append(out.Claims, judge.Claim{
		ID: "desired", Sentence: "the replicas that the autoscaler wants by the mean of all pods", Basis: basis,
		Check: judge.Final{Of: autoscaling.Desired, Want: series.Number(float64(l.wants)), Window: runner.During(l.title)},
	}, p.Takes("replicas", "spec.replicas takes exactly these values, in this order", runner.Wanted, rollouts.RuleScaleStatus))
	out.Definitions = slices.Concat(out.Definitions, autoscaling.Definitions(autoscaling.Counted), []series.Definition{
		runner.Derived(Usage, "%", usageSentence, func(in []float64) float64 { return float64(int(in[0] * float64(l.load*l.replicas) / max(in[1], 1))) }, runner.Overload, runner.Wanted),
	})
	out.Guards = append(out.Guards, judge.Guard{ID: Usage, Sentence: usageSentence, Basis: []string{"load x overload"}, Series: Usage,
		Limit: judge.LimitOf(limits, Usage, usageLimit), Expected: new(float64(l.busiest)), Window: runner.During(l.title)})
}

// Script applies the moves. For a load move it lets a real HPA scale the Rollout.
func (Scenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	s := runner.NewScript(params, st)
	l := params.(*Params).course(s.Rules, pace{}).look
	if l == nil {
		return s.Run(ctx)
	}
	s.Instead = func(ctx context.Context, stop rollouts.Stop) error {
		if stop.Title == l.title && stop.Move.Act == rollouts.ActReplicas {
			return l.make(ctx, s)
		}
		return s.Send(ctx, stop.Move)
	}
	return s.Run(ctx, runner.Step{Name: autoscaling.StepMeter, Do: func(ctx context.Context) error { return autoscaling.PodMetrics.Serve(ctx, st) }})
}

// run publishes each pod's usage, creates an HPA, and deletes it after its first sync.
func (l look) make(ctx context.Context, s *runner.Script) error {
	st, pods := s.Stage, &corev1.PodList{}
	if err := st.Client.List(ctx, pods, client.InNamespace(st.Namespace)); err != nil {
		return err
	}
	for _, pod := range pods.Items {
		usage := l.usage[pod.Labels[driver.VersionLabel]]
		if !slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue }) {
			usage = 0
		}
		if err := st.Client.Create(ctx, autoscaling.PodReading(&pod, st.Clock.Now(), map[string]any{"memory": fmt.Sprintf("%dMi", usage)})); err != nil {
			return err
		}
	}
	hpa, err := autoscaling.Autoscaler("workload/autoscaler.yaml", st.Namespace, 1, mostReplicas)
	if err != nil {
		return err
	}
	hpa.Spec.Metrics = hpa.Spec.Metrics[:1] // keep the memory metric, whose target is 100Mi
	s.Each(runner.Rollouts, func(v *series.View) {
		hpa.Spec.ScaleTargetRef = autoscalingv2.CrossVersionObjectReference{APIVersion: "argoproj.io/v1alpha1", Kind: "Rollout", Name: v.Metadata.Name}
	})
	if err := st.Client.Create(ctx, hpa); err != nil {
		return err
	}
	looked := st.Until(ctx, "a look of the autoscaler", autoscaling.Autoscalers, autoscaling.Limit, func(v *series.View) bool { return autoscaling.Rests(v.Status.DesiredReplicas)(v) })
	if looked != nil {
		return fmt.Errorf("%v", looked) // not wrapped, so that the run fails: it could not be judged
	}
	return st.Client.Delete(ctx, hpa)
}
