package testplan

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/check/rules"
)

// A testedWorkload is a workload with its findings, and the runs that have been drafted for it.
type testedWorkload struct {
	check.Workload
	manifests *manifest.Set
	// version is that of Argo Rollouts.
	version string
	// limits holds the user's limits, by guard.
	limits map[string]float64
	// findings includes the accepted ones, and has the most severe first.
	findings []findings.Finding
	// rejections are the errors that keep the workload from being deployed.
	rejections []findings.Finding
	// isRefused caches hasRefusedPods.
	isRefused *bool
	// hasNamesake is set if another workload has the same namespace and name.
	hasNamesake bool
	// runsRealImages is set if some questions are also asked of the user's own images.
	runsRealImages bool
	// affected holds the questions that a change can affect, and isNew tells its findings from existing ones. Both
	// are nil if all questions are asked.
	affected sets.Set[scorecard.Question]
	isNew    func(findings.Finding) bool
	runs     []*run
}

func (q Request) workloadsOf(in *check.Inspection) []*testedWorkload {
	r, found := in.Report, map[findings.WorkloadRef][]findings.Finding{}
	all := slices.Concat(r.Findings, r.AcceptedFindings, r.Advisories, r.SwitchedOff)
	slices.SortStableFunc(all, func(a, b findings.Finding) int { return a.Severity.Compare(b.Severity) })
	for _, f := range all {
		f.IsCaution = f.Severity == findings.SeverityWarning && rules.RuleOf(f).WarnsOnAssumption
		if f.Precondition == "" {
			found[f.Workload()] = append(found[f.Workload()], f)
		}
	}
	workloads, namesakes := in.Workloads(), map[string]int{}
	for _, w := range workloads {
		namesakes[w.QualifiedName()]++
	}
	return lists.Map(workloads, func(w check.Workload) *testedWorkload {
		return &testedWorkload{Workload: w, manifests: in.Manifests, version: r.ArgoRolloutsVersion, findings: found[w.Ref],
			limits: in.Limits, hasNamesake: namesakes[w.QualifiedName()] > 1, runsRealImages: q.Overrides.RealImages}
	})
}

func describeUnread(f findings.Finding) string {
	return fmt.Sprintf("%s: %s", cmp.Or(f.FixLocation, f.Manifest), f.Sentence())
}

func (w *testedWorkload) isRollout() bool { return w.GetKind() == "Rollout" }

// spec returns a map in the workload's spec, or nil.
func (w *testedWorkload) spec(path ...string) map[string]any {
	return tree.MapAt(w.Object.Object, append([]string{"spec"}, path...)...)
}

// findingsOf returns the findings of the given rules.
func (w *testedWorkload) findingsOf(ids ...findings.RuleID) []findings.Finding {
	return lists.Filter(w.findings, func(f findings.Finding) bool { return slices.Contains(ids, f.Rule) })
}

// explanations returns the findings that can explain the harm in a question's run, apart from those of
// the unrelated rules.
func (w *testedWorkload) explanations(q scorecard.Question, unrelated ...findings.RuleID) []findings.Finding {
	return lists.Filter(w.findings, func(f findings.Finding) bool {
		return rules.RuleOf(f).CanExplain(q) && !slices.Contains(unrelated, f.Rule)
	})
}

// unobservable returns the errors and warnings that decide a question although its run cannot show their harm.
func (w *testedWorkload) unobservable(q scorecard.Question) (out []findings.Finding) {
	for _, f := range w.findings {
		f.IsCaution = f.Severity == findings.SeverityWarning
		rule := rules.RuleOf(f)
		decides := rule.Decides
		if rule.DecidesBehindRouter != nil && w.shiftsTrafficFirst() {
			decides = rule.DecidesBehindRouter
		}
		if (f.IsCaution || isError(f)) && slices.Contains(decides, q) {
			out = append(out, f)
		}
	}
	return out
}

// shiftsTrafficFirst reports whether an update takes the traffic from the old pods before it deletes them.
func (w *testedWorkload) shiftsTrafficFirst() bool {
	return w.spec("strategy", "blueGreen") != nil || len(manifest.TrafficRouters(w.Object)) > 0
}

func isError(f findings.Finding) bool { return f.Severity == findings.SeverityError }

// maxLabelLength is the limit that drills have for a label.
const maxLabelLength = 40

var unfitForLabel = regexp.MustCompile(`[^\w./-]`)

// label returns the label of a run, such as "shop/checkout rollback". A name that is ambiguous or too
// long ends with a digest of the workload's identity, which stays the same from one test to the next.
func (w *testedWorkload) label(topic string) string {
	name, room := unfitForLabel.ReplaceAllString(w.QualifiedName(), "-"), maxLabelLength-len(topic)-1
	if !w.hasNamesake && name == w.QualifiedName() && len(name) <= room {
		return name + " " + topic
	}
	digest := "~" + manifest.DigestOf(w.String(), render.SourceOf(w.Object), topic)[:5]
	topic = topic[max(0, len(topic)-(maxLabelLength-len(digest)-1)):]
	room = maxLabelLength - len(topic) - len(digest) - 1
	if len(name) > room {
		name = name[strings.LastIndexByte(name, '/')+1:]
	}
	return name[:min(len(name), room)] + digest + " " + topic
}
