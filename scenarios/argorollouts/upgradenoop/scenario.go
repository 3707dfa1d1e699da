// Package upgradenoop implements the scenario upgrade-noop. It replaces the Argo Rollouts
// controller with another release while all Rollouts are idle, and reports which Rollouts that
// alone affects.
package upgradenoop

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
)

// Params holds the parameters of upgrade-noop.
type Params struct {
	From         string            `json:"from" doc:"version that the fleet lives under: a release, or directory@release"`
	To           string            `json:"to" doc:"version that takes its place"`
	Back         bool              `json:"back" doc:"put the first version back in its place afterwards"`
	ManifestPath string            `json:"fleet" doc:"manifests of your own: a directory, a file, or - for standard input; empty: a generated fleet"`
	Paused       bool              `json:"paused" doc:"with fleet: Rollouts that come to a pause without end stay there; otherwise all are promoted"`
	IdlePeriod   scenario.Duration `json:"calm" doc:"how long nothing may have changed before the version is"`
	Watch        scenario.Duration `json:"watch" min:"1s" doc:"how long the fleet is watched after each change of the version"`
	// Inventory holds what was read from the manifests when the run was planned.
	Inventory *Inventory `json:"inventory,omitempty" derived:"yes"`
	// Live is set if the Rollouts already existed on a user's cluster.
	Live bool `json:"found,omitempty" derived:"yes"`
}

// Scenario implements upgrade-noop.
type Scenario struct{}

var (
	_ scenario.Upgrader    = Scenario{}
	_ scenario.Loader      = Scenario{}
	_ scenario.Clusterwide = Scenario{}
)

func (Scenario) Name() string { return "upgrade-noop" }

func (Scenario) Summary() string {
	return "replace the controller by another version while nothing else changes: which Rollouts does that touch?"
}

// Needs requires simulated pods, which become ready without their images and can be bound to any
// node.
func (Scenario) Needs(any) cluster.Capabilities {
	return cluster.Capabilities{cluster.ScriptedReadiness}
}

func (Scenario) Components(cluster.Capabilities) []string { return []string{scenario.ArgoRollouts} }

func (Scenario) Clusterwide() bool { return true }

func (Scenario) Defaults() any {
	return &Params{From: "v1.8.3", To: "v1.9.2", IdlePeriod: scenario.Duration(3 * time.Second), Watch: scenario.Duration(20 * time.Second)}
}

// Releases returns the old and the new controller release. They are the same for a restart.
func (Scenario) Releases(params any) map[string][]string {
	p := params.(*Params)
	return scenario.RolloutsUpgradePath(p.From, p.To)
}

// defaultNamespace holds objects without a namespace, and half of the generated Rollouts.
const defaultNamespace = "drill"

// read loads the user's manifests, or generates the built-in ones.
func (p *Params) read() (*manifest.Set, error) {
	if p.ManifestPath == "" {
		return generateManifests()
	}
	return manifest.Read(p.ManifestPath, defaultNamespace)
}

// Load reads the manifests and stores their Inventory in params.
func (Scenario) Load(params any, dir func(string) string) error {
	p := params.(*Params)
	p.ManifestPath = manifest.Locate(dir("fleet"), p.ManifestPath)
	f, err := p.read()
	if err != nil {
		return scenario.NewFieldError("fleet", "%v", err)
	}
	p.Inventory = p.inventory(f)
	return nil
}

func (Scenario) Check(params any, _ map[string]string) error {
	p := params.(*Params)
	if err := scenario.CheckRelease("from", p.From); err != nil {
		return err
	}
	if err := scenario.CheckRelease("to", p.To); err != nil {
		return err
	}
	if p.Paused && p.ManifestPath == "" {
		return scenario.NewFieldError("paused", "means nothing to a generated fleet, which has both")
	}
	return nil
}

// ExpectedDuration estimates the run's duration: the script's fixed waits, plus about 100 ms each to
// create, update and probe every Rollout.
func (Scenario) ExpectedDuration(params any) time.Duration {
	p := params.(*Params)
	upgrades := time.Duration(len(p.upgradeSequence()))
	members := 0
	if p.Inventory != nil {
		members = len(p.Inventory.Members)
	}
	return 30*time.Second + upgrades*(p.Watch.Std()+5*time.Second) + 4*p.IdlePeriod.Std() + time.Duration(members)*300*time.Millisecond
}

func (Scenario) Guards() map[string]string {
	return map[string]string{GuardDisturbed: disturbedDescription, GuardLostFields: lostFieldsDescription}
}

// upgrade is one change of the controller's release.
type upgrade struct {
	from, to string
	// isRevert is set for the change back to the original release.
	isRevert bool
}

// upgradeSequence returns the upgrade, followed by its reversal if Back is set.
func (p *Params) upgradeSequence() []upgrade {
	out := []upgrade{{from: p.From, to: p.To}}
	if p.Back {
		out = append(out, upgrade{from: p.To, to: p.From, isRevert: true})
	}
	return out
}

// step returns the name of one of the upgrade's script steps.
func (l upgrade) step(what string) string {
	if l.isRevert {
		return fmt.Sprintf("%s %s again", what, l.to)
	}
	return what + " " + l.to
}
