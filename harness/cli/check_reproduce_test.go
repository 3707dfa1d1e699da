package cli_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/workflow/exit"
)

const rejectedRollout = `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: pay, namespace: shop}
spec:
  selector: {matchLabels: {app: pay}}
  template:
    metadata: {labels: {app: pay}}
    spec: {containers: [{name: app, image: "pay:1"}]}
  strategy:
    canary:
      steps:
      - setCanaryScale: {replicas: 1}
      - setWeight: 20
`

// The command of a rejected spec deploys only that Rollout, and can test it once the spec is fixed.
func TestRejectedSpecHasCommand(t *testing.T) {
	const overlay = "resources: [../base]\n"
	for name, c := range map[string]struct {
		file   string
		others map[string]string
	}{
		"plain": {"pay.yaml", nil},
		"overlays": {"base/pay.yaml", map[string]string{"base/kustomization.yaml": "resources: [pay.yaml]\n",
			"eu west/kustomization.yaml": overlay, "us/kustomization.yaml": overlay}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			write := func(files map[string]string) {
				if err := writeTree(".", files); err != nil {
					t.Fatal(err)
				}
			}
			write(c.others)
			write(map[string]string{c.file: rejectedRollout})
			found := checkWorkingDir(t)
			if len(found) == 0 || slices.ContainsFunc(found, func(f findings.Finding) bool { return len(f.ReproduceArgs) == 0 }) {
				t.Fatalf("findings without a command: %+v", found)
			}
			for spec, want := range map[string]string{
				rejectedRollout: "a manifest is rejected",
				strings.Replace(rejectedRollout, "      - setCanaryScale: {replicas: 1}\n", "", 1): "PREDICTED SAFE shop/pay",
			} {
				write(map[string]string{c.file: spec})
				for _, f := range found {
					code, stdout, stderr := inProcess(t, slices.Concat([]string{"predict"}, f.ReproduceArgs[1:])...)
					if code != exit.CodePass || !strings.Contains(unwrap(stdout), want) {
						t.Errorf("%s: exit code %d, want %q:\n%s%s", f.Command(), code, want, stdout, stderr)
					}
				}
			}
		})
	}
}

func TestGuardFlag(t *testing.T) {
	for value, want := range map[string]string{
		"overload=100": "PREDICTED SAFE",
		"overload=1":   "PREDICTED UNSAFE",
		"overlod=2":    `unknown guard "overlod"`,
		"overload":     "expected GUARD=LIMIT",
		"overload=-1":  "invalid limit",
		"overload=NaN": "invalid limit",
	} {
		_, stdout, stderr := inProcess(t, "predict", "scenario:rollback-window", "--guard", value)
		if !strings.Contains(stdout+stderr, want) {
			t.Errorf("--guard %s: want %q:\n%s%s", value, want, stdout, stderr)
		}
	}
}
