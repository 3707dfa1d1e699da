package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// Limits that keep the key figures to a few lines. Claims and the table of all times have the rest.
const (
	maxKeyValues = 8
	maxKeyTimes  = 3
)

const notPredicted = "not predicted"

// keyFigureTables returns the table of weights, pod counts and times to reconverge, if the run has any.
func keyFigureTables(v judge.Verdict) []judge.Table {
	t := judge.Table{Title: "Key figures", Head: []string{"figure", "observed", "predicted"}}
	for _, figure := range v.KeyFigures.Values {
		predicted := formatKeyValues(figure.Predicted, figure.Unit)
		if figure.Predicted != nil && v.Coverage != nil {
			predicted += fmt.Sprintf(" (up to move %d)", v.Coverage.PredictedMoves)
		}
		t.Rows = append(t.Rows, []string{figure.Title, formatKeyValues(figure.Observed, figure.Unit), predicted})
	}
	title, times := "Time to reconverge", v.KeyFigures.Times
	if len(times) > maxKeyTimes {
		title, times = "Longest time to reconverge", []judge.Reconvergence{slices.MaxFunc(times, compareTimes)}
	}
	for _, r := range times {
		t.Rows = append(t.Rows, []string{fmt.Sprintf("%s (%s)", title, r.Move), formatKeyTime(r), formatSecondsRange(r.Predicted)})
	}
	if len(t.Rows) == 0 || isUnusable(v) {
		return nil
	}
	return []judge.Table{t}
}

func formatKeyValues(values []float64, unit string) string {
	if values == nil {
		return notPredicted
	}
	last := len(values) - 1
	texts := lists.Map(values[:last], func(v float64) string { return FormatValue(v, "") })
	if len(texts) > maxKeyValues {
		texts = append(texts[:maxKeyValues-1], "...")
	}
	return strings.Join(append(texts, FormatValue(values[last], unit)), " → ")
}

// compareTimes orders moves by their time to reconverge. Those that never settled come last.
func compareTimes(a, b judge.Reconvergence) int {
	seconds := func(r judge.Reconvergence) float64 { return *cmp.Or(r.Seconds, new(math.Inf(1))) }
	return cmp.Compare(seconds(a), seconds(b))
}

// formatKeyTime formats an observed time, and marks one that is outside its predicted range or was measured on a busy machine.
func formatKeyTime(r judge.Reconvergence) string {
	text := formatSettlingTime(r)
	switch {
	case r.Seconds == nil || r.Predicted == nil:
		return text
	case r.WasStarved:
		return text + " (busy machine; not judged)"
	case *r.Seconds > r.Predicted.Max:
		return text + " (slower; not judged)"
	case *r.Seconds < r.Predicted.Min:
		return text + " (faster; not judged)"
	}
	return text
}

func formatSecondsRange(r *judge.SecondsRange) string {
	if r == nil {
		return notPredicted
	}
	return fmt.Sprintf("%.0f to %.0f s", r.Min, r.Max)
}

// reconvergenceTables returns the table of how soon the controller was idle after each move, if that was measured.
func reconvergenceTables(v judge.Verdict) []judge.Table {
	if len(v.Reconvergence) == 0 {
		return nil
	}
	t := judge.Table{Title: "Time until the controller was idle", Head: []string{"move", "idle after", "state"}}
	for _, r := range v.Reconvergence {
		t.Rows = append(t.Rows, []string{r.Move, formatSettlingTime(r), r.State})
	}
	return []judge.Table{t}
}

func formatSettlingTime(r judge.Reconvergence) string {
	if r.Seconds == nil {
		return "not settled"
	}
	return FormatDuration(*r.Seconds)
}

// finalState describes the workload after the last move. It returns "" if that is unknown.
func finalState(v judge.Verdict) string {
	if len(v.Reconvergence) == 0 || v.Outcome == judge.Invalid {
		return ""
	}
	last := v.Reconvergence[len(v.Reconvergence)-1]
	if last.Seconds == nil {
		return "not settled"
	}
	return last.State
}
