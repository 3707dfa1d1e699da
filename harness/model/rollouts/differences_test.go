package rollouts

import (
	"reflect"
	"testing"
)

// Every field of Rules names its source rule, and applying all differences to one Rules value gives
// the other.
func TestEveryBehaviourHasASource(t *testing.T) {
	fields := reflect.TypeFor[ReleaseRules]()
	for i := range fields.NumField() {
		f := fields.Field(i)
		if _, known := ruleSources[Rule(f.Tag.Get("rule"))]; !known && f.Name != "Group" {
			t.Errorf("%s refers to no known rule", f.Name)
		}
	}
	for _, from := range Groups() {
		for _, to := range Groups() {
			a, b := RulesForGroup(from), RulesForGroup(to)
			got := a.WithBehavioursFrom(b, BehaviourDifferences(a, b)...)
			got.Group = to
			if got != b {
				t.Errorf("%s with the differences of %s applied is %+v", from, to, got)
			}
		}
	}
}
