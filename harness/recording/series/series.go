// Package series turns a recording into time series, such as the canary weight, a ReplicaSet's
// available pods or a controller's log lines.
//
// Points have two orderings. Time is the receipt time and is used for durations.
// ResourceVersion orders states across kinds because they share one etcd. Queries over
// several series, such as "the weight while fewer than 20 pods are available", use resourceVersion
// order because watches of different kinds race each other.
//
// The package does not use client-go, a clock or the network.
package series

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// ErrUnknownSeries is returned for an undefined series. It indicates a programming error, so each
// scenario's tests look up every name that it uses.
var ErrUnknownSeries = errors.New("unknown series")

// Value is the value of a series at one instant: a number or a string.
type Value struct {
	Num  float64
	Text string
}

// Number and Text construct a Value.
func Number(v float64) Value { return Value{Num: v} }
func Text(s string) Value    { return Value{Text: s} }

// String returns the text, or the number with up to six significant digits.
func (v Value) String() string {
	if v.Text != "" {
		return v.Text
	}
	return fmt.Sprintf("%.6g", v.Num)
}

// Point is one change of a series: a time and the value that applies from then on.
type Point struct {
	Time            time.Duration
	ResourceVersion uint64 // 0 when the source has no resourceVersion
	Value           Value
	// SourceRef identifies the source of the value, such as the object version "virtualservices/d@1234".
	SourceRef string
}

// Kind distinguishes state series from event series.
type Kind int

const (
	// KindState series hold each value until the next point.
	KindState Kind = iota
	// KindEvent series consist of instants and have no value between them.
	KindEvent
)

// Series is a named time series: either a value that changes in steps, or a list of events.
type Series struct {
	Name        string
	Unit        string
	Description string
	Kind        Kind
	// Resources are the API resources that the points come from; none for logs
	// and samples.
	Resources []string
	Points    []Point
	// Component, if set, names the component whose heartbeats show that the series was still sampled while
	// its value stayed the same.
	Component string
	// CombinesObjects is true if the series combines values from several objects. If a watch interruption
	// lost events, such a series may show combinations that never existed.
	CombinesObjects bool
	// stored is true if every point comes from a Kubernetes object and so has a resourceVersion. It
	// is false for a series that is derived partly from metric samples.
	stored bool
}

// HasResourceVersions reports whether the series comes only from API objects and so can be ordered by
// resourceVersion.
func (s *Series) HasResourceVersions() bool { return s.stored }

// ScriptStep holds the recorded start, end and error of one step of a scenario.
type ScriptStep struct {
	Name       string
	Begin, End time.Duration
	Ended      bool
	Error      string
}

// Gap is an interval with missing data: an interrupted watch, unknown request results or proxy
// connections, or an undefined series value.
type Gap struct {
	Resource string
	From, To time.Duration
	Lossless bool
	Reason   string
}

// trafficPrefix is the prefix of Gap.Resource for load clients.
const trafficPrefix = "traffic."

// TrafficResource returns the Gap.Resource for a load client's missing request results.
func TrafficResource(client string) string { return trafficPrefix + client }

// IsTrafficResource reports whether a gap resource refers to a load client.
func IsTrafficResource(resource string) bool { return strings.HasPrefix(resource, trafficPrefix) }

// undefinedPrefix is the prefix of Gap.Resource for periods in which a series was undefined.
const undefinedPrefix = "value."

// Undefined reports whether the gap marks an undefined value instead of lost data.
func (g Gap) Undefined() bool { return strings.HasPrefix(g.Resource, undefinedPrefix) }

// Source describes the interrupted data source, such as "watch of pods".
func (g Gap) Source() string {
	if client, ok := strings.CutPrefix(g.Resource, trafficPrefix); ok {
		return "request data of client " + client
	}
	if name, ok := strings.CutPrefix(g.Resource, undefinedPrefix); ok {
		return "value of " + name
	}
	switch g.Resource {
	case recording.XDSStreamGapResource:
		return "xDS stream from istiod"
	case recording.ConnectionsGapResource:
		return "proxy connection data"
	}
	return "watch of " + g.Resource
}

// RunFailure is a failure that invalidated the run.
type RunFailure struct {
	At                 time.Duration
	FailedPart, Detail string
	IsTimeout          bool
}

// Set holds the series, steps, gaps and faults of one recording.
type Set struct {
	byName map[string]*Series
	names  []string
	// StartTime is the wall-clock time from which all other times count.
	StartTime time.Time

	Steps  []ScriptStep
	Gaps   []Gap
	Faults []RunFailure
	// InjectedFaults lists the faults that the script injected, and ControllerWrites the writes that the
	// API proxy observed.
	InjectedFaults   []InjectedFault
	ControllerWrites []ControllerWrite
	// Queries lists the controller's Prometheus queries, and UnknownSelectors their selectors that no
	// series can match.
	Queries          []Query
	UnknownSelectors []recording.UnknownSelector
	clock            []clockReading
	// Traffic holds each load client's request results, in the order of its reporting intervals.
	Traffic map[string][]TrafficBin
	// ApplicationEvents holds what the client of a user's application observed, in the order of AtNS.
	ApplicationEvents []recording.ApplicationEvent
	// ConnectionHistory is the history of proxy connections and istiod replicas, or nil if none were recorded.
	ConnectionHistory *ConnectionHistory
	// XDS is the configuration that istiod sent to simulated proxies, or nil if none was recorded.
	XDS *XDSHistory
	// changes holds the input of each Replay that has no Run function.
	changes map[*Replay][]ObjectChange
	// Heartbeats holds the recorded heartbeats by component.
	Heartbeats map[string]Heartbeats
	// ControllerIdleAt holds the times of recording.ControllerIdleMetric.
	ControllerIdleAt []time.Duration
	// LateTicksBySampler counts sampler ticks that came too late, by sampler.
	LateTicksBySampler map[string]int
	lateness           []SamplerDelay
	// cpuWait holds the readings of recording.CPUWaitMetric.
	cpuWait []cpuWaitReading
	// End is when the recorder stopped.
	End time.Duration
	// RecordCount is the number of records in the recording.
	RecordCount int64
}

// Get returns the named series, ErrUnknownSeries when nothing defines it.
func (s *Set) Get(name string) (*Series, error) {
	if got, ok := s.byName[name]; ok {
		return got, nil
	}
	return nil, fmt.Errorf("%w %q", ErrUnknownSeries, name)
}

// Add adds a computed series, replacing any with the same name.
func (s *Set) Add(computed *Series) {
	if s.byName[computed.Name] == nil {
		s.names = append(s.names, computed.Name)
	}
	s.byName[computed.Name] = computed
}

// WithPrefix returns the series whose names start with prefix. They are sorted by name length and
// then by name, so numeric suffixes are in order.
func (s *Set) WithPrefix(prefix string) []*Series {
	var out []*Series
	for name, x := range s.byName {
		if strings.HasPrefix(name, prefix) {
			out = append(out, x)
		}
	}
	slices.SortFunc(out, func(a, b *Series) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	return out
}

// Names lists the series in the order of their definitions.
func (s *Set) Names() []string { return s.names }

// Window is a time range from the start of one scenario step to the end of another. An empty step
// name means the start or end of the recording.
type Window struct {
	FirstStep string `json:"from,omitempty"`
	LastStep  string `json:"to,omitempty"`
}

// Interval is a time range, as offsets from the start of the recording.
type Interval struct{ From, To time.Duration }

// Contains reports whether t lies in the closed interval.
func (i Interval) Contains(t time.Duration) bool { return i.From <= t && t <= i.To }

// ResolveWindow converts a window to an interval. It returns false if a step was not reached or the
// window ends before it starts.
func (s *Set) ResolveWindow(w Window) (Interval, bool) {
	out, ok := Interval{To: s.End}, true
	if w.FirstStep != "" {
		step := s.Step(w.FirstStep)
		ok = step != nil
		if ok {
			out.From = step.Begin
		}
	}
	if w.LastStep != "" {
		step := s.Step(w.LastStep)
		if step == nil || !step.Ended {
			return out, false
		}
		out.To = step.End
	}
	return out, ok && out.From <= out.To
}

// Step returns the first recorded scenario step with the given name, or nil if the run did not
// reach it.
func (s *Set) Step(name string) *ScriptStep {
	for i := range s.Steps {
		if s.Steps[i].Name == name {
			return &s.Steps[i]
		}
	}
	return nil
}

// GapsOf returns the gaps of the resources that overlap the interval.
func (s *Set) GapsOf(resources []string, in Interval) []Gap {
	return lists.Filter(s.Gaps, func(g Gap) bool {
		return slices.Contains(resources, g.Resource) && g.From <= in.To && in.From <= g.To
	})
}

// SamplerDelay is the interval by which a sampler tick was delayed. Timestamps within it are
// unreliable.
type SamplerDelay struct {
	Sampler string
	Interval
}

// Duration returns the length of the delay.
func (l SamplerDelay) Duration() time.Duration { return l.To - l.From }

// SamplerDelaysIn returns the sampler's delays that overlap the interval.
func (s *Set) SamplerDelaysIn(sampler string, in Interval) []SamplerDelay {
	return lists.Filter(s.lateness, func(l SamplerDelay) bool {
		return l.Sampler == sampler && l.From <= in.To && in.From <= l.To
	})
}

// At returns the last point received at or before the given time. It returns false if there is
// none.
func (s *Series) At(t time.Duration) (Point, bool) {
	var last Point
	found := false
	for _, p := range s.Points {
		if p.Time <= t && (!found || p.ResourceVersion >= last.ResourceVersion) {
			last, found = p, true
		}
	}
	return last, found
}

// Changes returns the value at the start of the interval and every change within it, with
// consecutive equal values merged. For an event series it returns the events.
func (s *Series) Changes(in Interval) []Point {
	var out []Point
	start, ok := s.At(in.From)
	if ok && s.Kind == KindState {
		start.Time = in.From
		out = append(out, start)
	}
	for _, p := range s.Points {
		if s.Kind == KindState && (p.Time <= in.From || ok && p.ResourceVersion < start.ResourceVersion) || !in.Contains(p.Time) {
			continue
		}
		if s.Kind == KindState && len(out) > 0 && out[len(out)-1].Value == p.Value {
			continue
		}
		out = append(out, p)
	}
	return out
}

// SampleEvery returns the value of the series at regular steps from the start of the interval, as
// if scraping a gauge. There are no samples before the first point.
func (s *Series) SampleEvery(in Interval, every time.Duration) []Point {
	changes := s.Changes(in)
	if s.Kind != KindState || every <= 0 || len(changes) == 0 {
		return nil
	}
	var out []Point
	next := 0
	for t := in.From; t <= in.To; t += every {
		for next < len(changes) && changes[next].Time <= t {
			next++
		}
		if next > 0 {
			p := changes[next-1]
			p.Time = t
			out = append(out, p)
		}
	}
	return out
}

// JointState holds the values of several series during a period in which none of them changes.
type JointState struct {
	Since, Until    time.Duration
	ResourceVersion uint64
	// Points holds the current point of each series, in the order passed to Join.
	Points []Point
}

// Join merges state series into a sequence of joint states, starting once every series has a value.
// It orders by resourceVersion if all series have one. Changes from the same object version form a
// single state. Receipt times are replaced by their running maximum, so a lagging watch cannot
// produce a negative duration.
func (s *Set) Join(in Interval, names ...string) ([]JointState, error) {
	tracks := make([]*Series, len(names))
	stored := true
	for i, name := range names {
		var err error
		if tracks[i], err = s.Get(name); err != nil {
			return nil, err
		}
		stored = stored && tracks[i].stored
	}
	if in.To < in.From {
		return nil, nil
	}
	j := joiner{in: in, now: make([]Point, len(names)), seen: make([]bool, len(names))}
	moves := merge(tracks, stored, in.To)
	begin := 0 // first point of the current joint state
	for i, m := range moves {
		if i > begin && !sameJointState(moves[begin:i], m, stored) {
			j.state(stored)
			begin = i
		}
		j.advance(m)
	}
	if len(moves) > 0 {
		j.state(stored)
	}
	if n := len(j.out); n > 0 {
		j.out[n-1].Until = in.To
	}
	return j.out, nil
}

// joiner merges the points of several time series into a sequence of their combined values.
type joiner struct {
	in    Interval
	now   []Point // current point of each series
	seen  []bool
	clock time.Duration
	last  uint64
	out   []JointState
}

func (j *joiner) advance(m trackPoint) {
	j.clock, j.last = max(j.clock, m.point.Time), m.point.ResourceVersion
	j.now[m.track], j.seen[m.track] = m.point, true
}

// state appends the current combination of values to the result and ends the previous one.
// Combinations that ended before the interval are dropped, so the first one holds the values at its
// start.
func (j *joiner) state(stored bool) {
	if slices.Contains(j.seen, false) {
		return
	}
	next := JointState{Since: max(j.clock, j.in.From), Points: slices.Clone(j.now)}
	if stored {
		next.ResourceVersion = j.last
	}
	if n := len(j.out); n > 0 {
		j.out[n-1].Until = next.Since
		if j.clock <= j.in.From {
			j.out = j.out[:n-1]
		}
	}
	j.out = append(j.out, next)
}

type trackPoint struct {
	track int
	point Point
}

// sameJointState reports whether next comes from the same object version or record as the preceding
// points, and belongs to a different series.
func sameJointState(before []trackPoint, next trackPoint, stored bool) bool {
	if slices.ContainsFunc(before, func(m trackPoint) bool { return m.track == next.track }) {
		return false
	}
	if stored {
		return before[0].point.ResourceVersion == next.point.ResourceVersion
	}
	return before[0].point.Time == next.point.Time
}

// merge returns the points of all series received up to until, sorted by resourceVersion if stored
// is true and by receipt time otherwise. Each series keeps its own order.
func merge(tracks []*Series, stored bool, until time.Duration) []trackPoint {
	var moves []trackPoint
	for i, tr := range tracks {
		var clock time.Duration
		for _, p := range tr.Points {
			if p.Time > until {
				continue
			}
			clock = max(clock, p.Time)
			if !stored {
				p.Time = clock
			}
			moves = append(moves, trackPoint{i, p})
		}
	}
	sort.SliceStable(moves, func(a, b int) bool {
		x, y := moves[a].point, moves[b].point
		if stored {
			return x.ResourceVersion < y.ResourceVersion
		}
		return x.Time < y.Time
	})
	return moves
}
