package workload

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Names of script steps. Claims use them to define time windows.
const (
	StepDeploy        = "deploy v1"
	StepUpdate        = "update to v2"
	StepSettle        = "settle"
	StepQuietPeriod   = "quiet"
	StepLivenessCheck = "ask for a sign of life"
)

// Timeouts that end a run that has gone wrong. No claim depends on them.
const (
	SetupTimeout      = 60 * time.Second
	ControllerTimeout = 30 * time.Second
)

// IdleTime is how long objects must stay unchanged to count as idle.
const IdleTime = 500 * time.Millisecond

// An Action is one operation of a test script, such as patching a workload or waiting for its pods.
type Action func(ctx context.Context) error

// ChainActions returns an action that runs the actions in order and stops at the first error.
func ChainActions(actions ...Action) Action {
	return func(ctx context.Context) error {
		for _, act := range actions {
			if err := act(ctx); err != nil {
				return err
			}
		}
		return nil
	}
}

// ActionFromFunc returns an action that calls f, which cannot fail. Scripts use it to change pod readiness.
func ActionFromFunc(f func()) Action {
	return func(context.Context) error { f(); return nil }
}

// Script is a list of steps on one workload, with the actions that Deployments and StatefulSets
// share. The Add methods append to the list, and Run runs it.
type Script struct {
	*driver.Driver
	recording.Workload
	// Timeout limits each wait for the workload.
	Timeout time.Duration

	// resources lists the workload's resource, followed by those of the objects that it owns.
	resources []string
	newObject func() client.Object
	origin    *Origin
	steps     []driver.Step
	// lastGeneration is the generation that the script's last write produced. The recorder may
	// still hold an older, complete status, which must not be mistaken for the result of that write
	// (Shopify/krane#325, argo-rollouts#1526).
	lastGeneration int64
}

// ScriptTimeout returns the timeout for a script that is expected to take d.
func ScriptTimeout(d time.Duration) time.Duration { return 2*d + ControllerTimeout }

// AddActions appends actions to the script without recording them as a named step.
func (s *Script) AddActions(actions ...Action) {
	s.steps = append(s.steps, driver.Step{Do: ChainActions(actions...)})
}

// AddStep appends a named, recorded step that consists of the actions.
func (s *Script) AddStep(name string, actions ...Action) {
	s.steps = append(s.steps, driver.Step{Name: name, Do: ChainActions(actions...)})
}

// AddSteps appends steps to the script.
func (s *Script) AddSteps(steps []driver.Step) { s.steps = append(s.steps, steps...) }

// Run runs the script and stops at the first error.
func (s *Script) Run(ctx context.Context) error { return s.Steps(ctx, s.steps) }

// AddFinalSteps appends the quiet period and a step that verifies that the controller is still alive. That
// step makes a spec change that affects no pod and waits until the controller has observed it. A controller
// observes nothing while its new ReplicaSet is refused, so the step does not wait then.
func (s *Script) AddFinalSteps(quiet time.Duration) {
	s.AddStep(StepQuietPeriod, s.WaitWhileAlive(quiet))
	s.AddStep(StepLivenessCheck,
		s.raiseHistoryLimit,
		s.WithTimeout(ControllerTimeout,
			s.WaitUntil("the controller's response to a liveness check", s.resources[0], func(v *series.ObjectView) bool {
				value, _ := ReadLivenessCheck(v)
				return value.Num == 1 || v.ReplicaSetRefusal() != ""
			})))
}

// raiseHistoryLimit changes the spec without affecting any pod, and sets LivenessCheckLabel.
func (s *Script) raiseHistoryLimit(ctx context.Context) error {
	type withLimit struct {
		Spec struct{ RevisionHistoryLimit int }
	}
	limit := 0
	for _, o := range driver.LatestObjects[withLimit](s.Driver, s.resources[0]) {
		limit = max(limit, o.Spec.RevisionHistoryLimit)
	}
	return s.Patch(`{"metadata":{"labels":{%q:"yes"}},"spec":{"revisionHistoryLimit":%d}}`, LivenessCheckLabel, limit+1)(ctx)
}

// InvalidateRunOnError returns an action that runs wait and reports its error as a failed set-up. A timeout then
// makes the run invalid instead of counting against the controller, because the test has not begun.
func InvalidateRunOnError(wait Action) Action {
	return func(ctx context.Context) error {
		return driver.SetUpError("setup failed before the test began", wait(ctx))
	}
}

// Patch formats a JSON merge patch and applies it to the workload.
func (s *Script) Patch(format string, args ...any) Action {
	body := fmt.Sprintf(format, args...)
	return func(ctx context.Context) error {
		object := s.newObject()
		object.SetNamespace(s.Namespace)
		object.SetName(s.Name)
		if err := s.Client.Patch(ctx, object, client.RawPatch(types.MergePatchType, []byte(body))); err != nil {
			return fmt.Errorf("patching the %T: %w", object, err)
		}
		s.lastGeneration = object.GetGeneration()
		return nil
	}
}

// FollowLatestWrite makes later waits account for a write to the workload that the script did not make
// through Patch.
func (s *Script) FollowLatestWrite(ctx context.Context) error {
	object := s.newObject()
	if err := s.Client.Get(ctx, client.ObjectKey{Namespace: s.Namespace, Name: s.Name}, object); err != nil {
		return fmt.Errorf("getting the %s: %w", s.Kind, err)
	}
	s.lastGeneration = object.GetGeneration()
	return nil
}

// UpdateToVersion returns an action that starts a rollout by changing the version label of the pod template.
func (s *Script) UpdateToVersion(version string) Action {
	return s.Patch(`{"spec":{"template":{"metadata":{"labels":{%q:%q}}}}}`, recording.VersionLabel, version)
}

// Scale returns an action that sets the workload's spec.replicas.
func (s *Script) Scale(replicas int) Action { return s.Patch(`{"spec":{"replicas":%d}}`, replicas) }

// ReadyAfter makes each simulated pod of the version ready d after it starts running.
func (s *Script) ReadyAfter(version string, d time.Duration) Action {
	return ActionFromFunc(func() { s.SetStartupTime(version, d) })
}

// KeepReady keeps the given number of pods of the version ready.
func (s *Script) KeepReady(version string, pods int) Action {
	return ActionFromFunc(func() { s.Readiness.KeepReady(version, pods) })
}

// WithTimeout returns an action that runs the actions with the given timeout instead of s.Timeout.
func (s *Script) WithTimeout(timeout time.Duration, actions ...Action) Action {
	return func(ctx context.Context) error {
		defer func(before time.Duration) { s.Timeout = before }(s.Timeout)
		s.Timeout = timeout
		return ChainActions(actions...)(ctx)
	}
}

// WaitUntil returns an action that waits until an object of the resource satisfies match. The text what
// describes the awaited state in the timeout error.
func (s *Script) WaitUntil(what, resource string, match func(v *series.ObjectView) bool) Action {
	return func(ctx context.Context) error { return s.WaitFor(ctx, what, resource, s.Timeout, match) }
}

// Pause returns an action that sleeps for d.
func (s *Script) Pause(d time.Duration) Action {
	return func(ctx context.Context) error { return s.Sleep(ctx, d) }
}

// WaitWhileAlive returns an action that changes nothing and waits until the controllers have been running
// for another d.
func (s *Script) WaitWhileAlive(d time.Duration) Action {
	return func(ctx context.Context) error { return s.WaitQuietPeriod(ctx, d) }
}

// WaitUntilUnchanged waits until the workload and the objects that it owns have not changed for d.
func (s *Script) WaitUntilUnchanged(d time.Duration) Action {
	return func(ctx context.Context) error {
		for _, resource := range s.resources {
			if err := s.WaitUnchanged(ctx, resource, d, s.Timeout); err != nil {
				return err
			}
		}
		return nil
	}
}

// waitObserved waits until the controller has observed the script's last write.
func (s *Script) waitObserved(ctx context.Context) error {
	return s.WaitFor(ctx, "an up-to-date status.observedGeneration", s.resources[0], s.Timeout, s.observedLastWrite)
}

func (s *Script) observedLastWrite(v *series.ObjectView) bool {
	return int64(v.Metadata.Generation) >= s.lastGeneration && IsGenerationObserved(v)
}
