package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/check/fixer"
	"reckon.dev/reckon/harness/workflow/exit"
)

// fixFlags are the flags of `reckon check` that apply fixes.
type fixFlags struct {
	write, diff      bool
	rules, workloads []string
}

func (f *fixFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&f.write, "fix", false, "apply the fixes that need no decision to the files, and report what remains")
	flags.BoolVar(&f.diff, "diff", false, "print the changes of --fix as one patch, and change no file")
	flags.StringSliceVar(&f.rules, "rule", nil,
		"fix only this rule, also if its fix needs a decision; RULE=2 applies their second fix (repeatable)")
	flags.StringArrayVar(&f.workloads, "workload", nil, "fix only this workload, as NAME or NAMESPACE/NAME; * matches any text (repeatable)")
	setFlagGroup(cmd, fixingFlags, "fix", "diff", "rule", "workload")
	complete(cmd, "rule", lists.Strings(findings.RuleIDs()))
}

// selection validates the flags and returns what they select.
func (f *fixFlags) selection(cmd *cobra.Command) (fixer.Selection, error) {
	out := fixer.Selection{Rules: map[findings.RuleID]int{}, Workloads: f.workloads}
	given, isFixing := cmd.Flags().Changed, f.write || f.diff
	if !isFixing && (given("rule") || given("workload")) {
		return out, errors.New("--rule and --workload select what to fix; add --fix or --diff")
	}
	if other, ok := lists.Find([]string{"against", "from", "to", "deep"}, given); ok && isFixing {
		return out, fmt.Errorf("--fix and --diff cannot be combined with --%s; fix the files first", other)
	}
	if given("rule") && len(f.rules) == 0 { // probably an unset shell variable
		return out, errors.New("--rule: the rule is missing")
	}
	for _, value := range f.rules {
		id, suffix, hasNumber := strings.Cut(value, "=")
		if _, known := findings.RuleByID(findings.RuleID(id)); !known {
			return out, fmt.Errorf("--rule: unknown rule %q%s; see: reckon check --explain %s", id,
				suggest.DidYouMean(id, lists.Strings(findings.RuleIDs())), allRules)
		}
		number, err := strconv.Atoi(suffix)
		if hasNumber && (err != nil || number < 1) {
			return out, fmt.Errorf("--rule %s: expected the number of a fix, such as %s=2", value, id)
		}
		out.Rules[findings.RuleID(id)] = max(1, number)
	}
	return out, nil
}

// applyFixes carries out --fix or --diff and prints what they change. It returns nil without these flags.
func (a *app) applyFixes(ctx context.Context, f *checkFlags, selection fixer.Selection,
	outputs []output) (*fixer.Result, error) {
	if !f.fix.write && !f.fix.diff {
		return nil, nil
	}
	printsText := slices.Contains(outputs, output{format: "text"})
	if f.fix.diff && !printsText {
		return nil, exit.UsageError(errors.New("--diff prints the patch to standard output; write --output FORMAT=FILE"))
	}
	stopWatching := a.newStatus().Watch(f.Render.Progress)
	plan, err := fixer.Plan(ctx, f.Request, selection)
	stopWatching()
	if err != nil {
		return nil, err
	}
	label, summary := "fixed", "Fixed %s in %s.\n\n"
	if f.fix.diff {
		label, summary = "in the patch", "The patch fixes %s in %s. No file was changed.\n"
		_, err = io.WriteString(a.Out, plan.Patch())
	} else {
		err = plan.Write(ctx)
	}
	if err != nil {
		return nil, err
	}
	summary = fmt.Sprintf(summary, plural.Count(len(plan.Fixed), "problem"), plural.Count(len(plan.Files), "file"))
	for _, note := range slices.Backward(plan.Notes) {
		summary = report.Sanitize(note) + "\n" + summary
	}
	if f.fix.diff && plan.PatchDir != "" {
		summary += "Apply it in " + report.Sanitize(plan.PatchDir) + ".\n"
	}
	w, o := a.Out, a.textOptions()
	if f.fix.diff || !printsText {
		w, o = a.Err, report.TextOptions{Verbose: a.verbose}
	}
	err = cmp.Or(report.WriteFixOutcomes(w, label, plan.Fixed, o), report.WriteFixOutcomes(w, "not fixed", plan.NotFixed, o))
	_, summaryErr := io.WriteString(w, summary)
	return plan, cmp.Or(err, summaryErr)
}
