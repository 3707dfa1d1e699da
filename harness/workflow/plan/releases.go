package plan

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/scenario"
)

// applyUpgradeVersions copies the versions that an upgrade scenario's parameters select into the
// cell.
func applyUpgradeVersions(cell *Cell, s scenario.Scenario, params any) error {
	for component, releases := range s.Releases(params) {
		if releases[0] == "" {
			releases = slices.Concat([]string{cell.Versions[component]}, releases[1:])
		}
		for _, version := range releases {
			if err := drills.CheckVersion(version); err != nil {
				return errorForValue(params, version, err)
			}
		}
		cell.Versions[component] = releases[0]
		if later := slices.DeleteFunc(releases[1:], func(v string) bool { return v == releases[0] }); len(later) > 0 {
			if cell.UpgradeVersions == nil {
				cell.UpgradeVersions = map[string][]string{}
			}
			cell.UpgradeVersions[component] = later
		}
	}
	return nil
}

// errorForValue attributes err to the parameter that has the given value.
func errorForValue(params any, value string, err error) error {
	for _, p := range scenario.DescribeParams(params) {
		if p.Default == strconv.Quote(value) {
			return scenario.NewFieldError(p.Name, "%v", err)
		}
	}
	return err
}

// PinsKubernetesVersion reports whether the cell depends on a specific Kubernetes version. That is so
// if a flag or the drill's matrix selected the version, or if the scenario upgrades Kubernetes.
func (c Cell) PinsKubernetesVersion() bool {
	return strings.Contains(c.Name, scenario.Kubernetes+"=") || c.UpgradeVersions[scenario.Kubernetes] != nil
}

// DescribeComponents lists the cell's components and versions, sorted by name. An upgraded component shows
// all its versions: "argo-rollouts v1.8.3 → v1.9.2".
func (c Cell) DescribeComponents() []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(c.Versions)) {
		versions := append([]string{c.Versions[name]}, c.UpgradeVersions[name]...)
		out = append(out, name+" "+strings.Join(versions, " → "))
	}
	return out
}

// ModelVersions returns the release to predict for each component. A source directory maps to the
// release that it is based on.
func ModelVersions(versions map[string]string) map[string]string {
	out := map[string]string{}
	for component, v := range versions {
		out[component] = scenario.ModelVersion(v)
	}
	return out
}
