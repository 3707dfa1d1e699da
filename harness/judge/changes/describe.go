package changes

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

const (
	// describedChanges is the number of changes that a summary names.
	describedChanges = 3
	maxValueLength   = 80
)

// Describe returns a sentence about a difference. It names any harm, and then one change of each object.
func Describe(d states.Difference) string {
	harmful := lists.Filter(d.Changes, func(c states.Change) bool { return effectOfOne(c) == LessSafe })
	byObject := lists.GroupBy(slices.Concat(harmful, d.Changes), func(c states.Change) string { return c.Object })
	clauses := lists.Map(byObject, func(group []states.Change) string { return DescribeChange(group[0]) })
	clauses = clauses[:min(len(clauses), describedChanges)]
	var when string
	switch {
	case d.Changes[0].Object == states.RequestsObject:
		when = "Over the whole test case"
	case d.Move == 0:
		when = "Before the first move"
	default:
		when = "After move " + d.MoveName
	}
	return fmt.Sprintf("%s, %s.", when, strings.Join(clauses, "; "))
}

// DescribeChange returns a clause about what the new version does, and the old one did not.
func DescribeChange(c states.Change) string {
	old, new := shortened(c.Old, c.New)
	event, isEvent := strings.CutPrefix(c.Field, states.EventPrefix)
	isNew := c.Old == states.Unset || c.Old == states.Absent
	switch {
	case c.Field == "" && isNew:
		return c.Object + " exists, and did not before"
	case c.Field == "":
		return c.Object + " is missing"
	case c.Object == states.RequestsObject:
		return fmt.Sprintf("the number of requests %q is %s instead of %s", c.Field, new, old)
	case c.Object == states.GuardsObject:
		return fmt.Sprintf("the safety measure %s is %s instead of %s", c.Field, guardValue(c.New), guardValue(c.Old))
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
	return fmt.Sprintf("the count of %s is %s instead of %s", c.Field, new, old)
}

func guardValue(value string) string {
	if value == states.Unset {
		return "within its limit"
	}
	return value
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
