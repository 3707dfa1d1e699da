package analysis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// stepRejected follows the set-up if the cluster has rejected an analysis. Its error has the message.
const stepRejected = "rejected"

// A rejection is the message with which the API server or the controller refuses the user's analysis.
type rejection string

func (r rejection) Error() string { return string(r) }

// Unwrap marks a rejection as an observation, and not as a failure of the script.
func (rejection) Unwrap() error { return driver.ErrNotReached }

// findInvalidAnalyses stores whether validation finds an analysis, a Service or a route invalid. It is still
// applied, so that the result has the controller's own verdict.
// A template that is certainly missing stays missing.
func (p *Params) findInvalidAnalyses(in planInput) {
	v := p.UserRollout.Validator()
	problems := slices.Concat(v.Analyses(in.manifests, in.rollout), v.TrafficObjects(in.manifests, in.rollout))
	p.HasInvalidAnalysis = len(rolloutproblem.Certain(problems)) > 0
	s := p.UserObjects()
	for _, problem := range rolloutproblem.Certain(v.References(in.manifests, in.rollout)) {
		if strings.Contains(problem.Field, ".experiment.analyses") {
			p.HasInvalidAnalysis = true
		}
		name, _ := userobjects.Get(s.Workload(), problem.Field).(string)
		if strings.HasSuffix(problem.Field, ".templateName") && slices.Contains(p.missingTemplates(), name) {
			s.Remove(s.Find(kindTemplate, name), judge.DecidesNothing(""))
			p.HasInvalidAnalysis = true
		}
	}
}

// missingTemplates returns the names of the templates that were generated because the manifests do not have them.
func (p *Params) missingTemplates() (out []string) {
	for _, sub := range p.UserObjects().Substitutions {
		if name, ok := strings.CutPrefix(sub.Object, kindTemplate+" "); ok && sub.Reason == userobjects.ReasonMissing {
			out = append(out, name)
		}
	}
	return out
}

// asRejection returns a rejection if the API server has refused an AnalysisTemplate, and otherwise err.
func asRejection(err error) error {
	status, ok := errors.AsType[*apierrors.StatusError](err)
	if ok && apierrors.IsInvalid(status) && status.ErrStatus.Details != nil && status.ErrStatus.Details.Kind == kindTemplate {
		return rejection("the API server rejects the template: " + status.Error())
	}
	return err
}

// invalidSpecError returns the error for a Rollout that the controller has marked as invalid. Unless
// validation has found a mistake too, the cause may be one of the test's substitutions.
func (p *Params) invalidSpecError(message string) error {
	text := "the controller rejects the Rollout: " + message
	if p.HasInvalidAnalysis {
		return rejection(text)
	}
	return errors.New(text)
}

// recordRejection ends every case with a rejection, because no version can be deployed.
func (s *script) recordRejection(ctx context.Context, r rejection) error {
	steps := []string{stepRejected}
	for _, c := range s.Cases() {
		steps = append(steps, c.Step())
	}
	for _, step := range steps {
		if err := s.driver.RunStep(ctx, step, func(context.Context) error { return r }); err != nil {
			return fmt.Errorf("recording the rejection: %w", err)
		}
	}
	return nil
}
