package plan_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

const webDeployment = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: web}]}}}}
---
`

// planScaledObject plans a script on a Deployment whose ScaledObject has one trigger.
func planScaledObject(t *testing.T, script, trigger string) (plan.Cell, *userobjects.Set) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "web.yaml")
	text := webDeployment +
		`{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: {name: web}, spec: {scaleTargetRef: {name: web}, triggers: [` + trigger + `]}}`
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	d, err := drills.Find("deployment")
	if err != nil {
		t.Fatal(err)
	}
	script = strings.ReplaceAll(script, "FILE", file)
	p, err := plan.New(d, plan.Overrides{ParamAssignments: []string{"deployment=" + file, "script=" + script}}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(p.Cells[0].Params), "hunter2") {
		t.Errorf("the parameters hold a credential: %s", p.Cells[0].Params)
	}
	_, params, err := p.Cells[0].LoadScenario()
	if err != nil {
		t.Fatal(err)
	}
	return p.Cells[0], params.(userobjects.Holder).UserObjects()
}

func TestOnlyALoadMoveNeedsKEDA(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]bool{"[update]": false, "[apply FILE]": false, "[load 0]": true, "[apply FILE, load 0]": true} {
		cell, set := planScaledObject(t, script, `{type: redis, metadata: {password: hunter2}}`)
		if cell.Versions[scenario.KEDA] != "" != want || cell.Versions[scenario.Prometheus] != "" != want ||
			set.ScaledObject() != nil != want || want && cell.SharesCluster {
			t.Errorf("%s: got the components %v and a shared cluster %t, want KEDA %t", script, cell.Versions, cell.SharesCluster, want)
		}
	}
}

func TestTriggersKeepOnlyTheirThresholds(t *testing.T) {
	t.Parallel()
	const query = `"query":"reckon_trigger_value{trigger=\"0\"}","serverAddress":"RUN-PROMETHEUS"`
	for name, c := range map[string]struct{ trigger, want string }{
		"prometheus": {`{type: prometheus, name: rps, metricType: Value, authenticationRef: {name: hunter2}, metadata: {
  serverAddress: "http://a:hunter2@prometheus", query: hunter2, threshold: "0.5", activationThreshold: "2", customHeaders: k=hunter2}}`,
			`{"metadata":{"activationThreshold":"2",` + query +
				`,"threshold":"0.5"},"metricType":"Value","name":"rps","type":"prometheus"}`},
		"another scaler": {`{type: kafka, metadata: {bootstrapServers: hunter2, lagThreshold: "50", activationLagThreshold: "3"}}`,
			`{"metadata":{"activationThreshold":"3",` + query + `,"threshold":"50"},"type":"prometheus"}`},
		"a default threshold": {`{type: aws-sqs-queue, metadata: {queueURL: hunter2}}`,
			`{"metadata":{` + query + `,"threshold":"5"},"type":"prometheus"}`},
		"no threshold": {`{type: external, metadata: {value: hunter2}}`,
			`{"metadata":{` + query + `,"threshold":"1"},"type":"prometheus"}`},
		"cpu": {`{type: cpu, metricType: Utilization, metadata: {value: "60"}}`,
			`{"metadata":{"value":"60"},"metricType":"Utilization","type":"cpu"}`},
		"cron": {`{type: cron, metadata: {desiredReplicas: "9"}}`,
			`{"metadata":{"query":"vector(0)","serverAddress":"RUN-PROMETHEUS","threshold":"1"},"type":"prometheus"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, set := planScaledObject(t, "[load 0]", c.trigger)
			if got, _ := json.Marshal(userobjects.Get(set.ScaledObject(), "spec.triggers[0]")); string(got) != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestALoadMoveRefusesAnInvalidAutoscaler(t *testing.T) {
	t.Parallel()
	const target = "metadata: {name: web}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, "
	hpa := func(spec string) string {
		return "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, " + target + "maxReplicas: 4, " + spec + "}}"
	}
	external := func(kind, value string) string {
		return hpa("metrics: [{type: " + kind + ", external: {metric: {name: q}, target: {type: Value, value: " + value + "}}}]")
	}
	keda := func(triggers string) string {
		return "{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, " + target + "triggers: " + triggers + "}}"
	}
	for _, c := range []struct{ autoscaler, want string }{
		{external("External", "1"), "<nil>"},
		{hpa("minReplicas: 1"), "<nil>"},
		{external("external", "1"), `spec.metrics[0].type is "external"`},
		{external("Pods", "1"), "has the type Pods, but no field pods"},
		{external("External", "0"), "spec.metrics[0].external.target: expected"},
		{external("External", "ten"), "HorizontalPodAutoscaler web: a field has an invalid value"},
		{hpa("behavior: {scaleUp: {policies: []}}"), "spec.behavior.scaleUp.policies is empty"},
		{keda("[{type: redis}]"), "<nil>"},
		{keda("[]"), "expected a list of at least one trigger"},
		{keda("{type: redis}"), "expected a list of at least one trigger"},
		{keda(`[{type: redis, metadata: {listLength: "0"}}]`), "spec.triggers[0] has the threshold 0"},
		{keda(`[{type: redis, metadata: {listLength: NaN}}]`), "spec.triggers[0] has the threshold NaN"},
	} {
		file := filepath.Join(t.TempDir(), "web.yaml")
		if err := os.WriteFile(file, []byte(webDeployment+c.autoscaler), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := plan.New(drills.ForScenario("deployment"), plan.Overrides{ParamAssignments: []string{"deployment=" + file, "script=[load 200]"}}, rolloutvalidation.Validator)
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.autoscaler, got, c.want)
		}
	}
}
