package render

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/manifest"
)

// missingPart is something that a kustomization names and that is not available offline. The rest of
// the kustomization is built without it.
type missingPart struct {
	manifest.UnrenderedSource
	// changesOthers is set for a part that may modify the objects that are available, such as a
	// component.
	changesOthers bool
}

var (
	causeRemoteResource  = cause{manifest.RiskExternal, "a kustomization includes a file or base from another repository", repoMapRemedy}
	causeRemoteHelmChart = cause{manifest.RiskExternal, "a kustomization includes a chart from another repository", repoMapRemedy}
	causeIncompleteBuild = cause{manifest.RiskExternal, "the kustomization cannot be built without its remote parts or plugins",
		repoMapRemedy}
	causeKustomizePlugin = cause{manifest.RiskExternal, "a kustomization uses a plugin, which Reckon does not run",
		"Run: kustomize build --enable-alpha-plugins DIR | reckon check -"}
	causeKustomizationTemplate = cause{manifest.RiskExternal, "the kustomization is a template for another tool",
		"Check the directory that the tool generates."}
	causeBuildFailed = cause{manifest.RiskBroken, "the kustomization cannot be built",
		"Fix it, or the file that the message names. If a build step completes the directory, " +
			"pass --exclude, or list it under exclude in " + manifest.SettingsFileName + "."}
	causeInvalidOutput   = cause{manifest.RiskBroken, "the kustomization builds, but an object in it is not valid", "Fix the object."}
	causeUnrelatedBuild  = cause{manifest.RiskNone, "a kustomization without workloads cannot be built", ""}
	causeSecretPlugin    = cause{manifest.RiskNone, "a kustomization generates Secrets with a plugin", ""}
	causeGeneratorFile   = cause{manifest.RiskNone, "a file of a generated ConfigMap or Secret is not in the repository", ""}
	causeUnusedComponent = cause{manifest.RiskNone, "no kustomization includes the component", "Check an overlay that includes it."}
	causeUnlistedFile    = cause{manifest.RiskNone, "the kustomization in its directory does not list the file",
		"If you deploy the file, pass it by name."}
)

func remotePart(at sourcePosition, address string, changesOthers bool) *missingPart {
	return &missingPart{causeRemoteResource.at(at.String(), address, "", address), changesOthers}
}

func chartPart(at sourcePosition, args types.HelmChart, inputs []any) *missingPart {
	source := causeRemoteHelmChart.at(at.String(), "chart "+args.Name, withoutCredentials(args.Repo), inputs)
	source.Chart = args.Name
	return &missingPart{source, false}
}

// secretPlugin matches the kinds of plugins that only decrypt or fetch Secrets, such as ksops.
var secretPlugin = regexp.MustCompile(`(?i)sops|secret`)

func pluginPart(at sourcePosition, kind string, config []byte) *missingPart {
	if secretPlugin.MatchString(kind) {
		return &missingPart{causeSecretPlugin.at(at.String(), "plugin "+kind, ""), false}
	}
	return &missingPart{causeKustomizePlugin.at(at.String(), "plugin "+kind, "", config), true}
}

func generatorFilePart(at sourcePosition, file string) *missingPart {
	return &missingPart{causeGeneratorFile.at(at.String(), file, ""), false}
}

// digestOfTexts returns a hash that does not depend on the order of the texts or on repetitions.
func digestOfTexts(texts []string) string {
	return manifest.DigestOf(slices.Compact(slices.Sorted(slices.Values(texts))))
}

// unrenderedOverlays lists the builds that failed and the missing parts of all builds. A part that
// several builds include is listed once.
func unrenderedOverlays(all []*overlay) []manifest.UnrenderedSource {
	var out []manifest.UnrenderedSource
	type partKey struct{ location, name string }
	index, inputs := map[partKey]int{}, map[partKey][]string{}
	for _, o := range all {
		ofCharts, chartFailed := o.chartProblems()
		// The error of a chart is also that of the build. It is enough if it does not claim to be harmless.
		explained := chartFailed && slices.ContainsFunc(ofCharts, func(u manifest.UnrenderedSource) bool { return u.Risk != manifest.RiskNone })
		out = append(out, ofCharts...)
		if o.failure != nil && !explained {
			out = append(out, o.failedSource())
		}
		if o.root.isEmpty && o.failure == nil {
			out = append(out, causeEmptyFile.at(o.root.locate().String(), "", "it lists no resources"))
		}
		for _, part := range o.missing() {
			key := partKey{part.Location, part.Name}
			if _, listed := index[key]; !listed {
				index[key], out = len(out), append(out, part.UnrenderedSource)
			}
			inputs[key] = append(inputs[key], part.Digest)
			if part.Risk != manifest.RiskNone {
				inputs[key] = append(inputs[key], o.unusedEdits...)
			}
		}
	}
	for key, i := range index {
		out[i].Digest = digestOfTexts(inputs[key])
	}
	return out
}

// chartProblems returns what is missing from the releases in a build, and whether one of them failed.
func (o *overlay) chartProblems() (out []manifest.UnrenderedSource, failed bool) {
	if o.loadError() != nil {
		return nil, false
	}
	for _, k := range o.all {
		for _, r := range o.releases[k] {
			made, err := r.outputs()
			out = append(out, r.unrendered(made, err)...)
			failed = failed || err != nil || slices.ContainsFunc(made, func(one output) bool { return one.err != nil })
		}
	}
	return out, failed
}

// failedSource describes a build that failed.
func (o *overlay) failedSource() manifest.UnrenderedSource {
	location, name, detail := o.root.locate().String(), o.request.deployedAs, oneLine(o.failure)
	if o.request.declaredBy == nil {
		name = rootBuildName(o.root.dir)
	}
	if located, ok := errors.AsType[*templateError](o.failure); ok {
		location, detail = located.place, located.text
	}
	invalid := o.invalidManifest()
	if invalid != nil {
		location, detail = invalid.Location, invalid.Text
	}
	var texts []string
	mayDeploy := invalid != nil
	for _, k := range o.all {
		mayDeploy = mayDeploy || k.err != nil || k.isEmpty || k.mayDeployWorkload()
		for _, in := range k.inputs {
			texts = append(texts, manifest.DigestOf(in.text))
		}
	}
	why := causeBuildFailed
	switch {
	case !mayDeploy:
		why = causeUnrelatedBuild
	case o.request.declaredBy == nil && o.root.isTemplate():
		why = causeKustomizationTemplate
	case o.loadError() == nil && invalid == nil && slices.ContainsFunc(o.missing(), func(p *missingPart) bool { return p.changesOthers }):
		why = causeIncompleteBuild
	case errors.Is(o.failure, errInvalidOutput):
		why = causeInvalidOutput
	}
	out := why.at(location, name, detail, digestOfTexts(texts))
	if why.risk == manifest.RiskBroken && o.request.declaredBy == nil {
		out.FailedBuildDir = o.root.dir
	}
	return out
}

// invalidManifest returns the first problem among the resources of a build, or nil. It has the line,
// which Kustomize's error lacks.
func (o *overlay) invalidManifest() *manifest.Problem {
	if o.loadError() != nil {
		return nil
	}
	for _, k := range o.all {
		for _, in := range k.manifests {
			for _, problem := range manifest.Parse(in.name, in.text).Problems {
				if problem.Kind == manifest.ProblemInvalid {
					return &problem
				}
			}
		}
	}
	return nil
}

// templateDir matches the directories in which scaffolding tools keep their input.
var templateDir = regexp.MustCompile(`(^|/)_?(templates?|skeleton)(/|$)`)

// isTemplate reports whether a kustomization that cannot be built is probably not meant to be.
func (k *kustomization) isTemplate() bool {
	return templateDir.MatchString(k.dir) || k.hasPlaceholders
}

// partialReason names the missing parts that may hold or change workloads. It is empty if there are none.
func partialReason(missing []*missingPart) string {
	var names []string
	for _, part := range missing {
		if part.Risk != manifest.RiskNone && !slices.Contains(names, part.Name) {
			names = append(names, part.Name)
		}
	}
	switch {
	case len(names) == 0:
		return ""
	case len(names) > 2:
		return fmt.Sprintf("built without %s and %d more", names[0], len(names)-1)
	}
	return "built without " + strings.Join(names, " and ")
}
