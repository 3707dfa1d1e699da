package rollout

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Found is a Rollout that was there before the first move. Versions that matter are called
// v1, v2 and so on by their age, those that nothing happens to otherwise.
type Found struct {
	// World is what was there.
	World rollouts.World `json:"world"`
	// Hashes are those of the versions' templates, also of those that came later.
	Hashes map[string]string `json:"hashes"`
	// Route is the name of the VirtualService's only route where the Rollout names none.
	Route string `json:"route,omitempty"`
	// Unseen are resources that were not recorded, with the reason.
	Unseen map[string]string `json:"unseen,omitempty"`
	// NoPods is why the recording has no pods of the Rollout, or "" if it has them.
	NoPods string `json:"noPods,omitempty"`
	// Losses are pods that were lost for a while, of which the controller takes no notice.
	Losses []string `json:"losses,omitempty"`
	// Hasty: a move came before the controller had sized ReplicaSets for the one before.
	Hasty bool `json:"hasty,omitempty"`
	// Cut is why the story ends before the recording did.
	Cut string `json:"cut,omitempty"`
	// Truncated is set if the recording ends at an arbitrary write, possibly within a reconcile.
	Truncated bool `json:"truncated,omitempty"`
}

// versions are those that matter and were there, the oldest first.
func (f *Found) versions() []string {
	var out []string
	for _, rs := range f.World.Sets {
		if _, matters := f.Hashes[rs.Version]; matters {
			out = append(out, rs.Version)
		}
	}
	return out
}

// unlike refuses other values of what the world that was found hangs on.
func (f *Found) unlike(p *Params) error {
	ro := p.Subject.Object()
	routed := ro.Spec.Strategy.Canary != nil && ro.Spec.Strategy.Canary.TrafficRouting != nil
	switch {
	case ro.Spec.Replicas != nil && int(*ro.Spec.Replicas) != p.Replicas:
		return scenario.Refuse("replicas", "the Rollout was found with %d", *ro.Spec.Replicas)
	case routed && (rollouts.Routing(p.Routing) == rollouts.RoutingServices) != (ro.Spec.Strategy.Canary.CanaryService != ""):
		return scenario.Refuse("routing", "the Rollout was found with another one than %s", p.Routing)
	}
	return nil
}

// paces are those that a cluster of somebody's may have; the first is what tables show.
var paces = []pace{{}, {together: true}, {prompt: true}, {late: true}, {together: true, late: true}}

// predictFound claims what holds however pods become ready: nobody scripts those of a
// cluster that is somebody's. The rest is listed as not asked, with the reason.
func (p *Params) predictFound(version string, limits map[string]float64) judge.Prediction {
	rules, _ := rollouts.RulesFor(version)
	plan := p.planOf(p.course(rules, pace{}))
	out, not := plan.Predict(limits), notAsked{}
	for _, pace := range paces[1:] {
		if pace.prompt && slices.ContainsFunc(p.Script, func(m Move) bool { return m.Lose != nil }) {
			continue
		}
		next := p.planOf(p.course(rules, pace)).Predict(limits)
		not.leave(&out, "they depend on how fast pods become ready", func(claim judge.Claim) bool {
			return !slices.ContainsFunc(next.Claims, func(c judge.Claim) bool { return c.ID == claim.ID && reflect.DeepEqual(c.Check, claim.Check) })
		})
		for i, g := range next.Guards {
			*out.Guards[i].Expected = max(*out.Guards[i].Expected, *g.Expected)
		}
	}
	not.leave(&out, "a move came before the controller had answered the one before", func(claim judge.Claim) bool {
		return p.Found.Hasty && (strings.HasPrefix(claim.ID, "size-") || claim.ID == "most-pods")
	})
	for i := range out.Guards { // also over what no prediction is made for
		out.Guards[i].Window.To = ""
	}
	if len(p.Found.Losses) == 0 { // or pods would be missing for another reason
		claims, defs := plan.Short()
		out.Claims, out.Definitions = append(out.Claims, claims...), append(out.Definitions, defs...)
	}
	if n := len(p.Script); p.Found.Truncated && n > 0 && p.Script[n-1].Until != nil {
		// The writes that the model expects next may be missing only because the file ends.
		not.leave(&out, "a file ends while the controller is still working", func(judge.Claim) bool { return true })
	}
	blind := p.Found.unseen(out.Definitions)
	for _, reason := range slices.Sorted(maps.Keys(blind)) {
		unseen := blind[reason]
		not.leave(&out, reason, func(claim judge.Claim) bool {
			return slices.ContainsFunc(claim.Check.Series(), func(name string) bool { return unseen[name] })
		})
		out.Guards = slices.DeleteFunc(out.Guards, func(g judge.Guard) bool {
			if unseen[g.Series] {
				not[reason] = append(not[reason], "guard "+g.ID)
			}
			return unseen[g.Series]
		})
	}
	if p.Found.NoPods != "" && slices.ContainsFunc(out.Guards, func(g judge.Guard) bool { return g.ID == runner.Nobody }) {
		out.Notes = append(out.Notes, fmt.Sprintf("guard %s is based on the status of ReplicaSets, because %s. "+
			"The status lags behind deleted pods, so the guard can miss a short time without any pod", runner.Nobody, p.Found.NoPods))
	}
	out.Chart.Marks = nil // are of the log
	if p.Found.Cut != "" {
		out.Notes = append(out.Notes, "what came later is not judged: "+p.Found.Cut)
		// Guards cover the whole recording, but the model has seen only its first part, so it
		// cannot predict that they stay safe.
		for i, g := range out.Guards {
			if *g.Expected <= g.Limit {
				out.Guards[i].Expected = nil
			}
		}
	}
	out.Notes = append(p.production(version, limits), out.Notes...)
	out.Notes = slices.Concat(not.notes(), out.Notes, p.Found.Losses, p.Subject.Notes, []string{p.Found.names()})
	return out
}

// notAsked are the claims that are not made, by the reason.
type notAsked map[string][]string

func (n notAsked) leave(p *judge.Prediction, reason string, out func(judge.Claim) bool) {
	p.Claims = slices.DeleteFunc(p.Claims, func(claim judge.Claim) bool {
		if !out(claim) {
			return false
		}
		n[reason] = append(n[reason], claim.ID)
		return true
	})
}

func (n notAsked) notes() []string {
	var out []string
	for _, reason := range slices.Sorted(maps.Keys(n)) {
		out = append(out, fmt.Sprintf("not asked: %s (%s)", strings.Join(n[reason], ", "), reason))
	}
	return out
}

// unseen are the series that nothing recorded tells of, by the reason.
func (f *Found) unseen(defs []series.Definition) map[string]map[string]bool {
	out := map[string]map[string]bool{}
	add := func(reason, name string) {
		if out[reason] == nil {
			out[reason] = map[string]bool{}
		}
		out[reason][name] = true
	}
	for _, d := range defs { // inputs come before what is derived from them
		switch {
		case d.Log != nil:
			add("the controller's log was not recorded", d.Name)
		case d.Sample != nil:
			add("the controller's metrics were not recorded", d.Name)
		case d.Object != nil && f.Unseen[d.Object.Resource] != "":
			add(f.Unseen[d.Object.Resource], d.Name)
		case d.Sum != nil && d.Sum.Unseen == nil && f.Unseen[d.Sum.Resource] != "":
			add(f.Unseen[d.Sum.Resource], d.Name)
		case d.Derive != nil:
			for reason, names := range out {
				if slices.ContainsFunc(d.Derive.Inputs, func(input string) bool { return names[input] }) {
					add(reason, d.Name)
				}
			}
		}
	}
	return out
}

// names say which version is which.
func (f *Found) names() string {
	var out []string
	for _, version := range slices.Sorted(maps.Keys(f.Hashes)) {
		text := version + " is " + f.Hashes[version]
		if i := slices.IndexFunc(f.World.Sets, func(rs rollouts.ReplicaSet) bool { return rs.Version == version }); i >= 0 {
			text += fmt.Sprintf(" (revision %d before)", f.World.Sets[i].Revision)
		}
		out = append(out, text)
	}
	return "versions by their template's hash: " + strings.Join(out, ", ")
}

// Bare is a plan without moves: what the Rollout is, and what its traffic goes by.
func (p *Params) Bare() *runner.Plan {
	plan := &runner.Plan{Own: p.Subject, OnlyRoute: p.Found.Route}
	plan.Spec = p.Model()
	return plan
}

// At says whether a controller that finds a Rollout so comes to rest there, waiting for
// somebody, and if not what weight the canary has come to.
func (p *Params) At(rules rollouts.Rules, found rollouts.World) (rest bool, weight int) {
	player := rollouts.NewPlayer(rollouts.Resume(rules, p.Model(), found))
	c := &Course{player: player}
	before := player.Machine.World()
	player.Machine.Settle(mostMoves)
	after := player.Machine.World()
	return same(before, after) && !c.grow() && !c.elapse(patience), reached(rollouts.Resume(rules, p.Model(), found))
}

// Sized says whether the controller leaves the sizes of a world as they are.
func (p *Params) Sized(rules rollouts.Rules, found rollouts.World) bool {
	m := rollouts.Resume(rules, p.Model(), found)
	m.Settle(mostMoves)
	return slices.EqualFunc(found.Sets, m.Sets(), func(a, b rollouts.ReplicaSet) bool { return a.Size == b.Size })
}

// Same says whether the controller does the same about two worlds, which differ in pods
// that are available.
func (p *Params) Same(rules rollouts.Rules, a, b rollouts.World) bool {
	after := func(w rollouts.World) rollouts.World {
		m := rollouts.Resume(rules, p.Model(), w)
		m.Settle(mostMoves)
		out := m.World()
		for i := range out.Sets {
			out.Sets[i].Available = 0
		}
		return out
	}
	return same(after(a), after(b))
}

// same leaves out what a controller writes again and again.
func same(a, b rollouts.World) bool {
	for _, w := range []*rollouts.World{&a, &b} {
		w.Phase, w.Status.Progress, w.Status.Healthy, w.Status.Counts, w.CanaryService, w.StableService = "", rollouts.Progress{}, false, rollouts.Counts{}, rollouts.Service{}, rollouts.Service{}
		for i := range w.Sets {
			w.Sets[i].Desired = nil
		}
	}
	return reflect.DeepEqual(a, b)
}
