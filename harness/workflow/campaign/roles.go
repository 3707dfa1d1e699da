package campaign

import (
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
)

// CaseNumbers returns the numbers of a gate's first n cases, in the order of its drill. o is nil unless the gate
// generates that drill.
func (o *CaseOptions) CaseNumbers(n int) []int {
	if o == nil {
		return CaseOptions{Count: n}.Numbers()
	}
	own := lists.Unique(lists.Map(o.Workloads, func(w changes.Workload) int { return w.Case }))
	all := append(o.Numbers(), slices.DeleteFunc(own, func(number int) bool { return number == 0 })...)
	return all[:min(n, len(all))]
}

// addMissingRoles migrates a gate that was stored without the roles of its cells. In such a plan, the cells of the
// two versions alternate, unless baselines replace the old one.
func (m *Manifest) addMissingRoles() {
	if m.Gate == nil || m.Plan == nil || len(m.Plan.Cells) == 0 || m.Plan.Cells[0].Role.Side != "" {
		return
	}
	sides := []plan.Side{plan.SideOld, plan.SideNew}
	if m.Gate.BaselinesDir != "" {
		sides = sides[1:]
	}
	migrated := *m.Plan // shards can share a plan
	migrated.Cells = slices.Clone(m.Plan.Cells)
	numbers := m.Gate.Cases.CaseNumbers(len(migrated.Cells))
	roles := map[string]plan.Role{}
	compared, repeatable := 0, 0
	for i, c := range migrated.Cells {
		role := plan.Role{Side: sides[compared%len(sides)]}
		switch {
		case c.IsRerun():
			role = roles[c.Rerun.Of]
		case i == 0 && m.Gate.isUpgrade(c):
			role.Side = plan.SideUpgrade
		case c.IsRepeatable() && repeatable/2 < len(numbers):
			role.Case = numbers[repeatable/2]
			repeatable++
			compared++
		default:
			compared++
		}
		roles[c.Name], migrated.Cells[i].Role = role, role
	}
	m.Plan = &migrated
}

// isUpgrade reports whether a cell is the one that the gate has added to its drill, to upgrade the component.
func (g *GateSpec) isUpgrade(c plan.Cell) bool {
	return !g.SkipsUpgrade && c.Drill == c.Scenario &&
		slices.Contains([]string{"upgrade-noop", "kubernetes-upgrade"}, c.Scenario)
}

// SelectsAs reports whether two gates were given the same seed, cases and workloads. Either may be nil.
func (o *CaseOptions) SelectsAs(other *CaseOptions) bool {
	if o == nil || other == nil {
		return o == other
	}
	isSame := func(a, b changes.Workload) bool { return a.Name == b.Name && slices.Equal(a.Fields, b.Fields) }
	return o.Seed == other.Seed && slices.Equal(o.Only, other.Only) &&
		slices.EqualFunc(o.Workloads, other.Workloads, isSame)
}
