package moves

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/scenarios/shared/userobjects"
)

func TestLeaveAbsent(t *testing.T) {
	t.Parallel()
	// needing returns a manifest that lacks a ServiceAccount, unless the name is empty.
	needing := func(name string) *userobjects.Set {
		set := &userobjects.Set{Objects: []*unstructured.Unstructured{userobjects.New("apps/v1", "Deployment", "web", nil)}}
		if name != "" {
			set.Add(userobjects.New("v1", "ServiceAccount", name, nil), userobjects.ReasonMissing)
		}
		return set
	}
	for _, c := range []struct {
		script, first, next, absent string
		// want tells whether each manifest keeps a ServiceAccount, or is part of the error.
		want string
	}{
		{"[create, apply next]", "a", "", "", "first false, next false"},
		{"[create, apply next]", "a", "b", "", "first false, next true"},
		{"[create, apply next]", "a", "a", "", "first true, next true"},
		{"[apply next]", "a", "b", "", "first true, next true"},
		{"[create]", "a", "", "", "first true, next false"},
		{"[create, apply next]", "a", "a", "ServiceAccount/a", "first false, next false"},
		{"[apply next]", "a", "b", "ServiceAccount/b", "first true, next false"},
		{"[apply next]", "a", "b", "ServiceAccount/a", `start the script with "create"`},
		{"[create]", "a", "a", "a", "expected one of ServiceAccount/a"},
		{"[create]", "", "", "ServiceAccount/a", "generates no object"},
	} {
		var script Script
		if err := yaml.Unmarshal([]byte(c.script), &script); err != nil {
			t.Fatal(err)
		}
		first, next := needing(c.first), needing(c.next)
		err := script.LeaveAbsent(AbsentParams{strings.Fields(c.absent)}, first, Manifests{"next": next})
		if first.HasAbsent() { // a run generates missing objects once more
			first.Add(userobjects.New("v1", "ServiceAccount", c.first, nil), userobjects.ReasonMissing)
		}
		got := fmt.Sprintf("first %t, next %t", len(first.Objects) == 2, len(next.Objects) == 2)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
