package report

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
)

func pointerTo(v float64) *float64 { return &v }

func TestGuardLabelShowsPrediction(t *testing.T) {
	for name, c := range map[string]struct {
		guard judge.GuardResult
		want  string
	}{
		"held":              {judge.GuardResult{Status: judge.StatusHeld, Limit: 1.5, Worst: pointerTo(1)}, "ok"},
		"held as predicted": {judge.GuardResult{Status: judge.StatusHeld, Limit: 1.5, Worst: pointerTo(1), PredictedWorst: pointerTo(1)}, "ok"},
		"predicted to break": {judge.GuardResult{Status: judge.StatusHeld, Limit: 1.5, Worst: pointerTo(1), PredictedWorst: pointerTo(20)},
			"ok (predicted unsafe)"},
		"no prediction": {judge.GuardResult{Status: judge.StatusBroken, Limit: 1.5, Worst: pointerTo(20)}, "EXCEEDED"},
		"as predicted": {judge.GuardResult{Status: judge.StatusBroken, Limit: 1.5, Worst: pointerTo(20), PredictedWorst: pointerTo(20)},
			"EXCEEDED (as predicted)"},
		"equal but for digits": {judge.GuardResult{Status: judge.StatusBroken, Limit: 1.5, Worst: pointerTo(6.666666666666667),
			PredictedWorst: pointerTo(20.0 / 3)},
			"EXCEEDED (as predicted)"},
		"worse": {judge.GuardResult{Status: judge.StatusBroken, Limit: 1.5, Worst: pointerTo(21), PredictedWorst: pointerTo(20)},
			"EXCEEDED (worse than predicted)"},
		"milder": {judge.GuardResult{Status: judge.StatusBroken, Limit: 1.5, Worst: pointerTo(2), PredictedWorst: pointerTo(20)},
			"EXCEEDED (milder than predicted)"},
		"predicted safe": {judge.GuardResult{Status: judge.StatusBroken, Limit: 1.5, Worst: pointerTo(2), PredictedWorst: pointerTo(1)},
			"EXCEEDED (predicted safe)"},
		"nothing seen": {judge.GuardResult{Status: judge.Inconclusive, Limit: 1.5, PredictedWorst: pointerTo(20)}, "INCONCLUSIVE"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := guardWord(c.guard); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestHeadlineSentence(t *testing.T) {
	guard := func(impact string, predicted, worst float64) judge.GuardResult {
		return judge.GuardResult{ID: "overload", Unit: "x", Impact: impact, Limit: 1, PredictedWorst: &predicted, Worst: &worst,
			SecondsAboveLimit: 2, Status: judge.StatusBroken}
	}
	foreseen, surprise := guard("overloaded a pod", 20, 20), guard("failed requests", 0, 35)
	outage := guard("left no pod ready", 1, 1)
	outage.Unit = judge.UnitYesNo
	for name, c := range map[string]struct {
		guards []judge.GuardResult
		want   string
	}{
		"one limit":       {[]judge.GuardResult{foreseen}, "overloaded a pod; over the limit for 2 s"},
		"surprise second": {[]judge.GuardResult{foreseen, surprise}, "overloaded a pod; over the limit for 2 s; 1 more limit exceeded"},
		"surprise first":  {[]judge.GuardResult{surprise, foreseen}, "failed requests; over the limit for 2 s; 1 more limit exceeded"},
		"stored verdict":  {[]judge.GuardResult{guard("", 20, 20)}, `exceeded the limit on "overload" (20x, limit 1x); over the limit for 2 s`},
		"yes or no":       {[]judge.GuardResult{outage}, "left no pod ready for 2 s"},
	} {
		t.Run(name, func(t *testing.T) {
			got := HeadlineOf(judge.Verdict{Cell: "cell", Guards: c.guards}).Sentence
			if want := "cell: the run " + c.want; got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}

func TestPredictedHeadlineIsNeverPlainlySafe(t *testing.T) {
	low, high, unknown := judge.Guard{Limit: 1, PredictedWorst: new(1.0)}, judge.Guard{Limit: 1, PredictedWorst: new(2.0)}, judge.Guard{}
	for _, c := range []struct {
		guards []judge.Guard
		want   string
	}{
		{nil, "PREDICTION"}, {[]judge.Guard{unknown}, "PREDICTION"}, {[]judge.Guard{low, unknown}, "PREDICTION"},
		{[]judge.Guard{low}, "PREDICTED SAFE"}, {[]judge.Guard{low, unknown, high}, "PREDICTED UNSAFE"},
	} {
		if label, sentence := PredictedHeadline(judge.Prediction{Guards: c.guards}); label != c.want {
			t.Errorf("got %s  %s, want %s", label, sentence, c.want)
		}
	}
}

func TestObjectRefsAreDeduplicated(t *testing.T) {
	for want, refs := range map[string][]string{
		"":                                 nil,
		"replicasets.apps/d-1@7, pods/p@9": {"replicasets.apps/d-1@7", "pods/p@9"},
		"no replicasets.apps object yet":   {"no replicasets.apps, no replicasets.apps"},
		"pods/p@9, no deployments.apps object yet": {"pods/p@9, no deployments.apps", "pods/p@9"},
	} {
		if got := formatObjectRefs(refs...); got != want {
			t.Errorf("%q: got %q, want %q", refs, got, want)
		}
	}
}

func TestReadableFormatsShowChangedParams(t *testing.T) {
	r := passing(t)
	r.ChangedParams = []string{"replicas=7", "maxSurge=30%"}
	for name, render := range map[string]func(*bytes.Buffer) error{
		"text":     func(b *bytes.Buffer) error { return WriteRunsText(b, []RunData{r}, TextOptions{}) },
		"markdown": func(b *bytes.Buffer) error { return WriteRunsMarkdown(b, []RunData{r}, 0) },
		"html":     func(b *bytes.Buffer) error { return WriteRunHTML(b, r) },
	} {
		t.Run(name, func(t *testing.T) {
			var b bytes.Buffer
			if err := render(&b); err != nil {
				t.Fatal(err)
			}
			want := "replicas=7 maxSurge=30%"
			if name == "html" { // the page has the values in its table of parameters
				want = "Changed from the defaults: replicas, maxSurge"
			}
			if !strings.Contains(b.String(), want) {
				t.Error("the changed parameters are not shown")
			}
		})
	}
}

func TestManyRunsAreSummarized(t *testing.T) {
	for verbose, want := range map[bool]int{false: 5, true: 6} {
		var b bytes.Buffer
		if err := WriteRunsText(&b, many(t), TextOptions{Verbose: verbose}); err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(b.String(), ", scenario "); got != want {
			t.Errorf("verbose %t: %d of 6 runs are printed in full, want %d", verbose, got, want)
		}
	}
}

func TestAxisHasATickAtItsMaximum(t *testing.T) {
	for hi, want := range map[float64][]string{
		20: {"0", "5", "10", "15", "20"}, 13: {"0", "5", "10", "13"}, 21: {"0", "10", "21"}, 25: {"0", "10", "20", "25"}, 0: {"0"},
	} {
		var got []string
		for _, tick := range (valueScale{hi: hi, top: panelTop, bottom: panelBottom}).ticks() {
			got = append(got, tick.Label)
		}
		if !slices.Equal(got, want) {
			t.Errorf("up to %g: %q, want %q", hi, got, want)
		}
	}
}

func TestOutcomeOfSeveralRuns(t *testing.T) {
	for name, c := range map[string]struct {
		runs []judge.Outcome
		want judge.Outcome
	}{
		"no run is never green":       {nil, judge.OutcomeInconclusive},
		"all pass":                    {[]judge.Outcome{judge.Pass, judge.Pass}, judge.Pass},
		"one undecided":               {[]judge.Outcome{judge.Pass, judge.OutcomeInconclusive}, judge.OutcomeInconclusive},
		"invalid outranks undecided":  {[]judge.Outcome{judge.OutcomeInconclusive, judge.Invalid, judge.Pass}, judge.Invalid},
		"failure outranks everything": {[]judge.Outcome{judge.Invalid, judge.Fail, judge.OutcomeInconclusive}, judge.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			var vs []judge.Verdict
			for _, o := range c.runs {
				vs = append(vs, judge.Verdict{Outcome: o})
			}
			if got := worstOutcome(vs); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestTextStaysInsideItsWidth(t *testing.T) {
	for _, width := range []int{76, 80, 100, 140} {
		for name, r := range variants(t) {
			var b bytes.Buffer
			if err := WriteRunsText(&b, []RunData{r}, TextOptions{Width: width}); err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(b.String()) {
				if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > width {
					t.Errorf("%s at %d columns: a line has %d: %s", name, width, n, line)
				}
			}
		}
	}
}

func TestTextWithoutColorHasNoEscapeCodes(t *testing.T) {
	var b bytes.Buffer
	if err := WriteRunsText(&b, append(runs(t), hostile(t)), TextOptions{Verbose: true}); err != nil {
		t.Fatal(err)
	}
	if i := bytes.IndexFunc(b.Bytes(), func(r rune) bool { return r < ' ' && r != '\n' }); i >= 0 {
		t.Errorf("a control character at byte %d: %q", i, b.Bytes()[i:i+20])
	}
}

func TestWrap(t *testing.T) {
	for name, c := range map[string]struct {
		text  string
		width int
		want  []string
	}{
		"fits":                   {"0 → 100 → 0", 11, []string{"0 → 100 → 0"}},
		"arrow stays with value": {"0 → 100 → 0", 8, []string{"0 →", "100 → 0"}},
		"cuts a long word":       {"abcdefgh ij", 3, []string{"abc", "def", "gh", "ij"}},
		"empty":                  {"", 5, []string{""}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := wrap(c.text, c.width); !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestJSONCanBeReadAgain(t *testing.T) {
	for name, r := range variants(t) {
		var b bytes.Buffer
		if err := WriteVerdictJSON(&b, r.Verdict); err != nil {
			t.Fatal(err)
		}
		var back judge.Verdict
		if err := json.Unmarshal(b.Bytes(), &back); err != nil {
			t.Fatal(err)
		}
		for i, c := range r.Verdict.Claims { // these fields are not stored
			back.Claims[i].Expected, back.Claims[i].Values, back.Claims[i].Unit = c.Expected, c.Values, c.Unit
		}
		if !reflect.DeepEqual(back, r.Verdict) {
			t.Errorf("%s: the verdict changed in a JSON round trip", name)
		}
	}
}

func TestJSONHasNoNullLists(t *testing.T) {
	var b bytes.Buffer
	if err := WriteVerdictJSON(&b, judge.Verdict{}); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(b.String(), "null") {
		t.Error(b.String())
	}
}

func TestJUnitNeverTurnsGreenSilently(t *testing.T) {
	reported, noClaim := failing(t).Verdict,
		judge.Verdict{Outcome: judge.OutcomeInconclusive, Reasons: []string{"the prediction makes no claim"}}
	reported.Gate, reported.Outcome = judge.Gate{Claims: "report", Guards: "report"}, judge.Pass
	for name, c := range map[string]struct {
		verdict                 judge.Verdict
		tests, failures, errors int
	}{
		"pass with a broken guard that is reported only": {passing(t).Verdict, 10, 0, 0},
		"fail: one claim and one guard":                  {failing(t).Verdict, 10, 2, 0},
		"inconclusive: three claims":                     {inconclusive(t).Verdict, 10, 0, 3},
		"invalid: every case":                            {invalid(t).Verdict, 10, 0, 10},
		"broken, but reported only":                      {reported, 10, 0, 0},
		"no claim":                                       {noClaim, 1, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			suites := readJUnit(t, c.verdict)
			if suites.Tests != c.tests || suites.Failures != c.failures || suites.Errors != c.errors {
				t.Errorf("got %d tests, %d failures, %d errors; want %d, %d, %d", suites.Tests, suites.Failures,
					suites.Errors, c.tests, c.failures, c.errors)
			}
			failures, errs := 0, 0
			for _, s := range suites.Suites {
				for _, tc := range s.Cases {
					if tc.Failure != nil {
						failures++
					}
					if tc.Error != nil {
						errs++
					}
				}
			}
			if failures != c.failures || errs != c.errors {
				t.Errorf("counts say %d and %d, cases say %d and %d", c.failures, c.errors, failures, errs)
			}
		})
	}
}

func readJUnit(t *testing.T, vs ...judge.Verdict) (out junitSuites) {
	t.Helper()
	var b bytes.Buffer
	if err := WriteRunsJUnit(&b, vs); err != nil {
		t.Fatal(err)
	}
	if err := xml.Unmarshal(b.Bytes(), &out); err != nil {
		t.Fatalf("%v in\n%s", err, b.String())
	}
	return out
}

func TestJUnitShowsBrokenReportOnlyGuard(t *testing.T) {
	for _, c := range readJUnit(t, passing(t).Verdict).Suites[0].Cases {
		if strings.HasPrefix(c.Name, "guard overload") {
			if c.SystemOut == nil || !strings.HasPrefix(c.SystemOut.Text, "EXCEEDED (as predicted); this fails the run only with --fail-on") {
				t.Errorf("system-out is %v", c.SystemOut)
			}
			return
		}
	}
	t.Error("no case for the guard")
}

func TestJUnitGroupsRepetitionsAndSurvivesHostileText(t *testing.T) {
	suites := readJUnit(t, append(verdicts(t), hostile(t).Verdict)...).Suites
	if len(suites) != 2 {
		t.Fatalf("got %d suites, want one per cell: 2", len(suites))
	}
	names := map[string]bool{}
	for _, c := range suites[0].Cases {
		if names[c.Name] {
			t.Errorf("two cases are named %q", c.Name)
		}
		names[c.Name] = true
	}
}

func TestMarkdownTablesKeepTheirColumns(t *testing.T) {
	var b bytes.Buffer
	if err := WriteRunsMarkdown(&b, append(runs(t), hostile(t)), 0); err != nil {
		t.Fatal(err)
	}
	columns := 0
	for line := range strings.Lines(b.String()) {
		if !strings.HasPrefix(line, "|") {
			columns = 0
			continue
		}
		n := strings.Count(strings.ReplaceAll(line, `\|`, ""), "|")
		if columns != 0 && n != columns {
			t.Errorf("a row has %d columns, its table %d: %s", n, columns, line)
		}
		columns = n
	}
	if strings.Contains(b.String(), "<script") {
		t.Error("mark-up got through")
	}
}

func TestErrorsOfTheWriterAreReturned(t *testing.T) {
	full := errors.New("disk full")
	for name, render := range map[string]func() error{
		"text":     func() error { return WriteRunsText(failWriter{full}, runs(t), TextOptions{}) },
		"json":     func() error { return WriteVerdictJSON(failWriter{full}, passing(t).Verdict) },
		"runs":     func() error { return WriteRunsJSON(failWriter{full}, verdicts(t), 0) },
		"junit":    func() error { return WriteRunsJUnit(failWriter{full}, verdicts(t)) },
		"markdown": func() error { return WriteRunsMarkdown(failWriter{full}, runs(t), 0) },
		"html":     func() error { return WriteRunHTML(failWriter{full}, passing(t)) },
	} {
		t.Run(name, func(t *testing.T) {
			if err := render(); !errors.Is(err, full) {
				t.Errorf("got %v", err)
			}
		})
	}
}

type failWriter struct{ err error }

func (w failWriter) Write([]byte) (int, error) { return 0, w.err }

func TestAlign(t *testing.T) {
	for name, c := range map[string]struct {
		observed, predicted []float64
		match               []int
		missing             []missingValue
	}{
		"followed":           {[]float64{0, 100, 0}, []float64{0, 100, 0}, []int{0, 1, 2}, nil},
		"one too many":       {[]float64{0, 100, 50, 0}, []float64{0, 100, 0}, []int{0, 1, -1, 2}, nil},
		"one too few":        {[]float64{0, 20}, []float64{0, 2, 20}, []int{0, 2}, []missingValue{{1, 1}}},
		"cut short":          {[]float64{0, 100}, []float64{0, 100, 0}, []int{0, 1}, []missingValue{{2, 2}}},
		"another value":      {[]float64{0, 90, 0}, []float64{0, 100, 0}, []int{0, -1, 2}, []missingValue{{1, 1}}},
		"nothing in common":  {[]float64{1, 2}, []float64{3}, []int{-1, -1}, []missingValue{{0, 2}}},
		"nothing observed":   {nil, []float64{3}, []int{}, []missingValue{{0, 0}}},
		"late first value":   {[]float64{5, 0, 100}, []float64{0, 100}, []int{-1, 0, 1}, nil},
		"skips to the known": {[]float64{100, 0}, []float64{0, 100, 0}, []int{1, 2}, []missingValue{{0, 0}}},
	} {
		t.Run(name, func(t *testing.T) {
			got := align(c.observed, c.predicted)
			if !slices.Equal(got.match, c.match) || !slices.Equal(got.missing, c.missing) {
				t.Errorf("got %v missing %v, want %v missing %v", got.match, got.missing, c.match, c.missing)
			}
		})
	}
}

func TestNiceTicks(t *testing.T) {
	for name, c := range map[string]struct {
		lo, hi float64
		n      int
		want   []float64
	}{
		"percent":   {0, 100, 4, []float64{0, 50, 100}},
		"pods":      {0, 20, 4, []float64{0, 5, 10, 15, 20}},
		"fractions": {0, 1, 4, []float64{0, 0.5, 1}},
		"negative":  {-10, 10, 4, []float64{-10, -5, 0, 5, 10}},
		"empty":     {3, 3, 4, []float64{3}},
		"infinite":  {0, math.Inf(1), 4, []float64{0}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := niceTicks(c.lo, c.hi, c.n); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

func TestEndLabelsDoNotOverlap(t *testing.T) {
	labels := []endLabel{{Y: 140}, {Y: 28}, {Y: 141}, {Y: 142}, {Y: 30}}
	separateLabels(labels)
	for i := 1; i < len(labels); i++ {
		if gap := labels[i].Y - labels[i-1].Y; gap < labelGap {
			t.Errorf("labels %d and %d are %.1f apart", i-1, i, gap)
		}
	}
	if last := labels[len(labels)-1].Y; last > panelBottom+4 {
		t.Errorf("the last label hangs out at %.1f", last)
	}
}

func TestEveryFormatShowsSourceEdits(t *testing.T) {
	r := passing(t)
	r.Verdict.Components = append(r.Verdict.Components,
		recording.Component{Name: "istiod", Version: "../fork", BaseRelease: "1.28.0", Edits: []string{"push debounce 1s"}})
	for name, render := range map[string]func(*bytes.Buffer) error{
		"text":     func(b *bytes.Buffer) error { return WriteRunsText(b, []RunData{r}, TextOptions{}) },
		"json":     func(b *bytes.Buffer) error { return WriteVerdictJSON(b, r.Verdict) },
		"junit":    func(b *bytes.Buffer) error { return WriteRunsJUnit(b, []judge.Verdict{r.Verdict}) },
		"markdown": func(b *bytes.Buffer) error { return WriteRunsMarkdown(b, []RunData{r}, 0) },
		"html":     func(b *bytes.Buffer) error { return WriteRunHTML(b, r) },
	} {
		t.Run(name, func(t *testing.T) {
			var b bytes.Buffer
			if err := render(&b); err != nil {
				t.Fatal(err)
			}
			for _, want := range []string{"push debounce 1s", "1.28.0"} {
				if !strings.Contains(b.String(), want) {
					t.Errorf("%q is not said", want)
				}
			}
		})
	}
}

func TestEveryFormatRendersARunThatCannotBeRead(t *testing.T) {
	v := judge.UnreadableVerdict(recording.Header{}, "the recording is truncated: its trailer is missing")
	var b bytes.Buffer
	for name, err := range map[string]error{
		"text": WriteRunsText(&b, []RunData{{Verdict: v}}, TextOptions{}), "json": WriteVerdictJSON(&b, v), "junit": WriteRunsJUnit(&b, []judge.Verdict{v}),
		"markdown": WriteRunsMarkdown(&b, []RunData{{Verdict: v}}, 0), "html": WriteRunHTML(&b, RunData{Verdict: v}),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if n := strings.Count(b.String(), "the recording is truncated"); n < 5 {
		t.Errorf("the reason is given %d times in five formats", n)
	}
}
