package requestmetrics

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/text"
)

// scrapedSeries is one value of a tally as one target exposes it.
type scrapedSeries struct {
	*series
	// index is the position in tally.values.
	index    int
	interval time.Duration
}

// ValidateTargetLabels returns an error if a label cannot be attached to every target.
func ValidateTargetLabels(l map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(l)) {
		switch {
		case !labelName.MatchString(name):
			return fmt.Errorf("invalid label name %q; expected one that matches %s", name, labelName)
		case name == instanceLabel || name == bucketLabel:
			return fmt.Errorf("label %s is set automatically; remove it", name)
		}
	}
	return nil
}

func podOf(namespace string, f recording.RequestFlow) scrape.Pod {
	return scrape.Pod{Namespace: namespace, Name: f.Pod, Labels: f.PodLabels, OtherServices: f.OtherServices}
}

// targets returns the targets through which the family is scraped. pod matters only if isInPod is set.
func (f *family) targets(pod scrape.Pod) []scrape.Target {
	switch name := f.names()[0]; {
	case f.isDeclared:
		return f.scrape.AppTargets(pod)
	case f.isInPod && scrape.IsFromPod(name):
		return f.scrape.TargetsOf(name, pod)
	default:
		return []scrape.Target{{Interval: f.scrape.IntervalOf(name).Duration}}
	}
}

// scrape adds a sample to every series that is due. Like Prometheus, it marks a series as stale when its
// target is gone or has other labels.
func (s *simulation) scrape() {
	s.states.scrape(s)
	for key, t := range s.tallies {
		pod, exists := s.pods[key.pod]
		if key.family.isInPod && !exists {
			s.setSeries(key.family, t, nil)
			delete(s.tallies, key)
			continue
		}
		if t.series == nil || !maps.Equal(pod.Labels, t.pod.Labels) || !slices.Equal(pod.OtherServices, t.pod.OtherServices) {
			t.pod = pod
			s.setSeries(key.family, t, key.family.newSeries(t.labels, pod))
		}
		values := t.values(key.family)
		for _, one := range t.series {
			switch isDue := s.now%one.interval == 0; {
			case isDue && key.family.isNative:
				s.batch.addHistogram(one.series, s.now, t)
			case isDue:
				s.batch.add(one.series, s.now, values[one.index])
			}
		}
	}
}

// setSeries replaces the series of a tally. If relabeling gives two of them the same labels, the first wins.
func (s *simulation) setSeries(f *family, t *tally, desired map[string]scrapedSeries) {
	kept := map[string]scrapedSeries{}
	for id, one := range t.series {
		if _, isDesired := desired[id]; isDesired {
			kept[id] = one
			continue
		}
		if f.isNative { // Prometheus would store a float before the earlier histograms of the same write
			s.batch.addHistogram(one.series, s.now, &tally{sum: staleMarker})
		} else {
			s.batch.add(one.series, s.now, staleMarker)
		}
		delete(s.exported, id)
	}
	for id, one := range desired {
		if !s.exported[id] {
			kept[id], s.exported[id] = one, true
		}
	}
	t.series = kept
}

// newSeries returns the series of a tally, keyed by their encoded labels.
func (f *family) newSeries(common labels, pod scrape.Pod) map[string]scrapedSeries {
	out := map[string]scrapedSeries{}
	for _, target := range f.targets(pod) {
		index := 0
		for _, name := range f.names() {
			own := maps.Clone(common)
			for _, bound := range f.bucketLabels(name) {
				own[promql.NameLabel], own[f.boundLabel(name)] = name, bound
				if l := target.Series(own); l != nil {
					encoded := encodeLabels(l)
					out[string(encoded)] = scrapedSeries{&series{labels: encoded}, index, target.Interval}
				}
				index++
			}
		}
	}
	return out
}

// boundLabel returns the label that tells apart the series of one of the family's names.
func (f *family) boundLabel(name string) string {
	if name == f.histogram {
		return "quantile"
	}
	return bucketLabel
}

// bucketLabels returns the values of boundLabel.
func (f *family) bucketLabels(name string) []string {
	switch {
	case name == f.histogram:
		return lists.Map(f.quantiles, text.Decimal)
	case !isBucket(name):
		return []string{""}
	case f.scrape.HasFloatBounds:
		return append(lists.Map(f.buckets, floatBound), "+Inf")
	}
	return append(lists.Map(f.buckets, text.Decimal), "+Inf")
}

// floatBound spells a bucket's bound as Prometheus 3 stores it.
func floatBound(bound float64) string {
	out := strconv.FormatFloat(bound, 'g', -1, 64)
	if !strings.ContainsAny(out, ".e") {
		out += ".0"
	}
	return out
}

// scrapedCandidates returns what the targets of a pod make of a candidate for one name. A label that
// metric relabeling removes or rewrites loses its choices.
func (f *family) scrapedCandidates(c candidate, name string, pod scrape.Pod) (out []candidate) {
	own := maps.Clone(c.labels)
	for label, values := range c.choices {
		own[label] = values[len(values)-1]
	}
	own[promql.NameLabel] = name
	if f.statusLabel != "" {
		own[f.statusLabel] = f.statusFormat.Format(http.StatusOK)
	}
	for _, target := range f.targets(pod) {
		if l := target.Series(own); l != nil {
			choices := maps.Clone(c.choices)
			maps.DeleteFunc(choices, func(label string, _ []string) bool { return l[label] != own[label] })
			out = append(out, candidate{l, choices})
		}
	}
	return out
}
