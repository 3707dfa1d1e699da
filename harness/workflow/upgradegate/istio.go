package upgradegate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
)

// ComponentName returns the component that a user means: "istio" stands for istiod.
func ComponentName(name string) string {
	if name == "istio" {
		return scenario.Istiod
	}
	return name
}

// istioReleases returns the releases that must exist between two Istio releases: the first of each later
// minor version, and the patches that lead to bad. It returns nil unless both are releases of Istio 1.
func istioReleases(good, bad string) []string {
	var from, to struct{ minor, patch uint8 }
	_, errGood := fmt.Sscanf(good+"\n", "v1.%d.%d\n", &from.minor, &from.patch)
	_, errBad := fmt.Sscanf(bad+"\n", "v1.%d.%d\n", &to.minor, &to.patch)
	if errGood != nil || errBad != nil {
		return nil
	}
	out := []string{good}
	for at := from; at.minor < to.minor || at.minor == to.minor && at.patch < to.patch; {
		at.patch++
		if at.minor < to.minor {
			at.minor, at.patch = at.minor+1, 0
		}
		out = append(out, fmt.Sprintf("v1.%d.%d", at.minor, at.patch))
	}
	return out
}

// SetTarget sets the component and its versions from a command's arguments. A gate with --against has
// one version, or none for the default.
func (f *Gate) SetTarget(component string, versions ...string) {
	f.Component = ComponentName(component)
	if len(versions) == 0 {
		versions = []string{toolchain.ComponentByName(f.Component).Default}
	}
	f.OldVersion, f.NewVersion = drills.CanonicalVersion(versions[0]), drills.CanonicalVersion(versions[len(versions)-1])
}

// ComparesProxyConfig reports whether the gate compares what two istiods send to the proxies of a mesh.
func (f *Gate) ComparesProxyConfig() bool { return f.Component == scenario.Istiod && f.Drill == "" }

// planIstio plans one run of istio-config for each side.
func (f *Gate) planIstio() (GatePlan, error) {
	for _, version := range []string{f.NewVersion, f.OldVersion} {
		if dir, release := scenario.SplitVersion(version); drills.CheckVersion(version) != nil || dir != "" && release == "" {
			return GatePlan{}, fmt.Errorf("invalid Istio version %q, expected a release such as 1.30.2, or DIRECTORY@RELEASE", version)
		}
	}
	if f.Istio.Against != "" && f.ManifestsPath == "" {
		return GatePlan{}, errors.New("--against needs the manifests to compare; add --manifests PATH")
	}
	if _, err := f.meshOptions(); err != nil { // report an unreadable file before anything runs
		return GatePlan{}, err
	}
	if _, err := os.Stat(cmp.Or(f.Istio.SettingsPath, ".")); err != nil {
		return GatePlan{}, fmt.Errorf("--mesh-config: %w", err)
	}
	revision, baseNotes := f.oldRevision()
	p, err := f.planIstioSides(revision, nil, nil)
	if err != nil {
		return p, err
	}
	var sides [2]istioconfig.Params
	for i, side := range []*plan.Plan{p.old, p.new} {
		if err := json.Unmarshal(side.Cells[0].Params, &sides[i]); err != nil {
			return p, err
		}
	}
	f.notes = append(f.istioNotes(sides[1].ManifestPath == ""), baseNotes...)
	var full []string
	if f.Istio.Against != "" {
		full = usermesh.FullProxies(sides[0].Inventory, sides[1].Inventory)
	}
	if crds := requiredCRDs(f.OldVersion, f.NewVersion, sides[:]...); len(full)+len(crds) > 0 {
		return f.planIstioSides(revision, full, crds)
	}
	return p, nil
}

// oldRevision returns the directory or Git revision from which the old side reads the manifests, and notes on it.
func (f *Gate) oldRevision() (revision string, notes []string) {
	revision = f.Istio.Against
	if info, err := os.Stat(revision); revision == "" || err == nil && info.IsDir() {
		return revision, nil
	}
	base, err := render.FindBase(context.Background(), "", revision)
	if err != nil { // loading the manifests reports it
		return revision, nil
	}
	if base.Caveat != "" {
		notes = append(notes, "Note: "+base.Caveat+".")
	}
	if base.IsMergeBase {
		notes = append(notes, "The old side is "+findings.NameBase(revision, base.Commit)+".")
	}
	if base.IsMergeBase || strings.Contains(revision, "..") {
		return base.Commit, notes
	}
	return revision, notes
}

// requiredCRDs returns the kinds in the meshes that two versions of istiod can be compared on only with the
// user's own CRD.
func requiredCRDs(oldVersion, newVersion string, meshes ...istioconfig.Params) []string {
	kinds := usermesh.KindsNeedingCRDs(scenario.ModelVersion(oldVersion), scenario.ModelVersion(newVersion))
	return lists.Filter(kinds, func(kind string) bool {
		return slices.ContainsFunc(meshes, func(p istioconfig.Params) bool {
			return p.Inventory != nil && slices.Contains(p.Inventory.GatewayAPIKinds(), kind)
		})
	})
}

// requireCRDs makes a bisection of istio-config treat CRDs as a gate does. p is the plan of the good version.
func (f *BisectOptions) requireCRDs(p *plan.Plan) error {
	meshes := make([]istioconfig.Params, len(p.Cells))
	for i, cell := range p.Cells {
		if cell.Scenario != istioconfig.Name || f.Component != scenario.Istiod {
			return nil
		}
		if err := json.Unmarshal(cell.Params, &meshes[i]); err != nil {
			return err
		}
	}
	f.Overrides.FlagNameByParam = map[string]string{}
	setParam(&f.Overrides, "--good", "requireCRDs", requiredCRDs(f.GoodVersion, f.BadVersion, meshes...))
	return nil
}

func (f *Gate) istioNotes(usesSample bool) (notes []string) {
	if usesSample {
		notes = append(notes, "This is Reckon's sample mesh. To test your own, add --manifests PATH.")
	}
	if len(f.Istio.OldSettings) > 0 {
		notes = append(notes, "Only the old side has "+strings.Join(f.Istio.OldSettings, ", ")+".")
	}
	if len(f.Istio.NewSettings) > 0 {
		notes = append(notes, "Only the new side has "+strings.Join(f.Istio.NewSettings, ", ")+".")
	}
	return notes
}

func (f *Gate) planIstioSides(revision string, fullProxies, crds []string) (p GatePlan, err error) {
	before, after := f.istioOverrides("--old-setting", f.Istio.OldSettings), f.istioOverrides("--new-setting", f.Istio.NewSettings)
	setParam(&before, "--against", "revision", revision)
	setParam(&before, "--against", "fullProxies", fullProxies)
	setParam(&after, "--against", "fullProxies", fullProxies)
	setParam(&before, f.manifestsFlag(), "requireCRDs", crds)
	setParam(&after, f.manifestsFlag(), "requireCRDs", crds)
	if f.OldVersion != f.NewVersion {
		setParam(&after, "OLD", "proxyVersions", []string{scenario.ModelVersion(f.OldVersion)})
	}
	planSide := func(label string, o plan.Overrides, version string) (*plan.Plan, error) {
		d := drills.ForScenario(istioconfig.Name)
		d.Spec.Scenarios[0].Label, d.Spec.Parallel = label, 2
		return planVersion(d, o, f.Component, version)
	}
	p.upgrades = &plan.Plan{}
	if p.new, err = planSide("new", after, cmp.Or(f.newQuery, f.NewVersion)); err != nil {
		return p, err
	}
	p.old, err = planSide("old", before, cmp.Or(f.oldQuery, f.OldVersion))
	return p, err
}

// envAssignment matches a setting that is an environment variable. Any other is a Helm value.
var envAssignment = regexp.MustCompile(`^[A-Z][A-Z0-9_]*=`)

// istioOverrides returns the overrides of a side that has its own settings from the given flag.
func (f *Gate) istioOverrides(flag string, own []string) plan.Overrides {
	o := f.Overrides
	o.ParamAssignments, o.FlagNameByParam = slices.Clone(o.ParamAssignments), map[string]string{}
	var env, values []string
	for _, setting := range slices.Concat(f.Istio.Settings, own) {
		if envAssignment.MatchString(setting) {
			env = append(env, setting)
		} else {
			values = append(values, setting)
		}
	}
	if len(own) == 0 {
		flag = "--setting"
	}
	setParam(&o, flag, "env", env)
	setParam(&o, flag, "helmValues", values)
	setParam(&o, f.manifestsFlag(), "fleet", f.manifestsReference())
	setParam(&o, "--values", "values", f.Istio.ValuesFiles)
	setParam(&o, "--mesh-config", "settings", f.Istio.SettingsPath)
	return o
}

// setParam sets a parameter, unless the value is empty. Error messages attribute it to flag.
func setParam[T string | []string](o *plan.Overrides, flag, name string, value T) {
	if len(value) > 0 {
		text, _ := json.Marshal(value) // strings always encode
		o.ParamAssignments, o.FlagNameByParam[name] = append(o.ParamAssignments, name+"="+string(text)), flag
	}
}

// meshOptions returns the options for classifying changes in the proxy configuration.
func (f *Gate) meshOptions() (xdsgate.Options, error) {
	accept, err := f.acceptances()
	return xdsgate.Options{SameIstiod: f.Istio.Against != "", FailOn: xdsgate.Class(f.Istio.FailOn), Accept: accept}, err
}

// addDecisionOptions adds the options of a resumed gate that affect only its decision.
func (f *Gate) addDecisionOptions(given *Gate) {
	f.Istio.Accept = append(f.Istio.Accept, given.Istio.Accept...)
	f.Istio.AcceptPath = cmp.Or(given.Istio.AcceptPath, f.Istio.AcceptPath)
	f.Istio.FailOn = cmp.Or(given.Istio.FailOn, f.Istio.FailOn)
}
