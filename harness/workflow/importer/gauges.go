package importer

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/imported"
)

// maxTimeSpan limits the imported time range, because the model simulates every connection in it.
const maxTimeSpan = 24 * time.Hour

// readGauges derives istiod's replicas and their connection imbalance over time.
func readGauges(files []File, opts Options) (parsedInput, error) {
	all, notes := table{}, []string(nil)
	for _, f := range files {
		t, more, err := readConnectionTable(f)
		if err != nil {
			return parsedInput{}, err
		}
		notes = append(notes, more...)
		for at, row := range t {
			maps.Copy(row, all[at])
			all[at] = row
		}
	}
	suspects, err := all.checkAggregates()
	if err != nil {
		return parsedInput{}, fmt.Errorf("%s: %w", names(files), err)
	}
	times, pods := all.completeTimes()
	switch {
	case pods == 1:
		return parsedInput{},
			fmt.Errorf("%s has only one series, expected one per pod; in Grafana, export with \"Series joined by time\"",
				names(files))
	case len(times) < 2:
		return parsedInput{},
			fmt.Errorf("%s has fewer than two samples with connections; export sum by (pod) (pilot_xds) over a time range",
				names(files))
	case time.UnixMilli(times[len(times)-1]).Sub(time.UnixMilli(times[0])) > maxTimeSpan:
		return parsedInput{}, fmt.Errorf("%s covers more than 24 hours; export only the hours around the incident", names(files))
	}
	g := gauges{GaugeData: imported.GaugeData{ConnectionAge: scenario.Duration(opts.ConnectionAge),
		RequestLimit: opts.IstiodStreamsPerSecond, Notes: append(notes, suspects...)}}
	var steps []time.Duration
	for i, at := range times {
		g.read(time.Duration(at-times[0])*time.Millisecond, all[at])
		if i > 0 {
			steps = append(steps, g.SampleTimes[i]-g.SampleTimes[i-1])
		}
	}
	slices.Sort(steps)
	g.SampleInterval = steps[(len(steps)-1)/2]
	limits := fmt.Sprintf("%d pods, sampled every %s", pods, g.SampleInterval)
	if n := len(all) - len(times); n > 0 {
		limits += fmt.Sprintf("; %d samples with a missing pod or no connections are ignored", n)
	}
	return parsedInput{scenario: imported.IstiodMetricsScenario.AsScenario(), params: g.GaugeData, about: "istiod", limits: limits,
		base: time.UnixMilli(times[0]), write: g.facts.write}, nil
}

// completeTimes returns the times that have connections and no gap in any pod's series, and the
// number of pods.
func (t table) completeTimes() (times []int64, pods int) {
	times = slices.Sorted(maps.Keys(t))
	first, last := map[string]int64{}, map[string]int64{}
	for _, at := range times {
		for pod := range t[at] {
			if _, met := first[pod]; !met {
				first[pod] = at
			}
			last[pod] = at
		}
	}
	return slices.DeleteFunc(times, func(at int64) bool {
		for pod := range first {
			if _, read := t[at][pod]; !read && first[pod] < at && at < last[pod] {
				return true
			}
		}
		return total(t[at]) == 0
	}), len(first)
}

func total(row map[string]int) (n int) {
	for _, connections := range row {
		n += connections
	}
	return n
}

// gauges converts istiod's connection counts, one sample at a time, to a summary and to the records
// of a recording.
type gauges struct {
	imported.GaugeData
	facts  recordList
	before map[string]int
}

func (g *gauges) read(at time.Duration, row map[string]int) {
	reading := len(g.SampleTimes)
	cov, hottest, _ := connmodel.MeasureImbalance(slices.Sorted(maps.Values(row)))
	g.SampleTimes, g.LastConnectionTotal = append(g.SampleTimes, at), total(row)
	g.PeakBusiestToMeanRatio = max(g.PeakBusiestToMeanRatio, hottest)
	g.PeakConnectionTotal = max(g.PeakConnectionTotal, g.LastConnectionTotal)
	if reading == 0 {
		g.FirstConnectionTotal, g.FirstCoV = g.LastConnectionTotal, cov
	}
	for i, r := range g.Replicas {
		if n, there := row[r.Name]; r.LastSampleIndex == reading-1 && !there {
			g.facts = append(g.facts, sample(at, series.ReplicaConnectionsSeriesName(r.Name), 0))
		} else if r.LastSampleIndex == reading-1 && !restarted(g.before[r.Name], n, g.LastConnectionTotal/len(row)) {
			g.Replicas[i].LastSampleIndex = reading
		}
	}
	for _, pod := range slices.Sorted(maps.Keys(row)) {
		if !slices.ContainsFunc(g.Replicas, func(r imported.ReplicaLifetime) bool { return r.Name == pod && r.LastSampleIndex == reading }) {
			g.Replicas = append(g.Replicas, imported.ReplicaLifetime{Name: pod, FirstSampleIndex: reading, LastSampleIndex: reading})
		}
		g.facts = append(g.facts, sample(at, series.ReplicaConnectionsSeriesName(pod), float64(row[pod])))
	}
	g.facts = append(g.facts, sample(at, series.ConnectionCoVSeries, 100*cov), sample(at, series.ConnectionMaxToMeanRatioSeries, hottest),
		sample(at, series.ConnectedProxiesSeries, float64(g.LastConnectionTotal)))
	g.before = row
}

// restarted reports whether an istiod pod lost most of its connections between two samples, as
// after an OOM kill. Connections that merely reach their maximum age never take a pod below the
// mean.
func restarted(before, now, mean int) bool { return before >= 10 && 4*now < min(before, mean) }
