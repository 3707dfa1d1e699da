package kubernetesupgrade

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/model/k8supgrade"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/bulkapply"
)

// Families of series, with one for each object.
const (
	seriesGeneration = "generation" // of an object of the fleet
	// What objects own: its owner, and its UID behind it.
	seriesPod       = "pod"
	seriesSet       = "replicaset"
	seriesRevision  = "revision"
	seriesRejected  = "rejected"
	seriesDisturbed = "pods replaced"
)

// watched are the resources that a fleet at rest does not change: what controllers look
// after, and what they make for it. Budgets and autoscalers only follow.
func watched() []string {
	return []string{"pods", "controllerrevisions.apps", "deployments.apps", "replicasets.apps", "statefulsets.apps", "daemonsets.apps", "jobs.batch", "cronjobs.batch"}
}

var everything = regexp.MustCompile(`^(.*)$`)

func definitions() []series.Definition {
	gone := series.Text("")
	owned := func(name, resource string) series.Definition {
		return series.Definition{Name: name, Each: &series.EachObject{Resource: resource, Gone: &gone, Value: func(v *series.View) (series.Value, bool) {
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
		{Name: seriesRejected, Log: &series.FromLog{Component: bulkapply.Rejected, Match: everything}},
		{Name: seriesDisturbed, Unit: "pods", Doc: guardSentence, Sample: &series.FromSample{Series: seriesDisturbed}},
	}
	for _, kind := range slices.Sorted(maps.Keys(looked)) {
		out = append(out, series.Definition{Name: seriesGeneration + " " + kind, Each: &series.EachObject{
			Resource: looked[kind], Gone: &gone, Value: func(v *series.View) (series.Value, bool) {
				return series.Text(fmt.Sprint("generation ", v.Metadata.Generation)), true
			},
		}})
	}
	return out
}

// seen is what became of an object inside an interval.
type seen struct {
	known              bool
	written            bool // anything but its status
	revisions, sets    int  // that were made for it
	podsMade, podsGone int
	pods               []time.Duration // when one ended
	refs               []string
}

// effect is what that is in the model's words, "" for what it has none.
func (s seen) effect() k8supgrade.Effect {
	switch {
	case s.written || s.sets > 0 || s.revisions > 1:
	case s.revisions == 1 && s.podsGone > 0 && s.podsGone == s.podsMade:
		return k8supgrade.Restarted
	case s.podsGone+s.podsMade > 0:
	case s.revisions == 1:
		return k8supgrade.Revised
	default:
		return k8supgrade.Untouched
	}
	return ""
}

func (s seen) String() string {
	var out []string
	if s.written {
		out = append(out, "its spec was written")
	}
	for _, c := range []struct {
		n    int
		what string
	}{{s.revisions, "new revision"}, {s.sets, "new ReplicaSet"}, {s.podsGone, "pod ended"}, {s.podsMade, "pod made"}} {
		if c.n > 0 {
			out = append(out, fmt.Sprintf("%s: %d", c.what, c.n))
		}
	}
	if out == nil {
		return string(k8supgrade.Untouched)
	}
	return strings.Join(out, ", ")
}

// reader reads what became of objects off a recording, which it goes through once.
type reader struct {
	set *series.Set
	// of are the series of what objects own, by family and "Kind namespace/name".
	of map[string]map[string][]*series.Series
}

func newReader(set *series.Set) *reader {
	r := &reader{set: set, of: map[string]map[string][]*series.Series{}}
	above := map[string]string{} // the owner of a ReplicaSet
	for _, family := range []string{seriesSet, seriesRevision, seriesPod} {
		r.of[family] = map[string][]*series.Series{}
		for _, s := range set.Beginning(family + "/") {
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
			r.of[family][owner] = append(r.of[family][owner], s)
		}
	}
	return r
}

func (r *reader) observe(m Member, in series.Interval) seen {
	var out seen
	if s, err := r.set.Get(seriesGeneration + " " + m.Kind + "/" + m.Key()); err == nil {
		begin, known := s.At(in.From)
		out.known = known && begin.Value != series.Text("")
		out.written = len(s.Changes(in)) > 1 // the value that it begins with is the first
	}
	out.revisions, _ = r.count(seriesRevision, m, in, &out) // old ones go as the history's limit has it
	out.sets, _ = r.count(seriesSet, m, in, &out)
	out.podsMade, out.podsGone = r.count(seriesPod, m, in, &out)
	if m.Kind == "Job" || m.Kind == "CronJob" { // which end and begin pods by themselves
		out.podsMade, out.podsGone, out.pods = 0, 0, nil
	}
	return out
}

// count says how many objects of a family were made and ended for a member. One whose
// name another one has now did both, also while nobody watched.
func (r *reader) count(family string, m Member, in series.Interval, out *seen) (made, gone int) {
	for _, s := range r.of[family][m.String()] {
		before := ""
		for _, p := range s.Points {
			now := p.Value.Text
			if in.From < p.T && p.T <= in.To && now != before {
				if now != "" {
					made++
				}
				if before != "" {
					gone++
					out.ended(family, p)
				}
				out.note(p)
			}
			before = now
		}
	}
	return made, gone
}

func (s *seen) ended(family string, p series.Point) {
	if family == seriesPod {
		s.pods = append(s.pods, p.T)
	}
}

func (s *seen) note(p series.Point) {
	if p.Ref != "" && len(s.refs) < mostRefs {
		s.refs = append(s.refs, p.Ref)
	}
}

// mostRefs bounds what a finding names.
const mostRefs = 6
