package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestMovesOnNodesGetASuitableCluster(t *testing.T) {
	t.Parallel()
	apart := writeRollout(t, "strategy: {canary: {antiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {}}}}")
	deployment := func(script string) string { return "{name: deployment, params: {script: [" + script + "]}}" }
	for _, c := range []struct {
		cluster, scenario string
		realTime          bool
		want              string
	}{
		{"{}", deployment("evict 1"), false, `0 nodes, monitoring "", 0 shortened, shared`},
		{"{}", deployment("drain node"), false, `6 nodes, monitoring "", 0 shortened, dedicated`},
		{"{nodes: 4}", deployment("lose node 1"), false, `4 nodes, monitoring "shortened", 3 shortened, dedicated`},
		{"{}", deployment("lose zone"), true, `6 nodes, monitoring "real-time", 0 shortened, dedicated`},
		{"{}", "{name: rollout, params: {rollout: " + apart + ", script: [drain node]}}", false, "12 nodes"},
		{"{provider: kind}", deployment("drain node"), false, `3 nodes, monitoring "", 0 shortened, dedicated`},
		{"{provider: kind}", deployment("lose node"), false, "provider kind cannot lose or reclaim a node"},
		{"{provider: kind}", deployment("bad update"), false, "scripted-readiness"},
		{"{}", deployment("regain zone"), false, `put "lose zone" before it`},
		{"{}", deployment("drain node reckon-node-5, lose zone zone-c, regain zone 2"), false, "6 nodes"},
		{"{}", deployment("drain node worker"), false, "expected an index from 0 to 5, or a name from reckon-node-0 to reckon-node-5"},
		{"{}", "{name: statefulset, params: {script: [drain node 6]}}", false, "the test cluster has no such node"},
		{"{nodes: 2}", "{name: rollout, params: {script: [lose zone zone-c]}}", false, "no such zone; expected an index from 0 to 1"},
		{"{provider: kind}", deployment("drain node 2"), false, "no such node; expected an index from 0 to 1"},
	} {
		p, err := plan.New(loadParamFiles(t, drillOn(c.cluster, c.scenario)), plan.Overrides{RealTime: c.realTime}, rolloutvalidation.Validator)
		got := fmt.Sprint(err)
		if err == nil {
			cell := p.Cells[0]
			got = fmt.Sprintf("%d nodes, monitoring %q, %d shortened, %s", cell.Nodes, cell.NodeMonitoring, len(cell.ShortenedTimes()),
				map[bool]string{true: "shared", false: "dedicated"}[cell.SharesCluster])
			if strings.Contains(string(cell.Params), "RUN-NODE") {
				t.Errorf("%s: the pods bypass the scheduler", c.scenario)
			}
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s on %s: got %s, want %s", c.scenario, c.cluster, got, c.want)
		}
	}
}
