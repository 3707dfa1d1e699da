package changes

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

const (
	// describedChanges is the number of changes that a summary names.
	describedChanges = 3
	maxValueLength   = 80
)

// describe sets the sentences of an entry.
func (e *Entry) describe() {
	e.Summary, e.Trigger = Describe(e.Example), describeTrigger(e.Example.Difference)
	if e.row != nil {
		e.Summary, e.Caution = e.row.summary(), e.row.caution()
	}
}

// Describe returns a sentence that says why an occurrence matters: how it breaks a guarantee, or else its
// consequence and its causes.
func Describe(o Occurrence) string {
	switch {
	case len(o.Harm) > 0:
		return text.Capitalize(o.Harm[0].Detail) + describeOldHarm(o.Harm[0]) + "."
	case len(o.Repairs) > 0 && o.aspect() == states.AspectFailure:
		return fmt.Sprintf("On the old version only, %s.", o.Repairs[0].Detail)
	}
	return fmt.Sprintf("%s: %s.", o.aspect().Consequence(), DescribeFields(o))
}

func describeOldHarm(h states.Harm) string {
	if h.OldSize == 0 {
		return ""
	}
	return fmt.Sprintf(", against %.3g on the old version", h.OldSize)
}

// DescribeFields names the first changes of an occurrence, one for each object.
func DescribeFields(o Occurrence) string {
	byObject := lists.GroupBy(o.Changes, func(c states.Change) string { return c.Object })
	return strings.Join(lists.Map(byObject[:min(len(byObject), describedChanges)], func(group []states.Change) string {
		return DescribeChange(group[0])
	}), "; ")
}

// describeTrigger returns the move of a difference, and the state that it starts from.
func describeTrigger(d states.Difference) string {
	if d.Move == 0 {
		return d.MoveName
	}
	out := fmt.Sprintf("the move %q", d.Phrase)
	if d.Kind == recording.MoveUpgrade {
		out = "the upgrade itself"
	}
	if conditions := states.DescribeConditions(d.Conditions); conditions != "" {
		out += ", from a state in which the workload " + conditions
	}
	return out
}

// DescribeChange returns a clause about what the new version does, and the old one did not.
func DescribeChange(c states.Change) string {
	old, new := shortened(c.Old, c.New)
	event, isEvent := strings.CutPrefix(c.Field, states.EventPrefix)
	isNew := c.Old == states.Unset || c.Old == states.Absent
	switch {
	case c.Field == "" && isNew:
		return c.Object + " exists on the new version only"
	case c.Field == "":
		return c.Object + " exists on the old version only"
	case c.Object == states.RequestsObject:
		return fmt.Sprintf("the number of requests %q is %s instead of %s", c.Field, new, old)
	case c.Object == states.GuardsObject:
		return c.New
	case c.Object == states.EndpointObject:
		return fmt.Sprintf("the call of %s is %s instead of %s", c.Field, new, old)
	case c.Field == states.FieldCount:
		return fmt.Sprintf("the count of %s is %s instead of %s", c.Object, new, old)
	case c.Object != states.ControllerObject:
		return fmt.Sprintf("%s has %s %s instead of %s", c.Object, c.Field, new, old)
	case isEvent && isNew:
		return "the controller now emits the event " + event
	case isEvent:
		return "the controller no longer emits the event " + event
	case c.Field == states.FieldPanic && c.New != states.Unset:
		return "the controller panics with " + new
	case c.Field == states.FieldPanic:
		return "the controller no longer panics with " + old
	case c.Field == states.FieldOutcome && c.New != states.Unset:
		return c.New + " on the new version only"
	case c.Field == states.FieldOutcome:
		return c.Old + " on the old version only"
	}
	activity := strings.Replace(c.Field, states.CreatedPrefix, "count of created ", 1)
	return fmt.Sprintf("the %s is %s instead of %s", activity, new, old)
}

// shortened returns two values without a long start that they share, and in quotes if they are phrases.
func shortened(a, b string) (string, string) {
	wordsOfA, wordsOfB := strings.Fields(a), strings.Fields(b)
	const context = 2
	skipped := max(lists.CommonPrefixLength(wordsOfA, wordsOfB)-context, 0)
	format := func(words []string) string {
		value := text.Truncate(strings.Join(words[skipped:], " "), maxValueLength)
		if skipped > 0 {
			value = "... " + value
		}
		if len(words) > 1 {
			return `"` + value + `"`
		}
		return value
	}
	return format(wordsOfA), format(wordsOfB)
}
