package istiodcost

import (
	"errors"
	"fmt"
	"math"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/model/istiod/memmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
)

// ModelName is the name of the model in reports.
const ModelName = "memory laws"

// MemoryGuard is the ID of the guard on any replica's resident memory, in MB.
const MemoryGuard = "memory"

// defaultMemoryLimit is the chart's memory request for istiod, 2048Mi
// (manifests/charts/istio-control/istio-discovery/values.yaml, 1.31). The chart sets no limit.
const defaultMemoryLimit = 2048 << 20 / mega

// guardDescriptions holds the description of each guard by ID.
var guardDescriptions = map[string]string{
	MemoryGuard: "resident memory of an istiod replica in MB, including its binary; the pod's memory limit must be higher",
}

// Source references for the claims.
const (
	basisLaw         = "regression over the committed istiod-cost recordings (istiod 1.31), with the prediction interval for one new run"
	basisInitialPush = "pilot/pkg/xds/delta.go:310 (1.31): istiod answers a new proxy's requests immediately"
	basisPush        = "pilot/pkg/xds/ads.go:590 (1.31): istiod pushes a configuration change once to each affected proxy"
	basisHeap        = "pilot/pkg/xds/delta.go:247 (1.31): istiod keeps only the names of the resources that it sent to a proxy"
)

// buildPrediction returns the expected connection and push counts, and the memory use that the
// regressions over earlier measurements predict.
func (p *Params) buildPrediction(in scenario.PredictionInput) (judge.Prediction, error) {
	laws, err := committedLaws()
	if err != nil && !errors.Is(err, memmodel.ErrTooFewMeasurements) {
		return judge.Prediction{}, err
	}
	return p.predict(in.Guards, laws), nil
}

// memoryLaws holds the fitted formula for each memory quantity. It is nil if there are too few
// measurements.
type memoryLaws map[memmodel.MemoryMetric]memmodel.Regression

// predict builds the prediction. It includes memory claims only if laws holds fitted regressions.
func (p *Params) predict(limits map[string]float64, laws memoryLaws) judge.Prediction {
	out := judge.Prediction{
		Workload: fmt.Sprintf("istiod (%d proxies, %d endpoints)", p.Connections, p.Endpoints),
		Event:    "a full push followed by a reconnect burst",
		Model:    ModelName, SeriesDefinitions: definitions(), Chart: chart(),
		Claims: []judge.Claim{
			p.connected("connected", "Proxies connected after gradual startup",
				"all proxies are connected after connecting one by one", StepMeasureRampHeap),
			{ID: "services", Title: "Services known to istiod",
				Sentence: "istiod knows the Services that the scenario created, plus at most 3 of the cluster's own",
				Basis:    []string{basisPush},
				Check: judge.BoundCheck{SeriesName: servicesName, Extreme: judge.ExtremumMax, Low: float64(p.services()),
					High: float64(p.services() + clusterServices), Window: series.Window{FirstStep: StepIdle, LastStep: StepFullPush}}},
			{ID: "answers", Title: "CDS responses",
				Sentence: "each proxy gets one CDS response when it connects, and one for each full push",
				Basis:    []string{basisInitialPush, basisPush}, Check: pushCountCheck{p.Connections}.check()},
			p.connected("connected-again", "Proxies connected after a mass reconnect",
				"all proxies reconnect to the second istiod replica after the first is killed", StepMeasureBurstHeap),
		},
	}
	out.Guards = []judge.Guard{p.guard(limits, laws)}
	if laws == nil {
		out.Notes = []string{"Memory is not predicted, because there are too few stored measurements to fit a formula."}
		return out
	}
	out.Claims = append(out.Claims, p.memoryClaims(laws)...)
	out.Tables = p.tables(laws)
	out.Notes = p.notes()
	if g := out.Guards[0]; g.PredictedWorst == nil {
		peak := p.peakMemory(laws)
		out.Notes = append(out.Notes, fmt.Sprintf("The peak memory is expected to be %.0f MB but may reach %.0f MB, "+
			"so only a run can check the limit of %.0f MB.", peak.Value, peak.High, g.Limit))
	}
	return out
}

// clusterServices is the maximum number of Services in an empty cluster.
const clusterServices = 3

func (p *Params) connected(id, title, sentence, step string) judge.Claim {
	n := float64(p.Connections)
	return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: []string{basisInitialPush},
		Check: judge.BoundCheck{SeriesName: series.ConnectedProxiesSeries, Extreme: judge.ExtremumMin, Low: n, High: n, Unit: "proxies",
			Window: series.Window{FirstStep: step, LastStep: step}}}
}

// committedLaws fits the memory regressions to the measurements committed to the repository.
func committedLaws() (memoryLaws, error) {
	all, err := memmodel.Measurements()
	if err != nil {
		return nil, err
	}
	return fitLaws(all)
}

func fitLaws(all []memmodel.Measurement) (memoryLaws, error) {
	out := memoryLaws{}
	for _, q := range memmodel.MemoryMetrics() {
		l, err := memmodel.FitMemoryMetric(q, all)
		if err != nil {
			return nil, err
		}
		out[q] = l
	}
	return out, nil
}

// memoryClaims compares measured memory with the regressions' prediction intervals. If istiod has a
// request limit or a memory limit, peaks have only an upper bound.
func (p *Params) memoryClaims(laws memoryLaws) []judge.Claim {
	claim := func(id, title, sentence string, q memmodel.MemoryMetric, of, step string, basis ...string) judge.Claim {
		in := laws[q].Predict(p.load(), trafficcheck.DefaultConfidenceLevel)
		low, high := math.Floor(in.Low/mega), math.Ceil(in.High/mega)
		if q != memmodel.LiveHeap && !p.isUnconstrained() {
			low = math.Inf(-1)
		}
		return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: append(basis, basisLaw),
			Check: judge.BoundCheck{SeriesName: of, Extreme: judge.ExtremumMax, Low: low, High: high, Unit: "MB",
				Window: series.Window{FirstStep: step, LastStep: step}}}
	}
	ramp := claim("ramp", "Peak memory while proxies connect gradually",
		"istiod's peak memory is in the predicted range while proxies connect one by one", memmodel.PeakRSSAfterRamp,
		peakName(first), StepConnectOneByOne)
	ramp.Check = rampCheck{ramp.Check.(judge.BoundCheck)}
	return []judge.Claim{
		claim("live-heap", "Live heap after proxies connect gradually",
			"istiod's live heap is in the predicted range for this number of connections and endpoints", memmodel.LiveHeap,
			liveName(heapRamp), StepMeasureRampHeap, basisHeap),
		claim("live-heap-again", "Live heap after a mass reconnect",
			"istiod's live heap is the same whether proxies connect one by one or all at once", memmodel.LiveHeap,
			liveName(heapBurst), StepMeasureBurstHeap, basisHeap),
		ramp,
		claim("push", "Peak memory during a full push",
			"istiod's peak memory is in the predicted range during a full push to all proxies",
			memmodel.PeakRSSAfterPush, peakName(first), StepFullPush),
		claim("burst", "Peak memory during a reconnect burst",
			"istiod's peak memory is in the predicted range when all proxies connect at once",
			memmodel.PeakRSSAfterBurst, peakName(second), StepReconnectAllAtOnce),
	}
}

// rampCheck checks the peak memory while proxies connect one by one. A failure is inconclusive if
// the machine was slow, because the proxies then connect in bursts.
type rampCheck struct{ judge.BoundCheck }

func (c rampCheck) Eval(set *series.Set) (judge.Finding, error) {
	f, err := c.BoundCheck.Eval(set)
	in, _ := set.ResolveWindow(c.Window)
	return judge.InconclusiveIfHostSlow(f, set, in), err
}

func (p *Params) guard(limits map[string]float64, laws memoryLaws) judge.Guard {
	usual := defaultMemoryLimit
	if p.MemoryLimitMiB > 0 {
		usual = float64(p.MemoryLimitMiB) * (1 << 20) / mega
	}
	g := judge.Guard{
		ID: MemoryGuard, Title: "Memory of one replica", Sentence: guardDescriptions[MemoryGuard], Series: memoryName,
		Impact: func(peak judge.Peak) judge.Impact {
			return judge.Impact{Verb: judge.VerbRaise, Object: fmt.Sprintf("a replica's memory to %.0f MB", peak.Value)}
		},
		Limit:  judge.GuardLimit(limits, MemoryGuard, usual),
		Window: series.Window{FirstStep: StepStartIstiod, LastStep: StepMeasureBurstHeap},
	}
	if laws == nil {
		return g
	}
	// Runs have needed 60 % more than the fitted value, so that value alone does not show that a limit is safe.
	if peak := p.peakMemory(laws); peak.Value > g.Limit || peak.High <= g.Limit {
		g.PredictedWorst = &peak.Value
	}
	return g
}

// peakMemory returns the expected peak memory of a run and its upper bound, in MB.
func (p *Params) peakMemory(laws memoryLaws) (peak memmodel.Interval) {
	for _, q := range []memmodel.MemoryMetric{memmodel.PeakRSSAfterPush, memmodel.PeakRSSAfterBurst} {
		in := laws[q].Predict(p.load(), trafficcheck.DefaultConfidenceLevel)
		peak.Value, peak.High = max(peak.Value, math.Round(in.Value/mega)), max(peak.High, math.Ceil(in.High/mega))
	}
	return peak
}

func (p *Params) notes() []string {
	out := []string{"The memory formulas were fitted to " + memmodel.MeasurementSetup +
		". For other versions, machines or meshes they are an extrapolation."}
	if !p.isUnconstrained() {
		out = append(out,
			"The memory prediction is based on istiod without a request rate limit or memory limit. "+
				"This run sets such a limit, so the real peaks may be lower.")
	}
	return out
}

// confidence is the confidence level of the intervals shown in tables.
const confidence = 0.95

// tables returns report tables of the predicted memory for these parameters and of the regression
// coefficients.
func (p *Params) tables(laws memoryLaws) []judge.Table {
	names := memmodel.TermNames()
	terms := judge.Table{Title: "Coefficients of the memory formulas, with 95 % confidence intervals",
		Head: append([]string{"memory"}, append(names[:], "exponent", "relative error")...)}
	load := p.load()
	here := judge.Table{
		Title: fmt.Sprintf("Predicted memory for %d connections and %d endpoints (%d visible to each proxy)", load.Connections,
			load.Endpoints, load.EndpointsPerProxy),
		Head: []string{"memory", "expected", "95 % of runs", "99.9 % of runs"},
	}
	for _, q := range memmodel.MemoryMetrics() {
		row, l := []string{string(q)}, laws[q]
		for i := range names {
			row = append(row, interval(l.CoefficientInterval(i, confidence)))
		}
		terms.Rows = append(terms.Rows, append(row, fmt.Sprint(l.Exponent), fmt.Sprintf("%.0f %%", 100*l.RelativeStdDev)))
		often, rarely := l.Predict(load, confidence), l.Predict(load, trafficcheck.DefaultConfidenceLevel)
		here.Rows = append(here.Rows, []string{string(q), memmodel.FormatBytes(often.Value), span(often), span(rarely)})
	}
	reported := memmodel.FormatBytes(memmodel.OperatorReportedFormula().PredictedBytes(load))
	here.Rows = append(here.Rows, []string{"rule of thumb: 240 MB + 400 B x connections x endpoints", reported, "-", "-"})
	return []judge.Table{here, terms}
}

func interval(i memmodel.Interval) string {
	return fmt.Sprintf("%s (%s)", memmodel.FormatBytes(i.Value), span(i))
}

func span(i memmodel.Interval) string {
	return memmodel.FormatBytes(i.Low) + " to " + memmodel.FormatBytes(i.High)
}

func chart() judge.Chart {
	lines := func(name func(string) string) []judge.Line {
		return []judge.Line{{Series: name(first), Label: first}, {Series: name(second), Label: second}}
	}
	return judge.Chart{
		Window: series.Window{FirstStep: StepStartIstiod, LastStep: StepMeasureBurstHeap},
		Panels: []judge.Panel{
			{Title: "Resident memory", Unit: "MB", Lines: lines(residentName)},
			{Title: "Connected proxies", Unit: "proxies",
				Lines: []judge.Line{{Series: series.ConnectedProxiesSeries, Label: "connected"}}},
			{Title: "CDS responses sent", Unit: "responses", Lines: lines(clustersName)},
		},
	}
}
