package rollout

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// dispatch translates a script move into model moves and applies them.
func (c *Course) make(move Move) {
	switch {
	case move.Lose != nil:
		c.lose(*move.Lose)
	case move.Regain != nil:
		c.regain(*move.Regain)
	case move.Scale != nil:
		c.do(rollouts.Scale(*move.Scale))
	case move.Steps != nil:
		c.edit(*move.Steps)
	case move.Set != nil:
		spec := move.Set.over(c.Machine().Spec())
		c.refuseIf((spec.DynamicStableScale || move.Set.MinPodsPerReplicaSet != nil) && (spec.Routing == rollouts.RoutingNone || spec.BlueGreen != nil), "expected of a canary with traffic routing")
		c.do(rollouts.Move{Act: rollouts.ActEdit, Spec: spec})
	case move.Load != nil:
		c.load(*move.Load)
	case move.Word == RestartPods:
		c.restart()
	case move.Word != "":
		c.command(move)
	case move.Controller != "":
		c.do(rollouts.Move{Act: rollouts.ActController, Version: move.Controller})
	case move.Wait != nil:
		c.do(rollouts.Elapse(int((move.Wait.Std() + time.Second - 1) / time.Second)))
	}
}

func (c *Course) edit(steps rolloutspec.Steps) {
	mv := rollouts.Move{Act: rollouts.ActSteps, Steps: steps.Model()}
	c.steps = steps
	if c.analysed {
		mv.Steps, _ = steps.Analysed()
	}
	c.do(mv)
}

// restartPods simulates spec.restartAt. The controller evicts the first pods, and then all
// replacements become ready.
func (c *Course) restart() {
	w := c.Machine().World()
	rs, _ := c.Machine().ReplicaSet(w.Template)
	other := func(o rollouts.ReplicaSet) bool { return o.Size > 0 && o.Version != rs.Version }
	if c.refuseIf(c.Machine().Away(), "no controller runs that would") || c.refuseIf(rs.Size == 0, "there are none") || c.refuseIf(c.at.Hurried, "no move can follow it at once") ||
		c.refuseIf(!w.Status.FullyPromoted() || rs.Available < rs.Size || slices.ContainsFunc(w.Sets, other),
			"expected while there is one version, with all pods ready: they go by their names, so that it would be chance which are first") {
		return
	}
	c.do(rollouts.Elapse(rollouts.Apart)) // a pod created in the same second does not count as older than restartAt
	c.do(rollouts.Do(rollouts.ActRestart))
	c.do(rollouts.Ready(rs.Version, rs.Size))
}

// command applies a keyword move.
func (c *Course) command(move Move) {
	switch move.Word {
	case Update:
		c.updated = fmt.Sprintf("v%d", len(c.versions)+1)
		c.deploy(c.updated)
	case Apply:
		c.apply()
	case DropWeight:
		steps, ok := WithoutLastWeight(c.steps)
		if !ok {
			c.inVain("no step sets a weight, so nothing happens")
			return
		}
		c.edit(steps)
	case RollBack:
		version, ok := rollouts.UndoTarget(c.Machine().World().Sets, move.Revision)
		if !ok {
			c.inVain("there is no version to go back to, so nothing happens")
			return
		}
		c.deploy(version)
	default:
		c.send(move.Word)
	}
}

// send applies a keyword move that maps directly to a model action. It adds a note if the move
// makes little sense in the current state.
func (c *Course) send(word string) {
	switch status := c.Machine().Status(); word {
	case Promote:
		if !status.Paused {
			c.note("nothing is paused then: the command skips a step, if there is one left")
		}
	case Abort, PromoteFull, SkipStep, SkipAll:
		if status.Stable == status.Current {
			c.inVain("no update is under way then%s", c.overtaken())
		}
	case Pass, Fail:
		if !c.Machine().Analysing() {
			c.inVain("no analysis runs then%s", c.overtaken())
		}
	case Unpin:
		c.note("the script wakes the controller, which by itself takes no notice until its next pass, up to 15 minutes later")
		c.refuseIf(c.given.Routing != rollouts.RoutingServices, "no Service tells the versions apart with routing: %s", c.given.Routing)
	case Retry:
		if !status.Abort {
			c.inVain("nothing is aborted then")
		}
	}
	c.do(rollouts.Do(cmp.Or(acts[word], rollouts.Act(word))))
}

// finishedUpdateHint suggests "until" for a move that came after the update had finished. An update
// without an indefinite pause runs to completion before the next move.
func (c *Course) overtaken() string {
	first := slices.IndexFunc(c.steps, func(s rolloutspec.Step) bool { return s.SetWeight != nil })
	if first < 0 || c.given.BlueGreen != nil || len(c.versions) == 1 || !c.Machine().Status().FullyPromoted() {
		return ""
	}
	return fmt.Sprintf(", as the update is over; `update, until %d` stops on its way", *c.steps[first].SetWeight)
}

// modelActions maps keywords to model actions where their names differ.
var acts = map[string]rollouts.Act{Restart: rollouts.ActController, PromoteFull: rollouts.ActPromoteFull, SkipStep: rollouts.ActSkipStep, SkipAll: rollouts.ActSkipAll}

// WithoutLastWeight returns steps without the last setWeight step. It returns false if there is
// none.
func WithoutLastWeight(steps rolloutspec.Steps) (rolloutspec.Steps, bool) {
	for i := len(steps) - 1; i >= 0; i-- {
		if steps[i].SetWeight != nil {
			return slices.Concat(steps[:i], steps[i+1:]), true
		}
	}
	return steps, false
}

// deploy sets the pod template to version.
func (c *Course) deploy(version string) {
	if !slices.Contains(c.versions, version) {
		c.versions = append(c.versions, version)
		if sets := c.Machine().World().Sets; sets[len(sets)-1].BornAt+rollouts.Apart > c.Machine().World().Now {
			c.do(rollouts.Elapse(rollouts.Apart))
		}
	}
	c.do(rollouts.Deploy(version))
}

// reapplyManifest restores every field in which the Rollout differs from the manifest.
func (c *Course) apply() {
	spec, made := c.Machine().Spec(), c.made
	if spec.Replicas != c.given.Replicas {
		c.do(rollouts.Scale(c.given.Replicas))
	}
	if spec.StepsString() != c.given.StepsString() {
		c.steps = c.first
		c.do(rollouts.Move{Act: rollouts.ActSteps, Steps: c.given.Steps})
	}
	spec.Replicas, spec.Steps = c.given.Replicas, c.given.Steps
	if !reflect.DeepEqual(spec, *c.given) {
		c.do(rollouts.Move{Act: rollouts.ActEdit, Spec: c.given})
	}
	if c.Machine().World().Template != c.updated {
		c.deploy(c.updated)
	}
	switch c.made - made {
	case 0:
		c.inVain("the Rollout is as the manifest has it, so nothing happens")
	case 1:
	default:
		c.note("it differs in more than one field; they are written one after the other")
	}
}

// versionInRole returns the stable or canary version, or "" if no version has that role.
func (c *Course) version(role string) string {
	status := c.Machine().Status()
	switch {
	case role == Stable:
		return status.Stable
	case status.Current != status.Stable:
		return status.Current
	}
	return ""
}

func (c *Course) lose(pods Pods) {
	rs, ok := c.Machine().ReplicaSet(c.version(pods.Of))
	if !ok || rs.Available == 0 {
		c.inVain("there is no ready pod of a %s version then%s", pods.Of, c.overtaken())
		return
	}
	n := min(pods.outOf(rs.Available), rs.Available)
	if n < pods.Pods {
		c.note("there are %d then, and all of them are lost", n)
	}
	// Remove pods one at a time. No API call removes several atomically, so the controller could
	// see any intermediate count. Showing it every count keeps the run deterministic.
	for ; n > 0 && rs.Available > 0; n-- {
		c.miss(rs.Version, c.lost[rs.Version]+1)
		c.do(rollouts.Ready(rs.Version, rs.Available-1))
		rs, _ = c.Machine().ReplicaSet(rs.Version)
	}
}

func (c *Course) regain(pods Pods) {
	version := c.version(pods.Of)
	switch {
	case c.lost[version] == 0:
		c.inVain("no pod of a %s version is lost then", pods.Of)
	case pods.Pods == 0 && pods.Percent == 0:
		c.miss(version, 0)
	default:
		c.miss(version, c.lost[version]-pods.outOf(c.lost[version]))
	}
}
