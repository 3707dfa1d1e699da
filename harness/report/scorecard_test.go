package report

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/util/testutil/plainwords"
)

var scorecardWriters = map[string]func(io.Writer, scorecard.Scorecard, int) error{
	"txt": func(w io.Writer, s scorecard.Scorecard, code int) error {
		return WriteScorecardText(w, s, code, TextOptions{})
	},
	"xml":  WriteScorecardJUnit,
	"md":   WriteScorecardMarkdown,
	"json": WriteScorecardJSON,
	"html": WriteScorecardHTML,
}

func renderScorecard(t *testing.T, format string, s scorecard.Scorecard, exitCode int) string {
	t.Helper()
	var b bytes.Buffer
	if err := scorecardWriters[format](&b, s, exitCode); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// scorecardRuns has one cell for each kind of outcome.
func scorecardRuns() []scorecard.Run {
	run := func(cell string, g judge.GuardResult) scorecard.Run {
		return scorecard.Run{Cell: cell, Report: "runs/" + cell + "/report.html", Verdict: &judge.Verdict{Outcome: judge.Pass, Guards: []judge.GuardResult{g}}}
	}
	overload := func(pods int, worst float64) judge.GuardResult {
		return judge.GuardResult{ID: "overload", Status: judge.StatusBroken, Unit: "x", Limit: 1.5, Worst: &worst,
			Impact: fmt.Sprintf("sent 50 %% of traffic to as few as 1 of %d pods", pods)}
	}
	repeated := run("large", overload(18, 9))
	repeated.Verdict.RepeatReason = "the API server stalled for 2 s"
	return []scorecard.Run{
		run("safe", judge.GuardResult{ID: "stuck", Status: judge.StatusHeld}), repeated, run("small", overload(4, 2)),
		run("gap", judge.GuardResult{ID: "errors", Title: "Failed requests", Status: judge.Inconclusive, Why: "the machine was too busy"}),
		{Cell: "error", Err: "etcd did not start"},
	}
}

func asking(q scorecard.Question, t scorecard.PlannedRun) scorecard.PlannedQuestion {
	t.Args = []string{"run", "rollout", "--rollout", ".#shop/cart", "--set", "script=[update, roll back]"}
	return scorecard.PlannedQuestion{Question: q, Runs: []scorecard.PlannedRun{t}}
}

func sheetRow(name, file string, entries ...scorecard.PlannedQuestion) scorecard.Row {
	ref := findings.WorkloadRef{Name: name, Manifest: findings.Location{File: file, Line: 1}}
	return scorecard.Row{Workload: scorecard.Workload{WorkloadRef: ref, Kind: "Rollout", Selector: name},
		Questions: entries}
}

// mixedScorecard has most kinds of answers. own is put wherever a user's text can appear.
func mixedScorecard(own string) scorecard.Scorecard {
	file := "base/rollout" + own + ".yaml"
	f := findings.Finding{Rule: "rollback", Summary: "A rollback overloads it" + own + ".", FixLocation: findings.Location{File: file, Line: 55},
		Violations: []findings.Violation{{Guard: "overload"}}, Fixes: []findings.Fix{{Description: "remove rollbackWindow" + own,
			Cost: "a rollback walks all steps", Diff: "--- a/" + file + "\n+++ b/" + file + "\n@@ -4,2 +4,0 @@\n-  rollbackWindow:" + own + "\n-    revisions: 3\n"}}}
	isAccepted := f
	isAccepted.AcceptReason = "we roll forward" + own
	update := asking(scorecard.QuestionUpdate, scorecard.PlannedRun{Cell: "safe", Caveat: "no real requests, because Istio routes the traffic" + own})
	rollback := func(cell string, f findings.Finding) scorecard.PlannedQuestion {
		return asking(scorecard.QuestionRollback, scorecard.PlannedRun{Cell: cell, Findings: []findings.Finding{f}})
	}
	unread := findings.UnrenderedSource{Location: findings.Location{File: "charts/search" + own, Line: 1}, Name: "chart search", Cause: "it does not render"}
	planned := scorecard.Plan{
		Scope: scorecard.Scope{Version: "v1.8.2", VersionSource: "platform" + own + ".yaml:11", NotSelected: 3,
			Unread: []findings.Finding{unread.Finding()}, Notes: []string{"The replica count is assumed" + own + "."}},
		Rows: []scorecard.Row{
			sheetRow("dev/cart"+own, file, update, rollback("small", isAccepted),
				scorecard.PlannedQuestion{Question: scorecard.QuestionBadRelease, NotApplicable: "it has no analysis" + own}),
			sheetRow("staging/cart"+own, file, update, rollback("small", f), asking(scorecard.QuestionDrain, scorecard.PlannedRun{Cell: "error"}),
				asking(scorecard.QuestionFindings, scorecard.PlannedRun{Cell: "safe", Predicted: &f})),
			sheetRow("prod/cart"+own, file, asking(scorecard.QuestionUpdate, scorecard.PlannedRun{Cell: "gap"}), rollback("large", f),
				scorecard.PlannedQuestion{Question: scorecard.QuestionBadRelease, NotTested: "its query reads no request metric" + own},
				asking(scorecard.QuestionDrain, scorecard.PlannedRun{Cell: "safe"})),
		},
	}
	planned.Command = []string{"reckon", "test", "apps" + own}
	planned.Rows[2].Equivalent = []findings.WorkloadRef{{Name: "prod-eu/cart" + own, DeployedAs: "overlay eu" + own}}
	return scorecard.Fill(planned, scorecardColumns, scorecardRuns())
}

func TestScorecardFormatsMatchTheirGoldenFiles(t *testing.T) {
	for format := range scorecardWriters {
		got := renderScorecard(t, format, mixedScorecard(""), 1)
		if format == "html" {
			_, got, _ = strings.Cut(got, "</style>") // other tests cover the style sheets
		}
		golden.Check(t, "scorecard/mixed."+format, []byte(got))
		if format != "json" { // it also has the arguments of reckon run
			plainwords.Check(t, got)
		}
	}
}

func TestEveryFormatShowsACautionAndItsDuration(t *testing.T) {
	row := sheetRow("shop/cart", "cart.yaml", asking(scorecard.QuestionUpdate,
		scorecard.PlannedRun{Cell: "small", Premises: []scorecard.Premise{{Text: "This assumes 3 nodes."}}}))
	row.RouterDelay = 1
	runs := scorecardRuns()
	runs[2].Verdict.Guards[0].SecondsAboveLimit = 0.02
	card := scorecard.Fill(scorecard.Plan{Rows: []scorecard.Row{row}}, scorecardColumns, runs)
	const duration = "exceeded for 20 ms, which is less than the 1 s that the router"
	for _, c := range []struct {
		format string
		failOn scorecard.Answer
		want   []string
	}{
		{"txt", "", []string{"PASSED nothing unsafe, but 1 warning in 1 of 1 workload", "warning 1", duration}},
		{"txt", scorecard.Caution, []string{"WARNING 1 warning in 1 of 1 workload; --fail-on warning fails the test"}},
		{"md", "", []string{"**warning 1**", duration}},
		{"html", "", []string{"warning", duration}},
		{"json", "", []string{`"caution": 1`, `"seconds": 0.02`}},
		{"xml", "", []string{`<skipped message="warning: `, duration}},
		{"xml", scorecard.Caution, []string{`<failure `, `type="caution"`}},
	} {
		card.FailOn = c.failOn
		got := strings.Join(strings.Fields(renderScorecard(t, c.format, card, 0)), " ")
		for _, want := range append(c.want, "This assumes 3 nodes.") {
			if !strings.Contains(got, want) {
				t.Errorf("%s: want %q in\n%s", c.format, want, got)
			}
		}
	}
}

func TestScorecardExplainsTheColumnOfAChange(t *testing.T) {
	card := mixedScorecard("")
	for _, hasColumn := range []bool{false, true} {
		if hasColumn {
			card.Questions = append(card.Questions, scorecard.QuestionChange)
			card.Columns = append(card.Columns, scorecard.Column{Question: scorecard.QuestionChange, Text: "Safe?"})
		}
		for _, format := range []string{"txt", "md"} {
			if got := renderScorecard(t, format, card, 1); strings.Contains(got, "Change: Safe?") != hasColumn {
				t.Errorf("with the column: %t, got\n%s", hasColumn, got)
			}
		}
	}
}

func TestScorecardExplainsItsCounts(t *testing.T) {
	for want, change := range map[string]func(*scorecard.Scorecard){
		"; 3 not selected (see --all).":   func(*scorecard.Scorecard) {},
		"; 3 not selected by --workload.": func(s *scorecard.Scorecard) { s.IsSelectedByName = true },
		"; 3 not selected.":               func(s *scorecard.Scorecard) { s.From = "v1.7.2" },
	} {
		card := mixedScorecard("")
		change(&card)
		if got := renderScorecard(t, "json", card, 1); !strings.Contains(got, want) {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}

func TestTheLeadTheTableAndTheLastLineCountTheSameProblems(t *testing.T) {
	certain := func(q scorecard.Question, rules ...findings.RuleID) scorecard.PlannedQuestion {
		return scorecard.PlannedQuestion{Question: q,
			CertainProblems: lists.Map(rules, func(id findings.RuleID) findings.Finding {
				return findings.Finding{Rule: id, Summary: "It has " + string(id) + ".", IsCaution: id == "mild"}
			})}
	}
	existing := certain(scorecard.QuestionAbort, "old")
	existing.HasKnownProblems = true
	for name, c := range map[string]struct {
		errors []findings.RuleID
		want   []string
	}{
		"the errors of check repeat a question": {[]findings.RuleID{"first"}, []string{
			"UNSAFE 2 new problems in 1 of 1 workload: 1 unsafe, 1 warning",
			"DRAIN shop/cart UNSAFE 1 UNSAFE 1 existing warning 2 UNSAFE 1 shop/cart (update, rollback) ",
			"Exit code 1: 1 new unsafe problem, 1 new warning."}},
		"no question shows an error of check": {[]findings.RuleID{"first", "second"}, []string{
			"UNSAFE 3 new problems in 1 of 1 workload: 2 unsafe, 1 warning",
			"DRAIN ERRORS shop/cart UNSAFE 1 UNSAFE 1 existing warning 3 UNSAFE 1,2 ",
			"UNSAFE 2 shop/cart (other errors)",
			"reckon test . --against main --workload shop/cart --question findings",
			"Exit code 1: 2 new unsafe problems, 1 new warning."}},
	} {
		row := sheetRow("shop/cart", "cart.yaml", certain(scorecard.QuestionUpdate, "first"),
			certain(scorecard.QuestionRollback, "first"), existing, certain(scorecard.QuestionDrain, "mild"),
			certain(scorecard.QuestionFindings, c.errors...))
		scope := scorecard.Scope{Against: "main", Command: []string{"reckon", "test", ".", "--against", "main"}}
		card := scorecard.Fill(scorecard.Plan{Scope: scope, Rows: []scorecard.Row{row}}, scorecardColumns, nil)
		got := strings.Join(strings.Fields(renderScorecard(t, "txt", card, 1)), " ")
		for _, want := range append(c.want, "Not shown: 1 existing problem.") {
			if !strings.Contains(got, want) {
				t.Errorf("%s: want %q in\n%s", name, want, got)
			}
		}
		for format, isListed := range map[string]bool{"txt": false, "md": false, "html": true, "json": true} {
			if strings.Contains(renderScorecard(t, format, card, 1), "It has old.") != isListed {
				t.Errorf("%s: want the existing problem listed in %s: %t", name, format, isListed)
			}
		}
	}
}

func TestAMinorWarningIsOnlyCountedUnlessItFailsTheTest(t *testing.T) {
	row := func(name string, isMinor bool) scorecard.Row {
		f := findings.Finding{Rule: findings.RuleIDShutdownDelay, Summary: name + " stops early.", IsCaution: true,
			IsMinor: isMinor, Traits: findings.Traits{IsCommon: true}}
		return sheetRow(name, name+".yaml",
			scorecard.PlannedQuestion{Question: scorecard.QuestionUpdate, CertainProblems: []findings.Finding{f}})
	}
	planned := scorecard.Plan{Rows: []scorecard.Row{row("cache", true), row("web", false)}}
	for failOn, wants := range map[scorecard.Answer][]string{
		"": {"1 warning in 1 of 2 workloads", "cache minor web warning 1 ",
			"Not shown: 1 minor warning (shutdown-delay)"},
		scorecard.Caution: {"2 warnings in 2 of 2 workloads", "cache warning 2 web warning 1 ", "cache stops early"},
	} {
		planned.FailOn = failOn
		card := scorecard.Fill(planned, scorecardColumns, nil)
		got := strings.Join(strings.Fields(renderScorecard(t, "txt", card, 0)), " ")
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("--fail-on %q: want %q in\n%s", failOn, want, got)
			}
		}
	}
}

func TestScorecardLeadsWithSafeOnlyIfEverythingIs(t *testing.T) {
	safe := asking(scorecard.QuestionUpdate, scorecard.PlannedRun{Cell: "safe"})
	untested := scorecard.PlannedQuestion{Question: scorecard.QuestionDrain, NotTested: "no nodes"}
	drain := func(cell string) scorecard.PlannedQuestion {
		return asking(scorecard.QuestionDrain, scorecard.PlannedRun{Cell: cell})
	}
	for want, c := range map[string]struct {
		scope   scorecard.Scope
		entries []scorecard.PlannedQuestion
		code    int
	}{
		"SAFE  no problem in 1 workload": {entries: []scorecard.PlannedQuestion{safe}},
		"PASSED  no problem in 1 workload; 1 question not tested": {entries: []scorecard.PlannedQuestion{safe,
			untested}},
		"UNSAFE  1 new problem in 1 of 1 workload": {scorecard.Scope{Against: "main"},
			[]scorecard.PlannedQuestion{drain("large")}, 1},
		"INCOMPLETE":   {scorecard.Scope{Unread: mixedScorecard("").Unread}, []scorecard.PlannedQuestion{safe}, 1},
		"INVALID":      {entries: []scorecard.PlannedQuestion{safe, drain("error")}, code: 4},
		"INCONCLUSIVE": {entries: []scorecard.PlannedQuestion{safe, drain("missing")}, code: 3},
		"STOPPED":      {entries: []scorecard.PlannedQuestion{safe, untested}, code: 5},
		"NOT TESTED":   {entries: []scorecard.PlannedQuestion{untested}, code: 2},
		"UNCHANGED":    {scope: scorecard.Scope{Against: "main", Unchanged: 4}},

		"INCONCLUSIVE  the test did not finish": {entries: []scorecard.PlannedQuestion{safe, untested}, code: 3},
	} {
		planned := scorecard.Plan{Scope: c.scope}
		if len(c.entries) > 0 {
			planned.Rows = []scorecard.Row{sheetRow("shop/cart", "cart.yaml", c.entries...)}
		}
		card := scorecard.Fill(planned, scorecardColumns, scorecardRuns())
		lines := strings.Split(strings.TrimSpace(renderScorecard(t, "txt", card, c.code)), "\n")
		if last := lines[len(lines)-1]; !strings.HasPrefix(lines[0], want) ||
			strings.Contains(last, "1 question not tested") != (card.Count(scorecard.NotTested) > 0) {
			t.Errorf("got %q ... %q, want it to start with %q and count what was not tested", lines[0], last, want)
		}
		var suites junitSuites
		if err := xml.Unmarshal([]byte(renderScorecard(t, "xml", card, c.code)), &suites); err != nil {
			t.Fatal(err)
		}
		if isRed := suites.Failures+suites.Errors > 0; isRed != (c.code != 0) {
			t.Errorf("%s: JUnit has %d failures and %d errors for exit code %d", want, suites.Failures, suites.Errors, c.code)
		}
		renderScorecard(t, "html", card, c.code)
	}
}

func TestALargeScorecardFitsTheTerminal(t *testing.T) {
	planned := scorecard.Plan{Scope: scorecard.Scope{Command: []string{"reckon", "test", "."}}}
	for i := range 50 {
		row := sheetRow(fmt.Sprintf("%spayments/service-%02d", strings.Repeat("europe-", i%6), i), fmt.Sprintf("%d.yaml", i))
		for k, column := range scorecardColumns[:len(scorecardColumns)-1] {
			q := column.Question
			cell := "safe"
			if i%7 == 6 && k < 2 {
				cell = []string{"large", "gap"}[k]
			}
			row.Questions = append(row.Questions, asking(q, scorecard.PlannedRun{Cell: cell, Caveat: "no real requests"}))
		}
		planned.Rows = append(planned.Rows, row)
	}
	card := scorecard.Fill(planned, scorecardColumns, scorecardRuns())
	render := func(o TextOptions) string {
		var b strings.Builder
		if err := WriteScorecardText(&b, card, 1, o); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	for _, width := range []int{60, 80, 100} {
		got := render(TextOptions{Width: width})
		for line := range strings.SplitSeq(got, "\n") {
			if utf8.RuneCountInString(line) > width && !strings.HasPrefix(line, "  Reproduce: ") {
				t.Errorf("width %d: this line is too long: %s", width, line)
			}
		}
		if !strings.Contains(got, "payments/service-48") || !strings.Contains(got, "30 more rows") || !strings.Contains(got, "Use -v") {
			t.Errorf("width %d: want every failing row, and a count of those left out:\n%s", width, got)
		}
		if colored := render(TextOptions{Width: width, Color: true}); strings.Join(strings.Fields(regexp.MustCompile("\x1b[^m]*m").ReplaceAllString(colored, "")), " ") !=
			strings.Join(strings.Fields(got), " ") {
			t.Errorf("width %d: colour changes the text", width)
		}
	}
	golden.Check(t, "scorecard/large.txt", []byte(render(TextOptions{})))
	if got := render(TextOptions{Verbose: true}); strings.Contains(got, " more") || strings.Contains(got, "Use -v") {
		t.Errorf("-v leaves something out:\n%s", got)
	}
}

func TestUsersTextStaysTextInAScorecard(t *testing.T) {
	card := mixedScorecard("<script>x</script>|[a](b) @team\x1b[2J]]>\x00\r::error::x##[error]")
	for format, forbidden := range map[string]string{
		"txt":  `(?m)[\x00\x1b\r]|^\s*::error|##\[`,
		"md":   `[\x00\x1b\r]|<script>|[^\\]\[a\]|@team|>\|`,
		"html": `[\x00\x1b\r]|<script>`,
		"xml":  `[\x00\x1b\r]`,
	} {
		got := renderScorecard(t, format, card, 1)
		if format == "md" {
			got = regexp.MustCompile("(?s)```.*?```").ReplaceAllString(got, "")
		}
		if found := regexp.MustCompile(forbidden).FindString(got); found != "" {
			t.Errorf("%s: the output has %q:\n%s", format, found, got)
		}
	}
	if err := xml.Unmarshal([]byte(renderScorecard(t, "xml", card, 1)), new(junitSuites)); err != nil {
		t.Errorf("JUnit: %v", err)
	}
	var read scorecard.Scorecard
	if err := json.Unmarshal([]byte(renderScorecard(t, "json", card, 1)), &read); err != nil || read.Rows[0].Name != card.Rows[0].Name {
		t.Errorf("JSON changes a name: %v", err)
	}
}

var scorecardColumns = []scorecard.Column{
	{Question: scorecard.QuestionUpdate, Text: "Does an update complete without losing requests?", Event: "an update"},
	{Question: scorecard.QuestionRollback, Text: "Is a rollback safe?", Event: "a rollback"},
	{Question: scorecard.QuestionAbort, Text: "Is an abort safe?", Event: "an abort"},
	{Question: scorecard.QuestionBadRelease, Text: "Is a bad release stopped?", Event: "the test"},
	{Question: scorecard.QuestionGoodRelease, Text: "Is a good release let through?", Event: "the test"},
	{Question: scorecard.QuestionDrain, Text: "Can a node be drained?", Event: "a node drain"},
	{Question: scorecard.QuestionZone, Text: "What does a lost zone cost?", Event: "a lost zone", CostHeading: "What a lost zone costs"},
	{Question: scorecard.QuestionFindings, Text: "Does each error that check predicts really happen?"},
	{Question: scorecard.QuestionUpgrade, Text: "Does upgrading the controller leave the workload alone?"},
}
