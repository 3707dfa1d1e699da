package check

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

// versionChoice is the Argo Rollouts version of a check.
type versionChoice struct {
	// source is as Options.VersionSource.
	version, source string
	// caveats explain how the version may differ from the one that is installed.
	caveats []string
}

// selectVersion returns the given version, or else the one that the files pin, or else the default.
func (v *revision) selectVersion(given string) versionChoice {
	switch {
	case given != "":
		return versionChoice{version: given, source: "the command line"}
	case v.source == nil:
		return versionChoice{version: toolchain.ComponentByName(scenario.ArgoRollouts).Default}
	}
	pins := v.source.ControllerPins
	out := versionChoice{version: toolchain.ComponentByName(scenario.ArgoRollouts).Default}
	if known := lists.Filter(pins, func(p render.ControllerPin) bool { return p.Version != "" }); len(known) > 0 {
		out = pinnedVersion(known)
	}
	if i := slices.IndexFunc(pins, func(p render.ControllerPin) bool { return p.HasDigest }); i >= 0 {
		out.caveats = append(out.caveats, fmt.Sprintf("%s selects the image of Argo Rollouts by digest; if that is not %s, "+
			"pass its version as --version", pins[i].Location, out.version))
	}
	return out
}

// pinnedVersion chooses the oldest of the pinned versions, which tends to have the most faults. It does
// not go below the oldest version that Reckon can run, so that each finding can be reproduced.
func pinnedVersion(pins []render.ControllerPin) versionChoice {
	pin, newest := pins[0], pins[len(pins)-1]
	out := versionChoice{version: pin.Version, source: pin.Location}
	if oldest := toolchain.ComponentByName(scenario.ArgoRollouts).Oldest; scenario.IsNewerRelease(oldest, pin.Version) {
		out.version, out.source = oldest, fmt.Sprintf("%s, which pins the unsupported %s", pin.Location, pin.Version)
		out.caveats = append(out.caveats, fmt.Sprintf("%s pins Argo Rollouts %s; checked against %s, the oldest supported version",
			pin.Location, pin.Version, oldest))
	}
	if scenario.IsNewerRelease(newest.Version, out.version) {
		out.caveats = append(out.caveats, fmt.Sprintf("%s pins another version of Argo Rollouts; check it with --version %s",
			newest.Location, newest.Version))
	}
	if i := slices.IndexFunc(pins, func(p render.ControllerPin) bool { return p.UnknownChart != "" }); i >= 0 {
		out.caveats = append(out.caveats, fmt.Sprintf("%s pins the argo-rollouts chart %s, which may install a later version than %s; "+
			"pass the chart's appVersion as --version", pins[i].Location, pins[i].UnknownChart, pins[i].Version))
	}
	return out
}
