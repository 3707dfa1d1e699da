package appset

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest/repofs"
)

func testInputs(t *testing.T) Inputs {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"apps/cart/eu/config.json": `{"team": {"name": "red"}, "size": 3}`,
		"apps/cart/us/config.json": `[{"team": {"name": "blue"}}, {"team": {"name": "green"}}]`,
		"apps/Till_2/x":            "", "apps/old/x": "", "apps/.hidden/x": "",
	} {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		} else if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	fs, err := repofs.New(dir, dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fs.Close)
	repositories := map[string]*Repository{"here": NewRepository(fs, ".")}
	return Inputs{
		Clusters:       []Cluster{{Name: "EU_1", Server: "https://eu", Labels: map[string]string{"env": "prod"}}},
		OpenRepository: func(url string) *Repository { return repositories[url] },
	}
}

func parse(t testing.TB, text string) (out map[string]any) {
	if err := yaml.Unmarshal([]byte(text), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

var expansions = map[string]struct {
	// name is the template of the Applications' names. It is a Go template if it contains "{{ .".
	generators, name string
	want             []string
	failures         []Reason
}{
	"list": {`[list: {elements: [{a: p, values: {b: q}}], elementsYaml: "[{a: r}]"}]`, "{{a}}-{{ values.b }}",
		[]string{"p-q", "r-{{ values.b }}"}, nil},
	"number without goTemplate": {`[list: {elements: [{a: 1}]}]`, "{{a}}", nil, []Reason{Invalid}},
	"functions": {`[list: {elements: [{a: {b: Big_Shop now}}]}]`, `{{ .a.b | normalize }}/{{ .a.b | slugify 10 }}/{{ toYaml .a | upper }}`,
		[]string{"big-shop-now/big-shop/B: BIG_SHOP NOW"}, nil},
	"no environment": {`[list: {elements: [{a: b}]}]`, `{{ .a | env }}`, nil, []Reason{Invalid}},
	"missing key":    {`[list: {elements: [{a: p}, {b: q}]}]`, `{{ .a }}`, []string{"p"}, []Reason{Invalid}},
	"repeated name":  {`[list: {elements: [{a: p}, {a: q}]}]`, `web`, []string{"web"}, []Reason{Invalid}},
	"directories": {`[git: {repoURL: here, directories: [{path: apps/old, exclude: true}, {path: apps/*}]}]`,
		"{{path}} {{path[0]}} {{path.basenameNormalized}}", []string{"apps/Till_2 apps till-2", "apps/cart apps cart"}, nil},
	"files": {`[git: {repoURL: here, files: [path: apps/*.json], values: {v: "{{path.filename}}"}}]`,
		"{{team.name}} {{path.basename}} {{values.v}}", []string{"red eu config.json", "blue us config.json", "green us config.json"}, nil},
	"prefix": {`[git: {repoURL: here, pathParamPrefix: p, files: [path: "**/eu/*"]}]`,
		"{{ .size }} {{ index .p.path.segments 1 }} {{ .p.path.path }}", []string{"3 cart apps/cart/eu"}, nil},
	"other repository": {`[git: {repoURL: there, files: [path: x]}, list: {elements: [a: p]}]`, "{{a}}",
		[]string{"p"}, []Reason{NeedsRepository}},
	"all clusters":                {`[clusters: {}]`, "{{nameNormalized}}", []string{"eu-1", "in-cluster"}, nil},
	"labels of the local cluster": {`[clusters: {}]`, "{{ .metadata.labels.env }}", []string{"prod"}, []Reason{NeedsClusters}},
	"selected clusters": {`[clusters: {selector: {matchLabels: {env: prod}}, values: {v: "{{server}}"}}]`, "{{values.v}}",
		[]string{"https://eu"}, nil},
	"no cluster": {`[clusters: {selector: {matchLabels: {env: dev}}}]`, "{{name}}", nil, []Reason{NeedsClusters}},
	"flat list":  {`[clusters: {flatList: true}]`, "{{ .clusters | len }}", []string{"2"}, nil},
	"selector": {`[{list: {elements: [a: {b: p}, a: {b: q}]}, selector: {matchExpressions: [{key: a.b, operator: NotIn, values: [p]}]}}]`,
		"{{ .a.b }}", []string{"q"}, nil},
	"dependent matrix": {`[matrix: {generators: [git: {repoURL: here, directories: [path: apps/c*]},
		git: {repoURL: here, pathParamPrefix: f, files: [path: "{{ .path.path }}/eu/*"], values: {v: "{{ .size }}"}}]}]`,
		"{{ .path.basename }}-{{ .team.name }}-{{ .values.v }}", []string{"cart-red-3"}, nil},
	"matrix conflict": {`[matrix: {generators: [list: {elements: [a: p]}, list: {elements: [a: q]}]}]`, "{{a}}", nil, []Reason{Invalid}},
	"first of a matrix wins": {`[matrix: {generators: [list: {elements: [a: p]}, list: {elements: [a: q]}]}]`, "{{ .a }}",
		[]string{"p"}, nil},
	"merge": {`[merge: {mergeKeys: [name], generators: [clusters: {values: {v: small}},
		list: {elements: [{name: EU_1, values.v: large}, {name: us, values.v: large}]}]}]`, "{{name}} {{values.v}}",
		[]string{"EU_1 large", "in-cluster small"}, nil},
	"merge on a nested key": {`[merge: {mergeKeys: [values.env], generators: [list: {elements: [values: {env: a}, values: {env: b}]},
		list: {elements: [values: {env: b}]}]}]`, "{{ .values.env }}", nil, []Reason{Invalid}},
	"merge on a flat key with a dot": {`[merge: {mergeKeys: [values.env], generators: [list: {elements: [values: {env: a}, values: {env: b}]},
		list: {elements: [values: {env: b}]}]}]`, "{{values.env}}", []string{"a", "b"}, nil},
	"merge with an unknown override": {`[merge: {mergeKeys: [a], generators: [list: {elements: [a: p]}, pullRequest: {}]}]`, "{{a}}",
		nil, []Reason{NeedsNetwork}},
	"template of a generator": {`[list: {elements: [a: p], template: {metadata: {name: "own-{{a}}"}}},
		list: {elements: [a: q], template: {metadata: {name: ""}}}]`, "{{a}}", []string{"own-p", "q"}, nil},
}

func specOf(t testing.TB, generators, name string) map[string]any {
	return parse(t, fmt.Sprintf("{goTemplate: %t, goTemplateOptions: [missingkey=error], generators: %s, template: {metadata: {name: %q}}}",
		strings.Contains(name, "{{ ."), strings.Join(strings.Fields(generators), " "), name))
}

func TestGenerators(t *testing.T) {
	e, in := NewExpander(t.Context()), testInputs(t)
	defer e.Close()
	for name, c := range expansions {
		t.Run(name, func(t *testing.T) {
			r, err := e.Expand(specOf(t, c.generators, c.name), in)
			var names []string
			for _, app := range r.Applications {
				names = append(names, (&unstructured.Unstructured{Object: parse(t, string(app.JSON))}).GetName())
			}
			sameReason := func(f Failure, want Reason) bool { return f.Reason == want }
			if err != nil || !slices.Equal(names, c.want) || !slices.EqualFunc(r.Failures, c.failures, sameReason) {
				t.Errorf("got %q, %+v, %v; want %q, %v", names, r.Failures, err, c.want, c.failures)
			}
		})
	}
}

func TestTemplatePatch(t *testing.T) {
	e := NewExpander(t.Context())
	defer e.Close()
	r, err := e.Expand(parse(t, `
goTemplate: true
generators: [list: {elements: [{size: 3}]}]
template: {metadata: {name: web}, spec: {kept: 1, removed: 1, list: [1]}}
templatePatch: "spec: {removed: null, list: [{{ .size }}]}"`), Inputs{})
	if err != nil || len(r.Applications) != 1 || !strings.Contains(string(r.Applications[0].JSON), `"spec":{"kept":1,"list":[3]}`) {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestLimits(t *testing.T) {
	e := NewExpander(t.Context())
	defer e.Close()
	list := "list: {elements: [" + strings.Repeat("{}, ", 200) + "]}"
	r, err := e.Expand(specOf(t, "[matrix: {generators: ["+list+", "+list+"]}]", "web"), Inputs{})
	if err != nil || len(r.Failures) != 1 || !strings.Contains(r.Failures[0].Detail, "limit") {
		t.Errorf("a matrix of 40,000 sets gives %+v, %v", r.Failures, err)
	}
	_, err = e.Expand(specOf(t, "[list: {elements: [a: p]}]", "{{ .a | repeat 70000000 }}"), Inputs{})
	if err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("a template with 70 MB of output gives %v", err)
	}
}

// FuzzExpand leaves out Go templates, which need the sandbox's limits.
func FuzzExpand(f *testing.F) {
	for _, c := range expansions {
		text, _ := json.Marshal(specOf(f, c.generators, c.name))
		f.Add(text)
	}
	f.Fuzz(func(_ *testing.T, text []byte) {
		if s := (spec{}); json.Unmarshal(text, &s) == nil && !s.GoTemplate {
			_, _ = expand(job{Spec: text})
		}
	})
}
