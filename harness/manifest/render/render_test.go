package render

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
)

// mergeFiles merges file sets. Later files replace earlier ones.
func mergeFiles(files map[string]string, more ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, some := range append([]map[string]string{files}, more...) {
		for name, text := range some {
			out[name] = text
		}
	}
	return out
}

// names returns the Rollouts with their locations.
func names(f *manifest.Set) []string {
	var out []string
	for _, ro := range f.Rollouts {
		out = append(out, ro.GetNamespace()+"/"+ro.GetName()+" "+ro.Location())
	}
	slices.Sort(out)
	return out
}

// broken returns the unrendered sources that fail a check, and notBroken the others.
func broken(s *Result) []string    { return unrendered(s, manifest.RiskBroken) }
func notBroken(s *Result) []string { return unrendered(s, manifest.RiskExternal, manifest.RiskNone) }

func unrendered(s *Result, risks ...manifest.Risk) []string {
	var out []string
	for _, u := range s.Objects.Unrendered {
		if slices.Contains(risks, u.Risk) {
			out = append(out, u.String())
		}
	}
	slices.Sort(out)
	return out
}

// service returns a chart that depends on the base chart.
func service(name, repository string) map[string]string {
	return map[string]string{
		name + "/Chart.yaml": "apiVersion: v2\nname: " + name +
			"\nversion: 1.0.0\ndependencies:\n- name: base\n  version: 3.x.x\n  repository: " + repository + "\n",
		name + "/values.yaml": "base:\n  replicas: 7\n",
	}
}

func TestWhatIsRendered(t *testing.T) {
	t.Parallel()
	vendored := map[string]string{}
	for name, text := range base {
		vendored["web/charts/"+name] = text
	}
	for name, c := range map[string]struct {
		files    map[string]string
		paths    []string
		options  Options
		want     []string
		problems []string
		unseen   []string
	}{
		"a chart with its own values": {files: base, want: []string{"default/base base/Chart.yaml:1"}},
		"a release and a namespace": {
			files: base, options: Options{ReleaseName: "cart", Namespace: "shop"}, want: []string{"shop/cart base/Chart.yaml:1"},
		},
		"manifests beside a chart": {
			files: mergeFiles(base, map[string]string{"x/till.yaml": plain("till")}),
			want:  []string{"default/base base/Chart.yaml:1", "default/till x/till.yaml:1"},
		},
		"several values files in order": {
			files:   mergeFiles(base, map[string]string{"a.yaml": "name: a\n", "b.yaml": "name: b\n"}),
			options: Options{ValuesFiles: []string{"a.yaml", "b.yaml"}}, want: []string{"default/b base/Chart.yaml:1"},
		},
		"a chart beside the one that needs it": {
			files: mergeFiles(base, service("web", "file://../base")), want: []string{"default/web web/Chart.yaml:1"},
		},
		"a chart below the one that needs it": {
			files: mergeFiles(vendored, service("web", "https://charts.example.com")), want: []string{"default/web web/Chart.yaml:1"},
		},
		"a missing dependency": {
			files:  mergeFiles(service("web", "https://charts.example.com"), map[string]string{"x.yaml": plain("till")}),
			want:   []string{"default/till x.yaml:1"},
			unseen: []string{"web/Chart.yaml:5: chart web: dependency base 3.x.x is not in charts/"},
		},
		"unused values files": {
			files: mergeFiles(base, map[string]string{"base/values-prod.yaml": "replicas: 9\n", "base/values-stage.yaml": "replicas: 1\n",
				"a.yaml": "{}\n"}),
			options: Options{ValuesFiles: []string{"a.yaml"}},
			want:    []string{"default/base base/Chart.yaml:1"},
			unseen:  []string{"base/Chart.yaml: the chart was not rendered with values-prod.yaml, values-stage.yaml"},
		},
		"a remote schema": {
			files: mergeFiles(base, map[string]string{"base/values.schema.json": `{"$ref": "https://schemas.example.invalid/x.json"}`}),
			want:  []string{"default/base base/Chart.yaml:1"},
		},
		"a template that needs a value": {
			files: mergeFiles(base,
				map[string]string{"base/templates/x.yaml": "a: 1\nb: {{ fail \"name is missing\" }}\n", "x.yaml": plain("till")}),
			want:   []string{"default/till x.yaml:1"},
			unseen: []string{"base/templates/x.yaml:2: chart base: name is missing"},
		},
		"a template that gives no YAML": {
			files:    mergeFiles(base, map[string]string{"base/templates/x.yaml": "kind: Deployment: c\n"}),
			want:     []string{"default/base base/Chart.yaml:1"},
			problems: []string{"base/templates/x.yaml: chart base: line 1 of the template's output: yaml: mapping values are not allowed in this context"},
		},
		"a chart that is none": {
			files:    map[string]string{"web/Chart.yaml": "name: web\n", "web/templates/r.yaml": plain("web"), "x.yaml": plain("till")},
			want:     []string{"default/till x.yaml:1"},
			problems: []string{"web/Chart.yaml: validation: chart.metadata.version is required"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.options.BaseDir = write(t, c.files)
			if c.paths == nil {
				c.paths = []string{"."}
			}
			s, err := Read(t.Context(), c.paths, c.options)
			if err != nil {
				t.Fatal(err)
			}
			if got := names(s.Objects); !slices.Equal(got, c.want) {
				t.Errorf("Rollouts %q, want %q", got, c.want)
			}
			if got := broken(s); !slices.Equal(got, c.problems) {
				t.Errorf("problems %q, want %q", got, c.problems)
			}
			if got := notBroken(s); !slices.Equal(got, c.unseen) {
				t.Errorf("unseen %q, want %q", got, c.unseen)
			}
		})
	}
}

func TestWildcardsMakeRenderings(t *testing.T) {
	t.Parallel()
	dir := write(t, mergeFiles(base, map[string]string{
		"all.yaml": "replicas: 4\n", "services/cart/values.yaml": "{}\n", "services/cart/prod.yaml": "name: cart-live\n",
		"services/till/values.yaml": "{}\n",
		"env/prod/cart.yaml":        "{}\n", "env/stage/cart.yaml": "{}\n", "env/prod/till.yaml": "{}\n", "env/prod/bare.yaml": "{}\n",
	}))
	for name, c := range map[string]struct {
		values []string
		want   []string
	}{
		"one a service": {
			[]string{"all.yaml", "services/*/values.yaml"},
			[]string{"default/cart services/cart/values.yaml:1", "default/till services/till/values.yaml:1"},
		},
		"files of one service together": {
			[]string{"services/*/values.yaml", "services/*/prod.yaml"},
			[]string{"default/cart-live services/cart/prod.yaml:1", "default/till services/till/values.yaml:1"},
		},
		"one an environment and service": {
			[]string{"services/{release}/values.yaml", "env/{namespace}/{release}.yaml"},
			[]string{"prod/bare env/prod/bare.yaml:1", "prod/cart env/prod/cart.yaml:1", "prod/till env/prod/till.yaml:1",
				"stage/cart env/stage/cart.yaml:1"},
		},
		"directories of any depth": {
			[]string{"env/**/cart.yaml"},
			[]string{"default/prod env/prod/cart.yaml:1", "default/stage env/stage/cart.yaml:1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, err := Read(t.Context(), []string{"base"}, Options{BaseDir: dir, ValuesFiles: c.values})
			if err != nil {
				t.Fatal(err)
			}
			if got := names(s.Objects); !slices.Equal(got, c.want) || len(s.Objects.Unrendered) > 0 {
				t.Errorf("Rollouts %q, want %q; problems %q", got, c.want, s.Objects.Unrendered)
			}
		})
	}
}

// Invalid arguments produce a one-line error.
func TestInvalidArguments(t *testing.T) {
	t.Parallel()
	dir := write(t, mergeFiles(base, service("web", "x"),
		map[string]string{"x.yaml": plain("till"), "bad.yaml": "a: [\n", "services/cart/values.yaml": "{}\n"}))
	if err := os.Mkdir(filepath.Join(dir, "empty"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		paths, values []string
		want          string
	}{
		"no such path":      {[]string{"gone"}, nil, "gone: no such file or directory"},
		"nothing to check":  {[]string{"empty"}, nil, "the manifests contain no Rollout"},
		"no such values":    {[]string{"base"}, []string{"gone.yaml"}, "values file gone.yaml: no such file or directory"},
		"no file that fits": {[]string{"base"}, []string{"services/*/gone.yaml"}, "values file services/*/gone.yaml: no file matches"},
		"no directory that fits": {[]string{"base"}, []string{"gone/*/values.yaml"},
			"values file gone/*/values.yaml: no such file or directory"},
		"values that are no YAML": {[]string{"base"}, []string{"bad.yaml"}, "values file bad.yaml: "},
		"values without a chart":  {[]string{"x.yaml"}, []string{"bad.yaml"}, "no Helm chart was found"},
		"values for which chart":  {[]string{"."}, []string{"services/*/values.yaml"}, "there are 2 (such as base and web); specify one"},
	} {
		_, err := Read(t.Context(), c.paths, Options{BaseDir: dir, ValuesFiles: c.values})
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}
