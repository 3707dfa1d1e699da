package upgradegate

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// generatedDrills maps a component to the name of the drill that its gate generates.
var generatedDrills = map[string]string{
	scenario.ArgoRollouts: "rollouts-generated",
	scenario.Kubernetes:   "workloads-generated",
}

// MaxCases keeps a campaign's plan small enough to be stored.
const MaxCases = 5000

// HasCases reports whether the gate of a component can generate cases.
func HasCases(component string) bool { return generatedDrills[component] != "" }

// CasesWithin returns the number of cases that a budget allows. 0 means the component's default. The budget sets
// no deadline, so that a gate tests the same on a slow machine and in every shard.
func CasesWithin(component string, budget time.Duration) int {
	table := casegen.TableOf(component)
	budget = cmp.Or(budget, table.DefaultBudget.AsTimeDuration())
	return min(max(1, int(budget/table.CaseDuration.AsTimeDuration())), MaxCases)
}

type drillEntry struct {
	Name   string             `json:"name"`
	Label  string             `json:"label,omitempty"`
	Params statescript.Params `json:"params"`
}

// drillOf returns a drill as YAML. Each entry is on its own line, so that the drill can have any number.
func drillOf(name string, entries []drillEntry) []byte {
	gate, _ := json.Marshal(judge.Gate{Claims: "report", Guards: "report"}) // the scripts break guards on purpose
	text := fmt.Appendf(nil, "apiVersion: %s\nkind: %s\nmetadata: {name: %s}\nspec:\n  gate: %s\n  scenarios:\n",
		drills.APIVersion, drills.Kind, name, gate)
	for _, e := range entries {
		line, _ := json.Marshal(e) // the parameters were decoded from JSON
		text = fmt.Appendf(text, "  - %s\n", line)
	}
	return text
}

func entryOf(number int, params statescript.Params) drillEntry {
	return drillEntry{params.ScenarioName(), fmt.Sprint("case ", number), params}
}

// generate returns a drill of the generated cases, and of those for the user's Rollouts.
func (f *Gate) generate() (*drills.Drill, error) {
	numbers := f.Cases.Numbers()
	all := casegen.TableOf(f.Component).Generate(f.Cases.Seed, slices.Max(numbers), f.Releases().NewFields()...)
	own, err := f.userEntries(len(all) + 1)
	if err != nil {
		return nil, err
	}
	name := generatedDrills[f.Component]
	entries := lists.Map(numbers, func(n int) drillEntry { return entryOf(n, all[n-1]) })
	entries = append(entries, own...)
	for i := range entries {
		entries[i].Params.Upgrades = !f.SkipsUpgrade
	}
	return drills.Load(name, drillOf(name, entries))
}

// CasesOf returns the cases among a gate's cells, without runs.
func CasesOf(cells []plan.Cell) (out []*Case) {
	first := lists.Filter(cells, func(c plan.Cell) bool { return c.Role.Case > 0 && !c.IsRerun() })
	for _, pair := range lists.GroupBy(first, func(c plan.Cell) int { return c.Role.Case }) {
		c := &Case{Number: pair[0].Role.Case, Params: paramsOf(pair[0])}
		for _, cell := range pair {
			c.sideOf(cell).Cell = cell
		}
		out = append(out, c)
	}
	return out
}

func paramsOf(c plan.Cell) (out statescript.Params) {
	_ = json.Unmarshal(c.Params, &out) // planning has validated them
	return out
}

// isCase reports whether the gate compares the states of a cell's runs.
func isCase(c plan.Cell) bool {
	return c.Scenario == statescript.RolloutName || c.Scenario == statescript.WorkloadName
}

// addRuns adds the runs of cases to them, and returns the other results.
func addRuns(cases []*Case, results []scheduler.Result) (others []scheduler.Result, err error) {
	errs := make([]error, len(cases))
	parallel.For(len(cases), func(i int) {
		for _, r := range results {
			if r.Cell.Role.Case != cases[i].Number {
				continue
			}
			if err := cases[i].Add(r.Cell, r.Outcome); err != nil {
				errs[i] = unusableRecording(r.Outcome.Dir, err)
			}
		}
	})
	return lists.Filter(results, func(r scheduler.Result) bool { return !isCase(r.Cell) }), cmp.Or(errs...)
}

func unusableRecording(dir engine.RunDir, err error) error {
	return &exit.Error{Code: exit.CodeInvalid,
		Err: fmt.Errorf("cannot use the recording in %s: %w; restore it, or run the gate again", dir, err)}
}

// MoreRuns returns the cells to run next, if any, and what for. budget is the number of cases that limits shrinking.
func MoreRuns(cases []*Case, o changes.Options, budget int) (cells []plan.Cell, purpose string) {
	if cells := Reruns(cases, o); len(cells) > 0 {
		return cells, "tell differences from races"
	}
	return nextVariants(cases, o, budget), "shrink the cases"
}

// rerunCases repeats the cases that differ until they are decided, and then shrinks them. It returns those
// runs, and exit codes for an interruption or an incomplete cleanup.
func (f *Gate) rerunCases(ctx context.Context, x *campaignrun.Executor,
	cases []*Case) (all []scheduler.Result, codes []int, err error) {
	o, err := f.changeOptions()
	budget := cmp.Or(f.Cases, &campaign.CaseOptions{}).Count
	for err == nil && len(codes) == 0 {
		cells, purpose := MoreRuns(cases, o, budget)
		if len(cells) == 0 {
			break
		}
		x.Printf("%s, to %s", plural.Count(len(cells), "more run"), purpose)
		var results []scheduler.Result
		results, codes, err = x.RunMoreCells(ctx, cells)
		all = append(all, results...)
		_, readErr := addRuns(cases, results)
		err = cmp.Or(err, readErr)
	}
	return all, codes, err
}

// hasEarlierCases reports whether a release has stored a gate in which each version made the scripts by itself. This
// release would generate other cases for it.
func hasEarlierCases(m *campaign.Manifest) bool {
	isNewCase := func(c plan.Cell) bool { return c.Role.Case > 0 && c.Role.Side == plan.SideNew }
	i := slices.IndexFunc(m.Plan.Cells, isNewCase)
	return i >= 0 && m.Plan.Cells[i].Follows.Cell == ""
}
