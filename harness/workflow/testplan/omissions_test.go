package testplan

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/scorecard"
)

// servedYAML is a Deployment with a Service and an Ingress, about which check has no warning.
const servedYAML = `---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        image: example.com/web:1
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {httpGet: {path: /ready, port: http}}
        lifecycle: {preStop: {sleep: {seconds: 5}}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: shop}
spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}
`

// served returns servedYAML with each pair of an old and a new text replaced.
func served(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(servedYAML) }

// withPodFields returns the pair that adds fields to the pod spec of servedYAML, one on each line.
func withPodFields(fields ...string) (old, replacement string) {
	return "      containers:", "      " + strings.Join(fields, "\n      ") + "\n      containers:"
}

// harmlessAnswers returns all that a scorecard says if no run shows harm. old is the older state, or "".
func harmlessAnswers(t *testing.T, old, now string, question scorecard.Question) string {
	q := inRepository(t, map[string]string{"app.yaml": now})
	q.Questions = []scorecard.Question{question}
	if old != "" {
		q.Against = t.TempDir()
		if err := os.WriteFile(q.Against+"/app.yaml", []byte(old), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	g := mustGenerate(t, q)
	card := Fill(g.Scorecard, harmlessRuns(t, g))
	out := card.Notes
	for _, row := range card.Rows {
		for _, r := range row.Results {
			out = append(out, fmt.Sprintf("%s: %s %q %q", row.Name, r.Answer, r.Caveats, r.Untested))
		}
	}
	for _, p := range card.Problems {
		out = append(out, fmt.Sprintf("%s/%s", p.Answer, p.Rule))
	}
	return strings.Join(out, "\n")
}

func TestAnswersNameWhatTheRunSuppliesOrLeavesOut(t *testing.T) {
	const account = "---\n{apiVersion: v1, kind: ServiceAccount, metadata: {name: reader, namespace: shop}}\n"
	needy := served(withPodFields("serviceAccountName: reader"))
	meshed := func(annotations string, podFields ...string) string {
		return strings.Replace(served(withPodFields(podFields...)), "{labels: {app: web}}",
			"{labels: {app: web, sidecar.istio.io/inject: 'true'}, annotations: {"+annotations+"}}", 1)
	}
	const drain = "proxy.istio.io/config: 'terminationDrainDuration: 300s'"
	const initContainer = "initContainers: [{name: wait, image: a"
	scaled := func(queue string) string {
		return servedYAML + "---\n{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, " +
			"metadata: {name: web, namespace: shop}, " +
			"spec: {scaleTargetRef: {name: web}, minReplicaCount: 2, maxReplicaCount: 4, " +
			"triggers: [{type: aws-sqs-queue, metadata: {" + queue + "}}]}}\n"
	}
	migration := func(app string) string {
		return servedYAML + "---\n{apiVersion: batch/v1, kind: Job, " +
			"metadata: {name: migrate, namespace: shop}, spec: {template: " +
			"{metadata: {labels: {app: " + app + "}}, " +
			"spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}\n"
	}
	for name, c := range map[string]struct{ faulty, repaired, want string }{
		"a ServiceAccount": {needy, needy + account, "the run supplied ServiceAccount reader"},
		"a ConfigMap": {served("name: app", "name: app\n        envFrom: [{configMapRef: {name: hours}}]"), servedYAML,
			"the run supplied ConfigMap hours"},
		"a Job": {migration("web"), migration("other"),
			"the pods of Job migrate did not run, although Service web"},
		"an init container": {served(withPodFields(initContainer + "}]")), servedYAML,
			"init container wait did not run"},
		"a sidecar": {meshed(""), servedYAML, "the sidecar istio-proxy was not injected"},
		"an init container before the proxy": {meshed("", initContainer+"}]"),
			meshed("", initContainer+", securityContext: {runAsUser: 1337}}]"),
			"init container wait starts before istio-proxy"},
		"a long drain": {meshed(drain), meshed(drain, "terminationGracePeriodSeconds: 330"),
			"terminationDrainDuration of 5m0s was not tested, and the grace period of 30s"},
		"a trigger": {scaled("queueURL: a"), servedYAML, "the triggers of ScaledObject web did not run"},
		"a trigger's variable": {scaled("queueURLFromEnv: A"), scaled("queueURL: a"),
			"queueURLFromEnv of ScaledObject web"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := harmlessAnswers(t, "", c.faulty, scorecard.QuestionUpdate); !strings.Contains(got, c.want) {
				t.Errorf("%q is missing from:\n%s", c.want, got)
			}
			got := harmlessAnswers(t, "", c.repaired, scorecard.QuestionUpdate)
			if strings.Contains(got, c.want) || c.repaired == servedYAML && got != "Deployment shop/web: safe [] []" {
				t.Errorf("without the fault:\n%s", got)
			}
		})
	}
}

func TestAnswersAboutAChange(t *testing.T) {
	const change, update = scorecard.QuestionChange, scorecard.QuestionUpdate
	const config = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: shop}, data: {a: b}}\n"
	missingKey := served("name: app",
		"name: app\n        env: [{name: A, valueFrom: {configMapKeyRef: {name: web, key: c}}}]")
	parked := served("replicas: 4", "replicas: 0")
	for name, c := range map[string]struct {
		old, now       string
		question       scorecard.Question
		want, unwanted string
	}{
		"a path": {servedYAML, served("path: /,", "path: /a,"), update,
			"port, host or path of Ingress web changed", "Service web"},
		"two ports": {servedYAML, served("8080", "9090"), change, "Deployment web and Service web changed",
			"Ingress"},
		"an image":      {servedYAML, served("web:1", "web:2"), change, ": safe", "port, host or path"},
		"a new finding": {servedYAML + config, missingKey + config, change, "/missing-config", "not tested"},
		"a new finding of another question": {servedYAML + config, missingKey + config, scorecard.QuestionDrain,
			"check reports a new problem for Deployment shop/web", "caution"},
		"an old finding": {missingKey + config, strings.Replace(missingKey, "web:1", "web:2", 1) + config, change,
			"", "missing-config"},
		"a new warning": {servedYAML, served("        lifecycle: {preStop: {sleep: {seconds: 5}}}\n", ""), change,
			"caution/shutdown-delay", "not tested"},
		"a Service's port": {servedYAML, served("{port: 80,", "{port: 81,"), change,
			"unsafe/route-backend", "not tested"},
		"a targetPort": {servedYAML, served("targetPort: 8080", "targetPort: 8000"), change,
			"caution/target-port", "not tested"},
		"a new reference": {servedYAML, served(withPodFields("serviceAccountName: reader")), change,
			"caution/new-reference", "not tested"},
		"a label and a selector": {servedYAML, served("{labels: {app: web}}", "{labels: {app: web, tier: a}}",
			"selector: {app: web}", "selector: {app: web, tier: a}"), change, "caution/old-pods", "not tested"},
		"no replicas": {parked, strings.Replace(parked, "web:1", "web:2", 1), change,
			"the API server checked the change", "tested"},
		"a scale to 0": {servedYAML, parked, change, "caution/workload-stopped", "the script"},
		"Recreate": {servedYAML, served("replicas: 4", "replicas: 4\n  strategy: {type: Recreate}"), change,
			"caution/workload-stopped", "the script"},
	} {
		t.Run(name, func(t *testing.T) {
			got := harmlessAnswers(t, c.old, c.now, c.question)
			if !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
				t.Errorf("want %q without %q, got:\n%s", c.want, c.unwanted, got)
			}
		})
	}
}

func TestABrokenReleaseMustNotOverloadTheOldPods(t *testing.T) {
	for maxUnavailable, want := range map[string]string{"75%": "overload=1.5", "25%": ""} {
		strategy := "replicas: 4\n  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: " + maxUnavailable + "}}"
		q := inRepository(t, map[string]string{"app.yaml": served("replicas: 4", strategy)})
		q.Questions = []scorecard.Question{scorecard.QuestionBrokenRelease}
		run := mustGenerate(t, q).Scorecard.Rows[0].Questions[0].Runs[0]
		if !strings.Contains(strings.Join(run.Args, " "), want) || (len(run.Premises) > 0) != (want != "") {
			t.Errorf("%s: got %q with the premises %v", maxUnavailable, run.Args, run.Premises)
		}
	}
}

func TestADeletedApplicationIsOneCaution(t *testing.T) {
	application := func(name string) string {
		return "{apiVersion: argoproj.io/v1alpha1, kind: Application, " +
			"metadata: {name: " + name + ", namespace: argocd, " +
			"finalizers: [resources-finalizer.argocd.argoproj.io]}, spec: {project: default, " +
			"source: {repoURL: 'https://git.example.com/shop.git', path: " + name + "}, " +
			"destination: {namespace: shop}, syncPolicy: {automated: {prune: true}}}}\n"
	}
	for name, deleted := range map[string][]string{
		"its manifests remain": {"apps/web.yaml"},
		"its manifests go too": {"apps/web.yaml", "web/app.yaml"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"apps/root.yaml": application("apps"), "apps/web.yaml": application("web"),
				"web/app.yaml": servedYAML}
			inRepository(t, files)
			before, err := os.Getwd()
			if err != nil {
				t.Fatal(err)
			}
			for _, file := range deleted {
				delete(files, file)
			}
			q := inRepository(t, files)
			q.Against = before
			card := Fill(mustGenerate(t, q).Scorecard, nil)
			if len(card.Problems) != 1 || card.Problems[0].Rule != "workload-stopped" ||
				card.Count(scorecard.Caution) != 1 || len(card.Rows) != 1 {
				t.Errorf("got %+v in %+v, want one caution", card.Problems, card.Rows)
			}
		})
	}
}
