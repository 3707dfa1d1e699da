package moves_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

func TestEveryMoveIsCompletelyDefined(t *testing.T) {
	t.Parallel()
	pattern := regexp.MustCompile(moves.Shared.Pattern())
	for _, d := range moves.Table {
		if d.Help == "" || d.Perform == nil {
			t.Errorf("%s needs help and a Perform function", d.Name)
		}
		if d.IsMappingOnly() {
			continue
		}
		written := cmp.Or(d.Example, d.Name) + " at once"
		m, err := moves.Shared.Parse(written)
		if err != nil || m.Definition() != d || m.String() != written || !pattern.MatchString(written) {
			t.Errorf("%q: parsed as %q, error %v, matches the schema: %t", written, m, err, pattern.MatchString(written))
		}
	}
}

func TestInvalidScriptsAreRejected(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"[apply]":                              `apply: missing or invalid argument; write it like "apply ../after"`,
		"[scale 2000%]":                        "2000% is out of range",
		"[update, create]":                     "script[1]: create: the Deployment already exists",
		"[partition 1]":                        "a Deployment does not support this move",
		"[{patch: {}}]":                        "specify at least one field",
		"[{patch: {replicas: 3}}]":             `unknown field "replicas"`,
		"[{patch: {kind: Service, spec: {}}}]": "specify both kind and metadata.name",

		"[conflicts on replicaets, update]":                                            `unknown resource "replicaets", did you mean "replicasets"`,
		"[crash after get pods 1, update]":                                             `unknown verb "get"`,
		"[error at update pods 0, update]":                                             "expected a whole number from 1",
		"[lost response at update pods, update]":                                       `write it like "lost response at update replicasets 2"`,
		"[latency 200, update]":                                                        `"200" is not a valid delay`,
		"[lagging watch on pods for 2m, update]":                                       "a duration up to 1m",
		"[update, conflicts]":                                                          "script[1]: conflicts: the fault would end with the script",
		"[hold after create pods 1, update]":                                           "two moves must follow",
		"[hold after create pods 1, update, hold after create pods 1, update, update]": "holds cannot overlap",

		"[conflict at create pods 1, update]":        "a create has no resourceVersion",
		"[errors, clear faults, update]":             "would end the fault before it acts",
		"[hold after create pods 1, errors, update]": "the next move must lead to the write",

		"[scale 1000%]":                       "6000 replicas is out of range",
		"[apply -]":                           "standard input is not supported",
		"[{patch: {spec: 3}}]":                "spec: expected a mapping",
		"[{patch: {spec: {replicas: 9999}}}]": "a whole number from 0 to 5000",
		"[{patch: {spec: {replicas: two}}}]":  "a whole number from 0 to 5000",

		"[{patch: {apiVersion: v1, kind: Node, metadata: {name: a}, spec: {}}}]":   `cannot change the kind "Node"`,
		"[{patch: {kind: Secret, metadata: {name: a}, data: {}}}]":                 `cannot change the kind "Secret"`,
		"[{patch: {kind: AnalysisTemplate, metadata: {name: a}, spec: {}}}]":       `cannot change the kind "AnalysisTemplate"`,
		"[{patch: {kind: Service, metadata: {name: a}, spec: {}}}]":                "has no Service a; expected one of Deployment web",
		"[{patch: {spec: {strategy: {canary: {steps: [{plugin: {name: a}}]}}}}}]":  "steps[0].plugin: a patch cannot configure plugins",
		"[{patch: {spec: {strategy: {canary: {trafficRouting: {plugins: {}}}}}}}]": "plugins: a patch cannot configure plugins",
	} {
		var script moves.Script
		err := yaml.Unmarshal([]byte(text), &script)
		if err == nil {
			_, err = script.LoadManifests(recording.Workload{}, nil)
		}
		if err = cmp.Or(err, script.Check(recording.KindDeployment), script.CheckReplicas([]int{600}),
			script.CheckPatchTargets(manifestOf(t, "a", ""), nil)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", text, err, want)
		}
	}
}

func TestPatchesAreStoredWithoutCredentials(t *testing.T) {
	t.Parallel()
	for field, kept := range map[string]bool{
		"env: [{name: A, value: hunter2}]":                                      false,
		"args: [hunter2]":                                                       false,
		"lifecycle: {preStop: {exec: {command: [hunter2]}}}":                    false,
		"readinessProbe: {httpGet: {httpHeaders: [{name: A, value: hunter2}]}}": false,
		"image: hunter2":                                                        true,
	} {
		var first, second moves.Move
		if err := yaml.Unmarshal([]byte("{patch: {spec: {template: {spec: {containers: [{"+field+"}]}}}}}"), &first); err != nil {
			t.Fatal(err)
		}
		stored, _ := json.Marshal(first)
		err := json.Unmarshal(stored, &second)
		if again, _ := json.Marshal(second); err != nil || string(again) != string(stored) || strings.Contains(string(stored), "hunter2") != kept {
			t.Errorf("%s: stored as %s, then as %s, error %v", field, stored, again, err)
		}
	}
}

func manifestOf(t *testing.T, image, fields string) *userobjects.Set {
	t.Helper()
	o := &unstructured.Unstructured{}
	text := `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {` + fields + ` selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web, reckon.dev/version: v1}}, spec: {containers: [{name: app, image: ` + image + `}]}}}}`
	if err := yaml.Unmarshal([]byte(text), o); err != nil {
		t.Fatal(err)
	}
	return &userobjects.Set{Objects: []*unstructured.Unstructured{o}}
}

// perform installs a Deployment with 4 replicas and image a, and makes the moves.
func perform(t *testing.T, text string, funcs interceptor.Funcs) (*appsv1.Deployment, error) {
	t.Helper()
	var script moves.Script
	if err := yaml.Unmarshal([]byte(text), &script); err != nil {
		t.Fatal(err)
	}
	initial := manifestOf(t, "a", "replicas: 10, minReadySeconds: 5,")
	target := &moves.Target{
		Driver:   &driver.Driver{Client: fake.NewClientBuilder().WithInterceptorFuncs(funcs).Build(), Namespace: "run"},
		Workload: recording.Workload{Kind: recording.KindDeployment, Name: "web"},
		Manifests: moves.Manifests{moves.InitialManifest: initial, "before": initial,
			"after": manifestOf(t, "b", "replicas: 10,"), "smaller": manifestOf(t, "b", "replicas: 2,")},
	}
	err := target.Install(t.Context(), script, func(st *driver.Driver) error {
		return manifestOf(t, "a", "replicas: 4, minReadySeconds: 5,").Create(t.Context(), st)
	})
	for _, m := range script {
		err = cmp.Or(err, target.Perform(t.Context(), m))
	}
	d := &appsv1.Deployment{}
	return d, cmp.Or(err, target.Driver.Client.Get(t.Context(), client.ObjectKey{Namespace: "run", Name: "web"}, d))
}

func TestMovesArePerformedFromTheObservedState(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{ // version, image, replicas, minReadySeconds, patches
		"[create]":                         `["v1","a",4,5,0]`,
		"[update, scale 60%]":              `["v2","a",3,5,2]`,
		"[apply after]":                    `["v2","b",4,0,1]`,
		"[apply smaller]":                  `["v2","b",2,0,1]`,
		"[apply after, apply before]":      `["v1","a",4,5,2]`,
		"[update, scale 9, apply again]":   `["v2","a",4,5,3]`,
		"[apply before]":                   `["v1","a",4,5,0]`,
		"[{patch: {spec: {replicas: 1}}}]": `["v1","a",1,5,1]`,
		"[update, {patch: {spec: {replicas: 1, template: {spec: {containers: [{name: app, image: c}]}}}}}]": `["v3","c",1,5,2]`,
	} {
		patches := 0
		d, err := perform(t, script, interceptor.Funcs{
			Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, _ ...client.PatchOption) error {
				patches++
				return c.Patch(ctx, o, p)
			}})
		if err != nil {
			t.Fatalf("%s: %v", script, err)
		}
		pods := d.Spec.Template
		got, _ := json.Marshal([]any{pods.Labels[recording.VersionLabel], pods.Spec.Containers[0].Image, d.Spec.Replicas,
			d.Spec.MinReadySeconds, patches})
		if string(got) != want {
			t.Errorf("%s: %s, want %s", script, got, want)
		}
	}
}

func TestARefusedApplyIsAnObservation(t *testing.T) {
	t.Parallel()
	_, err := perform(t, "[apply after]", interceptor.Funcs{
		Patch: func(context.Context, client.WithWatch, client.Object, client.Patch, ...client.PatchOption) error {
			return apierrors.NewInvalid(schema.GroupKind{Kind: "Deployment"}, "web", nil)
		}})
	if !errors.Is(err, driver.ErrNotReached) || !strings.Contains(err.Error(), "refused the change to Deployment web") {
		t.Errorf("error %v", err)
	}
}
