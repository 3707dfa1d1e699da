package disruption

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// ReplacementReadiness specifies when the replacement of an evicted pod becomes ready.
type ReplacementReadiness string

const (
	// ReplacementNeverReady means that the replacement runs but never becomes ready.
	ReplacementNeverReady ReplacementReadiness = "never"
	// ReadyAfterEachEviction makes the replacement ready before the next eviction.
	ReadyAfterEachEviction ReplacementReadiness = "after-each"
	// ReadyAfterRefusal makes the replacement ready once an eviction has been rejected.
	ReadyAfterRefusal ReplacementReadiness = "after-refusal"
)

// EvictionScript describes sequential evictions of a Deployment's original pods. Rejected evictions
// are retried, and the controller syncs before each one.
type EvictionScript struct {
	Replicas int
	// InitiallyUnreadyPods is how many pods, starting with the first, are initially running but not ready.
	InitiallyUnreadyPods int
	// SurgePods is the number of ready pods above Replicas, as during a rolling update.
	SurgePods int
	Budgets   []Budget
	// EvictionRequests is the number of eviction requests to send. 0 means to continue until all original
	// pods are gone or the drain is permanently blocked.
	EvictionRequests int
	// MaxFailedDrainRounds is the number of unsuccessful rounds after which a kubectl-style drain gives up; 0
	// disables that mode. Each round evicts every remaining pod, except those that returned an
	// error. New pods become ready between rounds. The real kubectl evicts concurrently and stops
	// only at --timeout. k8s.io/kubectl/pkg/drain/drain.go:284 (v0.37.2)
	MaxFailedDrainRounds int
	Replacement          ReplacementReadiness
}

// A EvictionResult holds the result of one eviction request.
type EvictionResult struct {
	Pod      string
	Response EvictionResponse
	// Status is the first PDB's status after the controller's next sync.
	Status Status
	// ReadyPods is the number of ready, non-terminating pods right after the response.
	ReadyPods int
	// DrainRound is the drain round, starting at 1, if EvictionScript.MaxFailedDrainRounds is set.
	DrainRound int
}

// Snapshot holds the PDB status and the pod counts at one instant.
type Snapshot struct {
	Status Status
	// ReadyPods counts the ready pods, and NonTerminatingPods counts all pods. Both exclude terminating
	// pods.
	ReadyPods, NonTerminatingPods int
}

// Trace holds the results of an EvictionScript.
type Trace struct {
	InitialStatus Status
	// ReadyAtStart is the initial number of ready pods.
	ReadyAtStart int
	Rows         []EvictionResult
	// Snapshots holds the initial state and the state after each change: the API server's
	// decrement, the sync that sees the unready replacement, and the sync that sees it ready.
	// Replacements become ready one by one.
	Snapshots []Snapshot
	// BlockedForever is true if the last rejection would repeat forever.
	BlockedForever bool
}

const controller = "deployment"

// simulator holds the state of a running EvictionScript.
type simulator struct {
	rules    ReleaseRules
	drill    EvictionScript
	pods     []Pod
	pdbs     []MatchingPDB
	targets  []string
	trace    Trace
	replaced int
}

// Simulate runs the evictions of a script and returns their results.
func Simulate(rules ReleaseRules, d EvictionScript) Trace {
	p := &simulator{rules: rules, drill: d}
	for i := range d.Replicas + d.SurgePods {
		name := fmt.Sprintf("pod-%d", i)
		p.pods = append(p.pods, Pod{Name: name, Phase: Running, Ready: i >= d.InitiallyUnreadyPods, Controller: controller})
		p.targets = append(p.targets, name)
	}
	for _, b := range d.Budgets {
		p.pdbs = append(p.pdbs, MatchingPDB{Budget: b})
	}
	p.sync()
	p.trace.InitialStatus, p.trace.ReadyAtStart = p.status(), p.ready()
	p.snapshot()
	if d.MaxFailedDrainRounds > 0 {
		p.rounds()
		return p.trace
	}
	for (d.EvictionRequests == 0 || len(p.trace.Rows) < d.EvictionRequests) && len(p.targets) > 0 {
		p.evict()
		if d.EvictionRequests == 0 && p.trace.BlockedForever {
			break
		}
	}
	return p.trace
}

func (p *simulator) sync() {
	for i, g := range p.pdbs {
		p.pdbs[i].Status = g.Budget.Sync(g.Status, p.pods, ReplicasByController{controller: p.drill.Replicas}, 0)
	}
}

func (p *simulator) status() Status {
	if len(p.pdbs) == 0 {
		return Status{}
	}
	return p.pdbs[0].Status
}

func (p *simulator) ready() int {
	n := 0
	for _, pod := range p.pods {
		if pod.Ready {
			n++
		}
	}
	return n
}

func (p *simulator) snapshot() {
	now := Snapshot{Status: p.status(), ReadyPods: p.ready(), NonTerminatingPods: len(p.pods)}
	now.Status.Disrupted = maps.Clone(now.Status.Disrupted)
	p.trace.Snapshots = append(p.trace.Snapshots, now)
}

// rounds evicts the remaining pods in repeated rounds, as kubectl drain does.
func (p *simulator) rounds() {
	for round, idle := 1, 0; len(p.targets) > 0 && idle < p.drill.MaxFailedDrainRounds; round++ {
		idle++
		for _, name := range slices.Clone(p.targets) {
			row := p.requestEviction(name)
			row.DrainRound = round
			if row.Response.PodDeleted {
				idle = 0
			}
			if row.Response.Code == StatusInternalServerError {
				p.drop(name)
			}
			p.sync()
			row.Status = p.status()
			p.trace.Rows = append(p.trace.Rows, row)
		}
		if p.drill.Replacement != ReplacementNeverReady {
			p.getReady()
		}
	}
	p.trace.BlockedForever = len(p.targets) > 0
}

func (p *simulator) evict() {
	row := p.requestEviction(p.targets[0])
	response := row.Response
	if p.drill.Replacement == ReadyAfterEachEviction {
		p.getReady()
	}
	p.trace.BlockedForever = !response.PodDeleted && !(p.drill.Replacement == ReadyAfterRefusal && p.getReady())
	p.sync()
	row.Status = p.status()
	p.trace.Rows = append(p.trace.Rows, row)
}

// requestEviction evicts a pod and, on success, creates its replacement.
func (p *simulator) requestEviction(name string) EvictionResult {
	target := slices.IndexFunc(p.pods, func(pod Pod) bool { return pod.Name == name })
	response, status := p.rules.Evict(EvictionRequest{Pod: p.pods[target], PDBs: p.pdbs})
	if len(p.pdbs) == 1 {
		p.pdbs[0].Status = status
	}
	if response.PodDeleted {
		p.pods = slices.Delete(p.pods, target, target+1)
		p.drop(name)
		p.snapshot()
		p.replace()
		p.sync()
		p.snapshot()
	}
	return EvictionResult{Pod: name, Response: response, ReadyPods: p.ready()}
}

// drop removes a pod from the eviction targets.
func (p *simulator) drop(name string) {
	p.targets = slices.DeleteFunc(p.targets, func(target string) bool { return target == name })
}

// replace creates pods up to the desired replicas. Surge pods are not replaced.
func (p *simulator) replace() {
	for len(p.pods) < p.drill.Replicas {
		p.pods = append(p.pods, Pod{Name: fmt.Sprintf("new-%d", p.replaced), Phase: Running, Controller: controller})
		p.replaced++
	}
}

// getReady makes the replacement pods ready one after the other, and reports whether there were
// any.
func (p *simulator) getReady() bool {
	changed := false
	for i, pod := range p.pods {
		if !pod.Ready && strings.HasPrefix(pod.Name, "new-") {
			p.pods[i].Ready, changed = true, true
			p.sync()
			p.snapshot()
		}
	}
	return changed
}

// HTTPStatusCodes returns the HTTP status codes in order.
func (t Trace) HTTPStatusCodes() []int {
	return lists.Map(t.Rows, func(r EvictionResult) int { return r.Response.Code })
}

// ValueSequence returns the successive values of one number of the snapshots, such as the ready
// pods, without consecutive repeats.
func (t Trace) ValueSequence(number func(Snapshot) int) []int {
	var out []int
	for _, look := range t.Snapshots {
		out = append(out, number(look))
	}
	return slices.Compact(out)
}

// MinReady returns the lowest number of ready pods. 0 means an outage.
func (t Trace) MinReady() int {
	minimum := t.ReadyAtStart
	for _, r := range t.Rows {
		minimum = min(minimum, r.ReadyPods)
	}
	return minimum
}

// String formats the trace with one line per eviction.
func (t Trace) String() string {
	var b strings.Builder
	for _, r := range t.Rows {
		fmt.Fprintf(&b, "evict %s: %d, ready=%d healthy=%d/%d allowed=%d %s\n", r.Pod, r.Response.Code, r.ReadyPods,
			r.Status.CurrentHealthy, r.Status.DesiredHealthy, r.Status.DisruptionsAllowed, r.Response.Cause)
	}
	if t.BlockedForever {
		b.WriteString("and so for ever\n")
	}
	return b.String()
}
