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
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// checkFlags are the flags of `reckon check`.
type checkFlags struct {
	render.Options
	versionGiven, fromGiven, toGiven     bool
	version, from, to, against, baseline string
	baselineFlag, failOn, explain        string
	// versionValues holds each --version, from which version and prometheus are set.
	versionValues []string
	prometheus    string
	strict        bool
	outputs       []string
	deep          time.Duration
}

func newCheck(a *app) *cobra.Command {
	f := &checkFlags{}
	cmd := &cobra.Command{
		Use:   "check [PATH...|-]",
		Short: "Find workloads in your manifests that an update or rollback would harm",
		Long: `Predict what happens to each Rollout during an update, rollback, abort or
scale-up, at its minimum and maximum replica count. Deployments and StatefulSets
are checked for restarts, applies and node drains. No cluster is needed.

A PATH is a manifest, a Helm chart, a Kustomize overlay, or a directory. In a
directory, Reckon renders what Argo CD, Flux, Kustomize and Helm would deploy.
The last two lines of the report tell how much of that was checked. PATH
defaults to the current directory.

` + exitCodes{
			exit.CodePass:    "no errors, apart from accepted findings",
			exit.CodeFail:    "an error was found, or a workload could not be checked",
			exit.CodeUsage:   "invalid arguments or input, or no workload to check",
			exit.CodeAborted: "",
		}.help(),
		Example: examples("reckon check ./manifests", "reckon check charts/base --values 'services/*/values.yaml'",
			"kustomize build overlays/prod | reckon check -", "reckon check . --against origin/main -o github",
			"reckon check . --from v1.8.3 --to v1.9.2", "reckon check --explain rollback"),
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
				args = []string{"."}
			}
			f.noteGivenFlags(cmd)
			return a.check(cmd, args, f)
		},
	}
	f.addInputFlags(cmd)
	flags := cmd.Flags()
	addOutputsFlag(cmd, &f.outputs, checkFormats())
	flags.DurationVar(&f.deep, "deep", 0, "also search for unsafe sequences of updates, aborts and rollbacks for this long, such as --deep=5m")
	flags.Lookup("deep").NoOptDefVal = "30s"
	flags.StringVar(&f.failOn, "fail-on", string(findings.SeverityError), "mildest severity that fails the check: error or warning")
	flags.StringVar(&f.explain, "explain", "", "describe the rule with this ID, or all rules, and exit")
	complete(cmd, "fail-on", failingSeverities)
	complete(cmd, "explain", append(findings.RuleIDs(), allRules))
	cmd.MarkFlagsMutuallyExclusive("from", "against", "deep") // two time-limited searches may reach different depths
	cmd.MarkFlagsMutuallyExclusive("to", "deep")
	return cmd
}

// addInputFlags registers the flags that check and test share: how to render the files, and what to
// compare them with.
func (f *checkFlags) addInputFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.ValuesFiles, "values", nil,
		"Helm values file (repeatable); a pattern with * or {name} creates one release per matching file")
	flags.StringVar(&f.ReleaseName, "release", "", "Helm release name (default: the chart name)")
	flags.StringVarP(&f.Namespace, "namespace", "n", "",
		"namespace for objects without one (default: the one used in their file, or default)")
	setFlagGroup(cmd, renderingFlags, "namespace")
	flags.StringArrayVar(&f.AllowDirs, "allow-dir", nil,
		"directory outside the repository that symlinks and chart dependencies may use (repeatable)")
	flags.Var(&f.RepoMap, "repo", "local directory with the content of a Git repository, Helm repository or chart (repeatable)")
	flags.DurationVar(&f.RenderCPULimit, "render-timeout", 0,
		"CPU time limit for rendering one release of a chart (default: 5s, more for large charts)")
	flags.StringArrayVar(&f.versionValues, "version", nil,
		"Argo Rollouts version (default: the one that the files pin, or "+toolchain.ComponentByName(scenario.ArgoRollouts).Default+
			"), or prometheus=VERSION (default: "+toolchain.ComponentByName(scenario.Prometheus).Default+"); repeatable")
	flags.StringVar(&f.from, "from", "", "compare two Argo Rollouts versions: the old version")
	flags.StringVar(&f.to, "to", "", "the new version; --from defaults to the one that the files pin")
	flags.StringVar(&f.against, "against", "",
		"fail only on findings that are new since this Git revision or directory")
	addKnownFindingsFlag(cmd, &f.baseline)
	flags.BoolVar(&f.strict, "strict", false, "also fail on sources that need another repository or tool, and on those that nothing deploys")
	cmd.MarkFlagsMutuallyExclusive("to", "against")
}

// noteGivenFlags records what the values of the input flags alone do not tell.
func (f *checkFlags) noteGivenFlags(cmd *cobra.Command) {
	f.fromGiven, f.toGiven = cmd.Flags().Changed("from"), cmd.Flags().Changed("to")
	f.baselineFlag = flagAsTyped(cmd, "known-findings")
}

// request validates the input flags, and resolves their version queries.
func (f *checkFlags) request(paths []string, resolver plan.Resolver) (check.Request, error) {
	if f.RenderCPULimit < 0 {
		return check.Request{}, fmt.Errorf("--render-timeout: %s is negative, expected a duration such as 30s", f.RenderCPULimit)
	}
	if err := cmp.Or(f.parseVersionValues(), f.validateVersions(), f.validatePaths(paths)); err != nil {
		return check.Request{}, err
	}
	if err := resolver.Replace(scenario.ArgoRollouts, &f.from, &f.version); err != nil {
		return check.Request{}, err
	}
	if err := resolver.Replace(scenario.Prometheus, &f.prometheus); err != nil {
		return check.Request{}, err
	}
	f.Progress = &parallel.Progress{}
	q := check.Request{Paths: paths, Render: f.Options, Version: f.version, FromVersion: f.from, Against: f.against,
		BaselineFile: f.baseline, BaselineFlag: f.baselineFlag, FaultSearchDuration: f.deep, FailOn: findings.Severity(f.failOn),
		Strict: f.strict, FromInstalled: f.from == "" && f.to != "", PrometheusVersion: f.prometheus}
	if scenario.IsVersionQuery(f.to) {
		q.VersionQuery = f.to
	}
	return q, nil
}

// gcPercent is the GOGC value for commands that run many controller simulations. They allocate a
// lot and retain little, so less frequent garbage collection is faster.
const gcPercent = 130

func (a *app) check(cmd *cobra.Command, paths []string, f *checkFlags) error {
	ctx := cmd.Context()
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	outputs, err := parseOutputs(f.outputs, checkFormats(), slices.Concat(paths, f.ValuesFiles))
	if err == nil {
		err = checkOneOf("--fail-on value", f.failOn, failingSeverities)
	}
	if f.deep < 0 {
		err = fmt.Errorf("--deep: %s is negative, expected a duration such as --deep=5m", f.deep)
	}
	if err != nil {
		return exit.UsageError(err)
	}
	request, err := f.request(paths, a.newResolver(ctx, false))
	if err != nil {
		return exit.UsageError(err)
	}
	stopWatching := a.newStatus().Watch(f.Progress)
	r, err := check.Repository(ctx, request)
	stopWatching()
	if err != nil {
		return err
	}
	r.RepositoryPath, r.RulesURL = repositoryPaths(paths[0]), a.Getenv(rulesURLEnvVar)
	code := checkExitCode(r)
	render := func(w io.Writer, format string, o report.TextOptions) error {
		return renderCheck(w, format, r, code, o)
	}
	if err := a.writeOutputs(outputs, render); err != nil {
		return err
	}
	return exitWith(code, a.pointToTest(cmd, paths, outputs, r))
}

// checkExitCode returns the exit code for a report. A check that examined nothing does not pass.
func checkExitCode(r *findings.Report) int {
	switch {
	case r.NothingChecked() && r.Coverage.Total().Total == 0 && r.Diff == nil:
		return exit.CodeUsage
	case len(r.Failing()) > 0 || r.Diff != nil && r.Diff.NumDisrupted() > 0:
		return exit.CodeFail
	case r.NothingChecked() && (r.Diff == nil || r.Diff.CheckedBefore == 0): // a change may remove the last workload
		return exit.CodeUsage
	}
	return exit.CodePass
}

// explainRule prints the documentation of one rule, or of all.
func (a *app) explainRule(id string) error {
	rules := findings.Rules
	if rule, known := findings.RuleByID(id); known {
		rules = []findings.Rule{rule}
	} else if id != allRules {
		return exit.UsageError(fmt.Errorf("unknown rule %q%s; see: reckon check --explain %s", id,
			suggest.DidYouMean(id, findings.RuleIDs()), allRules))
	}
	return report.WriteRules(a.Out, rules, a.textOptions())
}

// allRules is the value of --explain that selects every rule.
const allRules = "all"

var failingSeverities = []string{string(findings.SeverityError), string(findings.SeverityWarning)}

// parseVersionValues assigns each --version to its component. The last one for a component counts.
func (f *checkFlags) parseVersionValues() error {
	for _, value := range f.versionValues {
		release, isPrometheus := strings.CutPrefix(value, scenario.Prometheus+"=")
		release = drills.CanonicalVersion(release)
		switch {
		case !isPrometheus && (f.fromGiven || f.toGiven):
			return errors.New("--from and --to select the versions of Argo Rollouts; remove --version " + value)
		case !isPrometheus:
			f.version, f.versionGiven = value, true
		case semver.Canonical(release) == release && release != "" || scenario.IsVersionQuery(release):
			f.prometheus = release
		default:
			return fmt.Errorf("--version %s: expected a release such as prometheus=v2.34.0", value)
		}
	}
	return nil
}

// validateVersions validates --version, --from and --to, and sets f.version to the version to
// check, if one was given.
func (f *checkFlags) validateVersions() error {
	isMissing := f.fromGiven && (f.from == "") != (f.to == "") || !f.fromGiven && f.toGiven && f.to == ""
	if isMissing { // probably an unset shell variable
		return errors.New("--from and --to: one of the two versions is missing")
	}
	f.from, f.to = drills.CanonicalVersion(f.from), drills.CanonicalVersion(f.to)
	f.version = cmp.Or(f.to, drills.CanonicalVersion(strings.TrimPrefix(f.version, scenario.ArgoRollouts+"=")))
	for _, given := range []struct{ flag, version string }{{"--from", f.from}, {"--to", f.to}, {"--version", f.version}} {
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
func (f *checkFlags) validatePaths(paths []string) error {
	for _, path := range slices.Concat(paths, f.ValuesFiles) {
		_, missing := os.Stat(path)
		if _, err := time.ParseDuration(path); err == nil && missing != nil && f.deep > 0 {
			return fmt.Errorf("file %s not found; to pass a duration, write --deep=%s", path, path)
		}
		_, noDirectory := os.Stat(f.against) // a git revision, unlike a directory, also contains paths such as ../x
		if f.against != "" && (filepath.IsAbs(path) || path == manifest.StdinPath || noDirectory == nil && !filepath.IsLocal(path)) {
			return fmt.Errorf("--against cannot compare %s: expected a relative path below the working directory",
				path)
		}
	}
	return nil
}
