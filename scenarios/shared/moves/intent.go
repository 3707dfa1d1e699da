package moves

import (
	"reflect"
	"slices"
	"time"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Intent returns what the script and the user's manifests ask for. steps names the recorded step of each
// move. initial is nil for a sample workload.
func (s Script) Intent(steps []string, initial *userobjects.Set, applied Manifests) outcome.Intent {
	out := outcome.Intent{HasSelfHeal: s.HasSelfHeal()}
	if initial != nil {
		addManifest(&out, initial)
		labels := initial.LabelsByStage()
		out.SelectsEphemeralLabels = slices.ContainsFunc(initial.ProductionServices(), func(service *object) bool {
			return len(manifest.UnmatchedLabels(service.Object, labels.Canary))+len(manifest.UnmatchedLabels(service.Object, labels.Promoted)) > 0
		})
	}
	for i, m := range s {
		if m.Keyword != "" && slices.ContainsFunc(s, Move.isSync) {
			out.Checkpoints = append(out.Checkpoints, outcome.Checkpoint{Step: steps[i], Move: m.Keyword})
		}
		d := m.Definition()
		if d == nil {
			continue
		}
		switch d.Name {
		case Update, BadUpdate, UpdateAndScale, RollBack, Patch, RestartPods, Apply, ApplyAgain, Sync, Revert:
			out.VersionRequests = append(out.VersionRequests,
				outcome.VersionRequest{Step: steps[i], Move: m.String(), IsManifest: m.AppliesManifest() || d.Name == ApplyAgain})
		case Partition:
			out.HasPartition = out.HasPartition || m.Number() > 0
		}
		if set := applied[m.Operand]; m.ReadsManifest() && set != nil {
			addManifest(&out, set)
			out.ChangesSelection = out.ChangesSelection || initial != nil && changesSelection(initial, set)
		}
		if m.Patch != nil {
			addPatch(&out, &object{Object: m.Patch})
		}
	}
	out.Services = slices.Compact(slices.Sorted(slices.Values(out.Services)))
	return out
}

const partitionField = "spec.updateStrategy.rollingUpdate.partition"

func addManifest(to *outcome.Intent, set *userobjects.Set) {
	partition, _ := userobjects.Get(set.Workload(), partitionField).(int64)
	to.HasPartition = to.HasPartition || partition > 0
	to.HasSpread = to.HasSpread || set.HasStrictSpread()
	to.Services = append(to.Services, lists.Map(set.ProductionServices(), (*object).GetName)...)
}

func addPatch(to *outcome.Intent, patch *object) {
	sets := func(field string) bool { return userobjects.Get(patch, field) != nil }
	to.HasPartition = to.HasPartition || sets(partitionField)
	to.HasSpread = to.HasSpread || userobjects.DeclaresStrictSpread(patch)
	to.ChangesSelection = to.ChangesSelection || slices.ContainsFunc([]string{
		"spec.selector", "spec.template.metadata.labels", "spec.strategy.canary.canaryMetadata", "spec.strategy.canary.stableMetadata",
		"spec.strategy.blueGreen.previewMetadata", "spec.strategy.blueGreen.activeMetadata",
	}, sets)
}

// changesSelection reports whether applying next may change which pods a production Service of initial
// selects: it changes the Service's selector, or a label in it.
func changesSelection(initial, next *userobjects.Set) bool {
	before, after := initial.LabelsByStage(), next.LabelsByStage()
	stages := [][2]fields{{before.First, after.First}, {before.Canary, after.Canary}, {before.Promoted, after.Promoted}}
	return slices.ContainsFunc(initial.ProductionServices(), func(service *object) bool {
		if applied := next.Find("Service", service.GetName()); applied != nil &&
			!reflect.DeepEqual(userobjects.Get(service, "spec.selector"), userobjects.Get(applied, "spec.selector")) {
			return true
		}
		return slices.ContainsFunc(stages, func(labels [2]fields) bool {
			return !slices.Equal(manifest.UnmatchedLabels(service.Object, labels[0]), manifest.UnmatchedLabels(service.Object, labels[1]))
		})
	})
}

// WaitsLongerThan reports whether the script's waits and the quiet period after them add up to more than d.
func (s Script) WaitsLongerThan(d, quiet time.Duration) bool {
	total := quiet
	for _, m := range s {
		if m.Wait != nil {
			total += m.Wait.AsTimeDuration()
		}
	}
	return total > d
}

// MayMissDeadline reports whether the script makes pods come back, which restarts the timer of a progress
// deadline, and waits long enough for outcome.GuardMissedDeadline to show that. Shortened times must keep this.
func (s Script) MayMissDeadline(deadline, quiet time.Duration) bool {
	return s.WaitsLongerThan(deadline+outcome.DeadlineGrace, quiet) &&
		slices.ContainsFunc(s, func(m Move) bool { return m.MakeReadyAgain != nil || m.Evict != nil })
}
