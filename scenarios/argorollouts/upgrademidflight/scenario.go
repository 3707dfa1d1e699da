// Package upgrademidflight implements the scenario upgrade-mid-flight, which replaces the Argo
// Rollouts controller while an update is in progress.
package upgrademidflight

import (
	"cmp"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/canary"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Params holds the parameters of upgrade-mid-flight.
type Params struct {
	FromVersion           string            `json:"from" doc:"version that the update begins under: a release, or directory@release"`
	ToVersion             string            `json:"to" doc:"version that takes its place; the same one is a restart"`
	UpdateStateAtUpgrade  string            `json:"when" enum:"paused,scaling,analysing,aborting,rolling-back" doc:"what the update is at: in a pause without end, with some pods of its step ready, in an analysis that takes the place of the first pause, aborted, or rolling back inside rollbackWindow with some pods ready"`
	StopPoint             string            `json:"at" enum:"rest,write" doc:"the first version ends when it is at rest there, or as soon as the weight that it writes next is seen, in the middle of its pass"`
	StopMethod            string            `json:"how" enum:"graceful,kill" doc:"how the first version ends: it is asked to (SIGTERM), or killed (SIGKILL)"`
	UnblockDuringDowntime bool              `json:"meanwhile" doc:"what the update waits for comes while no controller runs; otherwise once the other version does"`
	Downtime              scenario.Duration `json:"away" min:"1s" max:"1m" doc:"how long no controller runs, at the least"`
	LeaderElection        bool              `json:"election" doc:"the other version is started beside the first one, as a rolling update of the controller does, and works once it has the lease of the leader"`
	canary.Params
	AbortScaleDownDelay int `json:"abortScaleDownDelaySeconds" min:"-1" max:"60" unset:"-1" doc:"how long an aborted canary is kept; -1 leaves it unset (30 s, and with dynamicStableScale none)"`
}

// Values of the "when" parameter, which selects the state of the update when the controller is
// replaced.
const (
	whenPaused      = "paused"
	whenScaling     = "scaling"
	whenAnalysing   = "analysing"
	whenAborting    = "aborting"
	whenRollingBack = "rolling-back"
)

// Values of the "at" parameter, which selects whether the old controller stops while idle or during a
// reconcile.
const (
	stopWhenIdle      = "rest"
	stopAtWeightWrite = "write"
)

// Values of the "how" parameter, which selects whether the old controller gets SIGTERM or SIGKILL.
const (
	stopGracefully = "graceful"
	stopByKill     = "kill"
)

// Scenario defines upgrade-mid-flight, which replaces the controller while a canary update is in
// progress.
var Scenario = runner.DefineScenario(scenario.Definition[*Params]{
	Name:    "upgrade-mid-flight",
	Summary: "replace the controller by another version while a canary scales, pauses, is aborted or rolled back: who takes over what?",

	Guards:                canary.GuardDescriptions(),
	Defaults:              defaultParams,
	Script:                (*Params).runScript,
	ExpectedDuration:      (*Params).expectedDuration,
	NeedsDedicatedCluster: (*Params).usesLeaderElection, // the Lease is outside the run's namespace
	Releases:              (*Params).releasesByComponent,
	UsesLeaderElection:    (*Params).usesLeaderElection,
})

func defaultParams() *Params {
	p := &Params{
		FromVersion: "v1.8.3", ToVersion: "v1.9.2", UpdateStateAtUpgrade: whenPaused, StopPoint: stopWhenIdle,
		StopMethod: stopGracefully, UnblockDuringDowntime: true,
		Downtime: scenario.Duration(3 * time.Second),
		Params:   canary.DefaultParams(), AbortScaleDownDelay: 15,
	}
	p.Steps = rolloutspec.Steps{rolloutspec.SetWeight(30), rolloutspec.PauseIndefinitely(), rolloutspec.SetWeight(60),
		rolloutspec.SetWeight(100)}
	return p
}

// releasesByComponent returns the old and the new controller release. They are the same for a
// restart.
func (p *Params) releasesByComponent() map[string][]string {
	return scenario.RolloutsUpgradePath(p.FromVersion, p.ToVersion)
}

func (p *Params) usesLeaderElection() bool { return p.LeaderElection }

// Check validates the parameters. It rejects stopping the controller at its next write of a traffic
// weight if no such write would follow.
func (p *Params) Check(on runner.Environment) error {
	switch err := cmp.Or(scenario.CheckRelease("from", p.FromVersion), scenario.CheckRelease("to", p.ToVersion), p.Params.Check(on)); {
	case err != nil:
		return err
	case p.Replicas < 2:
		return scenario.NewFieldError("replicas", "expected at least 2: of fewer pods none is missing while another is there")
	case p.AbortScaleDownDelay == 0:
		return scenario.NewFieldError("abortScaleDownDelaySeconds",
			"0 is never, so that nothing follows the abort; expected -1 or at least 1")
	case p.UpdateStateAtUpgrade == whenRollingBack && p.DynamicStableScale:
		return scenario.NewFieldError("dynamicStableScale",
			"does not go with when: rolling-back here: v2 is scaled down before or after the next pod of v1 is seen")
	case p.StopPoint == stopWhenIdle:
		return nil
	case p.UpdateStateAtUpgrade == whenPaused || p.UpdateStateAtUpgrade == whenAnalysing:
		return scenario.NewFieldError("at", "write does not go with when: %s, after which pods are made before a weight is written",
			p.UpdateStateAtUpgrade)
	case rollouts.Routing(p.Routing) == rollouts.RoutingNone:
		return scenario.NewFieldError("at", "write does not go with routing: none, where no weight is written")
	case p.UpdateStateAtUpgrade == whenAborting && (p.DynamicStableScale || p.AbortScaleDownDelay < 0 || p.UnblockDuringDowntime):
		return scenario.NewFieldError("at",
			"write and when: aborting go with meanwhile: false, abortScaleDownDelaySeconds and without dynamicStableScale only: the delay begins under the other version")
	}
	return nil
}

// expectedDuration returns the estimated duration of the update plus the controller upgrade.
func (p *Params) expectedDuration() time.Duration {
	const change = 10 * time.Second
	d := runner.ExpectedDuration(p) + change + p.Downtime.AsTimeDuration()
	if p.LeaderElection {
		d += leaseDuration + maxRetryInterval
	}
	return d
}

// Names of the script steps that upgrade-mid-flight adds.
const (
	stepSetUp        = "promote v2"
	stepNoController = "no controller"
	stepQuiet        = runner.StepQuietPeriod
)

func (p *Params) stepEnd() string {
	return fmt.Sprintf("%s %s", map[string]string{stopGracefully: "stop", stopByKill: "kill"}[p.StopMethod], p.FromVersion)
}

// stepTakeover returns the name of the step in which the new controller takes over.
func (p *Params) stepTakeover() string {
	if p.LeaderElection {
		return p.ToVersion + " leads"
	}
	return p.stepStart()
}

func (p *Params) stepStart() string { return "start " + p.ToVersion }
