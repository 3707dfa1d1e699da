package rollback

import "reckon.dev/reckon/harness/scenario"

// WindowScenario defines rollback-window: it rolls a canary Rollout back, inside rollbackWindow,
// to a version whose ReplicaSet is scaled to zero.
var WindowScenario = define(scenario.Definition[*Params]{
	Name:    "rollback-window",
	Summary: "how much traffic do the first pods get when a canary is rolled back inside rollbackWindow?",

	Defaults: defaultParams,
})

func defaultParams() *Params { return new(DefaultParams()) }
