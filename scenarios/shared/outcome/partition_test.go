package outcome

import (
	"strings"
	"testing"
)

func TestPartitionWatch(t *testing.T) {
	t.Parallel()
	// A state is a partition, and the version of each ordinal from 0, where "-" is no pod.
	type state struct {
		partition int
		pods      string
	}
	for name, tc := range map[string]struct {
		first  int
		states []state
		want   string
	}{
		"a staged update":       {0, []state{{2, "v1 v1 v1"}, {2, "v1 v1 v2"}, {0, "v1 v1 v2"}, {0, "v2 v2 v2"}}, ""},
		"a pod is replaced":     {0, []state{{2, "v1 v1 v2"}, {2, "- v1 v2"}, {2, "v1 v1 v2"}}, ""},
		"a first pod":           {0, []state{{4, "v1"}, {4, "v1 v1"}}, ""},
		"updated while absent":  {0, []state{{2, "v1 v1"}, {2, "v1"}, {0, "v2"}, {2, "v2"}, {2, "v2 v2"}}, ""},
		"raised during restart": {0, []state{{0, "v1 v1"}, {0, "v1 -"}, {2, "v1 -"}, {2, "v1 v2"}}, ""},
		"to zero and back": {0, []state{{2, "v1 v1 v2"}, {2, ""}, {2, "v2 v2"}},
			"2 pods (ordinals 0, 1) from v1 to v2, although the partition is 2"},
		"a downgrade": {0, []state{{1, "v1 v2"}, {2, "v1 v2"}, {2, "v1 -"}, {2, "v1 v1"}},
			"1 pod (ordinal 1) from v2 to v1, although the partition is 2"},
		"ordinals from 2": {2, []state{{1, "- - v1 v1"}, {1, "- - v2 v2"}}, "1 pod (ordinal 2) from v1 to v2, although the partition is 1"},
	} {
		var watch PartitionWatch
		for _, s := range tc.states {
			versions := map[int]string{}
			for ordinal, version := range strings.Fields(s.pods) {
				if version != "-" {
					versions[ordinal] = version
				}
			}
			watch.Observe(tc.first, s.partition, versions)
		}
		if got := partitionFinding(watch.Breaches).impact; got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
