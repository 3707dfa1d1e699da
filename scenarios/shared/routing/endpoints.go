package routing

import (
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// EndpointSlices trail pod and selector changes, so they disagree with them briefly after every change.
// A disagreement is lasting if it takes longer than maxSliceLag to end, or if it is older than
// maxFinalSliceLag when the recording ends.
const (
	maxSliceLag      = 10 * time.Second
	maxFinalSliceLag = 2 * time.Second
)

// history holds what is known about a recording as a whole, before it is measured.
type history struct {
	// versions holds the version label of each pod template hash.
	versions map[string]string
	changes  []series.ObjectChange
	recorded map[string]bool // by resource
	// podResource is the resource that the pods are read from.
	podResource string
	// isNew is true if the workload was created during the recording, and not restored with its pods.
	isNew bool
	// owners and selector identify the workload's pods.
	owners   map[series.Owner]bool
	selector labels.Selector
	// These hold the Services that, at any time, have EndpointSlices, select a pod, and select one of the workload.
	hasSlices, selectsPods, selectsWorkload map[string]bool
	lasting                                 map[disagreement]bool
}

// disagreement identifies a period in which a Service's EndpointSlices were wrong about a pod. since is
// the index of the change that started it.
type disagreement struct {
	service, pod string
	since        int
}

// newHistory returns nil if the changes do not contain the workload and its pods.
func newHistory(w recording.Workload, changes []series.ObjectChange, end time.Duration) *history {
	h := &history{recorded: map[string]bool{}, podResource: recording.ResourceReplicaSets, selector: labels.Nothing(),
		owners:    map[series.Owner]bool{{Kind: string(w.Kind), Name: w.Name, Controller: true}: true},
		hasSlices: map[string]bool{}, selectsPods: map[string]bool{}, selectsWorkload: map[string]bool{},
		lasting: map[disagreement]bool{}, versions: map[string]string{}}
	var first *series.ObjectChange
	for i, c := range changes {
		if spec, ok := c.Decoded.(*workload); ok && first == nil {
			first, h.isNew = &changes[i], c.Type == recording.Added && spec.Status.Replicas == 0
			h.owners[series.Owner{Kind: spec.Spec.WorkloadRef.Kind, Name: spec.Spec.WorkloadRef.Name, Controller: true}] = true
			if s, err := metav1.LabelSelectorAsSelector(spec.Spec.Selector); err == nil && !s.Empty() {
				h.selector = s
			}
		}
	}
	for _, c := range changes {
		if first != nil && c.Namespace == first.Namespace {
			h.add(c)
		}
	}
	hasPods := false
	for _, c := range h.changes {
		if g, ok := c.Decoded.(*podGroup); ok && h.owns(g) {
			hasPods = true
			if c.Resource == recording.ResourcePods {
				h.podResource = recording.ResourcePods
				break
			}
		}
	}
	if !hasPods {
		return nil
	}
	if h.podResource != recording.ResourcePods {
		clear(h.hasSlices)
	}
	h.findLastingDisagreements(end)
	return h
}

func (h *history) add(c series.ObjectChange) {
	h.changes, h.recorded[c.Resource] = append(h.changes, c), true
	switch o := c.Decoded.(type) {
	case *endpointSlice:
		h.hasSlices[o.service] = true
	case *podGroup:
		h.versions[o.labels[recording.RolloutHashLabel]] = o.labels[recording.VersionLabel]
		if c.Resource == recording.ResourceReplicaSets && h.owners[o.owner] {
			h.owners[series.Owner{Kind: "ReplicaSet", Name: c.Name, Controller: true}] = true
		}
	}
}

// owns reports whether pods count as the workload's. Those of its Experiments match its selector.
func (h *history) owns(g *podGroup) bool {
	return h.owners[g.owner] || h.selector.Matches(labels.Set(g.labels)) && g.labels[driver.HelperPodLabel] == ""
}

// findLastingDisagreements replays the changes to fill h.lasting, h.selectsPods and h.selectsWorkload.
func (h *history) findLastingDisagreements(end time.Duration) {
	e := newEndpoints(h)
	for i := range h.changes {
		e.apply(i)
	}
	for _, s := range e.services {
		for p, m := range s.members {
			if m.disagrees && end-h.changes[m.since].Time >= maxFinalSliceLag {
				h.lasting[disagreement{s.name, p.name, m.since}] = true
			}
		}
	}
}

// pod is the current state of a podGroup. A deleted pod has no ready pods and keeps its labels.
type pod struct {
	podGroup
	name    string
	isOwned bool
	// percent is scratch space for the traffic that each ready pod receives on one route.
	percent float64
}

type service struct {
	name     string
	exists   bool
	selector serviceSelector
	slices   map[string][]string
	listed   map[string]bool
	// members holds the pods that are ready endpoints according to the selector or the EndpointSlices.
	members map[*pod]member
}

type member struct {
	endpoints int
	disagrees bool
	since     int
}

// endpoints tracks the ready endpoints of every Service.
type endpoints struct {
	*history
	pods     map[string]*pod
	services map[string]*service
	// current is the index of the latest change that was applied.
	current int
}

func newEndpoints(h *history) *endpoints {
	return &endpoints{history: h, pods: map[string]*pod{}, services: map[string]*service{}}
}

// apply applies change i, and reports whether it can affect any endpoints.
func (e *endpoints) apply(i int) bool {
	e.current = i
	c := &e.changes[i]
	deleted := c.Type == recording.Deleted
	var s *service
	switch o := c.Decoded.(type) {
	case *podGroup:
		return c.Resource == e.podResource && e.setPod(i, c.Name, *o, deleted)
	case serviceSelector:
		s = e.service(c.Name)
		s.exists, s.selector = !deleted, o
		if deleted {
			s.selector = nil
		}
	case *endpointSlice:
		s = e.service(o.service)
		s.slices[c.Name] = o.pods
		if deleted {
			delete(s.slices, c.Name)
		}
		clear(s.listed)
		for _, names := range s.slices {
			for _, name := range names {
				s.listed[name] = true
			}
		}
	default:
		return false
	}
	for _, p := range e.pods {
		e.update(i, s, p)
	}
	return true
}

func (e *endpoints) service(name string) *service {
	if e.services[name] == nil {
		e.services[name] = &service{name: name, slices: map[string][]string{}, listed: map[string]bool{}, members: map[*pod]member{}}
	}
	return e.services[name]
}

func (e *endpoints) setPod(i int, name string, g podGroup, deleted bool) bool {
	if deleted {
		g.ready, g.isDraining = 0, false
	}
	p, known := e.pods[name]
	if !known {
		p = &pod{name: name}
		e.pods[name] = p
	}
	changed := p.ready != g.ready || p.isDraining != g.isDraining || !maps.Equal(p.labels, g.labels) || p.owner != g.owner
	isListed := false
	p.podGroup, p.isOwned = g, e.owns(&g)
	for _, s := range e.services {
		e.update(i, s, p)
		isListed = isListed || s.listed[name]
	}
	if deleted && !isListed {
		delete(e.pods, name)
	}
	return changed
}

// update decides whether p is a ready endpoint of s after change i.
//
// Changes of selectors and readiness take effect at once, so that a result does not depend on a race
// between the EndpointSlice controller and the next route change. A terminating pod remains an
// endpoint while it serves and the EndpointSlices list it, because no proxy can see the loss earlier.
// In a lasting disagreement, the endpoints are the ready pods that the EndpointSlices list.
func (e *endpoints) update(i int, s *service, p *pod) {
	selected := len(s.selector) > 0 && hasLabels(p.labels, s.selector)
	if selected {
		e.selectsPods[s.name], e.selectsWorkload[s.name] = true, p.isOwned || e.selectsWorkload[s.name]
	}
	expected := selected && p.ready > 0
	listed := expected
	if e.hasSlices[s.name] && s.exists {
		listed = s.listed[p.name]
	}
	m := s.members[p]
	switch disagrees := listed != expected; {
	case disagrees && !m.disagrees:
		m.disagrees, m.since = true, i
	case !disagrees && m.disagrees:
		m.disagrees = false
		if e.changes[i].Time-e.changes[m.since].Time >= maxSliceLag {
			e.lasting[disagreement{s.name, p.name, m.since}] = true
		}
	}
	if !listed && !expected {
		delete(s.members, p)
		return
	}
	m.endpoints = 0
	switch lasting := m.disagrees && e.lasting[disagreement{s.name, p.name, m.since}]; {
	case lasting && listed, !lasting && expected:
		m.endpoints = p.ready
	case selected && listed && p.isDraining:
		m.endpoints = 1
	}
	s.members[p] = m
}
