package testplan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

const (
	nodesParam = "nodes"
	// defaultNodes applies if the settings have no number, and the steady state needs no more.
	defaultNodes = 3
	// versionsAtOnce is how many versions of a workload a run can have at full size.
	versionsAtOnce = 3
)

// placePods makes the scheduler place the pods of a release if they have placement constraints. Without a
// number of nodes in the settings, only an update that is expected to be harmless tests whether they fit.
// The other runs get enough nodes, so that an assumption does not hide the harm that they look for.
func (w *testedWorkload) placePods(t *draftRun, replicas int, testsFit bool) {
	p, isPlaced := userobjects.Collect(w.manifests, w.Object).Placement(replicas)
	if !isPlaced {
		return
	}
	nodes := versionsAtOnce * p.MinNodes
	if testsFit && !slices.ContainsFunc(t.Findings, isError) {
		nodes = max(defaultNodes, p.MinNodes)
	}
	t.run.params[nodesParam] = strconv.Itoa(cmp.Or(w.Assumptions.Nodes, nodes))
	if p.NeedsFreeZones {
		t.Premises = append(t.Premises, scorecard.Premise{Guards: []string{outcome.GuardStuck},
			Text: fmt.Sprintf("This assumes that the nodes are in %d zones.", cluster.Zones)})
	} else if p.NeedsFreeNodes && w.Assumptions.Nodes == 0 {
		t.Premises = append(t.Premises, scorecard.Premise{Guards: []string{outcome.GuardStuck},
			Text: fmt.Sprintf("This assumes %d nodes, and that none is added. State your number under assume: nodes in .reckon.yaml.", nodes)})
	}
}
