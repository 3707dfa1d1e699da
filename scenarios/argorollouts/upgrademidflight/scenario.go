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
	FromVersion           string            `json:"from" doc:"Argo Rollouts version that starts the update: a release, or DIRECTORY@RELEASE"`
	ToVersion             string            `json:"to" doc:"Argo Rollouts version that replaces it; the same version means a restart"`
	UpdateStateAtUpgrade  string            `json:"when" enum:"paused,scaling,analysing,aborting,rolling-back" doc:"state of the update when the controller is replaced"`
	StopPoint             string            `json:"at" enum:"rest,write" doc:"when the old controller stops: while idle (rest), or just after it writes a weight (write)"`
	StopMethod            string            `json:"how" enum:"graceful,kill" doc:"how the old controller stops: graceful (SIGTERM) or kill (SIGKILL)"`
	UnblockDuringDowntime bool              `json:"meanwhile" doc:"unblock the update (pods become ready, a promotion) while no controller runs, rather than afterwards"`
	Downtime              scenario.Duration `json:"away" min:"1s" max:"1m" doc:"minimum time without a running controller"`
	LeaderElection        bool              `json:"election" doc:"run both controllers with leader election, as in a rolling update of the controller"`
	canary.Params
	AbortScaleDownDelay int `json:"abortScaleDownDelaySeconds" min:"-1" max:"60" unset:"-1" doc:"how long an aborted canary keeps its pods; -1 leaves it unset (30 s, none with dynamicStableScale)"`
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
	Summary: "replace the Argo Rollouts controller during a canary update, abort or rollback: does the new one continue correctly?",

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

// VersionFields implements scenario.VersionHolder.
func (p *Params) VersionFields() (component string, fields []*string) {
	return scenario.ArgoRollouts, []*string{&p.FromVersion, &p.ToVersion}
}

func (p *Params) usesLeaderElection() bool { return p.LeaderElection }

// Check validates the parameters. It rejects stopping the controller at its next write of a traffic
// weight if no such write would follow.
func (p *Params) Check(on runner.Environment) error {
	switch err := cmp.Or(scenario.CheckRelease("from", p.FromVersion), scenario.CheckRelease("to", p.ToVersion), p.Params.Check(on)); {
	case err != nil:
		return err
	case p.Replicas < 2:
		return scenario.NewFieldError("replicas", "expected at least 2 replicas, so that some pods can be ready while others are not")
	case p.AbortScaleDownDelay == 0:
		return scenario.NewFieldError("abortScaleDownDelaySeconds",
			"a delay of 0 keeps the aborted canary forever, which leaves nothing for the new controller to do; use -1, or 1 or more")
	case p.UpdateStateAtUpgrade == whenRollingBack && p.DynamicStableScale:
		return scenario.NewFieldError("dynamicStableScale",
			"when=rolling-back needs dynamicStableScale=false; otherwise the order of the scale-downs would depend on timing")
	case p.StopPoint == stopWhenIdle:
		return nil
	case p.UpdateStateAtUpgrade == whenPaused || p.UpdateStateAtUpgrade == whenAnalysing:
		return scenario.NewFieldError("at",
			"with when=%s, the controller cannot be stopped right after a weight change (at=write), "+
				"because it creates pods first; use at=rest to stop it while idle",
			p.UpdateStateAtUpgrade)
	case rollouts.Routing(p.Routing) == rollouts.RoutingNone:
		return scenario.NewFieldError("at",
			"with routing=none, there is no weight change after which to stop the controller (at=write); "+
				"use at=rest to stop it while idle")
	case p.UpdateStateAtUpgrade == whenAborting && (p.DynamicStableScale || p.AbortScaleDownDelay < 0 || p.UnblockDuringDowntime):
		return scenario.NewFieldError("at",
			"to stop the controller right after an abort changes the weight (at=write, when=aborting), set meanwhile=false, "+
				"dynamicStableScale=false and "+
				"an abortScaleDownDelaySeconds, because the delay starts under the new controller")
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
