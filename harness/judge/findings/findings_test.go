package findings

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// newFinding returns an overload finding with the given worst value and a limit of 1.
func found(situation, rollout, file string, worst float64) Finding {
	return Finding{
		Situation: situation, Rollout: rollout, Manifest: Place{file, 1}, Decided: Place{file, 7}, Harms: []Harm{{Guard: "overload", Worst: worst, Limit: 1}},
		Edit: &Edit{Field: "spec.strategy.canary.steps", Now: "[100]", Do: "delete setWeight 100"},
	}
}

func names(all []Finding) string {
	var out []string
	for _, f := range all {
		out = append(out, f.Situation+" "+f.Rollout)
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
		"a comment of its file":   {"", "a: b\n  # reckon.dev/accept: rollback: we roll forward\r\n", "", "we roll forward", ""},
		"one where it is decided": {"", "", "# reckon.dev/accept: \"rollback: all do\"", "all do", ""},
		"of another situation":    {"abort: rare", "", "", "", ""},
		"without a reason":        {"rollback", "", "", "", `annotation of shop/pay: reckon.dev/accept: rollback has no reason, and so accepts nothing: write "rollback: why"`},
		"with an empty one":       {"", "# reckon.dev/accept: rollback:", "", "", "pay.yaml: reckon.dev/accept: rollback has no reason"},
		"of an unknown situation": {"rolback: x", "", "", "", `there is no situation "rolback", did you mean "rollback"?`},
		// not a comment, so it applies only to its object
		"an annotation in a file":    {"", "reckon.dev/accept: 'rollback: x'", "", "", ""},
		"a word in the middle of it": {"", "# see reckon.dev/accept for more", "", "", ""},
	} {
		f := found("rollback", "shop/pay", "pay.yaml", 3)
		f.Accepts, f.Decided.File = c.annotation, "base.yaml"
		r := &Report{Findings: []Finding{f}}
		r.AcceptStated([]string{"rollback", "abort"}, func(file string) string {
			return map[string]string{"pay.yaml": c.manifest, "base.yaml": c.decider}[file]
		})
		got := ""
		if len(r.Accepted) > 0 {
			got = r.Accepted[0].Accepted
		}
		if got != c.accepted || len(r.Findings)+len(r.Accepted) != 1 {
			t.Errorf("%s: accepted for %q, want %q", name, got, c.accepted)
		}
		if notes := strings.Join(r.Notes, "\n"); c.note == "" && notes != "" || !strings.Contains(notes, c.note) {
			t.Errorf("%s: notes %q, want %q", name, notes, c.note)
		}
	}
}

func TestOnlyWhatIsNewOrWorseFailsBesideABaseline(t *testing.T) {
	t.Parallel()
	known := []Finding{found("rollback", "shop/pay", "pay.yaml", 3), found("rollback", "shop/cart", "cart.yaml", 3), found("abort", "shop/gone", "gone.yaml", 3)}
	r := &Report{Findings: []Finding{
		found("rollback", "shop/pay", "pay.yaml", 3), found("rollback", "shop/cart", "cart.yaml", 4), found("abort", "shop/pay", "pay.yaml", 2),
		found("rollback", "shop/pay", "stage/pay.yaml", 3),
	}}
	r.Findings[0].Decided.Line = 70 // lines move
	was := &Report{Findings: known}
	now := &Report{Findings: slices.Clone(r.Findings)}
	r.AcceptKnown(known, "known")
	if got, want := names(r.Findings), "rollback shop/cart, abort shop/pay, rollback shop/pay"; got != want {
		t.Errorf("left are %s, want %s", got, want)
	}
	now.Compare(was, "main", "here")
	if names(now.Change.Come) != names(r.Findings) || names(now.Change.Gone) != "abort shop/gone" {
		t.Errorf("came %s, went %s", names(now.Change.Come), names(now.Change.Gone))
	}
}

func TestCausesAreWhatOneEditMends(t *testing.T) {
	t.Parallel()
	var all []Finding
	for i := range 5 {
		f := found("rollback", fmt.Sprint("shop/", i), "base.yaml", float64(i))
		f.Manifest.File = fmt.Sprint(i, ".yaml")
		aborted := f
		aborted.Situation = "abort"
		all = append(all, f, aborted)
	}
	other := found("size", "shop/0", "0.yaml", 0)
	other.Edit = &Edit{Field: "spec.strategy.canary.minPodsPerReplicaSet", Now: "2", Do: "make it 1"}
	causes := Causes(append(all, other))
	if len(causes) != 2 || causes[0].Rollouts() != 5 || len(causes[0].Situations()) != 2 || causes[0].Findings[0].Rollout != "shop/4" {
		t.Errorf("%+v", causes)
	}
	if want := []Count{{"base.yaml:7", 5}}; !reflect.DeepEqual(causes[0].Places(), want) {
		t.Errorf("places %v, want %v", causes[0].Places(), want)
	}
	if alerts := Alerts(all); len(alerts) != 2 || len(alerts[0].Findings) != 5 {
		t.Errorf("%d alerts", len(alerts))
	}
}

// If a fingerprint changed with an unrelated edit, code scanning would open a new alert.
func TestFingerprintsOutliveEdits(t *testing.T) {
	t.Parallel()
	of := func(change func(*Finding)) string {
		f := found("rollback", "shop/pay", "pay.yaml", 3)
		change(&f)
		return Alerts([]Finding{f})[0].Fingerprint()
	}
	same := of(func(*Finding) {})
	for name, c := range map[string]struct {
		change func(*Finding)
		same   bool
	}{
		"the line moved":    {func(f *Finding) { f.Decided.Line = 70 }, true},
		"it got worse":      {func(f *Finding) { f.Harms[0].Worst = 30 }, true},
		"another Rollout":   {func(f *Finding) { f.Rollout = "shop/cart" }, false},
		"another situation": {func(f *Finding) { f.Situation = "abort" }, false},
		"another file":      {func(f *Finding) { f.Decided.File = "b.yaml" }, false},
	} {
		if got := of(c.change); (got == same) != c.same {
			t.Errorf("%s: %s beside %s", name, got, same)
		}
	}
	inherited := func(rollout string) string {
		return of(func(f *Finding) { f.Shared, f.Rollout = true, rollout })
	}
	if inherited("shop/pay") != inherited("shop/cart") {
		t.Error("a line that many inherit has a fingerprint for each")
	}
}

func TestCommandsAreWhatAShellTakes(t *testing.T) {
	t.Parallel()
	f := Finding{Run: []string{"run", "rollout", "--rollout", "a b.yaml#pay", "--set", "script=[update, abort]", "--set", "x=it's", "--set", "replicas=3"}}
	if got, want := f.Command(), `reckon run rollout --rollout 'a b.yaml#pay' --set 'script=[update, abort]' --set 'x=it'\''s' --set replicas=3`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if (Finding{}).Command() != "" {
		t.Error("there is a command without arguments")
	}
}
