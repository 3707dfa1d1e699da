package campaignhistory

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/chaos"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios"
)

// versionParams are the parameters with which upgrade scenarios select versions.
var versionParams = []string{"from", "to", "through", "proxyVersions"}

// drillName identifies what a campaign tests. It has the flags that make a job test something else, and
// leaves out those that are expected to change, such as pinned versions.
func drillName(m *campaign.Manifest) string {
	words, o := []string{m.Plan.Drill}, m.Overrides
	flag := func(name string, values ...string) {
		for _, value := range values {
			if value != "" {
				words = append(words, name, value)
			}
		}
	}
	switch file := filepath.Base(m.Drill); {
	case m.Test != nil:
		words = append([]string{m.Subcommand()}, m.Test.Selection...)
	case m.Gate != nil:
		words = []string{"gate", m.Gate.Component}
		flag("from", m.Gate.OldQuery)
		flag("to", m.Gate.NewQuery)
		if m.Drill != "" {
			flag("--drill", m.Plan.Drill)
		}
		flag("--fleet", m.Gate.ManifestsPath)
		flag("--mesh-config", m.Gate.Istio.SettingsPath)
		flag("--values", m.Gate.Istio.ValuesFiles...)
		flag("--setting", m.Gate.Istio.Settings...)
		flag("--old-setting", m.Gate.Istio.OldSettings...)
		flag("--new-setting", m.Gate.Istio.NewSettings...)
		if m.Gate.Istio.Against != "" { // the revision may be a commit that changes every night
			words = append(words, "--against")
		}
	case m.Chaos != nil:
		words, o.ParamAssignments = append(words, m.Plan.Cells[0].Scenario), chaos.UserAssignments(m)
		flag("--faults", strings.Join(m.Chaos.Faults, ","))
	case filepath.IsAbs(m.Drill) && strings.TrimSuffix(file, filepath.Ext(file)) != m.Plan.Drill:
		words = append(words, "("+file+")") // copies of a drill file often keep its name
	}
	flag("--rollout", o.RolloutPath)
	flag("--deployment", o.DeploymentPath)
	flag("--statefulset", o.StatefulSetPath)
	for _, plugin := range o.Plugins {
		flag("--plugin", plugin)
	}
	for _, assignment := range o.ParamAssignments {
		if key, value, _ := strings.Cut(assignment, "="); !slices.Contains(versionParams, key) || !semver.IsValid(value) {
			flag("--set", assignment)
		}
	}
	flag("--provider", o.Provider)
	for _, r := range m.Plan.Resolved {
		for _, v := range o.Versions {
			if v == r.Component+"="+r.Query {
				flag("--version", v)
			}
		}
	}
	return strings.Join(words, " ")
}

// splitName separates a cell's name from its versions: "rollback[argo-rollouts=v1.9.2,routing=subsets]"
// becomes "rollback[routing=subsets]" and "argo-rollouts=v1.9.2".
func splitName(c plan.Cell) (name, variant string) {
	var labels, versions []string
	for _, component := range slices.Sorted(maps.Keys(c.UpgradeVersions)) {
		versions = append(versions, component+"="+versionOf(c, component))
	}
	start, end := strings.Index(c.Name, "["), strings.LastIndex(c.Name, "]")
	if start < 0 || end < start {
		return c.Name, strings.Join(versions, ",")
	}
	for label := range strings.SplitSeq(c.Name[start+1:end], ",") {
		if key, _, ok := strings.Cut(label, "="); ok && (c.Versions[key] != "" || key == scenario.ControllerManager) {
			versions = append(versions, label)
		} else {
			labels = append(labels, label)
		}
	}
	name = c.Name[:start]
	if labels != nil {
		name += "[" + strings.Join(labels, ",") + "]"
	}
	return name + c.Name[end+1:], strings.Join(versions, ",")
}

// versionOf returns a component's version, or "v1.8.3 then v1.9.2" if the cell upgrades it.
func versionOf(c plan.Cell, component string) string {
	return strings.Join(append([]string{c.Versions[component]}, c.UpgradeVersions[component]...), " then ")
}

const manifestsSetting = "manifests"

// setupOf returns the inputs of a cell, apart from its parameters.
func setupOf(m *campaign.Manifest, c plan.Cell, verdicts []judge.Verdict) history.Setup {
	s := history.Setup{Versions: map[string]string{history.ReckonComponent: m.ReckonVersion}, Settings: map[string]string{"provider": c.Provider}}
	for name := range c.Versions {
		s.Versions[name] = versionOf(c, name)
	}
	for _, v := range verdicts {
		for _, component := range v.Components {
			if component.Source == "directory" { // its version is a hash of the sources
				s.Settings[component.Name+" sources"] = component.Version
			}
		}
	}
	for id, limit := range c.GuardLimits {
		s.Settings["limit of "+id] = fmt.Sprint(limit)
	}
	_, fromManifests := digestParams(c)
	maps.Copy(s.Settings, fromManifests)
	if m.Gate == nil && m.Chaos == nil && m.Test == nil {
		s.Settings["gate.claims"], s.Settings["gate.guards"] = c.Gate.Claims, c.Gate.Guards
	}
	maps.DeleteFunc(s.Settings, func(_, value string) bool { return value == "" })
	return s
}

// maxSettingLength is the length above which a parameter's value is replaced by its digest.
const maxSettingLength = 100

// digestParams returns a digest of the cell's parameters. Defaults are left out, so that a parameter
// that a later release adds is not a difference. settings has a digest of the user's manifests, if any,
// and the values of the parameters that were read from them.
func digestParams(c plan.Cell) (params string, settings map[string]string) {
	var fields, defaults map[string]any
	if json.Unmarshal(c.Params, &fields) != nil {
		return digest(string(c.Params)), nil
	}
	if s, err := scenarios.Get(c.Scenario); err == nil {
		text, _ := json.Marshal(s.Defaults()) // parameters are stored as JSON
		_ = json.Unmarshal(text, &defaults)
	}
	content, settings := map[string]any{}, map[string]string{}
	for _, key := range []string{"subject", "origin"} {
		for name := range tree.MapAt(fields, key, "fields") {
			if value, ok := fields[name]; ok {
				text, _ := json.Marshal(value) // the value came from JSON
				settings[name] = strings.ReplaceAll(string(text), `"`, "")
				if len(settings[name]) > maxSettingLength {
					settings[name] = digest(value)
				}
				delete(fields, name)
			}
		}
	}
	for key, value := range fields {
		object, _ := value.(map[string]any)
		switch key {
		case "inventory":
			content[key] = object["digest"]
		case "subject", "origin", "manifests":
			for _, note := range []string{"notes", "replaced", "place", "of"} { // wording and line numbers
				delete(object, note)
			}
			content[key] = value
		case "rollout", "deployment", "statefulset", "fleet", "revision": // paths
		default:
			_, isNumber := value.(float64)
			if isVersion := slices.Contains(versionParams, key) && !isNumber; !isVersion && !reflect.DeepEqual(value, defaults[key]) {
				continue
			}
		}
		delete(fields, key)
	}
	if len(content) > 0 {
		settings[manifestsSetting] = digest(content)
	}
	return digest(fields), settings
}

// digest returns a short hash of a value's JSON.
func digest(value any) string {
	text, _ := json.Marshal(value) // the values came from JSON
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:4])
}
