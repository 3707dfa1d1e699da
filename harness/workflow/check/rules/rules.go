package rules

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
)

// A Rule is the registration of one kind of finding. findings.Rules has its documentation.
type Rule struct {
	ID findings.RuleID
	// Harm, IsCommon and IsAboutNodes are as in findings.Traits.
	Harm         findings.Harm
	IsCommon     bool
	IsAboutNodes bool
	// Kinds lists the kinds of workload that the rule applies to. Nil means all.
	Kinds []string
	// ConfirmedBy is the question of "reckon test" whose run must show the rule's errors. Without one, a
	// test runs each error's own Reproduction.
	ConfirmedBy scorecard.Question
	// Explains lists the further questions whose harm the rule's findings can explain.
	Explains []scorecard.Question
	// Decides lists the questions whose runs cannot show the harm of the rule's findings. An error makes their
	// answer unsafe all the same, and a warning makes it a caution.
	Decides []scorecard.Question
	// DecidesBehindRouter, if set, replaces Decides if an update takes the traffic from pods before it deletes them.
	DecidesBehindRouter []scorecard.Question
	// BlocksDeployment is set if an error means that no version of the workload can be deployed. A run
	// could hide that, because it generates missing objects.
	BlocksDeployment bool
	// WarnsOnAssumption is set if the rule's warnings rest on an assumption. Harm that one of them explains is
	// then a caution. If it names no guard, it explains only a workload that is stuck.
	WarnsOnAssumption bool
	// NeedsService is set if the rule applies only behind a working Service, so that a fix of one reveals its findings.
	NeedsService bool
	// NeedsSearch is set if only the search for harmful moves evaluates the rule.
	NeedsSearch bool

	// A rule has at most one of these functions. checkRollout gets each Rollout that the controller
	// reconciles, checkWorkload each workload with pods, and checkChange each one that two revisions have.
	// A rule without a function shares a pass of evaluateRules with other rules.
	checkRollout  func(*reportBuilder, *manifest.Set, manifest.Object) []Finding
	checkWorkload func(*reportBuilder, *manifest.Set, podOwner) []Finding
	checkChange   func(workloadChange) []Finding
	// checkLinks gets each object of any kind.
	checkLinks func(linkChecker, manifest.Object) []Finding
	// checkObjectChange gets each object of any kind in the newer of two revisions, and checkOldObject each one in
	// the older.
	checkObjectChange, checkOldObject func(objectChange) []Finding
	// checkRevisions gets two revisions once.
	checkRevisions func(old, now *Revision) []Finding
}

// Values of Rule.Kinds.
var (
	onlyRollouts    = []string{"Rollout"}
	onlyDeployments = []string{"Deployment"}
)

// Values of Rule.Decides.
var (
	onlyUpdate = []scorecard.Question{scorecard.QuestionUpdate}
	onlyChange = []scorecard.Question{scorecard.QuestionChange}
)

// registered holds all rules in the order of their documentation, which is the order in which their functions run.
var registered []Rule

// register adds rules. Call it from the init function of the file that implements them.
func register(more ...Rule) {
	registered = append(registered, more...)
	order := findings.RuleIDs()
	slices.SortStableFunc(registered, func(a, b Rule) int {
		return slices.Index(order, a.ID) - slices.Index(order, b.ID)
	})
}

func init() {
	register(Rule{ID: findings.RuleIDUnchecked}, Rule{ID: findings.RuleIDUpgrade, Kinds: onlyRollouts})
}

// RuleOf returns the rule of a finding, or the zero value if the finding has none.
func RuleOf(f findings.Finding) Rule {
	if i := slices.IndexFunc(registered, func(r Rule) bool { return r.ID == f.Rule }); i >= 0 {
		return registered[i]
	}
	return Rule{}
}

// TraitsOf returns the traits of a finding's rule.
func TraitsOf(f findings.Finding) findings.Traits {
	r := RuleOf(f)
	return findings.Traits{Harm: r.Harm, IsCommon: r.IsCommon, IsAboutNodes: r.IsAboutNodes}
}

// ConfirmingQuestion returns the question of "reckon test" whose usual run must show a finding, or "".
func ConfirmingQuestion(f findings.Finding) scorecard.Question {
	question := RuleOf(f).ConfirmedBy
	isOutcome := func(v findings.Violation) bool { return v.Guard == "" }
	if question == scorecard.QuestionRollback && slices.ContainsFunc(f.Violations, isOutcome) {
		return "" // it needs a script of its own
	}
	return question
}

// questionFor returns the question of "reckon test" that reproduces a finding, or "".
func questionFor(f findings.Finding) scorecard.Question {
	if f.Reproduction == nil || f.Precondition != "" || RuleOf(f).NeedsSearch {
		return ""
	} else if f.Severity == findings.SeverityError {
		return cmp.Or(ConfirmingQuestion(f), scorecard.QuestionFindings)
	}
	return ConfirmingQuestion(f)
}

// CanExplain reports whether the rule's findings can explain the harm that a question observes.
func (r Rule) CanExplain(q scorecard.Question) bool {
	return r.ConfirmedBy == q || slices.Contains(r.Explains, q) || q == scorecard.QuestionChange && r.IsAboutChange()
}

// IsAboutChange reports whether the rule's findings come from the step between two revisions.
func (r Rule) IsAboutChange() bool {
	return r.checkChange != nil || r.checkObjectChange != nil || r.checkOldObject != nil || r.checkRevisions != nil
}

func (r Rule) appliesTo(o manifest.Object) bool {
	return r.Kinds == nil || slices.Contains(r.Kinds, o.GetKind())
}
