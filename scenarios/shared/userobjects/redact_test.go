package userobjects

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/util/tree"
)

func TestThePreStopTimeSurvivesRedaction(t *testing.T) {
	t.Parallel()
	shell := fields{"exec": fields{"command": []any{"sh", "-c", "echo secret; sleep 7"}}}
	for name, tt := range map[string]struct {
		hook  any
		grace int64
		want  any
	}{
		"no hook":      {nil, 30, nil},
		"sleep action": {fields{"sleep": fields{"seconds": int64(5)}}, 30, "5s"},
		"shell sleep":  {shell, 30, "7s"},
		"short grace":  {shell, 3, "3s"},
		"script":       {fields{"exec": fields{"command": []any{"/drain", "secret"}}}, 30, "0s+"},
	} {
		workload := New("apps/v1", "Deployment", "shop", fields{"template": fields{"spec": fields{"terminationGracePeriodSeconds": tt.grace,
			"containers": []any{fields{"name": "app", "lifecycle": fields{"preStop": tt.hook}}}}}})
		patch := workload.DeepCopy().Object
		(&Set{}).redactLiterals(workload, nil)
		RedactLiterals(patch)
		RedactLiterals(patch) // a stored patch is decoded again
		for _, o := range []fields{workload.Object, patch} {
			if got := tree.Field(o, preStopPath...); got != tt.want || strings.Contains(encode(o), "secret") {
				t.Errorf("%s: %s is %v, want %v and no secret in %s", name, podstop.PreStopAnnotation, got, tt.want, encode(o))
			}
		}
	}
}

func TestCopiesOfAManifestAreDropped(t *testing.T) {
	t.Parallel()
	for name, isKept := range map[string]bool{"kapp.k14s.io/original": false, "kapp.k14s.io/original-diff": false,
		"kubectl.kubernetes.io/last-applied-configuration": false, "checksum/config": true} {
		annotations := "annotations: {" + name + ": hunter2}"
		s := collectFirst(t, strings.ReplaceAll(deployment("web", "", "", ""), "metadata: {", "metadata: {"+annotations+", ")+
			coreObject("Service", "web", "  "+annotations+"\nspec: {selector: {app: web}}"))
		patch := fields{"spec": fields{"template": fields{"metadata": fields{"annotations": fields{name: "hunter2"}}}}}
		RedactLiterals(patch)
		for _, stored := range []string{encode(s), encode(patch)} {
			if strings.Contains(stored, "hunter2") != isKept {
				t.Errorf("%s: want kept: %t in %s", name, isKept, stored)
			}
		}
	}
}
