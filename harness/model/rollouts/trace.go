package rollouts

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Row is the state of the simulated Rollout after one reconcile.
type Row struct {
	// Trigger is what triggered the reconcile: an external move, or TriggerOwnWrite.
	Trigger         string
	ReconcileNumber int
	AtSeconds       int // seconds
	// CanaryWeight is the canary weight of the VirtualService.
	CanaryWeight int
	// StatusWeight is the canary weight in status.canary.weights.
	StatusWeight int
	// SecondCanaryWeight is the canary weight of the second VirtualService. HasHeaderRoute is true if the
	// managed route of a setHeaderRoute step exists.
	SecondCanaryWeight int
	HasHeaderRoute     bool
	// SizeByVersion is each ReplicaSet's spec.replicas, by version.
	SizeByVersion PodsByVersion
	// Replicas is spec.replicas of the Rollout.
	Replicas int
	// WeightWrittenBeforeSubsets is true if the weight was written before the subsets.
	WeightWrittenBeforeSubsets bool
	// SizesWhenWeightWritten holds each version's spec.replicas at the moment the weight was written. It can
	// differ from SizeByVersion, because a reconcile updates routing before it scales.
	SizesWhenWeightWritten PodsByVersion
	// SizesAfterCleanup holds the sizes between two writes of one reconcile to the same old ReplicaSet: the
	// first removes its unavailable pods. It is nil if there were no such writes.
	SizesAfterCleanup PodsByVersion
	// CancelsAnalysis is true if the reconcile cancels a blue-green analysis that the update still waits for.
	CancelsAnalysis bool
	// Race is set in the first row of consecutive reconciles that can take another order.
	Race               *Race
	AvailableByVersion PodsByVersion
	StepIndex          int
	StableVersion      string
	CurrentVersion     string
	Abort              bool
	Paused             bool
	// Restarting is true while pods are older than spec.restartAt.
	Restarting bool
	// RunningAnalyses is the number of running AnalysisRuns.
	RunningAnalyses int
	// RunningExperiment is the Experiment that runs, and RoutedExperiment the one that gets traffic.
	// Both may be nil.
	RunningExperiment, RoutedExperiment *Experiment
	// Phase is status.phase.
	Phase string
	// CanaryService and StableService are the versions that the two Services select. They are empty
	// with subset routing.
	CanaryService string
	StableService string
	Subsets       Subsets
	// ActiveSelector and PreviewSelector are the versions that the Services of a blue-green Rollout select.
	ActiveSelector, PreviewSelector string
	// WeightDecisionBranch identifies the case of WeightDecision that chose DesiredWeight. It is empty if the
	// reconcile only reset the status.
	WeightDecisionBranch string
	DesiredWeight        int
	Basis                sourceref.Basis
	// WeightBlockedBy names the check that kept DesiredWeight from being written: "G" for
	// ReleaseRules.WaitsForStablePods, "I" for ReleaseRules.SubsetGuard. With SubsetGuardSkip, "I" blocks only
	// the DestinationRule.
	WeightBlockedBy     string
	BlockingCheckSource sourceref.Basis
	Events              []string
	// Err is the error that ended the reconcile before scaling and the status patch.
	Err string
}

// Trace holds the initial state of a simulated Rollout and its state after each reconcile.
type Trace struct {
	Rules      ReleaseRules
	Spec       Spec
	InitialRow Row
	Rows       []Row
	// SetUpError explains why the simulation could not be set up. If it is set, the trace has no rows.
	SetUpError string
}

func (t Trace) all() []Row { return append([]Row{t.InitialRow}, t.Rows...) }

// ValueSequence returns the successive values of one number of the trace's rows, such as the canary
// weight, without consecutive repeats.
func (t Trace) ValueSequence(of func(Row) int) []int {
	out := []int{of(t.InitialRow)}
	for i := range t.Rows {
		out = appendValues(out, &t.Rows[i], of)
	}
	return out
}

// appendValues appends the values that one reconcile writes, unless they repeat the last one.
func appendValues(values []int, r *Row, of func(Row) int) []int {
	if r.SizesAfterCleanup != nil {
		between := *r
		between.SizeByVersion, between.SizesAfterCleanup = r.SizesAfterCleanup, nil
		values = appendValues(values, &between, of)
	}
	if n := of(*r); n != values[len(values)-1] {
		return append(values, n)
	}
	return values
}

// WeightSequence returns the successive canary weights.
func (t Trace) WeightSequence() []int {
	return t.ValueSequence(func(r Row) int { return r.CanaryWeight })
}

// MaxWeightBelowAvailablePods returns the highest canary weight that version had while fewer than availableBelow
// of its pods were available. It also returns the available pods and the size when that weight was
// first written. All are 0 if that never happened.
func (t Trace) MaxWeightBelowAvailablePods(version string, availableBelow int) (weight, availableAtFirst, sizeAtFirst int) {
	before := t.InitialRow.CanaryWeight
	for _, r := range t.Rows {
		written := r.CanaryWeight != before
		before = r.CanaryWeight
		if r.CurrentVersion != version || r.AvailableByVersion.Of(version) >= availableBelow || r.CanaryWeight <= weight {
			continue
		}
		weight = r.CanaryWeight
		availableAtFirst, sizeAtFirst = r.AvailableByVersion.Of(version), r.SizeByVersion.Of(version)
		if written {
			sizeAtFirst = r.SizesWhenWeightWritten.Of(version)
		}
	}
	return weight, availableAtFirst, sizeAtFirst
}

// CompletionMessage returns the message of the last RolloutCompleted event, if any.
func (t Trace) CompletionMessage() (reason string, ok bool) {
	for _, r := range t.Rows {
		for _, e := range r.Events {
			if s, found := strings.CutPrefix(e, EventCompleted+": "); found {
				reason, ok = s, true
			}
		}
	}
	return reason, ok
}

// FinalRow returns the last row, or InitialRow if there are no rows.
func (t Trace) FinalRow() Row { return *t.lastRow() }

func (t *Trace) lastRow() *Row {
	if len(t.Rows) == 0 {
		return &t.InitialRow
	}
	return &t.Rows[len(t.Rows)-1]
}

// CountEvents returns the number of events with the given reason.
func (t Trace) CountEvents(reason string) int {
	n := 0
	for _, r := range t.Rows {
		for _, e := range r.Events {
			if e == reason || strings.HasPrefix(e, reason+": ") {
				n++
			}
		}
	}
	return n
}

// IsHotLooping reports whether the controller reconciles forever: its last reconcile wrote without
// changing the state, which triggers the next. For example, with an aborted canary that still has
// pods, each reconcile points the canary Service at the canary and back (rollout/service.go:281,
// rollout/trafficrouting.go:206, v1.8.2).
func (t Trace) IsHotLooping() bool { return t.lastRow().isHotLooping() }

func (r *Row) isHotLooping() bool { return hasEvent(r.Events, EventSwitchService) }

// TotalDesiredPods returns the desired pods of all versions.
func (r Row) TotalDesiredPods() int { return r.SizeByVersion.Total() }

// TotalAvailablePods returns the available pods of all versions.
func (r Row) TotalAvailablePods() int { return r.AvailableByVersion.Total() }

func hasEvent(events []string, reason string) bool {
	return slices.ContainsFunc(events, func(e string) bool {
		rest, ok := strings.CutPrefix(e, reason)
		return ok && (rest == "" || strings.HasPrefix(rest, ": "))
	})
}

// String formats the row as one line.
func (r Row) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%3d %-16s weight=%-3d want=%-3d branch=%-2s%-1s index=%d stable=%s current=%s",
		r.ReconcileNumber, r.Trigger, r.CanaryWeight, r.DesiredWeight, r.WeightDecisionBranch, r.WeightBlockedBy,
		r.StepIndex, r.StableVersion, r.CurrentVersion)
	byName := func(a, b VersionPods) int { return strings.Compare(a.Version, b.Version) }
	for _, size := range slices.SortedFunc(slices.Values(r.SizeByVersion), byName) {
		fmt.Fprintf(&b, " %s=%d/%d", size.Version, r.AvailableByVersion.Of(size.Version), size.Pods)
	}
	if r.Abort {
		b.WriteString(" aborted")
	}
	for _, e := range r.Events {
		fmt.Fprintf(&b, "; %s", e)
	}
	if r.Err != "" {
		fmt.Fprintf(&b, "; error: %s", r.Err)
	}
	return b.String()
}

// String formats the trace with one line per reconcile.
func (t Trace) String() string {
	if t.SetUpError != "" {
		return "invalid: " + t.SetUpError + "\n"
	}
	var b strings.Builder
	for _, r := range t.all() {
		b.WriteString(r.String())
		b.WriteByte('\n')
	}
	return b.String()
}

// TriggerOwnWrite is the Row.Trigger of a reconcile triggered by the controller's own write.
const TriggerOwnWrite = "own write"
