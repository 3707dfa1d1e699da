// Package kubernetesupgrade implements the kubernetes-upgrade scenario, which checks whether
// upgrading the control plane restarts idle workloads.
package kubernetesupgrade

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/scenario"
)

// Params holds the parameters of the kubernetes-upgrade scenario.
type Params struct {
	FromVersion          string            `json:"from" doc:"Kubernetes version before the upgrade"`
	IntermediateVersions []string          `json:"through,omitempty" doc:"intermediate Kubernetes versions, one for each minor version, such as [v1.34.3]"`
	ToVersion            string            `json:"to" doc:"Kubernetes version after the upgrade"`
	ManifestsPath        string            `json:"fleet" doc:"your manifests: a directory, a file, or - for standard input; empty uses sample workloads"`
	CopiesPerWorkload    int               `json:"copies" min:"1" max:"100" doc:"number of copies of each sample workload"`
	SettleTime           scenario.Duration `json:"calm" doc:"how long the workloads must stay unchanged before and after each upgrade step"`
	WatchDuration        scenario.Duration `json:"watch" min:"1s" doc:"minimum time to watch the workloads after each upgrade step"`
	// Inventory holds what was read from the manifests when the run was planned.
	Inventory *Inventory `json:"inventory,omitempty" derived:"yes"`
}

// Scenario upgrades the API server and the controller manager, one minor version at a time, while
// the workloads are idle.
var Scenario = scenario.Definition[*Params]{
	Name:    "kubernetes-upgrade",
	Summary: "upgrade the Kubernetes control plane while workloads are idle: which pods does the upgrade restart?",

	Guards:      map[string]string{guardPodsDeletedByUpgrade: guardSentence},
	Clusterwide: true,
	Defaults:    defaultParams,
	// Needs requires simulated pods, which run on any node that they are bound to.
	RequiredCapabilities: scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*Params).validate,
	Predict:              (*Params).predict,
	Script:               (*Params).runScript,
	ExpectedDuration:     (*Params).expectedDuration,
	// Other runs cannot share a control plane that is being replaced.
	IsHeavy:        scenario.ConstantFunc[*Params](true),
	Releases:       (*Params).releasesByComponent,
	LoadParamFiles: (*Params).loadFiles,
}

func defaultParams() *Params {
	return &Params{FromVersion: "v1.33.4", ToVersion: "v1.34.3", CopiesPerWorkload: 1, SettleTime: scenario.Duration(3 * time.Second),
		WatchDuration: scenario.Duration(10 * time.Second)}
}

// releases returns all Kubernetes versions of the run, in order.
func (p *Params) releases() []string {
	return slices.Concat([]string{p.FromVersion}, p.IntermediateVersions, []string{p.ToVersion})
}

func (p *Params) releasesByComponent() map[string][]string {
	return map[string][]string{scenario.Kubernetes: p.releases()}
}

// VersionFields implements scenario.VersionHolder.
func (p *Params) VersionFields() (component string, fields []*string) {
	for i := range p.IntermediateVersions {
		fields = append(fields, &p.IntermediateVersions[i])
	}
	return scenario.Kubernetes, append(fields, &p.FromVersion, &p.ToVersion)
}

// defaultNamespace is used for objects that specify no namespace.
const defaultNamespace = "drill"

func (p *Params) read() (*manifest.Workloads, error) {
	if p.ManifestsPath == "" {
		return generateWorkloads(p.CopiesPerWorkload), nil
	}
	path, excluded := render.CutExclusions(p.ManifestsPath)
	return manifest.ReadWorkloads(path, defaultNamespace, excluded...)
}

// loadFiles reads the manifests and stores their inventory in the parameters.
func (p *Params) loadFiles(dir func(string) string) error {
	p.ManifestsPath = manifest.ResolveDrillPath(dir("fleet"), p.ManifestsPath)
	f, err := p.read()
	if err != nil {
		return scenario.NewFieldError("fleet", "%v", err)
	}
	p.Inventory = inventory(f)
	return nil
}

// validate enforces the version skew policy: no downgrades, and one minor version at a time
// (https://kubernetes.io/releases/version-skew-policy/).
func (p *Params) validate(map[string]string) error {
	all := p.releases()
	for i, release := range all {
		field := "to"
		if i < len(all)-1 {
			field = "through"
		}
		if i == 0 {
			field = "from"
		}
		if err := scenario.CheckRelease(field, release); err != nil {
			return err
		}
		if i == 0 {
			continue
		}
		switch before := all[i-1]; {
		case semver.Compare(scenario.ModelVersion(release), scenario.ModelVersion(before)) < 0:
			return scenario.NewFieldError(field, "%s is older than %s; Kubernetes does not support control plane downgrades", release,
				before)
		case minor(release)-minor(before) > 1:
			return scenario.NewFieldError(field,
				"%s is %d minor versions after %s, but a control plane cannot skip one; list the intermediate "+
					"versions in the through parameter, starting with the latest v1.%d patch",
				release, minor(release)-minor(before), before, minor(before)+1)
		}
	}
	return nil
}

// minor returns a release's minor version, such as 34 for v1.34.3.
func minor(release string) int {
	_, number, _ := strings.Cut(semver.MajorMinor(scenario.ModelVersion(release)), ".")
	n, _ := strconv.Atoi(number)
	return n
}

// expectedDuration adds up the setup time, the waits after each component upgrade, and a short time
// per workload.
func (p *Params) expectedDuration() time.Duration {
	changes := 2 * time.Duration(len(p.releases())-1)
	members := 0
	if p.Inventory != nil {
		members = len(p.Inventory.Objects)
	}
	return 20*time.Second + changes*(p.WatchDuration.AsTimeDuration()+p.SettleTime.AsTimeDuration()+5*time.Second) +
		time.Duration(members)*300*time.Millisecond
}
