//go:build linux

package scheduler_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// envRoot makes the test binary run a two-cell suite in the given directory. A subprocess is needed
// because Ginkgo allows only one suite per process.
const envRoot = "RECKON_TEST_SUITE_ROOT"

func TestMain(m *testing.M) {
	if root := os.Getenv(envRoot); root != "" {
		runHelperProcess(root)
		return
	}
	os.Exit(m.Run())
}

// cell is one line of the subprocess's output.
type cell struct {
	Name    string
	Aborted bool
	Outcome judge.Outcome
	Err     string
}

// A cell that exceeds its timeout is torn down without affecting other cells.
func TestTimeoutEndsOnlyOneCell(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	tier.BinariesDir(t)
	root := t.TempDir()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), envRoot+"="+root)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, stderr.String())
	}
	got := map[string]cell{}
	for scanner := bufio.NewScanner(strings.NewReader(string(out))); scanner.Scan(); {
		var c cell
		if err := json.Unmarshal(scanner.Bytes(), &c); err != nil {
			t.Fatalf("standard output has more than results: %s", scanner.Text())
		}
		got[c.Name] = c
	}
	if c := got[slow]; !c.Aborted || c.Outcome != "" {
		t.Errorf("the cell that hangs: %+v", c)
	}
	if c := got[quick]; c.Aborted || c.Outcome != judge.Pass {
		t.Errorf("the cell beside it: %+v", c)
	}
	strays, err := process.FindMarked(func(m process.Mark) bool { return m.ClustersDir == filepath.Join(root, "clusters") })
	if err != nil || len(strays) > 0 {
		t.Errorf("processes left: %v, %v", strays, err)
	}
	if entries, err := os.ReadDir(filepath.Join(root, "clusters")); err != nil || len(entries) > 0 {
		t.Errorf("directories left: %v, %v", entries, err)
	}
}

const (
	slow  = "rollback-window[quiet=10m]"
	quick = "rollback-window[quiet=1s]"
)

func runHelperProcess(root string) {
	if err := runSuite(root); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runSuite(root string) error {
	d, err := drills.Find("rollback-window")
	if err != nil {
		return err
	}
	d.Spec.Scenarios[0].Matrix = map[string][]any{"quiet": {"10m", "1s"}}
	p, err := plan.New(d, plan.Overrides{Parallel: 2, ParamAssignments: []string{"replicas=1", "minPodsPerReplicaSet=0", "ramp=200ms"}}, rolloutproblem.Validator{})
	if err != nil {
		return err
	}
	e := &engine.Engine{
		ResultsDir: root, Builder: &toolchain.Builder{}, Clock: clock.RealClock{},
		OnProgress: func(p engine.Progress) { fmt.Fprintln(os.Stderr, p.Cell, p.Text) },
		ProviderFor: func(_ plan.Cell, parts engine.Artifacts) (cluster.Provider, error) {
			return providers.New(cluster.ProviderEmbedded, providers.Config{ClustersDir: filepath.Join(root, "clusters"), Artifacts: parts})
		},
	}
	s := &scheduler.Suite{
		Plan: p,
		Timeout: func(c plan.Cell) time.Duration {
			if c.Name == slow {
				return 5 * time.Second
			}
			return time.Hour
		},
		RunCell: func(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
			parts, err := e.BuildComponents(ctx, c)
			if err != nil {
				return nil, err
			}
			return e.Run(ctx, c, parts, repetition)
		},
	}
	results, err := s.RunWithGinkgo(context.Background(), scheduler.Options{})
	if err := errors.Join(err, e.Close(context.Background())); err != nil {
		return err
	}
	for _, r := range results {
		c := cell{Name: r.Cell.Name}
		if r.Err != nil {
			c.Err = r.Err.Error()
			_, c.Aborted = errors.AsType[*engine.AbortError](r.Err)
		} else {
			c.Outcome = r.Outcome.Run.Verdict.Outcome
		}
		if err := json.NewEncoder(os.Stdout).Encode(c); err != nil {
			return err
		}
	}
	return nil
}
