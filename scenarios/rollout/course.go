package rollout

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/moves"
	"reckon.dev/reckon/scenarios/subject"
)

// A Course turns a script into moves of the model. The next may depend on where the
// controller has come to rest after the last, so it is played meanwhile.
type Course struct {
	player *rollouts.Player
	// made is how many moves of the model there were. They are written down unless the
	// course is a clone, which only goes on from somewhere.
	made  int
	clone bool
	// versions are those that were deployed, v1 first.
	versions []string
	// given is the Rollout as the manifest has it, at the version of the last update.
	given   *rollouts.Spec
	updated string
	// steps are those of the Rollout as they were written last, first those that it had.
	steps, first subject.Steps
	// lost are pods of a version that do not become ready again by themselves; versions
	// that lack none are not there.
	lost map[string]int
	pace pace
	// notes are what somebody who wrote the script may not have thought of.
	notes []string
	// late is why a move may come too late for what it is about, nil if none may.
	late error
	// Restless: after a move the controller did not come to rest.
	Restless bool
}

// A pace is how pods become ready where no script decides over them, and when a move comes
// that does not wait for rest. The zero value is that of a script: one by one, and at the
// first moment.
type pace struct {
	// together: all pods that are missing become ready at once.
	together bool
	// prompt: pods are ready before the controller looks again.
	prompt bool
	// late: the move comes at the last moment that can be told from the first by its weight.
	late bool
}

// patience is the longest delay of the controller that a move waits for: what comes later,
// such as the end of a ReplicaSet that is kept for an hour, comes beside the moves.
const patience = 60

// NewCourse brings v1 up.
func NewCourse(rules rollouts.Rules, spec rollouts.Spec) *Course {
	return begin(moves.First(rollouts.NewMachine(rules, spec)), moves.V1)
}

// begin goes on from where a player has some versions.
func begin(player *rollouts.Player, versions ...string) *Course {
	player.Begin()
	return &Course{player: player, versions: versions, updated: versions[len(versions)-1], given: new(player.Machine.Spec())}
}

// course plays the script.
func (p *Params) course(rules rollouts.Rules, pace pace) (c *Course) {
	if p.Found == nil {
		c = NewCourse(rules, p.Model())
	} else {
		c = begin(rollouts.NewPlayer(rollouts.Resume(rules, p.Model(), p.Found.World)), p.Found.versions()...)
	}
	if c.steps, c.first, c.pace = p.Steps, p.Steps, pace; pace.prompt {
		c.Machine().Prompt()
	}
	c.play(p.Script)
	return c
}

// Clone returns a course that goes on from here and knows nothing of the moves so far.
func (c *Course) Clone() *Course {
	out := *c
	out.player, out.lost, out.versions = c.player.Clone(), maps.Clone(c.lost), slices.Clip(c.versions)
	out.clone, out.notes = true, nil
	return &out
}

func (c *Course) play(script Script) {
	for _, l := range script.Legs() {
		c.player.Title = l.Title
		if l.last > 0 && c.late == nil {
			c.late = c.inTime(l.last, l.Move)
		}
		c.Take(l.Move)
		if !l.Hurried {
			c.Follow(l.Until)
		}
	}
}

// A Leg is a move, and what is waited for before the next one.
type Leg struct {
	Move  Move
	Title string
	Until *int
	// Hurried: the next move does not wait.
	Hurried bool
	// last is the index of what belongs to it last.
	last int
}

// Legs are a script by its moves.
func (s Script) Legs() []Leg {
	var out []Leg
	for i := 0; i < len(s); i++ {
		l := Leg{Move: s[i], Title: fmt.Sprintf("%d: %s", i+1, s[i])}
		if i+1 < len(s) && s[i+1].Until != nil {
			l.Until = s[i+1].Until
			l.Title += " " + s[i+1].String()
			i++
		}
		l.last, l.Hurried = i, l.Until == nil && i+1 < len(s) && s[i+1].AtOnce
		out = append(out, l)
	}
	return out
}

// Titles name the steps of a run, one for each move.
func (s Script) Titles() []string {
	var out []string
	for _, l := range s.Legs() {
		out = append(out, l.Title)
	}
	return out
}

// Take makes a move of a script. The controller answers, and what is to follow by itself
// is yet to come.
func (c *Course) Take(move Move) {
	c.Freeze()
	before := c.made
	if c.make(move); c.made == before {
		c.do(rollouts.Elapse(1)) // in which nothing is to happen
	}
}

// leastTime is how long a state must last, in seconds, for a move to be sure to find it.
const leastTime = 10

// inTime refuses a move over a state that may be over when it is made.
func (c *Course) inTime(i int, move Move) error {
	what, left := c.passing()
	if what == "" {
		return nil
	}
	return scenario.Refuse(fmt.Sprintf("script[%d]", i), "%s: %s ends by itself after %d s, perhaps before that is done; expected %d s or more", move, what, left, leastTime)
}

// Passing says whether the present state may be over before a move is made.
func (c *Course) Passing() bool {
	what, _ := c.passing()
	return what != ""
}

// passing is what ends too soon by itself, "" if nothing does, and after how many seconds.
func (c *Course) passing() (what string, left int) {
	what = "the pause"
	left, ends := c.Machine().NextPause()
	if !ends {
		what = "the delay of a scale-down"
		left, ends = c.Machine().NextDeadline()
	}
	if !ends || left >= leastTime {
		return "", 0
	}
	return what, left
}

// Machine is the Rollout as it stands.
func (c *Course) Machine() *rollouts.Machine { return c.player.Machine }

// Lost is how many pods of a version do not become ready again by themselves.
func (c *Course) Lost(version string) int { return c.lost[version] }

// do makes one move of the model.
func (c *Course) do(mv rollouts.Move) {
	var before map[string]int
	if len(c.lost) > 0 {
		before = c.sizes()
	}
	rested := true
	if c.made++; c.clone {
		rested = c.player.Do(mv)
	} else {
		rested = c.player.Make(mv)
	}
	c.Restless = c.Restless || !rested
	for _, rs := range c.Machine().Sets() {
		if c.lost[rs.Version] > 0 { // pods that are not ready go first
			c.miss(rs.Version, c.lost[rs.Version]-max(0, before[rs.Version]-rs.Size))
		}
	}
}

// Heal lets the lost pods of a version become ready again.
func (c *Course) Heal(version string) { c.miss(version, 0) }

// miss notes how many pods of a version are lost.
func (c *Course) miss(version string, pods int) {
	if pods <= 0 {
		delete(c.lost, version)
		return
	}
	if c.lost == nil {
		c.lost = map[string]int{}
	}
	c.lost[version] = pods
}

func (c *Course) sizes() map[string]int {
	out := map[string]int{}
	for _, rs := range c.Machine().Sets() {
		out[rs.Version] = rs.Size
	}
	return out
}

func (c *Course) note(format string, args ...any) {
	if c.clone {
		return
	}
	c.notes = append(c.notes, fmt.Sprintf("script, %s: ", c.player.Title)+fmt.Sprintf(format, args...))
}

// Freeze lets no more pods be ready than there are, so that those to come are so one by one.
func (c *Course) Freeze() { c.freeze(0) }

// freeze is Freeze of versions that want so many pods at least.
func (c *Course) freeze(size int) {
	for _, rs := range c.Machine().Sets() {
		if rs.Size >= size && c.player.Held[rs.Version] > rs.Available {
			c.do(rollouts.Ready(rs.Version, rs.Available))
		}
	}
}

// make does what a move says.
func (c *Course) make(move Move) {
	switch {
	case move.Word != "":
		c.command(move)
	case move.Lose != nil:
		c.lose(*move.Lose)
	case move.Regain != nil:
		c.regain(*move.Regain)
	case move.Scale != nil:
		c.do(rollouts.Scale(*move.Scale))
	case move.Steps != nil:
		c.edit(*move.Steps)
	case move.Controller != "":
		c.do(rollouts.Move{Act: rollouts.ActController, Version: move.Controller})
	case move.Wait != nil:
		c.do(rollouts.Elapse(int((move.Wait.Std() + time.Second - 1) / time.Second)))
	}
}

func (c *Course) edit(steps subject.Steps) {
	c.steps = steps
	c.do(rollouts.Move{Act: rollouts.ActSteps, Steps: steps.Model()})
}

// command makes a move that is a word.
func (c *Course) command(move Move) {
	status := c.Machine().Status()
	switch move.Word {
	case Update:
		c.updated = fmt.Sprintf("v%d", len(c.versions)+1)
		c.deploy(c.updated)
		return
	case Apply:
		c.apply()
		return
	case DropWeight:
		steps, ok := WithoutLastWeight(c.steps)
		if !ok {
			c.note("no step sets a weight, so nothing happens")
			return
		}
		c.edit(steps)
		return
	case RollBack:
		version, ok := rollouts.UndoTarget(c.Machine().World().Sets, move.Revision)
		if !ok {
			c.note("there is no version to go back to, so nothing happens")
			return
		}
		c.deploy(version)
		return
	case Promote:
		if !status.Paused {
			c.note("nothing is paused then: the command skips a step, if there is one left")
		}
	case Abort, PromoteFull, SkipStep, SkipAll:
		if status.Stable == status.Current {
			c.note("no update is under way then")
		}
	case Retry:
		if !status.Abort {
			c.note("nothing is aborted then")
		}
	}
	c.do(rollouts.Do(acts[move.Word]))
}

// acts are those of the commands.
var acts = map[string]rollouts.Act{
	Restart: rollouts.ActController,
	Promote: rollouts.ActPromote, PromoteFull: rollouts.ActPromoteFull, SkipStep: rollouts.ActSkipStep, SkipAll: rollouts.ActSkipAll, Abort: rollouts.ActAbort, Retry: rollouts.ActRetry,
}

// WithoutLastWeight leaves out the last step that sets a weight. Ok is false where none does.
func WithoutLastWeight(steps subject.Steps) (subject.Steps, bool) {
	for i := len(steps) - 1; i >= 0; i-- {
		if steps[i].SetWeight != nil {
			return slices.Concat(steps[:i], steps[i+1:]), true
		}
	}
	return steps, false
}

// deploy applies a version's template.
func (c *Course) deploy(version string) {
	if !slices.Contains(c.versions, version) {
		c.versions = append(c.versions, version)
		if sets := c.Machine().World().Sets; sets[len(sets)-1].BornAt+rollouts.Apart > c.Machine().World().Now {
			c.do(rollouts.Elapse(rollouts.Apart))
		}
	}
	c.do(rollouts.Deploy(version))
}

// apply writes what the manifest has and the Rollout has not any more.
func (c *Course) apply() {
	spec, made := c.Machine().Spec(), c.made
	if spec.Replicas != c.given.Replicas {
		c.do(rollouts.Scale(c.given.Replicas))
	}
	if spec.StepsString() != c.given.StepsString() {
		c.steps = c.first
		c.do(rollouts.Move{Act: rollouts.ActSteps, Steps: c.given.Steps})
	}
	if c.Machine().World().Template != c.updated {
		c.deploy(c.updated)
	}
	switch c.made - made {
	case 0:
		c.note("the Rollout is as the manifest has it, so nothing happens")
	case 1:
	default:
		c.note("it differs in more than one field; they are written one after the other")
	}
}

// version is that of a role, "" if none has it.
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
		c.note("there is no ready pod of a %s version then", pods.Of)
		return
	}
	n := min(pods.Pods, rs.Available)
	if n < pods.Pods {
		c.note("there are %d then, and all of them are lost", n)
	}
	// No API takes several pods at once, and it would be chance which of their numbers the
	// controller answers to: so it gets to see all.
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
		c.note("no pod of a %s version is lost then", pods.Of)
	case pods.Pods == 0:
		c.miss(version, 0)
	default:
		c.miss(version, c.lost[version]-pods.Pods)
	}
}

// mostMoves bounds what follows on one move of a script.
const mostMoves = 5000

// Follow lets come what the controller waits for, until it waits for somebody: pods become
// ready one by one, pauses end, and old ReplicaSets go. With a weight, until the canary has
// come through the step that sets it.
func (c *Course) Follow(until *int) { c.follow(until, patience) }

// Outlast is Follow that waits for what comes late, too.
func (c *Course) Outlast() { c.follow(nil, math.MaxInt) }

func (c *Course) follow(until *int, patience int) {
	for range mostMoves {
		c.freeze(1) // one that shrank may grow again before the next move
		if until != nil && c.Reached() >= *until && (!c.pace.late || c.leaves(*until)) {
			return
		}
		if !c.grow() && !c.elapse(patience) {
			if until != nil {
				c.note("the canary stops at %d %%", c.Reached())
			}
			return
		}
	}
}

// leaves says whether what comes next by itself leads beyond a weight. A promotion is over
// when it is there: old pods still are, which is another state than without them.
func (c *Course) leaves(weight int) bool {
	next := c.Clone()
	return weight >= 100 || !next.grow() && !next.elapse(patience) || next.Reached() > weight
}

// Reached is the weight that the canary has come to.
func (c *Course) Reached() int { return reached(c.Machine()) }

// reached is that of the last step that the canary has come through, as far as that much
// of the traffic is its own: a rollback inside the window passes all steps before it has a pod.
func reached(m *rollouts.Machine) int {
	status, spec, weight := m.Status(), m.Spec(), 0
	if status.Stable == status.Current {
		return 100
	}
	for i, step := range spec.Steps {
		if step.SetWeight != nil && i < status.Index {
			weight = *step.SetWeight
		}
	}
	if spec.Routing != rollouts.RoutingNone {
		return min(weight, m.Weight())
	}
	return weight
}

// grow lets one more pod become ready, of the oldest version that lacks any.
func (c *Course) grow() bool {
	for _, rs := range c.Machine().Sets() {
		if most := rs.Size - c.lost[rs.Version]; rs.Available < most {
			if !c.pace.together {
				most = rs.Available + 1
			}
			c.do(rollouts.Ready(rs.Version, most))
			return true
		}
	}
	return false
}

// elapse lets the next thing come that the controller has a timer for, within some seconds.
func (c *Course) elapse(patience int) bool {
	m := c.Machine()
	next, found := m.NextPause()
	for _, timer := range []func() (int, bool){m.NextDeadline, m.NextTimeout} {
		if seconds, ok := timer(); ok && seconds <= patience && (!found || seconds < next) {
			next, found = seconds, true
		}
	}
	if found {
		c.do(rollouts.Elapse(next))
	}
	return found
}
