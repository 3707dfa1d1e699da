package deployments

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// UpdateWindow is the part of a run that the claims cover: from the update to the quiet period.
var Drilled = series.Window{From: workload.StepUpdate, To: workload.StepQuiet}

// tableSizes are the replica counts shown in the table of pod bounds. From 4 replicas on, a default
// update makes a pod unavailable.
var tabulated = []int{1, 2, 3, 4, 10}

// Predict explores all rollouts that the model allows and simulates one of them for the report.
func (RollingUpdateScenario) Predict(in scenario.Input) (judge.Prediction, error) {
	p := in.Params.(*RollingUpdateParams)
	k := workload.NewKey(p.Deployment, in, p.versions()...)
	if in.On.Has(cluster.Kubelet) {
		k.Ending = p.Ending()
	}
	k.NoPods = p.Replicas == 0 && p.Meanwhile != MeanwhileScale
	trace, err := deployment.Play(p.Spec(), p.moves()...)
	if err != nil {
		return judge.Prediction{}, fmt.Errorf("the model does not settle: %w", err)
	}
	out := k.Prediction()
	least, most := p.fences()
	out.Definitions = append(out.Definitions, workload.ShortDefinition(least))
	if p.Meanwhile == MeanwhileRollover {
		out.Guards = k.Guards(in.Guards, most, Drilled)
	} else {
		out.Guards = k.GuardsOf(in.Guards, most, Drilled)
		out.Claims = append(out.Claims, k.Ceiling(most, Drilled))
		out.Claims = append(out.Claims, k.Floor(least, Drilled)...)
	}
	out.Claims = append(out.Claims, k.Moves(Drilled, min(1, p.Replicas)))
	out.Claims = append(out.Claims, k.PodsFollow(Drilled)...)
	if p.RevisionHistoryLimit >= len(p.versions()) { // otherwise the oldest ReplicaSets are cleaned up
		out.Claims = append(out.Claims, k.Numbered(Drilled, map[string][]int{workload.V1: {1}, workload.V2: {0, 2}, workload.V3: {0, 3}})...)
	}
	out.Claims = append(out.Claims, p.order(k)...)
	out.Claims = append(out.Claims, p.held(k)...)
	if p.Linger > 0 {
		out.Claims = append(out.Claims, k.Existing(most, p.biggest(), Drilled), k.DoneEarly(Drilled))
	}
	final := trace.Final()
	out.Claims = append(out.Claims, k.Ended(p.last(), final.Total, len(p.versions()), Drilled)...)
	out.Claims = append(out.Claims, k.Still(p.Quiet.Std()))
	if serving := p.serving(); serving.Sends(in.On) {
		k.Requests(&out, serving, p.Startup.Std(), in.Guards, Drilled)
	}
	if p.Strategy == workload.RollingUpdate {
		out.Tables = append(out.Tables, k.FenceTable(p.sizes()...))
	}
	out.Tables = append(out.Tables, k.TraceTable(trace))
	return out, nil
}

func (p *RollingUpdateParams) versions() []string {
	if p.Meanwhile == MeanwhileRollover {
		return []string{workload.V1, workload.V2, workload.V3}
	}
	return []string{workload.V1, workload.V2}
}

// moves returns the script's actions as moves for the model.
func (p *RollingUpdateParams) moves() []deployment.Move {
	switch p.Meanwhile {
	case MeanwhileScale:
		return []deployment.Move{deployment.DeployLimited(workload.V2, p.Held), deployment.ScaleTo(p.ScaleTo), deployment.Recover(workload.V2)}
	case MeanwhileRollover:
		return []deployment.Move{deployment.DeployLimited(workload.V2, p.Held), deployment.DeployAt(workload.V3)}
	}
	return []deployment.Move{deployment.DeployAt(workload.V2)}
}

// overallPodBounds returns pod bounds that hold for the whole run. If the script scales the
// Deployment, they cover both sizes, because pods that were never created do not count as lost.
func (p *RollingUpdateParams) fences() (least, most int) {
	least, most = p.Fences()
	if p.Meanwhile == MeanwhileScale {
		after := p.Deployment
		after.Replicas = p.ScaleTo
		l, m := after.Fences()
		least, most = min(least, l), max(most, m)
	}
	return least, most
}

// maxReplicas returns the largest replica count of the run.
func (p *RollingUpdateParams) biggest() int {
	if p.Meanwhile == MeanwhileScale {
		return max(p.Replicas, p.ScaleTo)
	}
	return p.Replicas
}

// orderClaims claims the sequence of ReplicaSet sizes if the model allows only one.
func (p *RollingUpdateParams) order(k workload.Key) []judge.Claim {
	if p.Meanwhile != MeanwhileNothing {
		return nil
	}
	spec := p.Spec()
	spec.Template = workload.V2
	envelope := deployment.Explore(spec, deployment.Chaos{})
	if !envelope.Enumerated || !envelope.Unique {
		return nil
	}
	return k.Sequences(envelope.Orders, Drilled)
}

// heldSizeClaims claims the exact ReplicaSet sizes while the update is held, and after proportional
// scaling.
func (p *RollingUpdateParams) held(k workload.Key) []judge.Claim {
	if p.Meanwhile == MeanwhileNothing {
		return nil
	}
	out := p.rest(k, "held", StepHold, 1)
	if p.Meanwhile == MeanwhileScale {
		out = append(out, p.rest(k, "scaled", StepScale, 2)...)
	}
	return out
}

// sizeClaimsAfter claims the ReplicaSet sizes at the end of a step, after the given number of
// moves.
func (p *RollingUpdateParams) rest(k workload.Key, id, step string, moves int) []judge.Claim {
	trace, err := deployment.Play(p.Spec(), p.moves()[:moves]...)
	if err != nil {
		return nil // unreachable: Predict has already simulated these moves
	}
	var out []judge.Claim
	for _, v := range []string{workload.V1, workload.V2} {
		size := trace.Final().Version(v).Replicas
		out = append(out, k.Final(id+"-"+v, fmt.Sprintf("%s wants this many pods when the update is %s at %d ready pods of v2", v, id, p.Held),
			workload.Wanted(v), series.Number(float64(size)), series.Window{From: step, To: step},
			deployment.RuleNewSize, deployment.RuleOld, deployment.RuleProportional))
	}
	return out
}

func (p *RollingUpdateParams) sizes() []int {
	out := append(slices.Clone(tabulated), p.Replicas)
	slices.Sort(out)
	return slices.Compact(out)
}
