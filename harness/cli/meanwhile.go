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
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
)

// meanwhile answers a campaign of few cells before it begins, if components must be got
// first: what the model says needs none of them, and compiling them takes long.
func (a *app) meanwhile(b *toolchain.Builder, st *progress.Printer, cells []plan.Cell) {
	if a.quiet || len(cells) > report.Few {
		return
	}
	lacking := missing(b, cells)
	if len(lacking) == 0 {
		return
	}
	beside := *a
	beside.Out = a.Err                                          // what is read on standard output is the runs'
	_ = beside.predict(&plan.Plan{Cells: cells}, "text", false) // its errors are the runs' too
	fmt.Fprintln(a.Err)
	st.Printf("the runs wait for %s", waitingFor(lacking, runtime.GOMAXPROCS(0)))
}

// missing are the components of cells that are not in the cache.
func missing(b *toolchain.Builder, cells []plan.Cell) []toolchain.Request {
	var out []toolchain.Request
	for _, c := range cells {
		for _, req := range engine.Requests(c) {
			if !slices.Contains(out, req) && !b.Cached(req) {
				out = append(out, req)
			}
		}
	}
	return out
}

// waitingFor names components, and says how long they take at most.
func waitingFor(missing []toolchain.Request, processors int) string {
	var names []string
	var compiling time.Duration
	for _, req := range missing {
		c := toolchain.ByName(req.Component)
		names = append(names, req.Component+" "+cmp.Or(req.Dir, req.Version, c.Default))
		compiling += c.Takes
	}
	return fmt.Sprintf("%s: minutes where they are downloaded, up to about %s where they are compiled",
		strings.Join(names, ", "), progress.RoundDuration(compiling/time.Duration(processors)))
}
