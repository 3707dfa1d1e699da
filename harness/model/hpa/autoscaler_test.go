package hpa

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

var newest, _ = RulesFor("newest")

// at converts a percentage of a 100 Mi target to a Usage in the controller's milli-units.
func at(percent int) PodMetricUsage {
	const target = 1000 * 100 << 20
	return PodMetricUsage{PerPod: target / 100 * int64(percent), Target: target}
}

func TestCalculate(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		current, usage int
		pods           PodCounts
		want           int
	}{
		"at the target":                                      {8, 100, PodCounts{WithMetrics: 8}, 8},
		"at the target, surged":                              {8, 100, PodCounts{WithMetrics: 10}, 8},
		"at the target, some without metrics":                {8, 100, PodCounts{WithMetrics: 8, WithoutMetrics: 2}, 8},
		"at the target, some do not run":                     {8, 100, PodCounts{WithMetrics: 8, Pending: 2}, 8},
		"inside the tolerance, surged":                       {8, 105, PodCounts{WithMetrics: 10}, 8},
		"at its upper end":                                   {8, 110, PodCounts{WithMetrics: 10}, 8},
		"at its lower end":                                   {8, 90, PodCounts{WithMetrics: 10}, 8},
		"above, from the pods that exist":                    {8, 130, PodCounts{WithMetrics: 8}, 11},
		"above, surged":                                      {8, 130, PodCounts{WithMetrics: 10}, 13},
		"above, missing ones use nothing":                    {8, 130, PodCounts{WithMetrics: 8, WithoutMetrics: 3}, 8},
		"above, missing ones, and still above":               {11, 130, PodCounts{WithMetrics: 10, WithoutMetrics: 1}, 13},
		"above, pending ones use nothing":                    {8, 200, PodCounts{WithMetrics: 8, Pending: 2}, 16},
		"below, from the pods that exist":                    {8, 85, PodCounts{WithMetrics: 8}, 7},
		"below, surged: it scales up":                        {8, 85, PodCounts{WithMetrics: 10}, 9},
		"below, missing ones are at the target: it does not": {8, 85, PodCounts{WithMetrics: 8, WithoutMetrics: 2}, 8},
		"below, pending ones are not counted":                {8, 85, PodCounts{WithMetrics: 6, Pending: 4}, 6},
		"far below, surged":                                  {8, 50, PodCounts{WithMetrics: 10}, 5},
		"as many as in kubernetes#72775":                     {383, 85, PodCounts{WithMetrics: 479}, 408},
	} {
		got, err := newest.RecommendReplicas(c.current, at(c.usage), c.pods)
		if err != nil || got != c.want {
			t.Errorf("%s: %d, %v, want %d", name, got, err, c.want)
		}
	}
	if _, err := newest.RecommendReplicas(8, at(100), PodCounts{WithoutMetrics: 8}); !errors.Is(err, ErrNoMetrics) {
		t.Errorf("without metrics: %v", err)
	}
}

// Before 1.33 the upper end of the tolerance was outside, for 1 - 1.1 is a bit more than 0.1.
func TestToleranceBoundaries(t *testing.T) {
	t.Parallel()
	for version, want := range map[string][]int{"v1.32.13": {10, 10, 11, 12}, "v1.33.2": {10, 10, 10, 12}, "v1.34.3": {10, 10, 10, 12}} {
		rules, _ := RulesFor(version)
		for i, percent := range []int{90, 109, 110, 111} {
			size, err := rules.RecommendReplicas(10, at(percent), PodCounts{WithMetrics: 10})
			external := rules.RecommendForExternalMetric(ExternalMetric{Total: int64(10 * percent), Target: 100}, 10)
			if err != nil || size != want[i] || external != want[i] {
				t.Errorf("%s at %d %%: %d pods, %d with an external metric, %v, want %d", version, percent, size, external, err, want[i])
			}
		}
	}
}

func TestCalculateExternal(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		load, replicas, want int // load is a percentage of one pod's target
	}{
		"at the target":                             {1000, 10, 10},
		"more, by half":                             {1500, 10, 15},
		"more, whatever pods there are":             {1500, 12, 15},
		"less":                                      {500, 10, 5},
		"a part of a pod more":                      {1201, 10, 13},
		"inside the tolerance":                      {1090, 10, 10},
		"at its upper end":                          {1100, 10, 10},
		"one pod of another version":                {1000, 11, 11}, // argo-rollouts#4847
		"one pod of another version, and some room": {950, 11, 10},
		"two pods of another version":               {1000, 12, 10},
		"as many pods of another version":           {1000, 20, 10},
		"no pod":                                    {1000, 0, 10},
		"nothing, and no pod":                       {0, 0, 0},
	} {
		if got := newest.RecommendForExternalMetric(ExternalMetric{Total: int64(10 * c.load), Target: 1000}, c.replicas); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

// The extra replica caused by a pod of another version (argo-rollouts#4847) stays, because the
// highest recommendation wins.
func TestSyncExternal(t *testing.T) {
	t.Parallel()
	load := func(percent int64) ExternalMetric { return ExternalMetric{Total: 10 * percent, Target: 1000} }
	type look struct {
		load     int64
		replicas int
	}
	for name, c := range map[string]struct {
		most  int
		looks []look
		want  []int
	}{
		"twice as much":                      {40, []look{{2000, 10}, {2000, 20}}, []int{20, 20}},
		"three times as much, in two syncs":  {40, []look{{3000, 10}, {3000, 20}}, []int{20, 30}},
		"more than the bound":                {15, []look{{2000, 10}}, []int{15}},
		"a canary pod is adopted, and stays": {40, []look{{1000, 11}, {1000, 13}, {1000, 10}}, []int{11, 11, 11}},
		"less is not believed yet":           {40, []look{{500, 10}, {500, 10}}, []int{10, 10}},
	} {
		a, got := newest.NewAutoscaler(ReplicaBounds{Min: 1, Max: c.most}, PodMetricUsage{}, 10), []int(nil)
		for _, l := range c.looks {
			a = a.SyncWithExternalMetric(load(l.load), l.replicas)
			got = append(got, a.CurrentReplicas)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestSettle(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		from, usage int
		bounds      ReplicaBounds
		want        []int
	}{
		"at the target":                            {8, 100, ReplicaBounds{8, 12}, []int{8}},
		"inside the tolerance":                     {8, 105, ReplicaBounds{8, 12}, []int{8}},
		"a constant usage above climbs to the end": {8, 130, ReplicaBounds{1, 12}, []int{8, 11, 12}},
		"never more than twice the size":           {3, 500, ReplicaBounds{1, 50}, []int{3, 6, 12, 24, 48, 50}},
		"four at least":                            {1, 900, ReplicaBounds{1, 50}, []int{1, 4, 8, 16, 32, 50}},
		"lower proposals wait for five minutes":    {8, 50, ReplicaBounds{1, 12}, []int{8}},
		"below the bounds":                         {2, 100, ReplicaBounds{5, 12}, []int{2, 5}},
		"above the bounds":                         {20, 100, ReplicaBounds{5, 12}, []int{20, 12}},
	} {
		if got, _ := newest.NewAutoscaler(c.bounds, at(c.usage), c.from).SyncUntilStable(); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// quarter is a surge of 25%, rounded up.
func quarter(n int) int { return n + (n+3)/4 }

func TestExplore(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		usage  int
		bounds ReplicaBounds
		sizes  []int
		unique bool
	}{
		"at the target":        {100, ReplicaBounds{8, 50}, []int{8}, true},
		"inside the tolerance": {105, ReplicaBounds{8, 50}, []int{8}, true},
		"at its ends":          {110, ReplicaBounds{8, 50}, []int{8}, true},
		"below":                {85, ReplicaBounds{8, 10}, []int{8, 9, 10}, true},
		"just outside":         {89, ReplicaBounds{8, 9}, []int{8, 9}, true},
		"far below":            {80, ReplicaBounds{8, 50}, []int{8}, true},
		"in more than one way": {85, ReplicaBounds{8, 12}, []int{8, 9, 10, 11, 12}, false},
	} {
		got := newest.NewAutoscaler(c.bounds, at(c.usage), 8).ExploreReachableSizes(quarter)
		if !slices.Equal(got.Sizes, c.sizes) || got.HasUniqueOrder != c.unique {
			t.Errorf("%s: %v, unique %v, want %v, %v", name, got.Sizes, got.HasUniqueOrder, c.sizes, c.unique)
		}
	}
}

func TestClimb(t *testing.T) {
	t.Parallel()
	var got []int
	for syncs := range 8 {
		got = append(got, newest.NewAutoscaler(ReplicaBounds{8, 50}, at(85), 8).ReplicasAfterSurgeSyncs(quarter, syncs))
	}
	if want := []int{8, 9, 11, 12, 13, 15, 17, 19}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func draw(t *rapid.T) (Autoscaler, PodCounts) {
	from := rapid.IntRange(1, 40).Draw(t, "replicas")
	bounds := ReplicaBounds{Min: rapid.IntRange(1, from).Draw(t, "min"), Max: rapid.IntRange(from, 80).Draw(t, "max")}
	pods := PodCounts{
		WithMetrics: rapid.IntRange(0, 60).Draw(t, "measured"), WithoutMetrics: rapid.IntRange(0, 20).Draw(t, "missing"),
		Pending: rapid.IntRange(0, 20).Draw(t, "pending"),
	}
	return newest.NewAutoscaler(bounds, at(rapid.IntRange(1, 300).Draw(t, "usage")), from), pods
}

// A sync stays inside the bounds, never more than doubles, and never shrinks the
// target inside the five minutes.
func TestSyncStaysInsideItsBounds(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		a, pods := draw(t)
		next := a.Sync(pods)
		if next.CurrentReplicas < a.CurrentReplicas || next.CurrentReplicas > a.Bounds.Max ||
			next.CurrentReplicas > max(2*a.CurrentReplicas, 4) {
			t.Fatalf("%d became %d with %+v", a.CurrentReplicas, next.CurrentReplicas, pods)
		}
	})
}

// Usage within the tolerance keeps the size, whatever an update does to the pods.
func TestSizeIsStableWithinTolerance(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		a, pods := draw(t)
		a.Usage = at(rapid.IntRange(90, 110).Draw(t, "near"))
		if next := a.Sync(pods); next.CurrentReplicas != a.CurrentReplicas {
			t.Fatalf("%d became %d with %+v", a.CurrentReplicas, next.CurrentReplicas, pods)
		}
	})
}

// If a pod has no metrics, usage below the target never scales up. TestExplore shows that it can if
// all pods have metrics.
func TestMissingMetricsKeepTheDirection(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		a, pods := draw(t)
		a.Usage = at(rapid.IntRange(1, 99).Draw(t, "below"))
		pods.WithoutMetrics = max(1, pods.WithoutMetrics)
		if next := a.Sync(pods); next.CurrentReplicas > a.CurrentReplicas {
			t.Fatalf("%d became %d with %+v", a.CurrentReplicas, next.CurrentReplicas, pods)
		}
	})
}

// For any sequence of syncs during an update, the size stays within the envelope.
func TestSizesStayWithinEnvelope(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		from := rapid.IntRange(1, 12).Draw(t, "replicas")
		a := newest.NewAutoscaler(ReplicaBounds{1, rapid.IntRange(from, 20).Draw(t, "max")},
			at(rapid.IntRange(50, 200).Draw(t, "usage")), from)
		envelope := a.ExploreReachableSizes(quarter)
		for range rapid.IntRange(1, 6).Draw(t, "syncs") {
			running := rapid.IntRange(1, quarter(a.CurrentReplicas)).Draw(t, "running")
			missing, before := rapid.IntRange(0, running-1).Draw(t, "missing"), a
			a = a.Sync(PodCounts{WithMetrics: running - missing, WithoutMetrics: missing})
			if !slices.Contains(envelope.Sizes, a.CurrentReplicas) {
				t.Fatalf("%d is not in %v", a.CurrentReplicas, envelope.Sizes)
			}
			if reached, ok := before.StateAfterScalingTo(a.CurrentReplicas, running, 0); a.CurrentReplicas != before.CurrentReplicas &&
				(!ok || reached.CurrentReplicas != a.CurrentReplicas) {
				t.Fatalf("%d became %d with %d pods, which the model does not find", before.CurrentReplicas, a.CurrentReplicas, running)
			}
		}
	})
}

func TestBasis(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]struct {
		tag   string
		known bool
	}{
		"v1.29.4": {"v1.32.3", true}, "v1.33.4": {"v1.33.4", true}, "v1.34.3": {"v1.34.2", true},
		"1.35.0": {"v1.35.4", true}, "v1.36.3": {"v1.36.3", true}, "v1.37.2": {"v1.37.2", true},
		"v1.37.9": {"v1.37.2", false}, "v1.20.0": {"v1.32.3", false}, "v1.99.0": {"v1.37.2", false}, "a fork": {"v1.37.2", false},
	} {
		rules, known := RulesFor(version)
		if rules.ReleaseTag() != want.tag || known != want.known {
			t.Errorf("%s: %s, %v", version, rules.ReleaseTag(), known)
		}
		for _, rule := range slices.Sorted(maps.Keys(ruleSources)) {
			if b := rules.Basis(rule); b == "" || strings.Contains(b, ":0 ") {
				t.Errorf("%s: %s cites %q", version, rule, b)
			}
		}
		if b := rules.Basis("unheard of"); b != "" {
			t.Errorf("an unknown rule cites %q", b)
		}
	}
}
