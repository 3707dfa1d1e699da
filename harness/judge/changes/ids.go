package changes

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// A direction says how a value has changed.
type direction string

const (
	more    direction = "more"
	fewer   direction = "fewer"
	isSet   direction = "set"
	isUnset direction = "unset"
	other   direction = "other"
	// Only patterns have these. Only the new version leaves a field as it was before the step, or only it writes it.
	kept    direction = "kept"
	updated direction = "updated"
)

func directionOf(c states.Change) direction {
	old, isOldNumber := numberOf(c.Old)
	new, isNewNumber := numberOf(c.New)
	switch {
	case isOldNumber && isNewNumber && new > old:
		return more
	case isOldNumber && isNewNumber && new < old:
		return fewer
	case c.Old == states.Unset:
		return isSet
	case c.New == states.Unset:
		return isUnset
	}
	return other
}

// numberOf returns the number in a value such as "3" or "40 %". A count of 0 is unset in the API.
func numberOf(value string) (n float64, ok bool) {
	if value == states.Unset {
		return 0, true
	}
	number, _, _ := strings.Cut(strings.Trim(value, `"`), " ")
	n, err := strconv.ParseFloat(number, 64)
	return n, err == nil
}

// A signature is what remains of a change without the names and values of its case.
type signature struct {
	kind, field string
	direction   direction
}

func (s signature) String() string { return s.kind + "\n" + s.field + "\n" + string(s.direction) }

var (
	// itemKey matches the key of a list's item, unless it is the type of a condition.
	itemKey = regexp.MustCompile(`\[[^A-Z\]][^\]]*\]`)
	// namedActivity matches a field of the controller that has the name of an object.
	namedActivity = regexp.MustCompile(`^(` + states.CreatedPrefix + `Pod|` + states.DelayPrefix + `ReplicaSet) .*`)
)

func signatureOf(c states.Change) signature {
	field := namedActivity.ReplaceAllString(itemKey.ReplaceAllString(c.Field, "[]"), "$1")
	out := signature{c.Kind(), field, directionOf(c)}
	if slices.Contains([]string{"", states.FieldPanic, states.FieldOutcome, "status.phase"}, c.Field) {
		out.direction = direction(c.Old + " to " + c.New)
	}
	return out
}

// newID returns the entry's id. A known change without harm has that of its row. Any other id also stands for the two
// releases, the fields of the causes and the size of the harm, so that an acceptance covers only what was reviewed.
func (e Entry) newID(o Options) string {
	if e.row != nil && (e.Guarantee == "" || e.Effect == Existing) {
		return e.row.ID
	}
	prefix, parts := string(e.Guarantee), []string{}
	switch {
	case e.Effect == Existing: // no user accepts it, and a history follows it across releases
		return known.NewID(prefix, problemKey(e.all[0]))
	case e.Effect == Reworded:
		return "reworded-messages"
	case e.row != nil:
		prefix = e.row.ID
	case prefix == "":
		prefix = string(e.Example.aspect())
	}
	worst := map[states.Guarantee]float64{}
	for _, occurrence := range e.all {
		if e.row == nil {
			parts = append(parts, lists.Map(occurrence.signatures(), signature.String)...)
		}
		for _, h := range occurrence.Harm {
			worst[h.Guarantee] = max(worst[h.Guarantee], h.Size)
		}
	}
	for guarantee, size := range worst { // sizes within a factor of two are the same
		parts = append(parts, fmt.Sprint(guarantee, math.Ceil(math.Log2(size))))
	}
	slices.Sort(parts)
	return known.NewID(prefix, append(slices.Compact(parts), o.OldRelease, o.NewRelease)...)
}

// problemKey tells the problems of both versions apart. The words of a panic or a loop say most about its cause.
func problemKey(o Occurrence) string {
	if o.guarantee().IsAboutTheController() {
		return o.Harm[0].Detail
	}
	return string(o.guarantee())
}

// earlierIDs returns the ids that earlier releases of Reckon gave the entry. They had the suffix "-less-safe" for any
// harm, and named an unknown change after the first field of one of its steps.
func (e Entry) earlierIDs() (out []string) {
	for _, o := range e.all {
		if e.row != nil {
			out = append(out, e.row.ID)
			continue
		}
		first := slices.MinFunc(o.Changes, func(a, b states.Change) int {
			return cmp.Or(earlierRank(a)-earlierRank(b), cmp.Compare(a.Object, b.Object), cmp.Compare(a.Field, b.Field))
		})
		out = append(out, earlierID(signatureOf(first)))
	}
	out = lists.Unique(out)
	return append(out, lists.Map(out, func(id string) string { return id + "-less-safe" })...)
}

func earlierRank(c states.Change) int {
	switch {
	case c.Object == states.GuardsObject || c.Object == states.ControllerObject || c.Kind() == "Pod":
		return 3
	case c.Field == "" || strings.HasPrefix(c.Field, "spec."):
		return 0
	case strings.HasPrefix(c.Field, "status.conditions"):
		return 2
	}
	return 1
}

var notInAnID = regexp.MustCompile(`[^a-z0-9]+`)

// earlierID returns a name such as "replicaset-replicas-3fa9c1".
func earlierID(s signature) string {
	const maxWords = 4
	last := s.field[strings.LastIndexAny(s.field, "./")+1:]
	words := strings.Fields(notInAnID.ReplaceAllString(strings.ToLower(s.kind+" "+last), " "))
	sum := sha256.Sum256([]byte(s.String()))
	return fmt.Sprintf("%s-%x", strings.Join(words[:min(len(words), maxWords)], "-"), sum[:3])
}
