package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/workflow/exit"
)

func newDoctor(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check what this machine can do, and say what each lack means",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return a.doctor(cmd.Context(), output) },
	}
	outputs(cmd, &output, "text", "json")
	return cmd
}

// diagnosis is the result of one check of `reckon doctor`.
type finding struct {
	ok       bool
	what     string
	optional bool // drills on embedded clusters work even if this check fails
}

func (a *app) doctor(ctx context.Context, output string) error {
	cache, err := a.cacheDir()
	if err != nil {
		return exit.UsageError(err)
	}
	looks := []func(context.Context) []finding{
		func(ctx context.Context) []finding {
			return []finding{platform(), goCommand(ctx), compiler(), freeDisk(cache), freeMemory(), openFiles()}
		},
		func(ctx context.Context) []finding { return []finding{a.registry(ctx)} },
		a.kindFindings,
		func(ctx context.Context) []finding { return []finding{nodeBuild(ctx)} },
	}
	if a.system() != "linux" { // the other checks are about running clusters
		looks = []func(context.Context) []finding{a.notLinux}
	}
	var all []finding
	for _, look := range looks {
		found := within(ctx, look)
		if ctx.Err() != nil { // the results of an interrupted check are unreliable
			return &exit.Error{Code: exit.Aborted, Err: errors.New("interrupted: not everything was looked at")}
		}
		if all = append(all, found...); output == "text" { // print each result as soon as it is known
			a.tell(found)
		}
	}
	if output == "json" {
		if err := a.tellJSON(all); err != nil {
			return err
		}
	}
	if bad := lacks(all); bad > 0 {
		return &exit.Error{Code: exit.Invalid, Err: fmt.Errorf("%d lacks: see above", bad)}
	}
	return nil
}

// diagnosisTimeout limits each group of checks, so that a hanging container engine or registry is
// reported and does not block the command. It is far longer than the checks normally take.
const lookTimeout = 2 * time.Minute

func within(ctx context.Context, look func(context.Context) []finding) []finding {
	ctx, cancel := context.WithTimeoutCause(ctx, lookTimeout, fmt.Errorf("no answer within %s", lookTimeout))
	defer cancel()
	return look(ctx)
}

// countFailures counts the failed checks that are not optional.
func lacks(all []finding) int {
	return len(all) - len(slices.DeleteFunc(slices.Clone(all), func(f finding) bool { return !f.ok && !f.optional }))
}

func (a *app) tell(findings []finding) {
	for _, f := range findings {
		mark := "ok  "
		switch {
		case !f.ok && f.optional:
			mark = "lack"
		case !f.ok:
			mark = "LACK"
		}
		a.page().Text(mark+"  ", f.what)
	}
}

func (a *app) tellJSON(findings []finding) error {
	type line struct {
		OK       bool   `json:"ok"`
		Optional bool   `json:"optional"`
		Finding  string `json:"finding"`
	}
	out := []line{}
	for _, f := range findings {
		out = append(out, line{f.ok, f.optional, f.what})
	}
	return encode(a.Out, out)
}

func platform() finding {
	return finding{ok: true, what: fmt.Sprintf("%s/%s, %d CPUs", runtime.GOOS, runtime.GOARCH, runtime.NumCPU())}
}

func (a *app) notLinux(context.Context) []finding {
	return []finding{{what: fmt.Sprintf("%s/%s: check, predict, search and the commands that read recordings work here. Drills need Linux: %s",
		a.system(), runtime.GOARCH, dockerRun([]string{"run", "default"}))}}
}

func goCommand(ctx context.Context) finding {
	out, err := exec.CommandContext(ctx, "go", "env", "GOVERSION").Output()
	if ctx.Err() != nil {
		return finding{ok: false, what: fmt.Sprintf("the go command: %v", context.Cause(ctx))}
	}
	if err != nil {
		return finding{optional: true, what: "no go command in PATH: components can be downloaded or imported, and not compiled"}
	}
	return finding{ok: true, what: "Go " + strings.TrimSpace(strings.TrimPrefix(string(out), "go")) + ": compiles components; for one that needs a newer Go, it switches toolchains if GOTOOLCHAIN allows that"}
}

func compiler() finding {
	if _, err := exec.LookPath("gcc"); err != nil {
		return finding{ok: true, what: "no gcc: only `make test-race` needs it"}
	}
	return finding{ok: true, what: "gcc: `make test-race` can use the race detector"}
}

// Building Kubernetes and one controller fills about 10 GB of the caches.
const leastDisk, wantDisk, wantMemory, wantFiles = 2 << 30, 12 << 30, 2 << 30, 4096

func freeDisk(dir string) finding {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		var s unix.Statfs_t
		if unix.Statfs(dir, &s) == nil {
			free := s.Bavail * uint64(s.Bsize)
			return finding{ok: free >= wantDisk, optional: free >= leastDisk,
				what: fmt.Sprintf("%d GB free at %s: downloaded components take 1 GB, compiling them about 10", free>>30, dir)}
		}
	}
	return finding{ok: false, what: "the free disk space cannot be read"}
}

func freeMemory() finding {
	text, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return finding{ok: false, what: "the free memory cannot be read"}
	}
	var kb uint64
	for line := range strings.Lines(string(text)) {
		if _, err := fmt.Sscanf(line, "MemAvailable: %d kB", &kb); err == nil {
			break
		}
	}
	return finding{ok: kb<<10 >= wantMemory, what: fmt.Sprintf("%d MB of memory available: a cluster with its controller takes about 1 GB, linking the API server 1.5 GB", kb>>10)}
}

func openFiles() finding {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return finding{ok: false, what: "the limit of open files cannot be read"}
	}
	return finding{ok: limit.Max >= wantFiles, what: fmt.Sprintf("%d open files allowed: four clusters at a time want %d (ulimit -n)", limit.Max, wantFiles)}
}

func (a *app) registry(ctx context.Context) finding {
	b, err := a.builder(a.newStatus())
	if err != nil {
		return finding{ok: false, what: err.Error()}
	}
	if _, err := b.Versions(ctx, toolchain.Catalogue()[0].Name); err != nil {
		return finding{optional: true, what: registryProblem(err)}
	}
	return finding{ok: true, what: "the Go module registry answers"}
}

// registryProblem describes an error from listing the versions of a component.
func registryProblem(err error) string {
	if errors.Is(err, toolchain.ErrNoGo) {
		return "the Go module registry was not queried, because there is no usable go command"
	}
	return "the go command could not list versions from the Go module registry"
}
