package upgrademidflight

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Leader election timing: the controller's defaults (controller/controller.go:92, :95 and :98,
// v1.8.3) and the bounds that follow from them.
const (
	leaseDuration = 15 * time.Second
	renewEvery    = 2 * time.Second
	// maxRetryInterval is 2.2 times the retry period. A candidate retries after 1 to 2.2 periods
	// (k8s.io/client-go tools/leaderelection/leaderelection.go:72 and :251, v0.29.3).
	maxRetryInterval = 4400 * time.Millisecond
	// requestSlack allows for slow API requests on a busy machine.
	requestSlack = time.Second
)

// leases is the resource of the leader election Lease.
const leases = "leases.coordination.k8s.io"

// seriesHolder names the time series of the leader election Lease's holderIdentity.
const seriesHolder = "lease"

func seriesIdentity(process int) string { return fmt.Sprintf("identity.%d", process) }
func seriesLeads(process int) string    { return fmt.Sprintf("leads.%d", process) }
func seriesWrote(process int) string    { return fmt.Sprintf("wrote.%d", process) }

// processes holds the numbers that identify the old (1) and the new (2) controller process in a
// recording.
var processes = [2]int{1, 2}

func electionDefinitions() []series.Definition {
	out := []series.Definition{{Name: seriesHolder, Description: "holder of the leader election Lease", Object: &series.FromObject{
		Resource: leases, Namespace: argorollouts.Namespace, Value: func(v *series.ObjectView) (series.Value, bool) {
			return series.Text(v.Spec.HolderIdentity), v.Metadata.Name == argorollouts.LeaseName
		},
	}}}
	for _, n := range processes {
		of := func(name, doc, expression string) series.Definition {
			return series.Definition{Name: name, Description: fmt.Sprintf("%s of controller %d", doc, n), Log: &series.FromLog{
				Component: argorollouts.ComponentName, Process: n, Match: regexp.MustCompile(expression),
			}}
		}
		out = append(out,
			of(seriesIdentity(n), "leader election identity", `"msg":"Leaderelection get id ([^"]+)"`),
			of(seriesLeads(n), "start of leadership", `"msg":"I am the new leader: ([^"]+)"`),
			of(seriesWrote(n), "writes", runner.WriteLogPattern))
	}
	return out
}

// electionClaims predicts the order in which the controllers hold the Lease, the time without a
// leader, and that only the leader writes.
func (k upgradePredictor) electionClaims() []judge.Claim {
	in := k.DrillWindow()
	basis := k.SourceRefs(rollouts.RuleLeaderLease, rollouts.RuleLeaseKeptOnShutdown)
	return []judge.Claim{
		{ID: "leaders", Title: "Order of leaders",
			Sentence: "the old controller (1) holds the leader election Lease first, then the new controller (2)",
			Basis:    basis, Check: leaderOrderCheck(in)},
		{
			ID: "without-a-leader", Title: "Time without a leader", Unit: "s",
			Sentence: "the old controller does not release its Lease, so there is no leader until the Lease expires",
			Basis:    basis, Check: k.leaderGapCheck(),
		},
		{ID: "writers", Title: "Writes by the leader only",
			Sentence: "a controller writes only while it is the leader", Basis: k.SourceRefs(rollouts.RuleLeaderStart),
			Check: k.leaderWritesCheck()},
	}
}

// markBroken marks a finding as contradicting the prediction, with the given reason and with point p
// as evidence.
func markBroken(f judge.Finding, p series.Point, format string, args ...any) judge.Finding {
	f.Status, f.Reason = judge.StatusBroken, fmt.Sprintf(format, args...)
	if at := p.Time; at > 0 {
		f.DecidedAt, f.EvidenceRefs = &at, []string{p.SourceRef}
	}
	return f
}

// leaderOrderCheck checks that the old controller holds the Lease first and the new one second.
func leaderOrderCheck(w series.Window) judge.Custom {
	return judge.Custom{
		Text: "1 → 2", Values: leaderOrder(), Reads: []string{seriesHolder, seriesIdentity(1), seriesIdentity(2)},
		Window: w, IncompleteReason: judge.WindowNotReached(w).Reason, Judge: judgeLeaderOrder,
	}
}

func leaderOrder() []series.Value { return judge.TextValues("1", "2") }

func judgeLeaderOrder(set *series.Set, in series.Interval) (judge.Finding, error) {
	holder, err := set.Get(seriesHolder)
	if err != nil {
		return judge.Finding{}, err
	}
	number := map[string]string{}
	for _, n := range processes {
		s, err := set.Get(seriesIdentity(n))
		if err != nil {
			return judge.Finding{}, err
		}
		for _, p := range s.Points {
			number[p.Value.Text] = fmt.Sprint(n)
		}
	}
	changes := holder.Changes(in)
	if len(changes) == 0 || len(number) < len(processes) {
		return judge.Inconclusivef("cannot determine the order of leaders: "+
			"the recording has %d Lease holders and the identities of %d of 2 controllers", len(changes), len(number)), nil
	}
	var held []string
	for _, p := range changes {
		held = append(held, cmp.Or(number[p.Value.Text], "?"))
	}
	f := judge.Finding{Status: judge.StatusHeld, Observed: strings.Join(held, " → "), Values: judge.TextValues(held...),
		SampleCount: len(changes)}
	for _, g := range set.GapsOf(holder.Resources, in) {
		if !g.Lossless {
			return judge.Inconclusivef("the %s was interrupted from %s to %s, so a change of leader may have been missed",
				g.Source(), g.From, g.To), nil
		}
	}
	if !slices.Equal(f.Values, leaderOrder()) {
		return markBroken(f, changes[len(changes)-1], "the Lease was held in the order %s (1 is the old controller, 2 the new one)",
			f.Observed), nil
	}
	return f, nil
}

// Bounds of the time without a leader. It is shortest if the old controller stops just before renewing
// its Lease. It is longest if the old controller has just renewed, and the new one both observes that
// late and retries late.
const (
	minLeaderGap = leaseDuration - renewEvery - requestSlack
	maxLeaderGap = leaseDuration + 2*maxRetryInterval + requestSlack
)

// leaderGapCheck checks the time from the shutdown of the old controller until the new one becomes the
// leader.
func (k upgradePredictor) leaderGapCheck() judge.Custom {
	return judge.Custom{
		Text:   fmt.Sprintf("%.1f s to %.1f s", minLeaderGap.Seconds(), maxLeaderGap.Seconds()),
		Values: judge.RoundToDecimals(1, minLeaderGap.Seconds(), maxLeaderGap.Seconds()),
		Reads:  []string{seriesLeads(2)}, Judge: k.judgeLeaderGap,
	}
}

func (k upgradePredictor) judgeLeaderGap(set *series.Set, _ series.Interval) (judge.Finding, error) {
	leads, err := set.Get(seriesLeads(2))
	if err != nil {
		return judge.Finding{}, err
	}
	step := set.Step(k.p.stepEnd())
	if step == nil || !step.Ended {
		return judge.Inconclusivef("the run ended before step %q finished", k.p.stepEnd()), nil
	}
	if len(leads.Points) == 0 {
		if quiet := set.Step(runner.StepQuietPeriod); quiet == nil || !quiet.Ended {
			return judge.Inconclusivef("the run ended before step %q finished", runner.StepQuietPeriod), nil
		}
		return judge.Finding{Status: judge.StatusBroken, Observed: "never", SampleCount: 1,
			Reason: "the new controller never logged that it became the leader"}, nil
	}
	p := leads.Points[0]
	took := p.Time - step.Begin
	f := judge.Finding{Status: judge.StatusHeld, Observed: fmt.Sprintf("%.1f s", took.Seconds()), SampleCount: 2}
	f.Values, f.Unit = judge.RoundToDecimals(1, took.Seconds()), judge.UnitSeconds
	f.DecidedAt = &p.Time
	if took < minLeaderGap || took > maxLeaderGap {
		f = markBroken(f, p, "there was no leader for %.3f s", took.Seconds())
	}
	return judge.WeighDuration(f, set, series.Interval{From: step.Begin, To: p.Time}, minLeaderGap, maxLeaderGap), nil
}

// leaderWritesCheck checks that each controller writes only while it is the leader.
func (k upgradePredictor) leaderWritesCheck() judge.Custom {
	w := k.DrillWindow()
	return judge.Custom{
		Text: "all by the leader", Reads: []string{seriesWrote(1), seriesWrote(2), seriesLeads(1), seriesLeads(2)},
		Window: w, IncompleteReason: judge.WindowNotReached(w).Reason, Judge: k.judgeLeaderWrites,
	}
}

func (k upgradePredictor) judgeLeaderWrites(set *series.Set, in series.Interval) (judge.Finding, error) {
	var writes []series.Value
	end := set.Step(k.p.stepEnd())
	if end == nil || !end.Ended {
		return judge.WindowNotReached(k.DrillWindow()), nil
	}
	total, texts := 0, []string{}
	for _, n := range processes {
		wrote, err := set.Get(seriesWrote(n))
		if err != nil {
			return judge.Finding{}, err
		}
		leads, err := set.Get(seriesLeads(n))
		if err != nil {
			return judge.Finding{}, err
		}
		points := wrote.Changes(in)
		if len(points) == 0 || len(leads.Points) == 0 {
			return judge.Inconclusivef("the log of controller %d is incomplete: it has %d leadership messages and %d writes",
				n, len(leads.Points), len(points)), nil
		}
		lead := series.Interval{From: leads.Points[0].Time, To: in.To}
		if n == 1 {
			lead.To = end.End
		}
		total += len(points)
		texts = append(texts, fmt.Sprintf("%d by controller %d", len(points), n))
		writes = append(writes, judge.IntsToValues(len(points), n)...)
		for _, p := range points {
			if !lead.Contains(p.Time) {
				f := judge.Finding{Observed: strings.Join(texts, ", "), Values: writes, SampleCount: total}
				return markBroken(f, p, "controller %d wrote while it was not the leader: %s", n, p.Value.Text), nil
			}
		}
	}
	return judge.Finding{Status: judge.StatusHeld, Observed: strings.Join(texts, ", "), Values: writes, SampleCount: total}, nil
}
