package upgradegate

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge/bisect"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
)

// The recordings in the testdata of istio-config are the two runs of `reckon gate istio APRIL AUGUST`.
const april, august = "v0.0.0-20260423205519-b01690e6db7d", "v0.0.0-20260827124520-eed52ebb66ad"

func runsOf(old, new []report.RunData) GateRuns {
	return GateRuns{plan.SideOld: old, plan.SideNew: new}
}

func loadIstioRuns(t *testing.T) GateRuns {
	t.Helper()
	var sides [2][]report.RunData
	for i, dir := range []string{"sample-april", "sample"} {
		var err error
		if sides[i], err = resolve.LoadJudgedRuns(t.Context(), "../../../scenarios/istiod/istioconfig/testdata/"+dir, t.TempDir()); err != nil {
			t.Fatal(err)
		}
	}
	return runsOf(sides[0], sides[1])
}

func decideIstio(t *testing.T, f Gate, sides GateRuns) (report.GateResult, *xdsgate.Result) {
	t.Helper()
	f.SetTarget("istio", april, august)
	f.notes = f.istioNotes(true)
	result, err := f.Decide(sides, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if mesh := result.Comparison.Cells[0].Mesh; mesh != nil {
		return result, mesh.Result
	}
	return result, nil
}

// renderGate returns a result in every format.
func renderGate(t *testing.T, g report.GateResult) map[string]string {
	t.Helper()
	out := map[string]string{}
	for format, write := range map[string]func(io.Writer) error{
		"text":     func(w io.Writer) error { return report.WriteGateText(w, g, report.TextOptions{}) },
		"verbose":  func(w io.Writer) error { return report.WriteGateText(w, g, report.TextOptions{Verbose: true}) },
		"markdown": func(w io.Writer) error { return report.WriteGateMarkdown(w, g) },
		"json":     func(w io.Writer) error { return report.WriteGateJSON(w, g) },
		"junit":    func(w io.Writer) error { return report.WriteGateJUnit(w, g) },
		"sarif":    func(w io.Writer) error { return report.WriteGateSARIF(w, g, "mesh", nil) },
		"html":     func(w io.Writer) error { return report.WriteGateHTML(w, g, nil, nil) },
		"campaign": func(w io.Writer) error { return report.WriteCampaignHTML(w, report.CampaignPage{Gate: &g}) },
		"compare":  func(w io.Writer) error { return report.WriteComparisonText(w, g.Comparison, 1, report.TextOptions{}) },
	} {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		out[format] = b.String()
	}
	if !json.Valid([]byte(out["sarif"])) || xml.Unmarshal([]byte(out["junit"]), new(struct{})) != nil {
		t.Errorf("SARIF or JUnit is malformed:\n%s%s", out["sarif"], out["junit"])
	}
	return out
}

func expectOneScreen(t *testing.T, text string) {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if len(lines) > 40 || slices.ContainsFunc(lines, func(line string) bool { return utf8.RuneCountInString(line) > 100 }) {
		t.Errorf("the summary exceeds 40 lines of 100 columns:\n%s", text)
	}
}

func TestIstioGateOutput(t *testing.T) {
	t.Parallel()
	result, mesh := decideIstio(t, Gate{}, loadIstioRuns(t))
	out := renderGate(t, result)
	for _, format := range []string{"text", "verbose", "markdown"} {
		golden.Check(t, "istio."+format+".golden", []byte(out[format]))
	}
	expectOneScreen(t, out["text"])
	for format, text := range out {
		if format != "json" && !strings.Contains(text, "No Envoy ran") {
			t.Errorf("%s does not say that no Envoy ran", format)
		}
		for _, f := range mesh.Findings {
			if mesh.Fails(f) && !strings.Contains(text, f.ID) {
				t.Errorf("%s omits %s", format, f.ID)
			}
		}
	}
	if outcome, why := classify(result.Comparison); outcome != bisect.OutcomeDiffers || !strings.Contains(why, mesh.Findings[0].Summary) {
		t.Errorf("a bisection finds %s: %s", outcome, why)
	}
}

func TestIstioGateExitCodes(t *testing.T) {
	t.Parallel()
	sides := loadIstioRuns(t)
	_, mesh := decideIstio(t, Gate{}, sides)
	var acceptBreaking, acceptAll Gate
	file := "\ufeff# a comment: not an acceptance\r\n" // as Windows editors save it
	for _, f := range mesh.Findings {
		file += f.ID + ": reviewed\n"
		if f.Class != xdsgate.Behavior {
			acceptBreaking.Istio.Accept = append(acceptBreaking.Istio.Accept, f.ID+": reviewed")
		}
	}
	acceptAll.Istio.AcceptPath = filepath.Join(t.TempDir(), "accepted")
	if err := os.WriteFile(acceptAll.Istio.AcceptPath, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	onlyBreaking := acceptBreaking
	onlyBreaking.Istio.FailOn = "breaking"
	old, new := sides[plan.SideOld], sides[plan.SideNew]
	truncated, set := new[0], *new[0].SeriesSet
	set.XDS, truncated.SeriesSet = nil, &set

	for name, c := range map[string]struct {
		gate  Gate
		sides GateRuns
		code  int
		want  string
	}{
		"nothing accepted":       {Gate{}, sides, exit.CodeFail, "FAILED"},
		"breaking accepted":      {acceptBreaking, sides, exit.CodeFail, "FAILED"},
		"fail only on breaking":  {onlyBreaking, sides, exit.CodePass, "--fail-on behavior"},
		"all accepted in a file": {acceptAll, sides, exit.CodePass, "that you have not accepted"},
		"same recording":         {Gate{}, runsOf(old, old), exit.CodePass, "no proxy's configuration changes"},
		"repeated runs": {acceptAll, runsOf(slices.Repeat(old, 2), slices.Repeat(new, 2)),
			exit.CodePass, "PASSED"},
		"no configuration": {acceptAll, runsOf(old, []report.RunData{truncated}),
			exit.CodeInconclusive, "has no valid run"},
		"no run": {acceptAll, runsOf(old, nil), exit.CodeInconclusive, "UNDECIDED"},
	} {
		c.gate.SetTarget("istio", april, august)
		result, err := c.gate.Decide(c.sides, nil, nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if text := renderGate(t, result)["text"]; result.Exit.Code != c.code || !strings.Contains(text, c.want) {
			t.Errorf("%s: code %d, want %d and %q:\n%s", name, result.Exit.Code, c.code, c.want, text)
		}
	}
}

func TestIstioGateSummaryKeepsTheFactsWhenMuchWasNotLoaded(t *testing.T) {
	t.Parallel()
	result, mesh := decideIstio(t, Gate{}, loadIstioRuns(t))
	mesh.Findings = []xdsgate.Finding{{ID: "tls-1", Class: xdsgate.Breaking, Summary: "TLS is off", Cause: "an edit"}}
	result.Comparison.Cells[0].Mesh.Assumptions = []string{"a gateway was generated"}
	for i := range 42 {
		mesh.Findings = append(mesh.Findings, xdsgate.Finding{ID: fmt.Sprint("chart-", i), Class: xdsgate.NotLoaded, Summary: "a chart"})
	}
	text := renderGate(t, result)["text"]
	for _, want := range []string{"Cause: an edit", "40 of 42 not shown", "1 assumption"} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary omits %q:\n%s", want, text)
		}
	}
}

func TestIstioGateOutputWithManyFindingsAndMarkup(t *testing.T) {
	t.Parallel()
	const markup = "<script>x</script>\x1b[2J"
	raw, _ := json.Marshal("</pre><script>x</script>")
	result, mesh := decideIstio(t, Gate{}, loadIstioRuns(t))
	mesh.Findings, mesh.Notes = nil, []string{markup}
	for _, class := range xdsgate.Classes() {
		for i := range 100 {
			mesh.Findings = append(mesh.Findings, xdsgate.Finding{ID: fmt.Sprint(class, i), Class: class, Summary: markup,
				Proxies: []string{markup}, Sources: []xdsdiff.Source{{Kind: "Service", Name: markup, File: markup}},
				Change: &xdsdiff.Change{Occurrences: []xdsdiff.Occurrence{{Resource: markup, After: raw}}}})
		}
	}
	out := renderGate(t, result)
	expectOneScreen(t, out["text"])
	for _, want := range []string{"100 breaking changes", "100 cosmetic changes", "100 resources not loaded", "100 of 100 not shown"} {
		if !strings.Contains(out["text"], want) {
			t.Errorf("the summary omits %q:\n%s", want, out["text"])
		}
	}
	for format, text := range out {
		isMarkup := format == "html" || format == "campaign" || format == "markdown"
		if strings.Contains(text, "\x1b") || isMarkup && strings.Contains(text, "<script>x") {
			t.Errorf("%s does not escape the user's text", format)
		}
	}
	if n := strings.Count(out["html"], "<article"); n != len(mesh.Findings) {
		t.Errorf("the page has %d of %d findings", n, len(mesh.Findings))
	}
}

func TestIstioReleases(t *testing.T) {
	t.Parallel()
	for ends, want := range map[[2]string]string{
		{"v1.30.1", "v1.30.3"}:      "v1.30.1 v1.30.2 v1.30.3",
		{"v1.29.5", "v1.31.1"}:      "v1.29.5 v1.30.0 v1.31.0 v1.31.1",
		{"v1.30.0-rc.1", "v1.30.1"}: "",
		{april, august}:             "",
	} {
		if got := strings.Join(istioReleases(ends[0], ends[1]), " "); got != want {
			t.Errorf("%v: got %q, want %q", ends, got, want)
		}
	}
}

func TestIstioGateSummaryNamesUncomparedPatches(t *testing.T) {
	t.Parallel()
	result, mesh := decideIstio(t, Gate{}, loadIstioRuns(t))
	mesh.UncomparedPatches = []string{"EnvoyFilter edge/unused"}
	out := renderGate(t, result)
	for _, format := range []string{"text", "markdown", "html", "json"} {
		if !strings.Contains(out[format], "EnvoyFilter edge/unused") {
			t.Errorf("%s omits the patch", format)
		}
	}
}

// With the default CRD, 1.29 would ignore the route and 1.30 read it, which is the opposite of a real upgrade.
func TestIstioGateRequestsTheCRDThatDecidesAnUpgrade(t *testing.T) {
	t.Parallel()
	const mesh = `{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: edge}, spec: {gatewayClassName: istio}}
---
{apiVersion: gateway.networking.k8s.io/v1alpha2, kind: TLSRoute, metadata: {name: db}, spec: {parentRefs: [{name: edge}]}}`
	path := filepath.Join(t.TempDir(), "mesh.yaml")
	if err := os.WriteFile(path, []byte("---\n"+mesh), 0o600); err != nil {
		t.Fatal(err)
	}
	for old, isRequested := range map[string]bool{"1.29.5": true, "1.30.0": false} {
		f := Gate{ManifestsPath: path}
		f.SetTarget("istio", old, "1.30.2")
		p, err := f.planIstio()
		if err != nil {
			t.Fatal(err)
		}
		b, err := newBisection(t.Context(), "scenario:istio-config", &BisectOptions{Component: "istio", GoodVersion: old, BadVersion: "1.30.2",
			Overrides: plan.Overrides{ParamAssignments: []string{"fleet=" + path}}, Err: io.Discard})
		if err != nil {
			t.Fatal(err)
		}
		step, err := planVersion(b.drill, b.Overrides, b.Component, b.BadVersion)
		if err != nil {
			t.Fatal(err)
		}
		for _, params := range [][]byte{p.old.Cells[0].Params, p.new.Cells[0].Params, step.Cells[0].Params} {
			if bytes.Contains(params, []byte("kubectl get crd tlsroutes")) != isRequested ||
				bytes.Contains(params, []byte(`"kind":"TLSRoute"`)) == isRequested {
				t.Errorf("from %s: %s", old, params)
			}
		}
	}
}
