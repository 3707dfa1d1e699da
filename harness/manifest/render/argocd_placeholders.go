package render

import (
	"errors"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// This file recognizes Applications that a script or a pipeline completes before it applies them.

var causeAppTemplate = cause{manifest.RiskExternal, "the Application is a template for another tool",
	"Fill in its placeholders and pipe the output to: reckon check -"}

const placeholderSyntax = `\{\{.*?\}\}|\{%.*?%\}|\$\{[^}\n]+\}|\$\(\w+\)|<[\w-]+>|__[A-Z][A-Z_]*__`

var (
	placeholder     = regexp.MustCompile(placeholderSyntax)
	placeholderLine = regexp.MustCompile(`(?m)^ *(` + placeholderSyntax + `) *$`)
)

// templateSource is a source that failed because of a placeholder.
type templateSource struct {
	*appSource
	failure *sourceError
}

// asTemplate returns a source as a template if a placeholder explains its error, and nothing is known
// to deploy the Application as it is.
func (p *planner) asTemplate(d *appSource, err error) (templateSource, bool) {
	e, ok := errors.AsType[*sourceError](err)
	if !ok || e.cause != causeInvalidSource || d.app.set != nil || d.Application != nil || p.flux.units[d.RenderingID] != nil {
		return templateSource{}, false
	}
	value, _ := tree.At(d.layers[0].content, e.field)
	text, _ := value.(string)
	if !placeholder.MatchString(d.env(text)) {
		return templateSource{}, false
	}
	if slices.Equal(e.field, []string{"helm", "values"}) { // values may hold templates for the chart, and fail for another reason
		filled := placeholder.ReplaceAllString(placeholderLine.ReplaceAllString(text, ""), "x")
		if _, err := readValues(&file{}, []byte(filled), 1); err != nil {
			return templateSource{}, false
		}
	}
	return templateSource{d, e}, true
}

// reportTemplates reports the sources with placeholders. One is invalid after all if another
// Application turned out to deploy its file.
func (p *planner) reportTemplates() {
	for _, t := range p.argo.templates {
		if t.isDeployedAsWritten(p) {
			p.reportSource(t.appSource, t.failure)
			continue
		}
		value, _ := tree.At(t.layers[0].content, t.failure.field)
		found := placeholder.FindString(t.env(scalarText(value)))
		p.reportSource(t.appSource, &sourceError{causeAppTemplate, "it has the placeholder " + found, t.failure.field})
	}
}

func (t templateSource) isDeployedAsWritten(p *planner) bool {
	if t.RenderingID == "" {
		return p.argo.claimed[p.charts.repo.AbsPath(t.File)]
	}
	return slices.ContainsFunc(p.kustomize.overlays, func(o *overlay) bool { return o.request.name == t.RenderingID && o.isSuperseded() })
}
