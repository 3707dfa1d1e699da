package render

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
)

func TestParseWorkloadReference(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a#b?.yaml"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	in := func(name string) string { return filepath.Join(dir, name) }
	for text, want := range map[string]WorkloadReference{
		"web.yaml":            {Paths: []string{in("web.yaml")}},
		"-#shop/web":          {Paths: []string{"-"}, Name: "shop/web"},
		"a#b?.yaml":           {Paths: []string{in("a#b?.yaml")}},
		"a#b?.yaml#web":       {Paths: []string{in("a#b?.yaml")}, Name: "web"},
		".#shop/web@a b@c #2": {Paths: []string{dir}, Name: "shop/web", Source: "a b@c #2"},
		"chart?path=more&values=a%26b.yaml&values=envs/*.yaml&release=r&namespace=n#web": {
			Paths: []string{in("chart"), in("more")}, Name: "web",
			Options: Options{ValuesFiles: []string{in("a&b.yaml"), in("envs/*.yaml")}, ReleaseName: "r", Namespace: "n"}},
	} {
		got, err := ParseWorkloadReference(text, dir)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %#v, %v; want %#v", text, got, err, want)
		}
		if again, err := ParseWorkloadReference(got.String(), ""); err != nil || !reflect.DeepEqual(again, want) {
			t.Errorf("%s is printed as %s, which parses as %#v, %v", text, got, again, err)
		}
	}
	for text, want := range map[string]string{
		"chart?value=a.yaml": `unknown option "value", did you mean "values"`,
		"chart?values":       `invalid option "values"`,
		"chart?values=100%":  "%25 for %",
		"chart?repo=x":       "expected URL=DIR",
	} {
		if _, err := ParseWorkloadReference(text, dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", text, err, want)
		}
	}
}

func FuzzParseWorkloadReference(f *testing.F) {
	f.Add("chart?values=a.yaml&namespace=n#shop/web@prod")
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := ParseWorkloadReference(text, ""); err == nil && len(r.Paths) == 0 {
			t.Errorf("%q has no path", text)
		}
	})
}

func TestSelectWorkload(t *testing.T) {
	t.Parallel()
	var objects []manifest.Object
	for _, o := range [][3]string{{"Rollout", "web", "dev"}, {"Rollout", "web", "prod"}, {"Rollout", "pay", "prod"}, {"StatefulSet", "db", "prod"}} {
		one := manifest.Parse("all.yaml", []byte("{apiVersion: x/v1, kind: "+o[0]+", metadata: {name: "+o[1]+"}}")).Objects[0]
		one.DeployedAs = o[2]
		objects = append(objects, one)
	}
	for selector, want := range map[string]string{
		"#pay":            "Rollout pay prod",
		"#default/pay":    "Rollout pay prod",
		"#web@prod":       "Rollout web prod",
		"#@dev":           "Rollout web dev",
		"#StatefulSet:db": "StatefulSet db prod",
		"#web":            "repo has 2 Rollouts (web@dev, web@prod); select one, as in repo#web@dev",
		"#pay@dev":        "repo has no Rollout pay@dev",
		"#Deployment:web": "repo contains no Deployment",
	} {
		r, err := ParseWorkloadReference("repo"+selector, "")
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if o, err := r.Select(objects, "Rollout"); err != nil {
			got = err.Error()
		} else {
			got = o.String() + " " + o.DeployedAs
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", selector, got, want)
		}
	}
}
