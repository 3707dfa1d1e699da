//go:build linux

package cli_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/klauspost/compress/zstd"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/cli"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// marker matches what testdata/marked has in each place whose values must not leave the repository. Its end names
// the place.
var marker = regexp.MustCompile(`hush[A-Z]\w*`)

// A markedUse is one use of a command on the marked repository. It runs in each format that the command has.
type markedUse struct {
	command, args string
	// again replaces args after the first format, so that the runs on a cluster happen once.
	again string
}

const (
	markedRollout = " --rollout plain#shop/pay"
	markedGate    = "argo-rollouts v1.8.2 v1.9.2 --drill ../gate.yaml --manifests ."
	resumed       = "--resume --results ../results"
)

var (
	usesWithoutCluster = []markedUse{
		{command: "check", args: ". -v"},
		{command: "check", args: "plain -v --against HEAD"},
		{command: "predict", args: "scenario:rollout -v" + markedRollout},
		{command: "predict", args: "scenario:deployment -v --deployment plain#shop/web"},
		{command: "plan", args: "scenario:rollout -v --shards 1" + markedRollout},
		{command: "plan", args: "scenario:analysis -v --shards 1" + markedRollout},
		{command: "plan", args: "scenario:statefulset -v --shards 1 --set script=[update] --statefulset plain#shop/db"},
		{command: "plan", args: "test.yaml -v --shards 1 --real-images"},
		{command: "plan gate", args: "argo-rollouts v1.8.2 v1.9.2 -v" + markedRollout},
		{command: "plan gate", args: markedGate + " -v"},
		{command: "plan gate", args: "kubernetes v1.33.4 v1.34.3 -v --manifests plain"},
		{command: "plan gate", args: "istio -v --manifests . --against HEAD"},
		{command: "search", args: "-v --moves 2 --drill ../found.yaml" + markedRollout},
		{command: "import", args: "../watch.json -v --version argo-rollouts=v1.8.2 --results ../results"},
		{command: "plan gate", args: "argo-rollouts v1.8.2 v1.9.2 --case 1 --manifests ."},
		{command: "import", args: "../controller.log -v --results ../results --rollout plain#shop/pay"},
		{command: "check", args: "overlay -v --fix"},
	}
	// Each list is a sequence in one results directory.
	usesWithCluster = map[string][]markedUse{
		"test": {
			{"test", ". -v --against HEAD --workload pay --question change --results ../results", resumed},
			{command: "campaigns", args: "--results ../results"},
			{command: "history", args: "../results -v"},
			{command: "merge", args: "../results -v --results ../merged"},
			{command: "report", args: "../results/runs/latest -v"},
			{command: "judge", args: "../results/runs/latest -v"},
			{command: "compare", args: "../results/runs/latest ../results/runs/latest -v"},
		},
		"Rollouts": {{"gate", markedGate + " -v --results ../results", resumed}},
		"Istio":    {{"gate", "istio -v --manifests . --against HEAD --results ../results", resumed}},
		"Kubernetes": {{"run", "scenario:kubernetes-upgrade -v --set fleet=plain --set from=v1.34.3 --set calm=1s " +
			"--set watch=1s --results ../results", resumed}},
		"chaos": {{"chaos", "-v --faults conflict --set script=[update] --budget 1s --results ../results" +
			markedRollout, resumed}},
	}
	// watchMarkedCluster runs this use, and a drill on that cluster.
	useOfExistingCluster = markedUse{command: "watch"}

	// unmarked explains why a command, or a command with a format, is not among the uses.
	unmarked = map[string]string{
		"build": "reads no manifests", "clean": "reads no manifests", "cluster": "only groups commands",
		"cluster down": "reads no manifests", "cluster list": "reads no manifests", "cluster up": "reads no manifests",
		"doctor": "reads no manifests", "drills": "reads no manifests", "scenarios": "reads no manifests",
		"schema": "reads no manifests", "trust": "reads no manifests", "version": "reads no manifests",
		"plan -o role": "prints permissions", "run -o role": "prints permissions", "watch -o role": "prints permissions",
		"bisect": "runs the campaigns of gate, and prints less of them",
		"work":   "runs a stored plan in a Job, and reads no manifests that the plan does not name",
	}
)

func TestEveryCommandAndFormatMeetsTheMarkers(t *testing.T) {
	t.Parallel()
	uses := append(slices.Clone(usesWithoutCluster), useOfExistingCluster)
	uses = slices.Concat(append(slices.Collect(maps.Values(usesWithCluster)), uses)...)
	formats := cli.FormatsByCommand()
	for command := range formats {
		isUsed := slices.ContainsFunc(uses, func(u markedUse) bool { return u.command == command })
		if isUsed == (unmarked[command] != "") {
			t.Errorf("%s must have either a markedUse or a reason in unmarked", command)
		}
	}
	for entry := range unmarked {
		command, format, hasFormat := strings.Cut(entry, " -o ")
		if formats[command] == nil || hasFormat && !slices.Contains(formats[command], format) {
			t.Errorf("there is no %s", entry)
		}
	}
}

// formatFlags returns the flags that select each format of a command.
func formatFlags(command string) (out [][]string) {
	for _, format := range cli.FormatsByCommand()[command] {
		if format == "" {
			out = append(out, nil)
		} else if unmarked[command+" -o "+format] == "" {
			out = append(out, []string{"-o", format})
		}
	}
	return out
}

// A markedTree is a directory with the marked repository in "repo". Its last commit has other markers and images.
type markedTree struct {
	t    *testing.T
	dir  string
	exec func(args []string) (code int, stdout, stderr string)
	// inputs are the files that no command has written.
	inputs map[string]string
}

func newMarkedTree(t *testing.T) *markedTree {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	m := &markedTree{t: t, dir: t.TempDir(), inputs: filesBelow(t, "testdata/marked")}
	incidents := filesBelow(t, "../tools/snapshot/testdata/incidents")
	m.inputs["watch.json"] = strings.NewReplacer(
		`"name":"app"`, `"name":"app","env":[{"name":"A","value":"hushWatchedVariable"}]`,
		`"canary":{"canaryService"`,
		`"canary":{"analysis":{"args":[{"name":"a","value":"hushWatchedArg"}]},"canaryService"`,
		`"name":"primary"`, `"name":"primary","headers":{"request":{"set":{"a":"hushWatchedHeader"}}}`,
	).Replace(incidents["watch.json"])
	m.inputs["controller.log"] = strings.NewReplacer("checkout", "pay",
		`"msg":"Started syncing rollout"`, `"msg":"Patch: {\"env\":[{\"name\":\"A\",\"value\":\"hushLogged\"}]}"`,
	).Replace(incidents["controller.log"])
	old := map[string]string{}
	for name, text := range m.inputs {
		old[name] = strings.NewReplacer("hush", "hushOld", `:1"`, `:0"`, ":1\n", ":0\n").Replace(text)
	}
	m.write(old)
	for _, args := range []string{"init -q", "add .", "commit -qm old"} {
		runGit(t, m.repo(), args)
	}
	m.write(m.inputs)
	return m
}

func (m *markedTree) repo() string { return filepath.Join(m.dir, "repo") }

func (m *markedTree) write(files map[string]string) {
	m.t.Helper()
	if err := writeTree(m.dir, files); err != nil {
		m.t.Fatal(err)
	}
}

// enter makes the commands run in this process.
func (m *markedTree) enter() *markedTree {
	m.t.Chdir(m.repo())
	m.exec = func(args []string) (int, string, string) { return inProcess(m.t, args...) }
	return m
}

// run runs a command, which must get as far as a result, and searches its output.
func (m *markedTree) run(args ...string) (stdout string) {
	m.t.Helper()
	code, stdout, stderr := m.exec(args)
	if !slices.Contains([]int{exit.CodePass, exit.CodeFail, exit.CodeInconclusive}, code) || stdout == "" {
		m.t.Errorf("%s: exit code %d:\n%s%s", args, code, stdout, stderr)
	}
	expectNoMarkers(m.t, strings.Join(args, " "), stdout+stderr)
	return stdout
}

// use runs each use in each format, and then searches all files that they have written.
func (m *markedTree) use(uses []markedUse) {
	m.t.Helper()
	for _, u := range uses {
		for i, format := range formatFlags(u.command) {
			if i > 0 && u.again != "" {
				u.args = u.again
			}
			if strings.Contains(u.args, "--fix") {
				m.write(m.inputs)
			}
			m.run(append(strings.Fields(u.command+" "+u.args), format...)...)
		}
	}
	for name, text := range filesBelow(m.t, m.dir) {
		if _, isInput := m.inputs[name]; !isInput && !strings.HasPrefix(name, "repo/.git/") {
			expectNoMarkers(m.t, name, text)
		}
	}
}

func expectNoMarkers(t *testing.T, where, text string) {
	t.Helper()
	if found := markersIn([]byte(text)); len(found) > 0 {
		t.Errorf("%s has %s", where, slices.Compact(slices.Sorted(slices.Values(found))))
	}
}

var base64Text = regexp.MustCompile(`[A-Za-z0-9+/]{12,}`)

// markersIn searches a text, and whatever it holds in base64, zstd or gzip.
func markersIn(text []byte) []string {
	var unpacked io.Reader
	if bytes.HasPrefix(text, []byte("\x28\xb5\x2f\xfd")) {
		r, _ := zstd.NewReader(bytes.NewReader(text)) // it has no options that could be invalid
		defer r.Close()
		unpacked = r
	} else if r, err := gzip.NewReader(bytes.NewReader(text)); err == nil {
		unpacked = r
	}
	if unpacked != nil {
		text, _ = io.ReadAll(unpacked) // a damaged end leaves the rest readable
	}
	found := marker.FindAllString(string(text), -1)
	for _, encoded := range base64Text.FindAll(text, -1) {
		for start := range 4 { // an escape such as \n may precede it
			decoded, _ := base64.RawStdEncoding.AppendDecode(nil, encoded[start:]) // the same
			found = append(found, markersIn(decoded)...)
		}
	}
	return found
}

func TestNoValueLeavesTheRepository(t *testing.T) {
	m := newMarkedTree(t).enter()
	m.run("test", "plain", "--all", "--print-drill", "--against", "HEAD")
	m.write(map[string]string{"repo/test.yaml": m.run("test", "plain", "--workload", "web", "--print-drill",
		"--real-images")})
	m.use(usesWithoutCluster)
}

// Without diffs next to the markers, the test above would prove little. The patch is allowed to have values, so it also
// shows that a leak is found.
func TestTheMarkersAreNextToFixes(t *testing.T) {
	m := newMarkedTree(t).enter()
	report := m.run("check", "plain", "-v", "--against", "HEAD") + m.run("check", ".", "-v")
	for _, want := range []string{"+++ b/chart/values.yaml", "+++ b/deploy/file-values.yaml", "+++ b/deploy/apps.yaml",
		"+++ b/overlay/kustomization.yaml", "+++ b/plain/rollout.yaml", "+++ b/plain/workloads.yaml",
		"variable PASSWORD"} {
		if !strings.Contains(report, want) {
			t.Errorf("the reports lack %q", want)
		}
	}
	_, patch, _ := inProcess(t, "check", ".", "--diff", "--rule", "drain")
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(patch)) // a buffer does not fail
	_ = w.Close()
	encoder, _ := zstd.NewWriter(nil)
	nested := encoder.EncodeAll([]byte(`"\n`+base64.StdEncoding.EncodeToString(packed.Bytes())+`"`), nil)
	for _, text := range [][]byte{[]byte(patch), nested} {
		if !slices.Contains(markersIn(text), "hushValuesBelow") {
			t.Errorf("found only %s in the patch:\n%s", markersIn(text), patch)
		}
	}
}

// A resumed test plans its stored drill again, as this test does.
func TestAGeneratedDrillGetsItsHeadersFromTheSettings(t *testing.T) {
	m := newMarkedTree(t).enter()
	generated := m.run("test", "plain", "--workload", "web", "--question", "update", "--print-drill", "--real-images")
	realCell := func(text string) (plan.Cell, error) {
		d, err := drills.Load("test.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		p, err := plan.New(d, plan.Overrides{RealImageOverrides: plan.RealImageOverrides{RealImages: true}},
			rolloutvalidation.Validator)
		if err != nil {
			return plan.Cell{}, err
		}
		return p.Cells[slices.IndexFunc(p.Cells, func(c plan.Cell) bool { return c.RunsRealImages })], nil
	}
	const value = "Bearer hushSettingsHeader"
	literal := regexp.MustCompile(`redacted-\w+`).ReplaceAllString(generated, value) // as earlier releases wrote it
	for _, text := range []string{generated, literal} {
		cell, err := realCell(text)
		if err != nil {
			t.Fatal(err)
		}
		_, params, _ := cell.LoadScenario()
		set := userobjects.SetsOf(params)[0]
		set.Restore(cell.Withheld[0])
		if got := set.Request().Headers["Authorization"]; got != value {
			t.Errorf("the request has the header %q", got)
		}
		expectNoMarkers(t, "the cell", string(cell.Params))
	}
	m.write(map[string]string{"repo/.reckon.yaml": "assume: [{request: {headers: {Authorization: other}}}]"})
	if _, err := realCell(generated); err == nil ||
		!strings.Contains(err.Error(), ".reckon.yaml does not have the value") {
		t.Errorf("after the header has changed, the error is %v", err)
	}
}

func TestNoValueLeavesTheRepositoryInAnError(t *testing.T) {
	t.Parallel()
	var cases struct {
		Base   map[string]string
		Damage map[string]map[string]string
	}
	if text, err := os.ReadFile("testdata/marked/damaged.yaml"); err != nil || yaml.Unmarshal(text, &cases) != nil {
		t.Fatal("cannot read the cases", err)
	}
	for name, files := range cases.Damage {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := errors.Join(writeTree(dir, cases.Base), writeTree(dir, files)); err != nil {
				t.Fatal(err)
			}
			code, stdout, stderr := inProcess(t, "check", dir, "--strict", "-o", "json")
			if code == exit.CodePass {
				t.Errorf("the damage was not noticed:\n%s", stdout)
			}
			expectNoMarkers(t, "the report", stdout+stderr)
		})
	}
}

func TestNoValueLeavesTheRepositoryInARun(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for name, uses := range usesWithCluster {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, m := newSandbox(t), newMarkedTree(t)
			m.exec = func(args []string) (int, string, string) {
				cmd := exec.Command(p.reckon, append(args, "--clusters", p.clusters)...)
				cmd.Dir = m.repo()
				c := p.startCommand(cmd)
				code := c.wait()
				return code, c.stdout.String(), c.stderrText()
			}
			m.use(uses)
		})
	}
}

// watchMarkedCluster watches a drill on an existing Rollout with markers.
func watchMarkedCluster(t *testing.T, th *liveCluster) {
	s := th.newShop(t, "marked", "[{setWeight: 50}, {pause: {}}, {setWeight: 100}]")
	s.edit("kubectl-edit", func(ro *v1alpha1.Rollout) { ro.Annotations["kapp.k14s.io/original"] = "hushKappCopy" })
	s.grantAndTrust("template", append([]string{"plan"}, s.drillArgs("staged-rollback")...)...)
	m := &markedTree{t: t, dir: t.TempDir(), exec: func(args []string) (int, string, string) {
		c := s.start(args...)
		code := c.wait()
		return code, c.stdout.String(), c.stderrText()
	}}
	var watches []*command
	for _, format := range formatFlags(useOfExistingCluster.command) {
		args := []string{"watch", "-v", "-n", s.namespace, "rollout/checkout", "--results",
			filepath.Join(m.dir, format[1])}
		watches = append(watches, s.start(append(args, format...)...))
		watches[len(watches)-1].await("watching marked/checkout")
	}
	m.run(append([]string{"plan", "-v"}, s.drillArgs("staged-rollback")...)...)
	m.run(append([]string{"plan", "-o", "json"}, s.drillArgs("staged-rollback")...)...)
	_, hash := s.planDrill("staged-rollback")
	m.run(append([]string{"run", "-v", "--results", m.dir, "--plan", hash}, s.drillArgs("staged-rollback")...)...)
	for _, c := range watches {
		c.wait()
		expectNoMarkers(t, strings.Join(c.cmd.Args, " "), c.stdout.String()+c.stderrText())
	}
	m.use(nil)
}
