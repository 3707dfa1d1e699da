package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// inputFlags are the flags that check and test share: how to render the files, and what to compare them with.
type inputFlags struct {
	check.Request
	// versionValues holds each --version. With to, it determines the versions in Request.
	versionValues []string
	to            string
	// versionGiven reports that a --version is for Argo Rollouts.
	versionGiven bool
	// guardValues holds each --guard.
	guardValues []string
}

// checkFlags are the flags of `reckon check`.
type checkFlags struct {
	inputFlags
	explain string
	outputs []string
	fix     fixFlags
}

func newCheck(a *app) *cobra.Command {
	f := &checkFlags{}
	cmd := &cobra.Command{
		Use:   "check [PATH...|-]",
		Short: "Find what would go wrong when your manifests are deployed",
		Long: `Find what would go wrong when your Deployments, StatefulSets and Rollouts are
deployed, updated, rolled back, scaled or drained. No cluster is needed.

A PATH is a manifest, a Helm chart, a Kustomize overlay, or a directory, by
default the current one. In a directory, Reckon renders what Argo CD, Flux,
Kustomize and Helm would deploy. The report tells how much of that was checked.

To accept a problem, list it under accept in .reckon.yaml, with a reason.

` + detailsHeading + `
Reckon simulates each Rollout at its minimum and maximum replica count. The
annotation reckon.dev/accept on a workload also accepts a problem, and
--known-findings accepts all that an earlier check found.

` + exitCodes{
			exit.CodePass:  "no errors, apart from accepted and existing ones",
			exit.CodeFail:  "an error was found (see --fail-on), or a workload was not checked",
			exit.CodeUsage: "invalid arguments or input, or no workload to check",
		}.help(exit.CodeAborted),
		Example: examples("reckon check .", "reckon check . --fix", "reckon check . --against origin/main -o github",
			"reckon check charts/base --values 'services/*/values.yaml'",
			"kustomize build overlays/prod | reckon check -", "reckon check . --from v1.8.3 --to v1.9.2",
			"reckon check --explain rollback", "reckon check . --diff --rule rollback=2 --workload prod/pay"),
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("explain") && len(args) > 0 {
				return fmt.Errorf("--explain describes a rule and checks nothing; remove %q", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("explain") {
				return a.explainRule(f.explain)
			}
			if len(args) == 0 {
				if isPipeOrFile(os.Stdin) {
					return exit.UsageError(errors.New("no PATH is given, and standard input is redirected; pass - to check it, or . to check the current directory"))
				}
				args = []string{"."}
			}
			return a.check(cmd, args, f)
		},
	}
	f.addRenderFlags(cmd)
	f.addComparisonFlags(cmd, "compare two Argo Rollouts versions: the old version",
		"report what changed since this Git revision or directory, and fail only on new problems")
	flags := cmd.Flags()
	addOutputsFlag(cmd, &f.outputs, checkFormats)
	flags.DurationVar(&f.FaultSearchDuration, "deep", 0, "also search for unsafe sequences of updates, aborts and rollbacks for this long, such as --deep=5m")
	cmd.Flag("deep").NoOptDefVal = "30s"
	flags.StringVar((*string)(&f.FailOn), "fail-on", string(findings.SeverityError), "mildest severity that fails the check: error or warning")
	flags.StringVar(&f.explain, "explain", "", "describe the rule with this ID, or all rules, and exit")
	f.fix.register(cmd)
	complete(cmd, "fail-on", failingSeverities)
	complete(cmd, "explain", append(lists.Strings(findings.RuleIDs()), allRules))
	cmd.MarkFlagsMutuallyExclusive("from", "against", "deep") // two time-limited searches may reach different depths
	cmd.MarkFlagsMutuallyExclusive("to", "deep")
	return cmd
}

// addRenderFlags registers the flags that specify how to render the files, and for which versions.
func (f *inputFlags) addRenderFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.Render.ValuesFiles, "values", nil,
		"Helm values file (repeatable); a pattern with * or {name} creates one release per matching file")
	addSettingsFileFlag(cmd, &f.SettingsFile)
	flags.StringArrayVar(&f.Render.Exclude, "exclude", nil, "file or directory to leave out; * matches a name, and ** any path (repeatable)")
	flags.StringVar(&f.Render.ReleaseName, "release", "", "Helm release name (default: the chart name)")
	flags.StringVarP(&f.Render.Namespace, "namespace", "n", "",
		"namespace for objects without one (default: the one used in their file, or default)")
	setFlagGroup(cmd, renderingFlags, "namespace")
	flags.StringArrayVar(&f.Render.AllowDirs, "allow-dir", nil,
		"directory outside the repository that symlinks and chart dependencies may use (repeatable)")
	flags.Var(&f.Render.RepoMap, "repo", "local directory with the content of a Git repository, Helm repository or chart (repeatable)")
	flags.DurationVar(&f.Render.RenderCPULimit, "render-timeout", 0,
		"CPU time limit for rendering one release of a chart (default: 5s, more for large charts)")
	flags.StringArrayVar(&f.versionValues, "version", nil,
		"Argo Rollouts version (default: the one that the files pin, or "+toolchain.ComponentByName(scenario.ArgoRollouts).Default+
			"), or prometheus=VERSION (default: "+toolchain.ComponentByName(scenario.Prometheus).Default+"); repeatable")
}

// addComparisonFlags registers the flags that decide which findings count. The help of --from and
// --against depends on the command.
func (f *inputFlags) addComparisonFlags(cmd *cobra.Command, fromUsage, againstUsage string) {
	flags := cmd.Flags()
	flags.StringVar(&f.FromVersion, "from", "", fromUsage)
	flags.StringVar(&f.to, "to", "", "the new version; --from defaults to the one that the files pin")
	flags.StringVar(&f.Against, "against", "", againstUsage)
	addRenamedFlag(cmd, &f.BaselineFile, "known-findings",
		"fail only on problems that are not in this file, written by reckon check -o json=FILE")
	flags.BoolVar(&f.Strict, "strict", false, "also fail on sources that need another repository or tool, and on those that nothing deploys")
	flags.StringArrayVar(&f.guardValues, "guard", nil,
		"set a safety limit, such as overload=2; the limits are "+strings.Join(settingsfile.Guards,
			", ")+" (repeatable)")
	cmd.MarkFlagsMutuallyExclusive("to", "against")
}

// resolve validates the flags, resolves their version queries, and completes f.Request.
func (f *inputFlags) resolve(cmd *cobra.Command, paths []string, resolver plan.Resolver) error {
	if f.Render.RenderCPULimit < 0 {
		return fmt.Errorf("--render-timeout: %s is negative, expected a duration such as 30s", f.Render.RenderCPULimit)
	}
	given := cmd.Flags().Changed
	if err := cmp.Or(f.parseVersionValues(given), f.validateVersions(given), f.validatePaths(paths), f.parseSettingsFlags()); err != nil {
		return err
	}
	if err := resolver.Replace(scenario.ArgoRollouts, &f.FromVersion, &f.Version); err != nil {
		return err
	}
	f.Paths, f.Render.Progress = paths, &parallel.Progress{}
	f.BaselineFlag = flagAsTyped(cmd, "known-findings")
	f.FromInstalled = f.FromVersion == "" && f.to != ""
	if scenario.IsVersionQuery(f.to) {
		f.VersionQuery = f.to
	}
	return resolver.Replace(scenario.Prometheus, &f.PrometheusVersion)
}

// gcPercent is the GOGC value for commands that run many controller simulations. They allocate a
// lot and retain little, so less frequent garbage collection is faster.
const gcPercent = 130

func (a *app) check(cmd *cobra.Command, paths []string, f *checkFlags) error {
	ctx := cmd.Context()
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	outputs, err := parseOutputs(f.outputs, checkFormats, slices.Concat(paths, f.Render.ValuesFiles))
	if err == nil {
		err = checkOneOf("--fail-on value", string(f.FailOn), failingSeverities)
	}
	if f.FaultSearchDuration < 0 {
		err = fmt.Errorf("--deep: %s is negative, expected a duration such as --deep=5m", f.FaultSearchDuration)
	}
	selection, selectionErr := f.fix.selection(cmd)
	if err := cmp.Or(err, selectionErr); err != nil {
		return exit.UsageError(err)
	}
	if err := f.resolve(cmd, paths, a.newResolver(ctx, false)); err != nil {
		return exit.UsageError(err)
	}
	fixes, err := a.applyFixes(ctx, f, selection, outputs)
	if err != nil {
		return err
	}
	stopWatching := a.newStatus().Watch(f.Render.Progress)
	r, err := check.Repository(ctx, f.Request)
	stopWatching()
	if err != nil {
		return err
	}
	r.RepositoryPath, r.RulesURL = repositoryPaths(paths[0]), a.Getenv(rulesURLEnvVar)
	r.TestCommand = testCommandFor(cmd, paths, false)
	if f.fix.diff { // standard output holds the patch
		outputs = lists.Filter(outputs, func(o output) bool { return o.file != "" })
		r.NotFixed = fixes.NotFixed
	} else if f.fix.write {
		r.Fixed, r.NotFixed = fixes.Fixed, fixes.NotFixed
	}
	code := checkExitCode(r)
	render := func(w io.Writer, format string, o report.TextOptions) error {
		return renderCheck(w, format, r, code, o)
	}
	if err := a.writeOutputs(outputs, render); err != nil {
		return err
	}
	return exitWith(code, a.pointToTest(outputs, r))
}

// checkExitCode returns the exit code for a report. A check that examined nothing does not pass.
func checkExitCode(r *findings.Report) int {
	switch {
	case r.NothingChecked() && r.Coverage.Total().Total == 0 && r.Diff == nil:
		return exit.CodeUsage
	case len(r.Failing()) > 0 || r.Diff != nil && r.Diff.NumDisrupted() > 0:
		return exit.CodeFail
	case r.NothingChecked():
		return exit.CodeUsage
	}
	return exit.CodePass
}

// explainRule prints the documentation of one rule, or of all.
func (a *app) explainRule(id string) error {
	rules := findings.Rules
	if rule, known := findings.RuleByID(findings.RuleID(id)); known {
		rules = []findings.Rule{rule}
	} else if id != allRules {
		return exit.UsageError(fmt.Errorf("unknown rule %q%s; see: reckon check --explain %s", id,
			suggest.DidYouMean(id, lists.Strings(findings.RuleIDs())), allRules))
	}
	return report.WriteRules(a.Out, rules, a.textOptions())
}

// allRules is the value of --explain that selects every rule.
const allRules = "all"

var failingSeverities = []string{string(findings.SeverityError), string(findings.SeverityWarning)}

// parseVersionValues assigns each --version to its component. The last one for a component counts.
func (f *inputFlags) parseVersionValues(isSet func(flag string) bool) error {
	for _, value := range f.versionValues {
		release, isPrometheus := strings.CutPrefix(value, scenario.Prometheus+"=")
		release = drills.CanonicalVersion(release)
		switch {
		case !isPrometheus && (isSet("from") || isSet("to")):
			return errors.New("--from and --to select the versions of Argo Rollouts; remove --version " + value)
		case !isPrometheus:
			f.Version, f.versionGiven = value, true
		case semver.Canonical(release) == release && release != "" || scenario.IsVersionQuery(release):
			f.PrometheusVersion = release
		default:
			return fmt.Errorf("--version %s: expected a release such as prometheus=v2.34.0", value)
		}
	}
	return nil
}

// validateVersions validates --version, --from and --to, and sets f.Version to the version to
// check, if one was given.
func (f *inputFlags) validateVersions(isSet func(flag string) bool) error {
	isMissing := isSet("from") && (f.FromVersion == "") != (f.to == "") || !isSet("from") && isSet("to") && f.to == ""
	if isMissing { // probably an unset shell variable
		return errors.New("--from and --to: one of the two versions is missing")
	}
	f.FromVersion, f.to = drills.CanonicalVersion(f.FromVersion), drills.CanonicalVersion(f.to)
	f.Version = cmp.Or(f.to, drills.CanonicalVersion(strings.TrimPrefix(f.Version, scenario.ArgoRollouts+"=")))
	for _, given := range []struct{ flag, version string }{{"--from", f.FromVersion}, {"--to", f.to}, {"--version", f.Version}} {
		if given.version == "" && given.flag == "--version" && f.versionGiven {
			return errors.New("--version: the version is missing")
		} else if given.version == "" || scenario.IsVersionQuery(given.version) {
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
func (f *inputFlags) validatePaths(paths []string) error {
	for _, path := range slices.Concat(paths, f.Render.ValuesFiles) {
		_, missing := os.Stat(path)
		if _, err := time.ParseDuration(path); err == nil && missing != nil && f.FaultSearchDuration > 0 {
			return fmt.Errorf("file %s not found; to pass a duration, write --deep=%s", path, path)
		}
		_, noDirectory := os.Stat(f.Against) // a git revision, unlike a directory, also contains paths such as ../x
		if f.Against != "" && (filepath.IsAbs(path) || path == manifest.StdinPath || noDirectory == nil && !filepath.IsLocal(path)) {
			return fmt.Errorf("--against cannot compare %s: expected a relative path below the working directory",
				path)
		}
	}
	return nil
}

// isPipeOrFile reports whether input may hold manifests, unlike a terminal or /dev/null.
func isPipeOrFile(input *os.File) bool {
	info, err := input.Stat()
	return err == nil && (info.Mode().IsRegular() || info.Mode()&os.ModeNamedPipe != 0)
}
