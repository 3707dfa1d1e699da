package render

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/semver"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// A ControllerPin is a place where the repository fixes the version of Argo Rollouts.
type ControllerPin struct {
	// Version is a release, such as v1.9.0. Location is a file and a line.
	Version, Location string
	// UnknownChart is the version of a Helm chart that is newer than those that Reckon knows. Version is
	// then the release of the newest known chart.
	UnknownChart string
	// HasDigest is set if a digest selects the image instead of a tag. Version is then what the image's
	// former tag or a label says, and may be empty.
	HasDigest bool
}

// controllerName is the name of the controller's image, Helm chart and Git repository.
const controllerName = "argo-rollouts"

// chartReleases lists each version of the Helm chart that changed its appVersion, from the history of
// charts/argo-rollouts/Chart.yaml in github.com/argoproj/argo-helm up to newestKnownChart.
var chartReleases = []struct{ firstChart, release string }{
	{"1.0.0", "v1.0.1"}, {"1.0.2", "v1.0.2"}, {"2.2.0", "v1.1.0"}, {"2.8.1", "v1.1.1"}, {"2.12.0", "v1.2.0"}, {"2.19.2", "v1.2.2"},
	{"2.21.0", "v1.3.0"}, {"2.21.1", "v1.3.1"}, {"2.22.0", "v1.4.0"}, {"2.22.3", "v1.4.1"}, {"2.28.0", "v1.5.0"}, {"2.31.1", "v1.5.1"},
	{"2.32.0", "v1.6.0"}, {"2.32.3", "v1.6.1"}, {"2.32.4", "v1.6.2"}, {"2.32.7", "v1.6.3"}, {"2.32.8", "v1.6.4"}, {"2.34.2", "v1.6.5"},
	{"2.34.3", "v1.6.6"}, {"2.36.0", "v1.7.0"}, {"2.37.0", "v1.7.1"}, {"2.37.5", "v1.7.2"}, {"2.39.0", "v1.8.0"}, {"2.39.2", "v1.8.1"},
	{"2.39.3", "v1.8.2"}, {"2.39.6", "v1.8.3"}, {"2.40.6", "v1.8.4"}, {"2.40.8", "v1.9.0"},
}

const newestKnownChart = "2.41.0"

var (
	// releaseTag matches a release. A release candidate or a vendor's build counts as its release.
	releaseTag = regexp.MustCompile(`^v?(\d+\.\d+\.\d+)(?:$|[-+@_])`)
	// controllerImage and controllerURL capture the tag in an image, and its digest, and the tag in a URL
	// of the manifests.
	controllerImage = regexp.MustCompile(`(?:^|/)argo-rollouts(?::([^@]+))?(@.+)?$`)
	controllerURL   = regexp.MustCompile(`argoproj/argo-rollouts\b.*?(?:/|ref=)(v\d+\.\d+\.\d+)`)
	lowerBound      = regexp.MustCompile(`\d+(\.\d+){0,2}`)
)

// pinRelease records a tag of the controller, unless it is not a release, such as "latest".
func (p *planner) pinRelease(tag, location string) bool {
	found := releaseTag.FindStringSubmatch(tag)
	if found != nil {
		p.pins = append(p.pins, ControllerPin{Version: "v" + found[1], Location: location})
	}
	return found != nil
}

// pinChart records the release that a version, or a range of versions, of the Helm chart installs.
// The values may select another image.
func (p *planner) pinChart(version string, values map[string]any, location string) {
	p.findTraefikGroup(values["controller"])
	if p.pinRelease(tree.StringAt(values, "controller", "image", "tag"), location) {
		return
	}
	chart := lowerBound.FindString(version)
	if chart == "" {
		return
	}
	pin := ControllerPin{Location: location}
	for _, row := range chartReleases {
		if semver.Compare("v"+row.firstChart, "v"+chart) <= 0 || chartutil.IsCompatibleRange(version, row.firstChart) {
			pin.Version = row.release
		}
	}
	if semver.Compare("v"+chart, "v"+newestKnownChart) > 0 {
		pin.UnknownChart = version
	}
	if pin.Version != "" {
		p.pins = append(p.pins, pin)
	}
}

// findPinInObject looks at the controller's Deployment and at Flux HelmReleases.
func (p *planner) findPinInObject(o manifest.Object) {
	switch o.GetKind() {
	case "Deployment":
		containers, _ := tree.MapAt(o.Object, "spec", "template", "spec")["containers"].([]any)
		for i, c := range containers {
			fields, _ := c.(map[string]any)
			if args := fields["args"]; args != nil {
				p.findTraefikGroup(args)
			}
			if image := tree.StringAt(fields, "image"); controllerImage.MatchString(image) {
				p.pinImage(o, image, []string{"spec", "template", "spec", "containers", fmt.Sprint(i), "image"})
			}
		}
	case "HelmRelease":
		if chart := tree.MapAt(o.Object, "spec", "chart", "spec"); chart["chart"] == controllerName {
			p.pinChart(tree.StringAt(chart, "version"), tree.MapAt(o.Object, "spec", "values"),
				p.fieldLocation(o, "spec", "chart", "spec", "version"))
		}
	case "OCIRepository":
		ref := tree.MapAt(o.Object, "spec", "ref")
		if strings.HasSuffix(tree.StringAt(o.Object, "spec", "url"), "argo-helm/"+controllerName) {
			p.pinChart(cmp.Or(tree.StringAt(ref, "semver"), tree.StringAt(ref, "tag")), nil, p.fieldLocation(o, "spec", "ref"))
		}
	}
}

// pinImage records the controller's image in a field of its Deployment.
func (p *planner) pinImage(o manifest.Object, image string, field []string) {
	found, location := controllerImage.FindStringSubmatch(image), p.fieldLocation(o, field...)
	if p.pinRelease(found[1], location) || found[2] == "" {
		return
	}
	pin := ControllerPin{Location: location, HasDigest: true}
	for _, tag := range []string{p.writtenTag(o, field), o.GetLabels()["app.kubernetes.io/version"]} {
		if release := releaseTag.FindStringSubmatch(tag); release != nil {
			pin.Version = cmp.Or(pin.Version, "v"+release[1])
		}
	}
	p.pins = append(p.pins, pin)
}

// writtenTag returns the tag that the controller's image had before Kustomize changed it, or "".
func (p *planner) writtenTag(built manifest.Object, field []string) string {
	in := p.kustomize.inputs[p.charts.repo.AbsPath(built.File)]
	if in == nil {
		return ""
	}
	for _, base := range in.objects() {
		image, _ := tree.At(base.Object, field)
		if found := controllerImage.FindStringSubmatch(scalarText(image)); found != nil && base.Line == built.Line {
			return found[1]
		}
	}
	return ""
}

// findPinInSource looks at a source of an Application.
func (p *planner) findPinInSource(d *appSource) {
	address := canonicalURL(d.RepoURL)
	chartVersion, isChartTag := strings.CutPrefix(d.TargetRevision, controllerName+"-")
	switch {
	case strings.HasSuffix(strings.ToLower(address), "/argoproj/"+controllerName):
		p.pinRelease(d.TargetRevision, d.location("targetRevision"))
	case path.Base(d.Chart) == controllerName || strings.HasSuffix(address, "argo-helm/"+controllerName) ||
		isChartTag && path.Base(d.Path) == controllerName:
		var all []*values
		for _, content := range p.readableValues(d) {
			all = append(all, &values{content: content})
		}
		inline, _ := d.inlineValues() // invalid values select no image
		merged, _ := mergeValues(append(all, inline...))
		p.pinChart(chartVersion, merged, d.location("targetRevision"))
	}
}

// findPinsInFiles looks at the charts and kustomizations that were found.
func (p *planner) findPinsInFiles() {
	for _, dir := range p.found.ChartDirs {
		p.findPinInChart(p.charts.load(dir))
		p.findTraefikInChart(p.charts.load(dir))
	}
	for _, problem := range p.found.Problems {
		if file := problem.File(); slices.Contains(konfig.RecognizedKustomizationFileNames(), path.Base(file)) {
			p.findPinInKustomization(file)
			p.findTraefikInKustomization(file)
		}
	}
}

// findPinInChart looks at the dependencies of a chart.
func (p *planner) findPinInChart(l *loadedChart) {
	if l.err != nil {
		return
	}
	for i, d := range l.chart.Metadata.Dependencies {
		vendored := slices.ContainsFunc(l.chart.Dependencies(), func(sub *chart.Chart) bool { return sub.Name() == d.Name })
		if d.Name == controllerName && !vendored { // a vendored chart renders the Deployment, if it is enabled
			p.pinChart(d.Version, tree.MapAt(l.chart.Values, cmp.Or(d.Alias, d.Name)),
				fmt.Sprintf("%s:%d", path.Join(l.dir, chartFile), l.line("dependencies", fmt.Sprint(i), "version")))
		}
	}
}

// findPinInKustomization looks at the images, remote resources and charts of a kustomization file.
func (p *planner) findPinInKustomization(file string) {
	text, err := p.charts.repo.ReadFile(file, maxOverrideSize)
	var k types.Kustomization
	if err != nil || !strings.Contains(string(text), controllerName) || yaml.Unmarshal(text, &k) != nil {
		return
	}
	p.findTraefikGroupInPatches(file, text)
	find := textFinder(text, 1)
	at := func(list string, i int, field ...string) string {
		return fmt.Sprintf("%s:%d", file, find(append([]string{list, fmt.Sprint(i)}, field...)...).Line)
	}
	hasDigest, before := false, len(p.pins)
	for i, image := range k.Images {
		if path.Base(image.Name) != controllerName {
			continue
		}
		if p.pinRelease(image.NewTag, at("images", i, "newTag")) {
			return // it overrides the resources and charts
		}
		if image.Digest != "" {
			hasDigest = true
			p.pins = append(p.pins, ControllerPin{Location: at("images", i, "digest")})
		}
	}
	for i, resource := range k.Resources {
		if found := controllerURL.FindStringSubmatch(resource); found != nil && !strings.Contains(resource, "crd") {
			p.pinRelease(found[1], at("resources", i))
		}
	}
	for i, chart := range k.HelmCharts {
		if chart.Name != controllerName {
			continue
		}
		all := []*values{{content: chart.ValuesInline}}
		if v, err := p.values(path.Join(path.Dir(file), chart.ValuesFile)); chart.ValuesFile != "" && err == nil {
			all = []*values{v, all[0]}
		}
		merged, _ := mergeValues(all) // only parameters can fail
		p.pinChart(chart.Version, merged, at("helmCharts", i, "version"))
	}
	for i := before; i < len(p.pins); i++ {
		p.pins[i].HasDigest = hasDigest
	}
}

// sortedPins returns the pins from the oldest release to the newest, without repetitions. Those without
// a version come first.
func (p *planner) sortedPins() []ControllerPin {
	slices.SortFunc(p.pins, func(a, b ControllerPin) int {
		return cmp.Or(semver.Compare(a.Version, b.Version), cmp.Compare(a.Location, b.Location))
	})
	return slices.Compact(p.pins)
}
