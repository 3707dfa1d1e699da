package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// trafficTables returns the tables of injected faults and of periods in which traffic weights and responses did not match,
// if there were any, followed by the tables of traffic statistics.
func trafficTables(v judge.Verdict) []judge.Table {
	if len(v.Disagreements) == 0 {
		return append(append(faultTables(v), weightDelayTables(v)...), measureTables(v)...)
	}
	return append(append(append(faultTables(v), weightDelayTables(v)...), disagreementTable(v)), measureTables(v)...)
}

// measureTables returns the tables of traffic statistics.
func measureTables(v judge.Verdict) []judge.Table {
	var out []judge.Table
	for _, m := range v.Measures {
		if len(m.Periods) > 0 {
			out = append(out, periodTable(m))
		}
		if pods := podTable(m); len(pods.Rows) > 0 {
			out = append(out, pods)
		}
		if len(m.Delays) > 0 {
			out = append(out, delayTable(m))
		}
	}
	return out
}

func measureTitle(m judge.TrafficMeasureResult, what string) string {
	if m.Title != "" && !strings.EqualFold(m.Title, what) {
		what = m.Title + ": " + what
	}
	return what + " (client " + m.Client + ")"
}

func periodTable(m judge.TrafficMeasureResult) judge.Table {
	t := judge.Table{Title: measureTitle(m, "requests"), Head: []string{"period", "duration", "scheduled", "succeeded", "failed"}}
	versions := versionsOf(m)
	for _, version := range versions {
		t.Head = append(t.Head, "share of "+version)
	}
	t.Head = append(t.Head, "p50 / p90 / p99 / max (ms)")
	for _, p := range m.Periods {
		row := []string{withNote(p.Name, p.Note), formatSeconds(p.Seconds),
			groupThousands(p.ScheduledRequests), groupThousands(p.Served), failures(p)}
		for _, version := range versions {
			row = append(row, shareOf(p, version))
		}
		t.Rows = append(t.Rows, append(row, latency(p.Latency)))
	}
	return t
}

// versionsOf returns the sorted versions that appear in any period.
func versionsOf(m judge.TrafficMeasureResult) []string {
	var out []string
	for _, p := range m.Periods {
		for _, v := range p.Versions {
			out = append(out, v.Version)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func withNote(name, note string) string {
	if note == "" {
		return name
	}
	return name + " (" + note + ")"
}

func failures(p judge.PeriodResult) string {
	if p.Failed == 0 {
		return "0"
	}
	causes := lists.Map(p.Causes, func(c series.CauseCount) string { return string(c.Cause) + " " + groupThousands(c.Count) })
	return groupThousands(p.Failed) + ": " + strings.Join(causes, ", ")
}

func shareOf(p judge.PeriodResult, version string) string {
	for _, v := range p.Versions {
		if v.Version == version {
			return formatShare(&v.ShareEstimate)
		}
	}
	return "-"
}

// formatShare formats a share with its confidence interval: "20.1 % (18.9 to 21.3)".
func formatShare(e *judge.ShareEstimate) string {
	if e == nil || e.TotalRequests == 0 {
		return "-"
	}
	return fmt.Sprintf("%s %% (%s to %s)", text.Decimal(e.Percent), text.Decimal(e.LowerPercent), text.Decimal(e.UpperPercent))
}

// latency formats the percentiles in milliseconds with three digits, the histogram's precision.
func latency(l *judge.LatencyResult) string {
	if l == nil {
		return "-"
	}
	return strings.Join(lists.Map([]float64{l.P50, l.P90, l.P99, l.Max}, formatMeasurement), " / ")
}

func podTable(m judge.TrafficMeasureResult) judge.Table {
	t := judge.Table{Title: measureTitle(m, "busiest pods"), Head: []string{"period", "pod", "version", "requests", "per second"}}
	for _, p := range m.Periods {
		for _, pod := range p.Pods {
			t.Rows = append(t.Rows, []string{p.Name, pod.Pod, pod.Version, groupThousands(pod.RequestsServed), text.Decimal(pod.PerSecond)})
		}
	}
	return t
}

func delayTable(m judge.TrafficMeasureResult) judge.Table {
	t := judge.Table{Title: measureTitle(m, "delays"),
		Head: []string{"delay", "changes", "measured", "min", "median", "max", "max overestimate"}}
	for _, d := range m.Delays {
		row := []string{withNote(d.Name, d.Note), strconv.Itoa(d.WeightChanges), strconv.Itoa(d.MeasuredChanges)}
		for _, s := range []float64{d.Min, d.Median, d.Max, d.MaxOverestimateSec} {
			if d.MeasuredChanges == 0 {
				row = append(row, "-")
				continue
			}
			row = append(row, formatSeconds(s))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// disagreementTable lists the periods in which weights and responses did not match.
func disagreementTable(v judge.Verdict) judge.Table {
	return judge.Table{
		Title: "Canary weight mismatches between Rollout status, VirtualService, istiod and responses",
		Head:  []string{"start", "duration", "status", "VirtualService", "istiod", "responses", "cause"},
		Rows:  lists.Map(v.Disagreements, disagreementRow),
	}
}

func disagreementRow(d judge.Disagreement) []string {
	lasted, cause := formatSeconds(d.DurationSec), d.Cause
	if d.Ongoing {
		lasted += ", until the end"
	}
	if !d.Explained {
		cause = strings.ToUpper(cause)
	}
	return []string{formatSeconds(d.FromSec), lasted, weight(d.RolloutStatusWeight), weight(d.VirtualServiceWeight),
		formatDeliveredWeight(d), formatShare(d.ServedShare), cause}
}

// formatDeliveredWeight formats the canary weight that istiod delivered to the proxies, and adds
// the intended weight if that differs.
func formatDeliveredWeight(d judge.Disagreement) string {
	text := weight(d.DeliveredWeight)
	if d.IntendedWeight != nil && (d.DeliveredWeight == nil || *d.IntendedWeight != *d.DeliveredWeight) {
		text += " (intended: " + weight(d.IntendedWeight) + ")"
	}
	return text
}

func weight(v *float64) string {
	if v == nil {
		return "-"
	}
	return number(*v) + " %"
}
