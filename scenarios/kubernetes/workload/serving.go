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
)

// ServingParams configures the requests and how real pods handle them during shutdown.
type Serving struct {
	scenario.Requests
	Shutdown string            `json:"shutdown" enum:"drain,exit" doc:"what the program does on SIGTERM, where pods are real: refuse what is new and end what is under way, or exit at once; with linger it first serves on for so long"`
	PreStop  scenario.Duration `json:"preStop" doc:"how long the kubelet sleeps before it sends SIGTERM, in whole seconds, where pods are real"`
}

// DefaultServing returns parameters for an application that drains on SIGTERM, as most web servers
// do.
func DefaultServing() Serving {
	return Serving{
		Requests: scenario.Requests{Rate: 100, Work: scenario.Duration(20 * time.Millisecond)},
		Shutdown: driver.Drain,
	}
}

// Check rejects invalid or contradictory parameters.
func (p Serving) Check(d Deployment) error {
	if err := p.Requests.Check(); err != nil {
		return err
	}
	switch {
	case p.PreStop.Std()%time.Second != 0:
		return scenario.Refuse("preStop", "a preStop sleep has whole seconds, not %s", p.PreStop)
	case p.Shutdown == driver.Exit && d.Linger > 0:
		return scenario.Refuse("linger", "%s contradicts shutdown: exit: a program that exits at once does not linger", d.Linger)
	}
	return nil
}

// App returns the test application's configuration for real pods with the given startup time.
func (p Serving) App(d Deployment, startup time.Duration) driver.App {
	app := driver.App{
		ReadyAfter: startup, Concurrency: p.Concurrency, Work: p.Work.Std(), OnTerm: p.Shutdown, PreStop: p.PreStop.Std(),
		HashLabel: appsv1.DefaultDeploymentUniqueLabelKey,
	}
	if d.Linger > 0 {
		app.OnTerm, app.LingerTime = driver.Linger, d.Linger.Std()
	}
	return app
}

// TerminationTime returns how long a real pod may take to terminate, excluding the linger
// parameter: the preStop sleep, draining, and the kubelet's overhead.
func (p Serving) Ending() time.Duration { return p.PreStop.Std() + scenario.AnswerLimit + notice }

// service returns the Service that receives the requests.
func service(namespace string) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: Name},
		Spec: corev1.ServiceSpec{
			Selector: map[string]string{"app": Name},
			Ports:    []corev1.ServicePort{{Name: "http", Port: 80, TargetPort: intstr.FromInt32(driver.HTTPPort)}},
		},
	}
}

// baselineDuration is how long requests are sent before the script changes any pod.
const before = 3 * time.Second

// StartRequests returns an action that starts sending requests to the pods through their Service.
func (s *Script) Serve(p Serving) Act {
	if !p.Sends(s.Stage.On) {
		return func(context.Context) error { return nil }
	}
	start := s.Step(StepRequests, func(ctx context.Context) error {
		if err := s.Stage.Client.Create(ctx, service(s.Stage.Namespace)); err != nil {
			return err
		}
		return s.Stage.Traffic.Start(ctx, driver.Load{Client: driver.HTTP, Service: Name, Port: 80, Rate: p.Rate, Limit: scenario.AnswerLimit})
	})
	wait := s.Step(StepBefore, func(ctx context.Context) error { return s.Stage.Pass(ctx, before) })
	return func(ctx context.Context) error { return InOrder(ctx, start, wait) }
}

// StopRequests returns an action that stops the requests.
func (s *Script) EndRequests(p Serving) Act {
	if !p.Sends(s.Stage.On) {
		return func(context.Context) error { return nil }
	}
	return s.Step(StepEnd, s.Stage.Traffic.Stop)
}
