package settingsfile

import (
	"fmt"
	"math"
	"slices"

	"github.com/google/jsonschema-go/jsonschema"

	"reckon.dev/reckon/harness/util/lists"
)

// Schema returns the JSON schema of the file, for use in editors. rules lists the IDs of all rules.
// Load does not use the schema. A test checks that both reject the same mistakes.
func Schema(rules []string) (*jsonschema.Schema, error) {
	schema, err := jsonschema.For[Settings](nil)
	if err != nil {
		return nil, fmt.Errorf("generating the schema: %w", err)
	}
	schema.Schema, schema.Title = "https://json-schema.org/draft/2020-12/schema", "Reckon settings"
	forbidNull(schema)
	top := schema.Properties
	setKeys(top["versions"], components, func(component string) *jsonschema.Schema {
		pattern, _ := versionFormat(component)
		return &jsonschema.Schema{Type: "string", Pattern: pattern.String()}
	})
	setKeys(top["limits"], Guards, func(guard string) *jsonschema.Schema {
		lowest, highest, unit := limitRange(guard)
		return &jsonschema.Schema{Type: "number", Minimum: &lowest, Maximum: &highest, Description: unit}
	})
	adjustable := lists.Filter(rules, func(rule string) bool { return !slices.Contains(fixedRules, rule) })
	setKeys(top["rules"], adjustable, func(string) *jsonschema.Schema { return &jsonschema.Schema{Enum: enumOf(levels)} })
	assume, accept := top["assume"].Items.Properties, top["accept"].Items.Properties
	assume["shutdown"].Enum, assume["nodes"].Minimum = enumOf(shutdowns), new(1.0)
	assume["nodes"].Maximum = new(float64(maxNodes))
	for _, field := range []string{"shutdownDelay", "startupTime", "proxyDelay"} {
		assume[field].Pattern = `^([0-9.]+(ns|us|µs|ms|s|m|h))+$`
	}
	request := assume["request"].Properties
	request["method"].Enum, request["path"].Pattern = enumOf(methods), requestPath.String()
	request["port"].Minimum, request["port"].Maximum = new(1.0), new(float64(math.MaxUint16))
	accept["rule"].Enum, accept["reason"].Pattern, accept["expires"].Pattern = enumOf(rules), `\S`, `^\d{4}-\d\d-\d\d$`
	return schema, nil
}

// setKeys restricts the schema of a map to the given keys.
func setKeys(s *jsonschema.Schema, keys []string, value func(key string) *jsonschema.Schema) {
	s.Properties, s.AdditionalProperties = map[string]*jsonschema.Schema{}, &jsonschema.Schema{Not: &jsonschema.Schema{}}
	for _, key := range keys {
		s.Properties[key] = value(key)
	}
}

// forbidNull removes the null type that pointers and slices add, because Load rejects null.
func forbidNull(s *jsonschema.Schema) {
	if len(s.Types) == 2 {
		s.Types, s.Type = nil, s.Types[1]
	}
	for _, property := range s.Properties {
		forbidNull(property)
	}
	if s.Items != nil {
		forbidNull(s.Items)
	}
}

func enumOf(names []string) []any { return lists.Map(names, func(name string) any { return name }) }
