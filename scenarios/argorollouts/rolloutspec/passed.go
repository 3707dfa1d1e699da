package rolloutspec

import (
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/model/rollouts"
)

// passed says of each kind of step that is passed at once what is left out with it.
var passed = []struct {
	kind string
	make func() Passed
	left string
}{
	{"analysis", func() Passed { return Passed{Analysis: &v1alpha1.RolloutAnalysis{}} }, "no AnalysisRun is made"},
	{"experiment", func() Passed { return Passed{Experiment: &v1alpha1.RolloutExperimentStep{}} }, "its pods and their traffic are left out"},
	{"setHeaderRoute", func() Passed { return Passed{SetHeaderRoute: &v1alpha1.SetHeaderRoute{}} }, "requests that it sends to the canary by their headers are not counted"},
	{"setMirrorRoute", func() Passed { return Passed{SetMirrorRoute: &v1alpha1.SetMirrorRoute{}} }, "mirrored requests are not counted"},
	{"plugin", func() Passed { return Passed{Plugin: &v1alpha1.PluginStep{}} }, "the plugin is not called"},
}

func passedByName(kind string) (Passed, bool) {
	for _, p := range passed {
		if p.kind == kind {
			return p.make(), true
		}
	}
	return Passed{}, false
}

// kind is the field that is set, "" for none.
func (p Passed) kind() string {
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

// Route says whether a step makes or removes a route of the controller's own.
func (s Steps) Route() bool {
	return slices.ContainsFunc(s, func(step Step) bool { return step.SetHeaderRoute != nil || step.SetMirrorRoute != nil })
}

// played are the steps as the controller and the model get them: as many, in the same
// places.
func (s Steps) played() Steps {
	out, weight := make(Steps, len(s)), 0
	for i, step := range s {
		if step.kind() != "" {
			step = SetWeight(weight)
		}
		if step.SetWeight != nil {
			weight = *step.SetWeight
		}
		out[i] = step
	}
	return out
}

// Notes say which steps are passed at once, and what that leaves out.
func (s Steps) Notes() []string {
	var out []string
	for i, step := range s {
		for _, p := range passed {
			if step.kind() == p.kind {
				out = append(out, fmt.Sprintf("steps[%d], %s, counts as successful at once: %s", i, p.kind, p.left))
			}
		}
	}
	return out
}

// PassedKinds are the names of the steps that are passed at once.
func PassedKinds() []string {
	var out []string
	for _, p := range passed {
		out = append(out, p.kind)
	}
	return out
}

// Analysed are the steps as the model knows them where a script says how analyses and
// experiments end, and notes on the others.
func (s Steps) Analysed() ([]rollouts.Step, []string) {
	out, others := s.Model(), slices.Clone(s)
	for i, step := range s {
		if step.Analysis != nil || step.Experiment != nil {
			out[i], others[i] = rollouts.AnalysisStep(), Step{}
		}
	}
	return out, append(others.Notes(), "analyses and experiments measure nothing and have no pods: each runs until the script ends it")
}
