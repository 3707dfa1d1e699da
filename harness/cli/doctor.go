package cli

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/machine"
	"reckon.dev/reckon/harness/workflow/exit"
)

func newDoctor(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check that this machine can run drills",
		Long: `Check Go, disk space, memory, the open file limit and the requirements of kind.

` + exitCodes{
			exit.CodePass:    "drills can run, possibly with warnings",
			exit.CodeInvalid: "a required check failed",
		}.help(exit.CodeAborted),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.doctor(cmd.Context(), output) },
	}
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}

// diagnosis is the result of one check of `reckon doctor`.
type diagnosis struct {
	ok       bool
	what     string
	optional bool // drills on embedded clusters work even if this check fails
}

func (a *app) doctor(ctx context.Context, output string) error {
	cache, err := a.cacheDir()
	if err != nil {
		return exit.UsageError(err)
	}
	checks := []func(context.Context) []diagnosis{
		func(ctx context.Context) []diagnosis {
			return []diagnosis{diagnosePlatform(), diagnoseGo(ctx), diagnoseGCC(), diagnoseDisk(cache),
				diagnoseMemory(), diagnoseOpenFiles()}
		},
		func(ctx context.Context) []diagnosis { return []diagnosis{a.diagnoseRegistry(ctx)} },
		a.diagnoseKind,
		func(ctx context.Context) []diagnosis { return []diagnosis{diagnoseNodeBuild(ctx)} },
	}
	if a.system() != "linux" { // the other checks are about running clusters
		checks = []func(context.Context) []diagnosis{a.diagnoseNonLinux}
	}
	var all []diagnosis
	for _, diagnose := range checks {
		found := withDiagnosisTimeout(ctx, diagnose)
		if ctx.Err() != nil { // the results of an interrupted check are unreliable
			return &exit.Error{Code: exit.CodeAborted, Err: errors.New("interrupted before all checks finished")}
		}
		all = append(all, found...)
		if output == "text" { // print each result as soon as it is known
			a.printDiagnoses(found)
		}
	}
	if output == "json" {
		if err := a.printDiagnosesJSON(all); err != nil {
			return err
		}
	}
	if bad := lists.Count(all, func(d diagnosis) bool { return !d.ok && !d.optional }); bad > 0 {
		return &exit.Error{Code: exit.CodeInvalid, Err: fmt.Errorf("%d required check(s) failed; see above", bad)}
	}
	return nil
}

// diagnosisTimeout limits each group of checks, so that a hanging container engine or registry is
// reported and does not block the command. It is far longer than the checks normally take.
const diagnosisTimeout = 2 * time.Minute

func withDiagnosisTimeout(ctx context.Context, diagnose func(context.Context) []diagnosis) []diagnosis {
	ctx, cancel := context.WithTimeoutCause(ctx, diagnosisTimeout, fmt.Errorf("no response within %s", diagnosisTimeout))
	defer cancel()
	return diagnose(ctx)
}

func (a *app) printDiagnoses(findings []diagnosis) {
	for _, f := range findings {
		mark := "ok  "
		switch {
		case !f.ok && f.optional:
			mark = "warn"
		case !f.ok:
			mark = "FAIL"
		}
		a.newPrinter().PrintParagraph(mark+"  ", f.what)
	}
}

func (a *app) printDiagnosesJSON(findings []diagnosis) error {
	type line struct {
		OK       bool   `json:"ok"`
		Optional bool   `json:"optional"`
		Finding  string `json:"finding"`
	}
	out := []line{}
	for _, f := range findings {
		out = append(out, line{f.ok, f.optional, f.what})
	}
	return report.EncodeJSON(a.Out, out)
}

func diagnosePlatform() diagnosis {
	return diagnosis{ok: true, what: fmt.Sprintf("%s/%s, %d CPUs", runtime.GOOS, runtime.GOARCH, runtime.NumCPU())}
}

func (a *app) diagnoseNonLinux(context.Context) []diagnosis {
	return []diagnosis{{what: fmt.Sprintf(
		"%s/%s: check, predict, search and the commands that read recordings work here. Drills need Linux: %s",
		a.system(), runtime.GOARCH, dockerRun([]string{"run", "default"}))}}
}

func diagnoseGo(ctx context.Context) diagnosis {
	out, err := exec.CommandContext(ctx, "go", "env", "GOVERSION").Output()
	if ctx.Err() != nil {
		return diagnosis{what: fmt.Sprintf("the go command: %v", context.Cause(ctx))}
	}
	if err != nil {
		return diagnosis{optional: true, what: "no go command in PATH: components can be downloaded or imported, but not compiled"}
	}
	return diagnosis{ok: true, what: "Go " + strings.TrimSpace(strings.TrimPrefix(string(out), "go")) +
		": can compile components, and switches to a newer toolchain when needed if GOTOOLCHAIN allows it"}
}

func diagnoseGCC() diagnosis {
	if _, err := exec.LookPath("gcc"); err != nil {
		return diagnosis{ok: true, what: "no gcc: only `make test-race` needs it"}
	}
	return diagnosis{ok: true, what: "gcc: `make test-race` can use the race detector"}
}

// Building Kubernetes and one controller fills about 10 GB of the caches.
const minDisk, recommendedDisk, minMemory, minOpenFiles = 2 << 30, 12 << 30, 2 << 30, 4096

func diagnoseDisk(dir string) diagnosis {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		var s unix.Statfs_t
		if unix.Statfs(dir, &s) == nil {
			free := s.Bavail * uint64(s.Bsize)
			return diagnosis{ok: free >= recommendedDisk, optional: free >= minDisk,
				what: fmt.Sprintf("%d GB free at %s: downloaded components need 1 GB, and compiling them needs about 10 GB", free>>30, dir)}
		}
	}
	return diagnosis{what: "the free disk space cannot be read"}
}

func diagnoseMemory() diagnosis {
	free := machine.Current().MemoryBytes
	if free == 0 {
		return diagnosis{what: "the free memory cannot be read"}
	}
	return diagnosis{ok: free >= minMemory,
		what: fmt.Sprintf("%d MB of memory available: a cluster with its controller needs about 1 GB, and compiling the API server 1.5 GB",
			free>>20)}
}

func diagnoseOpenFiles() diagnosis {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return diagnosis{what: "the limit of open files cannot be read"}
	}
	return diagnosis{ok: limit.Max >= minOpenFiles,
		what: fmt.Sprintf("%d open files allowed: four parallel clusters need %d (ulimit -n)", limit.Max, minOpenFiles)}
}

func (a *app) diagnoseRegistry(ctx context.Context) diagnosis {
	b, err := a.builder(a.newStatus())
	if err != nil {
		return diagnosis{what: err.Error()}
	}
	if _, err := b.AvailableVersions(ctx, toolchain.Catalogue()[0].Name); err != nil {
		return diagnosis{optional: true, what: registryProblem(err)}
	}
	return diagnosis{ok: true, what: "the Go module registry is reachable"}
}

// registryProblem describes an error from listing the versions of a component.
func registryProblem(err error) string {
	if errors.Is(err, toolchain.ErrNoGo) {
		return "the Go module registry was not queried, because there is no usable go command"
	}
	return "the go command could not list versions from the Go module registry"
}
