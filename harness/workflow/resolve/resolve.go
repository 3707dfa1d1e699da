package resolve

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios"
)

// ResolvedEnvVar passes the releases that one command resolved to other commands, such as shards.
const ResolvedEnvVar = "RECKON_RESOLVED"

// FormatResolved returns the value of ResolvedEnvVar, such as "argo-rollouts@latest=v1.10.1".
func FormatResolved(all []plan.Resolution) string {
	return strings.Join(lists.Map(all, func(r plan.Resolution) string { return r.Component + "@" + r.Query + "=" + r.Version }), ",")
}

var resolvedEntry = regexp.MustCompile(`^([\w-]+)@(\S+)=(v\d+\.\d+\.\d+)$`)

// ParseResolved is the inverse of FormatResolved.
func ParseResolved(text string) ([]plan.Resolution, error) {
	var out []plan.Resolution
	for entry := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		m := resolvedEntry.FindStringSubmatch(entry)
		if m == nil || m[2] != scenario.Latest && m[2] != semver.MajorMinor(m[3])+".x" {
			return nil, fmt.Errorf("%s: invalid entry %q, expected COMPONENT@QUERY=RELEASE, such as argo-rollouts@v1.9.x=v1.9.2",
				ResolvedEnvVar, entry)
		}
		r := plan.Resolution{Component: m[1], Query: m[2], Version: m[3]}
		if slices.ContainsFunc(out, r.ConflictsWith) {
			return nil, fmt.Errorf("%s: %s@%s has two different releases; remove one of them", ResolvedEnvVar, r.Component, r.Query)
		}
		out = append(out, r)
	}
	return out, nil
}

// NewResolver returns a Resolver that asks the builder's sources on every call.
func NewResolver(ctx context.Context, b *toolchain.Builder) plan.Resolver {
	return func(component, query string) (string, error) {
		release, err := b.LatestRelease(ctx, component, scenario.QueriedLine(query))
		if err != nil {
			return "", fmt.Errorf("cannot resolve %s %s: %w", component, query, err)
		}
		return release, nil
	}
}

// ResolveOnce returns a Resolver that calls r once for each query, and passes the release to announce. It
// is not safe for concurrent use.
func ResolveOnce(r plan.Resolver, announce func(plan.Resolution)) plan.Resolver {
	type result struct {
		release string
		err     error
	}
	results := map[[2]string]result{}
	return func(component, query string) (string, error) {
		key := [2]string{component, query}
		got, ok := results[key]
		if !ok {
			got.release, got.err = r(component, query)
			if got.err == nil {
				announce(plan.Resolution{Component: component, Query: query, Version: got.release})
			}
			results[key] = got
		}
		return got.release, got.err
	}
}

// CoverageNotes returns a warning for each component version in the runs that Reckon's controller
// models have not been verified against.
func CoverageNotes(runs []report.RunData) []string {
	used := scenario.VersionSet{}
	for _, r := range runs {
		for _, c := range r.Header.Components {
			used.Add(c.Name, cmp.Or(c.BaseRelease, c.Version))
		}
	}
	return used.CoverageNotes()
}

// PlanDrill finds the drill file, shipped drill or scenario that arg names, and plans it.
func PlanDrill(ctx context.Context, arg string, o plan.Overrides) (*plan.Plan, error) {
	return exit.CallInterruptibly(ctx, func() (*plan.Plan, error) {
		d, err := drills.Find(arg)
		if err != nil {
			return nil, exit.UsageError(err)
		}
		p, err := plan.New(d, o, rolloutvalidation.Validator)
		return p, exit.UsageError(suggestScenario(arg, o, err))
	})
}

// suggestScenario extends a drill's planning error if the scenario of the same name accepts the
// overrides. Usually the user meant the scenario.
func suggestScenario(arg string, o plan.Overrides, err error) error {
	if err == nil || !slices.Contains(drills.BuiltInNames(), arg) || !slices.Contains(scenarios.Names(), arg) {
		return err
	}
	if _, alone := plan.New(drills.ForScenario(arg), o, rolloutvalidation.Validator); alone != nil {
		return err
	}
	return fmt.Errorf("%w; %s is both a drill and a scenario: to use the scenario, pass %s%s", err, arg, drills.ScenarioPrefix, arg)
}
