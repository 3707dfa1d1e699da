package trackrecord

import (
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// ReproduceCommand returns the command line that runs only this cell, with its versions and
// non-default parameters.
func ReproduceCommand(c plan.Cell) (string, error) {
	s, params, err := c.LoadScenario()
	if err != nil {
		return "", err
	}
	scenario.RestoreRamp(params)
	words := []string{"reckon", "run", drills.ScenarioPrefix + c.Scenario}
	if c.Provider != cluster.DefaultProvider {
		words = append(words, "--provider", c.Provider)
	}
	chosen := scenario.VersionedComponents(s, cluster.CapabilitiesOf(c.Provider))
	for _, component := range slices.Sorted(maps.Keys(c.Versions)) {
		if component == scenario.Kubernetes {
			words = append(words, "--kubernetes", c.Versions[component])
			continue
		}
		if !slices.Contains(chosen, component) {
			continue // an upgrade's versions are parameters
		}
		words = append(words, "--version", component+"="+c.Versions[component])
	}
	for _, set := range scenario.ChangedParams(s.Defaults(), params) {
		if name, _, _ := strings.Cut(set, "="); !isFromManifest(params, name) {
			words = append(words, "--set", quote(set))
		}
	}
	return strings.Join(words, " "), nil
}

// isFromManifest reports whether a parameter's value comes from the Rollout manifest, which the
// command already names.
func isFromManifest(params any, name string) bool {
	holder, ok := params.(rolloutspec.ManifestHolder)
	if !ok || holder.Source().UserRollout == nil {
		return false
	}
	_, ok = holder.Source().UserRollout.FieldPathByParam[name]
	return ok
}

// quote quotes text as one shell word.
func quote(text string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("=.,:/%-_+", r)
	}
	if strings.IndexFunc(text, func(r rune) bool { return !plain(r) }) < 0 {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
