package series

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// Replay computes state series from the objects of several resources, in the order in which the API
// server stored them. Definitions that share a Replay are computed together.
type Replay struct {
	Resources []string
	// Decode returns what Run needs of an object version, or nil to ignore it. It must not keep o.Body.
	Decode func(o *recording.Object, view *ObjectView) (any, error)
	// Run returns the series, with points in resourceVersion order. A series supplies the points of
	// the definition with the same name. If there is none, it is added to the Set. set has the
	// recording's steps, faults and end, but its series are incomplete. If Run is nil, Set.ChangesOf
	// returns the changes instead.
	Run func(changes []ObjectChange, set *Set) []*Series
	// AmendTraffic, if set, may change set.Traffic before any series is computed from it.
	AmendTraffic func(changes []ObjectChange, set *Set)
}

// ObjectChange is one write to an object, as passed to Replay.Run.
type ObjectChange struct {
	// Time is when the first watch delivered this write or a later one, so it never decreases, and a
	// slow watch does not move a write into a later script step.
	Time                      time.Duration
	ResourceVersion           uint64
	Type                      recording.WatchEventType
	Resource, Namespace, Name string
	// Decoded is the result of Replay.Decode.
	Decoded any
}

// Point returns a point with the given value that cites c as its source.
func (c *ObjectChange) Point(value Value) Point {
	return Point{Time: c.Time, ResourceVersion: c.ResourceVersion, Value: value,
		SourceRef: fmt.Sprintf("%s/%s@%d", c.Resource, c.Name, c.ResourceVersion)}
}

// ChangesOf returns the changes that a Replay without a Run function selected.
func (s *Set) ChangesOf(r *Replay) []ObjectChange { return s.changes[r] }

// replayInput collects the changes for one Replay.
type replayInput struct {
	*Replay
	changes []ObjectChange
}

// addReplay registers definition i, unless an earlier definition has the same Replay.
func (b *builder) addReplay(i int, r *Replay) {
	if slices.ContainsFunc(b.defs[:i], func(d Definition) bool { return d.Replay == r }) {
		return
	}
	b.replays[i] = &replayInput{Replay: r}
	for _, resource := range r.Resources {
		b.byResource[resource] = append(b.byResource[resource], i)
	}
}

func (r *replayInput) add(t time.Duration, o *recording.Object, view *ObjectView) error {
	decoded, err := r.Decode(o, view)
	if err != nil {
		return fmt.Errorf("%s %s@%d: %w", o.Resource, o.Name, o.ResourceVersion, err)
	}
	if decoded != nil {
		r.changes = append(r.changes, ObjectChange{t, o.ResourceVersion, o.Change, o.Resource, o.Namespace, o.Name, decoded})
	}
	return nil
}

// sort puts the changes in the order in which they were stored.
func (r *replayInput) sort() {
	slices.SortStableFunc(r.changes, func(a, b ObjectChange) int { return cmp.Compare(a.ResourceVersion, b.ResourceVersion) })
	for i := len(r.changes) - 2; i >= 0; i-- {
		r.changes[i].Time = min(r.changes[i].Time, r.changes[i+1].Time)
	}
}

// finish runs the Replay on the sorted changes and stores its series in set.
func (r *replayInput) finish(set *Set) {
	if r.Run == nil {
		if set.changes == nil {
			set.changes = map[*Replay][]ObjectChange{}
		}
		set.changes[r.Replay] = r.changes
		return
	}
	for _, s := range r.Run(r.changes, set) {
		if defined := set.byName[s.Name]; defined != nil {
			defined.Points = s.Points
			continue
		}
		s.Resources, s.stored, s.CombinesObjects = r.Resources, true, true
		set.Add(s)
	}
}
