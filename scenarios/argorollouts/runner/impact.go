package runner

import (
	"fmt"
	"math"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// workloadName returns the namespace and name of the user's Rollout, or describes the built-in one.
func (p *RolloutPlan) workloadName() string {
	for _, ro := range []*rolloutspec.UserRollout{p.UserRollout, p.paramSource} {
		if ro != nil {
			return ro.Name
		}
	}
	return fmt.Sprintf("sample Rollout (%s)", plural.Count(p.Spec.Replicas, "replica"))
}

// loadInputs returns the names of the series that determine the traffic load: the replicas, each
// version's available pods, and then the routing.
func (p *RolloutPlan) loadInputs() []string {
	out := []string{SeriesReplicas}
	for _, v := range p.Versions {
		out = append(out, AvailableSeries(v))
	}
	switch {
	case p.isBlueGreen():
		return append(out, SeriesActiveVersion)
	case p.Spec.TrafficEntersStableService:
		return append(out, SeriesStableTarget)
	case p.IsBasicCanary():
		return out
	}
	return append(out, SeriesStableTarget, SeriesCanaryTarget, SeriesCanaryWeight)
}

// loadFromInputs returns the traffic load for the values of the series in loadInputs.
func (p *RolloutPlan) loadFromInputs(in []float64) trafficLoad {
	n := 1 + len(p.Versions)
	var to [3]float64
	copy(to[:], in[n:])
	l := trafficLoad{replicas: in[0], available: in[1:n], share: make([]float64, n-1)}
	l.route(&p.Spec, int(to[0])-1, int(to[1])-1, int(to[0])-1, int(to[2]))
	return l
}

// stateOf returns the values that the series in loadInputs have under load l.
func (p *RolloutPlan) stateOf(l *trafficLoad) map[string]float64 {
	out := map[string]float64{
		SeriesReplicas: l.replicas, SeriesCanaryWeight: l.weight, SeriesActiveVersion: float64(l.active + 1),
		SeriesStableTarget: float64(l.stable + 1), SeriesCanaryTarget: float64(l.canary + 1),
	}
	for i, v := range p.Versions {
		out[AvailableSeries(v)] = l.available[i]
	}
	return out
}

// impactOf returns a guard's Impact function. The impact names pod counts if the state at the peak
// is complete and explains the peak's value, and otherwise only the value.
func (p *RolloutPlan) impactOf(metric string) func(judge.Peak) judge.Impact {
	return func(peak judge.Peak) judge.Impact {
		m := guardMetrics[metric]
		var in []float64
		for _, name := range p.loadInputs() {
			value, ok := peak.State[name]
			if !ok {
				return m.impactOfValue(peak.Value)
			}
			in = append(in, value)
		}
		l := p.loadFromInputs(in)
		if m.impactOfLoad == nil || math.Abs(m.value(&l)-peak.Value) > 0.01 {
			return m.impactOfValue(peak.Value)
		}
		return m.impactOfLoad(&l)
	}
}

// valueImpact returns a function that formats a guard's value, rounded to one decimal, as an impact.
func valueImpact(verb judge.Verb, format string) func(float64) judge.Impact {
	return func(value float64) judge.Impact {
		return judge.Impact{Verb: verb, Object: fmt.Sprintf(format, math.Round(10*value)/10)}
	}
}

func shortfallImpact(pods float64) judge.Impact {
	return judge.Impact{Verb: judge.VerbCause, Object: "a shortfall of " + plural.Count(int(pods), "pod")}
}

// overloadImpact describes the traffic and the pods of the version with the highest load per pod.
func (l *trafficLoad) overloadImpact() judge.Impact {
	if l.spreadsEvenly {
		return l.trafficImpact(100, l.totalAvailable())
	}
	busiest := 0
	for i := range l.share {
		if l.loadPerPod(i) > l.loadPerPod(busiest) {
			busiest = i
		}
	}
	return l.trafficImpact(l.share[busiest], l.available[busiest])
}

func (l *trafficLoad) canaryOverloadImpact() judge.Impact {
	return l.trafficImpact(l.weight, l.available[0])
}

func (l *trafficLoad) trafficImpact(percent, pods float64) judge.Impact {
	target := l.ofReplicas(pods)
	if pods == 0 { // the overload lasts longer than the moment without any pod
		target = "too few pods (at worst " + target + ")"
	}
	return judge.Impact{Verb: judge.VerbSend, Object: fmt.Sprintf("%.0f %% of traffic to %s", percent, target)}
}

func (l *trafficLoad) missingPodsImpact() judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: l.ofReplicas(l.replicas-l.missingPods()) + " serving traffic"}
}

func (l *trafficLoad) missingPercentImpact() judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: l.ofReplicas(l.replicas-l.totalAvailable()) + " unavailable"}
}

// ofReplicas returns a phrase such as "1 of 20 pods".
func (l *trafficLoad) ofReplicas(pods float64) string {
	return fmt.Sprintf("%.0f of %s", pods, plural.Count(int(l.replicas), "pod"))
}
