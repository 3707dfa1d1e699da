package render

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/repofs"
)

// planner decides which charts to render with which values. A chart can create Applications that
// name further charts, so the caller repeats next until it returns nothing.
type planner struct {
	Options
	charts *chartCache
	found  *manifest.ParseResult
	free   []*loadedChart
	// files caches values files, and taken holds the charts that are already planned or used as
	// dependencies, both by real path.
	files         map[string]*values
	taken         map[string]bool
	planned       []unit
	names         map[string]bool       // of all planned renderings
	releases      map[string]*rendering // the planned Helm releases, by name
	rounds        int
	argo          argoState
	flux          fluxState
	pins          []ControllerPin
	traefikGroups []string
	kustomize     *kustomizePlan
	mesh          *Mesh // nil except in ReadMesh
	// stages are the planning steps that have not run yet.
	stages []func() error
}

func newPlanner(o Options, c *chartCache, found *manifest.ParseResult) *planner {
	p := &planner{Options: o, charts: c, found: found, files: map[string]*values{}, taken: map[string]bool{},
		names: map[string]bool{}, releases: map[string]*rendering{}, argo: newArgoState(found, c.repo), flux: newFluxState()}
	p.stages = []func() error{
		func() error {
			p.findPinsInFiles()
			p.findArgoCDInFiles()
			p.load()
			p.loadKustomizations()
			p.reportTools()
			read := found.Objects
			found.Objects = nil
			p.addObjects(read)
			return nil
		},
		func() error {
			p.planRoots(mayCreateDeployers)
			return nil
		},
		p.planParentCharts,
		func() error { return p.fluxStage(false) },
		func() error {
			p.planRoots(func(*kustomization) bool { return true })
			p.planUnreached()
			return nil
		},
		func() error { return p.fluxStage(true) },
		func() error { return p.planUnclaimed(func(*loadedChart) bool { return true }) },
		func() error { return p.fluxStage(true) },
		func() error {
			p.linkDeployers()
			return nil
		},
	}
	return p
}

// maxRounds limits how deeply Applications can create Applications.
const maxRounds = 20

// next returns the next batch of units to render, or nil when all are done.
func (p *planner) next() ([]unit, error) {
	p.rounds++
	if p.rounds > maxRounds && len(p.planned) > 0 {
		p.report(causeEndlessNesting.at(p.planned[0].identity().location(), "",
			fmt.Sprintf("Applications are nested more than %d levels deep", maxRounds)))
		p.planned = nil
	}
	for len(p.planned) == 0 && len(p.argo.pendingSets)+len(p.stages) > 0 {
		if len(p.argo.pendingSets) > 0 {
			p.expandPendingSets()
			continue
		}
		stage := p.stages[0]
		p.stages, p.rounds = p.stages[1:], 1
		if err := stage(); err != nil {
			return nil, err
		}
	}
	out := p.planned
	p.planned = nil
	return out, nil
}

// load loads the charts that were found. Libraries and file:// dependencies are rendered only as
// part of the charts that use them.
func (p *planner) load() {
	for _, dir := range p.found.ChartDirs {
		l := p.charts.load(dir)
		for _, beside := range l.used {
			p.claimChart(beside)
		}
		if _, unrelated := errors.AsType[unrelatedChartError](l.err); unrelated && l.chart == nil {
			p.report(causeUnrelatedInvalidChart.at(path.Join(dir, chartFile), "", oneLine(l.err)))
		} else if l.err != nil {
			p.report(causeInvalidChart.at(path.Join(dir, chartFile), "", oneLine(l.err)))
		} else if l.chart.Metadata.Type != "library" {
			p.free = append(p.free, l)
		}
	}
}

// ErrNoChart is the error for Options.ValuesFiles without a chart to render with them.
var ErrNoChart = errors.New("values files were given, but no Helm chart was found: expected a directory with Chart.yaml")

// planUnclaimed queues the charts that no Argo CD Application deploys and for which the function
// which returns true. They are rendered with the values files from the command line.
func (p *planner) planUnclaimed(which func(*loadedChart) bool) error {
	p.free = slices.DeleteFunc(p.free, func(l *loadedChart) bool { return p.isClaimed(l.dir) })
	all, err := expandPatterns(p.charts.repo, p.ValuesFiles)
	if err != nil {
		return err
	}
	broken := func(dir string) bool { return p.charts.load(dir).err != nil } // load has reported it
	if len(p.ValuesFiles) > 0 && len(p.free) == 0 && len(p.names) == 0 && !slices.ContainsFunc(p.found.ChartDirs, broken) {
		return ErrNoChart
	}
	outside := func(file string) bool { return p.owner(file) == "" }
	if len(p.free) > 1 && slices.ContainsFunc(all, func(s fileSet) bool { return slices.ContainsFunc(s.matched, outside) }) {
		return fmt.Errorf("a values pattern with wildcards needs exactly one chart, but there are %d (such as %s and %s); specify one",
			len(p.free), p.free[0].dir, p.free[1].dir)
	}
	for _, l := range p.free {
		if !which(l) {
			continue
		}
		p.claimChart(l.dir)
		if len(p.ValuesFiles) == 0 {
			p.planEnvironments(l)
			continue
		}
		for _, s := range all {
			if err := p.planRelease(l, s); err != nil {
				return err
			}
		}
	}
	return nil
}

// claimChart keeps a chart from being rendered on its own, because something else deploys it.
func (p *planner) claimChart(dir string) { p.taken[p.charts.repo.RealPath(dir)] = true }

func (p *planner) isClaimed(dir string) bool { return p.taken[p.charts.repo.RealPath(dir)] }

// owner returns the innermost chart directory that contains a file, or "".
func (p *planner) owner(file string) string {
	out := ""
	for _, dir := range p.found.ChartDirs {
		if (dir == "." || strings.HasPrefix(file, dir+"/")) && len(dir) > len(out) {
			out = dir
		}
	}
	return out
}

// planRelease queues a release of a chart with a set of values files, unless those files belong to
// another chart.
func (p *planner) planRelease(l *loadedChart, s fileSet) error {
	r := p.newRelease(l, nil)
	for _, file := range s.files {
		if owner := p.owner(file); owner != "" && owner != l.dir {
			continue
		}
		v, err := p.values(file)
		if outside, ok := errors.AsType[*repofs.OutsideAllowedDirsError](err); ok { // a wildcard found it
			if problem := manifest.UnreadableFile(file, outside); !slices.Contains(p.found.Problems, problem) {
				p.found.Problems = append(p.found.Problems, problem)
			}
			return nil
		} else if err != nil {
			return err
		}
		r.values = append(r.values, v)
		if slices.Contains(s.matched, file) {
			r.distinguishBy(file)
		}
	}
	if len(s.matched) > 0 && r.with == "" {
		return nil
	}
	r.release = cmp.Or(s.names["release"], s.name(), r.release)
	r.namespace = cmp.Or(s.names["namespace"], p.Namespace)
	p.add(r)
	return nil
}

// newRelease returns a release of a chart that nothing in the repository deploys.
func (p *planner) newRelease(l *loadedChart, with []*values) *rendering {
	return &rendering{chart: l, charts: p.charts, file: path.Join(l.dir, chartFile), line: 1, name: l.dir, deployedAs: l.label(),
		values: with, release: cmp.Or(p.ReleaseName, l.chart.Name()), namespace: p.Namespace}
}

// label returns the chart's directory, or "chart" for the base directory.
func (l *loadedChart) label() string {
	if l.dir == "." {
		return "chart"
	}
	return l.dir
}

// distinguishBy names a release after the values file that only it uses.
func (r *rendering) distinguishBy(file string) {
	r.file, r.with, r.name = file, file, r.chart.dir+" with "+file
	r.deployedAs = r.chart.label() + " with " + strings.TrimPrefix(file, r.chart.dir+"/")
}

// add queues a release for rendering, unless one with the same name was queued before. That stops
// an Application that creates itself.
func (p *planner) add(r *rendering) {
	if p.names[r.name] {
		return
	}
	p.names[r.name], p.releases[r.name] = true, r
	r.objectLines = sync.OnceValue(r.mapObjects)
	p.argo.withDefaults[r.name] = r.application == nil && len(r.values) == 0 || r.lacksParentValues
	r.countAsReader()
	p.planned = append(p.planned, r)
}

// isAboutValuesFile reports whether a problem only says that a values file is not a manifest.
func (p *planner) isAboutValuesFile(problem manifest.Problem) bool {
	return p.files[p.charts.repo.RealPath(problem.File())] != nil
}
