package istiodcost

import (
	"fmt"
	"time"

	"google.golang.org/grpc/codes"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/memmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// phase holds the resources that one replica used during one part of a run.
type phase struct {
	name, replica string
	window        series.Window
	// heap is the label of the phase's live heap sample, or "" if it has none.
	heap string
	// complete is false if the recording is missing data for the phase.
	complete bool
	// clusters is the number of CDS responses that the replica had sent by the end.
	clusters float64
	// sent is the configuration sent during the phase, in bytes. cpu is the CPU time used, in
	// seconds.
	sent, cpu float64
	// resident is the RSS at the end, peak the highest RSS so far, and live the live heap
	// afterwards, all in bytes.
	resident, peak, live float64
	end                  time.Duration
}

// phases returns the four measured parts of a run (idle, slow ramp, full push and burst), without
// measurements.
func phases() []phase {
	in := func(step string) series.Window { return series.Window{FirstStep: step, LastStep: step} }
	return []phase{
		{name: "no connections", replica: first, window: in(StepIdle), heap: heapIdle},
		{name: "slow ramp", replica: first, window: in(StepConnectOneByOne), heap: heapRamp},
		{name: "full push", replica: first, window: in(StepFullPush)},
		{name: "burst", replica: second, window: in(StepReconnectAllAtOnce), heap: heapBurst},
	}
}

// The positions of the four measured phases in the slice that phases returns.
const (
	idle = iota
	ramp
	push
	burst
)

// measure returns the phases with their values from a recording.
func measure(set *series.Set) []phase {
	out := phases()
	for i := range out {
		out[i].read(set)
	}
	return out
}

func (p *phase) read(set *series.Set) {
	in, ok := set.ResolveWindow(p.window)
	if !ok {
		return
	}
	p.complete, p.end = true, in.To
	need := func(name string, t time.Duration) float64 {
		v, ok := valueAt(set, name, t)
		p.complete = p.complete && ok
		return v
	}
	// since returns a counter's increase during the phase. A missing counter counts as 0.
	since := func(name string) float64 {
		before, _ := valueAt(set, name, in.From)
		after, _ := valueAt(set, name, in.To)
		return after - before
	}
	p.resident, p.peak = mega*need(residentName(p.replica), in.To), mega*need(peakName(p.replica), in.To)
	need(cpuName(p.replica), in.To)
	p.cpu = since(cpuName(p.replica))
	for _, typ := range sentOrder {
		p.sent += since(sentName(p.replica, typ))
	}
	if p.name != phases()[idle].name { // istiod exports a counter only after its first increment
		p.clusters = need(clustersName(p.replica), in.To)
	}
	if p.heap != "" {
		p.live = mega * need(liveName(p.heap), set.End)
	}
}

func valueAt(set *series.Set, name string, t time.Duration) (float64, bool) {
	s, err := set.Get(name)
	if err != nil {
		return 0, false
	}
	point, ok := s.At(t)
	return point.Value.Num, ok
}

// pushCountCheck checks that each proxy got one CDS response on connecting, one for the full push,
// and one from the second istiod. Its finding includes each phase's resource use.
type pushCountCheck struct{ proxies int }

// want returns the expected number of CDS responses that istiod has sent by the end of each phase.
func (a pushCountCheck) want() [4]float64 {
	n := float64(a.proxies)
	return [4]float64{ramp: n, push: 2 * n, burst: n}
}

func (a pushCountCheck) check() judge.Custom {
	w := a.want()
	return judge.Custom{
		Text:   fmt.Sprintf("%.0f after connecting, %.0f after the full push, %.0f on reconnecting", w[ramp], w[push], w[burst]),
		Values: judge.RoundToDecimals(0, w[ramp], w[push], w[burst]), Reads: pushCountSeries(), Judge: a.judge,
	}
}

func pushCountSeries() []string { return []string{clustersName(first), clustersName(second)} }

func (a pushCountCheck) judge(set *series.Set, _ series.Interval) (judge.Finding, error) {
	for _, name := range pushCountSeries() {
		if _, err := set.Get(name); err != nil {
			return judge.Finding{}, err
		}
	}
	all := measure(set)
	f := judge.Finding{Status: judge.StatusHeld, Detail: a.table(all)}
	for _, p := range all {
		if !p.complete {
			return judge.Finding{Status: judge.Inconclusive, Observed: "-", Detail: f.Detail,
				Reason: fmt.Sprintf("the recording is missing samples of phase %q", p.name)}, nil
		}
	}
	f.Observed = fmt.Sprintf("%.0f after connecting, %.0f after the full push, %.0f on reconnecting",
		all[ramp].clusters, all[push].clusters, all[burst].clusters)
	f.Values = judge.RoundToDecimals(0, all[ramp].clusters, all[push].clusters, all[burst].clusters)
	f.SampleCount, f.DecidedAt = len(all), &all[burst].end
	for i, want := range a.want() {
		most := want + float64(a.repeatedStreams(set, all[i]))
		if (all[i].clusters < want || all[i].clusters > most) && f.Status == judge.StatusHeld {
			f.Status = judge.StatusBroken
			f.Reason = fmt.Sprintf("%s had sent %.0f CDS responses by the end of phase %q; "+
				"expected %.0f (one per proxy for each connection or push)",
				all[i].replica, all[i].clusters, all[i].name, want)
			if most > want {
				f.Reason += fmt.Sprintf(", and at most %.0f more for repeated connections", most-want)
			}
		}
	}
	return f, nil
}

// repeatedStreams returns how many more streams than proxies the replica had served by the end of a phase. An
// overloaded istiod misses keepalive pings, so that proxies connect again. It may have answered each of these
// streams, except for those that its request limit rejected.
func (a pushCountCheck) repeatedStreams(set *series.Set, p phase) int {
	if set.ConnectionHistory == nil {
		return 0
	}
	streams := lists.Count(set.ConnectionHistory.Attempts, func(c series.ConnectionAttempt) bool {
		return c.Replica == p.replica && c.AcceptedAt <= p.end && c.GRPCCode != codes.ResourceExhausted.String()
	})
	return max(0, streams-a.proxies)
}

// table returns the resource use of each phase.
func (a pushCountCheck) table(all []phase) *judge.Table {
	t := &judge.Table{
		Title: "Resource use by phase",
		Head: []string{"phase", "istiod", "CDS responses", "sent per proxy", "CPU", "CPU per proxy",
			"RSS", "peak RSS so far", "live heap"},
	}
	for i, p := range all {
		row := []string{p.name, p.replica, "-", "-", "-", "-", "-", "-", "-"}
		if p.complete {
			row = []string{p.name, p.replica, fmt.Sprintf("%.0f", p.clusters), memmodel.FormatBytes(p.sent / float64(a.proxies)),
				fmt.Sprintf("%.2f s", p.cpu),
				fmt.Sprintf("%.1f ms", 1000*p.cpu/float64(a.proxies)), memmodel.FormatBytes(p.resident), memmodel.FormatBytes(p.peak), "-"}
			if i == idle {
				row[2], row[3], row[5] = "-", "-", "-"
			}
			if p.heap != "" {
				row[8] = memmodel.FormatBytes(p.live)
			}
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}
