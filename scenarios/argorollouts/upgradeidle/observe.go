package upgradeidle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// observation holds what happened to one Rollout within a time window.
type observation struct {
	// existed reports whether the Rollout existed at the start of the window.
	existed bool
	// newSets counts created ReplicaSets. changedSets counts those whose spec changed without
	// scaling.
	newSets, changedSets     int
	podsCreated, podsDeleted int
	scalingDown              scaleDownCounts
	// runs counts the AnalysisRuns that were created.
	runs   int
	writes int
	// changes holds the new values of each Rollout field that an idle controller should not change, by
	// series name. routes holds the changes to Services, VirtualServices and DestinationRules.
	changes map[string][]series.Point
	routes  []series.Point
	// disturbed is when the Rollout first lost a pod, had its traffic moved or became Degraded. It
	// is 0 if none of that happened.
	disturbed time.Duration
	refs      []string
}

// scaleDownCounts describes the old ReplicaSets that were waiting to be scaled down when a time window
// began: how many there were, how many were scaled down within it, and how many pods they gained.
type scaleDownCounts struct{ sets, ended, made int }

// invariantSeries lists the series of a Rollout that an idle controller does not change.
var invariantSeries = []string{seriesRevision, seriesHash, seriesStable, seriesIndex, seriesGeneration, seriesPhase}

// recordingIndex groups a recording's series by owner, so that each Rollout can be observed without
// scanning them all.
type recordingIndex struct {
	set  *series.Set
	sets map[string][]string         // ReplicaSet keys by Rollout key; keys are "namespace/name"
	pods map[string][]*series.Series // by ReplicaSet
	runs map[string][]*series.Series // by Rollout
}

func newRecordingIndex(set *series.Set) *recordingIndex {
	r := &recordingIndex{set: set, sets: map[string][]string{}, pods: map[string][]*series.Series{}, runs: map[string][]*series.Series{}}
	for _, s := range set.WithPrefix(seriesSet + "/") {
		if owner := firstText(s); owner != "" {
			key := strings.TrimPrefix(s.Name, seriesSet+"/")
			r.sets[siblingKey(key, owner)] = append(r.sets[siblingKey(key, owner)], key)
		}
	}
	for prefix, into := range map[string]map[string][]*series.Series{seriesPod: r.pods, seriesRuns: r.runs} {
		for _, s := range set.WithPrefix(prefix + "/") {
			owner := siblingKey(strings.TrimPrefix(s.Name, prefix+"/"), firstText(s))
			into[owner] = append(into[owner], s)
		}
	}
	return r
}

// firstText returns the first value of a text series, or "" if it is empty.
func firstText(s *series.Series) string {
	if len(s.Points) == 0 {
		return ""
	}
	return s.Points[0].Value.Text
}

// siblingKey returns the key of the object called name in the same namespace as key.
func siblingKey(key, name string) string {
	namespace, _, _ := strings.Cut(key, "/")
	return namespace + "/" + name
}

// of returns the named series of one object, or an empty series if there is none.
func (r *recordingIndex) of(name, key string) *series.Series {
	s, err := r.set.Get(name + "/" + key)
	if err != nil {
		return &series.Series{Name: name + "/" + key}
	}
	return s
}

// createdIn returns the point at which an object was created, if that is within the interval.
func createdIn(s *series.Series, in series.Interval) (series.Point, bool) {
	if len(s.Points) == 0 || s.Points[0].Time <= in.From || s.Points[0].Time > in.To {
		return series.Point{}, false
	}
	return s.Points[0], true
}

func deletedIn(s *series.Series, in series.Interval) (series.Point, bool) {
	return lists.Find(s.Points, func(p series.Point) bool { return p.Value.Text == "" && in.From < p.Time && p.Time <= in.To })
}

// changesIn returns the changes within the interval, excluding the initial value.
func changesIn(s *series.Series, in series.Interval) []series.Point {
	changes := s.Changes(in)
	if _, known := s.At(in.From); known && len(changes) > 0 {
		return changes[1:]
	}
	return changes
}

// observe returns what happened to a Rollout within the interval.
func (r *recordingIndex) observe(m InventoryEntry, in series.Interval) observation {
	key := m.Key()
	out := observation{changes: map[string][]series.Point{}}
	start, known := r.of(seriesGeneration, key).At(in.From)
	out.existed = known && start.Value != series.Text("")
	for _, name := range invariantSeries {
		if points := changesIn(r.of(name, key), in); len(points) > 0 {
			out.changes[name] = points
			out.addRefs(points...)
		}
	}
	for _, p := range out.changes[seriesPhase] {
		if p.Value.Text == rollouts.PhaseDegraded {
			out.disturb(p.Time)
		}
	}
	out.writes = len(r.of(seriesWrites, key).Changes(in))
	for _, set := range r.sets[key] {
		r.observeSet(set, in, &out)
	}
	for _, run := range r.runs[key] {
		if p, ok := createdIn(run, in); ok {
			out.runs++
			out.addRefs(p)
		}
	}
	for _, name := range m.RoutingObjects {
		resource, object, _ := strings.Cut(name, "/")
		points := changesIn(r.of(resource, object), in)
		out.routes = append(out.routes, points...)
		out.addRefs(points...)
		if len(points) > 0 {
			out.disturb(points[0].Time)
		}
	}
	return out
}

func (r *recordingIndex) observeSet(set string, in series.Interval, out *observation) {
	if p, ok := createdIn(r.of(seriesSet, set), in); ok {
		out.newSets++
		out.addRefs(p)
	} else if points := changesIn(r.of(seriesSetSpec, set), in); len(points) > 0 && len(changesIn(r.of(seriesSetSize, set), in)) == 0 {
		out.changedSets++
		out.addRefs(points...)
	}
	leaves := r.isScalingDown(set, in.From)
	if leaves {
		out.scalingDown.sets++
		if !r.isScalingDown(set, in.To) {
			out.scalingDown.ended++
		}
	}
	for _, pod := range r.pods[set] {
		if p, ok := createdIn(pod, in); ok {
			out.podsCreated++
			if leaves {
				out.scalingDown.made++
			}
			out.addRefs(p)
		}
		if p, ok := deletedIn(pod, in); ok && !leaves {
			out.podsDeleted++
			out.addRefs(p)
			out.disturb(p.Time)
		}
	}
}

// isScalingDown reports whether a ReplicaSet is in its scale-down delay and still has pods.
func (r *recordingIndex) isScalingDown(set string, at time.Duration) bool {
	deadline, _ := r.of(seriesDeadline, set).At(at)
	size, _ := r.of(seriesSetSize, set).At(at)
	return deadline.Value.Text != "" && size.Value.Num > 0
}

// wasUpdating reports whether an update was in progress at the start of the interval. This scenario
// does not predict ReplicaSet sizes during an update.
func (r *recordingIndex) wasUpdating(m InventoryEntry, in series.Interval) bool {
	hash, _ := r.of(seriesHash, m.Key()).At(in.From)
	stable, _ := r.of(seriesStable, m.Key()).At(in.From)
	return hash.Value != stable.Value
}

// maxRefs limits the object references in a finding.
const maxRefs = 6

func (s *observation) addRefs(points ...series.Point) {
	for _, p := range points {
		if p.SourceRef != "" && len(s.refs) < maxRefs && !slices.Contains(s.refs, p.SourceRef) {
			s.refs = append(s.refs, p.SourceRef)
		}
	}
}

func (s *observation) disturb(at time.Duration) {
	if s.disturbed == 0 || at < s.disturbed {
		s.disturbed = at
	}
}

// touched reports whether anything changed other than routine status writes.
func (s observation) touched() bool {
	return s.newSets+s.changedSets+s.podsCreated+s.podsDeleted+s.runs+len(s.routes)+len(s.changes) > 0
}

// matches reports whether the observed changes are those that the predicted upgrade effect e causes.
// It ignores details of an update that the upgrade triggers, such as pod counts and weights.
func (s observation) matches(e rollouts.UpgradeEffect) bool {
	again := len(s.changes[seriesHash]) > 0 && len(s.changes[seriesRevision]) > 0
	switch e {
	case rollouts.EffectUntouched:
		return !s.touched()
	case rollouts.EffectTemplateRewritten:
		return s.changedSets == 1 && s.newSets+s.podsCreated+s.podsDeleted+s.runs+len(s.routes)+len(s.changes) == 0
	case rollouts.EffectStepsRestarted:
		return len(s.changes[seriesIndex]) > 0 && s.newSets == 0 && len(s.changes[seriesHash])+len(s.changes[seriesRevision]) == 0
	case rollouts.EffectRedeployed:
		return s.newSets == 1 && again
	case rollouts.EffectOldReplicaSetReused:
		return s.newSets == 0 && again
	case rollouts.EffectSpecInvalid, rollouts.EffectSpecValidAgain:
		phases := s.changes[seriesPhase]
		return len(phases) > 0 && (phases[len(phases)-1].Value.Text == rollouts.PhaseDegraded) == (e == rollouts.EffectSpecInvalid) &&
			s.newSets+s.podsCreated+s.podsDeleted == 0
	}
	return false
}

// String lists what happened, such as "1 new ReplicaSet, 4 pods created, 4 pods deleted, revision → 3".
func (s observation) String() string {
	var out []string
	count := func(n int, one, many string) {
		switch {
		case n == 1:
			out = append(out, "1 "+one)
		case n > 1:
			out = append(out, fmt.Sprintf("%d %s", n, many))
		}
	}
	count(s.newSets, "new ReplicaSet", "new ReplicaSets")
	count(s.changedSets, "ReplicaSet rewritten", "ReplicaSets rewritten")
	count(s.podsCreated, "pod created", "pods created")
	count(s.podsDeleted, "pod deleted", "pods deleted")
	count(s.runs, "analysis run", "analysis runs")
	for _, name := range invariantSeries {
		if name == seriesStable || len(s.changes[name]) == 0 {
			continue
		}
		var values []string
		for _, p := range s.changes[name] {
			values = append(values, p.Value.String())
		}
		out = append(out, name+" → "+strings.Join(values, " → "))
	}
	count(len(s.routes), "change of its routes", "changes of its routes")
	if len(out) == 0 {
		return "untouched"
	}
	return strings.Join(out, ", ")
}
