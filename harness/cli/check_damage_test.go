package cli_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

// bystander keeps a check from failing only because no workload is left.
var bystander = strings.ReplaceAll(safeRollout, "pay", "bystander")

const (
	analysedRollout = `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: pay
spec:
  replicas: 4
  selector: {matchLabels: {app: pay}}
  template: {metadata: {labels: {app: pay}}, spec: {containers: [{name: app, image: x}]}}
  strategy:
    canary:
      steps:
      - analysis: {templates: [{templateName: errors}]}
`
	invalidCondition = `apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata:
  name: errors
spec:
  metrics:
  - name: errors
    successCondition: result[0] <
    provider:
      prometheus: {address: "http://prometheus:9090", query: vector(1)}
`
	blockingBudget = `apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pay
  namespace: shop
spec:
  maxUnavailable: 0
  selector: {matchLabels: {app: pay}}
`
	harmfulPatch = `patches:
- target: {kind: Rollout}
  patch: |
    - op: add
      path: /spec/strategy/canary/steps/-
      value: {setWeight: 100}
`
	fluxSource = `apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: shop
spec:
  url: https://git.example.com/shop.git
`
	kustomizationHeader = "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n"
	lastStep            = "canary:\n  last: 100\n"
)

func manifestOf(apiVersion, kind, spec string) string {
	return fmt.Sprintf("apiVersion: %s\nkind: %s\nmetadata:\n  name: pay\nspec:\n%s", apiVersion, kind, indented(spec, 2))
}

func applicationSpec(source string) string {
	return "project: default\ndestination: {namespace: shop}\nsource:\n  repoURL: https://git.example.com/shop.git\n" + indented(source, 2)
}

// withPayChart adds a chart that is unsafe with the values lastStep.
func withPayChart(files map[string]string) map[string]string {
	files["chart/Chart.yaml"], files["chart/values.yaml"] = chartFile("pay"), "canary:\n  last: 5\nreplicas: 8\n"
	files["chart/templates/pay.yaml"] = strings.NewReplacer("setWeight: 100", "setWeight: {{ .Values.canary.last }}",
		"replicas: 8", "replicas: {{ .Values.replicas }}").Replace(unsafeRollout)
	return files
}

// withPayBase adds a base that is unsafe with harmfulPatch.
func withPayBase(files map[string]string) map[string]string {
	files["base/kustomization.yaml"], files["base/pay.yaml"] = kustomizationHeader+"resources:\n- pay.yaml\n", safeRollout
	return files
}

// repositoriesWithErrors has a repository for each reader. Its error depends on all of its files.
var repositoriesWithErrors = map[string]map[string]string{
	"plain":     {"app/pay.yaml": unsafeRollout},
	"analysis":  {"app/pay.yaml": analysedRollout, "app/analysis.yaml": invalidCondition},
	"budget":    {"app/pay.yaml": safeRollout, "app/budget.yaml": blockingBudget},
	"Kustomize": withPayBase(map[string]string{"prod/kustomization.yaml": kustomizationHeader + "resources:\n- ../base\n" + harmfulPatch}),
	"Helm":      withPayChart(map[string]string{"chart/values-prod.yaml": lastStep}),
	"Application": withPayChart(map[string]string{"values/pay.yaml": lastStep, "apps/pay.yaml": manifestOf("argoproj.io/v1alpha1",
		"Application", applicationSpec("path: chart\nhelm:\n  valueFiles: [../values/pay.yaml]\n"))}),
	"ApplicationSet": withPayBase(map[string]string{"apps/pay.yaml": manifestOf("argoproj.io/v1alpha1", "ApplicationSet",
		"goTemplate: true\ngenerators:\n- list: {elements: [{weight: '100'}]}\ntemplate:\n  metadata: {name: pay}\n  spec:\n"+
			indented(applicationSpec("path: base\nkustomize:\n"+
				indented(strings.Replace(harmfulPatch, "{setWeight: 100}", "\n        setWeight: {{.weight}}", 1), 2)), 4))}),
	"Flux Kustomization": withPayBase(map[string]string{"cluster/pay.yaml": manifestOf("kustomize.toolkit.fluxcd.io/v1", "Kustomization",
		"sourceRef: {kind: GitRepository, name: shop}\npath: base\n"+harmfulPatch), "cluster/source.yaml": fluxSource}),
	"HelmRelease": withPayChart(map[string]string{"cluster/source.yaml": fluxSource,
		"cluster/values.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: pay\ndata:\n  values.yaml: |\n" + indented(lastStep, 4),
		"cluster/pay.yaml": manifestOf("helm.toolkit.fluxcd.io/v2", "HelmRelease",
			"chart:\n  spec: {chart: chart, sourceRef: {kind: GitRepository, name: shop}}\nvaluesFrom:\n- {kind: ConfigMap, name: pay}\n")}),
}

var (
	kindLine     = regexp.MustCompile(`(?m)^kind: \w+`)
	helmAction   = regexp.MustCompile(`\{\{ .*? \}\}`)
	topLevelKeys = regexp.MustCompile(`(?m)^(apiVersion|kind|metadata|spec):`)
)

// A damage returns a damaged text, or the same text if it does not apply. mustFail is false if the
// result may be deliberate, so that the check only has to name the file.
type damage func(r *rand.Rand, name, text string) (damaged string, mustFail bool)

var damages = map[string]damage{
	"tab": func(r *rand.Rand, _, text string) (string, bool) {
		lines := strings.SplitAfter(text, "\n")
		i := r.IntN(len(lines) - 1)
		lines[i] = "\t" + strings.TrimLeft(lines[i], " ")
		return strings.Join(lines, ""), true
	},
	"truncation": func(r *rand.Rand, _, text string) (string, bool) {
		cut := text[:r.IntN(len(text))]
		var content map[string]any
		// A valid document that still has its spec or values looks like an edit.
		if yaml.Unmarshal([]byte(helmAction.ReplaceAllString(cut, "1")), &content) == nil && (content["spec"] != nil || content["data"] != nil || !kindLine.MatchString(text) ||
			content["resources"] != nil) {
			return text, false
		}
		return cut, false
	},
	"wrong kind": func(r *rand.Rand, _, text string) (string, bool) {
		return kindLine.ReplaceAllStringFunc(text, func(line string) string {
			at := len("kind: ") + r.IntN(len(line)-len("kind: "))
			return line[:at] + line[at+1:]
		}), true
	},
	"kind in lower case": func(_ *rand.Rand, _, text string) (string, bool) {
		return kindLine.ReplaceAllStringFunc(text, strings.ToLower), true
	},
	"key in upper case": func(r *rand.Rand, name, text string) (string, bool) {
		keys := topLevelKeys.FindAllString(text, -1)
		if base := path.Base(name); len(keys) == 0 || base == "kustomization.yaml" || base == "Chart.yaml" { // their tools ignore case
			return text, false
		}
		key := keys[r.IntN(len(keys))]
		return strings.Replace(text, key, strings.ToUpper(key[:1])+key[1:], 1), true
	},
	"empty file": func(*rand.Rand, string, string) (string, bool) { return "", false },
	"oversize": func(_ *rand.Rand, _, text string) (string, bool) {
		return text + "# " + strings.Repeat("x", 9<<20) + "\n", true
	},
}

// TestDamageNeverMakesACheckGreener damages one file at a time. The report must name that file, unless
// it still has all errors.
func TestDamageNeverMakesACheckGreener(t *testing.T) {
	for reader, files := range repositoriesWithErrors {
		t.Run(reader, func(t *testing.T) {
			if reader != "plain" && reader != "Kustomize" {
				tier.Long.SkipUnlessEnabled(t)
			}
			t.Chdir(t.TempDir())
			if err := writeTree(".", files); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile("bystander.yaml", []byte(bystander), 0o644); err != nil {
				t.Fatal(err)
			}
			code, intact := checkReport(t)
			if code != exit.CodeFail || len(intact.Coverage.Unrendered) > 0 {
				t.Fatalf("the intact repository gives exit code %d and %+v", code, intact.Coverage.Unrendered)
			}
			r := rand.New(rand.NewPCG(damageSeed(), uint64(len(reader))))
			for _, name := range slices.Sorted(maps.Keys(files)) {
				for _, kind := range slices.Sorted(maps.Keys(damages)) {
					if damaged, mustFail := damages[kind](r, name, files[name]); damaged != files[name] {
						t.Run(name+"/"+kind, func(t *testing.T) {
							tier.SkipUnlessSampled(t)
							checkDamaged(t, intact, name, damaged, mustFail)
						})
					}
				}
				if err := os.WriteFile(name, []byte(files[name]), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// damageSeed follows RAPID_SEED, like the other property tests.
func damageSeed() (seed uint64) {
	if _, err := fmt.Sscan(os.Getenv("RAPID_SEED"), &seed); err == nil && seed == 0 {
		return rand.Uint64()
	}
	return seed
}

func checkDamaged(t *testing.T, intact findings.Report, name, damaged string, mustFail bool) {
	if err := os.WriteFile(name, []byte(damaged), 0o644); err != nil {
		t.Fatal(err)
	}
	code, r := checkReport(t)
	isLost := func(before findings.Finding) bool {
		return !slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return f.Rule == before.Rule })
	}
	if !slices.ContainsFunc(intact.Findings, isLost) {
		return
	}
	// The account lists every file, so it does not count as naming one.
	named, _ := json.Marshal([]any{r.Findings, r.Coverage.Unrendered, r.Warnings})
	isNamed := strings.Contains(string(named), name) || strings.Contains(string(named), " "+path.Base(name))
	if !isNamed || mustFail && code != exit.CodeFail {
		t.Errorf("exit code %d for\n%.600s\n%s", code, damaged, named)
	}
}

func checkReport(t *testing.T, args ...string) (code int, r findings.Report) {
	t.Helper()
	code, stdout, stderr := inProcess(t, append([]string{"check", ".", "-o", "json"}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &r); err != nil {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	return code, r
}
