package scripted

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// DeploymentScenario runs a user-defined script on a Deployment.
type Deployment struct{ base }

func (Deployment) Name() string { return "deployment" }

func (Deployment) Summary() string {
	return "any script on any Deployment: updates that fail, roll backs and scaling, in the order that you give"
}

func (Deployment) Defaults() any {
	return &deploymentParams{workload.DefaultDeployment(10), defaultPlot(BadUpdate, "scale 15", RollBack)}
}

type deploymentParams struct {
	workload.Deployment
	Plot
}

func (p *deploymentParams) size() (int, time.Duration) {
	return p.Replicas, p.Linger.Std() + time.Duration(p.MinReadySeconds)*time.Second
}

func (p *deploymentParams) model(versions map[string]string) (model, error) {
	if err := p.Check(); err != nil {
		return nil, err
	}
	rules, _ := deployment.RulesFor(scenario.ControllerManagerVersion(versions))
	m := deploymentModel{deployment.NewMachine(p.Spec()), rules, p}
	m.Deploy(workload.V1)
	return m, nil
}

type deploymentModel struct {
	*deployment.Machine
	rules  deployment.Rules
	params *deploymentParams
}

func (deploymentModel) verbs() []string { return []string{Update, BadUpdate, RollBack, Break, Scale} }

func (d deploymentModel) do(m move, version string) error {
	switch m.verb {
	case Scale:
		d.Scale(m.n)
		return checkSize(m.n, workload.MostReplicas*3/2) // a search may scale up by half
	case Break:
		d.Limit(version, 0)
	default:
		d.Deploy(version)
	}
	return nil
}

func (d deploymentModel) settle(good []string) (out dip) {
	limit := func(version string) {
		most := d.pods(version).ready
		if slices.Contains(good, version) {
			most = deployment.All
		}
		d.Limit(version, most)
	}
	limit(d.Spec().Template)
	for _, set := range d.View().Sets {
		limit(set.Name)
	}
	d.ResetTrace()
	d.Settle(math.MaxInt16)
	trace := d.Trace()
	before := trace.Start
	for _, row := range trace.Rows {
		if row.Available < before.Available {
			out = out.or(dip{row.Available, d.rules.Basis(row.Writes[len(row.Writes)-1].Why)})
		}
		before = row
	}
	return out
}

func (d deploymentModel) pods(version string) count {
	set, _ := d.ReplicaSet(version)
	return count{set.Available, set.Pods}
}

func (d deploymentModel) floor() int {
	now := d.params.Deployment
	now.Replicas = d.Spec().Replicas
	least, _ := now.Fences()
	return least
}

func (d deploymentModel) pending() (bool, sourceref.Basis) {
	spec, rule := d.Spec(), deployment.RuleComplete
	if d.pods(spec.Template).ready != spec.Replicas || d.Trace().Final().Total != spec.Replicas {
		rule = deployment.RuleScaledDown
		if slices.ContainsFunc(d.View().Sets, func(s deployment.ReplicaSet) bool { return s.Replicas > 0 && s.Desired != spec.Replicas }) {
			rule = deployment.RuleScalingEvent
		}
	}
	return rule != deployment.RuleComplete, d.rules.Basis(rule)
}

func (d deploymentModel) form() string {
	out := fmt.Sprintln(d.Spec().Replicas)
	for _, s := range d.View().Sets {
		if s.Replicas > 0 {
			out += fmt.Sprintln(s.Name, s.Replicas, s.Available, s.Desired, s.Max)
		}
	}
	return out
}

func (deploymentModel) more() []move { return nil }

func (d deploymentModel) key(in scenario.Input, c *course, all series.Window) judge.Prediction {
	k := workload.NewKey(d.params.Deployment, in, c.versions...)
	out := k.Prediction()
	out.Claims = append(out.Claims, k.Moves(all, 0))
	return out
}

func (p *deploymentParams) actor(st *driver.Stage) actor {
	kept := p.Deployment
	// Keep all old ReplicaSets, as the model does. The scenario "revisions" tests their cleanup.
	kept.RevisionHistoryLimit = max(kept.RevisionHistoryLimit, len(p.Script))
	return deploymentActor{&workload.Script{Deployment: kept, Stage: st}}
}

type deploymentActor struct{ *workload.Script }

func (a deploymentActor) do(ctx context.Context, l leg) error {
	if l.verb == Scale {
		return a.Scale(ctx, l.n)
	}
	return a.Apply(ctx, l.template)
}
