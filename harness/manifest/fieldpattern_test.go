package manifest

import (
	"strings"
	"testing"
)

func TestJQPathsCoverFields(t *testing.T) {
	t.Parallel()
	content := embeddedMap(`{metadata: {name: web}, spec: {http: [{name: "a|b", route: [{weight: 1}]}]}}`)
	field := strings.Fields("spec http 0 route 0 weight")
	for expression, want := range map[string]Ignoring{
		`.spec.http[].route[].weight`:                         Ignored,
		` .spec.http[]?.route[0]?.weight `:                    Ignored,
		`.["spec"]."http".[]`:                                 Ignored,
		`.status, .spec | .tcp, .http`:                        Ignored,
		`.spec.http[] | select(.name == "a|b").route`:         Ignored,
		`select(.metadata.name != "db") | .spec`:              Ignored,
		`.spec.http[1]`:                                       NotIgnored,
		`.spec.http[].route[].weight.below`:                   NotIgnored,
		`.spec.http[] | select(.name == "b")`:                 NotIgnored,
		`.spec.tcp[] | select(.port > 1)`:                     NotIgnored,
		`.metadata | with_entries(.a) | .b`:                   NotIgnored,
		`.spec.http[] | select(.name | test("a"))`:            MaybeIgnored,
		`.spec.http[] | select(.name == "b" or .name == "c")`: MaybeIgnored,
		`select(.metadata.labels["a/b"] == "c") | .spec`:      MaybeIgnored,
		`.. | .weight?`:                                       MaybeIgnored,
		`select("\`:                                           MaybeIgnored,
		strings.Repeat(".a, .b | ", 100) + ".":                MaybeIgnored,
	} {
		if got := (IgnoreRules{patterns: parseJQPath(expression)}).IgnoresPath(content, field); got != want {
			t.Errorf("%s: got %d, want %d", expression, got, want)
		}
	}
}

func FuzzJQPath(f *testing.F) {
	f.Add(`.spec.http[] | select(.name == "a|b") | .route[0].weight, .metadata."name"?`)
	f.Add(`.spec["http"][] | select(.metadata.labels.a != "\"") | del(.route)`)
	content := embeddedMap(`{metadata: {name: web}, spec: {http: [{name: "a|b", route: [{weight: 1}]}]}}`)
	field := strings.Fields("spec http 0 route 0 weight")
	f.Fuzz(func(t *testing.T, expression string) {
		patterns := parseJQPath(expression)
		if len(patterns) == 0 || len(patterns) > maxJQAlternatives {
			t.Errorf("%q gives %d patterns", expression, len(patterns))
		}
		for _, p := range append(patterns, parseJSONPointer(expression)) {
			if _, isPlain := p.plainPath(); isPlain && p.covers(content, field) == MaybeIgnored {
				t.Errorf("%q has no condition, but its result is open", expression)
			}
		}
	})
}
