package main

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// printsItsValues makes the tutorial's server log what it was given.
const printsItsValues = `package main

import "os"

func init() { os.Stdout.WriteString(os.Getenv("VARIABLE") + os.Getenv("SETTING") + os.Getenv("PASSWORD") + "\n") }
`

// buildHello builds the tutorial's image, which has no shell, and returns its name.
func buildHello(t *testing.T) string {
	t.Helper()
	dir, image := t.TempDir(), fmt.Sprintf("localhost/reckon-test/hello:%d", os.Getpid())
	if err := os.CopyFS(dir, os.DirFS("manifests/examples/hello")); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "values.go"), printsItsValues)
	run(t, dir, "CGO_ENABLED=0 go build -o hello main.go values.go && docker build --quiet --tag "+image+" .")
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", image).Run() })
	return image
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// helloManifest returns a Deployment of the image hello, with further fields of its container, and its Service.
func helloManifest(name, fields string) string {
	return fmt.Sprintf(`---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: %[1]s}, spec: {replicas: 2, selector: {matchLabels: {app: %[1]s}},
  template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: app, image: "hello:1",
    readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 5}, %[2]s}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: %[1]s}, spec: {selector: {app: %[1]s}, ports: [{port: 80, targetPort: 8080}]}}
`, name, fields)
}

// scoresOf runs reckon test, which may exit with 1, and returns the rows of its scorecard by workload name.
func scoresOf(t *testing.T, dir, command string) map[string]scorecard.Scores {
	t.Helper()
	var card scorecard.Scorecard
	if err := json.Unmarshal([]byte(run(t, dir, command+" -o json || test $? = 1")), &card); err != nil {
		t.Fatal(err)
	}
	out := map[string]scorecard.Scores{}
	for _, row := range card.Rows {
		out[filepath.Base(row.Name)] = row
		for _, r := range row.Results {
			t.Logf("%s, %s: %s: %s %s", row.Name, r.Question, r.Answer, r.Detail, row.Assume)
		}
	}
	return out
}

func hasCause(row scorecard.Scores, kind judge.CauseKind) bool {
	return row.Application != nil && slices.ContainsFunc(row.Application.Causes, func(c judge.ApplicationCause) bool { return c.Kind == kind })
}

// engineObjects lists the containers, networks and volumes of the container engine.
func engineObjects(t *testing.T) string {
	t.Helper()
	return run(t, ".", "docker ps --all --quiet | sort; docker network ls --quiet | sort; docker volume ls --quiet | sort")
}

// TestRealImagesOnRealPods is the one test of --real-images that .ci/run runs.
func TestRealImagesOnRealPods(t *testing.T) {
	reckon, dir := tier.ReckonPathForKind(t), t.TempDir()
	markers := []string{"variable-6f1c29", "setting-83be07", "password-d54a90"}
	write(t, filepath.Join(dir, "all.yaml"), helloManifest("no-shell", "lifecycle: {preStop: {exec: {command: [/bin/sh, -c, sleep 5]}}}")+
		helloManifest("sleeps", "lifecycle: {preStop: {sleep: {seconds: 5}}}, env: [{name: VARIABLE, value: "+markers[0]+"}], "+
			"envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: login}}]")+
		helloManifest("no-program", "command: [/missing]")+helloManifest("privileged", "securityContext: {privileged: true}")+
		"---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {SETTING: "+markers[1]+"}}\n"+
		"---\n{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {PASSWORD: "+markers[2]+"}}\n")
	image, before := buildHello(t), engineObjects(t)

	rows := scoresOf(t, dir, reckon+" test all.yaml --real-images --question update --map-image hello="+image)
	for name, want := range map[string]struct {
		answer scorecard.Answer
		detail string
	}{
		"no-shell":   {scorecard.Unsafe, "no /bin/sh"},
		"sleeps":     {scorecard.Safe, "0 of "},
		"no-program": {scorecard.NotTested, "/missing"},
		"privileged": {scorecard.NotTested, "privileged"},
	} {
		if got := rows[name].Results; len(got) != 1 || got[0].Answer != want.answer || !strings.Contains(got[0].Detail, want.detail) {
			t.Errorf("%s: got %+v, want %s with %q", name, got, want.answer, want.detail)
		}
	}
	isLogged := false
	for path, text := range filesBelow(t, filepath.Join(dir, "results")) {
		if strings.Contains(path, judge.ApplicationLogDir) {
			isLogged = isLogged || strings.Contains(text, strings.Join(markers, ""))
			continue
		}
		for _, marker := range markers {
			if strings.Contains(text, marker) || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte(marker))) {
				t.Errorf("%s contains %s", path, marker)
			}
		}
	}
	if !isLogged {
		t.Error("no container logged the three values, so the pods did not get them")
	}
	if after := engineObjects(t); after != before {
		t.Errorf("the engine had\n%s\nand now has\n%s", before, after)
	}
}

// filesBelow returns the content of each file by its path. It decompresses recordings.
func filesBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	out := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		out[path] = read(t, path)
		if filepath.Ext(path) != ".zst" {
			return nil
		}
		r, err := zstd.NewReader(strings.NewReader(out[path]))
		if err != nil {
			return err
		}
		defer r.Close()
		text, err := io.ReadAll(r)
		out[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestInterruptedRealImagesOnRealPods(t *testing.T) {
	reckon, dir := tier.ReckonPathForKind(t), t.TempDir()
	write(t, filepath.Join(dir, "all.yaml"), helloManifest("sleeps", "lifecycle: {preStop: {sleep: {seconds: 5}}}"))
	image := buildHello(t)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			before := engineObjects(t)
			cmd := exec.CommandContext(t.Context(), reckon, "run", "deployment", "-v", "--real-images", "--deployment", "all.yaml",
				"--set", "script=[update]", "--map-image", "hello="+image)
			cmd.Dir = dir
			progress, err := cmd.StderrPipe()
			if err != nil || cmd.Start() != nil {
				t.Fatal("cannot start reckon", err)
			}
			var log bytes.Buffer
			isSignaled := false
			for lines := bufio.NewScanner(io.TeeReader(progress, &log)); lines.Scan(); {
				if !isSignaled && strings.HasSuffix(lines.Text(), ": 1 update") {
					isSignaled = cmd.Process.Signal(signal) == nil
				}
			}
			if err := cmd.Wait(); !isSignaled || err == nil {
				t.Fatalf("the run was not interrupted in its update:\n%s", &log)
			}
			if signal == syscall.SIGKILL {
				if engineObjects(t) == before {
					t.Fatal("the killed run left nothing to clean")
				}
				run(t, dir, reckon+" clean")
			}
			if after := engineObjects(t); after != before {
				t.Errorf("the engine had\n%s\nand now has\n%s", before, after)
			}
		})
	}
}

// TestApplicationsOnRealPods repeats the table in results/applications. It needs Debian 12.
func TestApplicationsOnRealPods(t *testing.T) {
	const applications = "harness/testdata/applications"
	command := tier.ReckonPathForKind(t) + " test --real-images --results " + t.TempDir()
	run(t, applications, "./images")
	const early, ready = judge.CauseStoppedEarly, judge.CauseReadyEarly
	causes := map[string]judge.CauseKind{"apache": early, "closes": early, "closes-sleep": "", "gunicorn": early, "java": early, "nginx": early,
		"no-handler": "", "no-probe": ready, "no-shell": judge.CauseHookFailed, "own-delay": "", "redis": early,
		"tcp-probe":       ready,
		"fails-readiness": ""}
	rows := scoresOf(t, applications, command+" as-written --question update")
	for name, cause := range causes {
		if cause != "" && !hasCause(rows[name], cause) {
			t.Errorf("%s: the cause %s is not in %+v", name, cause, rows[name].Application)
		}
		if got := rows[name].Worst(); (got == scorecard.Unsafe) != (cause != "") || !got.IsDecided() {
			t.Errorf("%s: %+v does not agree with kubectl", name, rows[name].Results)
		}
	}
	if row := rows["fails-readiness"]; row.Worst() != scorecard.Safe ||
		!strings.Contains(row.Assume, "shutdownDelay: 5s") {
		t.Errorf("fails-readiness: got %+v and the settings %s", row.Results, row.Assume)
	}
	for _, arguments := range []string{" fixed --question update", " canary shop"} {
		for name, row := range scoresOf(t, applications, command+arguments) {
			for _, r := range row.Results {
				if !slices.Contains([]scorecard.Answer{scorecard.Safe, scorecard.Caution, scorecard.NotApplicable}, r.Answer) {
					t.Errorf("%s, %s: %s: %s", name, r.Question, r.Answer, r.Detail)
				}
			}
		}
	}
}
