package series

import (
	"fmt"
	"sort"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// sum computes a SumOfObjects series. It stores deltas instead of totals, because a list delivers
// objects by name and totals are only valid in resourceVersion order.
type sum struct {
	from   *SumOfObjects
	values map[string]float64 // current value by namespace/name
	deltas []delta
	seen   bool
}

type delta struct {
	t     time.Duration
	rv    uint64
	by    float64
	named string
}

func newSum(from *SumOfObjects) *sum { return &sum{from: from, values: map[string]float64{}} }

func (s *sum) add(t time.Duration, o *recording.Object, view *ObjectView) {
	if s.from.Namespace != "" && s.from.Namespace != o.Namespace {
		return
	}
	s.seen = true
	value, counts := s.from.Value(view)
	if !counts || o.Change == recording.Deleted {
		value = 0
	}
	key := o.Namespace + "/" + o.Name
	if by := value - s.values[key]; by != 0 {
		s.deltas = append(s.deltas, delta{t, o.ResourceVersion, by, o.Name})
	}
	if value == 0 {
		delete(s.values, key)
	} else {
		s.values[key] = value
	}
}

// points returns an initial 0 followed by the totals in resourceVersion order.
func (s *sum) points() []Point {
	if !s.seen && s.from.SumWhenNoObjects != nil {
		return []Point{{Value: Number(*s.from.SumWhenNoObjects), SourceRef: "no " + s.from.Resource}}
	}
	if !s.seen {
		return nil
	}
	sort.SliceStable(s.deltas, func(i, j int) bool { return s.deltas[i].rv < s.deltas[j].rv })
	out := []Point{{SourceRef: "no " + s.from.Resource}}
	total := 0.0
	for _, d := range s.deltas {
		total += d.by
		ref := fmt.Sprintf("%s/%s@%d", s.from.Resource, d.named, d.rv)
		if last := &out[len(out)-1]; last.ResourceVersion == d.rv { // a relist deletes several objects at one version
			last.Time, last.Value = max(last.Time, d.t), Number(total)
			continue
		}
		out = append(out, Point{Time: d.t, ResourceVersion: d.rv, Value: Number(total), SourceRef: ref})
	}
	return out
}
