package states

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// A transition is one step of one version, as a guarantee sees it. If the controller has panicked or hangs, after is
// not set.
type transition struct {
	move          recording.Move
	before, after workload
	// at is when the step has ended.
	at time.Time
	// outcome is the error of the step, and panic the first line of a panic.
	outcome, panic string
	// exceeded holds the worst value of each traffic guard that was beyond its limit during the step.
	exceeded map[Guarantee]float64
	// abortedTraffic is the percentage of the traffic that goes to an aborted version after the step.
	abortedTraffic float64
}

func (t transition) isOneOf(kinds ...recording.MoveKind) bool {
	return slices.Contains(kinds, t.move.Kind)
}

// isCutShort reports whether the move was not made, or an error has kept the controller from acting on it.
func (t transition) isCutShort() bool {
	return t.outcome != "" && t.outcome != recording.ControllerLoops
}

func (t transition) promotesFully() bool {
	return t.isOneOf(recording.MovePromoteFull) || t.before.Status.PromoteFull
}

// endsPause reports whether a user or a timer has ended the pause that the step began in.
func (t transition) endsPause(isTimed bool) bool {
	return t.isOneOf(recording.MovePromote) || t.before.isApproved() || isTimed && t.isOneOf(recording.MoveWait)
}

// measured returns the breach of a traffic guard. A workload without an available pod has no traffic to lose.
func (t transition) measured(guard Guarantee, format string) Breach {
	if worst := t.exceeded[guard]; worst > 0 && t.before.Status.AvailableReplicas > 0 {
		return Breach{Detail: fmt.Sprintf(format, worst), Size: worst}
	}
	return Breach{}
}

// A Breach says how a version has broken a guarantee.
type Breach struct {
	Guarantee Guarantee `json:"guarantee"`
	// Detail is a clause about what has happened. Size is positive, and greater for more harm.
	Detail string  `json:"detail"`
	Size   float64 `json:"size"`
}

func broken(detail string) Breach { return Breach{Detail: detail, Size: 1} }

type guaranteeDefinition struct {
	id      Guarantee
	promise string
	// check returns the zero value if the guarantee holds.
	check func(transition) Breach
}

// breaches returns the guarantees that a step breaks, the most serious first.
func (t transition) breaches() (out []Breach) {
	for _, g := range guarantees {
		if t.after.view == nil && !g.id.IsAboutTheController() {
			continue
		}
		if b := g.check(t); b.Size > 0 {
			b.Guarantee = g.id
			out = append(out, b)
		}
	}
	return out
}

// Rank is lower for a more serious guarantee. It is -1 for an unknown one.
func (g Guarantee) Rank() int {
	return slices.IndexFunc(guarantees, func(d guaranteeDefinition) bool { return d.id == g })
}

// Promise returns the guarantee as a sentence without a full stop.
func (g Guarantee) Promise() string { return guarantees[g.Rank()].promise }

// IsAboutTheController reports whether a breach shows a fault of the controller, whatever the script has done.
func (g Guarantee) IsAboutTheController() bool { return g == NoPanic || g == NoLoop }
