package runner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
)

func (p *Plan) chart(limits map[string]float64) judge.Chart {
	out := judge.Chart{Window: p.Drilled(), Marks: []string{Events}}
	panel := func(title, unit string, lines ...judge.Line) {
		out.Panels = append(out.Panels, judge.Panel{Title: title, Unit: unit, Lines: lines})
	}
	switch {
	case p.blueGreen():
		panel("version that is selected", "", p.predicted(Active, "active"), judge.Line{Series: Preview, Label: "preview"})
	case !p.Basic():
		panel("canary weight", "%", p.predicted(Weight, "VirtualService"))
		if p.Ramp == 0 { // otherwise no claim covers these series
			panel("version that traffic leads to", "", judge.Line{Series: CanaryTo, Label: "canary"}, judge.Line{Series: StableTo, Label: "stable"})
		}
	}
	for _, v := range p.Versions {
		panel("ReplicaSet of "+v, "pods", p.predicted(Size(v), "wanted"), judge.Line{Series: Available(v), Label: "available"})
	}
	panel("load per available pod", "x", judge.Line{Series: p.Guards.asked(limits)[0].Name, Label: "overload"})
	return out
}

func (p *Plan) predicted(of, label string) judge.Line {
	out := judge.Line{Series: of, Label: label}
	for _, n := range p.Sequence(p.modelled(of)) {
		out.Predicted = append(out.Predicted, float64(n))
	}
	return out
}

// table formats the trace for display. It has one row for each move and for each reconcile that
// changed something. It omits rows in which only one more of a version's missing pods became
// available.
func (p *Plan) table() judge.Table {
	head, _ := p.routes(&p.Start)
	t := judge.Table{
		Title: fmt.Sprintf("what the model of %s does, pass by pass; pods are available of wanted", p.Rules.Group),
		Head:  slices.Concat([]string{"after"}, p.Versions, head, []string{"decided by", "events"}),
	}
	var before []string
	last := p.Start
	for _, r := range append([]rollouts.Row{p.Start}, p.Rows...) {
		cells, moved := []string{r.Move}, !slices.Contains([]string{"", "own", "ready", "elapse", "edited"}, strings.Split(r.Move, " ")[0]) && r.Move != last.Move
		for _, v := range p.Versions {
			cells = append(cells, fmt.Sprintf("%d of %d", r.Available[v], r.Size[v]))
			moved = moved || r.Available[v] < last.Available[v] || r.Available[v] > last.Available[v] && r.Available[v] == r.Size[v]
		}
		events := r.Events
		if r.Phase == rollouts.PhaseDegraded && last.Phase != r.Phase {
			events = append(slices.Clip(events), "phase "+r.Phase)
		}
		if r.Analysing != last.Analysing {
			events = append(slices.Clip(events), map[bool]string{true: "an analysis begins", false: "the analysis is over"}[r.Analysing])
		}
		_, routes := p.routes(&r)
		if moved || len(events) > 0 || r.Err != last.Err || r.Abort != last.Abort || !maps.Equal(r.Size, last.Size) || !slices.Equal(routes, before) {
			t.Rows = append(t.Rows, slices.Concat(cells, routes, []string{decidedBy(&r, r.Weight != last.Weight), strings.Join(events, "; ")}))
		}
		last, before = r, routes
	}
	return t
}

// routingColumns returns the headers of the traffic routing columns and their values for row r.
func (p *Plan) routes(r *rollouts.Row) (head, cells []string) {
	switch {
	case p.blueGreen():
		return []string{"active", "preview"}, []string{r.Active, r.Preview}
	case p.Basic():
		return []string{"step"}, []string{strconv.Itoa(r.Index)}
	}
	to := p.targets(r)
	return []string{"weight", "to", "rest to", "step"}, []string{strconv.Itoa(r.Weight), to.Canary, to.Stable, strconv.Itoa(r.Index)}
}

// decidedBy returns the upstream source locations that explain what a reconcile did or withheld.
func decidedBy(r *rollouts.Row, moved bool) string {
	var by []string
	if s := r.Basis.String(); s != "" && (moved || !withheld(r)) {
		by = append(by, s)
	}
	switch held := r.HeldBasis.String(); {
	case r.Err != "":
		by = append(by, "pass fails: "+cmp.Or(held, r.Err))
	case withheld(r):
		by = append(by, "routing held: "+held)
	case r.Held != "":
		by = append(by, "subsets held: "+held)
	}
	return strings.Join(by, "; ")
}
