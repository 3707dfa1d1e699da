package deployment

import (
	"fmt"
	"slices"
)

// NoAvailabilityLimit allows all pods of a version to become available.
const NoAvailabilityLimit = -1

// Machine simulates one Deployment, its controller and the ReplicaSet controller, without cache
// lag. After each reconcile, pods are created or deleted at once and then become available one by
// one.
type Machine struct {
	spec   Spec
	sets   []ReplicaSet   // oldest first
	limits map[string]int // maximum available pods by version; unlimited if absent
	slow   bool           // terminating pods stay until a test removes them
	trace  Trace
	clock  int64
}

// NewMachine returns a Deployment without ReplicaSets; its TemplateVersion is empty.
func NewMachine(spec Spec) *Machine {
	m := &Machine{spec: spec, limits: map[string]int{}}
	m.ResetTrace()
	return m
}

// Spec returns the Deployment's spec.
func (m *Machine) Spec() Spec { return m.spec }

// ControllerView returns the Deployment spec and ReplicaSets that the controller currently sees.
func (m *Machine) ControllerView() View { return NewView(m.spec, m.sets...) }

// ReplicaSet returns the ReplicaSet of a version and whether it exists.
func (m *Machine) ReplicaSet(version string) (ReplicaSet, bool) {
	if r := find(m.sets, version); r != nil {
		return *r, true
	}
	return ReplicaSet{}, false
}

// Trace returns what happened since the last ResetTrace.
func (m *Machine) Trace() Trace {
	t := m.trace
	t.Spec = m.spec
	t.Rows = slices.Clone(t.Rows)
	return t
}

// ResetTrace starts a new trace at the present state.
func (m *Machine) ResetTrace() {
	m.trace = Trace{Spec: m.spec, InitialRow: m.row("start", nil)}
}

// LimitAvailable caps a version's available pods at n from now on. NoAvailabilityLimit removes the
// cap.
func (m *Machine) LimitAvailable(version string, n int) {
	m.limits[version] = n
	if n == NoAvailabilityLimit {
		delete(m.limits, version)
		return
	}
	if r := find(m.sets, version); r != nil && r.Available > n {
		r.Available = n
		m.record(fmt.Sprintf("%s down to %d available", version, n), nil)
	}
}

// Deploy sets the Deployment's pod template to the given version.
func (m *Machine) Deploy(version string) {
	m.change("deploy "+version, func(s *Spec) { s.TemplateVersion = version })
}

// Scale changes spec.replicas.
func (m *Machine) Scale(replicas int) {
	m.change(fmt.Sprintf("scale to %d", replicas), func(s *Spec) { s.Replicas = replicas })
}

// Pause and Resume set spec.paused.
func (m *Machine) Pause()  { m.change("pause", func(s *Spec) { s.Paused = true }) }
func (m *Machine) Resume() { m.change("resume", func(s *Spec) { s.Paused = false }) }

func (m *Machine) change(event string, edit func(*Spec)) {
	edit(&m.spec)
	m.record(event, nil)
}

// Reconcile runs the Deployment controller once, then the ReplicaSet controller. It reports whether
// anything was written.
func (m *Machine) Reconcile() bool {
	v := m.ControllerView()
	m.sets = v.ReplicaSets
	scales := Reconcile(v)
	if len(scales) == 0 {
		return false
	}
	for _, s := range scales {
		m.write(v, s)
		m.syncPods()
	}
	m.record("", describe(v, scales))
	return true
}

func (m *Machine) write(v View, s ScaleWrite) {
	name := v.name(s.ReplicaSetIndex)
	r := find(m.sets, name)
	if r == nil {
		m.clock++
		m.sets = apply(m.sets, ReplicaSetEvent{ReplicaSet: ReplicaSet{Name: name, CreationTime: m.clock}})
		r = find(m.sets, name)
	}
	r.Replicas, r.DesiredReplicasAnnotation, r.MaxReplicasAnnotation = s.ToReplicas, m.spec.Replicas, m.spec.MaxTotalReplicas()
}

// syncPods models the ReplicaSet controller. It creates missing pods and deletes surplus pods,
// unready ones first. pkg/controller/replicaset/replica_set.go:649,
// pkg/controller/controller_utils.go:843 (v1.37.2)
func (m *Machine) syncPods() {
	for i := range m.sets {
		r := &m.sets[i]
		r.ExistingPods += max(0, r.Replicas-r.StatusReplicas)
		r.StatusReplicas = r.Replicas
		r.Available = min(r.Available, r.StatusReplicas)
		if !m.slow {
			r.ExistingPods = r.StatusReplicas
		}
	}
}

// MakeOnePodAvailable makes one more pod available and reports whether it could. It prefers the desired version,
// then the oldest.
func (m *Machine) MakeOnePodAvailable() bool {
	if r := find(m.sets, m.spec.TemplateVersion); r != nil && m.readyOne(r) {
		return true
	}
	for i := range m.sets {
		if m.readyOne(&m.sets[i]) {
			return true
		}
	}
	return false
}

func (m *Machine) readyOne(r *ReplicaSet) bool {
	limit, limited := m.limits[r.Name]
	if r.Available >= r.StatusReplicas || limited && r.Available >= limit {
		return false
	}
	r.Available++
	m.record("ready "+r.Name, nil)
	return true
}

// RunUntilStable runs the controllers until nothing changes, for at most max steps, and returns the number
// of steps. A result of max means that the Deployment may still be changing.
func (m *Machine) RunUntilStable(max int) int {
	for n := range max {
		if !m.Reconcile() && !m.MakeOnePodAvailable() {
			return n
		}
	}
	return max
}

func describe(v View, scales []ScaleWrite) []TracedScaleWrite {
	var out []TracedScaleWrite
	for _, s := range scales {
		out = append(out, TracedScaleWrite{Version: v.name(s.ReplicaSetIndex), FromReplicas: s.FromReplicas,
			ToReplicas: s.ToReplicas, DecidingRule: s.DecidingRule})
	}
	return out
}

func (m *Machine) record(event string, writes []TracedScaleWrite) {
	m.trace.Rows = append(m.trace.Rows, m.row(event, writes))
}

func (m *Machine) row(event string, writes []TracedScaleWrite) Row {
	row := Row{Event: event, Writes: writes}
	for _, r := range m.sets {
		row.Versions = append(row.Versions, ReplicaSetPodCounts{Name: r.Name, Replicas: r.Replicas, Pods: r.StatusReplicas, Available: r.Available})
		row.TotalReplicas += r.Replicas
		row.AvailablePods += r.Available
	}
	return row
}
