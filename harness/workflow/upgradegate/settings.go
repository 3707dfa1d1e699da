package upgradegate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// ApplySettings reads the settings of the repository that holds the user's manifests, if the gate has any.
// The excluded paths and values files apply to ManifestsPath, and the limits to a workload that the drill runs.
// file is as settingsfile.Source.File.
func (f *Gate) ApplySettings(ctx context.Context, file string) error {
	workload := cmp.Or(f.RolloutPath, f.DeploymentPath, f.StatefulSetPath)
	ref, err := render.ParseWorkloadReference(cmp.Or(f.ManifestsPath, workload), "")
	if err != nil || f.ManifestsPath+workload == "" {
		return nil // planning reports the error, with the flag's name
	}
	settings, err := settingsfile.Load(settingsfile.Source{Path: ref.Paths[0], File: file, Rules: lists.Strings(findings.RuleIDs())})
	if err != nil || settings.Name == "" {
		return err
	}
	var applied []string
	if f.ManifestsPath != "" && ref.Paths[0] != manifest.StdinPath {
		applied = f.applyToManifests(ctx, ref, settings)
	}
	for _, guard := range slices.Sorted(maps.Keys(settings.Limits)) {
		if workload != "" && f.hasGuard(guard) {
			f.GuardLimits = slices.Insert(f.GuardLimits, 0, fmt.Sprintf("%s=%g", guard, settings.Limits[guard])) // the last one counts
			applied = append(applied, fmt.Sprintf("limit of %s is %g, unless --guard sets it", guard, settings.Limits[guard]))
		}
	}
	f.Settings.Note = fmt.Sprintf("Settings from %s: %s.", settings.Name, cmp.Or(strings.Join(applied, "; "), "none applies to this gate"))
	return nil
}

// applyToManifests adds the options that ref does not have, and describes them.
func (f *Gate) applyToManifests(ctx context.Context, ref render.WorkloadReference, settings *settingsfile.File) (applied []string) {
	if len(ref.Options.Exclude) == 0 && len(settings.Exclude) > 0 {
		ref.Options.Exclude = settings.Exclusions()
		applied = append(applied, "excludes "+strings.Join(settings.Exclude, ", "))
	}
	rendersCharts := f.Component != scenario.Kubernetes
	if rendersCharts && len(ref.Options.ValuesFiles)+len(f.Istio.ValuesFiles) == 0 && len(settings.Values) > 0 && hasChartFor(ctx, ref, settings) {
		if f.ComparesProxyConfig() {
			f.Istio.ValuesFiles = settings.ValuesFiles()
		} else {
			ref.Options.ValuesFiles = settings.ValuesFiles()
		}
		applied = append(applied, "renders with "+strings.Join(settings.Values, ", "))
	}
	f.Settings = campaign.GateSettings{ManifestsReference: ref.String()}
	return applied
}

// hasChartFor reports whether the manifests have a chart to render with the values files of the settings.
func hasChartFor(ctx context.Context, ref render.WorkloadReference, settings *settingsfile.File) bool {
	ref.Options.ValuesFiles = settings.ValuesFiles()
	_, err := render.ReadMesh(ctx, ref.Paths, ref.Options)
	return !errors.Is(err, render.ErrNoChart)
}

// hasGuard reports whether a scenario of the gate's drill has a guard. Planning reports an invalid drill.
func (f *Gate) hasGuard(guard string) bool {
	if f.Cases != nil {
		return statescript.RolloutScenario.AsScenario().HasGuard(guard)
	}
	d, err := drills.Find(cmp.Or(f.Drill, defaultDrills[f.Component]))
	return err == nil && slices.ContainsFunc(d.Spec.Scenarios, func(entry drills.Scenario) bool {
		s, err := scenarios.Get(entry.Name)
		return err == nil && s.HasGuard(guard)
	})
}

// manifestsReference returns the value of the parameter that takes the user's manifests.
func (f *Gate) manifestsReference() string {
	return cmp.Or(f.Settings.ManifestsReference, f.ManifestsPath)
}
