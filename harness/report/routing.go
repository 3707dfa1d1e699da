package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
)

// routingView holds the table of Services and subsets, and the sentences that explain it.
type routingView struct {
	Table judge.Table
	Notes []string
}

// newRoutingView returns nil if the verdict does not describe the workload's routing.
func newRoutingView(v judge.Verdict) *routingView {
	r := v.Routing
	if r == nil {
		return nil
	}
	out := &routingView{
		Table: judge.Table{Head: []string{"Service", "Traffic", "Ready endpoints", "Peak load", "Without endpoints"}},
		Notes: append([]string{r.Entry}, r.Notes...),
	}
	for _, d := range r.Destinations {
		out.Table.Rows = append(out.Table.Rows, destinationRow(d))
	}
	if slices.ContainsFunc(r.Destinations, func(d judge.DestinationResult) bool { return !d.Production }) {
		out.Notes = append(out.Notes, "An unrouted Service is measured as if it received all traffic, and has no default limit.")
	}
	return out
}

func destinationRow(d judge.DestinationResult) []string {
	name, traffic, endpoints := cmp.Or(d.Service, "(empty host)"), "unrouted", strconv.Itoa(d.MinEndpoints)
	if d.Subset != "" {
		name += ", subset " + d.Subset
	}
	if d.Production {
		traffic = "production"
	}
	if d.MaxEndpoints > d.MinEndpoints {
		endpoints += " to " + strconv.Itoa(d.MaxEndpoints)
	}
	lost := FormatValue(d.PeakNoEndpointPercent, "%")
	if d.PeakNoEndpointPercent > 0 {
		lost += " for " + FormatDuration(d.NoEndpointSeconds)
	}
	return []string{name, traffic, endpoints, FormatValue(d.PeakLoad, "x"), lost}
}

// routing writes the load of each Service and subset.
func (t *textWriter) routing(v judge.Verdict) {
	view := newRoutingView(v)
	if view == nil || isUnusable(v) && !t.o.Verbose {
		return
	}
	t.print("\n")
	if len(view.Table.Rows) > 0 {
		tab := newTable(nil, view.Table.Rows)
		for _, head := range view.Table.Head {
			tab.columns = append(tab.columns, column{strings.ToUpper(head), true})
		}
		t.paintedTable(tab, indent)
	}
	t.paragraph(indent, strings.Join(view.Notes, " "))
}

// routing writes the load of each Service and subset.
func (m *markdownWriter) routing(v judge.Verdict) {
	view := newRoutingView(v)
	if view == nil {
		return
	}
	m.paragraph(strings.Join(view.Notes, " "))
	if len(view.Table.Rows) > 0 {
		m.table(view.Table)
	}
}

// describeLoss returns the predicted count and what prevents it. hasWarning is set if a warning about
// early stops follows, which names the remedy itself.
func describeLoss(l judge.PredictedLoss, hasWarning bool) string {
	const source = " predicted from the recorded routes and pods"
	whole := func(n float64) string { return groupThousands(int64(math.Round(n))) }
	if l.Outlook() == judge.LossNone {
		return "none" + source + "."
	}
	out := "about " + whole(l.Failed) + source
	if l.Outlook() == judge.LossPossible {
		out += ", or by chance none"
	}
	switch {
	case whole(l.Unavoidable) == "0":
		out += ". They fail only because pods stop before " + l.Proxy + " has caught up."
		if hasWarning {
			return out
		}
		sleep := judge.SafeStopDelay(time.Duration(l.DelaySeconds * float64(time.Second)))
		return fmt.Sprintf("%s A preStop sleep of %g s prevents that. %s", out, sleep.Seconds(), judge.GracePeriodAdvice)
	case whole(l.Unavoidable) == whole(l.Failed):
		return out + ". No preStop hook prevents them."
	}
	return fmt.Sprintf("%s. A preStop hook can prevent all but %s.", out, whole(l.Unavoidable))
}
