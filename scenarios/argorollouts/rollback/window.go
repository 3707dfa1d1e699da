package rollback

// WindowScenario implements rollback-window: it rolls a canary Rollout back, inside rollbackWindow,
// to a version whose ReplicaSet is scaled to zero.
type WindowScenario struct{ Base }

func (WindowScenario) Name() string { return "rollback-window" }

func (WindowScenario) Summary() string {
	return "roll a canary back inside its rollbackWindow: how much traffic do the first pods get?"
}

func (WindowScenario) Defaults() any { return new(DefaultParams()) }
