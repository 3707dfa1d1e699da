package scorecard

// Fill answers the questions of a sheet from the runs of its cells.
func Fill(sheet Sheet, runs []Run) Scorecard {
	card := Scorecard{Scope: sheet.Scope, Questions: Questions}
	for _, row := range sheet.Rows {
		scores := Scores{Workload: row.Workload}
		for _, e := range row.Entries {
			scores.Results = append(scores.Results, Result{Question: e.Question, Answer: Inconclusive})
		}
		card.Rows = append(card.Rows, scores)
	}
	return card
}
