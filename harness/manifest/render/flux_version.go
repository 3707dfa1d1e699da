package render

import (
	"regexp"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// strictness tells what the repository's Flux does with a variable that is not defined. Of several
// installations, the highest value counts.
type strictness int

const (
	strictnessUnknown strictness = iota
	// strict fails the build. It is the default since kustomize-controller 1.9, which is part of Flux 2.9.
	strict
	// lenient substitutes an empty string.
	lenient
)

var (
	kustomizeControllerImage = regexp.MustCompile(`/kustomize-controller:v?(\d+\.\d+)`)
	minorVersion             = regexp.MustCompile(`^v?(\d+\.\d+)`)
	strictFeatureGate        = regexp.MustCompile(`StrictPostBuildSubstitutions=(true|false)`)
)

// observeInstallation looks at an object that may install Flux: the Deployment of kustomize-controller,
// or an instance of the Flux Operator.
func (f *fluxState) observeInstallation(o manifest.Object) {
	var version []string
	spec, firstStrict := tree.MapAt(o.Object, "spec"), "v2.9"
	switch kind := o.GetKind(); {
	case kind == "Deployment" && strings.HasSuffix(o.GetName(), "kustomize-controller"):
		version, firstStrict = kustomizeControllerImage.FindStringSubmatch(jsonText(spec)), "v1.9"
	case kind == "FluxInstance":
		whole, _ := o.Whole() // a malformed instance shows no version
		spec = tree.MapAt(whole.Object, "spec")
		version = minorVersion.FindStringSubmatch(tree.StringAt(spec, "distribution", "version"))
	case kind == "HelmRelease" && tree.MapAt(spec, "values", "instance", "distribution") != nil:
		version = minorVersion.FindStringSubmatch(tree.StringAt(spec, "values", "instance", "distribution", "version"))
	default:
		return
	}
	gate := strictFeatureGate.FindStringSubmatch(jsonText(spec))
	switch {
	case gate != nil && gate[1] == "false", gate == nil && version != nil && semver.Compare("v"+version[1], firstStrict) < 0:
		f.strictness = lenient
	case gate != nil || version != nil:
		f.strictness = max(f.strictness, strict)
	}
}
