package rollout

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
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
	steps, first rolloutspec.Steps
	// lost are pods of a version that do not become ready again by themselves; versions
	// that lack none are not there.
	lost map[string]int
	pace pace
	// notes are what somebody who wrote the script may not have thought of.
	notes []string
	// vain is how many moves found nothing to act on.
	vain int
	// at is the move under way, refused why the first one cannot be played, nil if all can.
	at      Leg
	refused error
	// analysed: the script says how analyses end.
	analysed bool
	// look is that of an autoscaler, nil without a load.
	look *look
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
	return begin(runner.First(rollouts.NewMachine(rules, spec)), runner.V1)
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
	c.steps, c.first, c.pace = p.Steps, p.Steps, pace
	if pace.prompt {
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
	c.analysed = script.analyses() && slices.ContainsFunc(c.given.Steps, func(s rollouts.Step) bool { return s.Analysis })
	for _, l := range script.Legs() {
		c.player.Title, c.at = l.Title, l
		what, left := c.passing()
		c.refuseIf(what != "" && l.last > 0, "%s ends by itself after %d s, perhaps before that is done; expected %d s or more", what, left, leastTime)
		c.Take(l.Move)
		if !l.Hurried {
			c.Follow(l.Until)
		}
	}
	c.refuseIf(c.Machine().Away(), "no controller runs at the end, expected %s after it", Restart)
	c.noteBlockedUpdate()
	if c.stuck() {
		c.note("the update is stuck: %s has all of its pods and waits for nobody, and is not promoted", c.Machine().Status().Current)
	}
}

// noteBlockedUpdate adds a note if the controller has not started the last update because it
// handles every reconcile as a scaling event.
func (c *Course) noteBlockedUpdate() {
	m := c.Machine()
	template := m.World().Template
	if m.Away() || template == m.Status().Current {
		return
	}
	for _, rs := range m.Sets() {
		if rs.Size > 0 && rs.Desired != nil && *rs.Desired != m.Spec().Replicas {
			c.note("the update is stuck: %s does not start while %s has pods, because its ReplicaSet is still annotated "+
				"with %d desired replicas and the controller treats every reconcile as a scaling event; see %s and %s",
				template, rs.Version, *rs.Desired, m.Rules().Basis(rollouts.RuleStaleAnnotation), m.Rules().Basis(rollouts.RuleScaling))
			return
		}
	}
}

// refuseIf notes that the move under way cannot be played, if so.
func (c *Course) refuseIf(so bool, format string, args ...any) bool {
	if so && c.refused == nil {
		c.refused = scenario.Refuse(fmt.Sprintf("script[%d]", c.at.last), "%s: %s", c.at.Move, fmt.Sprintf(format, args...))
	}
	return so
}

// stuck says that an update is under way which waits for nobody and nothing.
func (c *Course) stuck() bool {
	m := c.Machine()
	s := m.Status()
	return !s.FullyPromoted() && !s.Paused && !s.Abort && !m.Analysing() && !m.Missing(s.Current) && !m.Missing(s.Stable) && c.at.Until == nil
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

// inVain notes a move that finds nothing to act on.
func (c *Course) inVain(format string, args ...any) {
	c.vain++
	c.note(format, args...)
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
	if c.Machine().Away() { // nobody has one
		return false
	}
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
