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
	code = code.OrInterrupted(ctx)
	if code.Err != nil {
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
	quiet, verbose  bool
	cache           string
	clusters        string
	sources         string
	args            []string // the command line, without the program's name
	goos            string   // replaces runtime.GOOS in tests
	assumesTerminal bool     // makes tests see the output for people
}

func newRoot(a *app) *cobra.Command {
	root := asGroup(&cobra.Command{
		Use:   "reckon",
		Short: "Test what updates, rollbacks and controller upgrades do to Kubernetes workloads",
		Long: `Reckon tests what updates, rollbacks and controller upgrades do to your
Kubernetes workloads. Start in the repository that holds your manifests:

  reckon check .   What would go wrong?             seconds, no cluster
  reckon test .    Does it really go wrong?         minutes, real controllers
  reckon gate      What does this upgrade change?   minutes, two versions

test, gate and run start their own temporary cluster on this machine.`,
		Example: examples("reckon check . --against origin/main", "reckon test .",
			"reckon gate argo-rollouts v1.8.3 v1.9.2 --manifests .", "reckon run default"),
		SilenceErrors: true, SilenceUsage: true,
		Version: ownVersion(),
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			err := cmp.Or(a.checkTargetFlags(cmd, args), a.checkPlatform(cmd))
			if err == nil && removesCrashedClusters(cmd) {
				a.removeCrashedClusters(cmd.Context())
			}
			return err
		},
	})
	root.SetFlagErrorFunc(explainUnknownFlag)
	root.PersistentFlags().BoolVarP(&a.quiet, "quiet", "q", false, "do not print progress on standard error")
	root.PersistentFlags().BoolVarP(&a.verbose, "verbose", "v", false, "print full details")
	root.PersistentFlags().StringVar(&a.cache, "cache", "",
		"directory for components and clusters (default: reckon in the user cache directory)")
	root.PersistentFlags().StringVar(&a.clusters, "clusters", "", "directory for clusters (default: clusters in the cache directory)")
	addCommandGroup(root, "Start here", newCheck(a), newTest(a), newGate(a))
	addCommandGroup(root, "Run one test (a scenario) or a file of tests (a drill)", newRun(a), interruptible(newPredict(a)),
		interruptible(newScenarios(a)), interruptible(newDrills(a)), interruptible(newPlan(a)), interruptible(newSchema(a)))
	addCommandGroup(root, "Investigate a problem", newSearch(a), newChaos(a), newBisect(a), interruptible(newImport(a)))
	addCommandGroup(root, "Use an existing cluster", interruptible(newTrust(a)), newWatch(a))
	addCommandGroup(root, "Work with results", interruptible(newReport(a)), interruptible(newCompare(a)),
		interruptible(newCampaigns(a)), interruptible(newHistory(a)), newMerge(a), interruptible(newJudge(a)))
	addCommandGroup(root, "Set up this machine", newDoctor(a), newBuild(a), newCluster(a), newClean(a))
	root.AddCommand(newVersion(a), newWorker(a))
	addDefaultExitCodes(root)
	root.SetGlobalNormalizationFunc(normalizeFlagName)
	a.useShortHelp(root, cmp.Or(a.textOptions().Width, helpWidth))
	return root
}

// The help lists commands in the order in which they are added, so that the common ones come first.
func init() { cobra.EnableCommandSorting = false }

// addCommandGroup adds commands to root under a heading in its help.
func addCommandGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
		root.AddCommand(cmd)
	}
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
		names := lists.Map(lists.Filter(cmd.Commands(), func(c *cobra.Command) bool { return !c.Hidden }), (*cobra.Command).Name)
		return exit.UsageError(fmt.Errorf("unknown command %q for %q%s; available commands: %s", args[0], cmd.CommandPath(),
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
		err = fmt.Errorf("%w; choose a cache directory with --cache DIR", err)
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
	return fmt.Errorf("%w: cannot create the cache directory %s; choose another with --cache DIR", err, cache)
}

// clustersDir returns the directory that has one subdirectory for each cluster.
func (a *app) clustersDir() (string, error) {
	dir, err := filepath.Abs(a.clusters)
	if a.clusters == "" {
		dir, err = a.cacheDir()
		dir = filepath.Join(dir, "clusters")
	}
	if err == nil && strings.Contains(dir, ",") {
		return "", fmt.Errorf("%s: kwok does not support paths with a comma; choose another directory with --clusters DIR", dir)
	}
	return dir, err
}
