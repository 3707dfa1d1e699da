package cli

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
)

func (a *app) builder(st *progress.Printer) (*toolchain.Builder, error) {
	cache, err := a.cacheDir()
	if err != nil {
		return nil, err
	}
	sources, err := toolchain.ParseSources(a.sources)
	if err != nil {
		return nil, exit.UsageError(fmt.Errorf("--source: %w", err))
	}
	return &toolchain.Builder{CacheDir: cache, Progress: st, Now: a.Clock.Now, AllowedSources: sources}, nil
}

func (a *app) engine(results string, keep bool, st *progress.Printer) (*engine.Engine, error) {
	builder, err := a.builder(st)
	if err != nil {
		return nil, err
	}
	clusters, err := a.clustersDir()
	if err != nil {
		return nil, err
	}
	e := campaignrun.NewEngine(results, clusters, builder, a.Clock, st)
	e.KeepCluster, e.ReckonVersion = keep, ownVersion()
	return e, nil
}

// addSourceFlag registers --source, and its hidden alias --from, on a command that downloads or builds
// components.
func (a *app) addSourceFlag(cmd *cobra.Command) {
	a.addSourceFlagWithoutAlias(cmd)
	addFlagAlias(cmd, &a.sources, "source", "from")
}

func (a *app) addSourceFlagWithoutAlias(cmd *cobra.Command) {
	cmd.Flags().StringVar(&a.sources, "source", "", "where to get components, in order of preference (default "+
		strings.Join(toolchain.SelectableSources(), ",")+")")
	complete(cmd, "source", toolchain.SelectableSources())
}

// writesToTerminal reports whether a person, and not a script, reads standard output.
func (a *app) writesToTerminal() bool {
	f, ok := a.Out.(*os.File)
	return a.assumesTerminal || ok && term.IsTerminal(int(f.Fd()))
}

// textOptions returns the options for text output. Colour and width are set only for a terminal.
func (a *app) textOptions() report.TextOptions {
	f, ok := a.Out.(*os.File)
	if !ok || !a.writesToTerminal() {
		return report.TextOptions{Verbose: a.verbose}
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		width = 0
	}
	return report.TextOptions{Color: a.Getenv("NO_COLOR") == "", Width: width, Verbose: a.verbose}
}

func (a *app) newStatus() *progress.Printer { return progress.NewPrinter(a.Err, a.Clock, a.quiet) }
