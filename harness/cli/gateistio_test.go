package cli_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
)

func writeMesh(t *testing.T, dir string, mesh []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "mesh.yaml"), mesh, 0o600); err != nil {
		t.Fatal(err)
	}
}

func runGit(t *testing.T, dir, args string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", strings.Fields("-c user.name=x -c user.email=x@example.com "+args)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("git %s: %v: %s", args, err, out)
	}
	return string(out)
}

// commitMesh returns a new repository whose first commit is empty, and whose second adds mesh.yaml.
func commitMesh(t *testing.T, mesh []byte) string {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	repo := t.TempDir()
	writeMesh(t, repo, mesh)
	for _, args := range []string{"init -q", "commit -qm empty --allow-empty", "add mesh.yaml", "commit -qm mesh"} {
		runGit(t, repo, args)
	}
	return repo
}

// planIstioGate returns the istiod versions and the parameters of the old and the new side.
func planIstioGate(t *testing.T, args string) (versions [2]string, params [2]istioconfig.Params) {
	t.Helper()
	code, stdout, stderr := inProcess(t, strings.Fields("plan gate -o json "+args)...)
	var p plan.Plan
	if err := json.Unmarshal([]byte(stdout), &p); code != exit.CodePass || err != nil || len(p.Cells) != 2 {
		t.Fatalf("code %d, %d cells, %v: %s", code, len(p.Cells), err, stderr)
	}
	for i, c := range p.Cells {
		versions[i] = c.Versions["istiod"]
		if err := json.Unmarshal(c.Params, &params[i]); err != nil {
			t.Fatal(err)
		}
	}
	return versions, params
}

func TestIstioGatePlansBothSides(t *testing.T) {
	t.Parallel()
	versions, sides := planIstioGate(t, "istio 1.29.5 v1.30.2 --setting A=1 --old-setting B=x,y "+
		"--new-setting compatibilityVersion=1.30 --new-setting meshConfig.trustDomain=example.com")
	before, after := sides[0], sides[1]
	for what, c := range map[string][2]any{
		"versions":          {versions, [2]string{"v1.29.5", "v1.30.2"}},
		"old environment":   {before.Env, []string{"A=1", "B=x,y"}},
		"new environment":   {after.Env, []string{"A=1"}},
		"proxy versions":    {append(before.ProxyVersions, after.ProxyVersions...), []string{"v1.29.5"}},
		"old Helm value":    {before.Inventory.Settings.Values["compatibilityVersion"], nil},
		"new Helm value":    {after.Inventory.Settings.Values["compatibilityVersion"], "1.30"},
		"new trust domain":  {after.Inventory.Settings.MeshConfig["trustDomain"], "example.com"},
		"manifests' digest": {after.Inventory.Digest, before.Inventory.Digest},
	} {
		if diff := cmp.Diff(c[1], c[0]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", what, diff)
		}
	}
}

func TestIstioGateReadsARevision(t *testing.T) {
	mesh := istioconfig.SampleMesh(30)
	repo, shallow, plain, temp := commitMesh(t, mesh), t.TempDir(), t.TempDir(), t.TempDir()
	runGit(t, shallow, "clone -q --depth 1 file://"+repo+" .")
	writeMesh(t, repo, bytes.ReplaceAll(mesh, []byte("old-ledger"), []byte("renamed-ledger")))
	writeMesh(t, plain, mesh)
	t.Setenv("TMPDIR", temp)
	t.Setenv("GIT_CEILING_DIRECTORIES", filepath.Dir(plain))

	t.Chdir(repo)
	_, sides := planIstioGate(t, "istiod --fleet mesh.yaml --against HEAD")
	_, again := planIstioGate(t, "istiod --fleet mesh.yaml --against HEAD")
	if diff := cmp.Diff(marshalParams(t, sides[0]), marshalParams(t, again[0])); diff != "" {
		t.Errorf("the plan changes, so it cannot be resumed:\n%s", diff)
	}
	if !strings.Contains(marshalParams(t, sides[0]), "old-ledger") || !strings.Contains(marshalParams(t, sides[1]), "renamed-ledger") {
		t.Error("the old side must have the commit's objects, and the new side those of the working tree")
	}

	for _, c := range []struct{ dir, args, want string }{
		{plain, "--fleet mesh.yaml --against HEAD", "not a git repository"},
		{repo, "--fleet mesh.yaml --against nope", "commit nope is not in this repository; check the name"},
		{shallow, "--fleet mesh.yaml --against HEAD~1", "shallow clone"},
		{repo, "--fleet mesh.yaml --against HEAD~1", "mesh.yaml does not exist in HEAD~1"},
		{repo, "--against HEAD --fleet " + filepath.Join("..", filepath.Base(plain), "mesh.yaml"), "does not exist in HEAD"},
		{repo, "--against HEAD --fleet " + filepath.Join(repo, "mesh.yaml"), "relative path"},
	} {
		t.Chdir(c.dir)
		if code, _, stderr := inProcess(t, strings.Fields("plan gate istio "+c.args)...); code != exit.CodeUsage || !strings.Contains(stderr, c.want) {
			t.Errorf("%s: code %d, want %d and %q: %s", c.args, code, exit.CodeUsage, c.want, stderr)
		}
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("temporary files are left: %v %v", left, err)
	}
}

func marshalParams(t *testing.T, p istioconfig.Params) string {
	t.Helper()
	text, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestIstioGateRejectsBadArguments(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"istio 1.30.2":    "expected two Istio versions",
		"istio 1.29 1.30": `invalid Istio version "1.30"`,
		"istio 1.29.5 1.30.2 --values istiod.yaml":                "pass istiod's own values with --mesh-config",
		"istio 1.29.5 1.30.2 --mesh-config gateistio.go":          `--mesh-config "gateistio.go": settings: `,
		"istio 1.29.5 1.30.2 --setting pilot_x=true":              "would have no effect",
		"istio 1.29.5 1.30.2 --setting trustDomain=a":             `did you mean "meshConfig.trustDomain"`,
		"istio 1.29.5 1.30.2 --setting meshConfig.tcpKeepalive=1": "expected a mapping",
		"istio 1.30.2 ./istio":                                    "DIRECTORY@RELEASE",
		"istio --against HEAD":                                    "add --manifests PATH",
		"istio 1.29.5 1.30.2 --against HEAD":                      "give one version",
		"istio --against= --fleet .":                              "--against: the value is missing",
		"istio 1.29.5 1.30.2 --fleet=":                            "--fleet: the path is missing",
		"istio 1.29.5 1.30.2 --new-setting X":                     "expected NAME=VALUE",
		"istio 1.29.5 1.30.2 --mesh-config nope":                  "--mesh-config: ",
		"istio 1.29.5 1.30.2 --accept tls-123456":                 "expected 'ID: REASON'",
		"istio 1.29.5 1.30.2 --accept-file nope":                  "--accept-file: ",
		"istio 1.29.5 1.30.2 --fail-on unsafe":                    "expected one of breaking, behavior",
		"istio 1.29.5 1.30.2 --drill istiod-cost --setting A=":    "without --drill",
		"argo-rollouts v1.8.3 --against HEAD":                     "works only with `reckon gate istio`",
		"argo-rollouts v1.8.3 v1.9.2 -o sarif":                    "works only with `reckon gate istio`",
		"--resume --new-setting A=1":                              "cannot be combined with --new-setting",
	} {
		// If the arguments were accepted, --recorded would keep the gate from starting a cluster.
		more := []string{"--recorded", t.TempDir()}
		if strings.HasPrefix(args, "--resume") {
			more[0] = "--results"
		}
		if code, _, stderr := inProcess(t, append(strings.Fields("gate "+args), more...)...); code != exit.CodeUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, want %d and %q: %s", args, code, exit.CodeUsage, want, stderr)
		}
	}
}
