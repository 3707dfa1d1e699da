package outcome

import (
	"cmp"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

const (
	// DeadlineGrace is how long after the progress deadline the controller must have reported it.
	DeadlineGrace = 10 * time.Second
	// defaultProgressDeadline is the default of spec.progressDeadlineSeconds.
	defaultProgressDeadline = 600
	// minLastingProgress is how long a new pod must stay ready to count as progress.
	minLastingProgress = 10 * time.Second
)

// ProgressDeadline returns the duration of a spec.progressDeadlineSeconds, which is 0 if it is unset.
func ProgressDeadline(seconds int) time.Duration {
	return time.Duration(cmp.Or(seconds, defaultProgressDeadline)) * time.Second
}

// Progress is the state of an update during an interval, as recorded or as simulated.
type Progress struct {
	series.Interval
	// Position summarizes what the controller has decided. Any change of it is progress.
	Position string
	// Size, Ready and Available count the pods of the newest version.
	Size, Ready, Available int
	// Deadline is 0 while the progress deadline does not apply, as in a pause, or once it has expired.
	Deadline time.Duration
}

func (p *Progress) isWaiting() bool { return p.Deadline > 0 && p.Available < p.Size }
func (p *Progress) level() int      { return p.Ready + p.Available }

// A Stall is a period without lasting progress that is longer than the progress deadline, and in which the
// controller does not report that. Pods that come and go cause it, because each return restarts the timer.
type Stall struct {
	// Progress is the state at the start of the period, with the interval of the whole period.
	Progress
	// IsFinal reports whether the period lasts until the last state.
	IsFinal bool
	// maxAvailable is the highest number of available pods, and first the index of the first state.
	maxAvailable, first int
}

// FindStalls returns the stalls in the successive states of a workload.
func FindStalls(states []Progress) (out []Stall) {
	for i := 0; i < len(states); {
		stall := Stall{Progress: states[i], maxAvailable: states[i].Available, first: i}
		i++
		if !stall.isWaiting() {
			continue
		}
		for ; i < len(states) && stall.continuesIn(states[i:]); i++ {
			stall.To, stall.maxAvailable = states[i].To, max(stall.maxAvailable, states[i].Available)
		}
		stall.IsFinal = i == len(states)
		if stall.To-stall.From > stall.Deadline+DeadlineGrace {
			out = append(out, stall)
		}
	}
	return out
}

// continuesIn reports whether the first of the states brings no lasting progress.
func (s *Stall) continuesIn(states []Progress) bool {
	now := &states[0]
	if !now.isWaiting() || now.Position != s.Position {
		return false
	}
	for i := range states {
		if states[i].From-now.From >= minLastingProgress || states[i].Position != s.Position {
			break
		}
		if states[i].level() <= s.level() {
			return true
		}
	}
	return false
}

// DescribeStuck describes the last of the stalls if the workload ends in it, and returns "" otherwise.
func DescribeStuck(stalls []Stall) string {
	if len(stalls) == 0 || !stalls[len(stalls)-1].IsFinal {
		return ""
	}
	s := stalls[len(stalls)-1]
	return fmt.Sprintf("at most %d of %d new pods are available, but the progress deadline of %.0f s never expires",
		s.maxAvailable, s.Size, s.Deadline.Seconds())
}

func missedDeadlineFinding(stalls []Stall) finding {
	if len(stalls) == 0 {
		return finding{}
	}
	s := stalls[0]
	return finding{value: 1, impact: fmt.Sprintf("the progress deadline of %.0f s without a timeout or an abort "+
		"(stalled at %d of %d new pods for %.0f s)", s.Deadline.Seconds(), s.Available, s.Size, (s.To - s.From).Seconds())}
}

func (t *timeline) stalls() []Stall {
	states := make([]Progress, len(t.moments))
	for i := range t.moments {
		m := &t.moments[i]
		states[i] = Progress{Interval: series.Interval{From: m.at, To: t.in.To}, Position: m.position,
			Size: m.size, Ready: m.ready, Available: m.available}
		if i+1 < len(t.moments) {
			states[i].To = t.moments[i+1].at
		}
		if m.workload != nil && isDeadlineRunning(m.workload) {
			states[i].Deadline = ProgressDeadline(m.workload.Spec.ProgressDeadlineSeconds)
		}
	}
	return FindStalls(states)
}

// findMissedDeadline finds the first stall, whether or not the update recovers from it.
func (t *timeline) findMissedDeadline() finding {
	stalls := t.stalls()
	if len(stalls) == 0 {
		return finding{}
	}
	first := stalls[0]
	if len(t.set.GapsOf(Resources(t.Workload), first.Interval)) > 0 {
		return finding{skipReason: "a watch was interrupted while the update made no progress"}
	}
	out := t.at(&t.moments[first.first], missedDeadlineFinding(stalls))
	out.since = max(out.since, first.From+first.Deadline)
	out.doubt = judge.InactivityDoubt(t.set, series.Interval{From: first.From + first.Deadline, To: first.To}, DeadlineGrace/2)
	return out
}

// findFinalStall returns the moment of the last lasting progress, if the workload ends in a stall.
func (t *timeline) findFinalStall() (*moment, string) {
	stalls := t.stalls()
	where := DescribeStuck(stalls)
	if where == "" {
		return nil, ""
	}
	return &t.moments[stalls[len(stalls)-1].first], where
}

func isDeadlineRunning(v *series.ObjectView) bool {
	if v.Spec.Paused || v.Status.Abort || len(v.Status.PauseConditions) > 0 || v.Status.Canary.StepAnalysis.Name != "" ||
		v.Status.Canary.CurrentExperiment != "" || v.Status.StableRS != "" && v.Status.StableRS == v.Status.CurrentPodHash {
		return false
	}
	for _, c := range v.Status.Conditions {
		if c.Type == "Progressing" {
			return c.Reason == "ReplicaSetUpdated"
		}
	}
	return false
}
