// Package rules holds the rules of "reckon check". They predict how each workload in a set of manifests
// behaves in events such as a rollback or a node drain, and propose the smallest fix of each
// violation. Rules are evaluated by the scenarios' own predictions, so a check and a drill cannot
// disagree.
package rules

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
)

// Options configures a check.
type Options struct {
	// ArgoRolloutsVersion is the Argo Rollouts version.
	ArgoRolloutsVersion string
	// VersionSource tells where the version comes from: a file that pins it, or a flag. It is empty for
	// the default version.
	VersionSource string
	// PrometheusVersion is the release that the analyses query. If it is empty, Prometheus 3 is assumed.
	PrometheusVersion string
	// TraefikGroups lists the values that the repository gives to the controller's --traefik-api-group.
	TraefikGroups []string
	// FailOn is the mildest severity that fails the check. Empty means errors only.
	FailOn findings.Severity
	// Strict makes it an error that a source needs another repository or another tool.
	Strict bool
	// IsWholeRepository is set if no path of the repository was left out, so that what is not found does not exist.
	IsWholeRepository bool
	// FaultSearchDuration is how long to search the model for sequences of moves that cause harm, in
	// addition to checking the fixed rules.
	FaultSearchDuration time.Duration
	// LocateField returns the source line that sets a field of an object, such as "spec.replicas".
	LocateField func(o manifest.Object, field string) render.Origin
	// ReferenceTo returns the value of --rollout or --deployment that selects a workload. Without it,
	// findings have no command that reproduces them.
	ReferenceTo func(o manifest.Object) render.WorkloadReference
	// Source, if not nil, tells which manifests and images come from other projects.
	Source *render.Result
	// AssumptionsByWorkload, if not nil, returns what the settings file states about a workload.
	AssumptionsByWorkload func(o manifest.Object) settingsfile.Assumptions
	// Limits replaces the default limits of guards, by ID.
	Limits map[string]float64
	// Progress, if not nil, receives the steps of the check.
	Progress  *parallel.Progress
	Installed InstalledVersions
}

// InstalledVersions holds the releases that must accept a fix. An unknown one is "".
type InstalledVersions struct{ Kubernetes, ArgoRollouts string }

// assumptions returns what the user has stated about a workload.
func (o Options) assumptions(workload manifest.Object) settingsfile.Assumptions {
	if o.AssumptionsByWorkload == nil {
		return settingsfile.Assumptions{}
	}
	return o.AssumptionsByWorkload(workload)
}

// An Evaluation holds the findings of all rules for one set of manifests. Their fixes are only proposed.
type Evaluation struct {
	Objects *manifest.Set
	Found   []Finding
	builder *reportBuilder
}

// Evaluate applies all rules to the manifests.
func Evaluate(f *manifest.Set, o Options) *Evaluation {
	w := newReportBuilder(o, &evaluator{version: o.ArgoRolloutsVersion, limits: o.Limits})
	return &Evaluation{Objects: f, Found: w.evaluateRules(f), builder: w}
}

// Report returns the report of the findings. Call it once.
func (e *Evaluation) Report() *findings.Report { return e.builder.buildReport(e.Objects, e.Found) }

// AddNote adds a note to the report.
func (e *Evaluation) AddNote(text string) {
	e.builder.report.Notes = append(e.builder.report.Notes, text)
}

// evaluateRules returns the findings of all rules, with fixes that are only proposed.
func (w *reportBuilder) evaluateRules(f *manifest.Set) []Finding {
	w.Progress.Begin("checking Rollouts")
	rejected, unusable := w.rejectedObjectFindings(f)
	invalid, f := w.specFindings(f)
	groups := groupRollouts(f)
	simulated := withoutImpossibleOutcomes(f, w.modelFindings(groups))
	qualifyBlockedUpdates(simulated, invalid)
	w.report.Skipped = skippedRules(groups)
	found := slices.Concat(
		invalid,
		w.autoscalerFindings(f),
		simulated,
		w.emptyServiceFindings(groups),
		w.workloadFindings(f, rejected, unusable),
		w.linkFindings(f),
		w.selfHealFindings(f),
		rejected,
	)
	if w.FaultSearchDuration > 0 {
		w.Progress.Begin("searching for unsafe sequences")
		found = append(found, w.searchFindings(groups)...)
	}
	for i := range found {
		found[i].identify()
		addLimits(&found[i].Finding, w.limits)
		found[i].ReproduceArgs = found[i].Reproduction.Args()
	}
	w.qualifyFlaggerTargets(f, found)
	return found
}

// groupCopies returns a set with copies of the objects, because grouping modifies them.
func (e *Evaluation) groupCopies(objects []manifest.Object) (*manifest.Set, error) {
	return (&manifest.ParseResult{Objects: lists.Map(objects, render.CloneObject), Unrendered: e.Objects.Unrendered,
		TraefikSettings: e.Objects.TraefikSettings}).GroupIntoSet(objects[0].GetNamespace())
}

// EvaluateCopies evaluates all rules for some objects alone, with the same options.
func (e *Evaluation) EvaluateCopies(objects []manifest.Object) ([]Finding, error) {
	set, err := e.groupCopies(objects)
	if err != nil {
		return nil, err
	}
	v := e.builder
	o := Options{ArgoRolloutsVersion: v.ArgoRolloutsVersion, VersionSource: v.VersionSource, TraefikGroups: v.TraefikGroups,
		AssumptionsByWorkload: v.AssumptionsByWorkload, Installed: v.Installed,
		LocateField: locateNothing}
	return newReportBuilder(o, v.evaluator).evaluateRules(set), nil
}
