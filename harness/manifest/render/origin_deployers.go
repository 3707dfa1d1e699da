package render

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// This file locates the fields of the Applications and other objects that a chart creates. Unlike
// FieldOrigin, it stops at the template, so one more rendering serves all objects of a release.

// templateLines maps the objects of a release, by manifest.Object.String, to their template lines.
type templateLines map[string]lineMap

// mapObjects renders a release with line marks. Objects that the marks change are missing in the result.
func (r *rendering) mapObjects() templateLines {
	prepared, values, err := r.prepare()
	if err != nil {
		return nil
	}
	files, err := r.run(mapTemplates(prepared, r.charts.markedFile), cloneValue(values).(map[string]any), true)
	if err != nil {
		return nil
	}
	out := templateLines{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		lines := r.charts.markedLines(files[name])
		for _, o := range manifest.Parse(name, []byte(mark.ReplaceAllString(files[name], ""))).Objects {
			r.identity().mark(&o)
			out[o.String()] = lineMap{find: lazyFinder(o.FieldPositionFunc), lines: lines, template: r.source(prepared, name).origin(1, nil)}
		}
	}
	return out
}

// markedLines returns the origin of each line of a marked template's output.
func (c *chartCache) markedLines(text string) []Origin {
	var out []Origin
	for line := range strings.SplitSeq(text, "\n") {
		var from Origin
		if found := mark.FindStringSubmatch(line); found != nil {
			from = c.markOrigin(found[1], found[2])
		}
		out = append(out, from)
	}
	return out
}

// templateOrigin returns the template line that writes a field of one of the release's objects. r may
// be nil.
func (r *rendering) templateOrigin(o manifest.Object, field []string) (Origin, bool) {
	if r == nil || r.objectLines == nil {
		return Origin{}, false
	}
	lines, ok := r.objectLines()[o.String()]
	if len(field) == 0 {
		field = []string{"kind"}
	}
	return lines.of(field), ok
}

// fieldLocation is like manifest.Object.FieldLocation, but names the template if a chart created o.
func (p *planner) fieldLocation(o manifest.Object, field ...string) string {
	if at, ok := p.releases[o.RenderingID].templateOrigin(o, field); ok {
		return fmt.Sprintf("%s:%d", at.File, at.Line)
	}
	return o.FieldLocation(field...)
}

// templateOrigin returns the template line that writes a field of an Application, if a chart created
// the Application or its ApplicationSet.
func (app *application) templateOrigin(field []string) (Origin, bool) {
	if app == nil {
		return Origin{}, false
	}
	if app.set != nil {
		return app.createdBy.templateOrigin(*app.set, slices.Concat([]string{"spec", "template"}, field))
	}
	return app.createdBy.templateOrigin(app.Object, field)
}

// originInTemplate returns the line of the parent chart's template that writes a value of a release.
// It returns at if the value is not in the valuesObject of such a template.
func (r *rendering) originInTemplate(at Origin, value []string) Origin {
	if r.declaredBy == nil {
		return at
	}
	field := slices.Concat(r.declaredBy.at, []string{"helm", "valuesObject"}, value)
	if _, isSet := tree.At(r.declaredBy.Object.Object, field); !isSet {
		return at
	}
	found, _ := r.declaredBy.app.templateOrigin(field)
	found.Field = at.Field
	if found.File == "" {
		return at
	}
	return found
}
