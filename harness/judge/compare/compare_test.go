package compare_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
)

// seriesList describes a run in text. Each line is a series with its VALUE@SECOND points, "step NAME
// FROM..TO", "claim ID PREDICTED OBSERVED STATUS about SERIES,...", or "guard ID EXPECTED WORST
// STATUS". A guard's limit is 1. "ignore series|descent|step NAME" exempts something from the comparison.
type seriesList string

// run builds the run, shifted by some seconds. The shift must not affect a comparison.
func (lines seriesList) run(t *testing.T, shift float64) compare.JudgedRun {
	t.Helper()
	r := compare.JudgedRun{Header: recording.Header{Scenario: "toy", Cell: "toy", Params: json.RawMessage("{}")},
		Verdict: judge.Verdict{Outcome: judge.Pass}}
	var facts []recording.Record
	var defs []series.Definition
	for line := range strings.SplitSeq(string(lines), "\n") {
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
		case words[0] == "claim":
			of := judge.SequenceCheck{SeriesName: words[6]}
			var check judge.Check = of
			if names := strings.Split(words[6], ","); len(names) > 1 {
				check = judge.StateTransitionCheck{SeriesNames: names}
			}
			r.Prediction.Claims = append(r.Prediction.Claims, judge.Claim{ID: words[1], Check: check})
			r.Verdict.Claims = append(r.Verdict.Claims,
				judge.ClaimResult{ID: words[1], Predicted: words[2], Observed: words[3], Status: judge.Status(words[4]),
					Expected: judge.TextValues(words[2]), Values: []series.Value{value(words[3])}})
		case words[0] == "guard":
			g := judge.GuardResult{ID: words[1], Series: words[1], Limit: 1, Status: judge.Status(words[4])}
			if v, err := strconv.ParseFloat(words[2], 64); err == nil {
				g.PredictedWorst = &v
			}
			worst := number(t, words[3])
			g.Worst = &worst
			r.Verdict.Guards = append(r.Verdict.Guards, g)
		case words[0] == "ignore":
			list := map[string]*[]string{"series": &r.Prediction.UncomparedSeries, "descent": &r.Prediction.CoalescedSeries,
				"step": &r.Prediction.WaitingSteps}[words[1]]
			*list = append(*list, words[2])
		case words[0] == "outcome":
			r.Verdict.Outcome = judge.Outcome(words[1])
		case words[0] == "step":
			from, to, _ := strings.Cut(words[2], "..")
			facts = append(facts, fact(number(t, from)+shift, recording.Record{Step: &recording.StepEvent{Name: words[1], Phase: "begin"}}),
				fact(number(t, to)+shift, recording.Record{Step: &recording.StepEvent{Name: words[1], Phase: "end"}}))
		default:
			defs = append(defs, state(words[0]))
			r.Prediction.Chart.Panels = append(r.Prediction.Chart.Panels, judge.Panel{Lines: []judge.Line{{Series: words[0]}}})
			for _, w := range words[1:] {
				value, at, _ := strings.Cut(w, "@")
				body := fmt.Sprintf(`{"metadata":{"name":"o"},"message":%q}`, value)
				facts = append(facts,
					fact(number(t, at)+shift,
						recording.Record{Object: &recording.Object{Change: recording.Modified, Resource: words[0],
							Name: "o", Body: json.RawMessage(body)}}))
			}
		}
	}
	slices.SortStableFunc(facts, func(a, b recording.Record) int { return int(a.ReceivedNS - b.ReceivedNS) })
	for i := range facts {
		if facts[i].Object != nil {
			facts[i].Object.ResourceVersion = uint64(i + 1)
		}
	}
	set, err := series.Read(recordingtest.NewReader(t, time.Hour, facts...), defs)
	if err != nil {
		t.Fatal(err)
	}
	r.SeriesSet = set
	return r
}

func number(t *testing.T, text string) float64 {
	t.Helper()
	v, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func fact(at float64, f recording.Record) recording.Record {
	f.ReceivedNS = int64(at * 1e9)
	return f
}

func state(name string) series.Definition {
	return series.Definition{Name: name, Object: &series.FromObject{Resource: name, Value: func(v *series.ObjectView) (series.Value, bool) {
		return value(v.Message), true
	}}}
}

func value(text string) series.Value {
	if n, err := strconv.ParseFloat(text, 64); err == nil {
		return series.Number(n)
	}
	return series.Text(text)
}

// times returns n repetitions of a run, each slightly later than the previous one.
func times(t *testing.T, n int, lines seriesList) []compare.JudgedRun {
	t.Helper()
	var out []compare.JudgedRun
	for i := range n {
		out = append(out, lines.run(t, float64(i)*0.2))
	}
	return out
}

func TestSides(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		a, b []compare.JudgedRun
		// want has one line per difference. "?" marks an unsettled one and "~" a variation.
		want   string
		enough int
	}{
		"the same at other times is the same": {
			a: times(t, 3, "step go 1..9\nweight 0@2 100@5"), b: times(t, 2, "step go 101..109\nweight 0@102 100@105"),
		},
		"a value that four of four have and none of four": {
			a: times(t, 4, "weight 0@1 5@2 100@3"), b: times(t, 4, "weight 0@1 100@3"),
			want: "transition weight: 0 → 5 → 100 | 0 → 100 (runs)",
		},
		"three against three cannot tell": {
			a: times(t, 3, "weight 0@1 5@2 100@3"), b: times(t, 3, "weight 0@1 100@3"),
			want: "? transition weight: 0 → 5 → 100 | 0 → 100", enough: 4,
		},
		"a value in some runs of a side varies": {
			a:    append(times(t, 3, "weight 0@1 5@2 100@3"), times(t, 3, "weight 0@1 100@3")...),
			b:    times(t, 6, "weight 0@1 100@3"),
			want: "~ transition weight in A: 2 different sequences in 6 runs",
		},
		"a side against itself differs in nothing, though it varies": {
			a:    append(times(t, 1, "weight 0@1 5@2 100@3\nguard load - 7 held"), times(t, 1, "weight 0@1 100@3\nguard load - 8 held")...),
			b:    append(times(t, 1, "weight 0@1 5@2 100@3\nguard load - 7 held"), times(t, 1, "weight 0@1 100@3\nguard load - 8 held")...),
			want: "~ transition weight in A: 2 different sequences in 2 runs\n~ transition weight in B: 2 different sequences in 2 runs",
		},
		"two that change places": {
			a:    times(t, 4, "weight 0@0 100@2\npods 0@0 1@1 2@3"),
			b:    times(t, 4, "weight 0@0 100@4\npods 0@0 1@1 2@3"),
			want: "order weight = 100: before pods = 2 | after pods = 2 (runs)",
		},
		"two that are as close as a race keep their places": {
			a: times(t, 4, "weight 0@0 100@2.9\npods 0@0 1@1 2@3"),
			b: times(t, 4, "weight 0@0 100@3.1\npods 0@0 1@1 2@3"),
		},
		"a step before which something happened": {
			a:    times(t, 4, "weight 0@0 100@2\nstep abort 3..4"),
			b:    times(t, 4, "weight 0@0 100@5\nstep abort 3..4"),
			want: "order weight = 100: before step abort | after step abort (runs)",
		},
		"a step that only waits": {
			a: times(t, 4, "weight 0@0 100@2\nstep settle 3..4\nignore step settle"),
			b: times(t, 4, "weight 0@0 100@5\nstep settle 3..4\nignore step settle"),
		},
		"a series that differs in every run": {
			a: times(t, 4, "written 7@0 9@2\nignore series written"), b: times(t, 4, "written 3@0 4@2\nignore series written"),
		},
		"a count that falls in batches": {
			a: times(t, 4, "pods 20@0 8@1 0@2\nignore descent pods"), b: times(t, 4, "pods 20@0 0@2\nignore descent pods"),
		},
		"a dip of a count that falls in batches": {
			a: times(t, 4, "pods 20@0 8@1 9@2 0@3\nignore descent pods"), b: times(t, 4, "pods 20@0 0@3\nignore descent pods"),
			want: "? transition pods: 20 → 8 → 9 → 0 | 20 → 0", enough: 4,
		},
		"a step's place in one run is chance": {
			a:    times(t, 1, "weight 0@0 100@2\nstep abort 3..4\nclaim weights 1 1 held about weight"),
			b:    times(t, 1, "weight 0@0 100@5\nstep abort 3..4\nclaim weights 2 2 held about weight"),
			want: "claim weights: 1 | 2 (model, known)",
		},
		"one run each, where both models say it": {
			a:    times(t, 1, "weight 0@0 100@2\npods 0@0 1@1 2@3\nclaim exposure 1 1 held about weight,pods"),
			b:    times(t, 1, "weight 0@0 100@4\npods 0@0 1@1 2@3\nclaim exposure 2 2 held about weight,pods"),
			want: "claim exposure: 1 | 2 (model, known)\norder weight = 100: before pods = 2 | after pods = 2 (model, known)",
		},
		"one run each, where one side broke its claim": {
			a:    times(t, 1, "weight 0@0 100@2\nclaim weights 0→100 0→100 held about weight"),
			b:    times(t, 1, "weight 0@0 50@2\nclaim weights 0→100 0→50 broken about weight"),
			want: "claim weights: 0→100 | 0→50 (model)\ntransition weight: 0 → 100 | 0 → 50 (model)\nextreme highest weight: 100 | 50 (model)",
		},
		"a claim that only one side's model makes": {
			a:    times(t, 2, "claim dip 1 1 held about weight"),
			b:    times(t, 2, "claim other 1 1 held about weight"),
			want: "claim dip: 1 | (not checked) (model)\nclaim other: (not checked) | 1 (model)",
		},
		"a result that repetitions disagree on varies": {
			a:    times(t, 3, "claim c 1 1 held about weight"),
			b:    append(times(t, 2, "claim c 1 1 held about weight"), times(t, 1, "claim c 1 2 broken about weight")...),
			want: "~ claim c in B: held in 2 of 3 runs, broken in 1 of 3 runs (unsure)",
		},
		"other words for the same values": {
			a: observing(times(t, 4, "claim c soon fast held about weight"), judge.UnitSeconds, 1),
			b: observing(times(t, 4, "claim c early quick held about weight"), judge.UnitSeconds, 1),
		},
		"a measurement whose text has no number": {
			a:    observing(times(t, 4, "claim c soon fast held about weight"), "", 1),
			b:    observing(times(t, 4, "claim c soon slow held about weight"), "", 1.01),
			want: "claim c: fast | slow (runs)",
		},
		"a duration that differs by less than the resolution": {
			a: observing(times(t, 4, "claim c soon fast held about weight"), judge.UnitSeconds, 1),
			b: observing(times(t, 4, "claim c soon slow held about weight"), judge.UnitSeconds, 1.01),
		},
		"a guard that is worse, as both models say": {
			a:    times(t, 1, "guard load 10 10 broken"),
			b:    times(t, 1, "guard load 20 20 broken"),
			want: "guard load: 10 | 20 (model, known, worse)",
		},
		"a guard that is better, and milder than its model says": {
			a:    times(t, 1, "guard load 20 20 broken"),
			b:    times(t, 1, "guard load 10 8 broken"),
			want: "guard load: 20 | 8 (model, known)",
		},
		"a guard that is better, and worse than its model says": {
			a:    times(t, 1, "guard load 20 20 broken"),
			b:    times(t, 1, "guard load 10 12 broken"),
			want: "guard load: 20 | 12 (model)",
		},
		"a guard that no model predicts wants runs": {
			a:    times(t, 1, "guard load - 10 broken"),
			b:    times(t, 1, "guard load - 20 broken"),
			want: "? guard load: 10 | 20", enough: 4,
		},
		"a guard that breaks on one side": {
			a:    times(t, 1, "guard load 1 1 held"),
			b:    times(t, 1, "guard load 1 20 broken"),
			want: "guard load: 1 | 20 (model, worse)",
		},
		"a step that takes longer": {
			a:    steps(t, 1, 1.1, 1.2, 1.3, 1.4),
			b:    steps(t, 2, 2.1, 2.2, 2.3, 2.4),
			want: "duration step go: 1 s to 1.4 s (median 1.2 s) | 2 s to 2.4 s (median 2.2 s) (runs)",
		},
		"a step that takes a hair longer": {
			a: steps(t, 1, 1.001, 1.002, 1.003, 1.004), b: steps(t, 1.01, 1.011, 1.012, 1.013, 1.014),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := compare.Runs("A", c.a, "B", c.b, compare.Options{})
			if err != nil || len(got.Cells) != 1 {
				t.Fatalf("%v, %d cells", err, len(got.Cells))
			}
			if text := brief(got.Cells[0]); text != c.want {
				t.Errorf("got\n%s\nwant\n%s", text, c.want)
			}
			if got.RunsNeeded != c.enough {
				t.Errorf("%d runs are said to be enough, want %d", got.RunsNeeded, c.enough)
			}
		})
	}
}

// observing gives the first claim of each run the same prediction and the observed value v.
func observing(runs []compare.JudgedRun, unit string, v float64) []compare.JudgedRun {
	for _, r := range runs {
		c := &r.Verdict.Claims[0]
		c.Expected, c.Values, c.Unit = judge.FloatValues(0, 10), judge.FloatValues(v), unit
	}
	return runs
}

func steps(t *testing.T, seconds ...float64) []compare.JudgedRun {
	t.Helper()
	var out []compare.JudgedRun
	for _, s := range seconds {
		out = append(out, seriesList(fmt.Sprintf("step go 1..%g", 1+s)).run(t, 0))
	}
	return out
}

func brief(c compare.CellPair) string {
	var out []string
	line := func(mark string, d compare.Difference, basis string) {
		out = append(out, fmt.Sprintf("%s%s %s: %s | %s%s", mark, d.Kind, d.SubjectID, d.A.Observed, d.B.Observed, basis))
	}
	for _, d := range c.Differences {
		basis := []string{string(d.Evidence)}
		if d.PredictedByModels {
			basis = append(basis, "known")
		}
		if d.Worse {
			basis = append(basis, "worse")
		}
		line("", d, " ("+strings.Join(basis, ", ")+")")
	}
	for _, d := range c.UnconfirmedDifferences {
		line("? ", d, "")
	}
	for _, v := range c.Variations {
		text := fmt.Sprintf("~ %s %s in %s: %s", v.Kind, v.SubjectID, v.Side, v.Description)
		if v.Unreliable {
			text += " (unsure)"
		}
		out = append(out, text)
	}
	return strings.Join(out, "\n")
}

func TestCellsArePairedByScenarioAndParameters(t *testing.T) {
	t.Parallel()
	cell := func(params, version, cell string) compare.JudgedRun {
		r := seriesList("weight 0@1").run(t, 0)
		r.Header.Cell, r.Params = cell, json.RawMessage(params)
		r.Header.Components = []recording.Component{{Name: "argo-rollouts", Version: version}}
		return r
	}
	old := []compare.JudgedRun{cell(`{"n":1}`, "v1", "toy[argo-rollouts=v1,n=1]"), cell(`{"n":2}`, "v1", "toy[argo-rollouts=v1,n=2]")}
	new := []compare.JudgedRun{cell(`{"n":3}`, "v2", "toy[argo-rollouts=v2,n=3]"), cell(`{"n":1}`, "v2", "other[argo-rollouts=v2]")}
	got, err := compare.Runs("old", old, "new", new, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(got.Cells) != 1 || got.Cells[0].Cell != "toy[n=1]" || len(got.OnlyInBaseline) != 1 || got.OnlyInBaseline[0].Cell != "toy[n=2]" ||
		len(got.OnlyInCandidate) != 1 || got.OnlyInCandidate[0].Cell != "toy[n=3]" {
		t.Errorf("got %+v", got)
	}
	if got.Complete() {
		t.Error("complete, with cells that have no partner")
	}
	_, err = compare.Runs("old", append(old, cell(`{"n":1}`, "v3", "toy")), "new", new, compare.Options{})
	if want := "old has runs of toy[n=1] with different versions (argo-rollouts v1; and argo-rollouts v3); " +
		"select one with NAME@COMPONENT=VERSION"; err == nil ||
		err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestInvalidRunsAreLeftOut(t *testing.T) {
	t.Parallel()
	valid, invalid := seriesList("weight 0@1").run(t, 0), seriesList("outcome invalid\nweight 7@1").run(t, 0)
	got, err := compare.Runs("A", []compare.JudgedRun{valid, invalid}, "B", []compare.JudgedRun{valid}, compare.Options{})
	if err != nil || len(got.Cells) != 1 || got.Cells[0].A.ValidRunCount != 1 || !got.Cells[0].Unreliable() || got.DifferenceCount() != 0 {
		t.Errorf("one invalid run of two: %+v, %v", got, err)
	}
	invalid.Verdict.Reasons = []string{"set-up: too late"}
	got, err = compare.Runs("A", []compare.JudgedRun{valid}, "B", []compare.JudgedRun{invalid}, compare.Options{})
	if err != nil || got.Cells[0].NotComparedReason != "B has no valid run (set-up: too late)" || got.Complete() {
		t.Errorf("no valid run: %+v, %v", got, err)
	}
}
