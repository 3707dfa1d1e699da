package series_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
)

func TestMeshSeries(t *testing.T) {
	t.Parallel()
	const s = time.Second
	two := func() *recordingtest.ConnectionEvents {
		return recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaReady, "i0", "i1").StartProxies(0,
			"a", "b", "c", "d")
	}
	for _, tt := range []struct {
		name, series, want string
		fleet              *recordingtest.ConnectionEvents
	}{
		{"proxies are there from their begin until they leave", series.ProxyCountSeries, "4@0s 3@5s",
			two().StopProxies(5*s, "a")},
		{"those without a connection have no control plane", series.DisconnectedProxiesSeries, "4@0s 2@1s 3@2s 2@3s",
			two().Connect(s, "i0", "a", "b").Close(2*s, "Unavailable", "a").StopProxies(3*s, "a")},
		{"a connection that its proxy takes along is open no more", series.ConnectedProxiesSeries, "0@0s 2@1s 1@2s",
			two().Connect(s, "i0", "a", "b").StopProxies(2*s, "a")},
		{"each replica has its connections", series.ReplicaConnectionsSeriesName("i0"), "0@0s 2@1s 1@3s",
			two().Connect(s, "i0", "a", "b").Connect(2*s, "i1", "c").Close(3*s, "", "b")},
		{"a replica without any has a series", series.ReplicaConnectionsSeriesName("i1"), "0@0s",
			two().Connect(s, "i0", "a", "b")},
		{"replicas count while they are Ready", series.ReadyIstiodReplicasSeries, "1@0s 2@1s 1@2s 0@3s 1@4s",
			recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaReady, "i0").AddReplicaEvent(s,
				recording.ReplicaStarted, "i1").AddReplicaEvent(s,
				recording.ReplicaReady, "i1", "i1").
				AddReplicaEvent(2*s, recording.ReplicaUnready, "i0").AddReplicaEvent(3*s, recording.ReplicaGone,
				"i0", "i1").AddReplicaEvent(4*s,
				recording.ReplicaReady, "i0")},
		{"what is open to none of them is unplaced", series.ConnectionsToUnreadyReplicasSeries, "0@0s 1@2s 3@3s",
			two().Connect(s, "i0", "a", "b").Connect(2*s, "", "c").AddReplicaEvent(3*s, recording.ReplicaUnready, "i0")},
		{"one of two has all", series.ConnectionCoVSeries, "100@1s", two().Connect(s, "i0", "a", "b")},
		{"three and one", series.ConnectionCoVSeries, "100@1s 0@2s 33.3333@3s 50@4s",
			two().StartProxies(0, "e").Connect(s, "i0", "a").Connect(2*s, "i1", "b").Connect(3*s, "i0", "c").Connect(4*s, "i0", "d")},
		{"a replica that is not Ready does not count", series.ConnectionCoVSeries, "100@1s 0@2s",
			two().Connect(s, "i0", "a").AddReplicaEvent(2*s, recording.ReplicaUnready, "i1")},
		{"the most by the mean", series.ConnectionMaxToMeanRatioSeries, "2@1s 1.5@2s", two().Connect(s, "i0", "a", "b", "c").Connect(2*s, "i1", "d")},
		{"what happens at one instant is one point", series.ConnectionCoVSeries, "0@1s 100@2s",
			two().Connect(s, "i0", "a").Connect(s, "i1", "b").Close(2*s, "", "a").Connect(2*s, "i1", "a")},
		{"a window slides", series.ConnectRateSeries, "0@0s 2@1s 3@1.5s 1@2s 0@2.5s",
			two().Connect(s, "i0", "a", "b").Connect(s+s/2, "i0", "c")},
		{"seconds are counted at their ends", series.ConnectsPerSecondSeries, "0@1s 3@2s 0@3s 1@4s 0@5s",
			two().Connect(s, "i0", "a", "b").Connect(2*s-1, "i0", "c").Connect(3*s, "i0", "d")},
		{"refusals", series.TotalRejectsSeries, "0@0s 2@1s 3@2s",
			two().Reject(s, "ResourceExhausted", "a", "b").Reject(2*s, "Unavailable", "a")},
		{"GOAWAY frames", series.GoAwayRateSeries, "0@0s 1@2s 0@3s", two().Connect(s, "i0", "a").GoAway(2*s, "a")},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			set := read(t, 5000, series.MeshDefinitions(), tt.fleet.Records...)
			if got := points(t, set, tt.series); got != tt.want {
				t.Errorf("%s is %s, want %s", tt.series, got, tt.want)
			}
			if got := gapsOf(set, recording.ConnectionsGapResource); got != "" {
				t.Errorf("gaps %s", got)
			}
		})
	}
}

func gapsOf(set *series.Set, resources ...string) string {
	var out []string
	for _, g := range set.GapsOf(resources, series.Interval{To: set.End}) {
		out = append(out, fmt.Sprintf("%s-%s %s", g.From, g.To, g.Reason))
	}
	return strings.Join(out, "; ")
}

func TestMeshEventsAreSortedByEventTime(t *testing.T) {
	t.Parallel()
	f := recordingtest.NewConnectionEvents().StartProxies(0, "a").Connect(time.Second, "i0", "a").AddReplicaEvent(500*time.Millisecond,
		recording.ReplicaReady, "i0")
	for i := range f.Records {
		f.Records[i].ReceivedNS = int64(3 * time.Second)
	}
	set := read(t, 4000, series.MeshDefinitions(), f.Records...)
	if got := points(t, set, series.ReadyIstiodReplicasSeries) + ", " + points(t, set, series.ConnectionCoVSeries); got != "0@0s 1@500ms, 0@1s" {
		t.Error(got)
	}
}

func TestUndefinedValueIsAGapOfThatSeriesOnly(t *testing.T) {
	t.Parallel()
	const s = time.Second
	f := recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaReady, "i0").StartProxies(0, "a", "b").Connect(s,
		"i0", "a").
		AddReplicaEvent(2*s, recording.ReplicaGone, "i0").AddReplicaEvent(3*s, recording.ReplicaReady, "i0").Close(4*s, "Unavailable", "a")
	set := read(t, 5000, series.MeshDefinitions(), f.Records...)
	cov, err := set.Get(series.ConnectionCoVSeries)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := gapsOf(set, cov.Resources...), "2s-3s undefined since i0 gone; 4s-5s undefined since a closed, i0"; got != want {
		t.Errorf("gaps of %s: %s, want %s", cov.Name, got, want)
	}
	if g := set.Gaps[0]; g.Source() != "value of "+series.ConnectionCoVSeries || !g.Undefined() {
		t.Errorf("source %q", g.Source())
	}
	without, err := set.Get(series.DisconnectedProxiesSeries)
	if err != nil {
		t.Fatal(err)
	}
	if got := gapsOf(set, without.Resources...); got != "" {
		t.Errorf("gaps of %s: %s", without.Name, got)
	}
}

func TestInconsistentEventsLeaveAGap(t *testing.T) {
	t.Parallel()
	const s = time.Second
	begun := func() *recordingtest.ConnectionEvents {
		return recordingtest.NewConnectionEvents().StartProxies(s, "a")
	}
	for _, tt := range []struct {
		name  string
		fleet *recordingtest.ConnectionEvents
		want  string
	}{
		{"a connection of a proxy that has not begun", recordingtest.NewConnectionEvents().Connect(s, "i0", "a"),
			"0s-1s proxy a has an invalid connected event: the proxy has not started"},
		{"a proxy that begins twice", begun().StartProxies(2*s, "a"), "1s-2s proxy a has an invalid begun event: the proxy has already started"},
		{"an end without a connection", begun().Close(2*s, "", "a"), "1s-2s proxy a has an invalid closed event: the proxy is not connected"},
		{"a second connection", begun().Connect(2*s, "i0", "a").Connect(3*s, "i1", "a"),
			"2s-3s proxy a has an invalid connected event: the proxy is already connected"},
		{"a refusal of one that is connected", begun().Connect(2*s, "i0", "a").Reject(3*s, "Unavailable", "a"),
			"2s-3s proxy a has an invalid rejected event: the proxy is already connected"},
		{"the end of another connection", &recordingtest.ConnectionEvents{Records: append(begun().Connect(2*s, "i0", "a").Records,
			recording.Record{Connection: &recording.Connection{Event: recording.Closed, Proxy: "a", Replica: "i1", AtNS: int64(3 * s)}})},
			"2s-3s proxy a has an invalid closed event: the proxy is connected to i0"},
		{"an event that there is none", &recordingtest.ConnectionEvents{Records: append(begun().Records,
			recording.Record{Connection: &recording.Connection{Event: "lost", Proxy: "a", AtNS: int64(2 * s)}})},
			"1s-2s proxy a has an invalid lost event: unknown event type"},
		{"one that left twice", begun().StopProxies(2*s, "a").StopProxies(3*s, "a"), "2s-3s proxy a has an invalid left event: the proxy has not started"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			set := read(t, 5000, series.MeshDefinitions(), tt.fleet.Records...)
			if got := gapsOf(set, recording.ConnectionsGapResource); got != tt.want {
				t.Errorf("gaps %s, want %s", got, tt.want)
			}
		})
	}
}

func TestConnectionsAndDisconnections(t *testing.T) {
	t.Parallel()
	const s = time.Second
	f := recordingtest.NewConnectionEvents().StartProxies(0, "a", "b", "c", "d", "e").Connect(s, "i0", "a", "b", "c").Connect(s, "", "d").
		GoAway(3*s, "a").Close(4*s, "Unavailable", "a", "b").Close(5*s, "", "c").Connect(6*s, "i1", "a").
		Reject(6*s, "Unavailable", "b", "e").Reject(7*s, "Unavailable", "b").Connect(8*s, "i1", "b").StopProxies(9*s, "d", "e")
	set := read(t, 10_000, series.MeshDefinitions(), f.Records...)
	connection := func(proxy, replica string, from, to, asked time.Duration, because series.EndReason, code string) series.Connection {
		return series.Connection{Proxy: proxy, Replica: replica, From: from * s, To: to * s, GoAwayAt: asked * s,
			EndReason: because, GRPCCode: code}
	}
	want := []series.Connection{
		connection("a", "i0", 1, 4, 3, series.AfterGoAway, "Unavailable"),
		connection("b", "i0", 1, 4, 0, series.ConnectionLost, "Unavailable"),
		connection("c", "i0", 1, 5, 0, series.ClosedByProxy, ""), connection("d", "", 1, 9, 0, series.ProxyStopped, ""),
		connection("a", "i1", 6, 10, 0, series.StillOpen, ""), connection("b", "i1", 8, 10, 0, series.StillOpen, ""),
	}
	if diff := cmp.Diff(want, set.ConnectionHistory.Connections); diff != "" {
		t.Error(diff)
	}
	var rejects, over int
	for _, a := range set.ConnectionHistory.Disconnections {
		rejects += a.FailedAttempts
		if a.Reconnected {
			over++
		}
	}
	if rejects != 3 || over != 6 {
		t.Errorf("%d refusals and %d absences over, want 3 and 6: %+v", rejects, over, set.ConnectionHistory.Disconnections)
	}
	ages := set.ConnectionHistory.AgeHistograms(series.Interval{From: 2 * s, To: 8 * s}, 3*s, 2*s)
	if diff := cmp.Diff([]series.ConnectionAgeHistogram{{2 * s, []int{4, 0, 0, 0}}, {5 * s, []int{0, 0, 1, 0}}, {8 * s, []int{1, 1, 0, 1}}},
		ages); diff != "" {
		t.Error(diff)
	}
}

func TestAttemptsThatWereAccepted(t *testing.T) {
	t.Parallel()
	const s = time.Second
	f := recordingtest.NewConnectionEvents().StartProxies(0, "a").Reject(2*s, "ResourceExhausted", "a").Reject(3*s,
		"Unavailable", "a").Connect(5*s, "i0", "a")
	refused, connected := f.Records[1].Connection, f.Records[3].Connection
	refused.Replica, refused.AttemptDurationNS, refused.AcceptedNS = "i1", int64(2*s), int64(s)
	connected.AttemptDurationNS, connected.AcceptedNS = int64(s), int64(s/4)
	set := read(t, 10_000, series.MeshDefinitions(), f.Records...)
	want := []series.ConnectionAttempt{{Replica: "i1", To: 2 * s, AcceptedAt: s, GRPCCode: "ResourceExhausted"},
		{Replica: "i0", From: 4 * s, To: 5 * s, AcceptedAt: 4*s + s/4, Admitted: true}}
	if diff := cmp.Diff(want, set.ConnectionHistory.Attempts); diff != "" {
		t.Error(diff)
	}
	if got := set.ConnectionHistory.Connections[0].AdmissionDelay; got != 3*s/4 {
		t.Errorf("admitted after %s, want 750ms", got)
	}
}

func TestReplicaReadyIntervals(t *testing.T) {
	t.Parallel()
	const s = time.Second
	f := recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaStarted, "i0", "i1").AddReplicaEvent(s,
		recording.ReplicaReady, "i0", "i1").
		AddReplicaEvent(2*s, recording.ReplicaGone, "i0").AddReplicaEvent(3*s, recording.ReplicaReady, "i0").AddReplicaEvent(4*s,
		recording.ReplicaUnready, "i1")
	f.Records = append(f.Records, recording.Record{Replica: &recording.Replica{Name: "i1", Event: recording.ReplicaGone,
		AtNS: int64(5 * s), RemovalMethod: "eviction"}})
	set := read(t, 6000, nil, f.Records...)
	var got []string
	for _, r := range set.ConnectionHistory.Replicas {
		got = append(got, fmt.Sprintf("%s %v %t %s %s", r.Name, r.ReadyIntervals, r.Ended(), r.TerminatedAt, r.RemovalMethod))
	}
	want := []string{"i0 [{1s 2s} {3s 6s}] false 2s ", "i1 [{1s 4s}] true 5s eviction"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestLateTicksAreFoundByTheirTime(t *testing.T) {
	t.Parallel()
	set := read(t, 10_000, nil,
		recording.Record{ReceivedNS: at(5000),
			LateTick: &recording.LateSamplerTick{Sampler: recording.SimulatedProxiesSampler, DelayNS: at(400), AtNS: at(3000)}},
		recording.Record{ReceivedNS: at(3000), LateTick: &recording.LateSamplerTick{Sampler: "metrics", DelayNS: at(100)}},
	)
	for _, tt := range []struct {
		sampler    string
		from, to   int
		wantByMSes string
	}{
		{recording.SimulatedProxiesSampler, 2000, 2599, "[]"}, {recording.SimulatedProxiesSampler, 2000, 2600, "[400ms]"},
		{recording.SimulatedProxiesSampler, 3001, 9000, "[]"},
		{"metrics", 0, 10_000, "[100ms]"}, {"metrics", 0, 2899, "[]"}, {"none", 0, 10_000, "[]"},
	} {
		var got []time.Duration
		for _, l := range set.SamplerDelaysIn(tt.sampler, series.Interval{From: ms(tt.from), To: ms(tt.to)}) {
			got = append(got, l.Duration())
		}
		if fmt.Sprint(got) != tt.wantByMSes {
			t.Errorf("%s from %d to %d ms: late by %v, want %s", tt.sampler, tt.from, tt.to, got, tt.wantByMSes)
		}
	}
	if set.LateTicksBySampler[recording.SimulatedProxiesSampler] != 1 {
		t.Errorf("%v", set.LateTicksBySampler)
	}
}

func TestSampleEvery(t *testing.T) {
	t.Parallel()
	const s = time.Second
	f := recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaReady, "i0", "i1").StartProxies(0, "a", "b").
		Connect(1500*time.Millisecond, "i0", "a").Connect(3*s, "i1", "b")
	set := read(t, 5000, series.MeshDefinitions(), f.Records...)
	for _, tt := range []struct{ name, series, want string }{
		{"from the first point on", series.ConnectionCoVSeries, "100@2s 0@3s 0@4s"},
		{"a value that was there before", series.ConnectedProxiesSeries, "0@0s 0@1s 1@2s 2@3s 2@4s"},
	} {
		got, err := set.Get(tt.series)
		if err != nil {
			t.Fatal(err)
		}
		var out []string
		for _, p := range got.SampleEvery(series.Interval{To: 4500 * time.Millisecond}, s) {
			out = append(out, fmt.Sprintf("%s@%s", p.Value, p.Time))
		}
		if strings.Join(out, " ") != tt.want {
			t.Errorf("%s: %v, want %s", tt.name, out, tt.want)
		}
	}
}

func TestInvalidMeshWindowsAreRejected(t *testing.T) {
	t.Parallel()
	value := func(*series.MeshState) (float64, bool) { return 0, true }
	for _, from := range []series.FromMesh{{Value: value, SlidingWindow: -1}, {Value: value, FixedInterval: -1},
		{Value: value, SlidingWindow: 1, FixedInterval: 1}} {
		if _, err := tryRead(t, 0, []series.Definition{{Name: "x", Mesh: &from}}); err == nil {
			t.Errorf("over %v, every %v is taken", from.SlidingWindow, from.FixedInterval)
		}
	}
}

// history generates a random, consistent history of a few proxies and replicas.
func history(t *rapid.T) (f *recordingtest.ConnectionEvents, end time.Duration) {
	f = recordingtest.NewConnectionEvents()
	state := map[string]string{} // by proxy: there, open or left
	replicas := []string{"i0", "i1", "i2", ""}
	for range rapid.IntRange(1, 60).Draw(t, "events") {
		end += rapid.SampledFrom([]time.Duration{0, 1, 300 * time.Millisecond, time.Second}).Draw(t, "pause")
		proxy := rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}).Draw(t, "proxy")
		replica := rapid.SampledFrom(replicas).Draw(t, "replica")
		what := rapid.IntRange(0, 3).Draw(t, "what")
		switch {
		case what == 0 && replica != "":
			f.AddReplicaEvent(end, rapid.SampledFrom([]recording.ReplicaEvent{recording.ReplicaReady, recording.ReplicaUnready,
				recording.ReplicaGone}).Draw(t, "replica is"), replica)
		case state[proxy] == "":
			f.StartProxies(end, proxy)
			state[proxy] = "there"
		case state[proxy] == "left":
		case what == 1 && rapid.Bool().Draw(t, "leaves"):
			f.StopProxies(end, proxy)
			state[proxy] = "left"
		case state[proxy] == "there" && what == 2:
			f.Reject(end, "Unavailable", proxy)
		case state[proxy] == "there":
			f.Connect(end, replica, proxy)
			state[proxy] = "open"
		default:
			f.Close(end, rapid.SampledFrom([]string{"", "Unavailable"}).Draw(t, "code"), proxy)
			state[proxy] = "there"
		}
	}
	return f, end + rapid.SampledFrom([]time.Duration{1, time.Second}).Draw(t, "rest")
}

// At any time, the mesh series must match a direct count of the open connections, the disconnected
// proxies and the recent events.
func TestMeshSeriesCountEveryConnectionOnce(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		f, end := history(rt)
		set, err := series.Read(recordingtest.NewReader(t, end, f.Records...), series.MeshDefinitions())
		if err != nil {
			rt.Fatal(err)
		}
		if len(set.GapsOf([]string{recording.ConnectionsGapResource}, series.Interval{To: end})) > 0 {
			rt.Fatalf("gaps %v", set.Gaps)
		}
		at := time.Duration(rapid.Int64Range(0, int64(end)-1).Draw(rt, "at")) // before the end, where open intervals are closed
		if set.ConnectionHistory == nil {
			return
		}
		value := func(name string) float64 {
			s, err := set.Get(name)
			if err != nil {
				rt.Fatal(err)
			}
			p, _ := s.At(at)
			return p.Value.Num
		}
		open, absent, ready := lives(set.ConnectionHistory, at)
		total := 0
		for _, n := range open {
			total += n
		}
		same(rt, "connected", value(series.ConnectedProxiesSeries), float64(total))
		same(rt, "without", value(series.DisconnectedProxiesSeries), float64(absent))
		same(rt, "proxies", value(series.ProxyCountSeries), float64(total+absent))
		same(rt, "ready", value(series.ReadyIstiodReplicasSeries), float64(len(ready)))
		placed := 0
		var loads []float64
		for _, s := range set.ConnectionHistory.OpenConnectionsByReplica {
			name := strings.TrimPrefix(s.Name, series.ReplicaConnectionsSeriesName(""))
			p, _ := s.At(at)
			same(rt, s.Name, p.Value.Num, float64(open[name]))
			if ready[name] {
				placed += open[name]
				loads = append(loads, p.Value.Num)
			}
		}
		same(rt, "unplaced", value(series.ConnectionsToUnreadyReplicasSeries), float64(total-placed))
		if placed > 0 {
			same(rt, "CoV", value(series.ConnectionCoVSeries), cov(loads))
		}
		same(rt, "connects in the last second", value(series.ConnectRateSeries), float64(connects(f.Records, at-time.Second, at)))
		second := at / time.Second * time.Second
		same(rt, "connects in the second before", value(series.ConnectsPerSecondSeries),
			float64(connects(f.Records, second-time.Second-1, second-1)))
	})
}

func same(rt *rapid.T, what string, got, want float64) {
	rt.Helper()
	if math.Abs(got-want) > 1e-6 {
		rt.Fatalf("%s: %v, want %v", what, got, want)
	}
}

// lives returns the open connections, disconnected proxies and Ready replicas at one instant.
func lives(f *series.ConnectionHistory, at time.Duration) (open map[string]int, absent int, ready map[string]bool) {
	open, ready = map[string]int{}, map[string]bool{}
	for _, c := range f.Connections {
		if c.From <= at && (at < c.To || c.EndReason == series.StillOpen) {
			open[c.Replica]++
		}
	}
	for _, a := range f.Disconnections {
		if a.From <= at && at < a.To {
			absent++
		}
	}
	for _, r := range f.Replicas {
		for _, in := range r.ReadyIntervals {
			if in.From <= at && at < in.To {
				ready[r.Name] = true
			}
		}
	}
	return open, absent, ready
}

// cov is the textbook formula for the coefficient of variation, in percent.
func cov(loads []float64) float64 {
	var sum, squares float64
	for _, x := range loads {
		sum += x
	}
	mean := sum / float64(len(loads))
	for _, x := range loads {
		squares += (x - mean) * (x - mean)
	}
	return 100 * math.Sqrt(squares/float64(len(loads))) / mean
}

// connects counts the connections made in (after, upTo].
func connects(facts []recording.Record, after, upTo time.Duration) int {
	n := 0
	for _, f := range facts {
		if c := f.Connection; c != nil && c.Event == recording.Connected && time.Duration(c.AtNS) > after && time.Duration(c.AtNS) <= upTo {
			n++
		}
	}
	return n
}
