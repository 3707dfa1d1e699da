package istiod_test

import (
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// Recordings of real istiod processes on two cores, one per scenario at its defaults, and a mass
// eviction with replacement after 10 s. Immediate replacements starved the other replicas of CPU,
// so connection attempts took up to 3 s.
const (
	eviction = "connections/testdata/mass-eviction"
	atOnce   = "connections/testdata/replaced-at-once"
	scaleOut = "connections/testdata/scale-out"
	restart  = "connections/testdata/restart"
	// Five of the 18 connections in the first second replace one that ended before the window.
	between = "connections/testdata/five-between-connections"
	// The surviving replicas reach their rate limiter late and respond in bursts, out of order: 61
	// proxies in one second.
	bursts = "connections/testdata/answered-in-bursts"
)

// Recordings of real pods behind kube-proxy.
const (
	evictionOfPods = "../../results/baselines/istiod-kind/istiod-mass-eviction-four-of-six-1"
	restartOfPods  = "../../results/baselines/istiod-kind/istiod-restart-the-chart-s-surge-1"
	// Three pods lost their network at once, which is just outside the range of the model's runs.
	networksGone = "../../results/baselines/istiod-kind/istiod-restart-the-chart-s-surge-4"
)

func TestRealConnectionRecordingsPass(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{eviction, atOnce, scaleOut, restart, between, bursts} {
		t.Run(dir, func(t *testing.T) {
			if dir != eviction {
				tier.SkipUnlessSampled(t)
			}
			enginetest.AssertPass(t, dir)
		})
	}
}

// In this recording 18 connections expired in one second, against a mean of 7.3, on a responsive
// machine. That exceeds the limit from the first 1,000 runs but is within the true 99.9 % range.
func TestBorderlineResultIsRecheckedWithMoreRuns(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t) // it takes 10,000 simulated runs
	t.Parallel()
	enginetest.AssertPass(t, "connections/testdata/a-crowd-by-chance")
}

func TestPossiblyRandomMismatchIsInconclusive(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t) // it takes 10,000 simulated runs
	t.Parallel()
	v := enginetest.Load(t, networksGone).Verdict()
	if v.Outcome != judge.OutcomeInconclusive || len(v.Reasons) != 1 || !strings.Contains(v.Reasons[0], "small enough to be random") {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
}

// Two of six replicas got SIGSTOP, so a third of the proxies keep a connection that never responds.
func TestAProxyOnAHungReplicaHasNoControlPlane(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	v := enginetest.Load(t, "../../results/baselines/istiod-ways/istiod-mass-eviction-hung-1").Verdict()
	g := v.Guards[0]
	if g.ID != connections.NoControlPlaneGuard || g.Status != judge.StatusBroken || *g.Worst < 25 || *g.PredictedWorst < 25 {
		t.Errorf("%+v", g)
	}
}

// dropProxyEvents removes each proxy's events from the first chosen one until the proxy stops.
func dropProxyEvents(tp *enginetest.Recording, chosen func(c *recording.Connection) bool) {
	gone, replica := map[string]bool{}, map[string]string{}
	tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool {
		c := f.Connection
		if c == nil {
			return true
		}
		if c.Event == recording.ProxyStopped {
			c.Replica = replica[c.Proxy]
			return true
		}
		gone[c.Proxy] = gone[c.Proxy] || chosen(c)
		if gone[c.Proxy] {
			return false
		}
		replica[c.Proxy] = c.Replica
		if c.Event == recording.Closed || c.Event == recording.Rejected {
			replica[c.Proxy] = ""
		}
		return true
	})
}

func TestTamperedConnectionRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claim     string
	}{
		"istiod was not given an age": {scaleOut, func(tp *enginetest.Recording) {
			dropProxyEvents(tp, func(c *recording.Connection) bool { return c.Event == recording.GoAway })
		}, "lives"},
		"connections end at half their age": {scaleOut, func(tp *enginetest.Recording) {
			for _, events := range tp.ConnectionIndexesByProxy() {
				var begun int64
				for _, i := range events {
					switch c := tp.Records[i].Connection; {
					case c.Event == recording.Connected:
						begun = c.AtNS
					case c.Event == recording.Closed && c.GRPCCode != "":
						c.AtNS = begun + (c.AtNS-begun)/2
					case c.Event == recording.GoAway:
						c.AtNS = begun + (c.AtNS-begun)/2
					}
				}
			}
		}, "lives"},
		"all disconnected proxies choose one replica": {eviction, func(tp *enginetest.Recording) {
			pinToOneReplica(tp, tp.IndexOfStepStart(connections.StepEvict))
		}, "spread"},
		"all proxies stick to one replica from the begin": {scaleOut, func(tp *enginetest.Recording) { pinToOneReplica(tp, 0) },
			"steady-spread"},
		"no proxy reconnects after the scale-out": {scaleOut, func(tp *enginetest.Recording) {
			begin := tp.Records[tp.IndexOfStepStart(connections.StepObserveAfterChange)].ReceivedNS
			dropProxyEvents(tp, func(c *recording.Connection) bool { return c.Event == recording.GoAway && c.AtNS > begin })
		}, "reconnects"},
		"proxies reconnect three seconds late": {eviction, delayReconnects, "outage"},
		"attempt durations are missing": {atOnce, func(tp *enginetest.Recording) {
			for _, f := range tp.Records {
				if f.Connection != nil {
					f.Connection.AttemptDurationNS, f.Connection.AcceptedNS = 0, 0
				}
			}
		}, "reconnects"},
		"twenty proxies never come back": {eviction, func(tp *enginetest.Recording) {
			left := 20
			chosen := map[string]bool{}
			begin := tp.Records[tp.IndexOfStepStart(connections.StepObserveAfterChange)].ReceivedNS
			dropProxyEvents(tp, func(c *recording.Connection) bool {
				if c.Event == recording.Connected && c.AtNS > begin && left > 0 && !chosen[c.Proxy] {
					left--
					chosen[c.Proxy] = true
				}
				return chosen[c.Proxy]
			})
		}, "all-back"},
		"kube-proxy logs its syncs ten seconds late": {restartOfPods, func(tp *enginetest.Recording) {
			filterKubeProxyLog(tp, func(f *recording.Record, s kubeproxy.LogEntry) bool {
				if s.Kind != kubeproxy.SliceChanged {
					const layout = "0102 15:04:05.000000"
					f.Log.Line = "I" + tp.Header.StartTime.Add(s.At+10*time.Second).UTC().Format(layout) + f.Log.Line[1+len(layout):]
				}
				return true
			})
		}, "reconnects"},
		"pods are led to by kube-proxy while they are Ready, to the instant": {evictionOfPods,
			func(tp *enginetest.Recording) { followReadiness(tp) }, "reconnects"},
	} {
		enginetest.AssertTamperingBreaks(t, name, c.recording, c.alter, c.claim)
	}
}

// delayReconnects delays each displaced proxy's reconnect by three seconds.
func delayReconnects(tp *enginetest.Recording) {
	lost := map[string]bool{}
	for i := range tp.Records {
		switch c := tp.Records[i].Connection; {
		case c == nil:
		case c.Event == recording.Closed:
			lost[c.Proxy] = c.GRPCCode != "" && c.AgeNS < int64(20*time.Second) || lost[c.Proxy]
		case c.Event == recording.Connected && lost[c.Proxy]:
			c.AtNS += int64(3 * time.Second)
			delete(lost, c.Proxy)
		}
	}
}

// filterKubeProxyLog keeps only the chosen lines of kube-proxy's log.
func filterKubeProxyLog(tp *enginetest.Recording, chosen func(f *recording.Record, s kubeproxy.LogEntry) bool) {
	tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool {
		if f.Log == nil || f.Log.Component != kubeproxy.LogComponentName {
			return true
		}
		s, ok := kubeproxy.ParseLogLine(f.Log.Line, tp.Header.StartTime)
		return !ok || chosen(f, s)
	})
}

// followReadiness removes the EndpointSlices, so that the model routes to Ready replicas without
// kube-proxy's delay.
func followReadiness(tp *enginetest.Recording) {
	tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool {
		return f.Object == nil || f.Object.Resource != series.EndpointSlices
	})
}

// pinToOneReplica sends every connection that starts after record i to the same replica.
func pinToOneReplica(tp *enginetest.Recording, i int) {
	to, current := "", map[string]string{}
	from := tp.Records[i].ReceivedNS
	for _, f := range tp.Records {
		if f.Replica != nil && f.Replica.Event == recording.ReplicaReady {
			to = f.Replica.Name
		}
		if i == 0 && to != "" {
			break
		}
	}
	for i := range tp.Records {
		c := tp.Records[i].Connection
		if c == nil {
			continue
		}
		if c.Event == recording.Connected && c.AtNS >= from {
			current[c.Proxy] = to
		}
		if name, ok := current[c.Proxy]; ok && c.Replica != "" {
			c.Replica = name
		}
	}
}

func TestConnectionMissingDataIsInconclusive(t *testing.T) {
	t.Parallel()
	insert := func(f recording.Record) func(tp *enginetest.Recording) {
		return func(tp *enginetest.Recording) {
			i := tp.IndexOfStepStart(connections.StepObserveAfterChange)
			f.ReceivedNS = tp.Records[i].ReceivedNS
			tp.Records = append(tp.Records[:i+1], append([]recording.Record{f}, tp.Records[i+1:]...)...)
		}
	}
	for name, c := range map[string]struct {
		alter func(tp *enginetest.Recording)
		want  string
		of    string
	}{
		"the proxies got no CPU": {insert(recording.Record{LateTick: &recording.LateSamplerTick{Sampler: recording.SimulatedProxiesSampler,
			DelayNS: int64(800 * time.Millisecond)}}), "got no CPU for 800ms", scaleOut},
		"proxies reconnect three seconds late on a slow machine": {delayReconnects,
			"the machine was too slow for a reliable result (one connection attempt took", atOnce},
		"a proxy is connected twice": {func(tp *enginetest.Recording) {
			for i, f := range tp.Records[tp.IndexOfStepStart(connections.StepObserveAfterChange):] {
				if f.Connection != nil && f.Connection.Event == recording.Closed {
					tp.DropRecord(i + tp.IndexOfStepStart(connections.StepObserveAfterChange))
					return
				}
			}
		}, "the proxy is already connected", scaleOut},
		"no replica was ever ready": {func(tp *enginetest.Recording) {
			tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool { return f.Replica == nil })
		}, "no istiod replica was Ready", scaleOut},
		"kube-proxy said nothing": {func(tp *enginetest.Recording) {
			filterKubeProxyLog(tp, func(*recording.Record, kubeproxy.LogEntry) bool { return false })
		}, "but kube-proxy logged 0", restartOfPods},
		"kube-proxy missed a change": {func(tp *enginetest.Recording) {
			begin := tp.Records[tp.IndexOfStepStart(connections.StepRestart)].ReceivedAt()
			gone := false
			filterKubeProxyLog(tp, func(_ *recording.Record, s kubeproxy.LogEntry) bool {
				if s.Kind == kubeproxy.SliceChanged && !gone && s.At > begin {
					gone = true
					return false
				}
				return true
			})
		}, "EndpointSlice changes from", restartOfPods},
		"kube-proxy was starved during its syncs": {func(tp *enginetest.Recording) {
			filterKubeProxyLog(tp, func(f *recording.Record, _ kubeproxy.LogEntry) bool {
				if before, _, isSync := strings.Cut(f.Log.Line, "elapsed="); isSync {
					f.Log.Line = before + `elapsed="1.2s"`
				}
				return true
			})
		}, "one sync took 1.2 s", restartOfPods},
		"there is no proxy": {func(tp *enginetest.Recording) {
			tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool { return f.Replica == nil && f.Connection == nil })
		}, "has no proxy connections", scaleOut},
	} {
		t.Run(name, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			t.Parallel()
			tape := enginetest.Load(t, c.of)
			c.alter(tape)
			v := tape.Verdict()
			if v.Outcome != judge.OutcomeInconclusive || !strings.Contains(strings.Join(v.Reasons, "\n"), c.want) {
				t.Errorf("%s: %q", v.Outcome, v.Reasons)
			}
		})
	}
}
