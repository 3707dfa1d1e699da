//go:build linux

package deployment

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/tier"
)

// oracleViews is the number of random views on which the model and the real controller are
// compared.
const oracleViews = 20_000

// The model and the real controller must make the same writes, in the same order and with the same
// annotations. The controller is built from the module that drills use. Its sync function is
// unexported, so the oracle links to it by name.
func TestReconcileMatchesRealController(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	// Test one release of each minor version.
	for _, release := range []string{"v1.31.4", "v1.32.3", "v1.33.4", pinned, "v1.35.4", "v1.36.3", "v1.37.2"} {
		t.Run(release, func(t *testing.T) {
			views := randomViews()
			if release == "v1.31.4" {
				views = slices.DeleteFunc(views, dividesByZero)
			}
			agreesWith(t, buildOracle(t, release), views)
		})
	}
}

// pinned is the release whose requirements are committed.
const pinned = "v1.34.3"

// dividesByZero reports whether a release before v1.32 can divide by zero when it scales the ReplicaSets in
// proportion. That needs a ReplicaSet with pods whose max-replicas annotation is missing or 0.
func dividesByZero(v View) bool {
	return slices.ContainsFunc(v.ReplicaSets, func(r ReplicaSet) bool {
		return r.Replicas > 0 && (r.MaxReplicasAnnotation == 0 || r.MaxReplicasAnnotation == NoAnnotation && v.StatusReplicas == 0)
	})
}

func agreesWith(t *testing.T, oracle string, views []View) {
	var in bytes.Buffer
	for _, v := range views {
		if err := json.NewEncoder(&in).Encode(oracleInput(v)); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), oracle)
	cmd.Stdin, cmd.Stderr = &in, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if len(lines) != len(views) {
		t.Fatalf("%d answers for %d views", len(lines), len(views))
	}
	rules, wrong := map[Rule]int{}, 0
	for i, v := range views {
		scales := Reconcile(v)
		for _, s := range scales {
			rules[s.DecidingRule]++
		}
		if got := oracleOutput(v, scales); got != lines[i] {
			t.Errorf("view %+v:\nmodel      %s\ncontroller %s", v, got, lines[i])
			wrong++
			if wrong == 5 {
				t.FailNow()
			}
		}
	}
	for _, rule := range []Rule{RuleCreateReplicaSet, RuleScaleNewReplicaSet, RuleCleanupUnhealthyPods,
		RuleScaleDownOldReplicaSets, RuleProportionalScaling, RuleScaleOnlyActiveSet,
		RuleNewReplicaSetSaturated, RuleRecreateScaleDownOld, RuleRecreateScaleUpNew} {
		if rules[rule] < 50 {
			t.Errorf("%s was compared in %d writes only", rule, rules[rule])
		}
	}
	t.Logf("writes compared: %v", rules)
}

// goModForRelease adapts the pinned go.mod so that the go command resolves everything but
// Kubernetes' own modules.
func goModForRelease(pin []byte, release string) []byte {
	var out []byte
	for line := range bytes.Lines(pin) {
		if !bytes.Contains(line, []byte("// indirect")) {
			out = append(out, bytes.ReplaceAll(line, []byte(pinned[len("v1"):]), []byte(release[len("v1"):]))...)
		}
	}
	return out
}

// buildOracle compiles in a module with the requirements of a control plane.
func buildOracle(t *testing.T, release string) string {
	t.Helper()
	dir := t.TempDir()
	pins := filepath.Join("..", "..", "infra", "toolchain", "pins", "kubernetes")
	for from, to := range map[string]string{
		filepath.Join(pins, "go.mod.pin"):                  "go.mod",
		filepath.Join(pins, "go.sum.pin"):                  "go.sum",
		filepath.Join("testdata", "oracle", "main.go.txt"): "main.go",
	} {
		text, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		if to == "go.mod" && release != pinned {
			text = goModForRelease(text, release)
		}
		if err := os.WriteFile(filepath.Join(dir, to), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	// A function without a body needs an assembly file in its package.
	if err := os.WriteFile(filepath.Join(dir, "empty.s"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "oracle")
	cmd := exec.CommandContext(t.Context(), "go", "build", "-mod=mod", "-trimpath", "-buildvcs=false", "-o", program, ".")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOTOOLCHAIN=local")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return program
}

// oracleInput returns a view with the field names of the oracle.
func oracleInput(v View) map[string]any {
	var sets []map[string]any
	for _, r := range v.ReplicaSets {
		sets = append(sets, map[string]any{
			"Name": r.Name, "Created": r.CreationTime, "Replicas": r.Replicas, "Pods": r.StatusReplicas, "Available": r.Available,
			"Running": r.ExistingPods, "Desired": r.DesiredReplicasAnnotation, "Max": r.MaxReplicasAnnotation,
		})
	}
	return map[string]any{
		"Replicas": v.Spec.Replicas, "Surge": v.Spec.Surge.String(), "Unavailable": v.Spec.Unavailable.String(),
		"Recreate": v.Spec.UsesRecreateStrategy, "Paused": v.Spec.Paused, "Template": v.Spec.TemplateVersion, "Status": v.StatusReplicas,
		"Sets": sets,
	}
}

func oracleOutput(v View, scales []ScaleWrite) string {
	var out []string
	for _, s := range scales {
		out = append(out, fmt.Sprintf("%s=%d:%d:%d", v.name(s.ReplicaSetIndex), s.ToReplicas, v.Spec.Replicas, v.Spec.MaxTotalReplicas()))
	}
	return strings.Join(out, " ")
}

// randomViews generates views that mostly resemble a real rollout, so that every branch is covered
// often.
func randomViews() []View {
	r := rand.New(rand.NewPCG(1, 2))
	var out []View
	for len(out) < oracleViews {
		s := Spec{
			Replicas: r.IntN(13), Surge: Percent(r.IntN(151)), Unavailable: Percent(r.IntN(101)),
			UsesRecreateStrategy: r.IntN(5) == 0, Paused: r.IntN(8) == 0,
		}
		if r.IntN(2) == 0 {
			s.Surge = Int(r.IntN(5))
		}
		if r.IntN(2) == 0 {
			s.Unavailable = Int(r.IntN(5))
		}
		var sets []ReplicaSet
		for i := range r.IntN(5) {
			sets = append(sets, randomSet(r, s, i))
		}
		s.TemplateVersion = string(rune('a' + r.IntN(5)))
		out = append(out, NewView(s, sets...))
	}
	return out
}

func randomSet(r *rand.Rand, s Spec, i int) ReplicaSet {
	rs := ReplicaSet{Name: string(rune('a' + i)), CreationTime: int64(r.IntN(4)), DesiredReplicasAnnotation: s.Replicas,
		MaxReplicasAnnotation: s.MaxTotalReplicas()}
	if r.IntN(4) > 0 {
		rs.Replicas = r.IntN(s.Replicas + 2)
	}
	if r.IntN(6) == 0 {
		rs.Replicas = s.Replicas
	}
	rs.StatusReplicas, rs.Available = rs.Replicas, rs.Replicas
	switch r.IntN(3) {
	case 0:
		rs.Available = r.IntN(rs.Replicas + 1)
	case 1:
		rs.StatusReplicas = rs.Replicas + r.IntN(3)
		rs.Available = r.IntN(rs.StatusReplicas + 1)
	}
	if s.UsesRecreateStrategy && rs.Replicas == 0 && r.IntN(4) == 0 {
		rs.ExistingPods = r.IntN(3)
	}
	if r.IntN(6) == 0 {
		rs.DesiredReplicasAnnotation = r.IntN(14) - 1
		rs.MaxReplicasAnnotation = r.IntN(20) - 1
	}
	return rs
}
