package report

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

func TestEveryFormatStatesWhatWasNotCovered(t *testing.T) {
	safe := judge.Verdict{Outcome: judge.Pass, Workload: "shop/web", Event: "an update",
		Guards: []judge.GuardResult{{ID: "overload", Status: judge.StatusHeld}}}
	for _, tc := range []struct {
		name string
		edit func(*judge.Verdict)
		want []string
	}{
		{"no prediction", func(v *judge.Verdict) {
			v.Coverage = &judge.Coverage{TotalMoves: 2, Reason: "the model does not cover plugins"}
		}, []string{"not predicted: the model does not cover plugins"}},
		{"partial prediction", func(v *judge.Verdict) {
			v.Coverage = &judge.Coverage{PredictedMoves: 3, TotalMoves: 5, Reason: "no model"}
			v.Claims = []judge.ClaimResult{{ID: "weights", Status: judge.StatusHeld}}
		}, []string{"predicted up to move 3 of 5", "1 of 1 claim"}},
		{"skipped guard", func(v *judge.Verdict) {
			v.SkippedGuards = []judge.SkippedGuard{{ID: "panics", Title: "Controller panics", Reason: "no log was recorded"}}
		}, []string{"within 1 of 2 safety limits", "Controller panics", "no log was recorded"}},
		{"substitution", func(v *judge.Verdict) {
			v.Substitutions = []judge.Substitution{{Object: "Rollout web", Field: "spec.minReadySeconds", Original: "300",
				Applied: "7", Reason: judge.DecidesNothing("time is shortened")}}
		}, []string{"Rollout web", "spec.minReadySeconds", "300", "time is shortened"}},
	} {
		v := safe
		tc.edit(&v)
		runs := []RunData{{Verdict: v}}
		for format, write := range map[string]func(*strings.Builder) error{
			"text":     func(b *strings.Builder) error { return WriteRunsText(b, runs, TextOptions{Width: 400}) },
			"markdown": func(b *strings.Builder) error { return WriteRunsMarkdown(b, runs, 0) },
			"html":     func(b *strings.Builder) error { return WriteRunHTML(b, runs[0]) },
			"junit":    func(b *strings.Builder) error { return WriteRunsJUnit(b, Verdicts(runs)) },
		} {
			var b strings.Builder
			if err := write(&b); err != nil {
				t.Fatalf("%s as %s: %v", tc.name, format, err)
			}
			for _, want := range tc.want {
				if !strings.Contains(b.String(), want) {
					t.Errorf("%s as %s: %q is missing", tc.name, format, want)
				}
			}
		}
	}
}

func TestTextListsRoutineSubstitutionsOnlyIfVerbose(t *testing.T) {
	runs := []RunData{{Verdict: judge.Verdict{Outcome: judge.Pass, Substitutions: []judge.Substitution{
		{Object: "Namespace shop", Reason: judge.ReasonOwnNamespace, Routine: true},
		{Object: "ScaledObject web", Reason: judge.DecidesNothing("KEDA does not run")},
	}}}}
	for _, verbose := range []bool{false, true} {
		var b strings.Builder
		if err := WriteRunsText(&b, runs, TextOptions{Width: 400, Verbose: verbose}); err != nil {
			t.Fatal(err)
		}
		text := b.String()
		if !strings.Contains(text, "ScaledObject web") || strings.Contains(text, "Namespace shop") != verbose ||
			strings.Contains(text, "1 routine") == verbose {
			t.Errorf("verbose=%t:\n%s", verbose, text)
		}
	}
}

func TestPageStartsWithTheTimelineAndFoldsRoutineSubstitutions(t *testing.T) {
	run := passing(t)
	run.Verdict.Substitutions = []judge.Substitution{{Object: "Namespace shop", Routine: true}, {Object: "ScaledObject web"}}
	var b strings.Builder
	if err := WriteRunHTML(&b, run); err != nil {
		t.Fatal(err)
	}
	rest := b.String()
	for _, want := range []string{"<h1>", "1 difference from your manifests", "</header>", `<h2 id="timeline">`, `id="summary"`,
		"ScaledObject web", "<details><summary>1 routine difference", "Namespace shop"} {
		var found bool
		_, rest, found = strings.Cut(rest, want)
		if !found {
			t.Fatalf("%q is missing or out of order", want)
		}
	}
}
