package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// MaxCheckLines is the maximum length of a check's text report without --verbose.
const MaxCheckLines = 100

// checkDetail limits how much of each part a text report shows.
type checkDetail struct {
	// fixes and diffs are per error. others limits the further workloads that are described for an error,
	// and names those that are named for a warning.
	fixes, diffs, others, names int
	// remarks is per label, and textLength is in characters.
	remarks, textLength int
	reproduce           bool
}

// checkDetails are tried in order until the report fits. Errors lose their details last.
var checkDetails = []checkDetail{
	{fixes: 3, diffs: 3, others: 5, names: 3, remarks: 3, textLength: 600, reproduce: true},
	{fixes: 2, diffs: 1, others: 2, names: 1, remarks: 3, textLength: 400, reproduce: true},
	{fixes: 1, others: 1, remarks: 2, textLength: 280, reproduce: true},
	{remarks: 1, textLength: 190},
}

var fullDetail = checkDetail{math.MaxInt, math.MaxInt, math.MaxInt, math.MaxInt, math.MaxInt, math.MaxInt, true}

// WriteCheckText writes the result of a check for a terminal: what a change does, errors, warnings, what limits
// the result, what was checked, and the command's exit code with the totals.
func WriteCheckText(w io.Writer, r *findings.Report, exitCode int, o TextOptions) error {
	v, details := newCheckView(r), checkDetails
	if o.Verbose {
		details = []checkDetail{fullDetail}
	}
	var p *checkPage
	for _, detail := range details {
		p = newCheckPage(v, exitCode, o, detail)
		if p.fits() {
			break
		}
	}
	p.dropUntilFits()
	_, err := io.WriteString(w, p.text())
	return err
}

// checkPage is a text report at one level of detail.
type checkPage struct {
	checkView
	checkDetail
	o TextOptions
	// groups and notes hold rendered blocks of lines, the most important first.
	groups, notes []string
	shortener
	// droppedGroups and hiddenNotes count the blocks that are left out.
	droppedGroups, hiddenNotes int
	opening, ending            string
}

func newCheckPage(v checkView, exitCode int, o TextOptions, detail checkDetail) *checkPage {
	p := &checkPage{checkView: v, checkDetail: detail, o: o}
	if v.ComparesFiles() {
		p.opening = p.block(p.writeChanges)
	}
	p.addGroups(v.failing, "", true)
	p.addGroups(v.warnings, "", o.Verbose)
	p.addGroups(v.resolved, labelResolved, false)
	if o.Verbose {
		p.addGroups(v.minor, "", true)
		p.addGroups(v.existing, "existing", true)
		p.addGroups(v.infos, "", true)
	}
	p.addRemarks()
	if o.Verbose {
		p.notes = append(p.notes, p.block(func(t *textWriter) { writeInputs(t, v.Coverage.Inputs) }))
	}
	p.ending = p.block(func(t *textWriter) {
		defer t.widenForLogs()()
		scope := v.scope() + "."
		if v.NothingChecked() && exitCode != ExitPass {
			scope = nothingCheckedText
		}
		t.print("%s %s\n", Sanitize(scope), Sanitize(CommandExit{Code: exitCode}.Line(v.totals()))) // one line, for tail and grep
	})
	return p
}

func (p *checkPage) writeChanges(t *textWriter) {
	defer t.widenForLogs()()
	limit := maxChangeItems
	if p.o.Verbose {
		limit = math.MaxInt
	}
	for _, line := range changeLines(p.Diff.ChangeSummary, limit) {
		t.note(line)
	}
}

// block returns the text that write produces.
func (p *checkPage) block(write func(*textWriter)) string {
	var b strings.Builder
	write(newTextWriter(&b, p.o))
	return b.String()
}

// addGroups adds one block per group. An empty label stands for the severity.
func (p *checkPage) addGroups(problems []findings.Problem, label string, full bool) {
	for _, g := range findings.GroupProblems(problems) {
		parts := []findings.Group{g}
		if p.o.Verbose {
			parts = g.ByLine()
		}
		for _, part := range parts {
			p.groups = append(p.groups, p.block(func(t *textWriter) { p.writeGroup(t, part, label, full) }))
		}
	}
}

func (p *checkPage) writeGroup(t *textWriter, g findings.Group, label string, full bool) {
	first := g[0]
	if label == "" {
		label = severityOf(first.Finding)
	}
	t.print("%s  %s  %s\n", t.colored(label, label), Sanitize(string(first.Rule)), Sanitize(groupSubject(g)))
	t.paragraph(indent, p.clip(statementOf(first.Finding)))
	t.print("%s%s\n", indent, Sanitize(first.FixLocation.String()))
	if full {
		p.writeAdvice(t, first)
	} else if label != labelResolved && len(first.Fixes) > 0 && p.names > 0 {
		t.paragraph(indent, p.clip(briefFixText(first.Fixes[0])))
	}
	if !full || g.IsRepeatedWarning() && !p.o.Verbose {
		if listed := p.limit(len(g)-1, p.names); listed > 0 {
			t.paragraph(indent+"Also: ", otherNames(g, listed))
		}
		t.print("\n")
		return
	}
	listed := p.limit(len(g)-1, p.others)
	for _, text := range otherTexts(g[:1+listed], listed == len(g)-1) { // a list that is cut short has only names
		t.paragraph(indent+"Also: ", p.clip(text))
	}
	if left := len(g) - 1 - listed; left > 0 && listed > 0 {
		t.print("%sAlso: %s more\n", indent, groupThousands(int64(left)))
	}
	t.print("\n")
}

// writeAdvice writes a problem's fixes and the command that reproduces it.
func (p *checkPage) writeAdvice(t *textWriter, first findings.Problem) {
	remarks, fixes := remarksOn(first), first.Fixes
	for _, text := range remarks[:p.limit(len(remarks), p.fixes)] {
		t.paragraph(indent, p.clip(text))
	}
	for i, fix := range fixes[:p.limit(len(fixes), p.fixes)] {
		t.paragraph(indent, p.clip(fixText(fixes, i)))
		if p.o.Verbose || i < p.diffs {
			t.diff(fix.Diff, first.FixLocation.File)
		} else if len(changedLines(fix.Diff, first.FixLocation.File, maxDiffLines)) > 0 {
			p.shortened = true
		}
	}
	if words := p.commandFor(first); len(words) > 0 && p.reproduce {
		lead := indent + reproduceLabel(first) + " "
		if readsStdin(first) { // the longer label leaves too little room beside it
			t.paragraph(indent, reproduceLabel(first))
			lead = indent + indent
		}
		t.command(lead, words)
	} else if len(words) > 0 {
		p.shortened = true
	}
}

// diff writes the changed lines of a fix to file or, if verbose, its whole diff.
func (t *textWriter) diff(diff, file string) {
	lines := changedLines(diff, file, maxDiffLines)
	if t.o.Verbose && diff != "" {
		lines = strings.Split(strings.TrimSuffix(diff, "\n"), "\n")
	}
	for _, line := range lists.Map(lines, Sanitize) {
		switch {
		case strings.HasPrefix(line, "+"):
			line = t.colored(labelResolved, line)
		case strings.HasPrefix(line, "-"):
			line = t.colored(labelError, line)
		}
		t.print("%s%s\n", indent+indent, line)
	}
}

func (p *checkPage) addRemarks() {
	all := p.checkView.remarks(true)
	if p.o.Verbose {
		for _, f := range p.AcceptedFindings {
			text := fmt.Sprintf("%s: %s: %s", f.Rule, subjectOf(f), f.AcceptReason)
			all = append(all, checkRemark{label: "accepted", text: text})
		}
	} else {
		all, p.hiddenNotes = p.briefRemarks()
		groups := lists.GroupBy(all, func(r checkRemark) string { return r.label })
		for i, same := range groups {
			groups[i] = same[:min(len(same), p.checkDetail.remarks)]
			p.hiddenNotes += len(same) - len(groups[i])
		}
		all = slices.Concat(groups...)
	}
	for _, r := range all {
		p.notes = append(p.notes, p.block(func(t *textWriter) {
			if r.label == "" { // belongs to the remark above
				t.paragraph(indent, r.text)
				return
			}
			if r.label == labelNotChecked { // one line per cause
				defer t.widenForLogs()()
			}
			t.note(r.label + ": " + p.clip(r.text))
		}))
	}
}

// shortener records whether a report leaves out details.
type shortener struct{ shortened bool }

// limit returns how many of n items to show, and records whether any are left out.
func (s *shortener) limit(n, upper int) int {
	s.shortened = s.shortened || n > upper
	return min(n, upper)
}

// clip shortens a long text in the middle, because error messages end with their cause.
func (p *checkPage) clip(text string) string {
	runes := []rune(text)
	n := p.limit(len(runes), p.textLength)
	if n == len(runes) {
		return text
	}
	return string(runes[:n/2]) + " ... " + string(runes[len(runes)-n/2:])
}

// hint tells what the report leaves out, and how to learn more.
func (p *checkPage) hint() string {
	var hidden, out []string
	if p.droppedGroups > 0 {
		hidden = append(hidden, count(p.droppedGroups, "more problem"))
	}
	hidden = append(hidden, p.hiddenParts(p.hiddenNotes)...)
	hasFix := func(w findings.Problem) bool { return len(w.Fixes) > 0 }
	if p.shortened || len(p.minor)+len(p.infos) > 0 || slices.ContainsFunc(p.warnings, hasFix) {
		hidden = append(hidden, "details")
	}
	if len(hidden) > 0 && !p.o.Verbose {
		out = append(out, "-v to see "+joinWithAnd(hidden))
	}
	shown := slices.Concat(p.failing, p.warnings)
	if p.Diff == nil && len(p.NotFixed) == 0 && slices.ContainsFunc(shown, hasApplicableFix) {
		out = append(out, "--fix to apply fixes")
	}
	if len(shown) > 0 {
		out = append(out, "--explain RULE for help")
	}
	if len(out) == 0 {
		return ""
	}
	return p.block(func(t *textWriter) { t.paragraph("", "Use "+strings.Join(out, "; ")+".") })
}

func (p *checkPage) text() string {
	opening, minor := p.opening, ""
	if opening != "" && len(p.groups) > 0 {
		opening += "\n"
	}
	if len(p.minor) > 0 && !p.o.Verbose {
		minor = p.block(func(t *textWriter) { t.note(p.minorText()) })
	}
	return opening + strings.Join(p.groups, "") + minor + strings.Join(p.notes, "") + p.hint() + p.ending
}

func (p *checkPage) fits() bool { return p.o.Verbose || strings.Count(p.text(), "\n") <= MaxCheckLines }

// dropUntilFits drops the least important blocks. It keeps the first note, which says what was not
// rendered, for as long as there is more than one finding.
func (p *checkPage) dropUntilFits() {
	for !p.fits() && len(p.groups)+len(p.notes) > 0 {
		if len(p.notes) > 1 || len(p.notes) == 1 && len(p.groups) <= 1 {
			p.notes = p.notes[:len(p.notes)-1]
			p.hiddenNotes++
		} else {
			p.groups = p.groups[:len(p.groups)-1]
			p.droppedGroups++
		}
	}
}

// command writes a shell command that can be copied, with line continuations if needed. A flag
// stays on the same line as its value.
func (t *textWriter) command(lead string, words []string) {
	const more = ` \`
	line := ""
	for i := 0; i < len(words); i++ {
		word := words[i]
		if strings.HasPrefix(word, "--") && i+1 < len(words) {
			i++
			word += " " + words[i]
		}
		if line != "" && len(lead)+len(line)+len(word)+len(" "+more) > t.o.Width {
			t.print("%s%s%s\n", lead, Sanitize(line), more)
			lead, line = strings.Repeat(" ", len(lead)), ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	t.print("%s%s\n", lead, Sanitize(line))
}

// WriteRules writes the documentation of rules for a terminal.
func WriteRules(w io.Writer, rules []findings.Rule, o TextOptions) error {
	t := newTextWriter(w, o)
	for i, r := range rules {
		if i > 0 {
			t.print("\n")
		}
		t.paragraph(string(r.ID)+": ", r.Title)
		t.separateParagraph(indent, r.Explanation)
		t.separateParagraph(indent, "How to fix it: "+r.Remedy)
	}
	return t.err
}

// writeInputs lists every input of a check under its state and reason.
func writeInputs(t *textWriter, inputs []findings.Input) {
	type heading struct{ state, reason string }
	groups := lists.GroupBy(inputs, func(in findings.Input) heading { return heading{in.State, in.Reason} })
	slices.SortStableFunc(groups, func(a, b []findings.Input) int { return cmp.Compare(b[0].State, a[0].State) })
	for _, same := range groups {
		title := fmt.Sprintf("%s (%s)", strings.ReplaceAll(same[0].State, "-", " "), count(len(same), "input"))
		t.print("%s\n", Sanitize(strings.TrimSuffix(title+": "+same[0].Reason, " ")))
		for _, in := range same {
			text := in.File
			if in.Line > 0 {
				text = findings.Location{File: in.File, Line: in.Line}.String()
			}
			t.print("%s%s\n", indent, Sanitize(strings.TrimSpace(text+"  "+in.Object)))
		}
	}
}
