package series

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"regexp"
	"slices"
	"sort"
	"strings"
	"time"

	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording"
)

// Definition specifies how to compute one series from a recording. Exactly one of Object,
// PerObject, Sum, Log, Call, Sample, Traffic, Mesh, Replay and Derive must be set.
type Definition struct {
	Name        string
	Unit        string
	Description string
	// VariesByRun is true if no two runs have the same values, so that comparisons leave the series out.
	VariesByRun bool

	Object    *FromObject
	PerObject *EachObject
	Sum       *SumOfObjects
	Log       *FromLog
	Call      *FromCall
	Sample    *FromSample
	// Traffic computes the series from a load client's request results.
	Traffic *FromTraffic
	// Mesh computes the series from the proxies' connections to istiod.
	Mesh   *FromMesh
	Replay *Replay
	Derive *Derived
}

// FromObject defines a time series whose value is extracted from the objects of one Kubernetes
// resource. Value returns false to ignore an object. ValueWhenDeleted is the value after the object
// is deleted; nil keeps the last value.
type FromObject struct {
	Resource         string
	Namespace        string
	Value            func(*ObjectView) (Value, bool)
	ValueWhenDeleted *Value
}

// EachObject defines one series per object of a resource, named "<definition>/<namespace>/<name>".
// Find them with Set.WithPrefix; the series named after the definition itself is empty. Value
// returns false to ignore an object.
type EachObject struct {
	Resource string
	Value    func(*ObjectView) (Value, bool)
	// ValueWhenDeleted is the value after the object is deleted. nil keeps the last value.
	ValueWhenDeleted *Value
	// PointPerWrite makes these event series with a point for every received version, even if the value is
	// unchanged. Use it to count writes.
	PointPerWrite bool
}

// SumOfObjects defines a state series that sums a value over all objects of a resource, such as the
// number of pods of a version. Deleted objects and those for which Value returns false do not
// count. The series starts at 0 if any object of the resource was recorded.
type SumOfObjects struct {
	Resource  string
	Namespace string
	Value     func(*ObjectView) (float64, bool)
	// SumWhenNoObjects, if set, is the sum when the recording has no object of the resource.
	SumWhenNoObjects *float64
}

// FromLog defines an event series over a component's log. Each line that matches is an event, whose
// text is the first capture group or else the whole match.
type FromLog struct {
	Component string
	// Process selects one of the component's processes (see recording.Log). 0 selects all.
	Process int
	Match   *regexp.Regexp
}

// FromCall defines a series with one event for each of Reckon's API calls to a resource, such as
// "pods/eviction". If IsState is true, each value instead holds until the next call changes it.
// Value returns false to ignore a call.
type FromCall struct {
	Resource string
	Value    func(*recording.APICall) (Value, bool)
	IsState  bool
}

// FromSample defines a time series from the samples of one metric. If GapResource is set, such as
// to recording.XDSStreamGapResource, the recorded interruptions of that source count as missing
// data in the series. Otherwise the series is assumed to be complete.
type FromSample struct {
	MetricName  string
	Labels      map[string]string
	GapResource string
	// TextLabels optionally names labels whose values, joined by spaces, become the text of each point.
	TextLabels []string
	// Component optionally names the component whose heartbeats come from the same scrapes.
	Component string
}

// Derived defines a time series as a function of previously defined series, joined by Set.Join.
// Value must return a finite number, so it has to choose its own stand-in for infinity.
type Derived struct {
	Inputs []string
	Value  func(inputs []float64) float64
}

// Read computes the defined series from a whole recording. Memory use depends on the series, not on
// the file size. It returns the errors of recording.Reader, or ErrDefinition.
func Read(r *recording.Reader, defs []Definition) (*Set, error) {
	if err := checkDefinitions(defs); err != nil {
		return nil, err
	}
	b := newBuilder(defs)
	b.base, b.set.StartTime = r.Header.StartTime, r.Header.StartTime
	for {
		f, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if err := b.add(&f); err != nil {
			return nil, err
		}
	}
	b.set.RecordCount = r.Trailer().RecordCount
	b.set.End = time.Duration(r.Trailer().EndNS)
	return b.finish()
}

// ErrDefinition is returned for invalid or inconsistent definitions. Like ErrUnknownSeries, it
// indicates a programming error.
var ErrDefinition = errors.New("invalid series definition")

func checkDefinitions(defs []Definition) error {
	known := map[string]bool{}
	for _, d := range defs {
		sources := 0
		for _, set := range []bool{d.Object != nil, d.PerObject != nil, d.Sum != nil, d.Log != nil, d.Call != nil,
			d.Sample != nil, d.Traffic != nil, d.Mesh != nil, d.Replay != nil, d.Derive != nil} {
			if set {
				sources++
			}
		}
		if sources != 1 {
			return fmt.Errorf("%w: %q has %d sources, expected one", ErrDefinition, d.Name, sources)
		}
		if known[d.Name] {
			return fmt.Errorf("%w: %q is defined twice", ErrDefinition, d.Name)
		}
		if d.Mesh != nil && (d.Mesh.SlidingWindow < 0 || d.Mesh.FixedInterval < 0 || d.Mesh.SlidingWindow > 0 && d.Mesh.FixedInterval > 0) {
			return fmt.Errorf("%w: %q has a sliding window of %v and a fixed interval of %v, expected at most one, and no negative value",
				ErrDefinition, d.Name,
				d.Mesh.SlidingWindow, d.Mesh.FixedInterval)
		}
		if d.Derive != nil {
			for _, name := range d.Derive.Inputs {
				if !known[name] {
					return fmt.Errorf("%w: %q is derived from %q, which is not defined before it", ErrDefinition, d.Name, name)
				}
			}
		}
		known[d.Name] = true
	}
	return nil
}

type builder struct {
	set     *Set
	defs    []Definition
	decoder decoder
	// These maps index the definitions by source, so that unused records are not decoded.
	byResource  map[string][]int
	byComponent map[string][]int
	byCall      map[string][]int
	bySample    map[string][]int
	series      []*Series
	// refs holds each series' Point.SourceRef for points that do not come from objects.
	refs []string
	sums map[int]*sum
	// replays is keyed by the first definition of each Replay.
	replays map[int]*replayInput
	// each holds the per-object series, by definition index and then by namespace/name.
	each map[int]map[string]*Series
	// meshEvents holds the proxy and replica events in order of receipt.
	meshEvents []meshEvent
	// service collects the EndpointSlice changes and kube-proxy log lines of istiod's Service. It is
	// filled only if readsMesh is true, which means that a series about proxy connections is defined.
	service   kubeproxy.ServiceHistory
	readsMesh bool
	base      time.Time
}

func newBuilder(defs []Definition) *builder {
	b := &builder{
		set:         &Set{byName: map[string]*Series{}, LateTicksBySampler: map[string]int{}, Heartbeats: map[string]Heartbeats{}},
		defs:        defs,
		byResource:  map[string][]int{},
		byComponent: map[string][]int{},
		byCall:      map[string][]int{},
		bySample:    map[string][]int{},
		sums:        map[int]*sum{},
		replays:     map[int]*replayInput{},
		each:        map[int]map[string]*Series{},
	}
	for i, d := range defs {
		s := &Series{Name: d.Name, Unit: d.Unit, Description: d.Description}
		ref := ""
		switch {
		case d.Object != nil:
			s.Resources, s.stored = []string{d.Object.Resource}, true
			b.byResource[d.Object.Resource] = append(b.byResource[d.Object.Resource], i)
		case d.PerObject != nil:
			s.Resources, s.stored = []string{d.PerObject.Resource}, true
			b.byResource[d.PerObject.Resource] = append(b.byResource[d.PerObject.Resource], i)
			b.each[i] = map[string]*Series{}
		case d.Sum != nil:
			s.Resources, s.stored, s.CombinesObjects = []string{d.Sum.Resource}, true, true
			b.byResource[d.Sum.Resource] = append(b.byResource[d.Sum.Resource], i)
			b.sums[i] = newSum(d.Sum)
		case d.Replay != nil:
			s.Resources, s.stored, s.CombinesObjects = d.Replay.Resources, true, true
			b.addReplay(i, d.Replay)
		case d.Log != nil:
			s.Kind, ref = KindEvent, "log of "+d.Log.Component
			b.byComponent[d.Log.Component] = append(b.byComponent[d.Log.Component], i)
		case d.Call != nil:
			if !d.Call.IsState {
				s.Kind = KindEvent
			}
			b.byCall[d.Call.Resource] = append(b.byCall[d.Call.Resource], i)
		case d.Sample != nil:
			ref, s.Component = "sample of "+d.Sample.MetricName, d.Sample.Component
			if d.Sample.GapResource != "" {
				s.Resources = []string{d.Sample.GapResource}
			}
			b.bySample[d.Sample.MetricName] = append(b.bySample[d.Sample.MetricName], i)
		case d.Traffic != nil:
			s.Resources = []string{TrafficResource(d.Traffic.Client)}
		case d.Mesh != nil:
			s.Resources = []string{recording.ConnectionsGapResource, undefinedPrefix + d.Name}
			b.readsMesh = true
		}
		b.series, b.refs = append(b.series, s), append(b.refs, ref)
		b.set.byName[d.Name] = s
		b.set.names = append(b.set.names, d.Name)
	}
	return b
}

func (b *builder) add(f *recording.Record) error {
	switch {
	case f.Object != nil:
		return errors.Join(b.object(f.ReceivedAt(), f.Object), b.xdsSlice(f.ReceivedAt(), f.Object))
	case f.Log != nil:
		b.log(f.ReceivedAt(), f.Log)
		b.kubeProxy(f.Log)
	case f.APICall != nil:
		b.call(f.ReceivedAt(), f.APICall)
	case f.Sample != nil:
		b.sample(f.ReceivedAt(), f.Sample)
	case f.Traffic != nil:
		b.traffic(f.ReceivedAt(), f.Traffic)
	case f.Application != nil:
		b.set.ApplicationEvents = append(b.set.ApplicationEvents, *f.Application)
	case f.Connection != nil:
		b.meshEvents = append(b.meshEvents, meshEvent{t: time.Duration(f.Connection.AtNS), connection: f.Connection})
	case f.Replica != nil:
		b.meshEvents = append(b.meshEvents, meshEvent{t: time.Duration(f.Replica.AtNS), replica: f.Replica})
	case f.Injection != nil:
		b.injection(f.ReceivedAt(), f.Injection)
	case f.ControllerWrite != nil:
		b.set.ControllerWrites = append(b.set.ControllerWrites, ControllerWrite{f.ReceivedAt(), *f.ControllerWrite})
	case f.Clock != nil:
		b.set.clock = append(b.set.clock, clockReading{f.ReceivedAt(), *f.Clock})
	case f.Query != nil:
		b.set.Queries = append(b.set.Queries, Query{f.ReceivedAt(), *f.Query})
	case f.UnknownSelector != nil:
		b.set.UnknownSelectors = append(b.set.UnknownSelectors, *f.UnknownSelector)
	case f.XDS != nil:
		return b.xds(f.ReceivedAt(), f.XDS)
	case f.Step != nil:
		b.step(f.ReceivedAt(), f.Step)
	case f.Gap != nil:
		b.set.Gaps = append(b.set.Gaps,
			Gap{f.Gap.Resource, time.Duration(f.Gap.FromNS), time.Duration(f.Gap.ToNS), f.Gap.Lossless, f.Gap.Reason})
	case f.LateTick != nil:
		b.late(f.ReceivedAt(), f.LateTick)
	case f.Fault != nil:
		b.set.Faults = append(b.set.Faults, RunFailure{f.ReceivedAt(), f.Fault.FailedPart, f.Fault.Detail, f.Fault.IsTimeout})
	}
	return nil
}

func (b *builder) object(t time.Duration, o *recording.Object) error {
	readers := b.byResource[o.Resource]
	if len(readers) == 0 {
		return nil
	}
	var view ObjectView
	if err := b.decoder.decode(o.Body, &view); err != nil {
		return fmt.Errorf("%s %s@%d: %w", o.Resource, o.Name, o.ResourceVersion, err)
	}
	for _, i := range readers {
		if sum := b.sums[i]; sum != nil {
			sum.add(t, o, &view)
			continue
		}
		if replay := b.replays[i]; replay != nil {
			if err := replay.add(t, o, &view); err != nil {
				return err
			}
			continue
		}
		if b.defs[i].PerObject != nil {
			b.addToObjectSeries(i, t, o, &view)
			continue
		}
		from := b.defs[i].Object
		if from.Namespace != "" && from.Namespace != o.Namespace {
			continue
		}
		value, ok := from.Value(&view)
		if !ok {
			continue
		}
		if o.Change == recording.Deleted {
			if from.ValueWhenDeleted == nil {
				continue
			}
			value = *from.ValueWhenDeleted
		}
		if p := (Point{Time: t, ResourceVersion: o.ResourceVersion, Value: value}); b.changes(i, p) {
			p.SourceRef = fmt.Sprintf("%s/%s@%d", o.Resource, o.Name, o.ResourceVersion)
			b.append(i, p)
		}
	}
	return nil
}

// addToObjectSeries records an object's state for definition i, which has one series for each object.
func (b *builder) addToObjectSeries(i int, t time.Duration, o *recording.Object, view *ObjectView) {
	d := &b.defs[i]
	value, ok := d.PerObject.Value(view)
	if !ok {
		return
	}
	if o.Change == recording.Deleted {
		if d.PerObject.ValueWhenDeleted == nil {
			return
		}
		value = *d.PerObject.ValueWhenDeleted
	}
	key := o.Namespace + "/" + o.Name
	s := b.each[i][key]
	if s == nil {
		s = &Series{Name: d.Name + "/" + key, Unit: d.Unit, Description: d.Description, Resources: []string{d.PerObject.Resource},
			stored: true}
		if d.PerObject.PointPerWrite {
			s.Kind = KindEvent
		}
		b.each[i][key] = s
	}
	again := func(last Point) bool { // relisted or unchanged
		return last.ResourceVersion == o.ResourceVersion ||
			s.Kind == KindState && last.Value == value && last.ResourceVersion < o.ResourceVersion
	}
	if n := len(s.Points); n == 0 || !again(s.Points[n-1]) {
		s.Points = append(s.Points, Point{Time: t, ResourceVersion: o.ResourceVersion, Value: value,
			SourceRef: fmt.Sprintf("%s/%s@%d", o.Resource, o.Name, o.ResourceVersion)})
	}
}

// append adds a point to series i unless it repeats the last value, so that memory grows with the
// number of changes, not of writes.
func (b *builder) append(i int, p Point) {
	if b.changes(i, p) {
		b.series[i].Points = append(b.series[i].Points, p)
	}
}

func (b *builder) changes(i int, p Point) bool {
	s := b.series[i]
	n := len(s.Points)
	return n == 0 || s.Kind != KindState || s.Points[n-1].Value != p.Value || s.Points[n-1].ResourceVersion > p.ResourceVersion
}

// sortByVersion sorts points by resourceVersion and merges consecutive equal values.
func sortByVersion(points []Point) []Point {
	sort.SliceStable(points, func(i, j int) bool { return points[i].ResourceVersion < points[j].ResourceVersion })
	return slices.CompactFunc(points, func(a, b Point) bool { return a.Value == b.Value })
}

func (b *builder) log(t time.Duration, l *recording.Log) {
	for _, i := range b.byComponent[l.Component] {
		if of := b.defs[i].Log.Process; of != 0 && of != l.ProcessNumber {
			continue
		}
		groups := b.defs[i].Log.Match.FindStringSubmatch(l.Line)
		if groups == nil {
			continue
		}
		text := groups[0]
		if len(groups) > 1 {
			text = groups[1]
		}
		// Clone the text so that it does not keep the whole line in memory.
		b.append(i, Point{Time: t, Value: Text(strings.Clone(text)), SourceRef: b.refs[i]})
	}
}

func (b *builder) call(t time.Duration, c *recording.APICall) {
	for _, i := range b.byCall[c.Resource] {
		if value, ok := b.defs[i].Call.Value(c); ok {
			b.append(i, Point{Time: t, Value: value, SourceRef: fmt.Sprintf("%s of %s/%s", c.Verb, c.Resource, c.Name)})
		}
	}
}

func (b *builder) sample(t time.Duration, s *recording.Sample) {
	if s.AtNS != 0 {
		t = time.Duration(s.AtNS)
	}
	switch s.Series {
	case recording.HeartbeatSeries:
		b.addHeartbeat(t, s)
	case recording.CPUWaitMetric:
		b.set.cpuWait = append(b.set.cpuWait, cpuWaitReading{t, time.Duration(s.Value * float64(time.Second))})
	case recording.ControllerIdleMetric:
		b.set.ControllerIdleAt = append(b.set.ControllerIdleAt, t)
	}
	for _, i := range b.bySample[s.Series] {
		if !subset(b.defs[i].Sample.Labels, s.Labels) {
			continue
		}
		p := Point{Time: t, Value: Number(s.Value), SourceRef: b.refs[i]}
		for j, label := range b.defs[i].Sample.TextLabels {
			if j > 0 {
				p.Value.Text += " "
			}
			p.Value.Text += s.Labels[label]
		}
		if s.AtNS != 0 { // these may arrive out of order, so merge them only after sorting
			b.series[i].Points = append(b.series[i].Points, p)
			continue
		}
		b.append(i, p)
	}
}

func subset(want, got map[string]string) bool {
	for k, v := range want {
		if got[k] != v {
			return false
		}
	}
	return true
}

func (b *builder) late(t time.Duration, l *recording.LateSamplerTick) {
	if l.AtNS != 0 {
		t = time.Duration(l.AtNS)
	}
	b.set.LateTicksBySampler[l.Sampler]++
	b.set.lateness = append(b.set.lateness, SamplerDelay{l.Sampler, Interval{t - time.Duration(l.DelayNS), t}})
}

func (b *builder) step(t time.Duration, s *recording.StepEvent) {
	if s.Phase == "begin" {
		b.set.Steps = append(b.set.Steps, ScriptStep{Name: s.Name, Begin: t})
		return
	}
	for i := len(b.set.Steps) - 1; i >= 0; i-- {
		if step := &b.set.Steps[i]; step.Name == s.Name && !step.Ended {
			step.End, step.Ended, step.Error = t, true, s.Error
			return
		}
	}
}

// finish sorts object series by resourceVersion and samples by measurement time, and computes the
// traffic, mesh and derived series.
func (b *builder) finish() (*Set, error) {
	for i := range b.defs {
		if replay := b.replays[i]; replay != nil {
			replay.sort()
		}
	}
	b.finishTraffic()
	b.finishMesh()
	for i, s := range b.series {
		if sum := b.sums[i]; sum != nil {
			s.Points = sum.points()
		}
		if replay := b.replays[i]; replay != nil {
			replay.finish(b.set)
		}
		if s.stored {
			s.Points = sortByVersion(s.Points)
		}
		if b.defs[i].Sample != nil {
			s.Points = sortByTime(s.Points)
		}
	}
	for i := range b.defs {
		for _, key := range slices.Sorted(maps.Keys(b.each[i])) {
			s := b.each[i][key]
			if s.Kind == KindState {
				s.Points = sortByVersion(s.Points)
			}
			b.set.Add(s)
		}
	}
	for i, d := range b.defs {
		if d.Derive == nil {
			continue
		}
		if err := b.derive(b.series[i], d.Derive); err != nil {
			return nil, fmt.Errorf("series %q: %w", d.Name, err)
		}
	}
	return b.set, nil
}

func (b *builder) derive(s *Series, d *Derived) error {
	states, err := b.set.Join(Interval{To: b.set.End}, d.Inputs...)
	if err != nil {
		return err
	}
	s.stored, s.CombinesObjects = true, len(d.Inputs) > 1
	for _, name := range d.Inputs {
		in := b.set.byName[name]
		s.stored, s.CombinesObjects = s.stored && in.stored, s.CombinesObjects || in.CombinesObjects
		for _, r := range in.Resources {
			if !slices.Contains(s.Resources, r) {
				s.Resources = append(s.Resources, r)
			}
		}
	}
	args := make([]float64, len(d.Inputs))
	for _, st := range states {
		for i, p := range st.Points {
			args[i] = p.Value.Num
		}
		value := Number(d.Value(args))
		if math.IsNaN(value.Num) || math.IsInf(value.Num, 0) {
			return fmt.Errorf("%w: the value for %v is %g, expected a finite number", ErrDefinition, args, value.Num)
		}
		if n := len(s.Points); n > 0 && s.Points[n-1].Value == value {
			continue
		}
		s.Points = append(s.Points, Point{Time: st.Since, ResourceVersion: st.ResourceVersion, Value: value, SourceRef: refs(st.Points)})
	}
	return nil
}

func refs(points []Point) string {
	out := make([]string, len(points))
	for i, p := range points {
		out[i] = p.SourceRef
	}
	return strings.Join(out, ", ")
}
