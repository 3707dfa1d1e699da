package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/text"
)

// meshView presents the differences between two proxy configurations, in every output format.
type meshView struct{ *compare.MeshComparison }

// meshViewOf returns nil if the cell's runs recorded no proxy configuration.
func meshViewOf(c compare.CellPair) *meshView {
	if c.Mesh == nil {
		return nil
	}
	return &meshView{c.Mesh}
}

// onlyMesh returns the view of a comparison that consists of one pair of proxy configurations, or nil.
func onlyMesh(c compare.Comparison) *meshView {
	if len(c.Cells) != 1 || len(c.OnlyInBaseline)+len(c.OnlyInCandidate) > 0 {
		return nil
	}
	return meshViewOf(c.Cells[0])
}

// A meshSection lists the findings of one class, or the accepted ones.
type meshSection struct {
	Title    string
	Findings []meshFinding
	// IsMinor is set if summaries only count the findings.
	IsMinor bool
	tone    Word
}

// Badge returns the section's title for the templates.
func (s meshSection) Badge() badge { return newBadge(s.Title, s.tone) }

// Sections returns the sections that have findings, the most severe first.
func (m meshView) Sections() []meshSection {
	const accepted xdsgate.Class = "accepted"
	sections := map[xdsgate.Class]*meshSection{
		xdsgate.Breaking:  {Title: "Breaking", tone: WordUnsafe},
		xdsgate.Behavior:  {Title: "Behavior", tone: WordInconclusive},
		xdsgate.NotLoaded: {Title: "Not loaded", tone: WordInconclusive},
		xdsgate.Cosmetic:  {Title: "Cosmetic", tone: WordSafe, IsMinor: true},
		accepted:          {Title: "Accepted", tone: WordSafe, IsMinor: true},
	}
	for _, f := range m.Findings {
		s := sections[f.Class]
		if f.Accepted != "" {
			s = sections[accepted]
		}
		s.Findings = append(s.Findings, meshFinding{f})
	}
	var out []meshSection
	for _, class := range append(xdsgate.Classes(), accepted) {
		if s := sections[class]; len(s.Findings) > 0 {
			out = append(out, *s)
		}
	}
	return out
}

// notLoaded returns the number of resources and files that were not loaded, whether accepted or not.
func (m meshView) notLoaded() int {
	return lists.Count(m.Findings, func(f xdsgate.Finding) bool { return f.Class == xdsgate.NotLoaded })
}

// result returns a clause such as "2 breaking changes and 1 behavior change".
func (m meshView) result() string {
	var parts []string
	for _, class := range []xdsgate.Class{xdsgate.Breaking, xdsgate.Behavior} {
		if n := m.Count(class); n > 0 {
			parts = append(parts, count(n, string(class)+" change"))
		}
	}
	changes := cmp.Or(strings.Join(parts, " and "), "no breaking or behavior change")
	switch {
	case m.Outcome == judge.OutcomeInconclusive && len(m.Missing) > 0:
		return "the comparison is incomplete"
	case m.Outcome == judge.OutcomeInconclusive:
		return changes + ", but not everything was loaded"
	case len(m.Findings) == 0:
		return "no proxy's configuration changes"
	case len(parts) == 0 && slices.ContainsFunc(m.Findings, func(f xdsgate.Finding) bool { return f.Accepted != "" }):
		return changes + " that you have not accepted"
	}
	return changes
}

// coverage states what was compared, and what was not.
func (m meshView) coverage() []string {
	compared := "Compared what istiod sends to " + plural.Count(m.Proxies, "proxy")
	if m.OldProxyVersion != "" {
		compared += ", before and after they are upgraded"
	}
	counts := []string{count(m.Count(xdsgate.Cosmetic), "cosmetic change"), count(m.notLoaded(), "resource") + " not loaded"}
	if n := lists.Count(m.Findings, func(f xdsgate.Finding) bool { return f.Accepted != "" }); n > 0 {
		counts = append(counts, count(n, "finding")+" accepted")
	}
	if len(m.Existing) > 0 {
		counts = append(counts, count(len(m.Existing), "problem")+" on both sides")
	}
	if len(m.Assumptions) > 0 {
		counts = append(counts, count(len(m.Assumptions), "assumption"))
	}
	return []string{compared + ". No Envoy ran.", "Also: " + strings.Join(counts, ", ") + "."}
}

// A remarkList is a titled list of sentences below the findings.
type remarkList struct {
	Title   string
	Items   []string
	isMinor bool
}

// Remarks returns the lists that are not empty.
func (m meshView) Remarks() []remarkList {
	return lists.Filter([]remarkList{
		{"Not compared", m.Missing, false}, {"Patches not compared", m.UncomparedPatches, false}, {"Notes", m.Notes, false},
		{"Problems on both sides", m.Existing, true}, {"Assumptions", m.Assumptions, true},
	}, func(l remarkList) bool { return len(l.Items) > 0 })
}

// pseudoVersion matches a Go pseudo-version, and captures its commit.
var pseudoVersion = regexp.MustCompile(`^v[0-9.]+-(?:.*\.)?[0-9]{14}-([0-9a-f]{7})[0-9a-f]{5}$`)

// meshSubject names the two sides of a gate on proxy configurations.
func (g GateResult) meshSubject() string {
	short := func(version string) string { return pseudoVersion.ReplaceAllString(version, "$1") }
	switch {
	case g.Against != "":
		return g.Against + " → working tree"
	case g.OldVersion == g.NewVersion:
		return g.Component + " " + short(g.NewVersion)
	}
	return fmt.Sprintf("%s %s → %s", g.Component, short(g.OldVersion), short(g.NewVersion))
}

func (g GateResult) meshLead(m *meshView) lead {
	out := lead{Label: "UNDECIDED", Tone: WordInconclusive, Sentence: g.meshSubject() + ": " + m.result()}
	reason := "the gate is undecided, because some configuration was not compared"
	switch {
	case g.Outcome == judge.Fail:
		out.Label, out.Tone = "FAILED", WordUnsafe
		reason = "the gate failed. To accept a change, add --accept 'ID: REASON'"
	case g.Outcome == judge.Pass && m.Count(xdsgate.Behavior) > 0:
		out.Label, out.Tone = "PASSED", WordSafe
		reason = "no change is breaking. Use --fail-on behavior to fail on behavior changes too"
	case g.Outcome == judge.Pass:
		out.Label, out.Tone, reason = "PASSED", WordSafe, "the gate passed"
	case len(m.Missing) == 0:
		reason = "the gate is undecided. Fix what was not loaded, or add --accept 'ID: REASON'"
	}
	out.Details, out.ExitLine = slices.Concat(m.coverage(), g.Notes), g.Exit.Line(reason)
	return out
}

// meshFinding adds display methods to a finding.
type meshFinding struct{ xdsgate.Finding }

// Sentence returns the summary, with the phase of the upgrade to which it applies.
func (f meshFinding) Sentence() string {
	switch f.Phase {
	case xdsgate.OldProxies:
		return f.Summary + " (only until the proxies are upgraded)"
	case xdsgate.NewProxies:
		return f.Summary + " (once the proxies are upgraded)"
	}
	return f.Summary
}

// resources returns the user's objects that the finding was traced to, with their files.
// Generated objects, which have no file, come last.
func (f meshFinding) resources() []string {
	inFiles := lists.Filter(f.Sources, func(s xdsdiff.Source) bool { return s.File != "" })
	return lists.Map(lists.Unique(slices.Concat(inFiles, f.Sources)), describeSource)
}

func describeSource(s xdsdiff.Source) string {
	if s.Line > 0 {
		return withNote(s.String(), fmt.Sprintf("%s:%d", s.File, s.Line))
	}
	return withNote(s.String(), s.File)
}

// facts returns what is known about the finding. Lists are cut after limit items.
func (f meshFinding) facts(limit int) []pair {
	var out []pair
	add := func(name, value string) {
		if value != "" {
			out = append(out, pair{name, value})
		}
	}
	add("Accepted", f.Accepted)
	add("Cause", f.Cause)
	add("Resources", text.JoinFirst(f.resources(), limit, ", "))
	add("Details", text.JoinFirst(lists.Filter(f.Details, func(d string) bool { return !strings.Contains(f.Summary, d) }), limit, "; "))
	if limit > 1 || len(f.Sources) == 0 {
		add("Proxies", text.JoinFirst(f.Proxies, max(limit, 3), ", "))
	}
	if k := f.Known; k != nil {
		if limit > 1 {
			add("Known change", fmt.Sprintf("%s (Istio %s, %s)", k.Title, k.Release, k.Reference))
			add("To restore", k.Restore)
		} else if k.Restore != "" {
			add("Known change", fmt.Sprintf("Istio %s; to restore, set %s", k.Release, k.Restore))
		} else {
			add("Known change", fmt.Sprintf("Istio %s, %s", k.Release, k.Reference))
		}
	}
	return out
}

// A foldedFact is a fact on the HTML page. Full is set if Value is only the start of a list.
type foldedFact struct{ Name, Value, Full string }

// Facts returns all facts, for the templates.
func (f meshFinding) Facts() (out []foldedFact) {
	full := f.facts(unlimited)
	for i, short := range f.facts(3) {
		fact := foldedFact{Name: short.Name, Value: short.Value}
		if full[i] != short {
			fact.Full = full[i].Value
		}
		out = append(out, fact)
	}
	return out
}

const unlimited = 1 << 30

// A rawChange is one pair of values before and after, with every place that has it.
type rawChange struct {
	// Before and After are lines of indented JSON.
	Before, After []string
	Places        []string
}

// RawChanges returns the distinct values of the finding's occurrences.
func (f meshFinding) RawChanges() []rawChange {
	if f.Change == nil {
		return nil
	}
	groups := lists.GroupBy(f.Change.Occurrences, func(o xdsdiff.Occurrence) [2]string { return [2]string{string(o.Before), string(o.After)} })
	return lists.Map(groups, func(group []xdsdiff.Occurrence) rawChange {
		return rawChange{jsonLines(group[0].Before), jsonLines(group[0].After), lists.Map(group, f.describeOccurrence)}
	})
}

func (f meshFinding) describeOccurrence(o xdsdiff.Occurrence) string {
	return withNote(strings.TrimSpace(fmt.Sprintf("%s %s %s", f.Change.Kind, o.Resource, o.Location)),
		strings.Join(slices.Concat([]string{"on " + text.JoinFirst(o.Proxies, 3, ", ")}, o.Consequences), "; "))
}

func jsonLines(value json.RawMessage) []string {
	var b bytes.Buffer
	if json.Indent(&b, value, "", "  ") != nil {
		return []string{"(not set)"}
	}
	return strings.Split(b.String(), "\n")
}
