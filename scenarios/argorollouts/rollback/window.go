package rollback

// WindowScenario is rollback-window.
type WindowScenario struct{ Base }

func (WindowScenario) Name() string { return "rollback-window" }

func (WindowScenario) Summary() string {
	return "roll a canary back inside its rollbackWindow: how much traffic do the first pods get?"
}

func (WindowScenario) Defaults() any { return new(DefaultParams()) }
