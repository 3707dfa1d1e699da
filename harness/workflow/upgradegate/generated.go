package upgradegate

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutcases"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutstates"
)

// GeneratedDrill is the name of the drill that a gate generates.
const GeneratedDrill = "rollouts-generated"

const (
	// DefaultBudget is the time that the generated cases take by default.
	DefaultBudget = 8 * time.Minute
	// timePerCase is what a case adds to a gate on two idle cores, with both versions but without reruns.
	timePerCase = 18 * time.Second
	// MaxCases keeps a campaign's plan small enough to be stored.
	MaxCases = 5000
)

// CasesWithin returns the number of cases that a budget allows. 0 means DefaultBudget. The budget sets no
// deadline, so that a gate tests the same on a slow machine and in every shard.
func CasesWithin(budget time.Duration) int {
	return min(max(1, int(cmp.Or(budget, DefaultBudget)/timePerCase)), MaxCases)
}

// generate returns a drill of generated cases.
func generate(o campaign.CaseOptions) (*drills.Drill, error) {
	type entry struct {
		Name   string               `json:"name"`
		Label  string               `json:"label"`
		Params rolloutstates.Params `json:"params"`
	}
	gate, _ := json.Marshal(judge.Gate{Claims: "report", Guards: "report"}) // the scripts break guards on purpose
	text := fmt.Appendf(nil, "apiVersion: %s\nkind: %s\nmetadata: {name: %s}\nspec:\n  gate: %s\n  scenarios:\n",
		drills.APIVersion, drills.Kind, GeneratedDrill, gate)
	numbers := o.Numbers()
	all := rolloutcases.Generate(o.Seed, slices.Max(numbers))
	for _, n := range numbers {
		line, err := json.Marshal(entry{rolloutstates.Name, fmt.Sprint("case ", n), all[n-1]})
		if err != nil {
			return nil, err
		}
		text = fmt.Appendf(text, "  - %s\n", line)
	}
	return drills.Load(GeneratedDrill, text)
}

// CasesOf returns the generated cases of a gate's cells, without runs. It leaves out those whose cells are
// not named in selected.
func (f *Gate) CasesOf(cells []plan.Cell, selected []string) (out []*Case) {
	if f.Cases == nil {
		return nil
	}
	pairs := lists.Filter(cells, func(c plan.Cell) bool { return isGenerated(c) && !c.IsRerun() })
	isSelected := sets.New(selected...)
	for i, number := range f.Cases.Numbers()[:len(pairs)/2] {
		if old, new := pairs[2*i], pairs[2*i+1]; isSelected.Has(old.Name) {
			out = append(out, &Case{Number: number, Params: paramsOf(old), Old: Side{Cell: old}, New: Side{Cell: new}})
		}
	}
	return out
}

func paramsOf(c plan.Cell) (out rolloutstates.Params) {
	_ = json.Unmarshal(c.Params, &out) // planning has validated them
	return out
}

func isGenerated(c plan.Cell) bool {
	return c.Drill == GeneratedDrill && c.Scenario == rolloutstates.Name
}

// addRuns adds the runs of generated cells to their cases, and returns the other results.
func addRuns(cases []*Case, results []scheduler.Result) (others []scheduler.Result, err error) {
	errs := make([]error, len(cases))
	parallel.For(len(cases), func(i int) {
		for _, r := range results {
			if !isGenerated(r.Cell) || cases[i].sideOf(r.Cell) == nil {
				continue
			}
			if err := cases[i].Add(r.Cell, r.Outcome); err != nil {
				errs[i] = unusableRecording(r.Outcome.Dir, err)
			}
		}
	})
	return lists.Filter(results, func(r scheduler.Result) bool { return !isGenerated(r.Cell) }), cmp.Or(errs...)
}

func unusableRecording(dir engine.RunDir, err error) error {
	return &exit.Error{Code: exit.CodeInvalid, Err: fmt.Errorf("cannot use the recording in %s: %w", dir, err)}
}

// rerunCases repeats the cases that differ until they are decided. It returns those runs, and exit codes
// for an interruption or an incomplete cleanup.
func rerunCases(ctx context.Context, x *campaignrun.Executor, cases []*Case) ([]scheduler.Result, []int, error) {
	var all []scheduler.Result
	for cells := Reruns(cases); len(cells) > 0; cells = Reruns(cases) {
		x.Printf("%s, to tell differences from races", plural.Count(len(cells), "more run"))
		results, codes, err := x.RunMoreCells(ctx, cells)
		all = append(all, results...)
		if _, readErr := addRuns(cases, results); cmp.Or(err, readErr) != nil || len(codes) > 0 {
			return all, codes, cmp.Or(err, readErr)
		}
	}
	return all, nil, nil
}
