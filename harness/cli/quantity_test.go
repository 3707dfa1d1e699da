package cli_test

import (
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

func TestExtremeQuantitiesAreRefused(t *testing.T) {
	t.Parallel()
	const meta = "metadata: {name: web, namespace: shop}\n"
	workload := func(header, spec, pod string) string {
		return header + "\n" + meta + "spec:\n  selector: {matchLabels: {app: web}}\n  " + spec +
			"\n  template: {metadata: {labels: {app: web}}, spec: {" + pod + "}}\n---\n"
	}
	const deployment, rollout = "apiVersion: apps/v1\nkind: Deployment",
		"apiVersion: argoproj.io/v1alpha1\nkind: Rollout"
	const plain, requests = "containers: [{name: web, image: web}]",
		"containers: [{name: web, image: web, resources: {requests: {cpu: X}}}]"
	beside := func(header, spec string) string {
		return workload(deployment, "replicas: 2",
			plain+", volumes: [{name: v, persistentVolumeClaim: {claimName: web}}]") +
			header + "\n" + meta + "spec: " + spec
	}
	for name, c := range map[string]struct{ text, commands string }{
		"a request": {workload(deployment, "replicas: 2", requests), "check FILE; plan deployment --deployment FILE"},
		"a sizeLimit": {workload(deployment, "replicas: 2", plain+", volumes: [{name: v, emptyDir: {sizeLimit: X}}]"),
			"check FILE"},
		"a Rollout": {workload(rollout, "strategy: {canary: {}}", requests),
			"check FILE; predict rollout --rollout FILE"},
		"an analysis": {workload(rollout, "strategy: {canary: {analysis: {templates: [{templateName: web}]}}}", plain) +
			"apiVersion: argoproj.io/v1alpha1\nkind: AnalysisTemplate\n" + meta +
			"spec: {metrics: [{name: m, provider: {job: {spec: {template: {spec: {" + requests + "}}}}}}]}", "check FILE"},
		"a quota": {beside("apiVersion: v1\nkind: ResourceQuota", "{hard: {cpu: X}}"), "check FILE"},
		"a claim": {beside("apiVersion: v1\nkind: PersistentVolumeClaim",
			"{accessModes: [ReadWriteMany], resources: {requests: {storage: X}}}"),
			"check FILE; plan deployment --deployment FILE"},
		"an autoscaler": {beside("apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler",
			"{scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 3, "+
				"metrics: [{type: Resource, resource: {name: cpu, target: {type: AverageValue, averageValue: X}}}]}"),
			"plan deployment --deployment FILE"},
		"a patch": {"", `plan deployment --set script=[{"patch":{"spec":{"template":{"spec":{"overhead":{"cpu":X}}}}}}]`},
		"a flag":  {"", "run deployments --on ci --image reckon --shards 1 --cpu X"},
	} {
		for _, value := range []string{"1e-999999999", "1e999999999"} {
			t.Run(name+" of "+value, func(t *testing.T) {
				t.Parallel()
				file := saveFile(t, filepath.Join(t.TempDir(), "app.yaml"),
					strings.ReplaceAll(c.text, ": X", ": '"+value+"'"))
				for command := range strings.SplitSeq(c.commands, "; ") {
					args := strings.Fields(strings.NewReplacer("FILE", file, ":X", `:"`+value+`"`, " X",
						" "+value).Replace(command))
					code, stdout, stderr := inProcess(t, args...)
					if code != exit.CodeFail && code != exit.CodeUsage || !strings.Contains(stdout+stderr, value) {
						t.Errorf("%s: exit code %d\n%s%s", command, code, stdout, stderr)
					}
				}
			})
		}
	}
}
