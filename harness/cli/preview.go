package cli

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/machine"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/predict"
	"reckon.dev/reckon/harness/workflow/progress"
)

// announceBuild prints how long it takes to get the binaries that are not cached yet. With showsPredictions,
// it first prints one line for each of a few planned runs, which gives the user something to read meanwhile.
func (a *app) announceBuild(b *toolchain.Builder, st *progress.Printer, cells []plan.Cell, showsPredictions bool) {
	if a.quiet {
		return
	}
	lacking := uncachedComponents(b, cells)
	if len(lacking) == 0 {
		return
	}
	if showsPredictions && len(cells) <= report.MaxDetailedRuns {
		for _, c := range cells {
			if p, err := predict.ForCell(c, false); err == nil { // the run reports an error later
				st.Printf("%s: %s  %s", c.Name, p.Label, p.Summary)
			}
		}
	}
	st.Printf("fetching %s", describeBuildWait(lacking, b.Forecast, machine.Current().CPUs))
}

// uncachedComponents returns the components that the cells need and that are not in the cache.
func uncachedComponents(b *toolchain.Builder, cells []plan.Cell) []toolchain.Request {
	needed := lists.Unique(slices.Concat(lists.Map(cells, engine.BuildRequests)...))
	return slices.DeleteFunc(needed, b.IsCached)
}

// describeBuildWait lists the components, and estimates the time to get them from the allowed sources.
func describeBuildWait(missing []toolchain.Request, forecast func(toolchain.Request) toolchain.Forecast, cpus float64) string {
	var names []string
	var certain, withoutReleases time.Duration
	for _, req := range missing {
		names = append(names, req.Component+" "+cmp.Or(req.SourceDir, req.Version, toolchain.ComponentByName(req.Component).Default))
		f := forecast(req)
		withoutReleases += f.CompileTime
		if !f.TriesRelease {
			certain += f.CompileTime
		}
	}
	compiling := func(cpuTime time.Duration) string {
		return "up to about " + progress.FormatDuration(time.Duration(float64(cpuTime)/cpus)) + " to compile"
	}
	wait := "a few minutes to download"
	if certain > 0 {
		wait = compiling(certain)
	}
	if withoutReleases > certain {
		wait += ", or " + compiling(withoutReleases) + " if the releases are unreachable"
	}
	return strings.Join(names, ", ") + " (first run only): " + wait
}
