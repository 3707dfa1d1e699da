package workload

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// ServingParams configures the requests and how pods handle them during shutdown.
type ServingParams struct {
	scenario.RequestParams
	SIGTERMBehavior string            `json:"shutdown" enum:"drain,exit" doc:"what pods do on SIGTERM: drain (finish requests in flight) or exit immediately"`
	PreStopSleep    scenario.Duration `json:"preStop" doc:"preStop sleep before SIGTERM, in whole seconds; a deleted pod keeps serving for this long"`
}

// DefaultServing returns parameters for an application that drains on SIGTERM, as most web servers
// do.
func DefaultServing() ServingParams {
	return ServingParams{
		RequestParams: scenario.RequestParams{RequestsPerSecond: scenario.DefaultRequestsPerSecond,
			WorkPerRequest: scenario.Duration(scenario.DefaultWorkPerRequest)},
		SIGTERMBehavior: driver.OnTermDrain,
	}
}

// Check rejects invalid or contradictory parameters.
func (p ServingParams) Check(d DeploymentParams) error {
	if err := p.RequestParams.Check(); err != nil {
		return err
	}
	switch {
	case p.PreStopSleep.AsTimeDuration()%time.Second != 0:
		return scenario.NewFieldError("preStop", "the preStop sleep must be a whole number of seconds, got %s", p.PreStopSleep)
	case p.SIGTERMBehavior == driver.OnTermExit && d.TerminationDelay > 0:
		return scenario.NewFieldError("linger",
			"a pod termination time of %s conflicts with shutdown=exit, which stops the pod immediately; "+
				"set linger=0s or shutdown=drain",
			d.TerminationDelay)
	}
	return nil
}

// AppConfig returns the test application's configuration for real pods with the given startup time.
func (p ServingParams) AppConfig(d DeploymentParams, startup time.Duration) driver.TestAppConfig {
	app := driver.TestAppConfig{
		ReadyAfter: startup, Concurrency: p.Concurrency, WorkPerRequest: p.WorkPerRequest.AsTimeDuration(),
		SIGTERMBehavior: p.SIGTERMBehavior, PreStopSleep: p.PreStopSleep.AsTimeDuration(),
		TemplateHashLabel: appsv1.DefaultDeploymentUniqueLabelKey,
	}
	if d.TerminationDelay > 0 {
		app.SIGTERMBehavior, app.LingerTime = driver.OnTermLinger, d.TerminationDelay.AsTimeDuration()
	}
	return app
}

// TerminationTime returns how long a real pod may take to terminate: the preStop sleep, draining
// requests, and the kubelet's overhead. It excludes the Deployment's TerminationDelay.
func (p ServingParams) TerminationTime() time.Duration {
	return p.PreStopSleep.AsTimeDuration() + scenario.RequestTimeout + sigtermDelay
}

// service returns the Service that receives the requests.
func service(namespace string) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: ObjectName},
		Spec: corev1.ServiceSpec{
			Selector: map[string]string{"app": ObjectName},
			Ports:    []corev1.ServicePort{{Name: "http", Port: 80, TargetPort: intstr.FromInt32(driver.HTTPPort)}},
		},
	}
}

// CreateSampleService creates the Service of a sample workload. That of a user's workload is among its objects.
func (s *Script) CreateSampleService(ctx context.Context) error {
	if s.origin.UserObjects() != nil {
		return nil
	}
	return s.Client.Create(ctx, service(s.Namespace))
}

// baselineDuration is how long requests are sent before the script changes any pod.
const baselineDuration = 3 * time.Second

// StartRequests appends the steps that start sending requests to the pods through their Service.
func (s *DeploymentScript) StartRequests(p ServingParams) {
	if !p.SendsRequests(s.Capabilities) {
		return
	}
	s.AddStep(requests.StepStart, func(ctx context.Context) error {
		if err := s.CreateSampleService(ctx); err != nil {
			return err
		}
		return s.Traffic.Start(ctx, driver.TrafficConfig{Client: driver.HTTPClient, Service: ObjectName,
			Port: 80, RequestsPerSecond: p.RequestsPerSecond, Timeout: scenario.RequestTimeout})
	})
	s.AddStep(requests.StepBaseline, s.Pause(baselineDuration))
}

// StopRequests appends the step that stops the requests.
func (s *DeploymentScript) StopRequests(p ServingParams) {
	if p.SendsRequests(s.Capabilities) {
		s.AddStep(requests.StepStop, s.Traffic.Stop)
	}
}
