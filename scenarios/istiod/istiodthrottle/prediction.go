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

const guardSentence = "periods of istiod's limit that are throttled, in percent of those that the kernel counts in a second"

// defaultThrottledLimit is the threshold of the Kubernetes mixin's CPUThrottlingHigh alert, in
// percent.
const defaultThrottledLimit = 25

// predict returns the expected effects of the CPU limit on istiod. Throttling depends on actual CPU
// use, so the claims check that the two are consistent.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := claimBuilder{params: p, pods: in.Capabilities.Has(cluster.CapabilityKubelet)}
	push := series.Window{FirstStep: StepPush, LastStep: StepPush}
	return judge.Prediction{
		Model: ModelName,
		Notes: []string{
			"istiod tells nobody its PushThrottle: it follows from GOMAXPROCS by the formula of its request limit, which shows in how fast it admits proxies.",
		},
		SeriesDefinitions:  append(definitions(), series.MeshDefinitions()...),
		ComputeExtraSeries: computed,
		Claims:             k.claims(),
		Guards: []judge.Guard{{
			ID: ThrottledGuard, Sentence: guardSentence, Series: throttledShare,
			Limit: judge.GuardLimit(in.Guards, ThrottledGuard, defaultThrottledLimit), Window: push,
		}},
		Chart:  chart(),
		Tables: p.tables(),
	}, nil
}

func (k claimBuilder) claims() []judge.Claim {
	claim := func(id, sentence string, basis []string, predicted string, want float64,
		eval func(set *series.Set, in series.Interval) (judge.Finding, error), w series.Window, of ...string) judge.Claim {
		return judge.Claim{ID: id, Sentence: sentence, Basis: basis,
			Check: windowCheck{predicted: predicted, want: want, window: w, of: of, eval: eval}}
	}
	step := func(name string) series.Window { return series.Window{FirstStep: name, LastStep: name} }
	all := []string{cpuUse, cpuPeriods, cpuThrottled, cpuLost, cpus}
	procsBasis := cpumodel.ChartGOMAXPROCSSourceRefs()
	if k.params.GOMAXPROCSSource == GOMAXPROCSFromRuntime {
		procsBasis = cpumodel.GoRuntimeSourceRefs()
	}
	return []judge.Claim{
		claim("gomaxprocs", "istiod runs Go code on as many CPUs at a time as its limit makes of it", procsBasis,
			k.procsText(), float64(k.params.procs(maxCPUs)), k.checkProcs, step(StepPush), procs, cpus),
		claim("admissions", "and admits new streams at the rate that follows", cpumodel.PushThrottleSourceRefs(),
			k.admissionsText(), k.params.admissionRate(),
			k.checkAdmissions, step(connections.StepConnectProxies), series.ConnectedProxiesSeries),
		claim("in-force", "the kernel enforces the limit in periods of 100 ms, and counts those in which istiod asks for time",
			cpumodel.CFSPeriodSourceRefs(), "some, and 10 a second at most", 10,
			k.onCPUSamples(k.checkEnforced), step(StepPush), all...),
		claim("capped", "in no second istiod uses more than the limit lets pass", cpumodel.CFSPeriodSourceRefs(),
			k.cappedText(), k.params.CPULimit.Cores(),
			k.onCPUSamples(k.checkCapped), series.Window{FirstStep: StepQuietPeriod, LastStep: StepPush},
			all...),
		claim("throttled", "as many periods are throttled as the CPU time that was used, and the time that was lost, allow for",
			cpumodel.CFSSliceSourceRefs(), k.throttledText(), k.params.CPULimit.QuotaPerPeriod().Seconds(),
			k.onCPUSamples(k.checkThrottled), step(StepPush), append(all, k.measured()...)...),
	}
}

func (k claimBuilder) procsText() string {
	if k.params.GOMAXPROCSSource == GOMAXPROCSFromRuntime {
		return fmt.Sprintf("%d, or the machine's CPUs if those are fewer", k.params.procs(maxCPUs))
	}
	return fmt.Sprintf("%d", k.params.procs(maxCPUs))
}

func (k claimBuilder) cappedText() string {
	return fmt.Sprintf("%.3g cores, and what a period more and CPUs' slices add", k.params.CPULimit.Cores())
}

func (k claimBuilder) throttledText() string {
	return fmt.Sprintf("each uses %s, less 5 ms for every other CPU", k.params.CPULimit.QuotaPerPeriod())
}

func chart() judge.Chart {
	return judge.Chart{
		Window: series.Window{FirstStep: StepQuietPeriod, LastStep: StepPush},
		Panels: []judge.Panel{
			{Title: "CPU that istiod uses", Unit: "cores, in a second", Lines: []judge.Line{{Series: useRate, Label: "used"}}},
			{Title: "Periods that are throttled", Unit: "% of those counted in a second",
				Lines: []judge.Line{{Series: throttledShare, Label: "throttled"}}},
			{Title: "Proxies connected", Unit: "proxies", Lines: []judge.Line{{Series: series.ConnectedProxiesSeries, Label: "connected"}}},
		},
	}
}
