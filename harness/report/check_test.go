package report_test

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/report"
)

var checkWriters = map[string]func(io.Writer, *findings.Report) error{
	"text": func(w io.Writer, r *findings.Report) error {
		return report.WriteCheckText(w, r, 1, report.TextOptions{Width: 400})
	},
	"json":     func(w io.Writer, r *findings.Report) error { return report.WriteCheckJSON(w, r, 1) },
	"markdown": report.WriteCheckMarkdown, "junit": report.WriteCheckJUnit, "sarif": report.WriteCheckSARIF,
	"github": report.WriteGitHubAnnotations,
}

func checkOutput(t *testing.T, format string, r *findings.Report) string {
	t.Helper()
	var b strings.Builder
	if err := checkWriters[format](&b, r); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func checkFinding(severity findings.Severity, rule, name string) findings.Finding {
	at := findings.Location{File: name + ".yaml", Line: 7}
	return findings.Finding{
		Rule: findings.RuleID(rule), Severity: severity, WorkloadName: name, Manifest: at, FixLocation: at, Summary: "Harm to " + name + ".",
		ReproduceArgs: []string{"run", "rollout"},
		Fixes: []findings.Fix{{Description: "remove the window", Cost: "slower rollbacks",
			Diff: "--- a/" + at.File + "\n+++ b/" + at.File + "\n@@ -6,2 +6,1 @@\n spec:\n-  rollbackWindow: {}\n"}},
	}
}

func checkReport(all ...findings.Finding) *findings.Report {
	r := &findings.Report{ArgoRolloutsVersion: "v1.9.2", VersionSource: "argo.yaml",
		Coverage: findings.Coverage{Kinds: []findings.KindCoverage{{Kind: "Rollout", Total: 4, Checked: 3, Partial: 1}}}}
	for _, f := range all {
		r.Add(f)
	}
	return r
}

func TestCheckFormatsCarryTheSameFacts(t *testing.T) {
	t.Parallel()
	warning := checkFinding(findings.SeverityWarning, "superseded", "cart")
	warning.FixedInVersion = "v1.10.0"
	r := checkReport(checkFinding(findings.SeverityError, "rollback", "pay"), warning, checkFinding(findings.SeverityInfo, "late", "web"))
	r.Coverage.Partial = []findings.WorkloadNote{{Workload: warning.Workload(), Text: "its pauses are too short"}}
	r.Coverage.Assumed = []findings.WorkloadNote{{Workload: warning.Workload(), Text: "1 replica"}}
	r.Coverage.Unrendered = []findings.UnrenderedSource{
		{Location: findings.Location{File: "app.yaml", Line: 1}, Cause: "the chart is elsewhere", Risk: findings.RiskExternal}}
	for format := range checkWriters {
		got := checkOutput(t, format, r)
		for _, want := range []string{
			"Harm to pay.", "pay.yaml", "remove the window", "slower rollbacks", "-  rollbackWindow", "Harm to cart.", "v1.10.0",
			"its pauses are too short", "the chart is elsewhere",
			"Checked 3 of 4 Rollouts (1 only in part) against Argo Rollouts v1.9.2 (from argo.yaml)",
			"1 error, 1 warning, 1 info; 1 source not checked",
		} {
			if !strings.Contains(got, want) {
				t.Errorf("%s is missing %q:\n%s", format, want, got)
			}
		}
	}
}

func TestCheckTextIsShortAndStartsWithErrors(t *testing.T) {
	t.Parallel()
	for _, rules := range []int{1, 5, 12, 60} {
		for _, width := range []int{0, 40} {
			r := checkReport()
			for i := range rules * 30 {
				r.Add(checkFinding(findings.SeverityWarning, fmt.Sprint("w", i%rules), fmt.Sprint("w", i)))
				f := checkFinding(findings.SeverityError, fmt.Sprint("e", i%rules), fmt.Sprint("e", i))
				f.Summary = strings.Repeat("word ", 1000)
				r.Add(f)
				r.Notes = append(r.Notes, fmt.Sprint("note ", i))
				r.Coverage.Unrendered = append(r.Coverage.Unrendered, findings.UnrenderedSource{Cause: string(f.Rule), Risk: findings.RiskExternal})
			}
			var short, long strings.Builder
			if report.WriteCheckText(&short, r, 1, report.TextOptions{Width: width}) != nil ||
				report.WriteCheckText(&long, r, 1, report.TextOptions{Verbose: true}) != nil {
				t.Fatal("cannot write")
			}
			got := short.String()
			if strings.Count(got, "\n") > report.MaxCheckLines || !strings.HasPrefix(got, "error  e0  e0 and 29 more\n") ||
				!strings.Contains(got, "Use -v") || !strings.Contains(got, "not checked: e0") ||
				!strings.HasSuffix(got, "checked.\n") {
				t.Errorf("%d rules, width %d:\n%s", rules, width, got)
			}
			if n := strings.Count(long.String(), "Reproduce:"); n != rules*60 {
				t.Errorf("-v shows %d of %d findings", n, rules*60)
			}
		}
	}
}

func TestCheckTextPointsToTheFixesForWarnings(t *testing.T) {
	t.Parallel()
	got := checkOutput(t, "text", checkReport(checkFinding(findings.SeverityWarning, "superseded", "cart")))
	if !strings.Contains(got, "Use -v to see details") {
		t.Errorf("got:\n%s", got)
	}
}

func TestRepeatedWarningIsPrintedOncePerVariant(t *testing.T) {
	t.Parallel()
	r := checkReport()
	for i, variant := range []findings.Variant{"", "", "slow", ""} {
		f := checkFinding(findings.SeverityWarning, "shutdown-delay", fmt.Sprint("w", i))
		f.Variant = variant
		r.Add(f)
	}
	for format, want := range map[string]int{"text": 2, "markdown": 2, "github": 2, "json": 4, "junit": 4, "sarif": 4} {
		got := checkOutput(t, format, r)
		if n := strings.Count(got, "Harm to w"); n != want || want == 2 && !strings.Contains(got, "Also: w1, w3") ||
			!strings.Contains(got, "remove the window") {
			t.Errorf("%s describes %d warnings, want %d:\n%s", format, n, want, got)
		}
	}
}

func TestCheckFormatsEscapeUserText(t *testing.T) {
	t.Parallel()
	const text = "x\x1b[31m\n::error::a ##[error] <b> @user [l](u) ]]> ```\r\xff"
	f := checkFinding(findings.SeverityError, "rollback", text)
	f.DeployedAs, f.ReproduceArgs = text, []string{text}
	f.Fixes = []findings.Fix{{Description: text, Cost: text, Diff: "--- a/x\n+++ b/" + text + "\n+" + text + "\n ```\n+<b>"}}
	source := findings.UnrenderedSource{Location: f.Manifest, Name: text, Cause: text, Detail: text, Remedy: text, Risk: findings.RiskExternal}
	broken := source
	broken.Risk = findings.RiskBroken
	r := checkReport(f, broken.Finding())
	r.VersionSource, r.Notes, r.Coverage.Unrendered = text, []string{text}, []findings.UnrenderedSource{source, broken}
	codeBlock := regexp.MustCompile("(?ms)^``````(diff|sh)\n.*?\n``````$|^```(diff|sh)\n[^`]*\n```$")
	for format, unsafe := range map[string]string{
		"text": `(?m)^\s*::|##\[`, "markdown": `<b>|@user|[^\\]\[l\]`, "github": `(?m)^::error::|##\[`, "junit": `\x1b`, "sarif": `l\]\(u\)`,
	} {
		got := checkOutput(t, format, r)
		if format == "markdown" {
			got = codeBlock.ReplaceAllString(got, "")
		}
		if strings.ContainsAny(got, "\x1b\r") || regexp.MustCompile(unsafe).MatchString(got) ||
			format == "junit" && xml.Unmarshal([]byte(got), new(struct{})) != nil || format == "sarif" && !json.Valid([]byte(got)) {
			t.Errorf("%s:\n%s", format, got)
		}
	}
}

func TestAnnotationsCountWhatGitHubHides(t *testing.T) {
	t.Parallel()
	r := checkReport()
	for i := range 13 {
		r.Add(checkFinding(findings.SeverityError, "rollback", fmt.Sprint(i)))
	}
	r.Findings[0].FixLocation.File = "stdin"
	if got := checkOutput(t, "github", r); !strings.Contains(got, "The log has 3 more.") || strings.Contains(got, "file=stdin") {
		t.Error(got)
	}
}

func TestUnverifiedFixIsMarked(t *testing.T) {
	t.Parallel()
	f := checkFinding(findings.SeverityError, "rollback", "pay")
	f.Fixes[0].Unverified = true
	if got := checkOutput(t, "text", checkReport(f)); !strings.Contains(got, "Fix (not verified): remove the window.") {
		t.Error(got)
	}
}

func TestCheckEndsWithScopeAndTotals(t *testing.T) {
	t.Parallel()
	deployments := []findings.KindCoverage{{Kind: "Rollout"}, {Kind: "Deployment", Total: 2, Checked: 2}}
	const broken, external = findings.RiskBroken, findings.RiskExternal
	for name, c := range map[string]struct {
		kinds   []findings.KindCoverage
		sources []findings.Risk
		code    int
		want    string
	}{
		"no Rollout": {deployments, nil, 0, "Checked 2 of 2 Deployments. Exit code 0: 0 errors.\n"},
		"a broken source": {deployments, []findings.Risk{broken}, 1,
			"Exit code 1: 0 errors in workloads; 1 source not checked, which fails the check.\n"},
		"broken and external sources": {deployments, []findings.Risk{broken, broken, external}, 1,
			"Exit code 1: 0 errors in workloads; 3 sources not checked, of which 2 fail the check.\n"},
		"nothing checked": {nil, []findings.Risk{external}, 2,
			"was checked. Exit code 2: 0 errors; 1 source not checked.\n"},
		"the last workload removed": {nil, nil, 0, "Checked no workloads. Exit code 0: 0 errors.\n"},
	} {
		r := checkReport()
		r.Coverage.Kinds = c.kinds
		for i, risk := range c.sources {
			s := findings.UnrenderedSource{Location: findings.Location{File: fmt.Sprint(i)}, Cause: "it fails", Risk: risk}
			r.Coverage.Unrendered = append(r.Coverage.Unrendered, s)
			if risk == broken {
				r.Add(s.Finding())
			}
		}
		var b strings.Builder
		if err := report.WriteCheckText(&b, r, c.code, report.TextOptions{}); err != nil || !strings.HasSuffix(b.String(), c.want) {
			t.Errorf("%s: got (%v)\n%s\nwant it to end with\n%s", name, err, &b, c.want)
		}
	}
}

func TestShortDiffSeparatesDistantLines(t *testing.T) {
	t.Parallel()
	f := checkFinding(findings.SeverityError, "rollback", "pay")
	f.Fixes[0].Diff = "--- a/pay.yaml\n+++ b/pay.yaml\n@@ -1,4 +1,3 @@\n a\n-b\n+B\n c\n-d\n@@ -9,1 +8,2 @@\n x\n+y\n" +
		"--- a/z.yaml\n+++ b/z.yaml\n@@ -1,1 +1,1 @@\n-z\n\\ No newline at end of file\n+Z\n"
	want := strings.Join([]string{"rollbacks.", "-b", "+B", "...", "-d", "...", " x", "+y", "in z.yaml:", "-z", "+Z"}, "\n    ")
	if got := checkOutput(t, "text", checkReport(f)); !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestReproduceAsksForStandardInput(t *testing.T) {
	t.Parallel()
	f := checkFinding(findings.SeverityError, "rollback", "pay")
	f.Manifest.File = "stdin"
	for _, format := range []string{"text", "markdown", "junit", "github"} {
		if got := checkOutput(t, format, checkReport(f)); !strings.Contains(got, "Reproduce (pipe in the same input):") {
			t.Errorf("%s:\n%s", format, got)
		}
	}
}

func TestAProblemIsRepeatedWithTest(t *testing.T) {
	t.Parallel()
	f := checkFinding(findings.SeverityError, "drain", "Deployment shop/api")
	f.Question = "drain"
	r := checkReport(f)
	r.TestCommand = []string{"reckon", "test", "my app"}
	const want = "reckon test 'my app' --workload shop/api --question drain"
	for _, format := range []string{"text", "markdown", "sarif", "github"} {
		if got := checkOutput(t, format, r); !strings.Contains(got, want) {
			t.Errorf("%s:\n%s", format, got)
		}
	}
}

func TestCheckColor(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	err := report.WriteCheckText(&b, checkReport(checkFinding(findings.SeverityError, "rollback", "pay")), 1, report.TextOptions{Color: true})
	if err != nil || !strings.HasPrefix(b.String(), "\x1b[1;31merror\x1b[0m  rollback  pay\n") {
		t.Errorf("%q (%v)", &b, err)
	}
}
