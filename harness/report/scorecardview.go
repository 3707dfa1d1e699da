package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// scorecardView holds the facts that every output format of a scorecard shows.
type scorecardView struct {
	scorecard.Scorecard
	exit CommandExit
	// names holds the shortest label that tells each row from the others.
	names map[findings.WorkloadRef]string
	rows  map[findings.WorkloadRef]scorecard.Workload
	// showsAll is set if the problems that are not open are listed too.
	showsAll bool
}

// newScorecardView sorts the rows that need attention to the top.
func newScorecardView(s scorecard.Scorecard, exitCode int) scorecardView {
	s.Rows = slices.Clone(s.Rows)
	slices.SortStableFunc(s.Rows, func(a, b scorecard.Scores) int { return compareAnswers(a.Worst(), b.Worst()) })
	v := scorecardView{Scorecard: s, names: map[findings.WorkloadRef]string{},
		rows: map[findings.WorkloadRef]scorecard.Workload{},
		exit: CommandExit{Code: exitCode, Interrupted: exitCode == ExitAborted, CleanupFailed: exitCode == ExitCleanupFailed}}
	for _, same := range lists.GroupBy(s.Rows, func(r scorecard.Scores) string { return r.Name }) {
		for _, r := range same {
			v.names[r.WorkloadRef], v.rows[r.WorkloadRef] = r.Name, r.Workload
			if len(same) > 1 {
				v.names[r.WorkloadRef] = fmt.Sprintf("%s (%s)", r.Name, cmp.Or(r.DeployedAs, r.Manifest.String()))
			}
		}
	}
	if !slices.ContainsFunc(s.Rows, hasOtherErrors) {
		v.Questions = lists.Filter(v.Questions, func(q scorecard.Question) bool {
			return q != scorecard.QuestionFindings
		})
	}
	return v
}

// hasOtherErrors reports whether a row's answer about the errors of check does more than repeat its other answers.
func hasOtherErrors(row scorecard.Scores) bool {
	i := slices.IndexFunc(row.Results, func(r scorecard.Result) bool {
		return r.Question == scorecard.QuestionFindings
	})
	if i < 0 || row.Results[i].Answer == scorecard.NotApplicable {
		return false
	}
	own, isRepeated := row.Results[i], false
	for _, other := range slices.Concat(row.Results[:i], row.Results[i+1:]) {
		own.Problems = lists.Filter(own.Problems, func(number int) bool {
			return !slices.Contains(other.Problems, number)
		})
		isRepeated = isRepeated || other.Answer == own.Answer
	}
	return !isRepeated || len(own.Problems) > 0
}

// questionName returns a question as it stands in a heading or a list.
func questionName(q scorecard.Question) string {
	if q == scorecard.QuestionFindings {
		return "other errors"
	}
	return string(q)
}

func compareAnswers(a, b scorecard.Answer) int {
	return cmp.Compare(slices.Index(scorecard.Answers, a), slices.Index(scorecard.Answers, b))
}

// answerLabel returns an answer as it stands in the table. Those that fail the test are in capitals.
func answerLabel(a scorecard.Answer) string {
	switch a {
	case scorecard.Unsafe:
		return string(WordUnsafe)
	case scorecard.Invalid:
		return string(WordInvalid)
	case scorecard.NotApplicable:
		return "-"
	}
	return a.Words()
}

// answerTone returns the run result whose colour an answer takes.
func answerTone(a scorecard.Answer) Word {
	switch a {
	case scorecard.Unsafe:
		return WordUnsafe
	case scorecard.Invalid:
		return WordInvalid
	case scorecard.Safe:
		return WordSafe
	}
	return WordInconclusive
}

// resultLabel returns the answer, a star if it passes with a caveat, and the numbers of its problems.
func (v scorecardView) resultLabel(r scorecard.Result) string {
	return strings.TrimSpace(v.resultWord(r) + " " + strings.Join(lists.Map(v.listedProblems(r), strconv.Itoa), ","))
}

func (v scorecardView) resultWord(r scorecard.Result) string {
	word := answerLabel(r.Answer)
	if r.Answer == scorecard.Caution && !v.hasOpenProblem(r) { // the lead does not count it as a warning
		word = "minor"
	}
	if hasStar(r) {
		word += labelStar
	}
	return word
}

// listedProblems returns the numbers of those of a result's problems that the output lists.
func (v scorecardView) listedProblems(r scorecard.Result) []int {
	return lists.Filter(r.Problems, func(number int) bool { return v.isListed(v.Problems[number-1]) })
}

func (v scorecardView) isListed(p scorecard.Problem) bool { return v.showsAll || v.isOpen(p) }

func hasStar(r scorecard.Result) bool {
	return (r.Answer == scorecard.Safe || r.Answer == scorecard.Caution) && len(r.Caveats) > 0
}

// columnsOf returns a row's result for each column.
func (v scorecardView) columnsOf(row scorecard.Scores) []scorecard.Result {
	return lists.Map(v.Questions, func(q scorecard.Question) scorecard.Result {
		i := slices.IndexFunc(row.Results, func(r scorecard.Result) bool { return r.Question == q })
		if i >= 0 && (q != scorecard.QuestionFindings || hasOtherErrors(row)) {
			return row.Results[i]
		}
		return scorecard.Result{Question: q, Answer: scorecard.NotApplicable}
	})
}

// rowLabel returns a row's name, and how many further workloads it stands for.
func (v scorecardView) rowLabel(row scorecard.Scores) string {
	if len(row.Equivalent) > 0 {
		return fmt.Sprintf("%s +%d", v.names[row.WorkloadRef], len(row.Equivalent))
	}
	return v.names[row.WorkloadRef]
}

// workloadsWith counts the workloads of the rows that match, including the equivalent ones.
func (v scorecardView) workloadsWith(match func(scorecard.Result) bool) (n int) {
	for _, row := range v.Rows {
		if slices.ContainsFunc(row.Results, match) {
			n += 1 + len(row.Equivalent)
		}
	}
	return n
}

func (v scorecardView) workloads() int {
	return v.workloadsWith(func(scorecard.Result) bool { return true })
}

// baseline names the revision or version whose harm is known, or is empty.
func (v scorecardView) baseline() string {
	return cmp.Or(findings.NameBase(v.Against, v.MergeBase), v.From)
}

// scope says what was tested, and on what.
func (v scorecardView) scope() string {
	tested, all := v.workloadsWith(func(r scorecard.Result) bool { return r.Answer.IsDecided() }), v.workloads()+v.NotSelected+v.Unchanged
	out := fmt.Sprintf("Tested %d of %s", tested, count(all, "workload"))
	switch {
	case v.Version == "" || len(v.Rows) == 0:
	case v.From != "":
		out += fmt.Sprintf(" on Argo Rollouts %s and %s", v.From, v.Version)
	case v.VersionSource == "":
		out += fmt.Sprintf(" on Argo Rollouts %s (the default of --version)", v.Version)
	default:
		out += fmt.Sprintf(" on Argo Rollouts %s (from %s)", v.Version, v.VersionSource)
	}
	if v.Against != "" {
		out += fmt.Sprintf("; %d unchanged since %s", v.Unchanged, v.baseline())
	}
	switch {
	case v.NotSelected == 0:
	case v.IsSelectedByName:
		out += fmt.Sprintf("; %d not selected by --workload", v.NotSelected)
	case v.baseline() != "": // a comparison always has --all, and an upgrade concerns only Rollouts
		out += fmt.Sprintf("; %d not selected", v.NotSelected)
	case v.Choice == "":
		out += fmt.Sprintf("; %d not selected (see --all)", v.NotSelected)
	}
	return strings.TrimSpace(out + ". " + v.Choice)
}

// fidelity says what every answer rests on, or returns "" if there is none.
func (v scorecardView) fidelity() string {
	if !v.HasAnswer() {
		return ""
	}
	if slices.ContainsFunc(v.Rows, func(row scorecard.Scores) bool { return row.Application != nil }) {
		return `Your application ran behind kube-proxy for the answers listed under "real images". All other pods were simulated.`
	}
	return "Your application did not run: the controllers were real, and the pods were simulated."
}

// A scoreNote qualifies the same kind of result in several places.
type scoreNote struct {
	Label, Text string
	// heading replaces Label as the title of the page's section, unless it is empty.
	heading string
	// isGap is set if the note says why there is no clear answer.
	isGap bool
	// Places has one item for each workload, with its questions.
	Places []string
}

// Labels of the notes on answers that have a star, and on those whose first run was discarded.
const (
	labelStar     = "*"
	labelRepeated = "repeated alone"
)

// notes returns why results have no answer, and then what the answers do not cover. Each text appears once.
func (v scorecardView) notes() []scoreNote {
	type item struct {
		scoreNote
		workload findings.WorkloadRef
		result   scorecard.Result
	}
	var all []item
	for _, row := range v.Rows {
		for _, r := range row.Results {
			if r.Pods == scorecard.RealPods && row.Application != nil {
				all = append(all, item{scoreNote{Label: labelRealImages, Text: describeApplication(row.Application)}, row.WorkloadRef, r})
			}
			for _, n := range v.notesOn(r) {
				all = append(all, item{n, row.WorkloadRef, r})
			}
		}
	}
	order := slices.Concat(lists.Map(unclearAnswers, scorecard.Answer.Words),
		lists.Strings(v.Questions), []string{labelStar, labelRepeated, labelRealImages})
	slices.SortStableFunc(all, func(a, b item) int { return cmp.Compare(slices.Index(order, a.Label), slices.Index(order, b.Label)) })
	return lists.Map(lists.GroupBy(all, func(i item) [2]string { return [2]string{i.Label, i.Text} }), func(same []item) scoreNote {
		places := lists.Map(lists.GroupBy(same, func(i item) findings.WorkloadRef { return i.workload }), func(row []item) string {
			return v.place(row[0].workload, lists.Map(row, func(i item) scorecard.Question { return i.result.Question }))
		})
		out := same[0].scoreNote
		out.Places, out.isGap = places, slices.Contains(order[:len(unclearAnswers)], out.Label)
		return out
	})
}

// notesOn returns the label and text of each note that one result needs.
func (v scorecardView) notesOn(r scorecard.Result) (out []scoreNote) {
	costHeading := v.ColumnOf(r.Question).CostHeading
	headings := map[string]string{labelStar: "* What an answer does not cover", string(r.Question): costHeading}
	add := func(label string, texts ...string) {
		for _, t := range texts {
			out = append(out, scoreNote{Label: label, Text: strings.TrimSuffix(t, ".") + ".", heading: headings[label]})
		}
	}
	switch {
	case r.Answer == scorecard.Invalid, r.Answer == scorecard.Inconclusive, r.Answer == scorecard.NotReproduced:
		add(r.Answer.Words(), r.Detail)
	case r.Answer == scorecard.Safe && costHeading != "":
		add(string(r.Question), r.Detail)
	}
	if r.Answer == scorecard.PartlyTested {
		add(r.Answer.Words(), strings.TrimSuffix(r.Detail, ".")+". The rest of the question was safe")
	} else {
		add(scorecard.NotTested.Words(), r.Untested...)
	}
	if hasStar(r) {
		add(labelStar, r.Caveats...)
	}
	if r.RepeatReason != "" {
		add(labelRepeated, r.RepeatReason)
	}
	return out
}

// place names a workload and some of its questions: "shop/cart (update, abort)".
func (v scorecardView) place(w findings.WorkloadRef, questions []scorecard.Question) string {
	if len(questions) > 1 {
		questions = lists.Filter(questions, func(q scorecard.Question) bool { return q != scorecard.QuestionFindings })
	}
	return fmt.Sprintf("%s (%s)", v.names[w], strings.Join(lists.Map(questions, questionName), ", "))
}

// sentence returns the note without its label. Of more than limit places, it names only the first.
func (n scoreNote) sentence(limit int) string {
	if len(n.Places) > limit {
		return fmt.Sprintf("%s Applies to %s and %s.", n.Text, n.Places[0], count(len(n.Places)-1, "more row"))
	}
	return fmt.Sprintf("%s Applies to %s.", n.Text, joinWithAnd(n.Places))
}

// listedNotes returns the notes on the whole test, without those that are only counted.
func (v scorecardView) listedNotes() []string {
	return lists.Filter(v.Notes, func(note string) bool {
		return v.showsAll || !slices.Contains(v.unrelatedNotes(), note)
	})
}

func (v scorecardView) unrelatedNotes() []string {
	if v.Change == nil {
		return nil
	}
	return v.Change.UnrelatedNotes
}

// changeLines says what the tested change does, if there is one.
func (v scorecardView) changeLines(limit int) []string {
	if v.Change == nil {
		return nil
	}
	return changeLines(v.Change.ChangeSummary, limit)
}

// changeLegend explains the column of a change, whose heading does not say what was tried. It may return "".
func (v scorecardView) changeLegend() string {
	if len(v.Rows) == 0 || !slices.Contains(v.Questions, scorecard.QuestionChange) {
		return ""
	}
	return questionTitle(scorecard.QuestionChange) + ": " + v.ColumnOf(scorecard.QuestionChange).Text
}

// generalNotes returns the sentences about the whole test, with at most limit names in each.
func (v scorecardView) generalNotes(limit int) []string {
	out := v.listedNotes()
	for _, row := range v.Rows {
		if len(row.Equivalent) > 0 {
			out = append(out, fmt.Sprintf("%s also stands for these equivalent workloads: %s.", v.names[row.WorkloadRef],
				text.JoinFirst(lists.Map(row.Equivalent, workloadLabel), limit, ", ")))
		}
	}
	return out
}

// A problemView is a problem, ready to print.
type problemView struct {
	scorecard.Problem
	// Place names the workload and the questions of the worst answer, which Sentences describe.
	Place     string
	Sentences []string
	Report    string
	// Command repeats the problem. It may be empty.
	Command string
	// Others has one text for each further workload.
	Others []string
}

func (v scorecardView) problems() []problemView {
	return lists.Map(lists.Filter(v.Problems, v.isListed), v.problem)
}

// command returns the command that asks a question again. A test that was stored without its command has only
// runArgs, which repeat the run as a drill.
func (v scorecardView) command(w findings.WorkloadRef, q scorecard.Question, runArgs []string) string {
	if words := v.CommandFor(v.rows[w], q); words != nil {
		return strings.Join(lists.Map(words, findings.ShellQuote), " ")
	}
	return findings.Finding{ReproduceArgs: runArgs}.Command()
}

func (v scorecardView) problem(f scorecard.Problem) problemView {
	first := f.Affected[0]
	asked, ok := lists.Find(f.Affected, func(a scorecard.AffectedAnswer) bool { // as in the table
		return a.Workload == first.Workload && a.Question != scorecard.QuestionFindings
	})
	if !ok {
		asked = first
	}
	out := problemView{Problem: f, Report: first.Report, Command: v.command(first.Workload, asked.Question, first.Args)}
	statement := statementOf(findings.Finding{Summary: first.Sentence, FixedInVersion: f.FixedInVersion})
	out.Sentences = []string{strings.Join(judge.NonEmpty(statement, v.duration(first), f.Assumption), " ")}
	if rule, ok := findings.RuleByID(f.Rule); ok && out.needsFix() && len(f.Fixes) == 0 && f.FixedInVersion == "" {
		out.Sentences = append(out.Sentences, "Remedy: "+rule.Remedy)
	}
	switch f.Answer {
	case scorecard.Accepted:
		out.Sentences = append(out.Sentences, "Accepted: "+strings.TrimSuffix(f.AcceptReason, ".")+".")
	case scorecard.Known:
		out.Sentences = append(out.Sentences, "This also happens with "+v.baseline()+".")
	}
	for i, same := range lists.GroupBy(f.Affected, func(o scorecard.AffectedAnswer) findings.WorkloadRef { return o.Workload }) {
		place := v.place(same[0].Workload, lists.Map(same, func(o scorecard.AffectedAnswer) scorecard.Question { return o.Question }))
		switch {
		case i == 0:
			out.Place = place
		case same[0].Sentence == first.Sentence:
			out.Others = append(out.Others, place+atOwnLocation(same[0]))
		default:
			out.Others = append(out.Others, place+atOwnLocation(same[0])+": "+same[0].Sentence)
		}
	}
	return out
}

// atOwnLocation returns " at FILE:LINE" if a workload has a problem's cause in a line of its own.
func atOwnLocation(a scorecard.AffectedAnswer) string {
	if a.Location.File == "" {
		return ""
	}
	return " at " + a.Location.String()
}

// duration returns a sentence about how long a run exceeded the limit, or "".
func (v scorecardView) duration(a scorecard.AffectedAnswer) string {
	if a.Seconds == 0 {
		return ""
	}
	out := "The limit was exceeded for " + FormatDuration(a.Seconds)
	if delay := v.rows[a.Workload].RouterDelay; a.Seconds < delay {
		out += ", which is less than the " + FormatDuration(delay) + " that the router can take to apply a weight"
	}
	return out + "; pods that start more slowly can prolong that."
}

// needsFix reports whether the problem is new and not accepted.
func (f problemView) needsFix() bool {
	return f.Answer == scorecard.Unsafe || f.Answer == scorecard.Caution
}

// Source returns the manifest line, and the rule of check that explains the problem.
func (f problemView) Source() string {
	if f.Rule == "" {
		return f.Location.String()
	}
	return fmt.Sprintf("%s (rule %s)", f.Location, f.Rule)
}

// unreadText describes an input that could not be read.
func unreadText(f findings.Finding) string {
	sentences := append([]string{statementOf(f)}, remarksOn(findings.Problem{Finding: f})...)
	at := cmp.Or(f.FixLocation, f.Manifest)
	if subject := subjectOf(f); subject != at.File {
		return fmt.Sprintf("%s at %s: %s", subject, at, strings.Join(sentences, " "))
	}
	return fmt.Sprintf("%s: %s", at, strings.Join(sentences, " "))
}

// uncheckedText describes a changed source that Reckon cannot render.
func uncheckedText(f findings.Finding) string {
	out := fmt.Sprintf("%s: %s.", f.Source.Cause, sourceText(*f.Source))
	if f.Source.Remedy != "" {
		out += " " + asSentence(f.Source.Remedy)
	}
	return out
}
