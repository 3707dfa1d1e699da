package casegen

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

var rollouts = TableOf(scenario.ArgoRollouts)

// enoughCases is a number of cases in which every feature occurs.
const enoughCases = 400

func TestCasesDependOnlyOnTheSeed(t *testing.T) {
	t.Parallel()
	if !reflect.DeepEqual(rollouts.Generate(7, 10), rollouts.Generate(7, 20)[:10]) {
		t.Error("a larger budget changes the first cases")
	}
	if reflect.DeepEqual(rollouts.Generate(7, 1), rollouts.Generate(8, 1)) {
		t.Error("another seed gives the same case")
	}
}

func TestCasesAreValidAndHaveEveryFeature(t *testing.T) {
	t.Parallel()
	for component := range tables {
		table := TableOf(component)
		missing := table.AllFeatures()
		for i, c := range table.Generate(1, enoughCases) {
			if err := c.Check(); err != nil {
				t.Errorf("%s, case %d: %v", component, i+1, err)
			}
			missing = slices.DeleteFunc(missing, func(f string) bool { return slices.Contains(c.Features, f) })
		}
		if len(missing) > 0 {
			t.Errorf("%s: no case has %q", component, missing)
		}
	}
}

// specs maps the kinds from which the CRDs are generated to their specs.
var specs = map[string]reflect.Type{
	"Rollout":                 reflect.TypeFor[v1alpha1.RolloutSpec](),
	"AnalysisTemplate":        reflect.TypeFor[v1alpha1.AnalysisTemplateSpec](),
	"ClusterAnalysisTemplate": reflect.TypeFor[v1alpha1.AnalysisTemplateSpec](),
	"AnalysisRun":             reflect.TypeFor[v1alpha1.AnalysisRunSpec](),
	"Experiment":              reflect.TypeFor[v1alpha1.ExperimentSpec](),
}

// An apiField is a field of a Go type, which can occur at several paths.
type apiField struct {
	owner reflect.Type
	name  string
}

// fieldsOf returns the JSON fields of a type of Argo Rollouts, or of its items.
func fieldsOf(t reflect.Type) map[apiField]reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	out := map[apiField]reflect.Type{}
	if t.Kind() != reflect.Struct || t.PkgPath() != specs["Rollout"].PkgPath() {
		return out
	}
	for _, f := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			out[apiField{t, name}] = f.Type
		}
	}
	return out
}

func markFields(t reflect.Type, text json.RawMessage, isSet map[apiField]bool) {
	var items []json.RawMessage
	if json.Unmarshal(text, &items) == nil {
		for _, item := range items {
			markFields(t, item, isSet)
		}
		return
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal(text, &members) // a scalar has none
	for field, fieldType := range fieldsOf(t) {
		if value := members[field.name]; value != nil && string(value) != "null" {
			isSet[field] = true
			markFields(fieldType, value, isSet)
		}
	}
}

func TestEveryFieldOfTheAPIIsGeneratedOrHasAReason(t *testing.T) {
	t.Parallel()
	isSet := map[apiField]bool{}
	for _, c := range rollouts.Generate(1, enoughCases) {
		for _, m := range append(lists.Map(c.Script, func(m statescript.Move) manifest { return m.Patch }),
			c.Objects...) {
			if spec := specs[cmp.Or(m.Kind(), "Rollout")]; spec != nil {
				text, _ := json.Marshal(m["spec"])
				markFields(spec, text, isSet)
			}
		}
	}
	unused := map[string]bool{}
	for _, e := range rollouts.Omitted {
		for _, name := range e.Fields {
			unused[name] = true
		}
		if e.Reason == "" {
			t.Errorf("%q have no reason", e.Fields)
		}
	}
	var visit func(reflect.Type)
	visit = func(owner reflect.Type) {
		for field, fieldType := range fieldsOf(owner) {
			name := field.owner.Name() + "." + field.name
			if _, isOmitted := unused[name]; isSet[field] {
				visit(fieldType)
			} else if isOmitted {
				unused[name] = false
			} else {
				t.Errorf("no case sets %s; add an option to argo-rollouts.yaml, or list it under omitted", name)
			}
		}
	}
	for _, spec := range specs {
		visit(spec)
	}
	for name, isUnused := range unused {
		if isUnused {
			t.Errorf("%s is listed under omitted, but a case sets it or the API does not have it", name)
		}
	}
}

func TestADefaultGateHasEveryStrategy(t *testing.T) {
	t.Parallel()
	strategies := len(rollouts.Features[0].Options)
	for seed := range int64(5) {
		first := lists.Map(rollouts.Generate(seed, 26), func(c statescript.Params) string { return c.Features[0] })
		if got := len(lists.Unique(first)); got != strategies {
			t.Errorf("seed %d has %d of %d strategies", seed, got, strategies)
		}
	}
}
