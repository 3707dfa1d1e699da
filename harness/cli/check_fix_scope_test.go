package cli_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// An environment is one release of sharedChart, or one overlay of a base.
type environment struct {
	name                           string
	replicas, port                 int
	hasService, hasDisk, hasBudget bool
}

const sharedTemplate = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: app
          image: web
          ports:
            - containerPort: {{ .Values.port }}
          {{- if .Values.disk }}
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
          {{- end }}
`

const (
	webClaim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: data}\n" +
		"spec: {accessModes: [ReadWriteOnce]}\n"
	webBudget = "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: web}\n" +
		"spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}\n"
	currentCluster = "versions: {kubernetes: v1.34}\n"
)

func serviceAt(port string) string {
	return "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n" +
		"spec:\n  selector: {app: web}\n  ports:\n  - port: " + port + "\n"
}

// sharedChart returns a chart with a values file for each environment, which leaves out what equals the default.
func sharedChart(all ...environment) map[string]string {
	optional := func(value, text string) string { return "{{- if .Values." + value + " }}\n" + text + "{{- end }}\n" }
	files := map[string]string{
		"chart/Chart.yaml":             "apiVersion: v2\nname: web\nversion: 1.0.0\n",
		"chart/values.yaml":            "replicas: 1\nport: 80\n",
		"chart/templates/app.yaml":     sharedTemplate,
		"chart/templates/service.yaml": optional("service", serviceAt("{{ .Values.port }}")),
		"chart/templates/claim.yaml":   optional("disk", webClaim),
		"chart/templates/budget.yaml":  optional("budget", webBudget),
	}
	for _, e := range all {
		text := fmt.Sprintf("port: %d\nservice: %t\ndisk: %t\nbudget: %t\n",
			e.port, e.hasService, e.hasDisk, e.hasBudget)
		if e.replicas > 1 {
			text += fmt.Sprintf("replicas: %d\n", e.replicas)
		}
		files["chart/values-"+e.name+".yaml"] = text
	}
	return files
}

func sharedBase(all ...environment) map[string]string {
	base, _, _ := strings.Cut(sharedTemplate, "          {{- if")
	base = strings.NewReplacer("{{ .Values.replicas }}", "1", "{{ .Values.port }}", "80").Replace(base)
	files := map[string]string{"base/kustomization.yaml": "resources: [app.yaml]\n", "base/app.yaml": base}
	for _, e := range all {
		const operation = "    - {op: add, path: /spec/%s, value: %v}\n"
		resources := []string{"../base"}
		patch := fmt.Sprintf(operation, "template/spec/containers/0/ports/0/containerPort", e.port)
		include := func(isWanted bool, name, text string) {
			if isWanted {
				resources, files[e.name+"/"+name] = append(resources, name), text
			}
		}
		include(e.hasService, "service.yaml", serviceAt(fmt.Sprint(e.port)))
		include(e.hasDisk, "claim.yaml", webClaim)
		include(e.hasBudget, "budget.yaml", webBudget)
		if e.hasDisk {
			patch += fmt.Sprintf(operation, "template/spec/volumes",
				"[{name: d, persistentVolumeClaim: {claimName: data}}]")
		}
		if e.replicas > 1 {
			patch += fmt.Sprintf(operation, "replicas", e.replicas)
		}
		files[e.name+"/kustomization.yaml"] = fmt.Sprintf(
			"namespace: %s\nresources: [%s]\npatches:\n- target: {kind: Deployment}\n  patch: |\n%s",
			e.name, strings.Join(resources, ", "), patch)
	}
	return files
}

// renderedByEnvironment returns the text of all objects of each release or overlay in the working directory.
func renderedByEnvironment(t *testing.T) map[string]string {
	t.Helper()
	source, err := render.Read(t.Context(), []string{"."}, render.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	out := map[string]string{}
	for _, o := range source.Objects.Objects() {
		whole, _ := o.Whole()
		text, _ := json.Marshal(whole.Object)
		out[o.DeployedAs] += string(text) + "\n"
	}
	return out
}

type sharingCase struct {
	environments []environment
	files        map[string]string
	// paths selects what is checked, and rule is the value of --rule or "".
	paths []string
	rule  findings.RuleID
}

func drawSharingCase(t *rapid.T) (c sharingCase) {
	for _, name := range []string{"prod", "staging", "dev"}[:rapid.IntRange(2, 3).Draw(t, "environments")] {
		c.environments = append(c.environments, environment{
			name: name, replicas: rapid.SampledFrom([]int{1, 3}).Draw(t, "replicas"),
			port: rapid.SampledFrom([]int{8080, 3000}).Draw(t, "port"), hasService: rapid.Bool().Draw(t, "service"),
			hasDisk: rapid.Bool().Draw(t, "disk"), hasBudget: rapid.Bool().Draw(t, "budget")})
	}
	c.files, c.paths = sharedBase(c.environments...), []string{"prod"}
	if rapid.Bool().Draw(t, "chart") {
		c.files, c.paths = sharedChart(c.environments...), []string{"chart", "--values", "chart/values-prod.yaml"}
	}
	if rapid.Bool().Draw(t, "everything") {
		c.paths = []string{"."}
	}
	c.files[".reckon.yaml"], c.files[".git/HEAD"] = currentCluster, ""
	rules := []findings.RuleID{"", "surge-volume", "drain", "readiness-probe", "shutdown-delay"}
	c.rule = rapid.SampledFrom(rules).Draw(t, "rule")
	return c
}

func TestFixLeavesOtherWorkloadsAsTheyAre(t *testing.T) {
	count, fixed := 16, 0
	if tier.Wide.Enabled() {
		count = 100
	}
	for seed := range count {
		c := rapid.Custom(drawSharingCase).Example(seed)
		t.Run(fmt.Sprint(seed), func(t *testing.T) { fixed += verifyScope(t, c) })
	}
	t.Logf("%d of %d repositories were changed", fixed, count)
	if fixed == 0 {
		t.Error("no fix was applied")
	}
}

// verifyScope returns 1 if --fix has changed the repository.
func verifyScope(t *testing.T, c sharingCase) (changed int) {
	enterTree(t, c.files)
	var r findings.Report
	if _, stdout, stderr := inProcess(t, "check", ".", "-o", "json"); json.Unmarshal([]byte(stdout), &r) != nil {
		t.Fatal(stdout, stderr)
	}
	before, args := renderedByEnvironment(t), slices.Concat([]string{"check", "--fix"}, c.paths)
	if c.rule != "" {
		args = append(args, "--rule", string(c.rule))
	}
	_, stdout, stderr := inProcess(t, args...)
	after := renderedByEnvironment(t)
	if len(before) != len(c.environments) || len(after) != len(before) {
		t.Fatalf("rendered %v, and then %v", before, after)
	}
	for name, now := range after {
		if now == before[name] {
			continue
		}
		changed = 1
		hasFinding := slices.ContainsFunc(slices.Concat(r.Findings, r.Advisories), func(f findings.Finding) bool {
			return f.DeployedAs == name && (f.Rule == c.rule || c.rule == "" && f.Severity != findings.SeverityInfo)
		})
		e, _ := lists.Find(c.environments, func(e environment) bool { return strings.Contains(name, e.name) })
		hasOwnPort := strings.Count(now, "tcpSocket") ==
			strings.Count(now, fmt.Sprintf(`"tcpSocket":{"port":%d}`, e.port))
		hasSameCopies := strings.Contains(now, fmt.Sprintf(`"replicas":%d`, e.replicas)) &&
			!strings.Contains(now, "strategy")
		if !hasFinding || !hasOwnPort || c.rule == "" && !hasSameCopies {
			t.Errorf("%s changed %s from\n%sto\n%s%s%s", args, name, before[name], now, stdout, stderr)
		}
	}
	return changed
}

// privateRelease deploys sharedChart twice, once with values that cannot be read.
const privateRelease = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: prod}
spec: {source: {repoURL: "https://example.com/shop", path: chart, helm: {valueFiles: [values-prod.yaml]}}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: private}
spec: {source: {repoURL: "https://example.com/shop", path: chart, helm: {valueFiles: ["https://example.com/a.yaml"]}}}
`

func TestFixNeedsADecisionOrANarrowerEdit(t *testing.T) {
	worker := environment{name: "worker", replicas: 1, port: 80, hasDisk: true}
	prod := environment{name: "prod", replicas: 9, port: 80}
	served := environment{name: "prod", replicas: 3, port: 8080, hasService: true}
	with := func(files map[string]string, more ...string) map[string]string {
		for pair := range slices.Chunk(more, 2) {
			files[pair[0]] += pair[1]
		}
		return files
	}
	plain := func(more string, replacements ...string) map[string]string {
		text := sharedBase()["base/app.yaml"] + "---\n" + serviceAt("80") + "---\n" + more
		return map[string]string{"app/all.yaml": strings.NewReplacer(replacements...).Replace(text)}
	}
	current := func(files map[string]string) map[string]string { return with(files, ".reckon.yaml", currentCluster) }
	const (
		disk = "      volumes: [{name: d, persistentVolumeClaim: {claimName: data}}]\n      containers:"
		flux = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: app}\n" +
			"spec: {path: ./app, sourceRef: {kind: GitRepository, name: flux-system}}\n"
		service   = "kind: Service\nmetadata: {name: web"
		namespace = "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop, labels: {istio-injection: enabled}}\n"
	)
	underFlux := with(plain(webClaim, "      containers:", disk), "flux.yaml", flux)
	autoscaled := with(sharedChart(prod, environment{name: "auto", replicas: 2, port: 80}),
		"chart/values-auto.yaml", "scaling: true\n",
		"chart/templates/hpa.yaml",
		"{{- if .Values.scaling }}\n"+strings.ReplaceAll(autoscalerYAML("web"), "namespace: shop", "")+"{{- end }}\n")
	for name, c := range map[string]struct {
		files map[string]string
		args  string
		// output is a part of the output, and has a part of the changed files. No file changes if that is empty.
		output, has string
	}{
		"Recreate": {files: sharedChart(worker, prod), output: "Edit of Deployment default/web: set spec.strategy to " +
			`{"type":"Recreate"} Reason: it changes how many pods run at once; --rule surge-volume applies`},
		"Recreate for one release": {files: sharedChart(worker, prod), args: "--rule surge-volume",
			has: "budget: false\nstrategy:\n  type: Recreate\n"},
		"a default for one release": {files: sharedChart(environment{name: "a", replicas: 1, port: 80, hasBudget: true},
			environment{name: "b", replicas: 1, port: 80}), args: "--rule drain", has: "budget: true\nreplicas: 2\n"},
		"Recreate for one overlay": {files: sharedBase(worker, prod), args: "--rule surge-volume",
			has: "path: /spec/strategy"},
		"replicas beside an autoscaler": {files: autoscaled, args: "--rule apply -v",
			output: "+ {{- if not .Values.scaling }}"},
		"second copy": {files: plain(webBudget, "kind: Deployment", "kind: StatefulSet"),
			output: "it changes how many pods run"},
		"single writer": {files: current(plain("", "replicas: 1",
			"strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}")),
			output: "this workload stops them all"},
		"restart with a disk": {files: current(plain(webClaim, "      containers:", disk)),
			output: "restarts pods that may keep data"},
		"database without a disk": {files: current(plain("", "80", "5432")), output: "pods that may keep data"},
		"second container": {files: current(plain("", "containerPort: 80\n",
			"containerPort: 80\n        - {name: cache}\n")),
			output: "other containers stop before the sleep ends", has: "tcpSocket"},
		"server-side apply": {files: underFlux, args: "--rule surge-volume",
			output: "rejects it; first run kubectl patch"},
		"server-side, fix 2": {files: underFlux, args: "--rule surge-volume=2", has: "maxUnavailable: 100%"},
		"unknown cluster":    {files: plain(""), output: "the version of Kubernetes is unknown", has: "tcpSocket"},
		"current cluster":    {files: current(plain("")), has: "sleep:\n                seconds: 5"},
		"old cluster": {files: with(plain(""), ".reckon.yaml", "versions: {kubernetes: 1.28.3-eks-1}"),
			args: "--rule shutdown-delay", has: "- sleep\n"},
		"unquoted version": {files: with(plain(""), ".reckon.yaml", "versions: {kubernetes: 1.30}"),
			output: ".reckon.yaml:1: versions.kubernetes: expected text, got the number 1.3: put it in quotes"},
		"the edit of a declined sleep": {files: with(plain(""), ".reckon.yaml", "versions: {kubernetes: v1.28}"),
			output: `{"command":["sleep","5"]}`, has: "tcpSocket"},
		"another port": {files: plain("", "  - port: 80\n", "  - {port: 443, targetPort: https}\n"),
			output: "the files do not show that this port is meant"},
		"another version": {files: plain("", "  selector: {app: web}\n  ports", "  selector: {app: old}\n  ports"),
			output: "the selector may be meant for pods that still run"},
		"a release that is not rendered": {files: with(sharedChart(served), "apps.yaml", privateRelease),
			output: "private also uses chart/templates/app.yaml, and is not rendered"},
		"outside of a condition": {files: current(sharedChart(served)),
			has: "seconds: 5\n          {{- if .Values.disk }}"},
		"port from a value": {files: sharedChart(served), has: "  port: {{ .Values.port }}\n          {{- if"},
		"downloaded file": {files: plain("", "apiVersion: apps",
			"# Source: https://example.com/v2/app.yaml\napiVersion: apps"),
			args: "--rule readiness-probe", output: "is a copy of another project's file"},
		"output of a chart": {files: plain("", "apiVersion: apps", "# Source: app/templates/app.yaml\napiVersion: apps"),
			output: "is the output of a Helm chart"},
		"GKE": {files: current(plain("", service,
			service+`, annotations: {cloud.google.com/neg: '{"exposed_ports": {"80": {}}}'}`)),
			has: "seconds: 40"},
		"local traffic policy": {files: current(plain("", "  ports:\n  - port",
			"  type: LoadBalancer\n  externalTrafficPolicy: Local\n  ports:\n  - port")),
			output: "must also outlast the load balancer's health check", has: "tcpSocket"},
		"injected by the namespace": {files: with(plain(namespace, "{name: web}", "{name: web, namespace: shop}"),
			".reckon.yaml", currentCluster+"assume: [{proxyDelay: 10s}]"),
			output: "it adds or worsens the warning stop", has: "tcpSocket"},
	} {
		t.Run(name, func(t *testing.T) {
			enterTree(t, c.files)
			_, stdout, stderr := inProcess(t, append([]string{"check", ".", "--fix"}, strings.Fields(c.args)...)...)
			after := filesBelow(t, ".")
			maps.DeleteFunc(after, func(name, text string) bool { return text == c.files[name] })
			changed := strings.Join(slices.Collect(maps.Values(after)), "")
			output := strings.Join(strings.Fields(stdout+stderr), " ")
			if !strings.Contains(output, c.output) || !strings.Contains(changed, c.has) || c.has == "" && changed != "" {
				t.Errorf("%s%s\nThe changed files:\n%s", stdout, stderr, changed)
			}
		})
	}
}

func TestFixRemovesWhatAKilledRunLeft(t *testing.T) {
	enterTree(t, map[string]string{"a.yaml": undrainableDeployment,
		"sub/.b.yaml.reckon-staged-42": "", ".a.yaml.2024": ""})
	for _, c := range []struct {
		flag      string
		isRemoved bool
	}{{"--diff", false}, {"--fix", true}} {
		inProcess(t, "check", ".", c.flag)
		_, stagedErr := os.Stat("sub/.b.yaml.reckon-staged-42")
		if _, err := os.Stat(".a.yaml.2024"); err != nil || (stagedErr != nil) != c.isRemoved {
			t.Errorf("after %s: %v, %v", c.flag, err, stagedErr)
		}
	}
}
