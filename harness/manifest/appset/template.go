package appset

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/Masterminds/sprig/v3"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/harness/util/tree"
)

// templater fills parameters into strings, with either of Argo CD's two syntaxes.
type templater struct {
	// base has the functions and options of Go templates. It is nil for the plain {{name}} syntax.
	base   *template.Template
	parsed map[string]*template.Template
}

func newTemplater(goTemplate bool, options []string) (*templater, error) {
	if !goTemplate {
		return &templater{}, nil
	}
	for _, option := range options { // Option panics on others
		if !slices.Contains([]string{"missingkey=default", "missingkey=invalid", "missingkey=zero", "missingkey=error"}, option) {
			return nil, fmt.Errorf("goTemplateOptions: unknown option %q", option)
		}
	}
	return &templater{template.New("").Funcs(functions()).Option(options...), map[string]*template.Template{}}, nil
}

// renderApplication renders a template string by string, and then applies the patch.
func (t *templater) renderApplication(template map[string]any, patch string, values parameters) (map[string]any, error) {
	rendered, err := t.renderValue(template, values)
	if err != nil {
		return nil, err
	}
	var changes map[string]any
	if patch, err = t.renderText(patch, values); err == nil {
		err = yaml.Unmarshal([]byte(patch), &changes)
	}
	if err != nil {
		return nil, fmt.Errorf("templatePatch: %w", err)
	}
	// Argo CD uses a strategic merge patch, but no list in an Application's spec has a merge key.
	app, _ := rendered.(map[string]any)
	return mergepatch.Apply(app, changes), nil
}

// renderValue returns a copy of a JSON value with all strings rendered, including keys.
func (t *templater) renderValue(value any, values parameters) (_ any, err error) {
	switch value := value.(type) {
	case string:
		return t.renderText(value, values)
	case []any:
		out := make([]any, len(value))
		for i, item := range value {
			if out[i], err = t.renderValue(item, values); err != nil {
				return nil, err
			}
		}
		return out, nil
	case map[string]any:
		out := make(map[string]any, len(value))
		for _, key := range slices.Sorted(maps.Keys(value)) {
			name, err := t.renderText(key, values)
			if err == nil {
				out[name], err = t.renderValue(value[key], values)
			}
			if err != nil {
				return nil, err
			}
		}
		return out, nil
	}
	return value, nil
}

var placeholder = regexp.MustCompile(`(?s)\{\{.*?\}\}`)

func (t *templater) renderText(text string, values parameters) (_ string, err error) {
	if !strings.Contains(text, "{{") {
		return text, nil
	}
	if t.base == nil {
		return placeholder.ReplaceAllStringFunc(text, func(found string) string {
			if value, ok := values[strings.TrimSpace(found[2:len(found)-2])].(string); ok {
				return value
			}
			return found
		}), nil
	}
	parsed := t.parsed[text]
	if parsed == nil {
		if parsed, err = t.base.New(fmt.Sprint(len(t.parsed))).Parse(text); err != nil {
			return "", withoutPosition(err)
		}
		t.parsed[text] = parsed
	}
	var out strings.Builder
	if err := parsed.Execute(&out, values); err != nil {
		return "", withoutPosition(err)
	}
	return out.String(), nil
}

// errorPosition matches the start of a template's error, which locates it in a string without a name.
var errorPosition = regexp.MustCompile(`^template: [\d:]+ (executing "\d+" )?`)

func withoutPosition(err error) error {
	return fmt.Errorf("template: %s", errorPosition.ReplaceAllString(err.Error(), ""))
}

// overlay returns base with the fields of over that are not empty. It modifies neither.
func overlay(base, over map[string]any) map[string]any {
	out := map[string]any{}
	maps.Copy(out, base)
	for key, value := range over {
		switch value := value.(type) {
		case map[string]any:
			if both := overlay(tree.MapAt(out, key), value); len(both) > 0 {
				out[key] = both
			}
		case []any:
			if len(value) > 0 {
				out[key] = value
			}
		default:
			if value != nil && value != "" && value != false {
				out[key] = value
			}
		}
	}
	return out
}

// functions returns the template functions of Argo CD. The time, random names and the order of
// keys are fixed, so that two expansions are equal.
func functions() template.FuncMap {
	out := sprig.TxtFuncMap()
	for _, name := range []string{"env", "expandenv", "getHostByName"} {
		delete(out, name)
	}
	for _, name := range []string{"randAlphaNum", "randAlpha", "randAscii", "randNumeric"} {
		out[name] = func(n int) string { return strings.Repeat("1", max(0, n)) }
	}
	maps.Copy(out, template.FuncMap{
		"now":       func() time.Time { return time.Unix(0, 0).UTC() },
		"randInt":   func(low, _ int) int { return low },
		"uuidv4":    func() string { return "00000000-0000-4000-8000-000000000000" },
		"shuffle":   func(text string) string { return text },
		"keys":      tree.SortedKeys,
		"values":    tree.ValuesByKey,
		"normalize": normalizeName,
		"slugify":   slugify,
		"toYaml": func(value any) (string, error) {
			text, err := yaml.Marshal(value)
			return strings.TrimSuffix(string(text), "\n"), err
		},
		"fromYaml":      fromYAML[map[string]any],
		"fromYamlArray": fromYAML[[]any],
	})
	return out
}

func fromYAML[T any](text string) (out T, err error) {
	err = yaml.Unmarshal([]byte(text), &out)
	return out, err
}

var (
	notInName = regexp.MustCompile(`[^-a-z0-9.]`)
	notInSlug = regexp.MustCompile(`[^a-z0-9_]+`)
)

// normalizeName turns a text into a DNS subdomain name.
func normalizeName(text string) string {
	const maxLength = 253
	text = notInName.ReplaceAllString(strings.ToLower(text), "-")
	return strings.Trim(text[:min(len(text), maxLength)], "-.")
}

// slugify takes an optional maximum length, an optional flag that selects cutting between words, and
// a text. Unlike Argo CD, it does not transliterate letters outside ASCII.
func slugify(args ...any) string {
	text, length, betweenWords := "", 50, true
	for _, arg := range args {
		switch arg := arg.(type) {
		case string:
			text = arg
		case int:
			length = arg
		case bool:
			betweenWords = arg
		}
	}
	text = strings.Trim(notInSlug.ReplaceAllString(normalizeName(text), "-"), "-")
	if length <= 0 || len(text) <= length {
		return text
	}
	if end := strings.LastIndex(text[:length+1], "-"); betweenWords && end > 0 {
		length = end
	}
	return strings.Trim(text[:length], "-")
}
