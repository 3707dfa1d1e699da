package drills

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/google/jsonschema-go/jsonschema"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/model/intorpercent"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// Schema returns the JSON schema of drill files, for use in editors:
//
//	# yaml-language-server: $schema=drill.schema.json
//
// Load does not use the schema. A test checks that both accept the same files.
func Schema() (*jsonschema.Schema, error) {
	options, err := options()
	if err != nil {
		return nil, err
	}
	schema, err := jsonschema.For[Drill](options)
	if err != nil {
		return nil, fmt.Errorf("generating the schema: %w", err)
	}
	schema.Schema = "https://json-schema.org/draft/2020-12/schema"
	schema.Title = "Reckon drill"
	schema.Properties["apiVersion"].Enum = []any{APIVersion}
	schema.Properties["kind"].Enum = []any{Kind}
	schema.Properties["metadata"].Properties["name"].Pattern = nameForm.String()
	spec := schema.Properties["spec"]
	spec.Properties["cluster"].Properties["provider"].Enum = anys(cluster.Providers())
	for _, field := range []string{"kubernetes", "controllerManager"} {
		spec.Properties["cluster"].Properties[field].Pattern = versionPattern
	}
	setBounds(spec.Properties["cluster"].Properties["nodes"], "1", "1000")
	setBounds(spec.Properties["cluster"].Properties["workers"], "0", fmt.Sprint(cluster.MaxWorkers))
	spec.Properties["cluster"].Properties["nodeImage"].Pattern = "^([^-].*)?$" // a leading dash would be parsed as a flag
	setBounds(spec.Properties["repeat"], "1", "1000")
	setBounds(spec.Properties["parallel"], "1", fmt.Sprint(MaxParallel))
	gate := spec.Properties["gate"].Properties
	gate["claims"].Enum, gate["guards"].Enum = []any{"fail", "report"}, []any{"fail", "report"}
	list := spec.Properties["scenarios"]
	list.Types, list.Type, list.MinItems = nil, "array", jsonschema.Ptr(1)
	list.Items = &jsonschema.Schema{}
	for _, s := range scenarios.All() {
		one, err := scenarioSchema(s, options)
		if err != nil {
			return nil, err
		}
		list.Items.AnyOf = append(list.Items.AnyOf, one)
	}
	return schema, nil
}

func options() (*jsonschema.ForOptions, error) {
	durations := &jsonschema.ForOptions{TypeSchemas: map[reflect.Type]*jsonschema.Schema{
		reflect.TypeFor[scenario.Duration](): {Type: "string", Pattern: "^" + durationPattern + "$"},
		reflect.TypeFor[rolloutspec.PauseDuration](): {
			Types: []string{"integer", "string"}, Minimum: jsonschema.Ptr(0.0), Pattern: "^([0-9]+|" + durationPattern + ")$",
		},
		reflect.TypeFor[deployment.IntOrPercent]():   numberOrString("integer", percentPattern),
		reflect.TypeFor[intorpercent.IntOrPercent](): numberOrString("integer", percentPattern),
		reflect.TypeFor[cpumodel.Limit]():            numberOrString("number", cpumodel.LimitPattern),
	}}
	for _, f := range reflect.VisibleFields(reflect.TypeFor[rolloutspec.SkippedStep]()) { // the Rollout CRD validates these
		durations.TypeSchemas[f.Type.Elem()] = &jsonschema.Schema{Type: "object"}
	}
	whole, err := jsonschema.ForType(reflect.TypeOf(rolloutspec.Step{}.MappingForm()), durations)
	if err != nil {
		return nil, fmt.Errorf("schema of a canary step: %w", err)
	}
	whole.MinProperties, whole.MaxProperties = jsonschema.Ptr(1), jsonschema.Ptr(1)
	forbidNull(whole)
	setBounds(whole.Properties["setWeight"], "0", "100")
	scale := whole.Properties["setCanaryScale"].Properties
	setBounds(scale["weight"], "0", "100")
	setBounds(scale["replicas"], "0", "")
	step := &jsonschema.Schema{AnyOf: []*jsonschema.Schema{
		{Type: "integer", Minimum: jsonschema.Ptr(0.0), Maximum: jsonschema.Ptr(100.0)},
		{Type: "string", Pattern: `^(pause( forever| [0-9]+| ` + durationPattern + `)?|` +
			strings.Join(rolloutspec.SkippedStepKinds(), "|") + `)$`},
		whole,
	}}
	durations.TypeSchemas[reflect.TypeFor[rolloutspec.Step]()] = step
	return durations, cmp.Or(addMoveSchema(durations, rolloutscript.Grammar, rolloutscript.ScriptMove{}.MappingForm()),
		addMoveSchema(durations, moves.Shared, moves.Move{}.MappingForm()), addStatesMoveSchema(durations))
}

// addStatesMoveSchema adds the moves of rollout-states, which are a type of their own with the shared fields.
func addStatesMoveSchema(options *jsonschema.ForOptions) error {
	shared := options.TypeSchemas[reflect.TypeFor[moves.Move]()]
	err := addMoveSchema(options, statescript.Grammar, statescript.Move{}.MappingForm())
	options.TypeSchemas[reflect.TypeFor[statescript.Move]()] = options.TypeSchemas[reflect.TypeFor[moves.Move]()]
	options.TypeSchemas[reflect.TypeFor[moves.Move]()] = shared
	return err
}

// addMoveSchema adds the JSON schema of the moves of a grammar to options. A move is written as a
// keyword, a phrase or a mapping.
func addMoveSchema[M any](options *jsonschema.ForOptions, grammar *moves.Grammar[M], mappingForm any) error {
	whole, err := jsonschema.ForType(reflect.TypeOf(mappingForm), options)
	if err != nil {
		return fmt.Errorf("schema of a move: %w", err)
	}
	forbidNull(whole)
	whole.MinProperties = jsonschema.Ptr(1)
	for _, field := range []string{"lose", "regain"} {
		whole.Properties[field].Properties["of"].Enum = anys(moves.VersionRoles())
		setBounds(whole.Properties[field].Properties["pods"], "1", "")
	}
	options.TypeSchemas[reflect.TypeFor[M]()] = &jsonschema.Schema{AnyOf: []*jsonschema.Schema{
		{Type: "string", Enum: anys(grammar.Keywords())},
		{Type: "string", Pattern: grammar.Pattern()},
		whole,
	}}
	return nil
}

// numberOrString returns the schema of a non-negative number of the given JSON type, or of a string
// that matches pattern.
func numberOrString(numberType, pattern string) *jsonschema.Schema {
	return &jsonschema.Schema{AnyOf: []*jsonschema.Schema{
		{Type: numberType, Minimum: jsonschema.Ptr(0.0)},
		{Type: "string", Pattern: pattern},
	}}
}

const (
	durationPattern = `([0-9.]+(ns|us|µs|ms|s|m|h))+`
	// percentPattern matches "2" or "25%". Some fields allow more than 100%.
	percentPattern = `^[0-9]+%?$`
	// versionPattern matches a release, a query, or a source directory with an optional base release; see
	// CheckVersion.
	versionPattern = `^(latest|v[0-9]+\.[0-9]+\.x|v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?|(\.[^@]*|[^@]*/[^@]*)(@v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?)?)$`
)

// setBounds sets the minimum and maximum from struct tag values. An empty value means no limit.
func setBounds(s *jsonschema.Schema, low, high string) {
	if v, err := strconv.ParseFloat(low, 64); err == nil {
		s.Minimum = &v
	}
	if v, err := strconv.ParseFloat(high, 64); err == nil {
		s.Maximum = &v
	}
}

// forbidNull removes the null type that pointers and slices add, because Load rejects null.
func forbidNull(s *jsonschema.Schema) {
	if s == nil {
		return
	}
	if len(s.Types) > 1 && s.Types[0] == "null" {
		s.Types = s.Types[1:]
	}
	if len(s.Types) == 1 {
		s.Types, s.Type = nil, s.Types[0]
	}
	for _, property := range s.Properties {
		forbidNull(property)
	}
	forbidNull(s.Items)
}

// scenarioSchema returns the schema of one scenario's parameters, matrix keys and guards.
func scenarioSchema(s scenario.Scenario, options *jsonschema.ForOptions) (*jsonschema.Schema, error) {
	params, err := jsonschema.ForType(reflect.TypeOf(s.Defaults()).Elem(), options)
	if err != nil {
		return nil, fmt.Errorf("schema of scenario %s: %w", s.Name, err)
	}
	params.Required = nil
	for _, p := range scenario.DescribeParams(s.Defaults()) {
		if property := params.Properties[p.Name]; property != nil {
			property.Description = p.Doc
		}
	}
	for _, f := range reflect.VisibleFields(reflect.TypeOf(s.Defaults()).Elem()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		property := params.Properties[name]
		if f.Anonymous || property == nil {
			continue
		}
		if f.Tag.Get("derived") != "" { // computed, not set by the user
			delete(params.Properties, name)
			params.PropertyOrder = slices.DeleteFunc(params.PropertyOrder, func(property string) bool { return property == name })
			continue
		}
		setBounds(property, f.Tag.Get("min"), f.Tag.Get("max"))
		if enum := f.Tag.Get("enum"); enum != "" {
			property.Enum = anys(strings.Split(enum, ","))
		}
	}
	forbidNull(params)
	matrix := &jsonschema.Schema{Type: "object", Properties: map[string]*jsonschema.Schema{}, AdditionalProperties: falseSchema()}
	for _, component := range scenario.VersionedComponents(s, cluster.AllCapabilities()) {
		matrix.Properties[component] = listOf(&jsonschema.Schema{Type: "string", Pattern: versionPattern})
	}
	for name, schema := range params.Properties {
		matrix.Properties[name] = listOf(schema.CloneSchemas())
	}
	guards := &jsonschema.Schema{Type: "object", Properties: map[string]*jsonschema.Schema{}, AdditionalProperties: falseSchema()}
	guards.PatternProperties = map[string]*jsonschema.Schema{}
	for name, description := range s.Guards {
		limit := &jsonschema.Schema{Type: "number", Minimum: jsonschema.Ptr(0.0), Description: description}
		if metric, perService := strings.CutSuffix(name, scenario.PerServiceSuffix); perService {
			guards.PatternProperties["^"+metric+"/.+$"] = limit
		} else {
			guards.Properties[name] = limit
		}
	}
	return &jsonschema.Schema{
		Type: "object", Description: s.Summary, Required: []string{"name"}, AdditionalProperties: falseSchema(),
		Properties: map[string]*jsonschema.Schema{
			"name":   {Enum: []any{s.Name}},
			"label":  {Type: "string", MaxLength: jsonschema.Ptr(40)},
			"params": params, "matrix": matrix, "guards": guards,
		},
	}, nil
}

func listOf(items *jsonschema.Schema) *jsonschema.Schema {
	return &jsonschema.Schema{Type: "array", Items: items, MinItems: jsonschema.Ptr(1)}
}

// falseSchema returns a schema that matches nothing. It is used to forbid additional properties.
func falseSchema() *jsonschema.Schema { return &jsonschema.Schema{Not: &jsonschema.Schema{}} }

func anys(names []string) []any { return lists.Map(names, func(name string) any { return name }) }
