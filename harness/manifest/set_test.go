package manifest

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"unicode/utf16"

	"k8s.io/apimachinery/pkg/util/yaml"
)

const rollout = `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: cart, namespace: shop}
spec:
  selector: {matchLabels: {app: cart}}
  strategy: {canary: {steps: [{setWeight: 20}, {pause: {}}]}}
  template: {metadata: {labels: {app: cart}}, spec: {serviceAccountName: cart, containers: [{name: app, image: x}]}}
`

// named returns the test Rollout with another name.
func named(name string) string { return strings.ReplaceAll(rollout, "name: cart", "name: "+name) }

// asJSON returns the test Rollout as JSON.
func asJSON(name string) string {
	raw, err := yaml.ToJSON([]byte(named(name)))
	if err != nil {
		panic(err)
	}
	return string(raw)
}

// read writes files to a temporary directory and reads it.
func read(t *testing.T, texts map[string]string) (*Set, error) {
	t.Helper()
	return Read(write(t, texts), "drill")
}

func write(t testing.TB, texts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range texts {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func texts(remarks []Remark) []string {
	var out []string
	for _, r := range remarks {
		out = append(out, r.String())
	}
	return out
}

func TestDocumentsAreRead(t *testing.T) {
	t.Parallel()
	f, err := read(t, map[string]string{
		"b/cart.yaml": "# Source: cart\n---\n\n# a comment\n" + rollout +
			"---\napiVersion: v1\nkind: Service\nmetadata: {name: cart}\n--- # the end\n# nothing\n",
		"a.json":         `{"apiVersion":"v1","kind":"List","items":[{"apiVersion":"argoproj.io/v1alpha1","kind":"Rollout","metadata":{"name":"one","uid":"x"},"spec":{},"status":{"phase":"Healthy"}}]}`,
		"notes.txt":      "kind: Rollout",
		".git/hook.yaml": rollout,
	})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, o := range slices.Concat(f.Rollouts, f.Dependencies) {
		got = append(got, o.String()+" "+o.Location())
	}
	if want := []string{"Rollout drill/one a.json:1", "Rollout shop/cart b/cart.yaml:5",
		"Service drill/cart b/cart.yaml:13"}; !slices.Equal(got, want) {
		t.Errorf("read %q, want %q", got, want)
	}
	one := f.Rollouts[0]
	if _, status := one.Object["status"]; status || one.GetUID() != "" {
		t.Errorf("what a server adds is kept: %v", one.Object)
	}
	if len(f.Problems)+len(f.UnknownKindObjects)+len(f.UnneededObjects) > 0 || !strings.HasPrefix(f.Digest, "sha256:") {
		t.Errorf("%+v", f)
	}
}

func TestWhatIsNotLoadedIsListedWithItsLine(t *testing.T) {
	t.Parallel()
	f, err := read(t, map[string]string{
		"a.yaml": rollout + "---\nkind: Service\nmetadata: {name: x}\n---\na: b\n  c: d\n---\nreplicas: {{ .Values.replicas }}\n---\n- one\n",
		"b.yaml": rollout,
		"c.yaml": "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata: {name: orders}\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: token}\n---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: other}\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		list []Remark
		want []string
	}{
		{Remarks(f.Problems), []string{
			"a.yaml:9: not a Kubernetes object", "a.yaml:13: ", "a.yaml:15: this is a Helm template; render it first", "a.yaml:17: not a Kubernetes object",
			"b.yaml:1: Rollout shop/cart is skipped: it is already defined at a.yaml:1",
		}},
		{f.UnknownKindObjects, []string{"c.yaml:1: KafkaTopic orders"}},
		{f.UnneededObjects, []string{"c.yaml:5: Secret", "c.yaml:9: Deployment drill/other: skipped, because no Rollout refers to it"}},
	} {
		got := texts(c.list)
		for _, want := range c.want {
			if !slices.ContainsFunc(got, func(s string) bool { return strings.HasPrefix(s, want) }) {
				t.Errorf("%q is missing in %q", want, got)
			}
		}
		if len(got) != len(c.want) {
			t.Errorf("%d remarks: %q", len(got), got)
		}
	}
}

func TestWithoutARolloutThereIsNoFleet(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ text, want string }{
		"nothing":     {"", "the manifests contain no Rollout"},
		"other kinds": {"apiVersion: v1\nkind: Service\nmetadata: {name: x}\n", "the manifests contain no Rollout"},
		"no YAML":     {"a: [\n", "for example x.yaml:"},
		"a table":     {"NAMESPACE   NAME   DESIRED\nshop        cart   3\n", "add -o yaml"},
		"of Markdown": {"```yaml\n" + rollout + "```\n",
			"x.yaml:1: yaml: found character that cannot start any token; remove this Markdown code fence, which is not YAML"},
		"JSON's remark": {"// exported\n{\n  \"kind\": \"List\"\n}\n",
			"x.yaml:1: yaml: mapping values are not allowed in this context; a comment begins with #"},
		"a web page's": {"apiVersion:\u00a0v1\nkind: List\n",
			"x.yaml:1: yaml: mapping values are not allowed in this context; the line has a no-break space"},
		"an unquoted argument": {"apiVersion: argoproj.io/v1alpha1\nkind: AnalysisTemplate\nmetadata:\n  name: {{args.name}}\n",
			"x.yaml:4: yaml: a value that begins with {{ needs quotes"},
		"small letters": {strings.Replace(rollout, "Rollout", "rollout", 1), `unknown kind "rollout", did you mean "Rollout"?`},
	} {
		if _, err := read(t, map[string]string{"x.yaml": c.text}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

func TestTheDigestIsOfWhatIsLoaded(t *testing.T) {
	t.Parallel()
	digest := func(texts map[string]string) string {
		f, err := read(t, texts)
		if err != nil {
			t.Fatal(err)
		}
		return f.Digest
	}
	base := digest(map[string]string{"a.yaml": rollout})
	if got := digest(map[string]string{"a.yaml": rollout, "notes.yaml": "# nothing\n"}); got != base {
		t.Error("a file without an object changes the digest")
	}
	if got := digest(map[string]string{"a.yaml": strings.Replace(rollout, "20", "30", 1)}); got == base {
		t.Error("another weight has the same digest")
	}
}

func isNotJoined(p Problem) bool { return p.Kind != ProblemJoined }

// rollouts returns the names of a set's Rollouts, with "?" after those that cannot become healthy.
func rollouts(f *Set) string {
	var out []string
	for _, ro := range f.Rollouts {
		name := ro.GetName()
		if ro.UnhealthyReason != "" {
			name += "?"
		}
		out = append(out, name)
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func TestNoDocumentIsLost(t *testing.T) {
	t.Parallel()
	list := func(names ...string) string {
		out := "apiVersion: v1\nitems:\n"
		for _, name := range names {
			out += "- " + strings.ReplaceAll(strings.TrimSpace(named(name)), "\n", "\n  ") + "\n"
		}
		return out + "kind: List\nmetadata:\n  resourceVersion: \"\"\n"
	}
	utf16le := "\xff\xfe"
	for _, unit := range utf16.Encode([]rune(named("a") + "# ä\n---\n" + named("b"))) {
		utf16le += string([]byte{byte(unit), byte(unit >> 8)})
	}
	for name, c := range map[string]struct{ file, text, want string }{
		"YAML joined without a marker":   {"x.yaml", named("a") + named("b"), "a b"},
		"Lists joined without a marker":  {"x.yaml", list("a", "b") + list("c"), "a b c"},
		"JSON objects one after another": {"x.json", asJSON("a") + "\n" + asJSON("b"), "a b"},
		"JSON with comments behind it":   {"x.json", asJSON("a") + " # exported\n# by hand\n", "a"},
		"a JSON array":                   {"x.json", "[" + asJSON("a") + "," + asJSON("b") + "]", "a b"},
		"a server's own list": {"x.json", `{"apiVersion":"argoproj.io/v1alpha1","kind":"RolloutList","items":[` +
			strings.Replace(asJSON("a"), `"kind":"Rollout",`, "", 1) + `]}`, "a"},
		"a marker with the document":      {"x.yaml", named("a") + "--- " + asJSON("b") + "\n...\n" + named("c"), "a b c"},
		"old line ends":                   {"x.yaml", strings.ReplaceAll(named("a")+"---\n"+named("b"), "\n", "\r"), "a b"},
		"Windows' line ends and its mark": {"x.yaml", "\ufeff" + strings.ReplaceAll(named("a")+"---\n"+named("b"), "\n", "\r\n"), "a b"},
		"UTF-16":                          {"x.yaml", utf16le, "a b"},
		"emoji as programs escape them": {"x.json",
			strings.Replace(asJSON("a"), `"shop"`, `"shop","annotations":{"n":"\ud83d\ude80"}`, 1), "a"},
		"an anchor over a List's items": {"x.yaml",
			strings.Replace(strings.ReplaceAll(list("a", "b"), "{app: cart}", "*l"), "*l", "&l {app: cart}", 1), "a b"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, err := read(t, map[string]string{c.file: c.text})
			if err != nil {
				t.Fatal(err)
			}
			if got := rollouts(f); got != c.want || slices.ContainsFunc(f.Problems, isNotJoined) {
				t.Errorf("read %q, want %q; problems %v", got, c.want, f.Problems)
			}
		})
	}
}

// Parse keeps Rollouts whole, however their kind is quoted, and only the metadata of an Endpoints object.
func TestParseKeepsRolloutsWhole(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"kind: Rollout", "kind: Rollout # a canary", `"kind": "Rollout"`, "kind: 'Rollout'",
		"kind:   Rollout  ", "kind: &k Rollout", "kind: !!str Rollout", "kind: >-\n  Rollout"} {
		found := Parse("x", []byte(strings.Replace(rollout, "kind: Rollout", kind, 1)+
			"---\napiVersion: v1\nkind: Endpoints\nmetadata:\n  name: cart\nspec: {ports: []}\n"))
		if len(found.Objects) != 2 || found.Objects[0].Object["spec"] == nil || found.Objects[1].Object["spec"] != nil ||
			found.Objects[1].GetName() != "cart" {
			t.Errorf("%s: %v, problems %v", kind, found.Objects, found.Problems)
		}
	}
}

func TestInvalidRolloutsAreMarked(t *testing.T) {
	t.Parallel()
	change := func(from, to string) string { return strings.Replace(rollout, from, to, 1) }
	for name, c := range map[string]struct{ text, want string }{
		"a patch": {"apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: web}\nspec: {replicas: 30}\n",
			"neither spec.selector nor spec.workloadRef"},
		"a Helm template":    {change("name: cart", `name: "{{ .Release.Name }}-cart"`), "it is a Helm template; render it first"},
		"a list as a number": {change("spec:", "spec:\n  replicas: [1]"), "spec.replicas is a list, expected int32"},
		"a text as a number": {change("spec:", "spec:\n  replicas: three"), "spec.replicas is a string, expected int32"},
		"a number as a text": {change("setWeight: 20", `setWeight: "20"`), "setWeight is a string, expected int32"},
		"a missing Service":  {change("canary: {", "canary: {stableService: gone, "), "refers to Service shop/gone, which"},
		"a missing template": {change("canary: {", "canary: {analysis: {templates: [{templateName: t}]}, "),
			"refers to AnalysisTemplate shop/t, which"},
		"a status of another kind": {rollout + "status: {conditions: [{lastUpdateTime: 2024/03/01 09:30}], replicas: many}\n", ""},
		"an agent's own braces":    {change("labels: {app: cart}", `labels: {app: cart}, annotations: {a: "{{ with secret .Data }}"}`), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, err := read(t, map[string]string{"x.yaml": c.text})
			if err != nil {
				t.Fatal(err)
			}
			if got := f.Rollouts[0].UnhealthyReason; !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("doubt %q, want %q", got, c.want)
			}
		})
	}
}

func TestAPatchDoesNotTakeThePlaceOfItsRollout(t *testing.T) {
	t.Parallel()
	f, err := read(t, map[string]string{
		"a/patch.yaml": "apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: cart, namespace: shop}\nspec: {replicas: 30}\n",
		"base.yaml":    rollout,
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := texts(Remarks(f.Problems)); rollouts(f) != "cart" || len(got) != 1 ||
		!strings.HasPrefix(got[0], "a/patch.yaml:1: Rollout shop/cart is skipped: it has neither") {
		t.Errorf("read %q, problems %q", rollouts(f), got)
	}
}

func TestAVirtualServiceOfAnotherNamespaceIsFound(t *testing.T) {
	t.Parallel()
	routed := strings.Replace(rollout, "canary: {", "canary: {trafficRouting: {istio: {virtualService: {name: edge.mesh}}}, ", 1)
	f, err := read(t, map[string]string{"x.yaml": routed +
		"---\napiVersion: networking.istio.io/v1\nkind: VirtualService\nmetadata: {name: edge, namespace: mesh}\n"})
	if err != nil {
		t.Fatal(err)
	}
	if doubt := f.Rollouts[0].UnhealthyReason; doubt != "" {
		t.Error(doubt)
	}
}

// Links are followed, and unreadable files are reported without hiding the others.
func TestOneBadFileDoesNotEndTheFleet(t *testing.T) {
	t.Parallel()
	dir := write(t, map[string]string{"fleet/a.yaml": named("a"), "elsewhere/b.yaml": named("b"),
		"latin.yaml": named("c"), ".git/HEAD": ""})
	for link, to := range map[string]string{
		"fleet/linked": "../elsewhere", "fleet/round": "..", "fleet/again.yaml": "a.yaml", "fleet/broken.yaml": "gone",
		"fleet/nowhere": "gone",
	} {
		if err := os.Symlink(to, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(
		syscall.Mkfifo(filepath.Join(dir, "fleet/pipe.yaml"), 0o600),
		os.WriteFile(filepath.Join(dir, "fleet/latin.yaml"), []byte("# gr\xfc\xdfe\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	f, err := Read(filepath.Join(dir, "fleet"), "drill")
	if err != nil {
		t.Fatal(err)
	}
	if got := rollouts(f); got != "a b c" {
		t.Errorf("read %q", got)
	}
	want := []string{
		"broken.yaml: cannot be read: no such file or directory", "latin.yaml: the file is not UTF-8; save it in that encoding",
		"nowhere: cannot be read: no such file or directory", "pipe.yaml: cannot be read: not a regular file",
	}
	if got := texts(Remarks(f.Problems)); !slices.Equal(got, want) {
		t.Errorf("problems %q, want %q", got, want)
	}
}

func TestAFileIsAFleet(t *testing.T) {
	t.Parallel()
	dir := write(t, map[string]string{"export.txt": named("a"), "other.yaml": named("b")})
	f, err := Read(filepath.Join(dir, "export.txt"), "drill")
	if err != nil || rollouts(f) != "a" || f.Rollouts[0].Location() != "export.txt:1" {
		t.Errorf("%+v, %v", f, err)
	}
	for path, want := range map[string]string{"gone": "no such file or directory", "*.yaml": "so the path was used literally)"} {
		if _, err := Read(filepath.Join(dir, path), "drill"); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestAnUnrenderedDirectorySaysHowToRenderIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"a chart": {
			map[string]string{"Chart.yaml": "apiVersion: v2\nname: x\n", "values.yaml": "a: b\n",
				"templates/r.yaml": "kind: {{ .Values.a }}\n"},
			"skipped documents: 1, for example Chart.yaml: this is a Helm chart; render it first with helm template (documents skipped: 3)",
		},
		"a chart behind other files": {map[string]string{".ci.yml": "a: b\n", "x/Chart.yaml": "name: x\n"},
			"skipped documents: 2, for example x/Chart.yaml: this is a Helm chart"},
		"a kustomization": {map[string]string{"kustomization.yaml": "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources: [../base]\n"},
			"kustomize build"},
		"a kustomization of few words": {map[string]string{"kustomization.yaml": "resources: [../base]\n"}, "kustomize build"},
	} {
		if _, err := read(t, c.files); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A chart's files produce one problem together, and a broken manifest beside them produces its own.
func TestAChartBesideManifests(t *testing.T) {
	t.Parallel()
	f, err := read(t, map[string]string{
		"a.yaml": named("a"), "web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n", "web/values-prod.yaml": "a: b\n",
		"web/templates/plain.yaml": named("b"), "web/charts/db/Chart.yaml": "name: db\n", "web/rendered/c.yaml": "a: [\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	got := texts(Remarks(f.Problems))
	if rollouts(f) != "a b" || len(got) != 2 || !strings.HasPrefix(got[0], "web/rendered/c.yaml:") ||
		!strings.HasPrefix(got[1], "web/Chart.yaml: this is a Helm chart") {
		t.Errorf("read %q, problems %q", rollouts(f), got)
	}
}

// The cost of reading a List grows linearly with its length.
func TestListParsingIsLinear(t *testing.T) {
	cost := func(rollouts int) float64 {
		text := "apiVersion: v1\nitems:\n"
		for i := range rollouts {
			text += "- " + strings.ReplaceAll(strings.TrimSpace(named(fmt.Sprint("r", i))), "\n", "\n  ") + "\n"
		}
		dir := write(t, map[string]string{"x.yaml": text + "kind: List\n"})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f, err := Read(dir, "drill")
		runtime.ReadMemStats(&after)
		if err != nil || len(f.Rollouts) != rollouts {
			t.Fatalf("%d Rollouts, %v", len(f.Rollouts), err)
		}
		return float64(after.TotalAlloc - before.TotalAlloc)
	}
	if few, many := cost(100), cost(400); many > 6*few {
		t.Errorf("%.0f MB for 100 Rollouts, %.0f MB for 400", few/1e6, many/1e6)
	}
}

func TestAutoscalersAreFoundByWhatTheyScaleAndWhereTheyStand(t *testing.T) {
	t.Parallel()
	hpa := func(most int) string {
		return rollout + fmt.Sprintf("---\napiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: any, namespace: shop}\nspec: {maxReplicas: %d, scaleTargetRef: {kind: Rollout, name: cart}}\n", most)
	}
	f, err := read(t, map[string]string{
		"prod/cart.yaml": hpa(360), "stage/cart.yaml": hpa(1),
		"pay.yaml": named("pay") +
			"---\napiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {name: pay, namespace: shop}\nspec: {scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: pay}}\n",
		"late.yaml": named("late") +
			"---\napiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {name: late, namespace: shop}\nspec: {scaleTargetRef: {name: late}}\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, ro := range slices.Concat(f.Rollouts, f.DuplicateRollouts) {
		if s := f.AutoscalerFor(ro); s != nil {
			got[ro.File] = fmt.Sprintf("%d to %d by %s", s.MinReplicas, s.MaxReplicas, s.MaxField)
		}
	}
	want := map[string]string{"prod/cart.yaml": "1 to 360 by spec.maxReplicas", "stage/cart.yaml": "1 to 1 by spec.maxReplicas",
		"pay.yaml": "0 to 100 by spec.maxReplicaCount"}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
