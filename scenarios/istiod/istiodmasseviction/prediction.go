package istiodmasseviction

import (
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// Predict plays the model with nominal start times; its claims play it with the
// recorded ones.
func (MassEvictionScenario) Predict(in scenario.Input) (judge.Prediction, error) {
	p := in.Params.(*MassEvictionParams)
	n, err := p.Nominal(p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	k := connections.NewKey(p.Fleet, in)
	typical, longest := n.OutageTexts()
	out := k.Prediction(in.Guards, n)
	out.Claims = k.Steady()
	out.Claims = append(out.Claims,
		k.Spread(StepEvict, n.SpreadText(), connmodel.RulePlateau, connmodel.RuleWave),
		k.Reconnects(StepEvict, n.RateText(p.Lifetime().Shortest()), connmodel.RuleEcho, connmodel.RuleDeadTime),
		k.Even(StepEvict, n.EvenText(), connmodel.RuleHardEnd),
	)
	out.Claims = append(out.Claims, k.Outages(typical, longest)...)
	out.Claims = append(out.Claims, k.Back(n))
	if p.How == HowEvict && in.On.Has(cluster.Kubelet) {
		p.budget(&out)
	}
	out.Tables = append([]judge.Table{p.laws(), n.Table("the fleet after the eviction")}, p.incident()...)
	return out, nil
}

// laws are the numbers of the closed forms, for people.
func (p *MassEvictionParams) laws() judge.Table {
	loss := connmodel.MassLoss{
		Connections: p.Connections, Replicas: p.Replicas, Lost: p.Evict, Back: p.Evict,
		ReadyAfter: p.ReplacedAfter.Std() + connections.Start, Lifetime: p.Lifetime(),
	}
	dead, _ := loss.DeadTime()
	over, _ := loss.Over()
	admitted := "nobody is left to ask"
	if d, ok := loss.Admission(p.Limit()); ok {
		admitted = connections.Seconds(d)
	}
	rate, chance := connections.EquilibriumRows(loss.Fleet(), "")
	return connections.Laws(
		rate, chance,
		[2]string{"orphans", fmt.Sprintf("%.0f of %d", loss.Orphans(), p.Connections)},
		[2]string{fmt.Sprintf("until they are admitted, at %.3g a second and replica, back-off aside", p.Limit()), admitted},
		[2]string{"CoV when the replacements are Ready, if all orphans have landed before", fmt.Sprintf("%.0f %%", 100*loss.Peak())},
		[2]string{"replicas that carry the load then", fmt.Sprintf("%.1f of %d", connmodel.EffectiveReplicas(loss.Fleet().Replicas, loss.Peak()), loss.Fleet().Replicas)},
		[2]string{"nothing moves an orphan for", connections.Seconds(dead)},
		[2]string{"every orphan has moved after", connections.Seconds(over)},
		[2]string{"the echo, from the one to the other", fmt.Sprintf("%.1f 1/s", loss.WaveRate())},
	)
}
