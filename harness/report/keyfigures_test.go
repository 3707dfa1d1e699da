package report

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

func TestKeyFigureRows(t *testing.T) {
	t.Parallel()
	weights := func(observed, predicted []float64) judge.KeyFigures {
		return judge.KeyFigures{Values: []judge.KeyValues{{Title: "Weight", Unit: "%", Observed: observed, Predicted: predicted}}}
	}
	times := func(all ...judge.Reconvergence) judge.KeyFigures { return judge.KeyFigures{Times: all} }
	took := func(move string, seconds float64) judge.Reconvergence {
		return judge.Reconvergence{Move: move, Seconds: &seconds, Predicted: &judge.SecondsRange{Min: 5, Max: 13}}
	}
	starved := took("evict", 40)
	starved.WasStarved = true
	for name, c := range map[string]struct {
		figures  judge.KeyFigures
		coverage *judge.Coverage
		want     []string
	}{
		"values":        {weights([]float64{0, 25}, []float64{0, 50}), nil, []string{"Weight", "0 → 25 %", "0 → 50 %"}},
		"no prediction": {weights([]float64{0}, nil), &judge.Coverage{}, []string{"Weight", "0 %", "not predicted"}},
		"a partial prediction": {weights([]float64{0, 25}, []float64{0}), &judge.Coverage{PredictedMoves: 1},
			[]string{"Weight", "0 → 25 %", "0 % (up to move 1)"}},
		"many values": {weights([]float64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}, nil), nil,
			[]string{"Weight", "0 → 1 → 2 → 3 → 4 → 5 → 6 → ... → 9 %", "not predicted"}},
		"in range":       {times(took("evict", 7)), nil, []string{"Time to reconverge (evict)", "7 s", "5 to 13 s"}},
		"too fast":       {times(took("evict", 2)), nil, []string{"Time to reconverge (evict)", "2 s (faster; not judged)", "5 to 13 s"}},
		"too slow":       {times(took("evict", 40)), nil, []string{"Time to reconverge (evict)", "40 s (slower; not judged)", "5 to 13 s"}},
		"a busy machine": {times(starved), nil, []string{"Time to reconverge (evict)", "40 s (busy machine; not judged)", "5 to 13 s"}},
		"many moves": {times(took("a", 6), judge.Reconvergence{Move: "b"}, took("c", 9), took("d", 7)), nil,
			[]string{"Longest time to reconverge (b)", "not settled", "not predicted"}},
	} {
		tables := keyFigureTables(judge.Verdict{Outcome: judge.Pass, KeyFigures: c.figures, Coverage: c.coverage})
		if len(tables) != 1 || len(tables[0].Rows) != 1 || !slices.Equal(tables[0].Rows[0], c.want) {
			t.Errorf("%s: got %v, want %q", name, tables, c.want)
		}
	}
}
