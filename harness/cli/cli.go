// Package cli implements Reckon's command line. Each command parses its flags, calls a package
// below harness/workflow, prints the result and returns an exit code.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
)

// Environment holds the output streams, environment and clock of a command.
type Environment struct {
	Out, Err io.Writer
	// Getenv returns the value of an environment variable.
	Getenv func(string) string
	Clock  clock.WithTicker
}

// Main runs one command and returns its exit code.
func Main(ctx context.Context, args []string, streams Environment) int {
	ctx, stop := signal.NotifyContext(ctx, shutdownSignals()...)
	defer stop()
	a := &app{Environment: streams, args: args}
	root := newRoot(a)
	root.SetArgs(append([]string{}, args...)) // nil would mean os.Args
	root.SetOut(streams.Out)
	root.SetErr(streams.Err)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exit.CodePass
	}
	code, ok := errors.AsType[*exit.Error](err)
	if !ok { // cobra rejected a flag or the number of arguments
		code = &exit.Error{Code: exit.CodeUsage, Err: fmt.Errorf("%w (usage: %s)", err, cmd.UseLine())}
	}
	if code = code.OrInterrupted(ctx); code.Err != nil {
		progress.PrintError(streams.Err, a.withCacheHint(code.Err).Error())
	}
	return code.Code
}

// exitWith returns err if it is not nil. Otherwise it returns an error that only sets the exit
// code, or nil if that code is 0.
func exitWith(code int, err error) error {
	if err != nil || code == exit.CodePass {
		return err
	}
	return &exit.Error{Code: code}
}

// shutdownSignals returns the signals that make a command clean up and exit. SIGHUP is left out if
// the process was started with it ignored, as by nohup.
func shutdownSignals() []os.Signal {
	out := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		out = append(out, syscall.SIGHUP)
	}
	return out
}

// app holds the streams and global flags that all commands share.
type app struct {
	Environment
	quiet, verbose bool
	cache          string
	clusters       string
	from           string
	args           []string // the command line, without the program's name
	goos           string   // replaces runtime.GOOS in tests
}

// helpWidth is the width of the help text when standard output is not a terminal.
const helpWidth = 80

func newRoot(a *app) *cobra.Command {
	root := asGroup(&cobra.Command{
		Use:   "reckon",
		Short: "Chaos and drill runner for Kubernetes controllers, with an answer key",
		Long: `Reckon brings up a real cluster with real controllers, plays a scenario, records
what really happened, and holds the recording against what a model of that
controller version predicts.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid,
			exit.CodeAborted, exit.CodeRefused, exit.CodeCleanupFailed),
		Example: examples("reckon predict rollback-window --version argo-rollouts=v1.9.2", "reckon run default",
			"reckon gate argo-rollouts v1.8.3 v1.9.2"),
		SilenceErrors: true, SilenceUsage: true,
		Version: ownVersion(),
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			return cmp.Or(a.checkTargetFlags(cmd, args), a.checkPlatform(cmd))
		},
	})
	root.SetFlagErrorFunc(explainUnknownFlag)
	root.PersistentFlags().BoolVarP(&a.quiet, "quiet", "q", false, "no progress on standard error")
	root.PersistentFlags().BoolVarP(&a.verbose, "verbose", "v", false, "tell every run in full, however many there are")
	root.PersistentFlags().StringVar(&a.cache, "cache", "",
		"directory of built components and clusters (default: reckon in the user's cache directory)")
	root.PersistentFlags().StringVar(&a.clusters, "clusters", "", "directory of clusters (default: clusters in the cache directory)")
	root.AddCommand(
		newRun(a), newWorker(a), interruptible(newCampaigns(a)), newMerge(a), interruptible(newPlan(a)),
		interruptible(newPredict(a)), newCheck(a), interruptible(newJudge(a)), interruptible(newReport(a)),
		interruptible(newCompare(a)), newGate(a), newBisect(a), newSearch(a), interruptible(newScenarios(a)), interruptible(newDrills(a)),
		newBuild(a), newCluster(a), interruptible(newTrust(a)), newWatch(a), interruptible(newImport(a)),
		newDoctor(a), newClean(a), interruptible(newSchema(a)), newVersion(a),
	)
	root.SetGlobalNormalizationFunc(normalizeFlagName)
	width := cmp.Or(a.textOptions().Width, helpWidth)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", fmt.Sprintf(".FlagUsagesWrapped %d", width)))
	return root
}

// interruptible makes cmd return immediately on a signal. Use it only for commands that have
// nothing to clean up.
func interruptible(cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		_, err := exit.CallInterruptibly(cmd.Context(), func() (struct{}, error) { return struct{}{}, run(cmd, args) })
		return err
	}
	return cmd
}

// asGroup configures a command that only has subcommands. It prints its help when called alone, and
// rejects an unknown subcommand.
func asGroup(cmd *cobra.Command) *cobra.Command {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		names := lists.Map(cmd.Commands(), (*cobra.Command).Name)
		return exit.UsageError(fmt.Errorf("unknown command %q for %q%s; there are %s", args[0], cmd.CommandPath(),
			suggest.DidYouMean(args[0], names), strings.Join(names, ", ")))
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	return cmd
}

// cacheDir returns the directory for data that outlives a run.
func (a *app) cacheDir() (string, error) {
	if a.cache != "" {
		return filepath.Abs(a.cache)
	}
	dir, err := toolchain.DefaultCacheDir()
	if err != nil {
		err = fmt.Errorf("%w; --cache names one", err)
	}
	return dir, err
}

// withCacheHint suggests --cache if err is a failure to create the default cache directory.
func (a *app) withCacheHint(err error) error {
	path, ok := errors.AsType[*fs.PathError](err)
	cache, cacheErr := a.cacheDir()
	if !ok || cacheErr != nil || a.cache != "" || path.Op != "mkdir" || !strings.HasPrefix(cache+"/", path.Path+"/") {
		return err
	}
	return fmt.Errorf("%w: the cache %s cannot be made, --cache DIR names another", err, cache)
}

// clustersDir returns the directory that has one subdirectory for each cluster.
func (a *app) clustersDir() (string, error) {
	dir, err := filepath.Abs(a.clusters)
	if a.clusters == "" {
		dir, err = a.cacheDir()
		dir = filepath.Join(dir, "clusters")
	}
	if err == nil && strings.Contains(dir, ",") {
		return "", fmt.Errorf("%s: kwok takes a path with a comma for two, --clusters DIR names one without", dir)
	}
	return dir, err
}
