package moves

import (
	"cmp"
	"context"
	"errors"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/steady"
)

// Run performs the step of an unpredicted move, waits for the steady state after it, and releases a
// hold when it is due. m may be a move that is not in Table. After the script's last move, Run ends
// self-heal and the API faults, and waits for the workload to recover.
func (t *Target) Run(ctx context.Context, w *steady.Waiter, m Move, step steady.Step, isLast bool) error {
	err := t.run(ctx, w, m, step, isLast)
	if !t.AwaitsMeshAfter(m, step.SkipWait, isLast) || err != nil && !errors.Is(err, driver.ErrNotReached) {
		return err
	}
	return cmp.Or(w.Perform(ctx, steady.Step{Do: t.AwaitMeshRecovery, Until: step.Until}), err)
}

func (t *Target) run(ctx context.Context, w *steady.Waiter, m Move, step steady.Step, isLast bool) error {
	do := step.Do
	step.Do = func(ctx context.Context) error {
		defer t.countTowardsRelease(m)
		return do(ctx)
	}
	step.AfterFaults = m.Keyword == ClearFaults
	var err error
	if d := m.Definition(); d != nil && d.OnlyArms && step.Until == nil {
		err = step.Do(ctx)
	} else {
		err = t.performWithSelfHeal(ctx, w, m, step)
	}
	if !isLast || !t.hasInjected && t.selfHeal == nil || err != nil && !errors.Is(err, driver.ErrNotReached) {
		return err
	}
	t.stopSelfHeal()
	if t.hasInjected {
		t.Driver.APIFaults.Clear()
	}
	return cmp.Or(w.Perform(ctx, steady.Step{Until: step.Until, AfterFaults: true}), err)
}

// countTowardsRelease notes that m has been made.
func (t *Target) countTowardsRelease(m Move) {
	if m.Keyword == HoldAfter {
		t.movesUntilRelease = movesPerHold
		return
	}
	t.movesUntilRelease--
	if t.movesUntilRelease == 0 {
		t.Driver.APIFaults.Release()
	}
}
