package report

import (
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// WriteRunsJUnit writes one testsuite per cell and one testcase per claim and guard. Inconclusive and
// invalid results are errors, because CI systems treat skipped tests as passed. Each run also has a
// testcase "run", which is an error if the run proves nothing; an empty suite would pass.
func WriteRunsJUnit(w io.Writer, vs []judge.Verdict) error {
	var suites []junitSuite
	for _, runs := range lists.GroupBy(vs, func(v judge.Verdict) [2]string { return [2]string{v.Drill, v.Cell} }) {
		suite := junitSuite{Name: runs[0].Drill + "/" + runs[0].Cell}
		for _, v := range runs {
			suite.addRun(v)
		}
		suites = append(suites, suite)
	}
	return writeJUnit(w, "reckon", suites...)
}

// writeJUnit writes a report with the given suites and their totals.
func writeJUnit(w io.Writer, name string, suites ...junitSuite) error {
	all := junitSuites{Name: name}
	for _, s := range suites {
		s.Time = seconds(s.seconds)
		all.Tests, all.Failures, all.Errors = all.Tests+s.Tests, all.Failures+s.Failures, all.Errors+s.Errors
		all.Suites = append(all.Suites, s)
	}
	text, err := xml.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, text)
	return err
}

type junitSuites struct {
	XMLName  xml.Name     `xml:"testsuites"`
	Name     string       `xml:"name,attr"`
	Tests    int          `xml:"tests,attr"`
	Failures int          `xml:"failures,attr"`
	Errors   int          `xml:"errors,attr"`
	Suites   []junitSuite `xml:"testsuite"`
}

type junitSuite struct {
	Name       string          `xml:"name,attr"`
	Tests      int             `xml:"tests,attr"`
	Failures   int             `xml:"failures,attr"`
	Errors     int             `xml:"errors,attr"`
	Skipped    int             `xml:"skipped,attr"`
	Time       string          `xml:"time,attr"`
	Properties []junitProperty `xml:"properties>property"`
	Cases      []junitCase     `xml:"testcase"`

	seconds float64
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitCase struct {
	Name      string        `xml:"name,attr"`
	Class     string        `xml:"classname,attr"`
	Time      string        `xml:"time,attr,omitempty"`
	Failure   *junitMessage `xml:"failure"`
	Error     *junitMessage `xml:"error"`
	Skipped   *junitSkip    `xml:"skipped"`
	SystemOut *junitText    `xml:"system-out"`
}

// junitText is written as CDATA to preserve line breaks.
type junitText struct {
	Text string `xml:",cdata"`
}

type junitSkip struct {
	Message string `xml:"message,attr"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr"`
	Text    string `xml:",cdata"`
}

func (s *junitSuite) addRun(v judge.Verdict) {
	s.seconds += v.DurationSec
	s.addRunProperties(v)
	run := runCase(v)
	run.Time = seconds(v.DurationSec) // some tools compute a suite's time from its cases
	s.addRunCase(v, "run", run)
	for _, c := range v.Claims {
		s.addRunCase(v, "claim "+c.ID, claimCase(v, c))
	}
	for _, g := range v.Guards {
		s.addRunCase(v, "guard "+g.ID, guardCase(v, g))
	}
}

func seconds(s float64) string { return fmt.Sprintf("%.3f", s) }

// addRunCase adds a test case for one run. Repeated runs share a suite, so the name includes the
// repetition. The class name includes the suite's name, which GitLab and Jenkins do not show
// otherwise. Jenkins splits it at its last dot into a package (the cell) and a class (the
// scenario).
func (s *junitSuite) addRunCase(v judge.Verdict, name string, c junitCase) {
	c.Name, c.Class = fmt.Sprintf("%s (repetition %d)", name, v.Repetition), s.Name+"."+v.Scenario
	s.addCase(c)
}

// addCase appends a test case and updates the suite's counters.
func (s *junitSuite) addCase(c junitCase) {
	s.Tests++
	if c.Failure != nil {
		s.Failures++
	}
	if c.Error != nil {
		s.Errors++
	}
	if c.Skipped != nil {
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

// addRunProperties adds a run's properties to the suite, without duplicates.
func (s *junitSuite) addRunProperties(v judge.Verdict) {
	put := func(name, value string) {
		if p := (junitProperty{name, value}); !slices.Contains(s.Properties, p) {
			s.Properties = append(s.Properties, p)
		}
	}
	put("run", v.RunID)
	put("drill", v.Drill)
	put("scenario", v.Scenario)
	put("answers", answersProperty(v))
	put("model", v.Model)
	for _, c := range v.Components {
		put("version "+c.Name, c.Version)
		if c.BaseRelease != "" {
			put("base "+c.Name, c.BaseRelease)
		}
		for _, d := range pairs(c.Digests) {
			put("digest "+c.Name+"/"+d.Name, d.Value)
		}
	}
	for _, e := range sourceEdits(v) {
		put("edited", e)
	}
	for _, line := range substitutionLines(v.Substitutions, true) {
		put("substitution", line)
	}
	put("provider", v.Cluster.Provider)
	put("fidelity", v.Cluster.Fidelity)
	for _, r := range remarksOf(v) {
		put("note", r.label+": "+r.text)
	}
	for _, n := range notesOf(v) {
		put("note", n)
	}
}

// answersProperty returns the value of the property "answers": whether the run went as predicted and,
// if that is known, whether it was safe, as in "as predicted, unsafe". CI scripts may match these words.
func answersProperty(v judge.Verdict) string {
	h, text := HeadlineOf(v), "as predicted"
	switch {
	case h.Word == WordInvalid:
		return "invalid"
	case v.StoppedDeliberately:
		text = "stopped"
	case h.Mispredicted:
		text = "not as predicted"
	case v.Coverage != nil && v.Outcome != judge.OutcomeInconclusive:
		text = v.Coverage.String()
	case !matchesPrediction(v):
		text = "inconclusive"
	}
	if h.Word == WordSafe || h.Word == WordUnsafe {
		text += ", " + strings.ToLower(string(h.Word))
	}
	return text
}

// runCase returns the "run" test case. It is an error if the run is invalid or has no claims.
func runCase(v judge.Verdict) junitCase {
	if v.Outcome == judge.Invalid || v.Outcome == judge.OutcomeInconclusive && (len(v.Claims) == 0 || len(v.IneffectiveFaults()) > 0) {
		return junitCase{Error: &junitMessage{runSentence(v), string(v.Outcome), xmlLines(v.Reasons...)}}
	}
	head := []string{HeadlineOf(v).Label() + ": " + runSentence(v), PredictionSentence(v), setupLine(v)}
	return junitCase{SystemOut: &junitText{xmlLines(append(head, measureLines(v)...)...)}}
}

// measureLines returns the traffic statistics as lines of text.
func measureLines(v judge.Verdict) []string {
	var out []string
	for _, t := range measureTables(v) {
		out = append(out, t.Title)
		for _, row := range t.Rows {
			out = append(out, "  "+namedCells(t.Head, row))
		}
	}
	return out
}

// namedCells formats a table row as one line: "scheduled 1,200; succeeded 1,188".
func namedCells(head, row []string) string {
	parts := make([]string, len(row))
	for i, cell := range row {
		parts[i] = head[i] + " " + cell
	}
	return strings.Join(parts, "; ")
}

// disagreementLines returns one line for each period in which the given claim found that traffic
// weights and actual responses did not match.
func disagreementLines(v judge.Verdict, claim string) []string {
	var out []string
	for _, d := range v.Disagreements {
		if d.ClaimID == claim {
			out = append(out, namedCells(disagreementTable(v).Head, disagreementRow(d)))
		}
	}
	return out
}

func claimCase(v judge.Verdict, c judge.ClaimResult) junitCase {
	predicted, observed := claimValues(c)
	parts := []string{c.Sentence,
		field("predicted", predicted), field("observed", observed), field("reason", c.Why), field("at", formatRecordingTime(c.AtSec)),
		field("source", strings.Join(c.Basis, "; ")), field("object versions", formatObjectRefs(c.Objects...))}
	text := xmlLines(append(parts, disagreementLines(v, c.ID)...)...)
	summary := fmt.Sprintf("%s: predicted %s, observed %s", c.Name(), predicted, observed)
	return statusCase(v, c.Status, v.Gate.FailsOnClaims(), claimWord(c, v.Gate), summary, c.Why, text)
}

func guardCase(v judge.Verdict, g judge.GuardResult) junitCase {
	limit, worst := FormatValue(g.Limit, g.Unit), FormatOptional(g.Worst, g.Unit)
	text := xmlLines(g.Sentence,
		field("limit", limit), field("predicted worst", FormatOptional(g.PredictedWorst, g.Unit)), field("observed worst", worst),
		field("time above the limit", formatSeconds(g.SecondsAboveLimit)), field("reason", g.Why), field("at", formatRecordingTime(g.AtSec)),
		field("source", strings.Join(g.Basis, "; ")), field("object versions", formatObjectRefs(g.Objects...)))
	summary := fmt.Sprintf("%s: observed %s, limit %s", g.Name(), worst, limit)
	if g.Impact != "" {
		summary = fmt.Sprintf("%s: %s %s (%s)", v.Workload, v.Event, g.Impact, summary)
	}
	label := guardWord(g)
	if g.Status == judge.StatusBroken && !v.Gate.FailsOnGuards() {
		label += "; this fails the run only with --fail-on unsafe or any"
	}
	return statusCase(v, g.Status, v.Gate.FailsOnGuards(), label, summary, g.Why, text)
}

// statusCase converts the status of a prediction or safety check to a JUnit test case. In an
// invalid run every case is an error, because its results mean nothing.
func statusCase(v judge.Verdict, s judge.Status, fails bool, label, summary, why, text string) junitCase {
	switch {
	case v.StoppedDeliberately:
		return junitCase{Error: &junitMessage{"the run is incomplete: " + firstReason(v.Reasons), "invalid", label + "\n" + text}}
	case v.Outcome == judge.Invalid:
		return junitCase{Error: &junitMessage{"the run is invalid: " + firstReason(v.Reasons), "invalid", label + "\n" + text}}
	case s == judge.Inconclusive:
		return junitCase{Error: &junitMessage{why, "inconclusive", text}}
	case s == judge.StatusBroken && fails:
		return junitCase{Failure: &junitMessage{summary, "broken", text}}
	}
	return junitCase{SystemOut: &junitText{label + "\n" + text}}
}

func field(name, value string) string {
	if value == "" {
		return ""
	}
	return name + ": " + value
}

func formatRecordingTime(sec *float64) string {
	if sec == nil {
		return ""
	}
	return formatSeconds(*sec) + " into the recording"
}

// xmlLines joins the non-empty parts with newlines. It replaces the characters that XML forbids,
// because a CDATA section cannot escape them.
func xmlLines(parts ...string) string {
	var out []string
	for _, p := range parts {
		if p != "" {
			out = append(out, Sanitize(strings.ToValidUTF8(p, "\ufffd")))
		}
	}
	return strings.Join(out, "\n")
}
