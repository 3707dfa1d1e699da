package render

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	chart "helm.sh/helm/v4/pkg/chart/v2"

	"reckon.dev/reckon/harness/manifest"
)

// A cause is a reason why sources are not rendered. See manifest.UnrenderedSource for its fields.
type cause struct {
	risk         manifest.Risk
	text, remedy string
}

var (
	causeInvalidSource  = cause{manifest.RiskBroken, "the source is not valid", "Fix the field that the message names."}
	causeExternalSource = cause{manifest.RiskExternal, "the source is not in this repository",
		"Render it and pipe the output to: reckon check -"}
	causeEndlessNesting = cause{manifest.RiskBroken, "Applications create each other endlessly", "Remove the cycle."}
	causeInvalidChart   = cause{manifest.RiskBroken, "the chart cannot be loaded", "Fix it, or the file that the message names."}
	causeRenderFailed   = cause{manifest.RiskBroken, "the chart fails to render",
		"Fix the template, or pass the values that it needs with --values."}
	causeRolloutFailed = cause{manifest.RiskBroken, "a chart with a Rollout fails to render", causeRenderFailed.remedy}
	causeInvalidValues = cause{manifest.RiskBroken, "the values file is not valid", "Fix the file."}
	causePartialValues = cause{manifest.RiskExternal, "the chart does not render with this values file alone",
		"Pass all the files of a release with --values."}
	causeNeedsValues = cause{manifest.RiskExternal, "the chart needs values that are not in the repository",
		"Pass the values that you install it with as --values."}
	causeRolloutNeedsValues = cause{manifest.RiskExternal, "a chart with a Rollout needs values that are not in the repository",
		causeNeedsValues.remedy}
	causeDeprecatedChart = cause{manifest.RiskExternal, "a deprecated chart that nothing deploys fails to render",
		"If you still deploy it, pass its values with --values to see the error."}
	causeIncompleteDefaults = cause{manifest.RiskNone, "the chart does not render without the values of an environment", ""}
	causeDisabledRollout    = cause{manifest.RiskNone, "the chart's Rollout is switched off",
		"To check it, pass values that switch it on with --values."}
	causeUnrelatedChart        = cause{manifest.RiskNone, "a chart without workloads fails to render", ""}
	causeUnrelatedInvalidChart = cause{manifest.RiskNone, "a chart without workloads cannot be loaded", ""}
	causeRemoteDependency      = cause{manifest.RiskExternal, "a dependency of the chart is not in this repository",
		"Run helm dependency build in the chart's directory first."}
	causeBrokenDependency = cause{manifest.RiskBroken, "a local dependency of the chart cannot be loaded",
		"Fix the dependency or its file:// path."}
	causeUnusedValues = cause{manifest.RiskNone, "no release uses these values files",
		"If you deploy the chart with them, pass them with --values."}
)

// at returns an unrendered source with this cause. Its digest covers the given content.
func (c cause) at(location, name, detail string, content ...any) manifest.UnrenderedSource {
	return manifest.UnrenderedSource{Location: location, Name: name, Cause: c.text, Detail: detail, Remedy: c.remedy, Risk: c.risk,
		Digest: manifest.DigestOf(c.text, content)}
}

// report records a source that is not rendered.
func (p *planner) report(u manifest.UnrenderedSource) {
	p.found.Unrendered = append(p.found.Unrendered, u)
}

// addUnrendered records that what an object deploys is not rendered, at the line of a field.
func (p *planner) addUnrendered(o manifest.Object, why cause, detail string, field ...string) {
	p.report(why.at(fmt.Sprintf("%s:%d", o.File, o.FieldPosition(field...).Line), o.String(), detail, o.Object["spec"]))
}

// missingDependency is a dependency of a chart that could not be loaded.
type missingDependency struct {
	*chart.Dependency
	cause            cause
	location, detail string
}

// unrendered returns what is missing from the output of a release. err is the error of the whole
// release.
func (r *rendering) unrendered(made []output, err error) []manifest.UnrenderedSource {
	out := r.missingParts(made, err)
	for i, u := range out {
		if u.Risk == manifest.RiskBroken && r.hasOnlyDefaults && r.chart.chart.Metadata.Deprecated {
			out[i].Risk, out[i].Cause, out[i].Remedy = causeDeprecatedChart.risk, causeDeprecatedChart.text, causeDeprecatedChart.remedy
		}
	}
	return out
}

func (r *rendering) missingParts(made []output, err error) []manifest.UnrenderedSource {
	var out []manifest.UnrenderedSource
	failed, inTemplate := errors.AsType[*templateError](err)
	// Helm has processed the dependencies in the sandbox if it got as far as the templates.
	if err == nil || inTemplate {
		out = r.missingDependencies()
	}
	if inTemplate && len(out) > 0 && needsDependency(failed) {
		for i := range out {
			out[i].Detail += ", and the chart does not render without it"
			out[i].Digest = manifest.DigestOf(out[i].Digest, r.content())
		}
		return out
	}
	if err != nil {
		out = append(out, r.failure(err))
	}
	for _, one := range made {
		if one.err != nil {
			out = append(out, r.failure(one.err))
		}
	}
	return out
}

// needsDependency reports whether Helm's error is about a named template or a default value, which
// a missing dependency may define. Helm has no error types for these.
func needsDependency(err *templateError) bool {
	return slices.ContainsFunc([]string{"no template ", "not defined", "nil pointer", "of nil", "untyped nil"},
		func(s string) bool { return strings.Contains(err.text, s) })
}

// failure describes the error of a release or of one of its templates.
func (r *rendering) failure(err error) manifest.UnrenderedSource {
	location, detail := path.Join(r.chart.dir, chartFile), oneLine(err)
	why := causeRenderFailed
	if failed, ok := errors.AsType[*templateError](err); ok {
		switch location, detail = failed.place, failed.text; {
		case !r.mayDeployWorkload():
			why = causeUnrelatedChart
		case r.failureCause != nil:
			why = *r.failureCause
		case r.hasOnlyDefaults && errors.As(err, new(missingValueError)):
			if why = causeNeedsValues; hasRolloutTemplate(r.chart.chart) {
				why = causeRolloutNeedsValues
			}
		case hasRolloutTemplate(r.chart.chart):
			why = causeRolloutFailed
		}
	}
	if r.lacksParentValues && why.risk == manifest.RiskBroken {
		why = causeParentDefaults
	}
	return why.at(location, r.title(), detail, r.content())
}

// title names the release for people.
func (r *rendering) title() string {
	switch {
	case r.with == "":
		return r.chart.title()
	case r.with == r.file: // a values file
		return r.chart.title() + " with " + r.with
	}
	return cmp.Or(r.deployedAs, r.with)
}

// title names a chart by its directory, because several may have the same name.
func (l *loadedChart) title() string {
	if l.dir == "." {
		return "chart " + l.chart.Name()
	}
	return "chart " + l.dir
}

// unrelatedChartError is the error of a chart that Helm rejects, and that cannot contain a workload.
type unrelatedChartError struct{ error }

// content returns the templates and values of a release, for a digest.
func (r *rendering) content() []any {
	values, _ := mergeValues(r.values) // rendering has reported the error
	return []any{r.chart.digest(), values}
}

// digest returns a hash of the chart's templates and default values.
func (l *loadedChart) digest() string {
	l.digestOnce.Do(func() {
		var parts []any
		eachChart(l.chart, func(c *chart.Chart) {
			parts = append(parts, c.Values)
			for _, f := range c.Templates {
				parts = append(parts, f.Data)
			}
		})
		l.contentDigest = manifest.DigestOf(parts...)
	})
	return l.contentDigest
}

// eachChart calls visit for a chart and all of its subcharts.
func eachChart(c *chart.Chart, visit func(*chart.Chart)) {
	visit(c)
	for _, sub := range c.Dependencies() {
		eachChart(sub, visit)
	}
}

// mayDeployWorkload reports whether the chart's files or the release's values mention a workload.
func (r *rendering) mayDeployWorkload() bool {
	values, _ := mergeValues(r.values) // rendering has reported the error
	found := manifest.MentionsWorkload(fmt.Append(nil, values))
	eachChart(r.chart.chart, func(c *chart.Chart) {
		for _, f := range c.Raw {
			found = found || manifest.MentionsWorkload(f.Data)
		}
	})
	return found
}

// missingDependencies returns the dependencies that the release's values enable and that could not
// be loaded.
func (r *rendering) missingDependencies() []manifest.UnrenderedSource {
	complete := true
	eachChart(r.chart.chart, func(c *chart.Chart) { complete = complete && r.charts.missing[rawFile(c, chartFile)] == nil })
	if complete {
		return nil
	}
	prepared, values, _ := r.prepare() // removes the disabled dependencies; rendering has reported the error
	var out []manifest.UnrenderedSource
	eachChart(prepared, func(c *chart.Chart) {
		for _, d := range r.charts.missing[rawFile(c, chartFile)] {
			name := cmp.Or(d.Alias, d.Name)
			if !slices.ContainsFunc(c.Metadata.Dependencies, func(on *chart.Dependency) bool { return on.Name == name }) {
				continue
			}
			own, _ := valueAt(cloneValue(values), append(strings.Split(c.ChartPath(), ".")[1:], name))
			out = append(out, d.cause.at(d.location, r.title(), d.detail, d.Name, d.Version, d.Repository, own, values["global"]))
		}
	})
	return out
}

// location returns where the Application of a unit is defined, or else the unit's name.
func (id identity) location() string {
	if id.application != nil {
		return id.application.Location()
	}
	return id.name
}
