//go:build linux

package cli_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/infra/component/componenttest"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

// A jobFixture is a namespace with restricted Pod Security on a kind cluster, and a ServiceAccount
// with the Role that Reckon prints.
type jobFixture struct {
	*shop
	nodes *kind.Cluster
	image string
	proxy *tcpProxy
}

func newJobFixture(t *testing.T) *jobFixture {
	nodes := componenttest.NewCluster(t, 2)
	t.Setenv("RECKON", tier.ReckonPathForKind(t))
	th, dir := &liveCluster{sandbox: newSandbox(t), admin: nodes.RESTConfig()}, t.TempDir()
	th.client = th.clientAs("kubectl")
	y := &jobFixture{nodes: nodes, shop: &shop{liveCluster: th, t: t, namespace: "ci", kubeconfig: filepath.Join(dir, "kubeconfig"),
		trust: filepath.Join(dir, "trust.yaml"), cache: dir}}
	y.image, y.proxy = y.loadImageFor("scaling"), newTCPProxy(t, strings.TrimPrefix(th.admin.Host, "https://"))
	y.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: y.namespace,
		Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}}})
	y.create(&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "reckon", Namespace: y.namespace}})
	y.login(y.proxy.url())
	y.grant("run", "scaling", "-n", y.namespace)
	return y
}

// loadImageFor builds the image for a drill, loads it into the nodes and returns its name.
func (y *jobFixture) loadImageFor(drill string) string {
	archive := filepath.Join(y.t.TempDir(), "image.tar")
	built := y.testSandbox().start("build", "--for", drill, "--image", archive)
	built.expectExit(0)
	y.must(y.nodes.LoadImages(y.t.Context(), archive))
	words := strings.Fields(built.stdout.String())
	return words[len(words)-1]
}

func (y *jobFixture) must(err error) {
	y.t.Helper()
	if err != nil {
		y.t.Fatal(err)
	}
}

func (y *jobFixture) reckon(args ...string) *command {
	return y.testSandbox().run(append(args, "--kubeconfig", y.kubeconfig, "--trust", y.trust, "-o", "json")...)
}

// campaign starts a campaign with the given numbers of cells and shards.
func (y *jobFixture) campaign(cells, shards int, more ...string) *command {
	text := "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: many}\nspec:\n  scenarios:\n"
	for i := range cells {
		text += fmt.Sprintf("  - {name: scaling, label: cell %d, params: {replicas: 1, sizes: [2]}}\n", i)
	}
	file := filepath.Join(y.cache, "many.yaml")
	writeFile(y.t, file, text)
	return y.reckon(append([]string{file, "--on", "stage", "--image", y.image, "--shards", fmt.Sprint(shards), "--cpu", "900m"},
		more...)...)
}

func (y *jobFixture) pods() []corev1.Pod {
	var all corev1.PodList
	y.must(y.client.List(y.t.Context(), &all, client.InNamespace(y.namespace)))
	return all.Items
}

// expectEnd checks a command's exit code and standard error, and that no Job or pod remains.
func (y *jobFixture) expectEnd(c *command, code int, printed ...string) {
	y.t.Helper()
	c.expectExit(code)
	for _, text := range printed {
		if !strings.Contains(c.stderrText(), text) {
			y.t.Errorf("it does not say %q:\n%s", text, c.stderrText())
		}
	}
	var jobs batchv1.JobList
	y.must(y.client.List(y.t.Context(), &jobs))
	if len(jobs.Items)+len(y.pods()) > 0 {
		y.t.Fatalf("%d Jobs and %d pods are left", len(jobs.Items), len(y.pods()))
	}
}

// expectAllCells checks that each cell ran exactly once, in a pod.
func (y *jobFixture) expectAllCells(c *command, cells int) {
	y.t.Helper()
	var out struct{ Runs []judge.Verdict }
	y.must(json.Unmarshal([]byte(c.stdout.String()), &out))
	seen := map[string]bool{}
	for _, v := range out.Runs {
		seen[v.Cell] = true
		if !strings.HasPrefix(v.Cluster.Properties[recording.RunLocationKey], "pod reckon-") {
			y.t.Errorf("%s ran in %q", v.Cell, v.Cluster.Properties[recording.RunLocationKey])
		}
	}
	if len(out.Runs) != cells || len(seen) != cells {
		y.t.Errorf("%d runs of %d cells, want %d", len(out.Runs), len(seen), cells)
	}
}

func TestACampaignAsAJob(t *testing.T) {
	y := newJobFixture(t)
	y.start("trust", "-n", y.namespace, "--tier", "template").expectExit(0)
	y.expectEnd(y.campaign(1, 1), exit.CodeRefused, "this command needs jobs")
	y.start("trust", "-n", y.namespace, "--tier", "jobs").expectExit(0)
	y.expectEnd(y.campaign(1, 1, "--kubernetes", "v1.33.4"), exit.CodeUsage, "the image does not contain kubernetes v1.33.4")
	y.expectEnd(y.campaign(1, 1, "--image", "No/Name"), exit.CodeUsage, "InvalidImageName")

	c := y.campaign(8, 1)
	await.Until(t, "a pod", func() bool { return len(y.pods()) > 0 })
	c.signal(syscall.SIGINT)
	y.expectEnd(c, exit.CodeAborted)

	y.testScorecard()
	y.testGate()
	y.testLostLogs()
	y.testLostPods()
}

// testScorecard runs "reckon test" as a Job, with the image of its generated drill.
func (y *jobFixture) testScorecard() {
	test := []string{"test", saveFile(y.t, filepath.Join(y.t.TempDir(), "web.yaml"), smallDeployment), "--all", "--question", "update,drain"}
	printed := y.testSandbox().start(append(test, "--print-drill")...)
	printed.expectExit(0)
	image := y.loadImageFor(saveFile(y.t, filepath.Join(y.cache, "generated.yaml"), printed.stdout.String()))
	c := y.testSandbox().start(append(test, "--on", "stage", "--job-namespace", y.namespace, "--image", image, "--shards", "2", "--cpu", "900m",
		"--kubeconfig", y.kubeconfig, "--trust", y.trust, "--results", y.t.TempDir(), "-o", "json")...)
	y.expectEnd(c, exit.CodePass, "2 shards")
	if got := answersIn(y.t, c.stdout.String()); got != "safe safe" {
		y.t.Errorf("answers %q, want safe twice", got)
	}
}

// testGate runs two generated cases as Jobs. The first has a plugin, which must start without a shell.
func (y *jobFixture) testGate() {
	image := y.loadImageFor("rollout-states")
	c := y.testSandbox().start("gate", "argo-rollouts", patchedVersion, patchedVersion, "--case", "1,10",
		"--on", "stage", "--namespace", y.namespace, "--image", image, "--shards", "2", "--cpu", "900m",
		"--kubeconfig", y.kubeconfig, "--trust", y.trust, "--results", y.t.TempDir())
	y.expectEnd(c, exit.CodePass, "2 shards")
}

// testLostLogs truncates one pod's log and rotates another's while the connection is down.
func (y *jobFixture) testLostLogs() {
	c := y.campaign(4, 2)
	c.await("2 shards")
	y.proxy.setDown(true)
	c.expectExit(exit.CodeCleanupFailed)
	await.Until(y.t, "the end of both pods", func() bool {
		all := y.pods()
		return len(all) == 2 && all[0].Status.Phase == corev1.PodSucceeded && all[1].Status.Phase == corev1.PodSucceeded
	})
	for i, edit := range []string{`/"number":3,/,$d`, `1,/"number":3,/d`} {
		pod := y.pods()[i]
		y.must(exec.Command("docker", "exec", pod.Spec.NodeName, "sh", "-c",
			fmt.Sprintf("sed -i '%s' /var/log/pods/ci_%s_*/reckon/0.log", edit, pod.Name)).Run())
	}
	y.proxy.setDown(false)
	c = y.reckon("--resume")
	y.expectEnd(c, exit.CodeInconclusive, "of shard 1 is truncated after line 2", "of shard 2 is missing its first lines", "2 of 4 runs are left")
	c = y.reckon("--resume")
	y.expectEnd(c, exit.CodePass)
	y.expectAllCells(c, 4)
}

// testLostPods deletes one pod and drains the node of the other.
func (y *jobFixture) testLostPods() {
	before, c := len(y.runDirs()), y.campaign(24, 2)
	c.await("2 of 24")
	first, ctx := y.pods(), y.t.Context()
	y.must(y.client.Delete(ctx, &first[0]))
	c.await("4 of 24")
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: first[1].Spec.NodeName}}
	y.must(y.client.Patch(ctx, node, client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"unschedulable":true}}`))))
	for _, pod := range y.pods() {
		if pod.Spec.NodeName == node.Name {
			y.must(client.IgnoreNotFound(y.client.SubResource("eviction").Create(ctx, &pod, &policyv1.Eviction{})))
		}
	}
	y.expectEnd(c, exit.CodePass, first[0].Name+" of shard 1 was deleted", first[1].Name+" of shard 2 was deleted")
	y.expectAllCells(c, 24)
	if len(y.runDirs()) != before+24 {
		y.t.Errorf("%d runs were filed", len(y.runDirs())-before)
	}
	y.t.Log(c.stderrText())
}
