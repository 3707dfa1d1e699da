package check_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/check"
)

func reportText(t *testing.T, r *findings.Report) string {
	t.Helper()
	var out strings.Builder
	if err := report.WriteCheckText(&out, r, 0, report.TextOptions{Width: 1000}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

const remoteChart = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: logs, namespace: argocd}
spec:
  destination: {server: "https://kubernetes.default.svc", namespace: logs}
  source: {repoURL: "https://charts.example.com", chart: logs, targetRevision: 1.0.0}
`

func TestAReportIsAboutTheChange(t *testing.T) {
	t.Parallel()
	const probe = "readinessProbe: {tcpSocket: {port: 80}}, "
	container := probe + "envFrom: [{secretRef: {name: db}}], env: [{name: A, value: hunter2}], " +
		"resources: {limits: {memory: 1Gi}}, "
	before := fileTree{
		"api.yaml":  strings.Replace(podsOf("Deployment", "api", container), "image: x", "image: 'team/api:1.2'", 1),
		"port.yaml": serviceFor("api", "app: api", "80"), "logs.yaml": remoteChart, "ci.yaml": "steps: [a]",
		"db.yaml":  "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData: {PASSWORD: hunter2}\n",
		"old.yaml": podsOf("Deployment", "old", "colour: red, "), "vendor/a.yaml": configMap("a", "k: v"),
		".reckon.yaml": "exclude: [vendor]", "t.yaml.j2": "a: 1",
	}
	for name, c := range map[string]struct{ file, old, new, want string }{
		"nothing":   {"api.yaml", "", "", "changed: no manifest, chart or values file\n"},
		"a comment": {"api.yaml", "kind:", "# x\nkind:", "changed: api.yaml; the rendered objects stay the same\n"},
		"an image": {"api.yaml", "1.2", "1.3",
			"changed: Deployment default/api: image api:1.2 → 1.3 (replaces the pods)\nUse -v"},
		"replicas": {"api.yaml", "replicas: 3", "replicas: 4",
			"changed: Deployment default/api: replicas 3 → 4\nUse -v"},
		"a limit": {"api.yaml", "1Gi", "2Gi", "changed: Deployment default/api: memory limit 1Gi → 2Gi (replaces"},
		"the same limit": {"api.yaml", "1Gi", "1024Mi",
			"changed: Deployment default/api: memory limit 1Gi → 1024Mi\n"},
		"a placeholder": {"api.yaml", "limits: {", "limits: {cpu: '${CPU}', ",
			"changed: Deployment default/api: cpu limit added (replaces the pods)\n"},
		"a variable": {"api.yaml", "hunter2", "hunter3",
			"changed: Deployment default/api: variable A (replaces the pods)\n"},
		"a Secret": {"db.yaml", "hunter2", "hunter3",
			"changed: Secret db: key PASSWORD; used by Deployment default/api\n"},
		"a port": {"port.yaml", "port: 80", "port: 81",
			"changed: Service default/api: port 80 → 81; used by Deployment default/api\n"},
		"a probe": {"api.yaml", probe, "",
			"changed: Deployment default/api: readiness probe removed (replaces the pods)\n\nwarning  readiness-probe"},
		"a new name": {"old.yaml", "name: old", "name: new",
			"removed: Deployment default/old\nadded: Deployment default/new\n"},
		"a remote chart": {"logs.yaml", "1.0.0", "1.1.0",
			"changed: Application argocd/logs: version 1.0.0 → 1.1.0\nnot checked: the chart is in another"},
		"an image with a password": {"api.yaml", "team/api", "bob:hunter2@example.com/api",
			"changed: Deployment default/api: image (replaces"},
		"a template": {"t.yaml.j2", "1", "2", "changed, but not checked: t.yaml.j2 ("},
		"outside traffic": {"port.yaml", "ports:", "type: LoadBalancer, ports:", "changed: Service default/api: " +
			"type unset → LoadBalancer; used by Deployment default/api\n\nwarning  shutdown-delay"},
		"an unused file":   {"ci.yaml", "[a]", "[b]", "changed, but not checked: ci.yaml ("},
		"an excluded file": {"vendor/a.yaml", "k: v", "k: w", "changed, but not checked: vendor/a.yaml ("},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			after := before.with(fileTree{c.file: strings.Replace(before[c.file], c.old, c.new, 1)})
			got := reportText(t, checkChange(t, before, after))
			if !strings.HasPrefix(got, c.want) || !strings.Contains(got, "more note") {
				t.Errorf("got\n%swant it to start with\n%s", got, c.want)
			}
			mentionsChart := strings.Contains(got, "another repository") || strings.Contains(got, "source not checked")
			if strings.Contains(got, "hunter") || mentionsChart != (c.file == "logs.yaml") {
				t.Errorf("the report has a secret, or is wrong about the remote chart:\n%s", got)
			}
		})
	}
}

func TestAChangeThatCannotBeReadIsStillDescribed(t *testing.T) {
	t.Parallel()
	before := fileTree{
		"api.yaml": podsOf("Deployment", "api", ""),
		"logs/Chart.yaml": "apiVersion: v2\nname: logs\nversion: 1.0.0\n" +
			"dependencies: [{name: sink, version: 2.0.0, repository: 'https://charts.example.com'}]",
		"logs/values.yaml": "sink: {image: {tag: v1}, token: hunter2}",
		"db.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData:\n  A: ENC[a1]\n  B: ENC[b1]\n" +
			"sops:\n  mac: ENC[m1]\n",
		"all.yaml": "apiVersion: ENC[v2]\nkind: ENC[k2]\nmetadata:\n  name: ENC[n2]\nsops:\n  mac: ENC[m2]\n",
	}
	const unknown = "; the effect on the objects is unknown\n"
	for _, c := range []struct{ file, old, new, want string }{
		{"logs/Chart.yaml", "2.0.0", "2.1.0", "changed: logs/Chart.yaml (chart sink 2.0.0 → 2.1.0)" + unknown},
		{"logs/values.yaml", "v1", "v2", "changed: logs/values.yaml (value sink.image.tag v1 → v2)" + unknown},
		{"logs/values.yaml", "hunter2", "hunter3", "changed: logs/values.yaml (value sink)" + unknown},
		{"db.yaml", "1]", "3]", "changed: Secret db: encrypted values\n"},
		{"all.yaml", "2]", "3]", "changed, but not checked: all.yaml ("},
	} {
		after := before.with(fileTree{c.file: strings.ReplaceAll(before[c.file], c.old, c.new)})
		if got := reportText(t, checkChange(t, before, after)); !strings.HasPrefix(got, c.want) {
			t.Errorf("got\n%swant it to start with\n%s", got, c.want)
		}
	}
}

func TestAChangeNamesItsEnvironment(t *testing.T) {
	t.Parallel()
	api := podsOf("Deployment", "api", "")
	larger := strings.Replace(api, "replicas: 3", "replicas: 9", 1)
	before := fileTree{"dev/api.yaml": api, "prod/api.yaml": larger}
	for want, after := range map[string]fileTree{
		"changed: Deployment default/api (prod/api.yaml): replicas 9 → 3\n": {"dev/api.yaml": api,
			"prod/api.yaml": api},
		"removed: Deployment default/api (prod/api.yaml)\nadded: Deployment default/api (test/api.yaml)\n": {
			"dev/api.yaml": api, "test/api.yaml": api},
		"changed: live/api.yaml, prod/api.yaml; the rendered objects stay the same\n": {
			"dev/api.yaml": api, "live/api.yaml": larger},
	} {
		if got := reportText(t, checkChange(t, before, after)); !strings.HasPrefix(got, want) {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	}
}

func TestRoutineWarningsAreMinorUnlessMuchIsAtStake(t *testing.T) {
	t.Parallel()
	internal := podsOf("Deployment", "api", "") + serviceFor("api", "app: api", "80")
	public := internal + ingressTo("api", "nginx")
	balanced := strings.Replace(internal, "ports:", "type: LoadBalancer, ports:", 1)
	single := func(image string) string {
		return strings.NewReplacer("replicas: 3", "replicas: 1", "image: x", "image: '"+image+"'").Replace(public)
	}
	mesh := func(gateway string) string {
		return internal + blockObject("networking.istio.io/v1", "VirtualService", "api",
			"gateways: ["+gateway+"], hosts: [api], http: [{route: [{destination: {host: api}}]}]")
	}
	for name, c := range map[string]struct {
		files   fileTree
		isMinor bool
	}{
		"internal":            {fileTree{"a.yaml": internal}, true},
		"behind an Ingress":   {fileTree{"a.yaml": public}, false},
		"a load balancer":     {fileTree{"a.yaml": balanced}, false},
		"inside the mesh":     {fileTree{"a.yaml": mesh("mesh")}, true},
		"behind a gateway":    {fileTree{"a.yaml": mesh("edge")}, false},
		"a copied manifest":   {fileTree{"third_party/a.yaml": public}, true},
		"the team's image":    {fileTree{"a.yaml": single("acme/api:1")}, false},
		"a private registry":  {fileTree{"a.yaml": single("images.example.com/x/api:1")}, false},
		"a placeholder":       {fileTree{"a.yaml": single("api")}, false},
		"a public image":      {fileTree{"a.yaml": single("grafana/grafana:12")}, true},
		"a vendor's registry": {fileTree{"a.yaml": single("docker.example.com/kibana/kibana:9")}, true},
		"the team's registry": {fileTree{"a.yaml": single("docker.acme.example/shop/api:9")}, false},
		"an official image":   {fileTree{"a.yaml": single("redis:8")}, true},
		"several pods":        {fileTree{"a.yaml": strings.Replace(public, "image: x", "image: 'redis:8'", 1)}, false},
		"described in the settings": {
			fileTree{"a.yaml": internal, ".reckon.yaml": "assume: [{workloads: [api], startupTime: 5s}]"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := c.files.commit(t)
			remote := "[remote \"origin\"]\nurl = git@git.example.com:Acme-Corp/deploy.git\n"
			if err := os.WriteFile(filepath.Join(dir, ".git/config"), []byte(remote), 0o600); err != nil {
				t.Fatal(err)
			}
			got := reportText(t, checkRepository(t, dir, check.Request{}))
			isCounted := strings.HasPrefix(got, "minor warnings: 1 ") && !strings.Contains(got, "warning  ")
			isFull := strings.Contains(got, "warning  readiness-probe") &&
				strings.Contains(got, "warning  shutdown-delay")
			if isCounted != c.isMinor || isFull == c.isMinor || !strings.Contains(got, "0 errors, 2 warnings") {
				t.Errorf("got\n%s", got)
			}
			strict := checkRepository(t, dir, check.Request{FailOn: findings.SeverityWarning})
			if got := reportText(t, strict); len(strict.Failing()) != 2 || strings.Contains(got, "minor") {
				t.Errorf("with --fail-on warning, got\n%s", got)
			}
		})
	}
}
