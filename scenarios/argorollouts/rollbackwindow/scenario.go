// Package rollbackwindow is the scenario rollback-window: a canary Rollout is
// rolled back to a version whose ReplicaSet is at 0, inside rollbackWindow.
package rollbackwindow

import (
	"reckon.dev/reckon/scenarios/argorollouts/rollback"
)

// Scenario is rollback-window.
type Scenario struct{ rollback.Base }

func (Scenario) Name() string { return "rollback-window" }

func (Scenario) Summary() string {
	return "roll a canary back inside its rollbackWindow: how much traffic do the first pods get?"
}

func (Scenario) Defaults() any { return new(rollback.DefaultParams()) }
