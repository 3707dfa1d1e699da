package istiodautoscaled

import (
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// unused counts the replicas that came and went without a connection. Connections choose a
// replica only when one ends for its age, each Ready one with the same chance: so the
// number that one gets while it is there is Poisson's.
type unused struct {
	fleet connections.Fleet
	// nominal are the chances of each replica before anything is measured.
	nominal []float64
}

// surprise is how rarely the model does what is called off it.
const surprise = 0.001

func (u unused) Predicted() string {
	sum := 0.0
	for _, chance := range u.nominal {
		sum += chance
	}
	return fmt.Sprintf("%.1f of %d on average", sum, len(u.nominal))
}

func (unused) Series() []string { return nil }

// chance of each replica that the storm brings to get no connection, at nominal times.
func (p *AutoscaledParams) chance() []float64 {
	there := p.lasts() - autoscaling.SyncPeriod/2 - connections.Start
	return slices.Repeat([]float64{none(p.Fleet, there, p.most())}, p.most()-p.Replicas)
}

// none is the chance to get no connection in a time with so many replicas.
func none(f connections.Fleet, there time.Duration, replicas int) float64 {
	rate := float64(f.Connections) / f.Lifetime().Mean().Seconds()
	return math.Exp(-rate * there.Seconds() / float64(replicas))
}

// Eval looks at replicas that became Ready after the storm began and left before the end.
func (u unused) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: StepStorm, To: connections.StepWatch})
	if !ok {
		return judge.Untold("the script did not reach the end of %q", connections.StepWatch), nil
	}
	if set.Fleet == nil {
		return judge.Untold("no connection was recorded"), nil
	}
	landed := map[string]int{}
	for i := range set.Fleet.Connections {
		landed[set.Fleet.Connections[i].Replica]++
	}
	var chances []float64
	empty, total := 0, 0
	for _, r := range set.Fleet.Replicas {
		n := len(r.Ready)
		if n == 0 || r.Ready[0].From <= in.From || r.Ready[n-1].To >= in.To {
			continue
		}
		chances = append(chances, u.none(set.Fleet, r.Ready[0].From, r.Ready[n-1].To))
		if total += landed[r.Name]; landed[r.Name] == 0 {
			empty++
		}
	}
	if len(chances) == 0 {
		return judge.Untold("no replica came and went"), nil
	}
	f := judge.Finding{Status: judge.Held, Samples: len(chances), Observed: fmt.Sprintf("%d of %d, which had %d connections together", empty, len(chances), total)}
	if least, most := likely(chances); empty < least || empty > most {
		f.Status, f.Why = judge.Broken, fmt.Sprintf("%d of %d never had a connection, and the model has %d to %d (in all but %.1f %% of its runs)", empty, len(chances), least, most, 100*surprise)
	}
	return f, nil
}

// none is the chance to get no connection between two times, with the replicas that were
// Ready then.
func (u unused) none(fleet *series.Fleet, from, to time.Duration) float64 {
	const step = 100 * time.Millisecond
	chance := 1.0
	for t := from; t < to; t += step {
		ready := 0
		for _, r := range fleet.Replicas {
			if slices.ContainsFunc(r.Ready, func(in series.Interval) bool { return in.From <= t && t < in.To }) {
				ready++
			}
		}
		chance *= none(u.fleet, min(step, to-t), max(ready, 1))
	}
	return chance
}

// likely are the least and the most of independent events with such chances that happen at
// once, but for what is a surprise.
func likely(chances []float64) (least, most int) {
	exactly := []float64{1} // so many happen
	for _, chance := range chances {
		next := make([]float64, len(exactly)+1)
		for n, p := range exactly {
			next[n] += p * (1 - chance)
			next[n+1] += p * chance
		}
		exactly = next
	}
	below, above := 0.0, 0.0
	for below+exactly[least] < surprise/2 {
		below += exactly[least]
		least++
	}
	for most = len(exactly) - 1; above+exactly[most] < surprise/2; most-- {
		above += exactly[most]
	}
	return least, most
}
