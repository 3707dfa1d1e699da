package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/livedrill"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// liveDrillFlags are the flags of a drill on an existing cluster.
type liveDrillFlags struct {
	contextFlags
	rbac       rbacFlags
	allowDrift bool
}

func addAllowDriftFlag(cmd *cobra.Command, allow *bool) {
	cmd.Flags().BoolVar(allow, "allow-drift", false,
		"with --context: change a Rollout that Argo CD or Flux manages; no sync may run during the drill")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if *allow && !cmd.Flags().Changed("context") && cmd.Flag("output").Value.String() != roleOutput {
			return errors.New("--allow-drift requires --context")
		}
		return nil
	})
}

// journalDir returns the directory in which drills record their changes to existing clusters.
func (a *app) journalDir() (string, error) {
	cache, err := a.cacheDir()
	return filepath.Join(cache, "staged"), err
}

// newLiveDrill returns a drill for a Rollout on an existing cluster. It does not contact the
// cluster.
func (a *app) newLiveDrill(ctx context.Context, arg string, o plan.Overrides) (*livedrill.Drill, error) {
	namespace, name, ok := strings.Cut(o.RolloutPath, "/")
	if !ok || namespace == "" || name == "" || strings.Contains(name, "/") {
		return nil, exit.UsageError(fmt.Errorf("--rollout: with --context, expected NAMESPACE/NAME of a Rollout on that cluster, not %q",
			o.RolloutPath))
	}
	if len(o.Plugins) > 0 {
		return nil, exit.UsageError(errors.New("--plugin cannot be combined with --context: the controller on that cluster has its own plugins"))
	}
	o.RolloutPath, o.Versions = "", nil // both are read from the cluster later
	o.RealTime = true
	p, err := resolve.PlanDrill(ctx, arg, o)
	if err != nil {
		return nil, err
	}
	if len(p.Cells) != 1 || p.Cells[0].Scenario != rolloutscript.Scenario.Name {
		return nil, exit.UsageError(fmt.Errorf(
			"--context requires a drill with exactly one cell of scenario %s, but %s has %d, starting with %s; "+
				"drills on an existing cluster support only Rollouts, not Deployments or StatefulSets",
			rolloutscript.Scenario.Name, arg, len(p.Cells), p.Cells[0].Scenario))
	}
	cell := p.Cells[0]
	var params rolloutscript.Params
	if err := json.Unmarshal(cell.Params, &params); err != nil {
		return nil, err
	}
	if params.Requests {
		return nil, exit.UsageError(errors.New("--requests cannot be combined with --context: Reckon sends no requests to an existing cluster; " +
			"to count failed requests, omit --context and pass the manifest with --rollout PATH"))
	}
	journals, err := a.journalDir()
	return &livedrill.Drill{
		Run: livewatch.Run{Site: livewatch.Site{Namespace: namespace}, Drill: p.Drill,
			Cell: fmt.Sprintf("%s[%s/%s]", cell.Scenario, namespace, name), GuardLimits: cell.GuardLimits, Gate: cell.Gate,
			ProductionReplicas: params.ProductionReplicas, ReckonVersion: ownVersion()},
		Name: name, Script: params.Script, JournalDir: journals,
	}, err
}

// loadLiveDrill loads a drill for the Rollout that --rollout names. It also returns the trust tier,
// the level of write access to the cluster, that the drill's steps require.
func (a *app) loadLiveDrill(ctx context.Context, arg string, o plan.Overrides, allowDrift bool) (*livedrill.Drill, trust.Tier, error) {
	if o.RolloutPath == "" {
		return nil, "", exit.UsageError(errors.New("--rollout is missing: name the Rollout on the cluster, such as --rollout shop/checkout"))
	}
	d, err := a.newLiveDrill(ctx, arg, o)
	if err != nil {
		return nil, "", err
	}
	d.AllowDrift = allowDrift
	tier, err := livedrill.RequiredTier(d.Script)
	return d, tier, exit.UsageError(err)
}

// planLiveDrill prints what a drill would do on an existing cluster. It needs read access only.
func (a *app) planLiveDrill(ctx context.Context, arg string, f liveDrillFlags, o plan.Overrides, output string) error {
	d, tier, err := a.loadLiveDrill(ctx, arg, o, f.allowDrift)
	if err != nil {
		return err
	}
	if output == roleOutput {
		return a.printRBAC(f.rbac, slices.Concat(livedrill.RequiredPermissions(d.Namespace, d.Name, d.Script),
			d.OptionalPermissions(), d.ControllerPermissions(f.rbac.controllerNamespace)))
	}
	if d.Site, d.ArgoRolloutsVersion, err = a.openNamespace(ctx, f.contextFlags, d.Namespace, trust.TierWatch, o.Versions); err != nil {
		return err
	}
	p, err := d.Plan(ctx)
	if err != nil {
		return exit.WrapClusterAccessError(err)
	}
	missing, err := d.Access.MissingPermissions(ctx, livedrill.RequiredPermissions(d.Namespace, d.Name, d.Script))
	if err != nil {
		return exit.WrapClusterAccessError(err)
	}
	if output == "json" {
		return report.EncodeJSON(a.Out, struct {
			*livedrill.Plan
			Hash string `json:"hash"`
		}{p, p.Hash()})
	}
	var prerequisites []string
	if !d.Access.Tier.Allows(tier) || p.EvictPercent() > d.Access.MaxEvictPercent {
		prerequisites = append(prerequisites,
			"allow Reckon to make these changes: "+d.Access.UpgradeCommand(f.context, d.Namespace, tier, p.EvictPercent()))
	}
	for _, r := range missing {
		prerequisites = append(prerequisites, "grant "+r.String()+" (-o role prints the RBAC objects)")
	}
	return a.printLivePlan(p, prerequisites)
}

func (a *app) printLivePlan(p *livedrill.Plan, prerequisites []string) error {
	page := a.newPrinter()
	page.PrintParagraph("", fmt.Sprintf("Drill %s on Rollout %s in context %s (%s): %d replicas, Argo Rollouts %s, pod template hash %s", p.Drill,
		p.Rollout, p.Context, p.Server, p.Replicas, p.ArgoRolloutsVersion, p.PodTemplateHash))
	page.PrintParagraph("", "")
	var rows [][]string
	for i, s := range p.Steps {
		takes := s.PredictedDuration().String()
		if s.Skipped {
			takes = "skipped"
		}
		writes := s.WrittenField
		if s.EvictedPods > 0 {
			writes = "evicts " + plural.Count(s.EvictedPods, "pod")
		}
		rows = append(rows, []string{s.Title(i), s.PerformedBy, writes, takes,
			describeStateAfterCrash(s.StateIfInterrupted, p.GuardForecasts)})
	}
	page.PrintTable([]string{"MOVE", "MADE BY", "WRITES", "DURATION", "STATE IF RECKON DIES HERE"}, rows...)
	page.PrintParagraph("", "")
	page.PrintParagraph("", fmt.Sprintf("duration: about %s, because the drill waits for timed pauses and scale-down delays. "+
		"Pod start-up, analyses, moves that you make and the restore add to that.", p.PredictedDuration()))
	if slices.ContainsFunc(p.Steps, func(s livedrill.PlanStep) bool { return s.Skipped }) {
		page.PrintParagraph("", "skipped: the update is expected to be complete by then. Reckon makes the move only if it is not.")
	}
	if slices.ContainsFunc(p.Steps, func(s livedrill.PlanStep) bool { return s.UntilCanaryWeight != nil }) {
		page.PrintParagraph("", "until: the canary weight can be higher than the target by then. The report shows the actual weight.")
	}
	page.PrintParagraph("", "")
	head, rows := []string{"SAFETY", "LIMIT"}, nil
	for i, w := range p.GuardForecasts {
		row := []string{w.Title, report.FormatValue(w.Limit, w.Unit)}
		for _, at := range w.Points {
			if i == 0 {
				head = append(head, strings.ToUpper(fmt.Sprintf("predicted at %d replicas", at.Replicas)))
			}
			row = append(row, report.FormatValue(at.Value, w.Unit))
		}
		rows = append(rows, row)
	}
	page.PrintTable(head, rows...)
	if len(p.GuardForecasts) > 0 {
		for _, at := range p.GuardForecasts[0].Points[1:] {
			page.PrintParagraph("", fmt.Sprintf("%d replicas: %s", at.Replicas, at.Reason))
		}
	}
	page.PrintParagraph("", "")
	for _, w := range p.AllowedWrites {
		page.PrintParagraph("", "writes: "+w.String())
	}
	if e := p.Evictions; e != nil {
		page.PrintParagraph("", fmt.Sprintf("evicts: at most %s of %s (%d %%), through the Eviction API. "+
			"If a PodDisruptionBudget refuses an eviction, Reckon reports that and does not retry",
			plural.Count(e.Pods, "pod"), p.Rollout, e.Percent))
	}
	page.PrintParagraph("", "other field managers of the Rollout: "+strings.Join(p.OtherFieldManagers, ", "))
	page.PrintParagraph("",
		"restore: after the last move or a stop, Reckon undoes its own changes to the spec, and may promote the original version")
	page.PrintParagraph("", "to stop the drill: "+p.StopCommand)
	for _, n := range p.Notes {
		page.PrintParagraph("", "note: "+n)
	}
	for _, text := range prerequisites {
		page.PrintParagraph("", "before the run, "+text)
	}
	page.PrintParagraph("", "")
	page.PrintParagraph("", "hash "+p.Hash()+": to run this plan, pass the same flags to `reckon run` and add --plan "+p.Hash())
	return page.Err()
}

// describeExceededGuard rewrites an entry of SteadyState.ExceededGuards, "ID VALUE", with the guard's
// title and unit.
func describeExceededGuard(entry string, guards []livedrill.GuardForecast) string {
	id, text, _ := strings.Cut(entry, " ")
	value, err := strconv.ParseFloat(text, 64)
	i := slices.IndexFunc(guards, func(g livedrill.GuardForecast) bool { return g.Guard == id })
	if err != nil || i < 0 {
		return entry
	}
	return guards[i].Title + " " + report.FormatValue(value, guards[i].Unit)
}

func describeStateAfterCrash(r livedrill.SteadyState, guards []livedrill.GuardForecast) string {
	text := fmt.Sprintf("%s has all traffic", r.StableHash)
	switch {
	case r.Aborted:
		text = fmt.Sprintf("%s has all traffic, the update to %s is aborted", r.StableHash, r.DesiredHash)
	case r.StableHash != r.DesiredHash:
		text = fmt.Sprintf("%s has %d %%, %s the rest, until the Rollout is promoted", r.DesiredHash, r.CanaryWeight, r.StableHash)
	}
	if r.EvictedPods > 0 {
		text += fmt.Sprintf("; up to %s evicted for good, with less capacity until replacements are ready", plural.Count(r.EvictedPods, "pod"))
	}
	if len(r.ExceededGuards) > 0 {
		text += "; UNSAFE: " + strings.Join(lists.Map(r.ExceededGuards, func(e string) string { return describeExceededGuard(e, guards) }), ", ")
	}
	return text
}

// runLiveDrill runs a drill on an existing cluster, provided that its plan has the hash in --plan.
func (a *app) runLiveDrill(ctx context.Context, arg string, f *runFlags) error {
	if f.planHash == "" {
		return &exit.Error{Code: exit.CodeRefused,
			Err: errors.New("--plan is missing: run `reckon plan` with the same flags, review the changes, and pass its hash to --plan")}
	}
	d, tier, err := a.loadLiveDrill(ctx, arg, f.Overrides, f.allowDrift)
	if err != nil {
		return err
	}
	if d.Site, d.ArgoRolloutsVersion, err = a.openNamespace(ctx, f.cluster, d.Namespace, tier, f.Versions); err != nil {
		return err
	}
	d.ResultsDir, d.Logf = f.results, a.newStatus().Printf
	result, playErr := d.Execute(ctx, f.planHash)
	if _, refused := errors.AsType[*trust.RefusalError](playErr); refused {
		return &exit.Error{Code: exit.CodeRefused, Err: playErr}
	}
	var codes []int
	if result.JudgedRun.Verdict.Outcome != "" {
		codes = append(codes, exit.CodeForOutcome(result.JudgedRun.Verdict.Outcome))
	}
	if playErr != nil {
		codes = append(codes, liveDrillExitCode(ctx, playErr))
	}
	end := exit.Summary{Code: exit.MostSevereCode(codes)}
	if result.JudgedRun.Verdict.Outcome != "" {
		end.Verdicts = append(end.Verdicts, result.JudgedRun.Verdict)
		err = a.printRuns([]report.RunData{result.JudgedRun}, []engine.RunDir{result.Dir}, "", f.output, end)
	}
	if livedrill.IsDeliberateStop(playErr) {
		progress.PrintError(a.Err, "stopped: "+playErr.Error())
	} else if playErr != nil {
		progress.PrintError(a.Err, playErr.Error())
	}
	if result.RestoredState != "" {
		// Other formats are read by programs, and must stay alone on standard output.
		to := a.Err
		if f.output == "text" {
			to = a.Out
		}
		fmt.Fprintln(to, report.Sanitize(result.RestoredState))
	}
	if err != nil {
		return err
	}
	if len(end.Verdicts) == 0 && playErr == nil {
		return a.printExitLine("Exit code 0: the drill did not change the Rollout, so there is no result.", f.output)
	}
	return a.finish(end, f.output)
}

// liveDrillExitCode returns the exit code of a drill that ended early with err.
func liveDrillExitCode(ctx context.Context, err error) int {
	_, ended := errors.AsType[*livedrill.EndedEarlyError](err)
	switch {
	case cluster.AsCleanupError(err) != nil:
		return exit.CodeCleanupFailed
	case ended || ctx.Err() != nil:
		return exit.CodeAborted
	}
	return exit.CodeInvalid
}

// cleanLiveCluster reverts the changes that drills left on an existing cluster.
func (a *app) cleanLiveCluster(ctx context.Context, f contextFlags) error {
	access, err := a.openTrusted(ctx, f, trust.AccessRequest{Context: f.context, Tier: trust.TierWatch})
	if err != nil {
		return err
	}
	dir, err := a.journalDir()
	if err != nil {
		return exit.UsageError(err)
	}
	left, err := livedrill.LoadJournals(dir, access.KubeSystemUID)
	if err != nil {
		return exit.UsageError(err)
	}
	if len(left) == 0 {
		fmt.Fprintf(a.Out, "nothing to restore on %s: no drill left changes there\n", access.Context)
		return nil
	}
	err = livedrill.UndoUnfinishedDrills(ctx, left, func(j *livedrill.Journal) (*livedrill.Drill, error) {
		access, err := a.trustConfig(f).OpenTrustedCluster(ctx, a.Clock.Now(),
			trust.AccessRequest{Context: f.context, Namespace: j.Namespace, Tier: trust.TierTemplate})
		return &livedrill.Drill{
			Run: livewatch.Run{Site: livewatch.Site{Access: access, Namespace: j.Namespace, Clock: a.Clock},
				ArgoRolloutsVersion: j.ArgoRolloutsVersion, Logf: func(format string, args ...any) {
					fmt.Fprintf(a.Out, format+"\n", args...)
				}},
			Name: j.RolloutName, JournalDir: dir,
		}, err
	})
	if _, refused := errors.AsType[*trust.RefusalError](err); refused {
		return &exit.Error{Code: exit.CodeRefused, Err: err}
	}
	if err != nil {
		return &exit.Error{Code: exit.CodeCleanupFailed, Err: err}
	}
	return nil
}
