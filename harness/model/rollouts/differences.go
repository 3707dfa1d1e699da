package rollouts

import "reflect"

// Difference identifies one controller behaviour that differs between two Argo Rollouts releases.
type Difference struct {
	Rule  Rule
	field int
}

// Differences returns the behaviours in which a and b differ.
func Differences(a, b Rules) []Difference {
	var out []Difference
	left, right := reflect.ValueOf(a), reflect.ValueOf(b)
	for i := range left.NumField() {
		rule := left.Type().Field(i).Tag.Get("rule")
		if rule != "" && !left.Field(i).Equal(right.Field(i)) {
			out = append(out, Difference{Rule(rule), i})
		}
	}
	return out
}

// WithBehavioursFrom returns a copy of r that takes the given behaviours from others.
func (r Rules) WithBehavioursFrom(others Rules, behaviours ...Difference) Rules {
	to, from := reflect.ValueOf(&r).Elem(), reflect.ValueOf(others)
	for _, d := range behaviours {
		to.Field(d.field).Set(from.Field(d.field))
	}
	return r
}
