package resolve

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// LoadBaselines judges and returns the recordings in dir that were made with the given version of a
// component and that match a cell of p. They may come from any drill. flag is the command-line flag
// that error messages name.
func LoadBaselines(ctx context.Context, flag, dir, component, version string, p *plan.Plan) ([]report.RunData, error) {
	return exit.CallInterruptibly(ctx, func() ([]report.RunData, error) { return recordedCells(ctx, flag, dir, component, version, p) })
}

// FindRunsOf returns the runs in dir that were made with the given version of a component.
func FindRunsOf(ctx context.Context, dir, component, version string) ([]engine.RunDir, error) {
	dirs, _, err := findRunsOf(ctx, dir, component, version)
	return dirs, err
}

// findRunsOf also returns the headers. A recording names a source directory by the hash of its content. The
// headers get that directory's path as a further version, and only its latest content counts.
func findRunsOf(ctx context.Context, dir, component, version string) ([]engine.RunDir, []recording.Header, error) {
	if sources, _ := scenario.SplitVersion(version); sources == "" {
		return source{path: dir, selectors: []selector{{component, version}}}.find(ctx)
	}
	all, seen, err := source{path: dir}.find(ctx)
	if err != nil {
		return nil, nil, err
	}
	var dirs []engine.RunDir
	var headers []recording.Header
	var content []string
	for i, h := range slices.Backward(seen) { // names of runs begin with their time
		p, err := all[i].ReadPlan()
		hashes := selector{key: component}.valuesIn(h)
		if err != nil || p.Versions[component] != version || len(hashes) == 0 ||
			content != nil && hashes[0] != content[0] {
			continue
		}
		content = hashes
		h.Components = append(h.Components, recording.Component{Name: component, Version: version})
		dirs, headers = slices.Insert(dirs, 0, all[i]), slices.Insert(headers, 0, h)
	}
	if len(dirs) == 0 {
		return nil, nil, exit.UsageError(fmt.Errorf("none of the %d recordings in %s was made with %s %s; "+
			"write the directory as it was written for that run", len(all), dir, component, version))
	}
	return dirs, headers, nil
}

func recordedCells(ctx context.Context, flag, dir, component, version string, p *plan.Plan) ([]report.RunData, error) {
	dirs, headers, err := findRunsOf(ctx, dir, component, version)
	if err != nil {
		return nil, err
	}
	runs := make([]compare.JudgedRun, len(headers))
	for i, h := range headers {
		if runs[i], err = engine.ToComparableRun(report.RunData{Header: h}); err != nil {
			return nil, &exit.Error{Code: exit.CodeInvalid, Err: fmt.Errorf("cannot use the recording in %s: %w", dirs[i], err)}
		}
	}
	var of []engine.RunDir
	for _, i := range IndexesOfReusableRuns(runs, p.Cells) {
		of = append(of, dirs[i])
	}
	if len(of) == 0 {
		return nil, exit.UsageError(fmt.Errorf("%s: no recording of %s %s matches the parameters and manifests of a cell in drill %s; "+
			"remove the flag to run the drill instead",
			flag, component, version, p.Drill))
	}
	return judgeAll(ctx, of)
}

// IndexesOfReusableRuns returns the ascending indexes of the recorded runs that can be reused in place of running
// the cells. For each cell it picks runs on a single Kubernetes version: the cell's own version if
// that was recorded, or else the newest recorded one.
func IndexesOfReusableRuns(runs []compare.JudgedRun, cells []plan.Cell) []int {
	var out []int
	for _, c := range cells {
		byVersion := map[string][]int{}
		for i, r := range runs {
			if RunMatchesCell(r, c) {
				version := KubernetesVersion(r.Header)
				byVersion[version] = append(byVersion[version], i)
			}
		}
		version := c.Versions[scenario.Kubernetes]
		if byVersion[version] == nil && len(byVersion) > 0 {
			version = slices.MaxFunc(slices.Sorted(maps.Keys(byVersion)), semver.Compare)
		}
		out = append(out, byVersion[version]...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// KubernetesVersion returns the Kubernetes version that a run was recorded on.
func KubernetesVersion(h recording.Header) string {
	for _, c := range h.Components {
		if c.Name == scenario.Kubernetes {
			return c.Version
		}
	}
	return ""
}

// RunMatchesCell reports whether the recorded run r has the same scenario, provider, parameters and
// component versions as the cell c. If c uses the default Kubernetes version, any version matches, so
// that recordings stay usable when the default changes.
func RunMatchesCell(r compare.JudgedRun, c plan.Cell) bool {
	if r.Header.Scenario != c.Scenario || r.Header.Cluster.Provider != c.Provider {
		return false
	}
	for component, version := range c.Versions {
		if component == scenario.Kubernetes && version == toolchain.ComponentByName(component).Default {
			continue
		}
		if !(selector{component, version}).matches(r.Header) {
			return false
		}
	}
	return bytes.Equal(recording.ParamsWithoutNotes(r.Params), recording.ParamsWithoutNotes(c.ComparableParams()))
}

// RecordedReleases returns the releases of a component that have recordings in dir, oldest first.
func RecordedReleases(ctx context.Context, dir, component string) ([]string, error) {
	_, headers, err := source{path: dir}.find(ctx)
	if err != nil {
		return nil, err
	}
	var out []string
	for _, h := range headers {
		for _, v := range (selector{key: component}).valuesIn(h) {
			if semver.IsValid(v) && !slices.Contains(out, v) {
				out = append(out, v)
			}
		}
	}
	slices.SortFunc(out, semver.Compare)
	return out, nil
}
