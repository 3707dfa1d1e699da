package istiodthrottle

import (
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// ModelName is the name of the model in reports.
const ModelName = "CPU limits"

// ThrottledGuard is the ID of the guard on the percentage of throttled CFS periods.
const ThrottledGuard = "throttling"

const guardSentence = "percentage of istiod's CFS periods that are throttled, measured each second"

// defaultThrottledLimit is the threshold of the Kubernetes mixin's CPUThrottlingHigh alert, in
// percent.
const defaultThrottledLimit = 25

// predict returns the expected effects of the CPU limit on istiod. Throttling depends on actual CPU
// use, so the claims check that the two are consistent.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := claimBuilder{params: p, pods: in.Capabilities.Has(cluster.CapabilityKubelet)}
	push := series.Window{FirstStep: StepPush, LastStep: StepPush}
	return judge.Prediction{
		Workload: fmt.Sprintf("istiod (CPU limit %s, %d proxies)", p.CPULimit, p.Connections),
		Event:    fmt.Sprintf("a configuration push every %s", p.PushInterval),
		Model:    ModelName,
		Notes: []string{
			"istiod does not export its PushThrottle. Reckon checks the rate at which it admits proxies, which has the same formula.",
		},
		SeriesDefinitions:  append(definitions(), series.MeshDefinitions()...),
		ComputeExtraSeries: computed,
		Claims:             k.claims(),
		Guards: []judge.Guard{{
			ID: ThrottledGuard, Title: "CPU throttling", Unit: "%", Sentence: guardSentence, Series: throttledShare,
			Impact: func(peak judge.Peak) judge.Impact {
				return judge.Impact{Verb: judge.VerbCause, Object: fmt.Sprintf("CPU throttling in up to %.0f %% of CFS periods", peak.Value)}
			},
			Limit: judge.GuardLimit(in.Guards, ThrottledGuard, defaultThrottledLimit), Window: push,
		}},
		Chart:  chart(),
		Tables: p.tables(),
	}, nil
}

func (k claimBuilder) claims() []judge.Claim {
	claim := func(id, title, unit, sentence string, basis []string, predicted string, want float64,
		eval func(set *series.Set, in series.Interval) (judge.Finding, error), w series.Window, of ...string) judge.Claim {
		return judge.Claim{ID: id, Title: title, Unit: unit, Sentence: sentence, Basis: basis,
			Check: judge.Custom{Text: predicted, Values: judge.FloatValues(want), Reads: of,
				Window: w, IncompleteReason: judge.WindowNotReached(w).Reason, Judge: eval}}
	}
	step := func(name string) series.Window { return series.Window{FirstStep: name, LastStep: name} }
	all := []string{cpuUse, cpuPeriods, cpuThrottled, cpuLost, cpus}
	procsBasis := cpumodel.ChartGOMAXPROCSSourceRefs()
	if k.params.GOMAXPROCSSource == GOMAXPROCSFromRuntime {
		procsBasis = cpumodel.GoRuntimeSourceRefs()
	}
	return []judge.Claim{
		claim("gomaxprocs", "GOMAXPROCS", "threads",
			"istiod's GOMAXPROCS has the value that follows from its CPU limit", procsBasis,
			k.procsText(), float64(k.params.procs(maxCPUs)), k.checkProcs, step(StepPush), procs, cpus),
		claim("admissions", "Connection admission rate", "connections",
			"istiod admits new proxies at the rate that follows from its GOMAXPROCS", cpumodel.PushThrottleSourceRefs(),
			k.admissionsText(), k.params.admissionRate(),
			k.checkAdmissions, step(connections.StepConnectProxies), series.ConnectedProxiesSeries),
		claim("in-force", "CPU limit enforcement", "periods",
			"the kernel enforces istiod's CPU limit in CFS periods of 100 ms, and counts those in which istiod is active",
			cpumodel.CFSPeriodSourceRefs(), "at least 1, at most 10 per second", 10,
			k.onCPUSamples(k.checkEnforced), step(StepPush), all...),
		claim("capped", "Peak CPU use", "cores",
			"istiod's CPU use stays within its limit in every second", cpumodel.CFSPeriodSourceRefs(),
			k.cappedText(), k.params.CPULimit.Cores(),
			k.onCPUSamples(k.checkCapped), series.Window{FirstStep: StepQuietPeriod, LastStep: StepPush},
			all...),
		claim("throttled", "Throttled CFS periods", "periods",
			"the number of throttled CFS periods is consistent with istiod's CPU use and throttled time",
			cpumodel.CFSSliceSourceRefs(), k.throttledText(), k.params.CPULimit.QuotaPerPeriod().Seconds(),
			k.onCPUSamples(k.checkThrottled), step(StepPush), append(all, k.measured()...)...),
	}
}

func (k claimBuilder) procsText() string {
	if k.params.GOMAXPROCSSource == GOMAXPROCSFromRuntime {
		return fmt.Sprintf("%d, or the machine's CPU count if that is lower", k.params.procs(maxCPUs))
	}
	return fmt.Sprintf("%d", k.params.procs(maxCPUs))
}

func (k claimBuilder) cappedText() string {
	return fmt.Sprintf("at most %.3g cores, plus accounting tolerance", k.params.CPULimit.Cores())
}

func (k claimBuilder) throttledText() string {
	return fmt.Sprintf("each throttled period uses %s, minus up to 5 ms per other CPU", k.params.CPULimit.QuotaPerPeriod())
}

func chart() judge.Chart {
	return judge.Chart{
		Window: series.Window{FirstStep: StepQuietPeriod, LastStep: StepPush},
		Panels: []judge.Panel{
			{Title: "CPU use of istiod", Unit: "cores, averaged over 1 s", Lines: []judge.Line{{Series: useRate, Label: "used"}}},
			{Title: "Throttled CFS periods", Unit: "% of active periods",
				Lines: []judge.Line{{Series: throttledShare, Label: "throttled"}}},
			{Title: "Connected proxies", Unit: "proxies", Lines: []judge.Line{{Series: series.ConnectedProxiesSeries,
				Label: "connected"}}},
		},
	}
}
