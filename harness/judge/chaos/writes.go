package chaos

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// A Write is one write request of the controller.
type Write struct {
	// Move is the number of the move during which it was sent, from 1.
	Move     int    `json:"move"`
	Verb     string `json:"verb"`
	Resource string `json:"resource"`
	// Ordinal counts the requests with this verb and resource during the move, from 1.
	Ordinal int `json:"ordinal"`
	// Index is the position among all writes of the run, from 0.
	Index int `json:"index"`
	// Description says what was written: "update of ReplicaSet v2: 0 to 2 replicas".
	Description string `json:"description"`
	// Rejected is set if the request failed.
	Rejected bool `json:"rejected,omitempty"`
}

// ID returns the write as a fault move names it: "update replicasets 2".
func (w Write) ID() string { return fmt.Sprint(w.Verb, " ", w.Resource, " ", w.Ordinal) }

// String returns the description with the move.
func (w Write) String() string { return fmt.Sprintf("%s, during move %d", w.Description, w.Move) }

// A request is a recorded write during a move.
type request struct {
	recording.ControllerWrite
	move int
	// newestAtMove is the highest resourceVersion from before the move.
	newestAtMove uint64
}

func (p *replay) describeWrites() (out []Write) {
	ordinals, produced := map[Write]int{}, map[uint64]bool{}
	for _, r := range p.requests {
		w := Write{Move: r.move, Verb: r.Verb, Resource: r.Resource}
		ordinals[w]++
		w.Ordinal, w.Rejected = ordinals[w], r.ResourceVersion == 0 && r.HTTPStatusCode/100 != 2
		w.Index, w.Description = len(out), r.Verb+" of "+p.targetOf(r)
		switch o := p.byVersion[r.ResourceVersion]; {
		case w.Rejected && r.HTTPStatusCode == 0:
			w.Description += ": no response"
		case w.Rejected:
			w.Description += fmt.Sprintf(": rejected with HTTP %d", r.HTTPStatusCode)
		case o == nil || r.Verb == "delete":
		case produced[r.ResourceVersion] || r.ResourceVersion <= r.newestAtMove: // a write that changes nothing returns the old version
			w.Description += ": no change"
		default:
			if effect := p.effectOf(o); effect != "" {
				w.Description += ": " + effect
			}
		}
		produced[r.ResourceVersion] = true
		out = append(out, w)
	}
	return out
}

// targetOf names the object of a request: "ReplicaSet v2", or "Rollout shop status".
func (p *replay) targetOf(r request) string {
	plural, subresource, _ := strings.Cut(r.Resource, "/")
	name := r.Name[strings.LastIndexByte(r.Name, '/')+1:]
	target := p.byVersion[r.ResourceVersion]
	for _, o := range p.byVersion {
		if target == nil && o.Name == name && strings.HasPrefix(o.Resource+".", plural+".") {
			target = o
		}
	}
	if target == nil {
		return strings.TrimSpace(r.Resource + " " + p.objects.Normalize(name))
	}
	return strings.TrimSpace(p.objects.NameOf(target) + " " + subresource)
}

// maxEffects limits the changed fields that the description of a write lists.
const maxEffects = 4

// effectOf describes how a version of an object differs from the one before it.
func (p *replay) effectOf(o *states.Object) string {
	after := p.objects.FieldsOf(o)
	if o.Previous == nil {
		if n := after[replicasPath]; n != "" {
			return n + " replicas"
		}
		return ""
	}
	changes := changesBetween(states.State{"": p.objects.FieldsOf(o.Previous)}, states.State{"": after})
	return text.JoinFirst(lists.Map(changes, describeWritten), maxEffects, "; ")
}

func describeWritten(c Change) string {
	switch {
	case c.Field == fieldReplicas || c.Field == fieldAvailable:
		return fmt.Sprintf("%s to %s %s", c.Undisturbed, c.Observed, c.Field)
	case c.Observed == states.Unset:
		return c.Field + " cleared"
	case c.Undisturbed == states.Unset:
		return c.Field + " " + bracket(c.Observed)
	}
	return fmt.Sprintf("%s %s to %s", c.Field, bracket(c.Undisturbed), bracket(c.Observed))
}
