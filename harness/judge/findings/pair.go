package findings

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
)

// PairWorkloads maps each workload of r to the same workload in an older report. A workload that
// is new has no entry. Two workloads are the same if they have the same name and are deployed from
// the same place, or if one moved. Each old workload is used once, so a workload of one environment
// never stands in for that of another.
func (r *Report) PairWorkloads(old *Report) map[WorkloadRef]WorkloadRef {
	out, candidates := map[WorkloadRef]WorkloadRef{}, old.workloadsByName()
	oldResults, newResults := old.resultsByWorkload(), r.resultsByWorkload()
	for name, current := range r.workloadsByName() {
		previous := candidates[name]
		pairIf := func(same func(now, was WorkloadRef) bool) {
			current = slices.DeleteFunc(current, func(now WorkloadRef) bool {
				i := slices.IndexFunc(previous, func(was WorkloadRef) bool { return same(now, was) })
				if i >= 0 {
					out[now] = previous[i]
					previous = slices.Delete(previous, i, i+1)
				}
				return i >= 0
			})
		}
		pairIf(func(now, was WorkloadRef) bool {
			return now.DeployedAs == was.DeployedAs && now.Manifest.File == was.Manifest.File
		})
		pairIf(func(now, was WorkloadRef) bool { return now.DeployedAs == was.DeployedAs && now.DeployedAs != "" })
		for _, m := range rankMoves(current, previous, func(now, was WorkloadRef) bool { return newResults[now] == oldResults[was] }) {
			if i := slices.Index(previous, m.from); i >= 0 && out[m.to] == (WorkloadRef{}) {
				out[m.to], previous = m.from, slices.Delete(previous, i, i+1)
			}
		}
	}
	return out
}

// workloadMove is a guess that a workload was moved.
type workloadMove struct {
	from, to WorkloadRef
	score    int
}

// rankMoves returns all possible moves, the most likely first. Similar paths count most. Equal
// findings break ties, as when every environment is renamed.
func rankMoves(current, previous []WorkloadRef, sameFindings func(now, was WorkloadRef) bool) []workloadMove {
	var out []workloadMove
	words := map[WorkloadRef]sets.Set[string]{}
	for _, w := range slices.Concat(current, previous) {
		words[w] = sets.New(strings.FieldsFunc(w.DeployedAs+" "+w.Manifest.File, func(c rune) bool {
			return strings.ContainsRune("/-_. ", c)
		})...)
	}
	for _, now := range current {
		for _, was := range previous {
			m := workloadMove{from: was, to: now, score: 2 * words[now].Intersection(words[was]).Len()}
			if sameFindings(now, was) {
				m.score++
			}
			out = append(out, m)
		}
	}
	slices.SortStableFunc(out, func(a, b workloadMove) int { return cmp.Compare(b.score, a.score) })
	return out
}

// workloadsByName groups the report's workloads by name, in their order.
func (r *Report) workloadsByName() map[string][]WorkloadRef {
	all := slices.Concat(r.Rollouts, r.Workloads)
	for _, f := range r.all() {
		if f.WorkloadName != "" {
			all = append(all, f.Workload())
		}
	}
	out, seen := map[string][]WorkloadRef{}, map[WorkloadRef]bool{}
	for _, w := range all {
		if !seen[w] {
			seen[w], out[w.Name] = true, append(out[w.Name], w)
		}
	}
	return out
}

// resultsByWorkload describes each workload's findings in a string that is equal for equal results.
func (r *Report) resultsByWorkload() map[WorkloadRef]string {
	lines := map[WorkloadRef][]string{}
	for _, f := range r.all() {
		line := string(f.Rule)
		for _, v := range f.Violations {
			line += " " + v.String()
		}
		lines[f.Workload()] = append(lines[f.Workload()], line)
	}
	out := map[WorkloadRef]string{}
	for w, all := range lines {
		slices.Sort(all)
		out[w] = strings.Join(all, "\n")
	}
	return out
}

// ChangedResults returns the workloads, of both reports, whose findings differ between old and r.
// pairs is the result of PairWorkloads.
func (r *Report) ChangedResults(old *Report, pairs map[WorkloadRef]WorkloadRef) (now, was sets.Set[WorkloadRef]) {
	newResults, oldResults := r.resultsByWorkload(), old.resultsByWorkload()
	now, was = sets.KeySet(newResults), sets.KeySet(oldResults)
	for to, from := range pairs {
		if newResults[to] == oldResults[from] {
			now.Delete(to)
			was.Delete(from)
		} else {
			now.Insert(to)
		}
	}
	return now, was
}

// all returns the findings of every severity, including accepted ones.
func (r *Report) all() []Finding { return slices.Concat(r.Findings, r.AcceptedFindings, r.Advisories) }
