package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
)

// checkFlags are the flags of `reckon check`.
type checkFlags struct {
	render.Options
	version, from, to, against, baseline string
	outputs                              []string
	deep                                 time.Duration
}

func newCheck(a *app) *cobra.Command {
	f := &checkFlags{}
	cmd := &cobra.Command{
		Use:   "check PATH...|-",
		Short: "Find the Rollouts that a rollback, an abort or an update would hurt, without a cluster",
		Long: `Ask the model of a version what happens to each Rollout when it is updated, rolled
back, aborted, scaled and so on, at the most and at the fewest replicas that its
autoscaler allows; and to Deployments and StatefulSets when they are restarted, applied
or drained. Paths are manifests, Helm charts, and directories with both and with
Applications of Argo CD.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeAborted),
		Example: examples("reckon check ./manifests", "reckon check charts/base --values 'services/*/values.yaml'",
			"kustomize build overlays/prod | reckon check -", "reckon check . --against origin/main -o github",
			"reckon check . --from v1.8.3 --to v1.9.2"),
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return a.check(cmd.Context(), args, f) },
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&f.ValuesFiles, "values", nil,
		"values file of the charts, in the order in which Helm takes them; one with * or {name} makes a release of each file that fits")
	flags.StringVar(&f.ReleaseName, "release", "", "name of a chart's release (default: the chart's)")
	flags.StringVarP(&f.Namespace, "namespace", "n", "",
		"namespace of objects that name none (default: the one that their file names, else default)")
	flags.StringArrayVar(&f.AllowDirs, "allow-dir", nil,
		"directory outside the repository that symbolic links and chart dependencies may lead to; may be repeated")
	flags.DurationVar(&f.RenderCPULimit, "render-timeout", 0,
		"CPU time limit for rendering one release of a chart (default: 5s, more for large charts)")
	flags.StringVar(&f.version, "version", toolchain.ComponentByName(scenario.ArgoRollouts).Default, "version of Argo Rollouts")
	flags.StringVar(&f.from, "from", "", "tell what comes and goes with another version of Argo Rollouts: the old one")
	flags.StringVar(&f.to, "to", "", "the new one")
	flags.StringVar(&f.against, "against", "",
		"tell what differs from another state, and fail on what that makes unsafe: a commit, branch or tag, or a directory")
	flags.StringVar(&f.baseline, "baseline", "", "fail on what this file has not: one that -o json=FILE wrote")
	flags.StringArrayVarP(&f.outputs, "output", "o", nil,
		strings.Join(checkFormats(), ", ")+"; or FORMAT=FILE; may be given several times (default: text)")
	flags.DurationVar(&f.deep, "deep", 0, "also search each different Rollout for scripts that go wrong, for so long in all: --deep=5m")
	flags.Lookup("deep").NoOptDefVal = "30s"
	complete(cmd, "output", checkFormats())
	cmd.MarkFlagsRequiredTogether("from", "to")
	cmd.MarkFlagsMutuallyExclusive("from", "version")
	cmd.MarkFlagsMutuallyExclusive("from", "against", "deep") // two time-limited searches may reach different depths
	return cmd
}

// gcPercent is the GOGC value for commands that run many controller simulations. They allocate a
// lot and retain little, so less frequent garbage collection is faster.
const gcPercent = 200

func (a *app) check(ctx context.Context, paths []string, f *checkFlags) error {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	outputs, err := a.parseCheckOutputs(f.outputs, slices.Concat(paths, f.ValuesFiles))
	if err == nil {
		err = cmp.Or(f.validateVersions(), f.validatePaths(paths))
	}
	if f.deep < 0 {
		err = fmt.Errorf("--deep: %s is no time to search for, expected one such as --deep=5m", f.deep)
	}
	if f.RenderCPULimit < 0 {
		err = fmt.Errorf("--render-timeout: %s is negative, expected a duration such as 30s", f.RenderCPULimit)
	}
	if err != nil {
		return exit.UsageError(err)
	}
	r, err := f.report(ctx, paths)
	if err != nil {
		return err
	}
	code := exit.CodePass
	if shouldFail(r) {
		code = exit.CodeFail
	}
	for _, o := range outputs {
		if err := o.write(r, code); err != nil {
			return err
		}
	}
	return exitWith(code, nil)
}

// shouldFail reports whether r has an unsafe finding that is not accepted, or a workload that the
// controller upgrade alone would disturb.
func shouldFail(r *findings.Report) bool {
	return len(r.Failing()) > 0 || r.Diff != nil && r.Diff.NumDisrupted() > 0
}

// validateVersions validates --version, --from and --to, and sets f.version to the version to
// check.
func (f *checkFlags) validateVersions() error {
	if (f.from == "") != (f.to == "") { // probably an unset shell variable
		return errors.New("--from and --to: one of the two versions is missing")
	}
	f.version = cmp.Or(f.to, strings.TrimPrefix(f.version, scenario.ArgoRollouts+"="))
	for _, given := range []struct{ flag, version string }{{"--version", f.version}, {"--from", f.from}, {"--to", f.to}} {
		if given.version == "" && given.flag == "--version" {
			return errors.New("--version: the version is missing")
		} else if given.version == "" {
			continue
		}
		if err := scenario.CheckRelease(given.flag, given.version); err != nil {
			return err
		}
	}
	return nil
}

// validatePaths rejects a duration that was meant for --deep and, with --against, a path that would
// refer to the same files in both states.
func (f *checkFlags) validatePaths(paths []string) error {
	for _, path := range slices.Concat(paths, f.ValuesFiles) {
		_, missing := os.Stat(path)
		if _, err := time.ParseDuration(path); err == nil && missing != nil && f.deep > 0 {
			return fmt.Errorf("%s is no file: a time is given as --deep=%s", path, path)
		}
		_, noDirectory := os.Stat(f.against) // a git revision, unlike a directory, also contains paths such as ../x
		if f.against != "" && (filepath.IsAbs(path) || path == manifest.StdinPath || noDirectory == nil && !filepath.IsLocal(path)) {
			return fmt.Errorf("--against reads the same paths in both states, and %s is in neither: expected one below the working directory",
				path)
		}
	}
	return nil
}

// report loads the manifests, checks them, and separates the accepted findings.
func (f *checkFlags) report(ctx context.Context, paths []string) (*findings.Report, error) {
	known, err := exit.CallInterruptibly(ctx, func() ([]findings.Finding, error) { return readBaseline(f.baseline) })
	if err != nil {
		return nil, exit.UsageError(err)
	}
	dir := f.against
	if info, err := os.Stat(dir); dir != "" && (err != nil || !info.IsDir()) {
		state, err := render.Checkout(ctx, "", f.against)
		if err != nil {
			return nil, exit.UsageError(fmt.Errorf("--against %s: %w", f.against, err))
		}
		defer state.Remove()
		dir = state.Dir
	}
	return exit.CallInterruptibly(ctx, func() (*findings.Report, error) {
		source, err := render.Read(ctx, paths, f.Options)
		if err != nil {
			return nil, exit.UsageError(err)
		}
		defer source.Close()
		r := check.Run(source.Objects,
			check.Options{ArgoRolloutsVersion: f.version, FaultSearchDuration: f.deep, LocateField: source.FieldOrigin})
		r.AcceptAnnotated(check.AcceptableRuleIDs(), source.FileContent)
		r.AcceptKnown(known, "it is in "+f.baseline)
		switch {
		case f.from != "":
			was := check.Run(source.Objects, check.Options{ArgoRolloutsVersion: f.from, LocateField: source.FieldOrigin})
			r.Compare(was, f.from, f.to)
			for _, c := range was.Caveats { // the comparison is only as reliable as both versions' models
				r.AddCaveats(c.Location, c.Text)
			}
			r.Diff.UpgradeEffects = check.PredictUpgradeEffects(source.Objects, f.from, f.to)
		case dir != "":
			o := f.Options
			o.BaseDir = dir
			old, err := render.Read(ctx, paths, o)
			if err != nil {
				return nil, exit.UsageError(fmt.Errorf("--against %s, which stands for the working directory: %w", f.against, err))
			}
			defer old.Close()
			was := check.Run(old.Objects, check.Options{ArgoRolloutsVersion: f.version, LocateField: old.FieldOrigin})
			r.Compare(was, f.against, "here")
			r.Diff.EditedRollouts = check.DiffRollouts(old.Objects, source.Objects, was, r)
		}
		return r, nil
	})
}

// maxBaselineSize limits the file that --baseline names. It leaves room for the findings of 100,000
// workloads.
const maxBaselineSize = 256 * bounded.MiB

// readBaseline reads the known findings from file. An empty file name returns none.
func readBaseline(file string) ([]findings.Finding, error) {
	if file == "" {
		return nil, nil
	}
	text, err := bounded.ReadFileOrPipe(file, maxBaselineSize)
	if err == nil {
		text, err = strictyaml.ToUTF8(text) // PowerShell's > writes UTF-16
	}
	if err != nil {
		return nil, fmt.Errorf("--baseline: %w", err)
	}
	var known struct {
		Format string `json:"format"`
		findings.Report
	}
	if err := json.Unmarshal(text, &known); err != nil || known.Format != report.CheckJSONFormat {
		return nil, errors.Join(fmt.Errorf("--baseline %s: expected what reckon check -o json=%s writes", file, file), err)
	}
	return slices.Concat(known.Findings, known.AcceptedFindings), nil
}
