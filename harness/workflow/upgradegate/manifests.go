package upgradegate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
)

// UserManifests returns the path of the user's manifests for each cell that reads some, by cell name.
// The other cells use Reckon's samples.
func (f *Gate) UserManifests(p *plan.Plan) map[string]string {
	out := map[string]string{}
	// The paths in a built-in drill are samples, unless a flag replaces them.
	hasOnlySamples := slices.Contains(drills.BuiltInNames(), f.Drill) &&
		cmp.Or(f.RolloutPath, f.DeploymentPath, f.StatefulSetPath) == "" && len(f.ParamAssignments) == 0
	for _, c := range p.Cells {
		if hasOnlySamples && c.Drill == f.Drill {
			continue
		}
		var paths struct{ Rollout, Deployment, StatefulSet, Fleet string }
		_ = json.Unmarshal(c.Params, &paths) // a parameter of another type is not a path
		if path := cmp.Or(paths.Rollout, paths.Deployment, paths.StatefulSet, paths.Fleet); path != "" {
			out[c.Name] = path
		}
	}
	for _, c := range CasesOf(p.Cells) {
		if f.isUserCase(c.Number) {
			reference, _ := f.userRollouts()
			out[c.Old.Cell.Name], out[c.New.Cell.Name] = reference, reference
		}
	}
	return out
}

// DescribeManifests returns how many cells of a gate's plan use the user's manifests, and how to test
// more of them.
func (f *Gate) DescribeManifests(p *plan.Plan) string {
	own, all := len(f.UserManifests(p)), len(p.Cells)
	if own == all {
		return "Every test case uses your manifests."
	}
	out := fmt.Sprintf("Your manifests are used in %d of %d test cases; the others use Reckon's samples.", own, all)
	if own == 0 {
		out = "No test case uses your manifests; all use Reckon's samples."
	}
	switch reference, _ := f.userRollouts(); {
	case reference != "":
		for _, w := range lists.Filter(f.Cases.Workloads, func(w changes.Workload) bool { return w.NotRun != "" }) {
			out += fmt.Sprintf(" %s cannot run: %s.", w.Name, w.NotRun)
		}
	case f.Component == scenario.ArgoRollouts && f.Cases == nil:
		path := "."
		if f.ManifestsPath != "" && !strings.ContainsAny(f.ManifestsPath, "?#") {
			path = f.ManifestsPath
		}
		out += fmt.Sprintf(" To compare both versions on your own Rollouts, run: reckon test %s --from %s --to %s",
			path, f.OldVersion, f.NewVersion)
	case own == 0 && (upgradeScenarios[f.Component] != "" || f.ComparesProxyConfig()):
		out += " Pass yours with --manifests."
	}
	return out
}
