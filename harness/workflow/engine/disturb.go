package engine

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/recorder"
)

// Disturbance is a fault injected into a cluster while a script runs, such as an API server
// restart. The judge evaluates its effects.
type Disturbance struct {
	// Name identifies the disturbance. It is recorded as a step, so that the recording shows when
	// the disturbance happened.
	Name string
	// TriggerStep names the scenario step whose start triggers the disturbance. The step and the
	// disturbance run concurrently.
	TriggerStep string
	// SafeOnSharedCluster is true if the disturbance is safe on a cluster that other runs share.
	SafeOnSharedCluster bool
	// Inject injects the fault. An error fails the run.
	Inject func(ctx context.Context, c cluster.Cluster) error
}

// disturber injects the faults in Engine.Disturbances during one run. Each fault is injected once,
// when the scenario reaches its trigger step.
type disturber struct {
	run  *run
	rec  *recorder.Recorder
	ctx  context.Context
	fail context.CancelCauseFunc

	tasks sync.WaitGroup
	mu    sync.Mutex
	begun map[int]bool
}

// at starts injecting, in the background, every fault whose trigger is the named scenario step.
func (d *disturber) at(step string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, what := range d.run.engine.Disturbances {
		if what.TriggerStep == step && !d.begun[i] {
			d.begun[i] = true
			d.tasks.Go(func() { d.do(what) })
		}
	}
}

func (d *disturber) do(what Disturbance) {
	d.run.progressf("%s", what.Name)
	d.rec.RecordStepStart(what.Name)
	err := what.Inject(d.ctx, d.run.cluster)
	d.rec.RecordStepEnd(what.Name, err)
	if err != nil && d.ctx.Err() == nil {
		d.fail(&componentFault{what.Name, err})
	}
}

// wait waits for all started disturbances. It returns an error if the scenario finished without
// triggering one of the configured disturbances.
func (d *disturber) wait(scriptErr error) error {
	d.tasks.Wait()
	if scriptErr != nil {
		return scriptErr
	}
	var errs []error
	for i, what := range d.run.engine.Disturbances {
		if !d.begun[i] {
			errs = append(errs, fmt.Errorf("%s: the script has no step %q", what.Name, what.TriggerStep))
		}
	}
	return errors.Join(errs...)
}
