package rollouts

import "reflect"

// BehaviourDifference identifies one controller behaviour that differs between two Argo Rollouts releases.
type BehaviourDifference struct {
	Rule  Rule
	field int
}

// BehaviourDifferences returns the behaviours in which a and b differ.
func BehaviourDifferences(a, b ReleaseRules) []BehaviourDifference {
	var out []BehaviourDifference
	left, right := reflect.ValueOf(a), reflect.ValueOf(b)
	for i := range left.NumField() {
		rule := left.Type().Field(i).Tag.Get("rule")
		if rule != "" && !left.Field(i).Equal(right.Field(i)) {
			out = append(out, BehaviourDifference{Rule(rule), i})
		}
	}
	return out
}

// WithBehavioursFrom returns a copy of r that takes the given behaviours from others.
func (r ReleaseRules) WithBehavioursFrom(others ReleaseRules, behaviours ...BehaviourDifference) ReleaseRules {
	to, from := reflect.ValueOf(&r).Elem(), reflect.ValueOf(others)
	for _, d := range behaviours {
		to.Field(d.field).Set(from.Field(d.field))
	}
	return r
}
