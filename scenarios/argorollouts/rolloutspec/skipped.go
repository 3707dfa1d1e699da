package rolloutspec

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
)

// skippedStepKinds lists the kinds of canary step that Reckon treats as immediately successful, each
// with a note on what is not tested as a result.
var skippedStepKinds = []struct{ kind, omitted string }{
	{"analysis", "no AnalysisRun is created"},
	{"experiment", "its pods and their traffic are not simulated"},
	{"setHeaderRoute", "requests that are routed by header are not counted"},
	{"setMirrorRoute", "mirrored requests are not counted"},
	{"plugin", "the plugin is not called"},
}

// kind returns the JSON name of the field that is set, or "" if none is.
func (p SkippedStep) kind() string {
	switch {
	case p.Analysis != nil:
		return "analysis"
	case p.Experiment != nil:
		return "experiment"
	case p.SetHeaderRoute != nil:
		return "setHeaderRoute"
	case p.SetMirrorRoute != nil:
		return "setMirrorRoute"
	case p.Plugin != nil:
		return "plugin"
	}
	return ""
}

// HasManagedRoute reports whether any step creates or removes a header or mirror route.
func (s Steps) HasManagedRoute() bool {
	return slices.ContainsFunc(s, func(step Step) bool { return step.SetHeaderRoute != nil || step.SetMirrorRoute != nil })
}

// withPlaceholders replaces each skipped step with a setWeight to the current weight, so that step
// indices stay the same. Both the controller and the model receive these steps.
func (s Steps) withPlaceholders() Steps {
	out, weight := make(Steps, len(s)), 0
	for i, step := range s {
		step.SkippedStep = (SkippedStep{})
		if step == (Step{}) {
			step = SetWeight(weight)
		}
		if step.SetWeight != nil {
			weight = *step.SetWeight
		}
		out[i] = step
	}
	return out
}

// SkippedStepNotes returns a note for each skipped step that explains what the drill omits.
func (s Steps) SkippedStepNotes() []string {
	var out []string
	for i, step := range s {
		for _, p := range skippedStepKinds {
			if step.kind() == p.kind {
				out = append(out, fmt.Sprintf("steps[%d] (%s) is assumed to succeed immediately: %s", i, p.kind, p.omitted))
			}
		}
	}
	return out
}

// SkippedStepKinds returns the names of the step kinds that a drill treats as immediately
// successful.
func SkippedStepKinds() []string {
	var out []string
	for _, p := range skippedStepKinds {
		out = append(out, p.kind)
	}
	return out
}

// ModelStepsWithAnalyses returns the model steps for a script that specifies how analyses and
// experiments end. It also returns notes on the steps that are still skipped.
func (s Steps) ModelStepsWithAnalyses() ([]rollouts.CanaryStep, []string) {
	out, others := s.ModelSteps(), slices.Clone(s)
	for i, step := range s {
		// The controller does not wait for an analysis in a step that also has a setCanaryScale.
		if (step.Analysis != nil || step.Experiment != nil) && step.SetCanaryScale == nil {
			out[i], others[i] = rollouts.AnalysisStep(), Step{}
		}
	}
	return out, append(others.SkippedStepNotes(),
		"analyses and experiments take no measurements and create no pods; each runs until the script ends it")
}
