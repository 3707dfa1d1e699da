// Package rollbackwindow is the scenario rollback-window: a canary Rollout is
// rolled back to a version whose ReplicaSet is at 0, inside rollbackWindow.
package rollbackwindow

import (
	"reckon.dev/reckon/scenarios/argorollouts/rollback"
)

// WindowScenario is rollback-window.
type WindowScenario struct{ rollback.Base }

func (WindowScenario) Name() string { return "rollback-window" }

func (WindowScenario) Summary() string {
	return "roll a canary back inside its rollbackWindow: how much traffic do the first pods get?"
}

func (WindowScenario) Defaults() any { return new(rollback.DefaultParams()) }
