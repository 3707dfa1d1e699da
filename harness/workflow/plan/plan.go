// Package plan expands a drill and its command-line overrides into cells: which scenario runs on
// which cluster with which versions. It has no side effects.
package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/machine"
)

// Plan lists the cells that running a drill will execute.
type Plan struct {
	Drill string `json:"drill"`
	// Parallel is the number of concurrent runs that the user chose, or 0; see Batches. It affects
	// only scheduling, so Hash ignores it.
	Parallel int    `json:"-"`
	Cells    []Cell `json:"cells"`
	// Resolved lists the version queries that the cells use. A cell's name keeps the query, so that
	// it does not change with a new release. All other fields hold the release.
	Resolved []Resolution `json:"resolved,omitempty"`
}

// New computes the plan of a drill. It checks the Rollouts in manifests with v, which is
// rolloutvalidation.Validator.
func New(d *drills.Drill, o Overrides, v rolloutproblem.Validator) (*Plan, error) {
	return NewSkippingInvalid(d, o, v, nil)
}

// NewSkippingInvalid is like New, but leaves out the entries of the drill that cannot be planned with
// the overrides, and passes each of them to skip, unless that is nil.
func NewSkippingInvalid(d *drills.Drill, o Overrides, v rolloutproblem.Validator, skip func(drills.Scenario, error)) (*Plan, error) {
	p := &Plan{Drill: d.Metadata.Name, Parallel: cmp.Or(o.Parallel, d.Spec.Parallel)}
	if o.Parallel < 0 || o.Parallel > drills.MaxParallel {
		return nil, fmt.Errorf("--parallel: invalid number of parallel runs %d, expected 1 to %d", o.Parallel, drills.MaxParallel)
	}

	o.Resolver = p.recordingResolver(o.Resolver)
	overrides, err := parseOverrides(d, o)
	if err != nil {
		return nil, err
	}
	overrides.validator = v
	if err := checkCellCount(d, overrides); err != nil {
		return nil, err
	}
	for i := range d.Spec.Scenarios {
		cells, err := cellsOf(d, i, overrides)
		if err != nil && skip != nil {
			skip(d.Spec.Scenarios[i], err)
			continue
		} else if err != nil {
			return nil, err
		}
		p.Cells = append(p.Cells, cells...)
	}
	if err := overrides.plugins.checkUsed(p.Cells); err != nil {
		return nil, err
	}
	if err := overrides.checkRealImagesUsed(p.Cells); err != nil && skip == nil {
		return nil, err
	}
	p.numberDuplicates()
	return p, nil
}

// InterleavePlans merges several plans into one by taking one cell from each in turn, so that cells that will be
// compared run at about the same time. Duplicate cell names get a numeric suffix.
func InterleavePlans(plans ...*Plan) *Plan {
	joined := &Plan{}
	for _, p := range plans {
		joined.Resolved = lists.Unique(append(joined.Resolved, p.Resolved...))
	}
	taken := map[string]bool{}
	for i, more := 0, true; more; i++ {
		more = false
		for _, p := range plans {
			joined.Drill, joined.Parallel = plans[0].Drill, max(joined.Parallel, p.Parallel)
			if i >= len(p.Cells) {
				continue
			}
			more = true
			cell := p.Cells[i]
			for n := 2; taken[cell.Name]; n++ {
				cell.Name = fmt.Sprintf("%s#%d", p.Cells[i].Name, n)
			}
			taken[cell.Name] = true
			joined.Cells = append(joined.Cells, cell)
		}
	}
	return joined
}

// CellNames returns the names of the cells, in order.
func CellNames(cells []Cell) []string {
	return lists.Map(cells, func(c Cell) string { return c.Name })
}

// CellsNamed returns the plan's cells that have one of the given names, in plan order.
func (p *Plan) CellsNamed(names []string) []Cell {
	wanted := sets.New(names...)
	return lists.Filter(p.Cells, func(c Cell) bool { return wanted.Has(c.Name) })
}

// Hash returns a short hash of the plan. Plans with the same hash have the same cells, apart
// from reruns.
func (p *Plan) Hash() string {
	planned := *p
	planned.Cells = slices.DeleteFunc(slices.Clone(p.Cells), Cell.IsRerun)
	for i := range planned.Cells {
		planned.Cells[i].Role, planned.Cells[i].Follows = Role{}, Follows{} // the order of the cells decides them
	}
	raw, err := json.Marshal(planned)
	if err != nil {
		panic(err) // plain data always marshals
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:6])
}

// ExpectedDuration estimates how long the plan takes on this machine. It is never less than
// the longest run.
func (p *Plan) ExpectedDuration() time.Duration { return p.durationOn(thisMachine()) }

func (p *Plan) durationOn(m machine.Resources) time.Duration {
	var expected time.Duration
	for _, b := range p.batchesOn(m) {
		longest := b.cpuBoundOn(m)
		for _, q := range b.Queues {
			var total time.Duration
			for _, c := range q.Cells {
				total += c.ExpectedDuration() * time.Duration(c.Repetitions)
				longest = max(longest, c.ExpectedDuration())
			}
			longest = max(longest, total/time.Duration(q.ConcurrentRuns))
		}
		expected += longest
	}
	if i := slices.IndexFunc(p.Cells, func(c Cell) bool { return c.SharesCluster }); i >= 0 {
		expected += clusterOverhead(p.Cells[i].Provider)
	}
	return expected
}

// ShorteningNotes returns a note for each distinct way in which cells shorten time.
func (p *Plan) ShorteningNotes() []string {
	var out []string
	for _, c := range p.Cells {
		durations := lists.Filter(c.ShortenedTimes(), func(s judge.Substitution) bool { return s.Reason == scenario.ShortenedReason })
		changes := lists.Unique(lists.Map(durations, func(s judge.Substitution) string { return s.Field + ": " + s.Original + " → " + s.Applied }))
		if len(changes) > 0 {
			out = append(out, "time is shortened ("+strings.Join(changes, ", ")+"); --real-time keeps the real durations")
		}
		_, params, _ := c.LoadScenario() // planning has validated the cell
		if explainer, ok := params.(scenario.ShorteningExplainer); ok && explainer.ShorteningNote() != "" {
			out = append(out, explainer.ShorteningNote())
		}
	}
	return lists.Unique(out)
}

// ScenarioNotes returns the distinct notes of the cells' scenarios on what they have derived.
func (p *Plan) ScenarioNotes() (out []string) {
	for _, c := range p.Cells {
		_, params, _ := c.LoadScenario() // planning has validated the cell
		if explainer, ok := params.(scenario.PlanExplainer); ok {
			out = append(out, explainer.PlanNotes()...)
		}
	}
	return lists.Unique(out)
}

// numberDuplicates makes cell names unique by appending #2, #3 and so on.
func (p *Plan) numberDuplicates() {
	seen := map[string]int{}
	for i := range p.Cells {
		name := p.Cells[i].Name
		seen[name]++
		if seen[name] > 1 {
			p.Cells[i].Name = fmt.Sprintf("%s#%d", name, seen[name])
		}
	}
}
