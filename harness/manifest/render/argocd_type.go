package render

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
)

// This file decides which tool renders a source, as Argo CD does in ExplicitType
// (pkg/apis/application/v1alpha1/types.go) and NormalizeSource (util/argo/argo.go).

// A sourceType is a way to render a source. Its value is the name of the source's block of options.
type sourceType string

const (
	typeKustomize sourceType = "kustomize"
	typeHelm      sourceType = "helm"
	typeDirectory sourceType = "directory"
	typePlugin    sourceType = "plugin"
)

var causeIgnoredKustomization = cause{manifest.RiskNone, "Argo CD ignores the kustomization, because the source has a directory block",
	"Remove the directory block to have the kustomization built."}

// explicitType returns the type that the source's options select, or "". Argo CD removes a block that
// sets nothing, such as directory: {recurse: false}.
func (d *appSource) explicitType() (sourceType, error) {
	kustomize := d.Kustomize // these switches only qualify other options
	kustomize.LabelWithoutSelector, kustomize.LabelIncludeTemplates, kustomize.CommonAnnotationsEnvsubst = false, false, false
	kustomize.ForceCommonLabels, kustomize.ForceCommonAnnotations = nil, nil
	helm := d.Helm
	helm.SkipTests = nil
	var found []string
	for name, isSet := range map[sourceType]bool{typeKustomize: setsOption(kustomize), typeHelm: setsOption(helm),
		typeDirectory: setsOption(d.Directory), typePlugin: d.Plugin != nil} {
		if isSet {
			found = append(found, string(name))
		}
	}
	slices.Sort(found)
	if len(found) > 1 {
		return "", atField(fmt.Errorf("the source has the blocks %s, but Argo CD accepts only one of them",
			strings.Join(found, " and ")), found[0])
	}
	return sourceType(strings.Join(found, "")), nil
}

// setsOption reports whether a block of options has a field that is not empty.
func setsOption[T helmOptions | kustomizeOptions | directoryOptions](options T) bool {
	var fields map[string]any
	_ = json.Unmarshal([]byte(jsonText(options)), &fields) // a struct is a JSON object
	return !isBlank(fields)
}

func isBlank(value any) bool {
	if fields, ok := value.(map[string]any); ok {
		return !slices.ContainsFunc(slices.Collect(maps.Values(fields)), func(below any) bool { return !isBlank(below) })
	}
	return isFalsy(value)
}

// typeOf returns the type of a located source. Its options take precedence over its files.
func (p *planner) typeOf(d *appSource) (sourceType, error) {
	explicit, err := d.explicitType()
	isChart, isKustomization := p.charts.isChart(d.dir), p.isKustomization(d.dir)
	switch {
	case err != nil:
		return "", err
	case explicit == typeHelm && !isChart:
		return "", p.missingToolFile(d, explicit, chartFile)
	case explicit == typeKustomize && !isKustomization:
		return "", p.missingToolFile(d, explicit, "kustomization.yaml")
	case explicit != "":
		return explicit, nil
	case isKustomization:
		return typeKustomize, nil
	case isChart:
		return typeHelm, nil
	}
	return typeDirectory, nil
}

// missingToolFile returns the error for a source whose directory does not fit its options.
func (p *planner) missingToolFile(d *appSource, selected sourceType, file string) error {
	why := causeInvalidSource
	entries, _ := p.charts.repo.ReadDir(d.dir) // locateSource has found it
	if len(entries) == 0 || !d.mapped && len(d.names) == 0 {
		why = causeRemoteRepository // a submodule, or a directory that only has the same name
	}
	return why.errorAt(string(selected), "the source has a %s block, but %s has no %s", selected, d.dir, file)
}

// checkIgnoredChart returns an error if a directory block makes Argo CD read the templates of a chart
// as manifests.
func (p *planner) checkIgnoredChart(d *appSource, files []string) error {
	if !p.charts.isChart(d.dir) {
		return nil
	}
	templates := p.charts.repo.AbsPath(path.Join(d.dir, "templates")) + "/"
	for _, file := range files {
		if strings.HasPrefix(p.charts.repo.AbsPath(file), templates) && bytes.Contains(p.textOf(file), []byte("{{")) {
			return atField(fmt.Errorf("the directory block turns Helm off, so Argo CD reads the template %s as a manifest; remove the block",
				file), "directory")
		}
	}
	return nil
}

// declaredKind matches the kind of a kustomization file. The field is optional.
var declaredKind = regexp.MustCompile(`(?m)^kind: *\S`)

// noteIgnoredKustomization reports a kustomization that a directory block turns into a plain file, and
// keeps it from being built on its own. It returns an error if Argo CD would apply the file, because
// no cluster serves its kind.
func (p *planner) noteIgnoredKustomization(d *appSource, files []string) error {
	if !p.isKustomization(d.dir) {
		return nil
	}
	k := p.kustomize.load(d.dir)
	isItsFile := func(file string) bool { return p.charts.repo.RealPath(file) == p.charts.repo.RealPath(k.file) }
	text := p.textOf(k.file)
	if !slices.ContainsFunc(files, isItsFile) || bytes.Contains(text, []byte(skipMarker)) {
		return nil
	}
	k.deployed = true
	if declaredKind.Match(text) {
		return atField(fmt.Errorf("the directory block turns Kustomize off, so Argo CD tries to apply %s as an object and the sync fails; "+
			"remove the block", k.file), "directory")
	}
	p.report(causeIgnoredKustomization.at(d.location("directory"), d.String(), "the files are deployed without the edits of "+k.file))
	return nil
}
