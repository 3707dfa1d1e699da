//go:build linux

package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/plainwords"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

// The manifest is removed before the test resumes, which must need only the results directory.
func TestAnInterruptedTestResumesToAScorecard(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	file := saveFile(t, filepath.Join(t.TempDir(), "web.yaml"), smallDeployment)
	first := p.start("test", file, "--all", "--question", "update", "--results", p.results, "-o", "json", "-v")
	first.await("starting a cluster")
	first.signal(syscall.SIGINT)
	first.expectExit(exit.CodeAborted)
	if got := answersIn(t, first.stdout.String()); got != "not-tested" {
		t.Errorf("the interrupted test answers %q", got)
	}
	p.expectNoLeaks(nil)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}

	second := p.start("test", "--resume", "--results", p.results, "-o", "json")
	second.await("SAFE  shop/web update")
	second.expectExit(exit.CodePass)
	if got := answersIn(t, second.stdout.String()); got != "safe" {
		t.Errorf("the resumed test answers %q", got)
	}
	plainwords.Check(t, first.stderrText(), second.stderrText())
	p.expectNoLeaks(nil)
}

// Only the API server knows that the harmful change is invalid: check has no finding for it.
func TestAChangeIsTestedOnARealAPIServer(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p, repo := newSandbox(t), t.TempDir()
	commitFiles(t, repo, map[string]string{"web.yaml": smallDeployment})
	for _, c := range []struct {
		container, answer, evidence string
		code                        int
	}{
		{"image: web:2", "safe", `"report"`, exit.CodePass},
		{"image: web:2, volumeMounts: [{name: data, mountPath: /data}]", "unsafe", "volumeMounts[0].name",
			exit.CodeFail},
	} {
		saveFile(t, filepath.Join(repo, "web.yaml"), strings.Replace(smallDeployment, "image: web:1", c.container, 1))
		cmd := exec.Command(p.reckon, "test", ".", "--against", "main", "--question", "change", "-o", "json",
			"--results", p.results, "--clusters", p.clusters)
		cmd.Dir = repo
		test := p.startCommand(cmd)
		test.expectExit(c.code)
		if card := test.stdout.String(); answersIn(t, card) != c.answer || !strings.Contains(card, c.evidence) {
			t.Errorf("%s: want the answer %s and %s in:\n%s", c.container, c.answer, c.evidence, card)
		}
		p.expectNoLeaks(nil)
	}
}

// The quota leaves no room for a surge in either state, which only a run of the old one shows.
func TestTheOldStateRunsAfterHarmAndResumes(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	const quota = "---\n{apiVersion: v1, kind: ResourceQuota, metadata: {name: pods, namespace: shop}, " +
		"spec: {hard: {pods: '2'}}}\n"
	p, repo := newSandbox(t), t.TempDir()
	commitFiles(t, repo, map[string]string{"web.yaml": smallDeployment + quota})
	changed := strings.Replace(smallDeployment, "image: web:1", "image: web:2, args: [-v]", 1)
	saveFile(t, filepath.Join(repo, "web.yaml"), changed+quota)
	cmd := exec.Command(p.reckon, "test", ".", "--against", "main", "-o", "json", "--results", p.results,
		"--clusters", p.clusters)
	cmd.Dir = repo
	first := p.startCommand(cmd)
	first.await("running the old state")
	first.signal(syscall.SIGINT)
	first.expectExit(exit.CodeAborted)

	second := p.start("test", "--resume", "--results", p.results, "-o", "json")
	second.await("1 of 2 runs are done")
	second.expectExit(exit.CodePass)
	if got := answersIn(t, second.stdout.String()); !strings.HasPrefix(got, "known not-applicable") {
		t.Errorf("the resumed test answers %q", got)
	}
	p.expectNoLeaks(nil)
}

const waitingPreview = `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: app, image: web:1}]
  strategy: {blueGreen: {activeService: web, autoPromotionEnabled: false}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop},
  spec: {selector: {app: web}, ports: [{port: 80}]}}
`

func TestAChangeThatScalesAWaitingPreviewIsStuckOnV17(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	t.Parallel()
	p, repo := newSandbox(t), t.TempDir()
	commitFiles(t, repo, map[string]string{"web.yaml": waitingPreview})
	edit := strings.NewReplacer("web:1", "web:2", "replicas: 2", "replicas: 3")
	saveFile(t, filepath.Join(repo, "web.yaml"), edit.Replace(waitingPreview))
	for release, code := range map[string]int{"v1.7.2": exit.CodeFail, "v1.8.2": exit.CodePass} {
		cmd := exec.Command(p.reckon, "test", ".", "--against", "main", "--question", "change", "-o", "json",
			"--version", "argo-rollouts="+release, "--results", p.results, "--clusters", p.clusters)
		cmd.Dir = repo
		test := p.startCommand(cmd)
		test.expectExit(code)
		if card := test.stdout.String(); strings.Contains(card, "scaling event") != (code == exit.CodeFail) {
			t.Errorf("%s: the scorecard is:\n%s", release, card)
		}
	}
}
