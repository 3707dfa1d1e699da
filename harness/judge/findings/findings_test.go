package findings

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// newFinding returns an overload finding with the given worst value and a limit of 1.
func newFinding(rule RuleID, rollout, file string, worst float64) Finding {
	return Finding{
		Rule: rule, WorkloadName: rollout, Manifest: Location{file, 1}, FixLocation: Location{file, 7},
		Violations:    []Violation{{Guard: "overload", Worst: worst, Limit: 1}},
		SuggestedEdit: &Edit{Field: "spec.strategy.canary.steps", CurrentValue: "[100]", Instruction: "delete setWeight 100"},
	}
}

func names(all []Finding) string {
	var out []string
	for _, f := range all {
		out = append(out, string(f.Rule)+" "+f.WorkloadName)
	}
	return strings.Join(out, ", ")
}

func TestAReasonAcceptsFindings(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		annotation, manifest, decider string
		accepted, note                string
	}{
		"an annotation":           {"rollback: we roll forward", "", "", "we roll forward", ""},
		"one of several":          {"abort: rare; rollback: we roll forward", "", "", "we roll forward", ""},
		"a list of rules":         {"abort, rollback: we roll forward", "", "", "we roll forward", ""},
		"a comment of its file":   {"", "a: b\n  # reckon.dev/accept: rollback: we roll forward\r\n", "", "we roll forward", ""},
		"one where it is decided": {"", "", "# reckon.dev/accept: \"rollback: all do\"", "all do", ""},
		"of another situation":    {"abort: rare", "", "", "", ""},
		"without a reason": {"rollback", "", "", "",
			`annotation of shop/pay: reckon.dev/accept: rollback is ignored because it gives no reason: write "rollback: REASON"`},
		"with an empty one": {"", "# reckon.dev/accept: rollback:", "", "",
			"pay.yaml: reckon.dev/accept: rollback is ignored because it gives no reason"},
		"of an unknown situation": {"rolback: x", "", "", "", `unknown rule "rolback", did you mean "rollback"?`},
		"of a rule without finding": {"", "# reckon.dev/accept: rollback, drain: x", "", "x",
			"pay.yaml: reckon.dev/accept of drain matches no problem"},
		// not a comment, so it applies only to its object
		"an annotation in a file":    {"", "reckon.dev/accept: 'rollback: x'", "", "", ""},
		"a word in the middle of it": {"", "# see reckon.dev/accept for more", "", "", ""},
	} {
		f := newFinding("rollback", "shop/pay", "pay.yaml", 3)
		f.AcceptAnnotation, f.FixLocation.File = c.annotation, "base.yaml"
		r := &Report{Findings: []Finding{f}}
		r.AcceptAnnotated(AcceptanceSources{WasEvaluated: func(id RuleID) bool { return id != "abort" }, Text: func(file string) string {
			return map[string]string{"pay.yaml": c.manifest, "base.yaml": c.decider}[file]
		}})
		got := ""
		if len(r.AcceptedFindings) > 0 {
			got = r.AcceptedFindings[0].AcceptReason
		}
		if got != c.accepted || len(r.Findings)+len(r.AcceptedFindings) != 1 {
			t.Errorf("%s: accepted for %q, want %q", name, got, c.accepted)
		}
		if notes := strings.Join(r.Notes, "\n"); c.note == "" && notes != "" || !strings.Contains(notes, c.note) {
			t.Errorf("%s: notes %q, want %q", name, notes, c.note)
		}
	}
}

func TestBaselineFailsOnlyNewOrWorseFindings(t *testing.T) {
	t.Parallel()
	known := []Finding{newFinding("rollback", "shop/pay", "pay.yaml", 3), newFinding("rollback", "shop/cart", "cart.yaml", 3),
		newFinding("abort", "shop/gone", "gone.yaml", 3)}
	r := &Report{Findings: []Finding{
		newFinding("rollback", "shop/pay", "pay.yaml", 3), newFinding("rollback", "shop/cart", "cart.yaml", 4),
		newFinding("abort", "shop/pay", "pay.yaml", 2),
		newFinding("rollback", "shop/pay", "stage/pay.yaml", 3),
	}}
	r.Findings[0].FixLocation.Line = 70 // lines move
	was := &Report{Findings: known}
	now := &Report{Findings: slices.Clone(r.Findings)}
	r.AcceptKnown(was, "known")
	if got, want := names(r.Findings), "rollback shop/cart, abort shop/pay, rollback shop/pay"; got != want {
		t.Errorf("left are %s, want %s", got, want)
	}
	now.Compare(was, "main", "here")
	if names(now.Diff.Added) != names(r.Findings) || names(now.Diff.Resolved) != "abort shop/gone" {
		t.Errorf("came %s, went %s", names(now.Diff.Added), names(now.Diff.Resolved))
	}
}

func TestGroupByCause(t *testing.T) {
	t.Parallel()
	var all []Finding
	for i := range 5 {
		f := newFinding("rollback", fmt.Sprint("shop/", i), "base.yaml", float64(i))
		f.Manifest.File = fmt.Sprint(i, ".yaml")
		aborted := f
		aborted.Rule = "abort"
		all = append(all, f, aborted)
	}
	other := newFinding("size", "shop/0", "0.yaml", 0)
	other.SuggestedEdit = &Edit{Field: "spec.strategy.canary.minPodsPerReplicaSet", CurrentValue: "2", Instruction: "make it 1"}
	hypothetical := all[0]
	hypothetical.Rule, hypothetical.Severity = "rollback-window", SeverityInfo
	groups := GroupProblems(MergeByCause(slices.Concat([]Finding{hypothetical}, all, []Finding{other})))
	if len(groups) != 2 || len(groups[0]) != 5 || groups[0][0].WorkloadName != "shop/4" || len(groups[0].ByLine()) != 1 {
		t.Fatalf("%+v", groups)
	}
	if p := groups[0][4]; p.Rule != "rollback" || !reflect.DeepEqual(p.OtherRules, []RuleID{"abort"}) {
		t.Errorf("merged %s with %q, want rollback with abort", p.Rule, p.OtherRules)
	}
	if alerts := GroupByLine(all); len(alerts) != 2 || len(alerts[0].Findings) != 5 {
		t.Errorf("%d alerts", len(alerts))
	}
}

// If a fingerprint changed with an unrelated edit, code scanning would open a new alert.
func TestFingerprintsSurviveEdits(t *testing.T) {
	t.Parallel()
	of := func(change func(*Finding)) string {
		f := newFinding("rollback", "shop/pay", "pay.yaml", 3)
		change(&f)
		return GroupByLine([]Finding{f})[0].Fingerprint()
	}
	same := of(func(*Finding) {})
	for name, c := range map[string]struct {
		change func(*Finding)
		same   bool
	}{
		"the line moved":    {func(f *Finding) { f.FixLocation.Line = 70 }, true},
		"it got worse":      {func(f *Finding) { f.Violations[0].Worst = 30 }, true},
		"another Rollout":   {func(f *Finding) { f.WorkloadName = "shop/cart" }, false},
		"another situation": {func(f *Finding) { f.Rule = "abort" }, false},
		"another file":      {func(f *Finding) { f.FixLocation.File = "b.yaml" }, false},
	} {
		if got := of(c.change); (got == same) != c.same {
			t.Errorf("%s: %s beside %s", name, got, same)
		}
	}
	inherited := func(rollout string) string {
		return of(func(f *Finding) { f.FixLineIsShared, f.WorkloadName = true, rollout })
	}
	if inherited("shop/pay") != inherited("shop/cart") {
		t.Error("a line that many inherit has a fingerprint for each")
	}
}

func TestCommandsAreShellQuoted(t *testing.T) {
	t.Parallel()
	f := Finding{ReproduceArgs: []string{"run", "rollout", "--rollout", "a b.yaml#pay", "--set", "script=[update, abort]",
		"--set", "x=it's", "--set", "replicas=3"}}
	if got, want := f.Command(), `reckon run rollout --rollout 'a b.yaml#pay' --set 'script=[update, abort]' --set 'x=it'\''s' --set replicas=3`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if (Finding{}).Command() != "" {
		t.Error("there is a command without arguments")
	}
}
