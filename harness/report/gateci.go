package report

import (
	"cmp"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/util/lists"
)

// WriteGateJUnit writes one testcase for the gate, one for each cell, and one for each finding in the
// proxy configuration. What fails the gate is a failure, and what leaves it undecided is an error.
func WriteGateJUnit(w io.Writer, g GateResult) error {
	s := junitSuite{Name: "gate/" + g.Component}
	add := func(name, message string, details []string, fails, isUndecided bool) {
		c := junitCase{Name: Sanitize(name), Class: s.Name}
		problem := &junitMessage{Message: Sanitize(message), Type: "gate", Text: strings.Join(lists.Map(details, Sanitize), "\n")}
		switch {
		case fails:
			c.Failure = problem
		case isUndecided:
			c.Error = problem
		default:
			c.SystemOut = &junitText{strings.TrimSpace(problem.Message + "\n" + problem.Text)}
		}
		s.addCase(c)
	}
	lead := g.lead()
	add("gate", lead.Sentence, lead.Details, lead.Tone == WordUnsafe, lead.Tone != WordSafe)
	for _, c := range viewsOf(g.Changes, g.Problems) {
		add("change "+c.ID, c.Summary, c.factLines(), c.Fails(), c.IsUndecided())
	}
	for _, c := range g.Cells {
		add(c.Cell, g.label(c), c.Reasons, c.Class.Fails(), c.Class == gate.Inconclusive)
		if m := g.pair(c).Mesh; m != nil {
			for _, f := range m.Findings {
				add(string(f.Class)+" "+f.ID, meshFinding{f}.Sentence(), meshFinding{f}.factLines(), m.Fails(f),
					f.Class == xdsgate.NotLoaded && f.Accepted == "")
			}
		}
	}
	return writeJUnit(w, "reckon", s)
}

func (f meshFinding) factLines() []string {
	return lists.Map(append(f.facts(maxListedItems), f.shortValues()...), func(p pair) string { return p.Name + ": " + p.Value })
}

// meshRules describes the classes of findings that become SARIF results.
var meshRules = []struct {
	class             xdsgate.Class
	title, definition string
}{
	{xdsgate.Breaking, "Breaking change in the proxy configuration", "Requests can fail, go elsewhere, or be secured differently."},
	{xdsgate.Behavior, "Behavior change in the proxy configuration", "Timeouts, retries, load balancing or other settings differ."},
	{xdsgate.NotLoaded, "Resource was not loaded", "istiod never saw the resource, so its effect was not compared."},
}

// WriteGateSARIF writes the findings in the proxy configuration that are neither cosmetic nor accepted.
// Code scanning requires a location, so a finding that was not traced to a file is placed at
// manifestsPath. inRepository, unless nil, makes a path relative to the repository's root.
func WriteGateSARIF(w io.Writer, g GateResult, manifestsPath string, inRepository func(string) string) error {
	lead := g.lead()
	run := sarifRun{Tool: sarifTool{sarifDriver{Name: "reckon"}}, Results: []sarifResult{}, Invocations: []sarifInvocation{{
		Successful:    lead.Tone != WordInconclusive,
		Notifications: []sarifNotification{{"note", sarifMessage(append([]string{lead.Sentence}, lead.Details...)...)}},
	}}}
	for index, rule := range meshRules {
		id := "istio-" + string(rule.class)
		run.Tool.Driver.Rules = append(run.Tool.Driver.Rules, sarifRule{ID: id, ShortDescription: sarifText{rule.title},
			FullDescription: sarifText{rule.definition}, Help: sarifText{rule.definition + " To accept it, add --accept 'ID: REASON'."}})
		for _, c := range g.Comparison.Cells {
			if c.Mesh == nil {
				continue
			}
			for _, f := range lists.Filter(c.Mesh.Findings, func(f xdsgate.Finding) bool { return f.Class == rule.class && f.Accepted == "" }) {
				level, at := "warning", xdsdiff.Source{File: cmp.Or(manifestsPath, ".")}
				if c.Mesh.Fails(f) {
					level = "error"
				}
				if i := slices.IndexFunc(f.Sources, func(s xdsdiff.Source) bool { return s.File != "" }); i >= 0 {
					at = f.Sources[i]
				}
				if inRepository != nil {
					at.File = inRepository(at.File)
				}
				uri, line := url.URL{Path: filepath.ToSlash(at.File)}, max(1, at.Line)
				run.Results = append(run.Results, sarifResult{RuleID: id, RuleIndex: index, Level: level,
					Message:      sarifMessage(append([]string{withNote(meshFinding{f}.Sentence(), f.ID)}, meshFinding{f}.factLines()...)...),
					Locations:    []sarifLocation{{sarifPhysical{sarifArtifact{uri.String()}, sarifRegion{line, 1, line}}}},
					Fingerprints: map[string]string{"reckon/v1": f.ID},
				})
			}
		}
	}
	return writeSARIF(w, run)
}
