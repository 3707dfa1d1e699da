package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/scenario"
)

// A target is the program that is mutated to measure a component's gate.
type target struct {
	// component is built from the mutated sources, and version is its default release.
	component, version string
	// dirs are the main packages of the controllers.
	dirs []string
	// isShared is set if all runs on a cluster share one process.
	isShared bool
}

var targets = map[string]target{
	// These leave out the metric providers, the kubectl plugin, generated code, and what only starts the process.
	scenario.ArgoRollouts: {component: scenario.ArgoRollouts, version: "v1.10.1", dirs: []string{
		"analysis", "experiments", "ingress", "rollout", "service", "pkg/apis/rollouts/validation", "utils/analysis",
		"utils/annotations", "utils/conditions", "utils/controller", "utils/defaults", "utils/evaluate",
		"utils/experiment", "utils/ingress", "utils/istio", "utils/replicaset", "utils/rollout", "utils/service",
		"utils/template"}},
	scenario.Kubernetes: {component: scenario.ControllerManager, version: "v1.34.3", isShared: true,
		dirs: []string{deploymentDir, statefulSetDir, disruptionDir}},
}

const (
	deploymentDir  = "pkg/controller/deployment"
	statefulSetDir = "pkg/controller/statefulset"
	disruptionDir  = "pkg/controller/disruption"
)

func (t target) module() string { return toolchain.ComponentByName(t.component).Module }

// copySources replaces dir with the program's sources.
func (t target) copySources(ctx context.Context, o options, dir string) error {
	from := o.source
	if from == "" {
		// The directory is outside of this module, whose go.sum must not change.
		text, err := runGo(ctx, os.TempDir(), "mod", "download", "-json", t.module()+"@"+o.version)
		var found struct{ Dir string }
		if err := cmp.Or(err, json.Unmarshal(text, &found)); err != nil {
			return err
		}
		from = found.Dir
	}
	if err := cmp.Or(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(from))); err != nil {
		return err
	}
	if t.component == scenario.ControllerManager && o.source == "" {
		return usePublishedStaging(ctx, dir, o.version)
	}
	return nil
}

var stagingDir = regexp.MustCompile(`=> \./staging/src/(\S+)`)

// usePublishedStaging makes the module of Kubernetes buildable. It has neither its staging modules nor their vendor
// directory.
func usePublishedStaging(ctx context.Context, dir, version string) error {
	file := filepath.Join(dir, "go.mod")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	text = stagingDir.ReplaceAll(text, []byte("=> $1 v0"+strings.TrimPrefix(version, "v1")))
	err = cmp.Or(os.WriteFile(file, text, 0o644), os.RemoveAll(filepath.Join(dir, "go.work")),
		os.RemoveAll(filepath.Join(dir, "vendor")))
	if err == nil {
		_, err = runGo(ctx, dir, "list", "-mod=mod", "-deps", "./cmd/kube-controller-manager") // it completes go.sum
	}
	return err
}

func runGo(ctx context.Context, dir string, args ...string) ([]byte, error) {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir, command.Stderr = dir, os.Stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return out, nil
}
