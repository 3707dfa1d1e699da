package changes

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// An attribution is an occurrence with the known change that explains it. row is nil if none does.
type attribution struct {
	Occurrence
	row *row
}

// attribute splits the differences of a case by cause. It leaves out those that follow while an earlier
// one keeps the versions apart, unless they end the script.
func attribute(c Case, rows []*row) (out []attribution) {
	rows = lists.Filter(rows, func(r *row) bool { return r.isPossibleWith(c.Fields) })
	var seen []*row
	hasDiverged := false
	for _, d := range c.Differences() {
		if hasDiverged && d.FollowsDivergence && !d.Changes[0].EndsScript() {
			continue
		}
		hasDiverged = hasDiverged || slices.ContainsFunc(d.Changes, states.Change.Diverges)
		rest := slices.Clone(d.Changes)
		take := func(r *row, matches func(states.Change) bool) {
			part := Occurrence{c.Number, d, c.Fields}
			part.Changes = lists.Filter(rest, matches)
			if len(part.Changes) > 0 {
				out = append(out, attribution{part, r})
			}
			rest = slices.DeleteFunc(rest, matches)
		}
		shown := lists.Filter(rows, func(r *row) bool { return r.isShownBy(d) })
		seen = lists.Unique(slices.Concat(shown, seen))
		cause, hasCause := lists.Find(shown, func(r *row) bool { return r.Diverges })
		for _, r := range seen {
			if r != cause {
				take(r, func(c states.Change) bool { return !(hasCause && cause.covers(c)) && r.covers(c) })
			}
		}
		take(cause, func(states.Change) bool { return true })
	}
	return out
}

// belongsTo reports whether a has the cause of an entry. Without a known change, that is assumed if both
// start with the same change, or if one has the change with which the other starts.
func (a attribution) belongsTo(e Entry) bool {
	if a.row != nil || e.row != nil {
		return a.row != nil && e.row != nil && a.row.ID == e.row.ID
	}
	first := e.all[0]
	own, other := a.Changes[0], first.Changes[0]
	return signatureOf(own) == signatureOf(other) ||
		!isSymptom(other) && a.has(other) || !isSymptom(own) && first.has(own)
}

// isSymptom reports whether almost any cause can lead to a change of that field.
func isSymptom(c states.Change) bool {
	isWorkload := slices.Contains([]string{"Rollout", "Deployment", "StatefulSet"}, c.Kind())
	isWorkloadStatus := isWorkload && strings.HasPrefix(c.Field, "status.") &&
		!strings.HasPrefix(c.Field, "status.canary.")
	return isWorkloadStatus || c.Object == states.ControllerObject || c.Object == states.GuardsObject
}

func (o Occurrence) has(c states.Change) bool {
	wanted := signatureOf(c)
	return slices.ContainsFunc(o.Changes, func(own states.Change) bool { return signatureOf(own) == wanted })
}

// A signature is what remains of a change without the names and values of its case.
type signature struct{ kind, field, direction string }

var (
	// itemKey matches the key of a list's item, unless it is the type of a condition.
	itemKey    = regexp.MustCompile(`\[[^A-Z\]][^\]]*\]`)
	notInAnID  = regexp.MustCompile(`[^a-z0-9]+`)
	createdPod = regexp.MustCompile(`^(created Pod) .*`)
)

func signatureOf(c states.Change) signature {
	field := createdPod.ReplaceAllString(itemKey.ReplaceAllString(c.Field, "[]"), "$1")
	out := signature{c.Kind(), field, "other"}
	old, isOldNumber := numberOf(c.Old)
	new, isNewNumber := numberOf(c.New)
	switch {
	case c.Field == "" || c.EndsScript() || c.Field == states.FieldOutcome || c.Field == "status.phase":
		out.direction = c.Old + " to " + c.New
	case isOldNumber && isNewNumber && new > old:
		out.direction = "more"
	case isOldNumber && isNewNumber && new < old:
		out.direction = "fewer"
	case c.Old == states.Unset:
		out.direction = "set"
	case c.New == states.Unset:
		out.direction = "unset"
	}
	return out
}

// id returns a name such as "replicaset-replicas-3fa9c1".
func (s signature) id() string {
	const maxWords = 4
	last := s.field[strings.LastIndexAny(s.field, "./")+1:]
	words := strings.Fields(notInAnID.ReplaceAllString(strings.ToLower(s.kind+" "+last), " "))
	sum := sha256.Sum256(fmt.Append(nil, s.kind, "\n", s.field, "\n", s.direction))
	return fmt.Sprintf("%s-%x", strings.Join(words[:min(len(words), maxWords)], "-"), sum[:3])
}
