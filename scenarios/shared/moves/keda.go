package moves

import (
	"context"
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/steady"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// UseScaledObjects makes a script with a load move run the workload's ScaledObject, if initial has one.
// Other scripts leave it out, so that they do not need KEDA. initial may be nil.
func (s Script) UseScaledObjects(initial *userobjects.Set, applied Manifests) {
	if !s.HasLoad() {
		return
	}
	initial.UseScaledObject()
	if initial.ScaledObject() != nil {
		for _, set := range applied {
			set.UseScaledObject()
		}
	}
}

// CheckAutoscalers returns an error if the script has a load move and the workload's autoscaler is
// invalid. Call it after UseScaledObjects. initial may be nil.
func (s Script) CheckAutoscalers(initial *userobjects.Set) error {
	if i := slices.IndexFunc(s, func(m Move) bool { return m.LoadPercent != nil }); i >= 0 {
		if err := autoscaling.Validate(initial); err != nil {
			return scriptError(i, "%s cannot run %v", s[i], err)
		}
	}
	return nil
}

// KEDAComponents returns scenario.Definition.OptionalComponents for a scenario that calls UseScaledObjects.
func KEDAComponents[P any](objects func(P) *userobjects.Set) map[string]func(P) bool {
	isNeeded := func(p P) bool { return objects(p).ScaledObject() != nil }
	return map[string]func(P) bool{scenario.KEDA: isNeeded, scenario.Prometheus: isNeeded}
}

// KEDADuration returns how much longer the script takes if initial has a ScaledObject. initial may be nil.
func (s Script) KEDADuration(initial *userobjects.Set) time.Duration {
	return autoscaling.FindScaledObject(initial).ExpectedDuration(lists.Count(s, func(m Move) bool { return m.LoadPercent != nil }))
}

// WithKEDALoad calls run, which must run the whole script. If the workload has a ScaledObject, its triggers
// have a simulated load meanwhile.
func (t *Target) WithKEDALoad(ctx context.Context, run func() error) error {
	if t.Initial.ScaledObject() == nil {
		return run()
	}
	sets := []*userobjects.Set{t.Initial}
	for _, name := range slices.Sorted(maps.Keys(t.Manifests)) {
		sets = append(sets, t.Manifests[name])
	}
	return autoscaling.WithKEDALoad(ctx, t.Driver, t.Workload, sets, func(l *autoscaling.KEDALoad) error {
		t.keda = l
		return run()
	})
}

// AwaitKEDA ends the set-up of a workload that has a ScaledObject: it waits until KEDA scales the workload,
// and has brought it within the ScaledObject's bounds.
func (t *Target) AwaitKEDA(ctx context.Context, w *steady.Waiter) error {
	if t.keda == nil {
		return nil
	}
	return w.Perform(ctx, steady.Step{Do: t.keda.AwaitStart, PodsTogether: true, AwaitOtherClient: t.keda.Await})
}
