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
	"reckon.dev/reckon/harness/util/tree"
)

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
	if err == nil {
		out = append(out, r.encryptedParts()...)
	}
	r.reported = out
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
	if known, ok := errors.AsType[*sourceError](err); ok {
		why = known.cause
	}
	if failed, ok := errors.AsType[*templateError](err); ok {
		location, detail = failed.place, failed.text
		switch {
		case !r.mayDeployWorkload() && !errors.As(err, new(invalidObjectError)):
			why = causeUnrelatedChart
		case r.failureCause != nil:
			why = *r.failureCause
		case len(r.encryptedParts()) > 0 && errors.As(err, new(missingValueError)):
			why = causeNeedsEncrypted
		case r.hasOnlyDefaults && errors.As(err, new(missingValueError)):
			why = causeNeedsValues
			if hasRolloutTemplate(r.chart.chart) {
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
			own, _ := tree.At(cloneValue(values), append(strings.Split(c.ChartPath(), ".")[1:], name))
			source := d.cause.at(d.location, r.title(), d.detail, d.Name, d.Version, d.Repository, own, values["global"])
			source.Chart = d.Name
			out = append(out, source)
		}
	})
	return out
}
