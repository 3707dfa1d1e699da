package outcome

import (
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/plural"
)

// WebhookName names the webhook that stands in for the sidecar injector. Recorded errors contain it,
// so it must not change.
const WebhookName = "sidecar-injector.reckon.dev"

const resourceStatefulSets = "statefulsets.apps"

// RefusalResources lists the resources that Refusals reads.
var RefusalResources = []string{recording.ResourceReplicaSets, resourceStatefulSets, recording.ResourceEvents}

// RefusedOwner returns the ReplicaSet or StatefulSet whose pod the webhook refused according to v, or "".
// A ReplicaSet reports that in a condition, and a StatefulSet only in an Event.
func RefusedOwner(resource string, v *series.ObjectView) string {
	message, failed := condition(v, "ReplicaFailure")
	switch {
	case resource == recording.ResourceReplicaSets && failed && strings.Contains(message, WebhookName):
		return "ReplicaSet " + v.Metadata.Name
	case resource == recording.ResourceEvents && v.InvolvedObject.Kind == "StatefulSet" && strings.Contains(v.Message, WebhookName):
		return "StatefulSet " + v.InvolvedObject.Name
	}
	return ""
}

// Refusals tracks the pods that are missing because the webhook refused them, by owner.
type Refusals map[string]struct {
	missing   int
	isRefused bool
}

// Observe takes the next write, in the order of resourceVersions.
func (r Refusals) Observe(resource string, v *series.ObjectView) {
	missing, refused := replicas(v)-v.Status.Replicas, RefusedOwner(resource, v)
	name := "StatefulSet " + v.InvolvedObject.Name
	if resource != recording.ResourceEvents {
		name = map[string]string{recording.ResourceReplicaSets: "ReplicaSet ", resourceStatefulSets: "StatefulSet "}[resource] + v.Metadata.Name
	}
	owner := r[name]
	switch {
	case resource == recording.ResourceReplicaSets:
		owner.missing, owner.isRefused = missing, refused != "" && missing > 0
	case resource == resourceStatefulSets:
		owner.missing, owner.isRefused = missing, owner.isRefused && missing > 0
	case refused != "":
		owner.isRefused = true
	case v.InvolvedObject.Kind == "StatefulSet" && v.Reason == "SuccessfulCreate":
		owner.isRefused = false
	}
	r[name] = owner
}

// Pods returns the number of missing pods. A StatefulSet's status can lag behind its Event.
func (r Refusals) Pods() (n int) {
	for _, owner := range r {
		if owner.isRefused {
			n += max(1, owner.missing)
		}
	}
	return n
}

// RefusedPodsDescription describes GuardRefusedPods.
const RefusedPodsDescription = "number of pods that are missing at once because the injector's webhook is down; " +
	"checked if the run takes it down"

// AddRefusedPodsGuard adds GuardRefusedPods, and skips GuardStuck if the run ends with pods that a
// webhook outage keeps away. predicted may be nil.
func AddRefusedPodsGuard(p *judge.Prediction, limits map[string]float64, predicted *float64) {
	replay := &series.Replay{Resources: RefusalResources,
		Decode: func(_ *recording.Object, v *series.ObjectView) (any, error) { return new(*v), nil },
		Run: func(changes []series.ObjectChange, _ *series.Set) []*series.Series {
			s, refusals := &series.Series{Name: GuardRefusedPods, Points: []series.Point{{}}}, Refusals{}
			for _, c := range changes {
				v := c.Decoded.(*series.ObjectView)
				if c.Type == recording.Deleted {
					if c.Resource == recording.ResourceEvents {
						continue
					}
					v.Spec.Replicas = new(0)
				}
				refusals.Observe(c.Resource, v)
				if n := series.Number(float64(refusals.Pods())); n != s.Points[len(s.Points)-1].Value {
					s.Points = append(s.Points, c.Point(n))
				}
			}
			return []*series.Series{s}
		}}
	def := guards[GuardRefusedPods]
	p.SeriesDefinitions = append(p.SeriesDefinitions,
		series.Definition{Name: GuardRefusedPods, Unit: def.unit, Description: "pods that the webhook keeps away", Replay: replay})
	p.Chart.Panels = append(p.Chart.Panels,
		judge.Panel{Title: def.title, Unit: def.unit, Lines: []judge.Line{{Series: GuardRefusedPods, Label: "missing"}}})
	for i, g := range p.Guards {
		if g.ID == GuardStuck {
			p.Guards[i].SkipReason = func(set *series.Set) string {
				if points := pointsOf(set, GuardRefusedPods); len(points) > 0 && points[len(points)-1].Value.Num > 0 {
					return "the run ends while pods are missing because of the webhook; see " + GuardRefusedPods
				}
				return g.SkipReason(set)
			}
		}
	}
	p.Guards = append(p.Guards, judge.Guard{
		ID: GuardRefusedPods, Title: def.title, Sentence: def.description, Series: GuardRefusedPods, Limit: limits[GuardRefusedPods],
		PredictedWorst: predicted,
		Impact: func(peak judge.Peak) judge.Impact {
			return judge.Impact{Verb: def.verb, Object: plural.Count(int(peak.Value), "pod") + " refused by the injector's webhook"}
		},
	})
}
