package istiodcost

import (
	"errors"
	"fmt"
	"math"

	"reckon.dev/reckon/harness/judge"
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
	MemoryGuard: "memory of an istiod in MB, the program's own text included: what a limit of its pod has to leave room for",
}

// Source references for the claims.
const (
	basisLaw         = "fitted law: istiod 1.31, least squares of relative errors over the committed recordings of istiod-cost, with the interval for one more measurement"
	basisInitialPush = "pilot/pkg/xds/delta.go:310 (1.31): a proxy that connects is sent what it asks for at once"
	basisPush        = "pilot/pkg/xds/ads.go:590 (1.31): a change of configuration is pushed to every connection that it may concern, once"
	basisHeap        = "pilot/pkg/xds/delta.go:247 (1.31): of what was sent to a connection, its names stay"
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
			p.connected("connected", "Proxies connected after the ramp",
				"every proxy that comes one by one is connected", StepMeasureRampHeap),
			{ID: "services", Title: "Services known to istiod",
				Sentence: "istiod knows the services of the mesh, and next to none beside", Basis: []string{basisPush},
				Check: judge.BoundCheck{SeriesName: servicesName, Extreme: judge.ExtremumMax, Low: float64(p.services()),
					High: float64(p.services() + clusterServices), Window: series.Window{FirstStep: StepIdle, LastStep: StepFullPush}}},
			{ID: "answers", Title: "CDS responses",
				Sentence: "a proxy is sent its clusters when it connects, and once by a change that concerns all",
				Basis:    []string{basisInitialPush, basisPush}, Check: pushCountCheck{p.Connections}},
			p.connected("connected-again", "Proxies connected after the burst",
				"and every one is connected again after the first istiod was lost", StepMeasureBurstHeap),
		},
	}
	out.Guards = []judge.Guard{p.guard(limits, laws)}
	if laws == nil {
		out.Notes = []string{"Nothing is claimed of memory: too few measurements are committed for a law."}
		return out
	}
	out.Claims = append(out.Claims, p.memoryClaims(laws)...)
	out.Tables = p.tables(laws)
	out.Notes = p.notes()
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
		in := laws[q].Predict(p.load(), judge.DefaultConfidenceLevel)
		low, high := math.Floor(in.Low/mega), math.Ceil(in.High/mega)
		if q != memmodel.LiveHeap && !p.isUnconstrained() {
			low = math.Inf(-1)
		}
		return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: append(basis, basisLaw),
			Check: judge.BoundCheck{SeriesName: of, Extreme: judge.ExtremumMax, Low: low, High: high, Unit: "MB",
				Window: series.Window{FirstStep: step, LastStep: step}}}
	}
	ramp := claim("ramp", "Peak memory during the ramp",
		"proxies that come one by one take little memory beside it", memmodel.PeakRSSAfterRamp,
		peakName(first), StepConnectOneByOne)
	ramp.Check = rampCheck{ramp.Check.(judge.BoundCheck)}
	return []judge.Claim{
		claim("live-heap", "Live heap after the ramp",
			"what the heap holds follows from connections and endpoints", memmodel.LiveHeap,
			liveName(heapRamp), StepMeasureRampHeap, basisHeap),
		claim("live-heap-again", "Live heap after the burst",
			"and is the same whether they came one by one or at once", memmodel.LiveHeap,
			liveName(heapBurst), StepMeasureBurstHeap, basisHeap),
		ramp,
		claim("push", "Peak memory during a full push",
			"a push to all at once takes more, for as long as what it sends is not garbage that was collected",
			memmodel.PeakRSSAfterPush, peakName(first), StepFullPush),
		claim("burst", "Peak memory during a reconnect burst",
			"and so does the connecting of all at once", memmodel.PeakRSSAfterBurst, peakName(second), StepReconnectAllAtOnce),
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
	if laws != nil {
		worst := 0.0
		for _, q := range []memmodel.MemoryMetric{memmodel.PeakRSSAfterPush, memmodel.PeakRSSAfterBurst} {
			worst = max(worst, math.Round(laws[q].FittedBytes(p.load())/mega))
		}
		g.PredictedWorst = &worst
	}
	return g
}

func (p *Params) notes() []string {
	out := []string{"The laws of memory are of " + memmodel.MeasurementSetup +
		". Of another istiod, machine or mesh they are an extrapolation."}
	if !p.isUnconstrained() {
		out = append(out, "They are of istiods that admit all proxies at once and have no memory limit: of this one they say the most that it takes.")
	}
	return out
}

// confidence is the confidence level of the intervals shown in tables.
const confidence = 0.95

// tables returns report tables of the predicted memory for these parameters and of the regression
// coefficients.
func (p *Params) tables(laws memoryLaws) []judge.Table {
	names := memmodel.TermNames()
	terms := judge.Table{Title: "the laws, with intervals at 95 %",
		Head: append([]string{"law"}, append(names[:], "exponent", "scatter")...)}
	load := p.load()
	here := judge.Table{
		Title: fmt.Sprintf("memory for %d connections, %d endpoints of which a proxy sees %d", load.Connections,
			load.Endpoints, load.EndpointsPerProxy),
		Head: []string{"law", "expected", "one run in 20 is outside", "one in 1000"},
	}
	for _, q := range memmodel.MemoryMetrics() {
		row, l := []string{string(q)}, laws[q]
		for i := range names {
			row = append(row, interval(l.CoefficientInterval(i, confidence)))
		}
		terms.Rows = append(terms.Rows, append(row, fmt.Sprint(l.Exponent), fmt.Sprintf("%.0f %%", 100*l.RelativeStdDev)))
		often, rarely := l.Predict(load, confidence), l.Predict(load, judge.DefaultConfidenceLevel)
		here.Rows = append(here.Rows, []string{string(q), memmodel.FormatBytes(often.Value), span(often), span(rarely)})
	}
	reported := memmodel.FormatBytes(memmodel.OperatorReportedFormula().PredictedBytes(load))
	here.Rows = append(here.Rows, []string{"240 MB + 400 B x connections x endpoints", reported, "-", "-"})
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
			{Title: "Memory that is resident", Unit: "MB", Lines: lines(residentName)},
			{Title: "Proxies that are connected", Unit: "proxies",
				Lines: []judge.Line{{Series: series.ConnectedProxiesSeries, Label: "connected"}}},
			{Title: "Answers with clusters", Unit: "answers", Lines: lines(clustersName)},
		},
	}
}
