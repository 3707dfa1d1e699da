package changes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
)

// A pattern matches the changes of some fields in one direction. It is written as [kind, field, direction], or as
// [kind, field, old value, new value].
type pattern struct {
	kind, field *regexp.Regexp
	// Either direction is set, or old and new are.
	direction direction
	old, new  *regexp.Regexp
}

var patternDirections = []direction{more, fewer, isSet, isUnset, kept, updated}

func (p *pattern) UnmarshalJSON(text []byte) error {
	var parts []string
	if err := json.Unmarshal(text, &parts); err != nil {
		return err
	}
	targets := []**regexp.Regexp{&p.kind, &p.field, &p.old, &p.new}
	switch {
	case len(parts) == 3 && slices.Contains(patternDirections, direction(parts[2])):
		p.direction, targets = direction(parts[2]), targets[:2]
	case len(parts) != 4:
		return fmt.Errorf("pattern %s: expected a kind, a field, and two values or one of %s", text, patternDirections)
	}
	for i, target := range targets {
		compiled, err := regexp.Compile("^(?s:" + parts[i] + ")$")
		if err != nil {
			return err
		}
		*target = compiled
	}
	return nil
}

// matches reports whether the pattern matches a change of a step. It names a version by its role: before the kind
// ReplicaSet, and as a value.
func (p pattern) matches(c states.Change, d states.Difference) bool {
	kind, name, _ := strings.Cut(c.Object, " ")
	isKind := p.kind.MatchString(c.Kind()) || p.kind.MatchString(string(d.RoleOf(name))+" "+kind)
	if !isKind || !p.field.MatchString(c.Field) {
		return false
	}
	switch p.direction {
	case "":
		return p.old.MatchString(cmp.Or(string(d.RoleOf(c.Old)), c.Old)) &&
			p.new.MatchString(cmp.Or(string(d.RoleOf(c.New)), c.New))
	case kept:
		return c.New == d.StartOf(c)
	case updated:
		return c.Old == d.StartOf(c)
	case isSet:
		return c.Old == states.Unset || c.Old == states.Absent
	case isUnset:
		return c.New == states.Unset || c.New == states.Absent
	}
	return directionOf(c) == p.direction
}
