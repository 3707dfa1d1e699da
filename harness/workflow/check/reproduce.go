package check

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// reproduceArgs returns the reckon arguments that run a rule on the real controller. They refer to the
// manifest and do not copy its values, so that the same command shows the effect of a fix. The result
// is nil if the scenario does not accept the Rollout.
func (w *reportBuilder) reproduceArgs(s *rule, m rolloutEntry, replicas int) []string {
	q := w.queryFor(s, m.normalizedSpec)
	replicas = min(replicas, q.maxReplicas)
	_, sets, err := q.paramsFor(replicas)
	if err != nil || w.ReferenceTo == nil {
		return nil
	}
	out := []string{"run", s.Scenario, "--version", scenario.ArgoRollouts + "=" + w.version,
		"--rollout", w.ReferenceTo(m.Object).String(), "--set", fmt.Sprintf("replicas=%d", replicas)}
	if m.router.DropsEmptyServices() { // the run may not read the file that shows it
		sets = append(sets, rolloutspec.AllowEmptyServicesParam+"=false")
	}
	if s.OptionalGuard != "" {
		out = append(out, guardFlag(s.OptionalGuard, 0)...)
	}
	return append(withSets(out, sets), s.relaxedLimits(m.normalizedSpec, replicas)...)
}

// failingIfUnsafe makes a command exit with 1 if its problem reproduces, as the check does. It returns nil
// for no command.
func failingIfUnsafe(args []string) []string {
	if len(args) == 0 {
		return nil
	}
	return append(slices.Clip(args), "--fail-on", string(judge.FailOnUnsafe))
}

// relaxedLimits returns --guard flags for the limits that a rule does not check and that its script exceeds
// by design. Without them, the run would be unsafe even after a fix.
func (s *rule) relaxedLimits(of *normalizedSpec, replicas int) []string {
	missing, desired := s.expectedShortfall(of, replicas)
	if missing == 0 {
		return nil
	}
	out := guardFlag(runner.GuardMissingPodsAlias, float64(missing))
	if load := float64(desired) / float64(max(1, desired-missing)); !s.checks(routing.GuardOverload) && judge.Exceeds(load, routing.OverloadLimit) {
		out = append(out, guardFlag(routing.GuardOverload, math.Ceil(load))...)
	}
	return out
}

func guardFlag(guard string, limit float64) []string {
	return []string{"--guard", fmt.Sprintf("%s=%g", guard, limit)}
}

// expectedShortfall returns how many of the desired pods may be missing by design while a rule's script
// runs: those that maxUnavailable allows, and those that a scale-up adds.
func (s *rule) expectedShortfall(of *normalizedSpec, replicas int) (missing, desired int) {
	if s.Scenario != rolloutscript.Scenario.Name {
		return 0, replicas
	}
	largest := replicas
	if s.Resize != nil {
		largest = max(largest, s.Resize(replicas))
	}
	unavailable := 0
	if c := of.spec.Strategy.Canary; c != nil && c.TrafficRouting == nil {
		limit := cmp.Or(c.MaxUnavailable, new(intstr.FromString("25%")))
		unavailable, _ = intstr.GetScaledValueFromIntOrPercent(limit, largest, false) // the spec is valid
		if forbidsSurge(*c) {
			unavailable = max(unavailable, 1)
		}
	}
	return min(largest, largest-replicas+unavailable), largest
}

// reproduceRejectionArgs returns the reckon arguments that deploy a Rollout unchanged on the real
// controller, which then reports why it rejects the spec.
func (w *reportBuilder) reproduceRejectionArgs(ro manifest.Object) []string {
	if w.ReferenceTo == nil {
		return nil
	}
	fleet := w.ReferenceTo(ro).String()
	if !plainYAMLText.MatchString(fleet) {
		fleet = strconv.Quote(fleet)
	}
	args := withSets([]string{"run", upgradeidle.Scenario.Name}, []string{"fleet=" + fleet, "from=" + w.version, "to=" + w.version})
	return append(args, guardFlag(upgradeidle.GuardRejected, 0)...)
}

// plainYAMLText matches references that --set reads as a string without quotes.
var plainYAMLText = regexp.MustCompile(`^[\w./][\w./#@=?&-]*$`)

// reproduceWorkloadArgs is reproduceArgs for a workloadRule. The rule's overrides end with
// numSizeOverrides settings that fit the workload's size to the scenario. Those would hide the effect of a
// fix, so the command keeps only the ones that change the result.
func (w *reportBuilder) reproduceWorkloadArgs(h workloadRule, s scenario.Scenario, m podOwner, numSizeOverrides int) []string {
	if w.ReferenceTo == nil {
		return nil
	}
	sets, firstSizeOverride := h.ParamOverrides, len(h.ParamOverrides)-numSizeOverrides
	want := w.evaluateWorkload(h, s, m, sets)
	for i := len(sets) - 1; i >= firstSizeOverride; i-- {
		fewer := slices.Delete(slices.Clone(sets), i, i+1)
		if param, value, _ := strings.Cut(sets[i], "="); value == m.FormatValue(param) {
			sets = fewer
		} else if got := w.evaluateWorkload(h, s, m, fewer); got.unsupported == nil && slices.Equal(got.violations, want.violations) {
			sets = fewer
		}
	}
	var flags []string
	if h.reproduceFlags != nil {
		sets, flags = sets[firstSizeOverride:], h.reproduceFlags(m)
	}
	ref := w.ReferenceTo(m.Object)
	if m.GetKind() != "Deployment" {
		ref.Name = m.GetKind() + ":" + ref.Name
	}
	return append(withSets([]string{"run", drills.ScenarioPrefix + h.Scenario, "--deployment", ref.String()}, sets), flags...)
}

func withSets(args, sets []string) []string {
	for _, set := range sets {
		args = append(args, "--set", set)
	}
	return args
}
