package chaos

import (
	"encoding/json"
	"maps"
	"strings"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/search"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// assignedParams returns the values of --set, as they were written.
func assignedParams(o plan.Overrides) (map[string]any, error) {
	params := map[string]any{}
	for _, assignment := range o.ParamAssignments {
		name, value, _ := strings.Cut(assignment, "=")
		doc, err := strictyaml.ParseValue("--set "+assignment, name, value)
		if err != nil {
			return nil, err
		}
		text, err := doc.Root().JSON()
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(text, &params); err != nil {
			return nil, err
		}
	}
	return params, nil
}

// relativePaths returns the paths relative to dir, with the same keys.
func relativePaths(dir string, paths map[string]string) (out map[string]string, err error) {
	out = map[string]string{}
	for key, path := range paths {
		if out[key], err = search.RelativePath(dir, path); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// marshalDrill returns a drill, to be saved in dir, that runs the script without a fault, and with
// the fault of a failed case.
func marshalDrill(m *campaign.Manifest, failed chaos.Case, summary, dir string) ([]byte, error) {
	params, err := assignedParams(m.Overrides)
	if err != nil {
		return nil, err
	}
	if name, path := workloadOf(m.Overrides); path != "" {
		if params[name], err = search.RelativePath(dir, path); err != nil {
			return nil, err
		}
	}
	script := tree.ListAt(params, "script")
	for i, move := range script {
		text, _ := move.(string)
		if keyword, path, ok := strings.Cut(text, " "); ok && (moves.Move{Keyword: keyword}).ReadsManifest() && !strings.HasPrefix(text, moves.ApplyAgain) {
			if path, err = search.RelativePath(dir, path); err != nil {
				return nil, err
			}
			script[i] = keyword + " " + path
		}
	}
	disturbed := maps.Clone(params)
	if disturbed["script"], err = (attempt{Case: failed}).disturb(script); err != nil {
		return nil, err
	}
	base := m.Plan.Cells[0]
	entry := drills.Scenario{Name: base.Scenario, Label: undisturbedName, Params: params, GuardLimits: base.GuardLimits, Matrix: map[string][]any{}}
	spec := map[string]any{
		"cluster": drills.ClusterSpec{KubernetesVersion: base.Versions[scenario.Kubernetes]},
		"gate":    map[string]string{"guards": "fail"},
	}
	for component, version := range base.Versions {
		if component != scenario.Kubernetes {
			entry.Matrix[component] = []any{version}
		}
	}
	withFault := entry
	withFault.Label, withFault.Params = failed.Fault, disturbed
	spec["scenarios"] = []drills.Scenario{entry, withFault}
	if len(base.PluginPaths) > 0 {
		if spec["plugins"], err = relativePaths(dir, base.PluginPaths); err != nil {
			return nil, err
		}
	}
	if m.Overrides.RealTime {
		spec["realTime"] = true
	}
	return yaml.Marshal(map[string]any{"apiVersion": drills.APIVersion, "kind": drills.Kind,
		"metadata": drills.Metadata{Name: "chaos-failure", Summary: summary}, "spec": spec})
}
