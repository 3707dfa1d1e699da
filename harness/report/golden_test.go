package report

import (
	"bytes"
	"io"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/testutil/golden"
)

// variants returns one run for each outcome.
func variants(t testing.TB) map[string]RunData {
	return map[string]RunData{"pass": passing(t), "fail": failing(t), "inconclusive": inconclusive(t), "invalid": invalid(t)}
}

// withTraffic returns the variants and a run with traffic statistics.
func withTraffic(t testing.TB) map[string]RunData {
	out := variants(t)
	out["measured"] = measuredRun(t)
	return out
}

func runs(t testing.TB) []RunData {
	return []RunData{passing(t), failing(t), inconclusive(t), invalid(t)}
}

func verdicts(t testing.TB) []judge.Verdict { return Verdicts(runs(t)) }

// many returns more than MaxDetailedRuns runs. One needs no attention, and one has changed
// parameters.
func many(t testing.TB) []RunData {
	safe, changed := passing(t), failing(t)
	safe.Verdict.Cell, safe.Verdict.Guards = "rollback-window/safe", nil
	changed.Verdict.Cell, changed.ChangedParams = "rollback-window/changed", []string{"replicas=7", "maxSurge=30%"}
	return append(runs(t), safe, changed)
}

// onVerdicts adapts a renderer of verdicts to take runs.
func onVerdicts(render func(io.Writer, []judge.Verdict) error) func(io.Writer, []RunData) error {
	return func(w io.Writer, rs []RunData) error { return render(w, Verdicts(rs)) }
}

func TestFormatsMatchTheirGoldenFiles(t *testing.T) {
	text := func(o TextOptions) func(io.Writer, []RunData) error {
		return func(w io.Writer, rs []RunData) error { return WriteRunsText(w, rs, o) }
	}
	formats := map[string]func(io.Writer, []RunData) error{
		"text":        text(TextOptions{}),
		"text-narrow": text(TextOptions{Width: 60}),
		"text-color":  text(TextOptions{Color: true}),
		"markdown":    allRunsMarkdown,
		"junit":       onVerdicts(WriteRunsJUnit),
		"json":        onVerdicts(func(w io.Writer, vs []judge.Verdict) error { return WriteVerdictJSON(w, vs[0]) }),
	}
	one := withTraffic(t)
	for format, render := range formats {
		for outcome, r := range one {
			t.Run(format+"/"+outcome, func(t *testing.T) {
				var b bytes.Buffer
				if err := render(&b, []RunData{r}); err != nil {
					t.Fatal(err)
				}
				golden.Check(t, outcome+"."+format+".golden", b.Bytes())
			})
		}
	}
	all := map[string]func(io.Writer, []RunData) error{
		"text": text(TextOptions{}), "markdown": allRunsMarkdown, "junit": onVerdicts(WriteRunsJUnit),
		"json": onVerdicts(func(w io.Writer, vs []judge.Verdict) error { return WriteRunsJSON(w, vs, 1) }),
	}
	for format, render := range all {
		t.Run(format+"/several runs", func(t *testing.T) {
			var first, second bytes.Buffer
			if err := render(&first, runs(t)); err != nil {
				t.Fatal(err)
			}
			if err := render(&second, runs(t)); err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(first.Bytes(), second.Bytes()) {
				t.Error("the same runs gave different bytes")
			}
			golden.Check(t, "all."+format+".golden", first.Bytes())
		})
	}
	var b bytes.Buffer
	if err := WriteRunsText(&b, many(t), TextOptions{Width: 130}); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, "many.text.golden", b.Bytes())
}

func allRunsMarkdown(w io.Writer, rs []RunData) error { return WriteRunsMarkdown(w, rs, 0) }
