package upgradegate

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
)

// upgradeScenarios maps a component to the scenario that upgrades it while idle workloads are
// deployed. These scenarios take the two versions and the manifests as parameters.
var upgradeScenarios = map[string]string{
	scenario.ArgoRollouts: "upgrade-noop",
	scenario.Kubernetes:   "kubernetes-upgrade",
}

// planUpgrade plans the upgrade from the old version to the new one, if the component has a
// scenario for that. These cells use both versions, so they are not compared with other cells.
// rolloutsParams apply only to Argo Rollouts.
func (f *Gate) planUpgrade(beside *drills.Drill, rolloutsParams []string) (*plan.Plan, error) {
	name, way := upgradeScenarios[f.Component], intermediateReleases(f.OldVersion, f.NewVersion)
	// Plan a Kubernetes downgrade, or an upgrade across several minor versions, only with --manifests.
	far := f.Component == scenario.Kubernetes && (len(way) > 0 || !scenario.IsNewerRelease(f.NewVersion, f.OldVersion))
	if name == "" || far && f.ManifestsPath == "" {
		if f.ManifestsPath != "" {
			return nil, fmt.Errorf("%s is not supported for %s; it works only for argo-rollouts and kubernetes, "+
				"and for istio without --drill", f.manifestsFlag(), f.Component)
		}
		return &plan.Plan{}, nil
	}
	d := drills.ForScenario(name)
	o := plan.Overrides{
		ParamAssignments: []string{"from=" + f.OldVersion, "to=" + f.NewVersion},
		Versions:         f.Versions, KubernetesVersion: f.KubernetesVersion, Provider: f.Provider,
		NodeImage: f.NodeImage, Repetitions: f.Repetitions, Parallel: f.Parallel, RealTime: f.RealTime,
		DefaultKubernetes: f.DefaultKubernetes, DefaultPrometheus: f.DefaultPrometheus, Resolver: f.Resolver,
	}
	if f.Component == scenario.Kubernetes {
		o.ParamAssignments = append(o.ParamAssignments, "through=["+strings.Join(way, ", ")+"]")
	} else {
		d.Spec.Cluster.KubernetesVersion = beside.Spec.Cluster.KubernetesVersion
		o.ParamAssignments = append(o.ParamAssignments, rolloutsParams...)
	}
	if f.ManifestsPath != "" {
		o.ParamAssignments = append(o.ParamAssignments, "fleet="+f.manifestsReference())
		o.FlagNameByParam = map[string]string{"fleet": f.manifestsFlag()}
	} else if f.Component == scenario.ArgoRollouts && f.RolloutPath != "" && f.RolloutPath != "-" {
		// The sample Rollouts must not decide a gate on the user's Rollout.
		o.ParamAssignments = append(o.ParamAssignments, "fleet="+f.RolloutPath)
		o.FlagNameByParam = map[string]string{"fleet": "--rollout"}
	}
	p, err := plan.New(d, o, rolloutvalidation.Validator)
	if err == nil {
		p.Cells = slices.DeleteFunc(p.Cells, hasNoRollout)
	}
	return p, err
}

// intermediateReleases returns the latest known Kubernetes release of each minor version between
// from and to. A control plane is upgraded one minor version at a time.
func intermediateReleases(from, to string) []string {
	newest := map[string]string{}
	for _, v := range toolchain.ComponentByName(scenario.Kubernetes).Known {
		minor := semver.MajorMinor(v)
		between := scenario.IsNewerRelease(minor, semver.MajorMinor(scenario.ModelVersion(from))) &&
			scenario.IsNewerRelease(semver.MajorMinor(scenario.ModelVersion(to)), minor)
		if between && (newest[minor] == "" || scenario.IsNewerRelease(v, newest[minor])) {
			newest[minor] = v
		}
	}
	return slices.SortedFunc(maps.Values(newest), semver.Compare)
}

// blameParams returns the parameters with which the upgrade of Argo Rollouts charges the new version only with what it
// does itself. A Rollout that this run cannot test is left to its case, which has the upgrade as a move.
func (f *Gate) blameParams() []string {
	isNewOnly, skips := true, f.Cases != nil
	if stored, ok := lists.Find(f.resumedCells, isUpgrade); ok {
		params := upgradeParamsOf(stored)
		isNewOnly, skips = params.JudgesNewOnly, params.SkipsUntestable
	}
	return []string{fmt.Sprint("newOnly=", isNewOnly), fmt.Sprint("skipUntestable=", skips)}
}

func upgradeParamsOf(c plan.Cell) (out upgradeidle.Params) {
	_ = json.Unmarshal(c.Params, &out) // planning has validated them
	return out
}

// hasNoRollout reports whether a cell upgrades Argo Rollouts, and has left out every Rollout.
func hasNoRollout(c plan.Cell) bool {
	params := upgradeParamsOf(c)
	return params.SkipsUntestable && len(params.Inventory.Rollouts) == 0
}

func isUpgrade(c plan.Cell) bool { return c.Role.Side == plan.SideUpgrade }
