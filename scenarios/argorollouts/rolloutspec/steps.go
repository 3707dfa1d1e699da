package rolloutspec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

// Steps is the list of a Rollout's canary steps.
type Steps []Step

// Step is one canary step. It has at least one field, and at most one of setWeight, pause, analysis and
// experiment.
type Step struct {
	SetWeight      *int         `json:"setWeight,omitempty"`
	Pause          *Pause       `json:"pause,omitempty"`
	SetCanaryScale *CanaryScale `json:"setCanaryScale,omitempty"`
	SkippedStep
}

// SkippedStep holds the kinds of canary step that Reckon does not run, such as analyses. They change
// neither the canary's weight nor its pods, and the objects they reference do not exist in the test
// cluster. Each is replaced by a setWeight to the current weight, which succeeds immediately.
type SkippedStep struct {
	Analysis       *v1alpha1.RolloutAnalysis       `json:"analysis,omitempty"`
	Experiment     *v1alpha1.RolloutExperimentStep `json:"experiment,omitempty"`
	SetHeaderRoute *v1alpha1.SetHeaderRoute        `json:"setHeaderRoute,omitempty"`
	SetMirrorRoute *v1alpha1.SetMirrorRoute        `json:"setMirrorRoute,omitempty"`
	Plugin         *v1alpha1.PluginStep            `json:"plugin,omitempty"`
}

// Pause is a pause step. Without a Duration it lasts until the Rollout is promoted.
type Pause struct {
	Duration *PauseDuration `json:"duration,omitempty"`
}

// PauseDuration is the duration of a pause. It accepts text with a unit and, like Argo Rollouts, treats
// 300 and "300" as seconds (RolloutPause.DurationSeconds).
type PauseDuration struct{ scenario.Duration }

// UnmarshalJSON reads 300, "300" and "5m".
func (l *PauseDuration) UnmarshalJSON(text []byte) error {
	if seconds, err := strconv.ParseInt(strings.Trim(string(text), `"`), 10, 32); err == nil && seconds >= 0 {
		l.Duration = scenario.Duration(time.Duration(seconds) * time.Second)
		return nil
	}
	return l.Duration.UnmarshalJSON(text)
}

// CanaryScale is a setCanaryScale step, which sizes the canary independently of its traffic weight.
type CanaryScale struct {
	Replicas           *int `json:"replicas,omitempty"`
	Weight             *int `json:"weight,omitempty"`
	MatchTrafficWeight bool `json:"matchTrafficWeight,omitempty"`
}

// SetWeight returns a setWeight step.
func SetWeight(w int) Step { return Step{SetWeight: &w} }

// PauseFor returns a timed pause step.
func PauseFor(d time.Duration) Step {
	return Step{Pause: &Pause{Duration: &PauseDuration{scenario.Duration(d)}}}
}

// PauseIndefinitely returns a pause step that lasts until the Rollout is promoted.
func PauseIndefinitely() Step { return Step{Pause: &Pause{}} }

// PauseAtWeights returns steps that set each weight and then pause until the Rollout is promoted.
func PauseAtWeights(weights ...int) (out Steps) {
	for _, w := range weights {
		out = append(out, SetWeight(w), PauseIndefinitely())
	}
	return out
}

// plain is Step without its custom JSON decoding.
type plain Step

// MappingForm returns the struct from which the JSON schema of a step's YAML mapping form is generated.
func (Step) MappingForm() any { return plain{} }

// stepForms describes the step syntax for error messages.
const stepForms = `a weight (a whole number), "pause", "pause 2s", "pause forever", or one of ` + manifest.CanaryStepFields

// UnmarshalJSON parses a step in Rollout syntax or in a short form: a number is a weight, and
// "pause" is a one-second pause.
func (s *Step) UnmarshalJSON(text []byte) error {
	text = bytes.TrimSpace(text)
	if word := ""; bytes.HasPrefix(text, []byte(`"`)) && json.Unmarshal(text, &word) == nil {
		return s.parseShortForm(word)
	}
	if !bytes.HasPrefix(text, []byte("{")) {
		var weight *int
		if err := json.Unmarshal(text, &weight); err != nil || weight == nil {
			return fmt.Errorf("invalid canary step %s: expected %s", text, stepForms)
		}
		*s = Step{SetWeight: weight}
		return nil
	}
	var out plain // not *s: decoding over a default list would keep the fields of its elements
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&out); err != nil {
		return fmt.Errorf("invalid canary step %s: %s (expected %s)", text, strings.TrimPrefix(err.Error(), "json: "), stepForms)
	}
	if Step(out) == (Step{}) {
		return fmt.Errorf("invalid canary step %s: expected one of %s", text, manifest.CanaryStepFields)
	}
	if Step(out).hasConflictingFields() {
		return fmt.Errorf("invalid canary step %s: expected exactly one of setWeight, pause, analysis and experiment", text)
	}
	*s = Step(out)
	return nil
}

func (s *Step) parseShortForm(word string) error {
	if slices.Contains(SkippedStepKinds(), word) {
		return s.UnmarshalJSON(fmt.Appendf(nil, "{%q: {}}", word))
	}
	kind, length, _ := strings.Cut(word, " ")
	if kind != "pause" || strings.HasSuffix(word, " ") {
		return fmt.Errorf("invalid canary step %q: expected %s", word, stepForms)
	}
	switch length {
	case "":
		*s = PauseFor(time.Second)
	case "forever":
		*s = PauseIndefinitely()
	default:
		var l PauseDuration
		if err := l.UnmarshalJSON([]byte(strconv.Quote(length))); err != nil || l.Duration == 0 {
			return fmt.Errorf("invalid canary step %q: expected a duration above 0, such as \"2s\", not %q", word, length)
		}
		*s = PauseFor(l.AsTimeDuration())
	}
	return nil
}

// hasConflictingFields mirrors the controller's hasMultipleStepsType, which allows every other
// combination (pkg/apis/rollouts/validation/validation.go:483, v1.8.2).
func (s Step) hasConflictingFields() bool {
	set := []bool{s.SetWeight != nil, s.Pause != nil, s.Analysis != nil, s.Experiment != nil}
	return lists.Count(set, func(isSet bool) bool { return isSet }) > 1
}

// maxSteps limits the canary steps: the time to simulate them grows faster than their number.
const maxSteps = 500

// CheckLength returns an error about field if there are too many steps to simulate.
func (s Steps) CheckLength(field string) error {
	if len(s) > maxSteps {
		return scenario.NewFieldError(field, "%d steps exceed the limit of %d", len(s), maxSteps)
	}
	return nil
}

// Check mirrors the controller's validation: weights from 0 to 100 in any order, and no negative
// numbers (pkg/apis/rollouts/validation/validation.go:309-339, v1.8.2).
func (s Steps) Check() error {
	if err := s.CheckLength("steps"); err != nil {
		return err
	}
	for i, step := range s {
		field := fmt.Sprintf("steps[%d]", i)
		if w := step.SetWeight; w != nil && (*w < 0 || *w > 100) {
			return scenario.NewFieldError(field+".setWeight", "weight %d is out of range, expected 0 to 100", *w)
		}
		if p := step.Pause; p != nil && p.Duration != nil && p.Duration.AsTimeDuration()%time.Second != 0 {
			return scenario.NewFieldError(field+".pause.duration", "%s is not a whole number of seconds, which Argo Rollouts requires",
				p.Duration)
		}
		if c := step.SetCanaryScale; c != nil {
			if c.Weight != nil && (*c.Weight < 0 || *c.Weight > 100) {
				return scenario.NewFieldError(field+".setCanaryScale.weight", "weight %d is out of range, expected 0 to 100", *c.Weight)
			}
			if c.Replicas != nil && *c.Replicas < 0 {
				return scenario.NewFieldError(field+".setCanaryScale.replicas", "must not be negative, got %d", *c.Replicas)
			}
		}
	}
	return nil
}

// String returns the steps in a form that --set reads, such as "[5, pause 1s, 100]".
func (s Steps) String() string { return "[" + strings.Join(lists.Map(s, Step.String), ", ") + "]" }

// Title returns the steps as they appear in the name of a script step. Recordings store that name,
// so its form must not change.
func (s Steps) Title() string {
	return "[" + strings.Join(lists.Map(s, func(step Step) string {
		switch {
		case step == Step{SetCanaryScale: step.SetCanaryScale}:
			text, _ := json.Marshal(step.SetCanaryScale)
			return "scale " + string(text)
		case step == Step{Pause: step.Pause} && step.Pause.Duration != nil:
			return "pause " + step.Pause.Duration.String()
		}
		return step.String()
	}), ", ") + "]"
}

// String returns the step in short form if it has one, and otherwise as a YAML flow mapping.
func (s Step) String() string {
	switch {
	case s.SetCanaryScale != nil:
	case s.SetWeight != nil:
		return fmt.Sprint(*s.SetWeight)
	case s.Pause == nil:
		return s.kind()
	case s.Pause.Duration == nil:
		return "pause forever"
	case s.Pause.Duration.Duration > 0:
		return "pause " + s.Pause.Duration.String()
	}
	text, _ := json.Marshal(Step{SetWeight: s.SetWeight, Pause: s.Pause, SetCanaryScale: s.SetCanaryScale})
	return strings.NewReplacer(`"`, "", ":", ": ", ",", ", ").Replace(string(text))
}

// WithIndefinitePauses returns a copy in which timed pauses are indefinite, and a note if any was
// changed.
func (s Steps) WithIndefinitePauses() (Steps, []string) {
	out := slices.Clone(s)
	var notes []string
	for i, step := range s {
		if step.Pause != nil && step.Pause.Duration != nil {
			out[i].Pause = &Pause{}
			notes = []string{"the script ends timed pauses with promote instead of waiting for them"}
		}
	}
	return out, notes
}

// WithPausesOfAtLeast returns a copy in which shorter timed pauses last for minimum.
func (s Steps) WithPausesOfAtLeast(minimum time.Duration) Steps {
	out := slices.Clone(s)
	for i, step := range s {
		if p := step.Pause; p != nil && p.Duration != nil && p.Duration.AsTimeDuration() < minimum {
			out[i].Pause = PauseFor(minimum).Pause
		}
	}
	return out
}

// ModelSteps converts the steps to model steps.
func (s Steps) ModelSteps() []rollouts.CanaryStep {
	return lists.Map(s.withPlaceholders(), Step.model)
}

func (s Step) model() (out rollouts.CanaryStep) {
	switch {
	case s.SetWeight != nil:
		out = rollouts.SetWeight(*s.SetWeight)
	case s.Pause != nil && s.Pause.Duration != nil:
		out = rollouts.PauseFor(int(s.Pause.Duration.AsTimeDuration() / time.Second))
	case s.Pause != nil:
		out = rollouts.PauseForever()
	}
	if c := s.SetCanaryScale; c != nil {
		out.SetCanaryScale = &rollouts.CanaryScale{Replicas: c.Replicas, Weight: c.Weight, MatchTrafficWeight: c.MatchTrafficWeight}
	}
	return out
}
