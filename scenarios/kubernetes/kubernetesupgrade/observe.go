package kubernetesupgrade

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/model/k8supgrade"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// Names of the time series of the kubernetes-upgrade scenario. Most are prefixes, with one series
// for each Kubernetes object.
const (
	seriesGeneration = "generation" // metadata.generation of a workload
	// seriesPod, seriesSet and seriesRevision track pods, ReplicaSets and ControllerRevisions. Each
	// value is the object's owner followed by the object's UID.
	seriesPod       = "pod"
	seriesSet       = "replicaset"
	seriesRevision  = "revision"
	seriesDisturbed = "pods replaced"
)

// watchedResources returns the resources that must not change in a steady state: workloads and the
// objects they own. PDBs and HPAs are omitted, because their status only follows the pods.
func watchedResources() []string {
	return []string{"pods", "controllerrevisions.apps", "deployments.apps", "replicasets.apps", "statefulsets.apps",
		"daemonsets.apps", "jobs.batch", "cronjobs.batch"}
}

func definitions() []series.Definition {
	gone := series.Text("")
	owned := func(name, resource string) series.Definition {
		return series.Definition{Name: name,
			PerObject: &series.EachObject{Resource: resource, ValueWhenDeleted: &gone,
				Value: func(v *series.ObjectView) (series.Value, bool) {
					for _, o := range v.Metadata.OwnerReferences {
						if o.Controller {
							return series.Text(o.Kind + " " + v.Metadata.Namespace + "/" + o.Name + " " + v.Metadata.UID), true
						}
					}
					return series.Value{}, false
				}}}
	}
	out := []series.Definition{
		owned(seriesPod, "pods"), owned(seriesSet, "replicasets.apps"), owned(seriesRevision, "controllerrevisions.apps"),
		upgrades.RejectedObjectsSeries,
		{Name: seriesDisturbed, Unit: "pods", Description: guardSentence, Sample: &series.FromSample{MetricName: seriesDisturbed}},
	}
	for _, kind := range slices.Sorted(maps.Keys(resourceByKind)) {
		out = append(out, series.Definition{Name: seriesGeneration + " " + kind, PerObject: &series.EachObject{
			Resource: resourceByKind[kind], ValueWhenDeleted: &gone, Value: func(v *series.ObjectView) (series.Value, bool) {
				return series.Text(fmt.Sprint("generation ", v.Metadata.Generation)), true
			},
		}})
	}
	return out
}

// observation holds the changes to one workload and its pods during a control plane upgrade.
type observation struct {
	known              bool
	written            bool // its spec changed
	revisions, sets    int  // new ControllerRevisions and ReplicaSets
	podsMade, podsGone int
	podEndTimes        []time.Duration // when each deleted pod ended
	refs               []string
}

// effect classifies the observed changes as restarted pods, a new revision only, or untouched. It
// returns "" if they fit none of these.
func (s observation) effect() k8supgrade.Effect {
	switch {
	case s.written || s.sets > 0 || s.revisions > 1:
	case s.revisions == 1 && s.podsGone > 0 && s.podsGone == s.podsMade:
		return k8supgrade.PodsRestarted
	case s.podsGone+s.podsMade > 0:
	case s.revisions == 1:
		return k8supgrade.NewRevisionOnly
	default:
		return k8supgrade.Untouched
	}
	return ""
}

func (s observation) String() string {
	var out []string
	if s.written {
		out = append(out, "spec changed")
	}
	for _, c := range []struct {
		n    int
		what string
	}{{s.revisions, "new revisions"}, {s.sets, "new ReplicaSets"}, {s.podsGone, "pods deleted"}, {s.podsMade, "pods created"}} {
		if c.n > 0 {
			out = append(out, fmt.Sprintf("%s: %d", c.what, c.n))
		}
	}
	if out == nil {
		return string(k8supgrade.Untouched)
	}
	return strings.Join(out, ", ")
}

// observationReader extracts observations from a recording. It indexes the series once.
type observationReader struct {
	set *series.Set
	// owned holds the series of owned objects, keyed by series prefix and then by the owner's "Kind
	// namespace/name".
	owned map[string]map[string][]*series.Series
}

func newReader(set *series.Set) *observationReader {
	r := &observationReader{set: set, owned: map[string]map[string][]*series.Series{}}
	above := map[string]string{} // maps each ReplicaSet to its owner
	for _, family := range []string{seriesSet, seriesRevision, seriesPod} {
		r.owned[family] = map[string][]*series.Series{}
		for _, s := range set.WithPrefix(family + "/") {
			if len(s.Points) == 0 {
				continue
			}
			owner := s.Points[0].Value.Text
			owner = owner[:strings.LastIndex(owner, " ")]
			if family == seriesSet {
				above["ReplicaSet "+strings.TrimPrefix(s.Name, family+"/")] = owner
			}
			if higher := above[owner]; higher != "" {
				owner = higher
			}
			r.owned[family][owner] = append(r.owned[family][owner], s)
		}
	}
	return r
}

func (r *observationReader) observe(m InventoryObject, in series.Interval) observation {
	var out observation
	if s, err := r.set.Get(seriesGeneration + " " + m.Kind + "/" + m.Key()); err == nil {
		begin, known := s.At(in.From)
		out.known = known && begin.Value != series.Text("")
		out.written = len(s.Changes(in)) > 1 // the first point is the initial value
	}
	out.revisions, _ = r.count(seriesRevision, m, in, &out) // ignore deletions due to revisionHistoryLimit
	out.sets, _ = r.count(seriesSet, m, in, &out)
	out.podsMade, out.podsGone = r.count(seriesPod, m, in, &out)
	if m.Kind == "Job" || m.Kind == "CronJob" { // these create and delete pods in normal operation
		out.podsMade, out.podsGone, out.podEndTimes = 0, 0, nil
	}
	return out
}

// count returns how many of a workload's owned objects were created and deleted. An object that was
// replaced under the same name counts as both, even if the watch missed the deletion.
func (r *observationReader) count(family string, m InventoryObject, in series.Interval, out *observation) (made, gone int) {
	for _, s := range r.owned[family][m.String()] {
		before := ""
		for _, p := range s.Points {
			now := p.Value.Text
			if in.From < p.Time && p.Time <= in.To && now != before {
				if now != "" {
					made++
				}
				if before != "" {
					gone++
				}
				if before != "" && family == seriesPod {
					out.podEndTimes = append(out.podEndTimes, p.Time)
				}
				if p.SourceRef != "" && len(out.refs) < maxRefs {
					out.refs = append(out.refs, p.SourceRef)
				}
			}
			before = now
		}
	}
	return made, gone
}

// maxRefs limits how many changed objects a report cites as evidence for one workload.
const maxRefs = 6
