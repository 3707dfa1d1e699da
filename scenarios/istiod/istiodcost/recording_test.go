package istiodcost

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/memmodel"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
)

const proxies = 50

// fakeRun builds a synthetic recording in which each step takes ten seconds.
type fakeRun struct {
	facts []recording.Record
	now   time.Duration
}

func (r *fakeRun) sample(of, replica string, value float64, labels ...string) {
	s := recording.Sample{Series: of, Value: value, Labels: map[string]string{"replica": replica}}
	for i := 0; i < len(labels); i += 2 {
		s.Labels[labels[i]] = labels[i+1]
	}
	r.facts = append(r.facts, recording.Record{ReceivedNS: int64(r.now), Sample: &s})
}

// step records a step and calls in at its midpoint.
func (r *fakeRun) step(name string, in func()) {
	r.facts = append(r.facts, recording.Record{ReceivedNS: int64(r.now), Step: &recording.StepEvent{Name: name, Phase: "begin"}})
	r.now += 5 * time.Second
	in()
	r.now += 5 * time.Second
	r.facts = append(r.facts, recording.Record{ReceivedNS: int64(r.now), Step: &recording.StepEvent{Name: name, Phase: "end"}})
}

// memory records a replica's resident and peak memory, given in MB.
func (r *fakeRun) memory(replica string, resident, peak float64) {
	r.sample(recording.ResidentMemoryMetric, replica, resident*mega)
	r.sample(recording.PeakMemoryMetric, replica, peak*mega)
}

func (r *fakeRun) heap(replica, at string, mb float64) {
	r.sample(recording.LiveHeapMetric, replica, mb*mega, "at", at)
}

// spent records a replica's cumulative CPU time, CDS responses and bytes sent.
func (r *fakeRun) spent(replica string, cpu, answers float64) {
	r.sample("process_cpu_seconds_total", replica, cpu)
	r.sample("pilot_xds_pushes", replica, answers, "type", "cds")
	r.sample("pilot_xds_pushes", replica, 3*answers, "type", "eds")
	for _, typ := range sentOrder {
		r.sample("pilot_xds_config_size_bytes_sum", replica, 1000*answers, "type", sentTypes[typ])
	}
}

func (r *fakeRun) fleet(do func(f *recordingtest.ConnectionEvents)) {
	f := recordingtest.NewConnectionEvents()
	do(f)
	r.facts = append(r.facts, f.Records...)
}

func names() []string {
	var out []string
	for i := range proxies {
		out = append(out, fmt.Sprintf("proxy-%d", i))
	}
	return out
}

// typical returns a run that matches syntheticLaws.
func typical() *fakeRun {
	r := &fakeRun{}
	r.step(StepCreateMesh, func() {})
	r.step(StepStartIstiod, func() { r.memory(first, 110, 115); r.sample("process_cpu_seconds_total", first, 0.5) })
	r.step(StepIdle, func() { r.memory(first, 116, 120); r.sample("pilot_services", first, 201) })
	r.step(StepMeasureIdleHeap, func() { r.heap(first, heapIdle, 17) })
	r.step(StepConnectOneByOne, func() {
		r.fleet(func(f *recordingtest.ConnectionEvents) {
			f.StartProxies(r.now, names()...).Connect(r.now+time.Millisecond, first, names()...)
		})
		r.memory(first, 130, 133)
		r.spent(first, 1.5, proxies)
	})
	r.step(StepMeasureRampHeap, func() { r.heap(first, heapRamp, 22) })
	r.step(StepFullPush, func() { r.memory(first, 160, 165); r.spent(first, 2.0, 2*proxies) })
	r.step(StepStartSecondIstiod, func() { r.memory(second, 116, 120); r.sample("process_cpu_seconds_total", second, 0.5) })
	r.step(StepReconnectAllAtOnce, func() {
		r.fleet(func(f *recordingtest.ConnectionEvents) {
			f.Connect(r.now-time.Hour, first, names()...) // tells the builder which connections are open
			f.Records = nil
			f.Close(r.now, "Unavailable", names()...).Connect(r.now+time.Millisecond, second, names()...)
		})
		r.memory(second, 150, 165)
		r.spent(second, 1.5, proxies)
	})
	r.step(StepMeasureBurstHeap, func() { r.heap(second, heapBurst, 22) })
	return r
}

// syntheticLaws returns laws fitted to synthetic measurements that match the typical run.
func syntheticLaws(t *testing.T) memoryLaws {
	t.Helper()
	at := func(base, endpoint, connection, pair float64) func(l memmodel.Load) float64 {
		return func(l memmodel.Load) float64 {
			n := float64(l.Connections)
			return mega*base + endpoint*float64(l.Endpoints) + connection*n + pair*n*float64(l.EndpointsPerProxy)
		}
	}
	live, slow, peak := at(15, 1000, 60e3, 20), at(116, 2000, 160e3, 50), at(116, 2000, 400e3, 250)
	var all []memmodel.Measurement
	for i, endpoints := range []int{0, 500, 2000, 8000} {
		for j, connections := range []int{50, 200, 400} {
			l, none := memmodel.Load{Connections: connections, Endpoints: endpoints, EndpointsPerProxy: endpoints},
				memmodel.Load{Endpoints: endpoints}
			off := 1 + 0.02*float64((i+j)%3-1)
			all = append(all, memmodel.Measurement{
				Load: l, IdlePeakRSS: slow(none) / off, IdleLiveHeap: live(none) / off, RampLiveHeap: live(l) * off,
				BurstLiveHeap: live(l) / off,
				RampPeakRSS:   slow(l) * off, PushPeakRSS: peak(l) * off, BurstPeakRSS: peak(l) / off,
			})
		}
	}
	out, err := fitLaws(all)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// verdict judges a run of 50 proxies and 2,000 endpoints.
func (r *fakeRun) verdict(t *testing.T, laws memoryLaws, change func(*Params)) judge.Verdict {
	t.Helper()
	p := params(func(p *Params) { p.Connections = proxies })
	if change != nil {
		change(p)
	}
	key := p.predict(nil, laws)
	v, err := judge.Judge(recording.Header{}, key, r.read(t), judge.Gate{Claims: "fail", Guards: "report"})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func (r *fakeRun) read(t *testing.T) *series.Set {
	t.Helper()
	set, err := series.Read(recordingtest.NewReader(t, r.now, r.facts...), definitions())
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func TestTypicalRunPasses(t *testing.T) {
	t.Parallel()
	v := typical().verdict(t, syntheticLaws(t), nil)
	if v.Outcome != judge.Pass || len(v.Claims) != 9 || len(v.Guards) != 1 || v.Guards[0].Status != judge.StatusHeld {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
	if v := typical().verdict(t, nil, nil); v.Outcome != judge.Pass || len(v.Claims) != 4 {
		t.Errorf("without laws: %s with %d claims: %q", v.Outcome, len(v.Claims), v.Reasons)
	}
}

// replaced maps the values of one replica's samples of a metric.
func (r *fakeRun) replaced(of, replica string, by func(v float64) float64) *fakeRun {
	for i, f := range r.facts {
		if s := f.Sample; s != nil && s.Series == of && s.Labels["replica"] == replica {
			s := *s
			s.Value = by(s.Value)
			r.facts[i].Sample = &s
		}
	}
	return r
}

func (r *fakeRun) without(gone func(f recording.Record) bool) *fakeRun {
	r.facts = slices.DeleteFunc(r.facts, gone)
	return r
}

// withFailedAttempt adds an attempt that the second replica accepted and that ended with a gRPC code.
func (r *fakeRun) withFailedAttempt(code string) *fakeRun {
	for _, f := range r.facts {
		if c := f.Connection; c != nil && c.Event == recording.Connected {
			c.AttemptDurationNS, c.AcceptedNS = 2, 1
		}
	}
	i := slices.IndexFunc(r.facts, func(f recording.Record) bool { return f.Connection != nil && f.Connection.Replica == second })
	failed := *r.facts[i].Connection
	failed.Event, failed.GRPCCode = recording.Rejected, code
	r.facts = slices.Insert(r.facts, i, recording.Record{ReceivedNS: r.facts[i].ReceivedNS, Connection: &failed})
	return r
}

func TestDeviationsBreakTheirClaims(t *testing.T) {
	t.Parallel()
	twice := func(v float64) float64 { return 2 * v }
	plus := func(n float64) func(float64) float64 { return func(v float64) float64 { return v + n } }
	for name, c := range map[string]struct {
		run    *fakeRun
		change func(*Params)
		claims []string
	}{
		"a heap that keeps what was sent": {typical().replaced(recording.LiveHeapMetric, first, twice), nil, []string{"live-heap"}},
		"a heap that a burst leaves larger": {typical().replaced(recording.LiveHeapMetric, second, twice),
			nil, []string{"live-heap-again"}},
		"twice the memory of the first":  {typical().replaced(recording.PeakMemoryMetric, first, twice), nil, []string{"ramp", "push"}},
		"twice the memory of the second": {typical().replaced(recording.PeakMemoryMetric, second, twice), nil, []string{"burst"}},
		"half the memory of the second": {typical().replaced(recording.PeakMemoryMetric, second, func(v float64) float64 { return v / 2 }),
			nil, []string{"burst"}},
		"twice of one that is held back": {typical().replaced(recording.PeakMemoryMetric, second, twice),
			func(p *Params) { p.MemoryLimitMiB = 512 }, []string{"burst"}},
		"half of one that is held back": {typical().replaced(recording.PeakMemoryMetric, second, func(v float64) float64 { return v / 2 }),
			func(p *Params) { p.MemoryLimitMiB = 512 }, nil},
		"one proxy is pushed to twice": {typical().replaced("pilot_xds_pushes", first, plus(1)),
			nil, []string{"answers"}},
		"one proxy gets nothing of a second": {typical().replaced("pilot_xds_pushes", second, plus(-1)),
			nil, []string{"answers"}},
		"a stream that broke is answered too": {typical().withFailedAttempt("Unavailable").replaced("pilot_xds_pushes", second, plus(1)),
			nil, nil},
		"a stream that broke is answered twice": {typical().withFailedAttempt("Unavailable").replaced("pilot_xds_pushes", second, plus(2)),
			nil, []string{"answers"}},
		"a rejected stream is answered": {typical().withFailedAttempt("ResourceExhausted").replaced("pilot_xds_pushes", second, plus(1)),
			nil, []string{"answers"}},
		"istiod does not know the mesh": {typical().replaced("pilot_services", first, func(float64) float64 { return 1 }),
			nil, []string{"services"}},
		"one proxy is not back": {typical().without(func(f recording.Record) bool {
			return f.Connection != nil && f.Connection.Event == recording.Connected && f.Connection.Replica == second &&
				f.Connection.Proxy == "proxy-7"
		}), nil, []string{"connected-again"}},
		"one proxy never connects": {typical().without(func(f recording.Record) bool {
			return f.Connection != nil && f.Connection.Event != recording.ProxyStarted && f.Connection.Proxy == "proxy-7"
		}), nil, []string{"connected", "connected-again"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var broken []string
			for _, claim := range c.run.verdict(t, syntheticLaws(t), c.change).Claims {
				if claim.Status == judge.StatusBroken {
					broken = append(broken, claim.ID)
				}
			}
			slices.Sort(broken)
			slices.Sort(c.claims)
			if !slices.Equal(broken, c.claims) {
				t.Errorf("broken %q, want %q", broken, c.claims)
			}
		})
	}
}

func TestMissingDataIsInconclusive(t *testing.T) {
	t.Parallel()
	lacks := func(of string) func(f recording.Record) bool {
		return func(f recording.Record) bool { return f.Sample != nil && f.Sample.Series == of }
	}
	for name, r := range map[string]*fakeRun{
		"no memory":     typical().without(lacks(recording.PeakMemoryMetric)),
		"no heap":       typical().without(lacks(recording.LiveHeapMetric)),
		"no answers":    typical().without(lacks("pilot_xds_pushes")),
		"no CPU":        typical().without(lacks("process_cpu_seconds_total")),
		"no services":   typical().without(lacks("pilot_services")),
		"a cut script":  typical().without(func(f recording.Record) bool { return f.Step != nil && f.Step.Name == StepMeasureBurstHeap }),
		"no last phase": typical().without(func(f recording.Record) bool { return f.Step != nil && f.Step.Name == StepReconnectAllAtOnce }),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := r.verdict(t, syntheticLaws(t), nil)
			if v.Outcome != judge.OutcomeInconclusive {
				t.Errorf("%s: %q", v.Outcome, v.Reasons)
			}
			if _, ok := measureMemoryAndCPU("run", memmodel.Load{Connections: proxies}, r.read(t)); ok && name != "no services" &&
				name != "a cut script" {
				t.Error("it is a measurement all the same")
			}
		})
	}
}

func TestMeasure(t *testing.T) {
	t.Parallel()
	load := memmodel.Load{Connections: proxies, Endpoints: 2000, EndpointsPerProxy: 2000}
	got, ok := measureMemoryAndCPU("run", load, typical().read(t))
	want := memmodel.Measurement{
		RecordingDir: "run", Load: load, IdlePeakRSS: 120 * mega, IdleLiveHeap: 17 * mega, RampLiveHeap: 22 * mega,
		BurstLiveHeap: 22 * mega,
		RampPeakRSS:   133 * mega, PushPeakRSS: 165 * mega, BurstPeakRSS: 165 * mega, RampCPUSeconds: 1,
		PushCPUSeconds: 0.5, BurstCPUSeconds: 1, ConfigBytesPerConnection: 4000,
	}
	if !ok || got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestPhaseTableShowsCostPerProxy(t *testing.T) {
	t.Parallel()
	for _, c := range typical().verdict(t, nil, nil).Claims {
		if c.ID != "answers" {
			continue
		}
		if c.Detail == nil || len(c.Detail.Rows) != 4 {
			t.Fatalf("detail %+v", c.Detail)
		}
		if got, want := strings.Join(c.Detail.Rows[burst], "|"), "burst|istiod-1|50|4 kB|1.00 s|20.0 ms|150 MB|165 MB|22 MB"; got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// measureMemoryAndCPU extracts istiod's memory and CPU use under a load from a recording. ok is false if data
// is missing. set must have been read with this scenario's definitions.
func measureMemoryAndCPU(run string, load memmodel.Load, set *series.Set) (_ memmodel.Measurement, ok bool) {
	all := measure(set)
	for _, p := range all {
		if !p.complete {
			return memmodel.Measurement{}, false
		}
	}
	return memmodel.Measurement{
		RecordingDir: run, Load: load, IdlePeakRSS: all[idle].peak, IdleLiveHeap: all[idle].live,
		RampLiveHeap: all[ramp].live, BurstLiveHeap: all[burst].live,
		RampPeakRSS: all[ramp].peak, PushPeakRSS: all[push].peak, BurstPeakRSS: all[burst].peak,
		RampCPUSeconds: all[ramp].cpu, PushCPUSeconds: all[push].cpu, BurstCPUSeconds: all[burst].cpu,
		ConfigBytesPerConnection: all[burst].sent / float64(load.Connections),
	}, true
}
