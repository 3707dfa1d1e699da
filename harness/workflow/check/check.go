// Package check implements "reckon check". It predicts how each workload in a set of manifests
// behaves in events such as a rollback or a node drain, and searches for the smallest fix of each
// violation. Rules are evaluated by the scenarios' own predictions, so a check and a drill cannot
// disagree.
package check

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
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
	// FixSource is where the manifests were read. If it is nil, fixes are not verified and have no diffs.
	FixSource *render.Result
	// AssumptionsByWorkload, if not nil, returns what the settings file states about a workload.
	AssumptionsByWorkload func(o manifest.Object) settingsfile.Assumptions
	// Limits replaces the default limits of guards, by ID.
	Limits map[string]float64
	// Progress, if not nil, receives the steps of the check.
	Progress *parallel.Progress
	// proposals, if not nil, receives the findings, and their fixes are not verified.
	proposals *proposals
	installed installedVersions
}

// installedVersions holds the releases that must accept a fix. An unknown one is "".
type installedVersions struct{ kubernetes, argoRollouts string }

// assumptions returns what the user has stated about a workload.
func (o Options) assumptions(workload manifest.Object) settingsfile.Assumptions {
	if o.AssumptionsByWorkload == nil {
		return settingsfile.Assumptions{}
	}
	return o.AssumptionsByWorkload(workload)
}

// rolloutEntry is one Rollout to check.
type rolloutEntry struct {
	manifest.Object
	*normalizedSpec
	replicaRange
	// problem explains why the Rollout cannot be checked. It is empty otherwise.
	problem string
}

// Run checks all workloads in the manifests.
func Run(f *manifest.Set, o Options) *findings.Report {
	w := newReportBuilder(o, &evaluator{version: o.ArgoRolloutsVersion, limits: o.Limits})
	found := w.evaluateRules(f)
	if o.proposals != nil {
		*o.proposals = proposals{newFixVerifier(w, f, found), found}
	} else {
		w.verifyFixes(f, found)
	}
	return w.buildReport(f, found)
}

// evaluateRules returns the findings of all rules, with fixes that are only proposed.
func (w *reportBuilder) evaluateRules(f *manifest.Set) []ruleFinding {
	w.Progress.Begin("checking Rollouts")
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
		w.workloadFindings(f),
		w.selfHealFindings(f),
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

// groupRollouts reads the Rollouts and groups them by spec.
func groupRollouts(f *manifest.Set) []*specGroup {
	all := slices.Concat(f.Rollouts, f.DuplicateRollouts)
	members := make([]rolloutEntry, len(all))
	parallel.For(len(all), func(i int) { members[i] = readRollout(f, all[i]) })
	return groupBySpec(members)
}

// readRollout normalizes a Rollout and determines its replica range.
func readRollout(f *manifest.Set, ro manifest.Object) rolloutEntry {
	out := rolloutEntry{Object: ro, problem: ro.InvalidReason}
	if ro.InvalidReason != "" {
		return out
	}
	of, replicas, err := normalizeRollout(f, ro)
	if err != nil {
		out.problem = err.Error()
		return out
	}
	out.normalizedSpec, out.replicaRange = of, replicaRangeOf(f, ro, replicas)
	return out
}

// specGroup holds the Rollouts that have the same normalized spec, or the same problem.
type specGroup struct {
	*normalizedSpec
	members []rolloutEntry
	results []ruleResult
	// diagnoses caches the explanation of results for each replica range.
	diagnoses sync.Map
}

// validationProblem explains why the model rejects the group's spec, or returns "".
func (k *specGroup) validationProblem() string {
	if k.normalizedSpec == nil {
		return ""
	}
	if err := k.parse().err; err != nil {
		return err.Error()
	}
	return ""
}

// unsupportedReason returns why none of the rules could be evaluated for this spec at a replica
// count, or "" if at least one could. A Rollout for which no rule was evaluated must not be
// reported as safe.
func (k *specGroup) unsupportedReason(replicas int) string {
	var why error
	for _, s := range k.results {
		if s.evaluated[replicas] > 0 {
			return ""
		}
		why = cmp.Or(why, s.unsupported[replicas])
	}
	if why == nil {
		return ""
	}
	return why.Error()
}

// groupBySpec groups Rollouts by normalized spec.
func groupBySpec(members []rolloutEntry) []*specGroup {
	var out []*specGroup
	type groupKey struct {
		spec    specKey
		problem string
	}
	of := map[groupKey]*specGroup{}
	for _, m := range members {
		key := groupKey{problem: m.problem}
		if m.normalizedSpec != nil {
			key.spec = m.key
		}
		k := of[key]
		if k == nil {
			k = &specGroup{normalizedSpec: m.normalizedSpec, results: make([]ruleResult, len(rolloutRules))}
			of[key], out = k, append(out, k)
		}
		m.normalizedSpec = k.normalizedSpec // so that the members share its parsed form
		k.members = append(k.members, m)
	}
	return out
}
