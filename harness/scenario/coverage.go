package scenario

import (
	"fmt"
	"maps"
	"slices"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/model/k8sversion"
	"reckon.dev/reckon/harness/model/rollouts"
)

// Predict returns the prediction of s with a note on each version that the models do not fully
// cover. Use it instead of s.Predict wherever a prediction is shown or judged.
func Predict(s Scenario, params any, in PredictionInput) (judge.Prediction, error) {
	out, err := s.Predict(params, in)
	out.Substitutions = withShortenedTimes(params, out.Substitutions)
	showStoredTexts(&out)
	if err != nil || len(out.Claims) == 0 {
		return out, err
	}
	if reason := unmodelledController(s, params, in); in.ForRun && reason != "" && len(out.Guards) > 0 {
		out.LimitTo(judge.Coverage{Reason: reason})
		return out, nil
	}
	used := VersionSet{}
	for component, version := range in.Versions {
		used.Add(component, version)
	}
	for component, versions := range s.Releases(params) {
		used.Add(component, versions...)
	}
	out.Notes = slices.Concat(used.CoverageNotes(), out.Notes)
	return out, nil
}

// unmodelledController returns the UnmodelledReason of the controller that s tests. It returns "" for
// a scenario that replaces the controller, whose claims are what an upgrade must preserve.
func unmodelledController(s Scenario, params any, in PredictionInput) string {
	switch components := s.Components(in.Capabilities); {
	case s.Releases(params) != nil:
		return ""
	case len(components) == 0:
		return UnmodelledReason(Kubernetes, ControllerManagerVersion(in.Versions))
	case slices.Contains(components, ArgoRollouts):
		return UnmodelledReason(ArgoRollouts, in.Versions[ArgoRollouts])
	}
	return ""
}

// UnmodelledReason returns a clause that explains that a release is outside the modelled release
// lines of a component. It returns "" for any other version.
func UnmodelledReason(component, version string) string {
	name, release := component, ModelVersion(version)
	if !semver.IsValid(release) {
		return ""
	}
	modelled := true
	switch component {
	case ArgoRollouts:
		name, modelled = "Argo Rollouts", rollouts.IsInModelledLine(release)
	case Kubernetes:
		name, modelled = "Kubernetes", k8sversion.IsInModelledLine(release)
	}
	if modelled {
		return ""
	}
	return fmt.Sprintf("%s %s is outside the release lines that the model covers", name, release)
}

// A VersionSet holds the versions that predictions are made for, by component.
type VersionSet map[string][]string

// Add adds versions of a component. A directory build counts as its base release, and an empty
// version is ignored.
func (s VersionSet) Add(component string, versions ...string) {
	for _, version := range versions {
		if v := ModelVersion(version); v != "" && !slices.Contains(s[component], v) {
			s[component] = append(s[component], v)
		}
	}
}

// CoverageNotes returns a note for each version whose source was not compared with a model, and for
// rules that no run has confirmed.
func (s VersionSet) CoverageNotes() []string {
	var out []string
	for _, component := range slices.Sorted(maps.Keys(s)) {
		for _, version := range s[component] {
			for _, note := range []string{uncomparedNote(component, version), UnconfirmedNote(component, version)} {
				if note != "" && !slices.Contains(out, note) {
					out = append(out, note)
				}
			}
		}
	}
	return out
}

// uncomparedNote returns a note if the version's source was not compared with the component's
// model. It returns "" otherwise, or if the component has no model.
func uncomparedNote(component, version string) string {
	name, nearest, read := component, "the nearest modelled release", true
	switch component {
	case ArgoRollouts:
		_, read = rollouts.RulesFor(version)
		name, nearest = "Argo Rollouts", rollouts.DescribeStandIn(version)
	case Kubernetes:
		_, read = k8sversion.FindReleaseGroup(version)
		name = "Kubernetes"
	case ControllerManager:
		_, read = k8sversion.FindReleaseGroup(version)
	case Istiod:
		read, nearest = connmodel.IsReviewedVersion(version), "the nearest modelled source, "+connmodel.ModelledIstioVersion
	}
	if read {
		return ""
	}
	return fmt.Sprintf("%s %s has not been compared with the model: the prediction uses %s", name, version, nearest)
}

// UnconfirmedNote returns a note if no run has confirmed the rules for a version, and "" otherwise.
func UnconfirmedNote(component, version string) string {
	if component != Kubernetes && component != ControllerManager || k8sversion.IsConfirmedByRuns(version) {
		return ""
	}
	return k8sversion.UnconfirmedRulesNote
}
