package cli

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/predict"
	"reckon.dev/reckon/harness/workflow/progress"
)

// announceBuild prints how long it takes to get the binaries that are not cached yet. With showsPredictions,
// it first prints one line for each of a few planned runs, which gives the user something to read meanwhile.
func (a *app) announceBuild(b *toolchain.Builder, st *progress.Printer, cells []plan.Cell, showsPredictions bool) {
	if a.quiet || showsPredictions && len(cells) > report.MaxDetailedRuns {
		return
	}
	lacking := uncachedComponents(b, cells)
	if len(lacking) == 0 {
		return
	}
	if showsPredictions {
		for _, c := range cells {
			if p, err := predict.ForCell(c, false); err == nil { // the run reports an error later
				st.Printf("%s: %s  %s", c.Name, p.Label, p.Summary)
			}
		}
	}
	st.Printf("fetching %s", describeBuildWait(lacking, runtime.GOMAXPROCS(0)))
}

// uncachedComponents returns the components that the cells need and that are not in the cache.
func uncachedComponents(b *toolchain.Builder, cells []plan.Cell) []toolchain.Request {
	needed := lists.Unique(slices.Concat(lists.Map(cells, engine.BuildRequests)...))
	return slices.DeleteFunc(needed, b.IsCached)
}

// describeBuildWait lists the components and estimates the longest time needed to get them.
func describeBuildWait(missing []toolchain.Request, processors int) string {
	var names []string
	var compiling time.Duration
	for _, req := range missing {
		c := toolchain.ComponentByName(req.Component)
		names = append(names, req.Component+" "+cmp.Or(req.SourceDir, req.Version, c.Default))
		compiling += c.CompileTime
	}
	text := strings.Join(names, ", ") + " (first run only): a few minutes to download"
	if compiling == 0 {
		return text
	}
	return fmt.Sprintf("%s, or up to about %s to compile", text, progress.FormatDuration(compiling/time.Duration(processors)))
}
