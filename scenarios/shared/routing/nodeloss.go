package routing

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// GuardUnreplacedPods is the ID of the guard on the recovery from a lost node.
const GuardUnreplacedPods = "unreplaced-pods"

// UnreplacedPodsDescription describes GuardUnreplacedPods.
const UnreplacedPodsDescription = "number of pods of a lost node that get no ready replacement while the node is off; " +
	"checked if the script loses a node or a zone"

// The series of the lost pods that the workload has not recovered from yet, as a number and as a
// percentage of spec.replicas.
const (
	seriesLostPods    = "routing.lost-pods"
	seriesLostPercent = "routing.lost-percent"
)

// AddNodeLoss adapts p to a script that switches nodes off. No workload can avoid losing the pods on
// them, so until it has recovered, the default limits on missing pods rise by their number. That
// applies to the guards of o, and to the guards with the given IDs, which must count pods.
func AddNodeLoss(p *judge.Prediction, o Options, shortfallGuards ...string) {
	allowances := map[string]string{}
	for _, id := range shortfallGuards {
		allowances[id] = seriesLostPods
	}
	for _, g := range o.Guards {
		allowances[g.Name] = map[string]string{GuardMissingPods: seriesLostPods, GuardMissingPodsPercent: seriesLostPercent}[g.Metric]
	}
	for i, g := range p.Guards {
		if _, isUsersLimit := o.Limits[g.ID]; !isUsersLimit {
			p.Guards[i].Allowance = allowances[g.ID]
		}
	}
	objects := &series.Replay{Resources: Resources(o.Workload), Decode: o.decodeObject}
	guards := &series.Replay{Resources: objects.Resources, Decode: objects.Decode,
		Run: func(changes []series.ObjectChange, set *series.Set) []*series.Series {
			return o.followNodeLosses(changes, set).series()
		}}
	p.SeriesDefinitions = append(p.SeriesDefinitions,
		series.Definition{Name: GuardUnreplacedPods, Unit: "pods", Description: UnreplacedPodsDescription, Replay: guards},
		series.Definition{Name: "routing.placements", Description: "the nodes of the pods", Replay: objects})
	p.MeasureNodeLosses = func(set *series.Set) []judge.NodeLoss {
		return lists.Map(o.followNodeLosses(set.ChangesOf(objects), set).losses, func(e *nodeLoss) judge.NodeLoss { return o.describeNodeLoss(e, set) })
	}
	p.Guards = append(p.Guards, judge.Guard{
		ID: GuardUnreplacedPods, Title: "Lost pods not replaced", Sentence: UnreplacedPodsDescription, Series: GuardUnreplacedPods,
		Limit: o.Limits[GuardUnreplacedPods], Window: o.Window,
		Impact: func(peak judge.Peak) judge.Impact {
			return judge.Impact{Verb: judge.VerbLeave, Object: plural.Count(int(peak.Value), "lost pod") + " without a replacement", Cumulative: true}
		},
		SkipReason: func(set *series.Set) string {
			if _, isComplete := set.ResolveWindow(o.Window); !isComplete {
				return "the run ended before its last move was complete"
			}
			return ""
		},
	})
}

// An obstacle is the reason why a lost pod has no replacement.
type obstacle int

const (
	noObstacle obstacle = iota
	notEvicted
	keepsItsName
	unschedulable
)

// A nodeLoss follows one fault until the workload has recovered from it.
type nodeLoss struct {
	series.InjectedFault
	// first is the first change after the nodes were switched off, and before the state until then.
	first    *series.ObjectChange
	before   Load
	versions map[string]judge.LostPods
	// pods holds the lost pods that still exist, and lost counts all of them.
	pods map[string]bool
	lost float64

	deadPercent        float64
	noticed, recovered *time.Duration
	// missing and obstacle describe the last state in which the nodes were off.
	missing  float64
	obstacle obstacle
}

// unreplaced returns how many pods the workload was still short of when the outage or the script
// ended. If the nodes return while nothing holds up the replacements, it was too early to tell.
func (e *nodeLoss) unreplaced() float64 {
	if e.recovered != nil && e.obstacle == noObstacle {
		return 0
	}
	return e.missing
}

func (e *nodeLoss) since(at *series.ObjectChange) *time.Duration { return new(at.Time - e.Begin) }

// nodeLossMeter follows the node losses of a recording.
type nodeLossMeter struct {
	network
	isStatefulSet bool
	// groups holds the workload's pods and ReplicaSets, by resource and name.
	groups map[string]map[string]*podGroup
	losses []*nodeLoss
	out    tracks
}

// followNodeLosses replays the changes up to the end of the window.
func (o Options) followNodeLosses(changes []series.ObjectChange, set *series.Set) *nodeLossMeter {
	m := &nodeLossMeter{isStatefulSet: o.Workload.Kind == recording.KindStatefulSet, out: tracks{},
		groups: map[string]map[string]*podGroup{recording.ResourcePods: {}, recording.ResourceReplicaSets: {}}}
	h := newHistory(o.Workload, changes, set.End)
	if h == nil {
		return m
	}
	m.network = o.newNetwork(h)
	faults := lists.Filter(set.InjectedFaults, func(f series.InjectedFault) bool { return len(f.Outages) > 0 })
	window, _ := set.ResolveWindow(o.Window)
	for i := 0; i < len(h.changes) && h.changes[i].Time <= window.To; i++ {
		c := &h.changes[i]
		for len(faults) > 0 && faults[0].Begin <= c.Time && m.workload != nil {
			m.begin(faults[0], c)
			faults = faults[1:]
		}
		m.apply(i)
		m.applyRouting(c)
		if g, ok := c.Decoded.(*podGroup); ok && h.owns(g) {
			store(m.groups[c.Resource], c.Name, c, g)
		}
		m.update(c)
	}
	return m
}

// begin counts the pods that a fault hits, in the state before the change at.
func (m *nodeLossMeter) begin(fault series.InjectedFault, at *series.ObjectChange) {
	e := &nodeLoss{InjectedFault: fault, first: at, versions: map[string]judge.LostPods{}, pods: map[string]bool{}}
	for name, p := range m.groups[recording.ResourcePods] {
		if p.ready == 0 {
			continue
		}
		version := cmp.Or(p.labels[recording.VersionLabel], "unknown version")
		count := e.versions[version]
		count.Version = version
		count.Ready++
		if slices.ContainsFunc(fault.Outages, func(o series.NodeOutage) bool { return o.Node == p.node }) {
			e.pods[name] = true
			e.lost++
			count.Lost++
		}
		e.versions[version] = count
	}
	if e.lost > 0 {
		routes, _ := m.productionRoutes()
		e.before, _ = m.measure(routes)
		e.deadPercent, e.missing = m.percentTo(e.pods, routes), e.lost
		m.losses = append(m.losses, e)
	}
}

// update follows the node losses that the workload has not recovered from through one change.
func (m *nodeLossMeter) update(at *series.ObjectChange) {
	lost := 0.0
	for _, e := range m.losses {
		if e.recovered == nil {
			m.follow(e, at)
		}
		if e.recovered == nil {
			lost += e.lost
		}
	}
	m.out.set(seriesLostPods, at, series.Number(lost))
	m.out.set(seriesLostPercent, at, series.Number(100*lost/max(m.replicas(), 1)))
}

func (m *nodeLossMeter) replicas() float64 {
	if m.workload == nil {
		return 0
	}
	return float64(ptr.Deref(m.workload.Spec.Replicas, 1))
}

func (m *nodeLossMeter) follow(e *nodeLoss, at *series.ObjectChange) {
	pods := m.groups[recording.ResourcePods]
	maps.DeleteFunc(e.pods, func(name string, _ bool) bool { return pods[name] == nil })
	routes, _ := m.productionRoutes()
	if e.noticed == nil {
		if slices.ContainsFunc(slices.Collect(maps.Keys(e.pods)), func(name string) bool { return pods[name].ready > 0 }) {
			e.deadPercent = max(e.deadPercent, m.percentTo(e.pods, routes))
			return
		}
		e.noticed = e.since(at)
	}
	size := 0.0
	for _, rs := range m.groups[recording.ResourceReplicaSets] {
		size += float64(rs.size)
	}
	now, _ := m.measure(routes)
	missing := max(0, min(e.before.ReadyPods, max(size, m.replicas()))-now.ReadyPods, min(e.before.ServingPods, m.replicas())-now.ServingPods)
	if !slices.ContainsFunc(e.Outages, func(o series.NodeOutage) bool { return o.End > 0 && o.End <= at.Time }) {
		e.missing, e.obstacle = min(missing, e.lost), m.findObstacle(e)
	}
	if missing == 0 {
		e.recovered = e.since(at)
	}
}

// percentTo returns the highest share of a route's traffic that goes to the given pods.
func (m *nodeLossMeter) percentTo(pods map[string]bool, routes []route) (highest float64) {
	for _, r := range routes {
		sum := 0.0
		for _, f := range m.routeFlows(r, 100) {
			if pods[f.Pod] {
				sum += f.Percent
			}
		}
		highest = max(highest, sum)
	}
	return highest
}

func (m *nodeLossMeter) findObstacle(e *nodeLoss) (out obstacle) {
	for name, p := range m.groups[recording.ResourcePods] {
		switch {
		case p.isUnschedulable:
			out = max(out, unschedulable)
		case e.pods[name] && !p.isTerminating:
			out = max(out, notEvicted)
		case e.pods[name] && m.isStatefulSet:
			out = max(out, keepsItsName)
		}
	}
	return out
}

// series returns the series of the guard and of the allowances. Each starts with 0.
func (m *nodeLossMeter) series() (out []*series.Series) {
	worst := 0.0
	for _, e := range m.losses {
		worst = max(worst, e.unreplaced())
		m.out.set(GuardUnreplacedPods, e.first, series.Number(worst))
	}
	for _, name := range []string{GuardUnreplacedPods, seriesLostPods, seriesLostPercent} {
		s := cmp.Or(m.out[name], &series.Series{Name: name})
		s.Points = slices.Insert(s.Points, 0, series.Point{})
		out = append(out, s)
	}
	return out
}
