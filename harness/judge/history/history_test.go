package history_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/util/lists"
)

var firstNight = time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)

func record(drill string, at time.Duration, version string, cells ...history.CellRecord) *history.Record {
	return &history.Record{Format: history.RecordFormat, ID: fmt.Sprint(drill, at), Began: firstNight.Add(at), Drill: drill, Cells: cells,
		Setups: []history.Setup{{Versions: map[string]string{"argo-rollouts": version}}}}
}

const day = 24 * time.Hour

// cellByLetter maps the letters of a script to results.
var cellByLetter = map[rune]history.CellRecord{
	'.': {Result: history.Safe}, 'U': {Result: history.Unsafe}, 'F': {Result: history.Unsafe, FailsJob: true},
	'M': {Result: history.Unsafe, Mispredicted: true}, 'm': {Result: history.Inconclusive, Mispredicted: true},
	'x': {Result: history.Unsafe, Mixed: true}, 'i': {Result: history.Invalid}, '?': {Result: history.Inconclusive},
	'n': {Result: history.NotRun}, 'g': {Result: history.Unsafe, Gate: history.Undecided},
	'p': {Result: history.Incomplete, Reason: "only 2 of 180 cases ran"},
}

// nights returns one campaign of one cell for each letter. "^" changes the version before the next night,
// and "-" is a gate that found no newer release.
func nights(script string) (out []*history.Record) {
	version := 1
	for _, letter := range script {
		if letter == '^' {
			version++
			continue
		}
		c := cellByLetter[letter]
		c.Name, c.Variant = "cell", fmt.Sprint("v", version)
		out = append(out, record("drill", time.Duration(len(out))*day, c.Variant, c))
		if r := out[len(out)-1]; letter == '-' {
			r.UpToDate, r.Cells, r.Setups = true, nil, nil
		}
	}
	return out
}

// notified returns the kinds of the changes that notify.
func notified(h *history.History) string {
	notifying := lists.Filter(h.Changes, func(c history.Change) bool { return c.Notify })
	return strings.Join(lists.Map(notifying, func(c history.Change) string { return string(c.Kind) }), ", ")
}

func TestStatusAndNotification(t *testing.T) {
	t.Parallel()
	clean := strings.Repeat(".", 25)
	for _, c := range []struct {
		script   string
		status   history.Status
		since    int // the day of the month, or 0
		notified string
	}{
		{".", history.Steady, 0, ""},
		{"FF-", history.Removed, 0, ""},
		{"..---", history.Removed, 0, ""},
		{"..--^.", history.Steady, 0, "version"},
		{"..--^F", history.TooEarly, 5, "new failure, version"},
		{"--.", history.Steady, 0, "added"},
		{"F", history.TooEarly, 1, "new failure"},
		{"FF", history.Steady, 0, ""},
		{"nF", history.TooEarly, 2, "new failure"},
		{"FFF^.^F", history.TooEarly, 5, "new failure, version"},
		{"p", history.Unfinished, 0, "incomplete"},
		{"pp", history.Unfinished, 0, ""},
		{"..p", history.Unfinished, 0, "incomplete"},
		{"FFp", history.Unfinished, 0, "incomplete"},
		{"ppn", history.NoResult, 0, "no result"},
		{"ppF", history.TooEarly, 3, "new failure"},
		{"FppF", history.TooEarly, 4, "new failure"},
		{"...^UUp", history.Regression, 4, "incomplete"},
		{"UUU", history.Steady, 0, ""},
		{"...^.", history.Steady, 0, "version"},
		{"...U", history.TooEarly, 4, "new failure"},
		{"...UU", history.TooEarly, 4, ""},
		{"...UUUUU", history.Regression, 4, ""},
		{clean + "UU", history.Regression, 26, ""},
		{"...^U", history.TooEarly, 4, "new failure, version"},
		{"...^UU", history.Regression, 4, ""},
		{"...^Ui?U", history.Regression, 4, ""},
		{"UUU^MM", history.Regression, 4, ""},
		{"...^UUU^.", history.TooEarly, 7, "fixed, version"},
		{"...^UUU^..", history.Fixed, 7, ""},
		{"U^" + clean + clean, history.Steady, 0, ""},
		{"...^U^.", history.Steady, 0, "fixed, version"},
		{"...U.", history.Flaky, 0, "flaky"},
		{"...U..U", history.Flaky, 0, ""},
		{"...U..U.", history.Flaky, 0, ""},
		{"...U..M", history.Flaky, 0, "new failure"},
		{".^.^.^.^.^U^.", history.Steady, 0, "fixed, version"},
		{".^.^.^.^.^U^.^U^.", history.Flaky, 0, "flaky, version"},
		{"...x", history.Flaky, 0, "flaky"},
		{".U." + clean + clean, history.Steady, 0, ""},
		{"..U...U....U..UUUU", history.Flaky, 0, ""},
		{"..U...U....U..UUUUU", history.Regression, 15, "new failure"},
		{".U.UU.U.U.UU" + clean[:14], history.Fixed, 13, ""},
		{"...i", history.Steady, 0, "no result"},
		{"...in", history.Steady, 0, ""},
		{"..i.?.n..", history.Steady, 0, ""},
		{"UUUn", history.Steady, 0, "no result"},
		{"MMm", history.Steady, 0, ""},
		{"ggF", history.Steady, 0, ""},
		{"FFg", history.Steady, 0, ""},
		{"nn", history.NoResult, 0, ""},
	} {
		h := history.Analyze(nights(c.script))
		cell, since := h.Cells[0], 0
		if cell.Since != nil {
			since = cell.Since.Index + 1
		}
		if len(h.Cells) != 1 || cell.Status != c.status || since != c.since || notified(h) != c.notified {
			t.Errorf("%s: %s since %d, notified of %q; want %s since %d, %q (%s)", c.script, cell.Status, since, notified(h),
				c.status, c.since, c.notified, cell.Explanation)
		}
	}
}

func TestNewVersionOfReckonIsOnlyListed(t *testing.T) {
	t.Parallel()
	records := nights("..")
	records[1].Setups[0].Versions[history.ReckonComponent] = "v2"
	if h := history.Analyze(records); h.HasChanged() || len(h.Changes) != 1 {
		t.Errorf("got the changes %v", h.Changes)
	}
}

func TestDifferences(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{".^U": "argo-rollouts v1 → v2", ".^iU": "argo-rollouts v1 → v2", ".U": "nothing recorded differs"} {
		if got := history.Analyze(nights(script)).Cells[0].Since.Differences.String(); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestCellsKeepTheirIdentity(t *testing.T) {
	t.Parallel()
	run := func(drill string, at time.Duration, variants ...string) *history.Record {
		return record(drill, at, "v1", lists.Map(variants, func(v string) history.CellRecord {
			return history.CellRecord{Name: "c", Variant: v, Result: history.Safe}
		})...)
	}
	type records = []*history.Record
	for name, c := range map[string]struct {
		records         records
		cells, notified string
	}{
		"seen twice":        {records{run("a", 0, "v1"), run("a", 0, "v1")}, "a c +", ""},
		"runs in one hour":  {records{run("a", 0, "v1"), run("a", time.Minute, "v2"), run("a", time.Hour, "v1")}, "a c +++", ""},
		"one of two raised": {records{run("a", 0, "v1", "v2"), run("a", day, "v2", "v3")}, "a c (v3) ++; a c (v2) ++", ""},
		"version added":     {records{run("a", 0, "v2"), run("a", day, "v1", "v2")}, "a c (v2) ++; a c (v1) -+", "added"},
		"version removed":   {records{run("a", 0, "v1", "v2"), run("a", day, "v2")}, "a c (v1) +-; a c (v2) ++", "missing"},
		"a job per version": {records{run("a", 0, "v1"), run("a", 1, "v2"), run("a", day, "v1"), run("a", day+1, "v2"),
			run("a", 2*day, "v1"), run("a", 2*day+1, "v3")}, "a c (v1) +++; a c (v3) +++", ""},
		"a manual run before the night": {records{run("a", 0, "v1"), run("b", 1, "v1"), run("a", 20*time.Hour, "v1"),
			run("b", day, "v1"), run("a", day+1, "v1")}, "a c +++; b c +-+", ""},
		"a drill stops": {records{run("a", 0, "v1"), run("b", 1, "v1"), run("a", day, "v1"), run("b", day+1, "v1"),
			run("a", 2*day, "v1")}, "a c +++; b c ++-", "missing"},
		"a weekly drill": {records{run("a", 0, "v1"), run("a", day, "v1"), run("b", day+1, "v1"), run("a", 2*day, "v1")},
			"a c +++; b c -+-", ""},
	} {
		h := history.Analyze(c.records)
		cells := strings.Join(lists.Map(h.Cells, func(c history.Cell) string {
			return c.Drill + " " + c.Name + " " + strings.Join(lists.Map(c.Points, func(p history.Point) string {
				return map[bool]string{true: "-", false: "+"}[p.CellRecord == nil]
			}), "")
		}), "; ")
		if cells != c.cells || notified(h) != c.notified {
			t.Errorf("%s: got %q and %q, want %q and %q", name, cells, notified(h), c.cells, c.notified)
		}
	}
}

// measured returns nights with the given values of one measure.
func measured(script string, m history.Measure, values ...float64) []*history.Record {
	records := nights(script)
	for i, r := range records {
		r.Measures, r.Cells[0].Measures, r.Cells[0].Values = []history.Measure{m}, []int{0}, values[i:i+1]
	}
	return records
}

func TestValuesBeyondNoise(t *testing.T) {
	t.Parallel()
	load := history.Measure{Kind: history.Guard, ID: "overload", Title: "Load", Unit: "x", Limit: 1.5}
	settle := history.Measure{Kind: history.Reconvergence, ID: "update", Title: "Time", Unit: "s"}
	for _, c := range []struct {
		records []*history.Record
		want    string
	}{
		{measured("UUUU", load, 10, 10, 10, 20), "Load was 10x, now 20x; the limit is 1.5x"},
		{measured("UUUUU", load, 10, 10, 10, 20, 20), ""},
		{measured("UUUU", load, 10, 10, 10, 10.5), ""},
		{measured("UUUU", load, 8, 12, 10, 14), ""},
		{measured("UU", load, 10, 20), ""},
		{measured("U^U", load, 10, 20), "Load was 10x, now 20x; the limit is 1.5x"},
		{measured("UUU^UUU^U", load, 10, 10, 10, 20, 20, 20, 10), "Load was 20x, now 10x; the limit is 1.5x"},
		{measured("UUUU", load, 1.5, 1.4, 1.5, 1.51), "Load was 1.4x to 1.5x, now 1.51x; the limit is 1.5x"},
		{measured("....", settle, 0.1, 0.1, 0.1, 0.9), ""},
		{measured("....", settle, 1, 1.1, 1, 30), "Time was 1 s to 1.1 s, now 30 s"},
	} {
		got := ""
		for _, change := range history.Analyze(c.records).Changes {
			if change.Kind == history.ChangeGuard && change.Notify || change.Kind == history.ChangeDuration && !change.Notify {
				got += change.Description
			}
		}
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func randomScript(r *rand.Rand, length int, unsafeRate float64) string {
	script := slices.Repeat([]byte{'.'}, length)
	for i := range script {
		if r.Float64() < unsafeRate {
			script[i] = 'U'
		} else if r.Float64() < 0.05 {
			script[i] = 'i'
		}
	}
	return string(script)
}

// A cell that fails at a constant rate has not regressed, even if its manifests change every night.
func TestFlakyCellsRarelyRaiseFalseAlarms(t *testing.T) {
	t.Parallel()
	const trials = 1000
	for _, rate := range []float64{0.05, 0.2, 0.5, 0.8} {
		for separator, maxRegressions := range map[string]int{"": trials / 100, "^": 2 * trials / 100} {
			r, regressions, alarms := rand.New(rand.NewPCG(1, 2)), 0, 0
			for range trials {
				h := history.Analyze(nights(strings.Join(strings.Split(randomScript(r, 30, rate), ""), separator)))
				if h.Cells[0].Status == history.Regression {
					regressions++
				}
				if strings.Contains(notified(h), "new failure") {
					alarms++
				}
			}
			t.Logf("rate %g%s: %d regressions and %d new failures in %d trials", rate, separator, regressions, alarms, trials)
			if regressions > maxRegressions || alarms > 4*trials/100 {
				t.Error("too many false alarms")
			}
		}
	}
}

func TestLastingFailuresOfFlakyCellsAreFound(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		script := "..." + randomScript(r, 27, 0.2) + strings.Repeat("U", 14)
		if c := history.Analyze(nights(script)).Cells[0]; c.Status != history.Regression {
			t.Errorf("%s is %s: %s", script, c.Status, c.Explanation)
		}
	}
}

func TestNoisyValuesRarelyNotify(t *testing.T) {
	t.Parallel()
	r, alarms := rand.New(rand.NewPCG(5, 6)), 0
	for range 2000 {
		values := make([]float64, 4+r.IntN(30))
		for i := range values {
			values[i] = 10 + 2*r.NormFloat64()
		}
		if history.Analyze(measured(strings.Repeat(".", len(values)), history.Measure{Kind: history.Guard, Limit: 100}, values...)).HasChanged() {
			alarms++
		}
	}
	if alarms > 2 {
		t.Errorf("%d of 2000 nights notified", alarms)
	}
}
