package states

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// A Difference is a step that ends differently on two versions, although both have started it from the same state.
type Difference struct {
	// Move is the number of the step. It is 0 for a difference in the requests of the whole script.
	Move int `json:"move"`
	// MoveName is the step's name in the recordings, and Phrase that name without the number.
	MoveName string             `json:"moveName"`
	Phrase   string             `json:"-"`
	Kind     recording.MoveKind `json:"-"`
	// Conditions hold before the step. LaterConditions hold after it, on the old version.
	Conditions      []Condition `json:"conditions,omitempty"`
	LaterConditions []Condition `json:"-"`
	// Start is the state before the step.
	Start State `json:"-"`
	// Changes lists the fields for which the runs of the two versions have no value in common.
	Changes []Change `json:"changes"`
	Harm    []Harm   `json:"harm,omitempty"`
	// Repairs lists what only the old version breaks.
	Repairs []Breach `json:"repairs,omitempty"`
	// Runs is the number of runs that have made the step, for the version that has fewer.
	Runs int `json:"runs"`
	// RunsNeeded is how many of them rule out a race.
	RunsNeeded int `json:"-"`
	// Stable and Current name the versions that a Rollout has in those roles after the step, on the old version.
	Stable, Current string `json:"-"`
}

// StartOf returns the value that the field of a change has had before the step.
func (d Difference) StartOf(c Change) string {
	if c.Field == "" {
		return d.Start.valueOf(c)
	}
	return cmp.Or(d.Start[c.Object][c.Field], Unset)
}

// A Role is the part that a version has in an update.
type Role string

// RoleOf returns the role of a version such as "v2" after the step: canary, stable or earlier. A version that is
// both counts as the canary. It returns "" for any other text.
func (d Difference) RoleOf(version string) Role {
	switch {
	case !versionName.MatchString(version):
		return ""
	case version == d.Current:
		return "canary"
	case version == d.Stable:
		return "stable"
	}
	return "earlier"
}

var versionName = regexp.MustCompile(`^v\d+(#\d+)?$`)

// A Comparison is the result of all runs of one case.
type Comparison struct {
	// Differences are in the order of their steps.
	Differences []Difference
	// Race is the first step after which two runs of one version differ.
	Race *Difference
	// Problems holds the steps that break a guarantee in all runs of both versions. Each has one Harm.
	Problems []Difference
	// Moves counts the steps that both versions have made from the same state, and MissingMoves the other steps of
	// the reference. Neither counts those that had nothing to act on.
	Moves, MissingMoves int
	// FirstConditions hold once the old version has deployed the workload. They are nil if it has not.
	FirstConditions []Condition
	// IsComplete reports that the reference has reached the end of its script, and that a run of the new version
	// has followed it as far as it could.
	IsComplete bool
	// FirstEnding says why the old version cannot get past the first move, if that is so. No later move then has a
	// state to start from. IsEndingShared is set if the new version cannot either.
	FirstEnding    string
	IsEndingShared bool
}

// Compare compares the runs of two versions on one script. The first run of the old version is the reference, whose
// steps the others have made again.
func Compare(old, new []Run) (out Comparison) {
	if len(old) == 0 {
		return out
	}
	reference := old[0]
	olds, news := StepsByNumber(old), StepsByNumber(new)
	for _, step := range reference.Steps {
		startsAlike := func(s Step) bool { return s.IsFollowing || isAtSamePoint(s, step) }
		before, after := lists.Filter(olds[step.Number], startsAlike), lists.Filter(news[step.Number], startsAlike)
		isSkipped := step.Outcome == recording.MoveSkipped
		if len(after) > 0 {
			out.compareStep(before, after)
		}
		switch {
		case len(after) > 0 && (!isSkipped || after[0].Outcome != step.Outcome):
			out.Moves++
		case !isSkipped:
			out.MissingMoves++
		}
	}
	if d := compareRequests(old, new, out.Differences); d != nil {
		out.Differences = append(out.Differences, *d)
	}
	isWhole := func(r Run) bool { return !r.IsRerun && r.Failure == "" && len(r.Steps) > 0 }
	isFollower := func(r Run) bool { return isWhole(r) && (r.IsLegacy || len(r.Steps) <= len(reference.Steps)) }
	out.IsComplete = isWhole(reference) && slices.ContainsFunc(new, isFollower)
	if len(olds[1]) > 0 {
		out.FirstConditions = olds[1][0].LaterConditions
	}
	if len(olds[1]) > 0 && len(news[1]) > 0 && !olds[1][0].HasState() {
		out.FirstEnding, out.IsEndingShared = describeEnding(olds[1][0]), !news[1][0].HasState()
	}
	return out
}

// StepsByNumber returns the steps of all runs.
func StepsByNumber(runs []Run) map[int][]Step {
	all := slices.Concat(lists.Map(runs, func(r Run) []Step { return r.Steps })...)
	return lists.IndexBy(all, func(s Step) int { return s.Number })
}

// isAtSamePoint reports whether two runs that did not follow each other have begun a step at the same point of an
// update, and with the same move.
func isAtSamePoint(a, b Step) bool {
	return a.Phrase == b.Phrase && a.StartsFailing == b.StartsFailing &&
		!slices.ContainsFunc(a.Before.ChangesFrom(b.Before), Change.DecidesNextMoves)
}

func describeEnding(s Step) string {
	if b := s.breachOf(NoPanic); b.Size > 0 {
		return fmt.Sprintf("at %s, %s", nameOf(s), b.Detail)
	}
	return fmt.Sprintf("at %s, %s", nameOf(s), s.Outcome)
}

func nameOf(s Step) string { return fmt.Sprintf("%d: %s", s.Number, s.Phrase) }

// legacyConfirmingRuns replaces ConfirmingRuns for a gate of an earlier release, which has stopped repeating a case
// after as few runs.
const legacyConfirmingRuns = 2

func (c *Comparison) compareStep(old, new []Step) {
	typicalOld, typicalNew := typicalOf(old), typicalOf(new)
	d := Difference{Move: typicalOld.Number, MoveName: nameOf(typicalOld), Phrase: typicalOld.Phrase,
		Kind: typicalOld.Kind, Conditions: typicalOld.Conditions, LaterConditions: typicalOld.LaterConditions,
		Start: typicalOld.Before, Runs: min(len(old), len(new)), RunsNeeded: ConfirmingRuns}
	for name, fields := range typicalOld.After {
		if (Change{Object: name}).Kind() == kindRollout {
			d.Stable, d.Current = fields["status.stableRS"], fields["status.currentPodHash"]
		}
	}
	if typicalOld.Script == nil {
		d.RunsNeeded = legacyConfirmingRuns
	}
	if shared := sharedBreaches(slices.Concat(old, new)); len(shared) > 0 {
		problem, b := d, shared[0]                               // the less serious ones follow from it
		if b.Guarantee == NoLoop && typicalNew.Rewritten != "" { // it tells the causes of loops apart
			b.Detail += ", and rewrites its " + typicalNew.Rewritten
		}
		problem.Harm = []Harm{{Breach: b, Shown: len(new), NewRuns: len(new), OldRuns: len(old)}}
		c.Problems = append(c.Problems, problem)
	}
	if changes := slices.Concat(raceOf(old), raceOf(new)); c.Race == nil && len(changes) > 0 {
		race := d
		race.Changes = changes
		c.Race = &race
	}
	d.Changes = lists.Filter(changesOf(typicalOld, typicalNew), func(c Change) bool { return isDisjoint(c, old, new) })
	d.Harm, d.Repairs = harmOf(old, new), repairsOf(old, new)
	if len(d.Changes)+len(d.Harm) > 0 {
		c.Differences = append(c.Differences, d)
	}
}

// typicalOf returns the first step after which the controller was idle, or else the first.
func typicalOf(steps []Step) Step { return steps[max(slices.IndexFunc(steps, Step.HasState), 0)] }

// changesOf returns the fields that differ after a step, unless they have differed in the same way before it. If a
// controller has not become idle, only that differs, unless both loop.
func changesOf(old, new Step) []Change {
	if !old.hasObjects() || !new.hasObjects() || old.HasState() != new.HasState() {
		ending := func(s Step) State {
			fields := s.After[ControllerObject]
			return State{ControllerObject: {FieldPanic: fields[FieldPanic], FieldOutcome: fields[FieldOutcome]}}
		}
		return ending(new).ChangesFrom(ending(old))
	}
	changes := slices.DeleteFunc(new.After.ChangesFrom(old.After), func(c Change) bool {
		return slices.Contains(old.Unsettled, c.Object) || slices.Contains(new.Unsettled, c.Object)
	})
	if new.CatchesUp || new.PrecedesController { // its events are not only about the move
		changes = slices.DeleteFunc(changes, func(c Change) bool { return c.Aspect() == AspectEvent })
	}
	if len(changes) == 0 {
		return nil
	}
	if slices.ContainsFunc(changes, func(c Change) bool { return c.Kind() == kindReplicaSet && c.Field == "" }) {
		changes = slices.DeleteFunc(changes, Change.hasUnknownVersion) // it gives a hash its name
	}
	lasting := new.Before.ChangesFrom(old.Before)
	return slices.DeleteFunc(changes, func(c Change) bool {
		hadOtherStart := !new.IsFollowing && old.Before.valueOf(c) != new.Before.valueOf(c)
		return hadOtherStart || slices.Contains(lasting, c)
	})
}

// raceOf returns how the runs of one version differ after a step.
func raceOf(steps []Step) []Change {
	for _, s := range steps[1:] {
		if changes := changesOf(steps[0], s); len(changes) > 0 {
			return changes
		}
	}
	return nil
}

// isDisjoint reports whether no run of one version has the value of a run of the other.
func isDisjoint(c Change, old, new []Step) bool {
	valueOf := func(s Step) string { return s.After.valueOf(c) }
	oldValues := lists.Map(old, valueOf)
	return !slices.ContainsFunc(new, func(s Step) bool { return slices.Contains(oldValues, valueOf(s)) })
}
