// Package upgradeidle implements the scenario upgrade-noop. It replaces the Argo Rollouts
// controller with another release while all Rollouts are idle, and reports which Rollouts that
// alone affects.
package upgradeidle

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// Params holds the parameters of upgrade-noop.
type Params struct {
	FromVersion      string            `json:"from" doc:"initial Argo Rollouts version: a release, or DIRECTORY@RELEASE"`
	ToVersion        string            `json:"to" doc:"Argo Rollouts version that replaces it"`
	RevertAfterwards bool              `json:"back" doc:"switch back to the initial version afterwards"`
	ManifestPath     string            `json:"fleet" doc:"your manifests: anything that check renders, - for standard input, or one Rollout as in --rollout PATH#NAMESPACE/NAME; empty uses sample Rollouts"`
	KeepPaused       bool              `json:"paused" doc:"leave your Rollouts at an indefinite pause, instead of promoting them before the upgrade"`
	IdlePeriod       scenario.Duration `json:"calm" doc:"how long the Rollouts must be idle before the controller is replaced"`
	WatchDuration    scenario.Duration `json:"watch" min:"1s" doc:"how long to observe the Rollouts after each version change"`
	JudgesNewOnly    bool              `json:"newOnly,omitempty" doc:"leave out what the initial version does wrong"`
	SkipsUntestable  bool              `json:"skipUntestable,omitempty" doc:"leave out the Rollouts that cannot settle"`
	// Inventory holds what was read from the manifests when the run was planned.
	Inventory *Inventory `json:"inventory,omitempty" derived:"yes"`
	// OnLiveCluster is set if the Rollouts already existed on a user's cluster.
	OnLiveCluster bool `json:"found,omitempty" derived:"yes"`

	validator rolloutproblem.Validator
	loader    *render.Loader
}

// UseValidator sets the validator that loading the manifests needs.
func (p *Params) UseValidator(v rolloutproblem.Validator) { p.validator = v }

// UseLoader lets the cells of a plan share the manifests that l has rendered.
func (p *Params) UseLoader(l *render.Loader) { p.loader = l }

// Scenario defines upgrade-noop, which checks whether upgrading the controller changes idle Rollouts.
var Scenario = scenario.Definition[*Params]{
	Name:    "upgrade-noop",
	Summary: "upgrade the Argo Rollouts controller while all Rollouts are idle: which ones get redeployed or restarted?",

	Guards:      guardDescriptions(),
	Clusterwide: true,
	Defaults:    defaultParams,
	// The scenario needs simulated pods, which become ready without their images and can be bound to
	// any node.
	RequiredCapabilities: scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.ArgoRollouts}),
	Check:                (*Params).validate,
	Predict:              (*Params).predict,
	Script:               (*Params).runScript,
	ExpectedDuration:     (*Params).expectedDuration,
	Releases:             (*Params).releasesByComponent,
	LoadParamFiles:       (*Params).loadFiles,
}

func guardDescriptions() map[string]string {
	out := outcome.ControllerDescriptions()
	out[guardDisruptedByUpgrade], out[guardLostFields] = disturbedDescription, lostFieldsDescription
	out[GuardRejected] = rejectedDescription
	return out
}

func defaultParams() *Params {
	return &Params{FromVersion: "v1.8.3", ToVersion: "v1.9.2", IdlePeriod: scenario.Duration(3 * time.Second),
		WatchDuration: scenario.Duration(20 * time.Second)}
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

// defaultNamespace holds objects without a namespace, and half of the generated Rollouts.
const defaultNamespace = "drill"

// read loads the user's manifests, or generates the built-in ones.
func (p *Params) read() (*manifest.Set, error) {
	if p.ManifestPath == "" {
		return generateManifests()
	}
	ref, err := render.ParseWorkloadReference(p.ManifestPath, "")
	if err != nil {
		return nil, err
	}
	loader := cmp.Or(p.loader, new(render.Loader))
	all, err := loader.Render(ref)
	switch {
	case err != nil:
		return nil, err
	case ref.Name == "" && all == nil:
		return manifest.Read(p.ManifestPath, defaultNamespace)
	case ref.Name == "":
		return onlyRollouts(all)
	case all != nil:
		found, err := loader.LoadWorkload("Rollout", p.ManifestPath, "")
		if err != nil {
			return nil, err
		}
		return all.Only(found.Object)
	}
	if all, err = manifest.Read(ref.Paths[0], ""); err != nil { // plain manifests, whose namespaces are inferred as check infers them
		return nil, err
	}
	ro, err := ref.SelectRendered(all, "Rollout")
	if err != nil {
		return nil, err
	}
	return all.Only(ro)
}

// onlyRollouts returns the Rollouts of rendered manifests with the objects that they refer to. Sources
// that were not rendered become problems, which the report lists. So do further Rollouts with the same name.
func onlyRollouts(all *manifest.Set) (*manifest.Set, error) {
	namesakes := lists.GroupBy(slices.Concat(all.Rollouts, all.DuplicateRollouts), manifest.Object.QualifiedName)
	out, err := all.Only(lists.Map(namesakes, func(same []manifest.Object) manifest.Object { return same[0] })...)
	if err != nil {
		return nil, err
	}
	for _, same := range namesakes {
		for _, ro := range same[1:] {
			if !reflect.DeepEqual(ro.Object["spec"], same[0].Object["spec"]) { // one cluster cannot hold both
				out.Problems = append(out.Problems, manifest.Problem{Remark: manifest.Remark{Location: ro.Location(),
					Text: fmt.Sprintf("%s is also defined in %s; select one environment", ro, same[0].Location())}})
			}
		}
	}
	for _, u := range all.Unrendered {
		out.Problems = append(out.Problems, manifest.Problem{Remark: manifest.Remark{Location: u.Location, Text: "not rendered: " + u.Cause}})
	}
	return out, nil
}

// loadFiles reads the manifests and stores their Inventory in p.
func (p *Params) loadFiles(dir func(string) string) error {
	p.ManifestPath = manifest.ResolveDrillPath(dir("fleet"), p.ManifestPath)
	f, err := p.read()
	if err != nil {
		return scenario.NewFieldError("fleet", "%v", err)
	}
	p.Inventory = p.inventory(f)
	if p.selectsOneRollout() {
		p.Inventory.Stored = store(adapted(f))
	}
	return nil
}

func (p *Params) validate(map[string]string) error {
	if err := cmp.Or(scenario.CheckRelease("from", p.FromVersion), scenario.CheckRelease("to", p.ToVersion)); err != nil {
		return err
	}
	if p.KeepPaused && p.ManifestPath == "" {
		return scenario.NewFieldError("paused",
			"only your own Rollouts can be left paused; pass their manifests with fleet=PATH, or set paused=false")
	}
	return nil
}

// expectedDuration estimates the run's duration: the script's fixed waits, plus about 100 ms each
// to create, update and probe every Rollout.
func (p *Params) expectedDuration() time.Duration {
	upgrades := time.Duration(len(p.upgradeSequence()))
	members := 0
	if p.Inventory != nil {
		members = len(p.Inventory.Rollouts)
	}
	return 30*time.Second + upgrades*(p.WatchDuration.AsTimeDuration()+5*time.Second) + 4*p.IdlePeriod.AsTimeDuration() +
		time.Duration(members)*300*time.Millisecond
}

// upgrade is one change of the controller's release.
type upgrade struct {
	from, to string
	// isRevert is set for the change back to the original release.
	isRevert bool
}

// upgradeSequence returns the upgrade, followed by its reversal if RevertAfterwards is set.
func (p *Params) upgradeSequence() []upgrade {
	out := []upgrade{{from: p.FromVersion, to: p.ToVersion}}
	if p.RevertAfterwards {
		out = append(out, upgrade{from: p.ToVersion, to: p.FromVersion, isRevert: true})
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
