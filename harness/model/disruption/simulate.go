package disruption

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Replacement specifies when the replacement of an evicted pod becomes ready.
type Replacement string

const (
	// Never means that the replacement runs but never becomes ready.
	Never Replacement = "never"
	// AfterEach makes the replacement ready before the next eviction.
	AfterEach Replacement = "after-each"
	// AfterRefusal makes the replacement ready once an eviction has been rejected.
	AfterRefusal Replacement = "after-refusal"
)

// EvictionScript describes sequential evictions of a Deployment's original pods. Rejected evictions
// are retried, and the controller syncs before each one.
type Drill struct {
	Replicas int
	// Unready is how many pods, starting with the first, are initially running but not ready.
	Unready int
	// Surge is the number of ready pods above Replicas, as during a rolling update.
	Surge   int
	Budgets []Budget
	// Evictions is the number of requests. 0 drains all original pods, until they are gone or the
	// drain is blocked for good.
	Evictions int
	// Rounds, if not 0, drains like kubectl. Each round evicts every remaining pod, except those
	// that returned an error, and new pods become ready between rounds. The drain ends after this
	// many rounds without success. The real kubectl evicts concurrently and stops only at
	// --timeout. k8s.io/kubectl/pkg/drain/drain.go:284 (v0.37.2)
	Rounds      int
	Replacement Replacement
}

// A Row is one eviction.
type Row struct {
	Pod    string
	Answer Answer
	// Status is the first PDB's status after the controller's next sync.
	Status Status
	// Ready is the number of ready, non-terminating pods right after the response.
	Ready int
	// Round is the drain round, starting at 1, if EvictionScript.Rounds is set.
	Round int
}

// Snapshot holds the PDB status and the pod counts at one instant.
type Look struct {
	Status Status
	// Ready counts ready pods and Live all pods. Both exclude terminating pods.
	Ready, Live int
}

// Trace holds the results of an EvictionScript.
type Trace struct {
	Start Status
	// ReadyAtStart is the initial number of ready pods.
	ReadyAtStart int
	Rows         []Row
	// Snapshots holds the initial state and the state after each change: the API server's
	// decrement, the sync that sees the unready replacement, and the sync that sees it ready.
	// Replacements become ready one by one.
	Looks []Look
	// BlockedForever is true if the last rejection would repeat forever.
	Forever bool
}

const controller = "deployment"

// simulator holds the state of a running EvictionScript.
type player struct {
	rules    Rules
	drill    Drill
	pods     []Pod
	guards   []Guard
	targets  []string
	trace    Trace
	replaced int
}

// Simulate runs the evictions of a script and returns their results.
func Play(rules Rules, d Drill) Trace {
	p := &player{rules: rules, drill: d}
	for i := range d.Replicas + d.Surge {
		name := fmt.Sprintf("pod-%d", i)
		p.pods = append(p.pods, Pod{Name: name, Phase: Running, Ready: i >= d.Unready, Controller: controller})
		p.targets = append(p.targets, name)
	}
	for _, b := range d.Budgets {
		p.guards = append(p.guards, Guard{Budget: b})
	}
	p.sync()
	p.trace.Start, p.trace.ReadyAtStart = p.status(), p.ready()
	p.look()
	if d.Rounds > 0 {
		p.rounds()
		return p.trace
	}
	for (d.Evictions == 0 || len(p.trace.Rows) < d.Evictions) && len(p.targets) > 0 {
		if p.evict(); d.Evictions == 0 && p.trace.Forever {
			break
		}
	}
	return p.trace
}

func (p *player) sync() {
	for i, g := range p.guards {
		p.guards[i].Status = g.Budget.Sync(g.Status, p.pods, Scales{controller: p.drill.Replicas}, 0)
	}
}

func (p *player) status() Status {
	if len(p.guards) == 0 {
		return Status{}
	}
	return p.guards[0].Status
}

func (p *player) ready() int {
	n := 0
	for _, pod := range p.pods {
		if pod.Ready {
			n++
		}
	}
	return n
}

func (p *player) look() {
	now := Look{Status: p.status(), Ready: p.ready(), Live: len(p.pods)}
	now.Status.Disrupted = maps.Clone(now.Status.Disrupted)
	p.trace.Looks = append(p.trace.Looks, now)
}

// rounds drains the pods as kubectl does.
func (p *player) rounds() {
	for round, idle := 1, 0; len(p.targets) > 0 && idle < p.drill.Rounds; round++ {
		idle++
		for _, name := range slices.Clone(p.targets) {
			row := p.ask(name)
			row.Round = round
			if row.Answer.Deleted {
				idle = 0
			}
			if row.Answer.Code == InternalServerError {
				p.drop(name)
			}
			p.sync()
			row.Status = p.status()
			p.trace.Rows = append(p.trace.Rows, row)
		}
		if p.drill.Replacement != Never {
			p.getReady()
		}
	}
	p.trace.Forever = len(p.targets) > 0
}

func (p *player) evict() {
	row := p.ask(p.targets[0])
	answer := row.Answer
	if p.drill.Replacement == AfterEach {
		p.getReady()
	}
	p.trace.Forever = !answer.Deleted && !(p.drill.Replacement == AfterRefusal && p.getReady())
	p.sync()
	row.Status = p.status()
	p.trace.Rows = append(p.trace.Rows, row)
}

// requestEviction evicts a pod and, on success, creates its replacement.
func (p *player) ask(name string) Row {
	target := slices.IndexFunc(p.pods, func(pod Pod) bool { return pod.Name == name })
	answer, status := p.rules.Evict(Request{Pod: p.pods[target], Guards: p.guards})
	if len(p.guards) == 1 {
		p.guards[0].Status = status
	}
	if answer.Deleted {
		p.pods = slices.Delete(p.pods, target, target+1)
		p.drop(name)
		p.look()
		p.replace()
		p.sync()
		p.look()
	}
	return Row{Pod: name, Answer: answer, Ready: p.ready()}
}

// drop removes a pod from the eviction targets.
func (p *player) drop(name string) {
	p.targets = slices.DeleteFunc(p.targets, func(target string) bool { return target == name })
}

// replace creates pods up to the desired replicas. Surge pods are not replaced.
func (p *player) replace() {
	for len(p.pods) < p.drill.Replicas {
		p.pods = append(p.pods, Pod{Name: fmt.Sprintf("new-%d", p.replaced), Phase: Running, Controller: controller})
		p.replaced++
	}
}

// getReady lets the new pods become ready, one after the other, and reports whether there
// were any.
func (p *player) getReady() bool {
	changed := false
	for i, pod := range p.pods {
		if !pod.Ready && strings.HasPrefix(pod.Name, "new-") {
			p.pods[i].Ready, changed = true, true
			p.sync()
			p.look()
		}
	}
	return changed
}

// Codes returns the HTTP status codes in order.
func (t Trace) Codes() []int {
	var out []int
	for _, r := range t.Rows {
		out = append(out, r.Answer.Code)
	}
	return out
}

// Allowed is disruptionsAllowed at the start and after each eviction.
func (t Trace) Allowed() []int {
	out := []int{t.Start.DisruptionsAllowed}
	for _, r := range t.Rows {
		out = append(out, r.Status.DisruptionsAllowed)
	}
	return out
}

// Sequence maps each snapshot to a value and drops consecutive repeats.
func (t Trace) Seen(number func(Look) int) []int {
	var out []int
	for _, look := range t.Looks {
		out = append(out, number(look))
	}
	return slices.Compact(out)
}

// MinReady returns the lowest number of ready pods. 0 means an outage.
func (t Trace) LeastReady() int {
	least := t.ReadyAtStart
	for _, r := range t.Rows {
		least = min(least, r.Ready)
	}
	return least
}

// String formats the trace with one line per eviction.
func (t Trace) String() string {
	var b strings.Builder
	for _, r := range t.Rows {
		fmt.Fprintf(&b, "evict %s: %d, ready=%d healthy=%d/%d allowed=%d %s\n", r.Pod, r.Answer.Code, r.Ready,
			r.Status.CurrentHealthy, r.Status.DesiredHealthy, r.Status.DisruptionsAllowed, r.Answer.Cause)
	}
	if t.Forever {
		b.WriteString("and so for ever\n")
	}
	return b.String()
}
