package report

import "reckon.dev/reckon/harness/judge"

// reconvergenceTables returns the table of the time to reconverge after each move, if it was measured.
func reconvergenceTables(v judge.Verdict) []judge.Table {
	if len(v.Reconvergence) == 0 {
		return nil
	}
	t := judge.Table{Title: "Time to reconverge", Head: []string{"move", "settled after", "state"}}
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
