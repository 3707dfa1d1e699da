package plan_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestPatchesOfRealImagesAreCheckedAtPlanning(t *testing.T) {
	t.Parallel()
	manifest, err := filepath.Abs("../../testdata/applications/as-written/closes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const drill = "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: d}\nspec:\n  scenarios:\n  - name: " +
		"deployment\n" +
		"    params: {deployment: %q, script: [update, {patch: {spec: {template: {spec: {containers: [%s]}}}}}]}\n"
	for container, isRefused := range map[string]bool{
		"{name: app, image: other}":                       true,
		"{name: app, env: [{name: A, value: secret}]}":    true,
		"{name: app, args: [secret]}":                     true,
		"{name: app, readinessProbe: {periodSeconds: 1}}": false,
	} {
		for _, isReal := range []bool{true, false} {
			overrides := plan.Overrides{RealImageOverrides: plan.RealImageOverrides{RealImages: isReal}}
			d := loadParamFiles(t, fmt.Sprintf(drill, manifest, container))
			_, err := plan.New(d, overrides, rolloutvalidation.Validator)
			want := "<nil>"
			if isRefused && isReal {
				want = "script[1]: patch: with real images, a patch cannot set"
			}
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s, real images %t: got %v, want %s", container, isReal, err, want)
			}
		}
	}
}
