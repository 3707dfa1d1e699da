package report

import (
	"bytes"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/testutil/golden"
)

func applicationVerdicts() (failing, safe, down judge.Verdict) {
	verdict := func(status judge.Status, failed int64, a judge.ApplicationResult) judge.Verdict {
		a.Container, a.ReadySec, a.AnsweredSec, a.ExitCode = "app", new(2.04), new(0.4), new(int32(0))
		return judge.Verdict{Outcome: judge.Pass, Workload: "shop/cart", Guards: []judge.GuardResult{{ID: judge.ErrorsGuard, Status: status}},
			Requests: &judge.RequestCount{Sent: 1480, Failed: failed}, Application: &a}
	}
	failing = verdict(judge.StatusBroken, 11, judge.ApplicationResult{ServedSec: new(0.31), ServedAfterSignalSec: new(0.1), Hook: judge.HookFailed,
		Shutdown: "drain", Causes: []judge.ApplicationCause{{Kind: judge.CauseHookFailed, Failed: 11, Container: "app", Field: judge.FieldPreStop,
			Sentence: "The preStop hook of container app failed.", Fix: judge.SleepFix("app", 0)}}})
	safe = verdict(judge.StatusHeld, 0, judge.ApplicationResult{ServedSec: new(8.1), ServedAfterSignalSec: new(7.9)})
	down = judge.Verdict{Outcome: judge.Invalid, Workload: "shop/mail", Application: &judge.ApplicationResult{NotStarted: "container app exited with code 1"}}
	return failing, safe, down
}

func realScorecard(names ...string) scorecard.Scorecard {
	failing, safe, down := applicationVerdicts()
	runs := append(scorecardRuns(), scorecard.Run{Cell: "cart", Verdict: &failing}, scorecard.Run{Cell: "web", Verdict: &safe},
		scorecard.Run{Cell: "mail", Verdict: &down, Dir: "results/runs/3"})
	var planned scorecard.Plan
	for _, name := range names {
		update := asking(scorecard.QuestionUpdate, scorecard.PlannedRun{Cell: "safe"})
		update.Runs = append(update.Runs, scorecard.PlannedRun{Cell: name, Application: &scorecard.PlannedApplication{Name: "shop/" + name,
			Proxy: "kube-proxy", ProxyDelaySec: 1, Containers: map[string]scorecard.PlannedContainer{"app": {judge.FieldPreStop: {File: name + ".yaml", Line: 16}}}}})
		planned.Rows = append(planned.Rows, sheetRow("shop/"+name, name+".yaml", update, asking(scorecard.QuestionDrain, scorecard.PlannedRun{Cell: "safe"})))
	}
	return scorecard.Fill(planned, scorecardColumns, runs)
}

func TestScorecardOfRealImagesMatchesItsGoldenFiles(t *testing.T) {
	for format := range scorecardWriters {
		got := renderScorecard(t, format, realScorecard("cart", "web", "mail"), ExitFail)
		if format == "html" {
			_, got, _ = strings.Cut(got, "</style>")
		}
		golden.Check(t, "scorecard/real."+format, []byte(got))
	}
}

func TestScorecardDoesNotPassIfNoApplicationStarts(t *testing.T) {
	card := realScorecard("mail")
	if got := renderScorecard(t, "txt", card, ExitUsage); !strings.HasPrefix(got, "NOT TESTED") || !strings.Contains(got, "Your application did not run") {
		t.Error(got)
	}
	if got := renderScorecard(t, "xml", card, ExitUsage); !strings.Contains(got, `<error message="`+noRealAnswer) {
		t.Error(got)
	}
}

func TestReportOfARunExplainsTheApplication(t *testing.T) {
	failing, _, down := applicationVerdicts()
	for want, v := range map[string]judge.Verdict{
		"Problem: The preStop hook of container app failed. That lost 11 requests.":         failing,
		"served for 0.3 s (0.1 s after SIGTERM) and exited with code 0":                     failing,
		"not tested, because the application did not start: container app exited with code": down,
	} {
		var text, markdown, page bytes.Buffer
		run := RunData{Verdict: v}
		for _, err := range []error{WriteRunsText(&text, []RunData{run}, TextOptions{}), WriteRunsMarkdown(&markdown, []RunData{run}, 0),
			WriteRunHTML(&page, run)} {
			if err != nil {
				t.Fatal(err)
			}
		}
		for _, got := range []string{text.String(), markdown.String(), page.String()} {
			if !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
				t.Errorf("want %q in\n%s", want, got)
			}
		}
	}
}
