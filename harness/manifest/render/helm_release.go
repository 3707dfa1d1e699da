package render

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/redact"
)

// rendering is one Helm release to render: a chart with its values, release name and namespace.
type rendering struct {
	// name is unique among renderings. with is the values file or Application that distinguishes
	// it, if any. file and line are its location.
	name, with, file string
	line             int
	// deployedAs and application become the fields of manifest.Object with those names.
	deployedAs  string
	application *manifest.Object
	// lacksParentValues is the result of planner.lacksParentValues for its source.
	lacksParentValues bool
	// declaredBy is the source of the Application that deploys the release, or nil.
	declaredBy *appSource
	// objectLines caches mapObjects. It is set for planned releases.
	objectLines func() templateLines
	// reported holds the last result of unrendered.
	reported []manifest.UnrenderedSource

	charts             *chartCache
	chart              *loadedChart
	values             []*values
	release, namespace string
	cluster            clusterAPIs
	// failureCause, if not nil, replaces the cause of a template's error. It is set if the values are a guess.
	failureCause *cause
	// hasOnlyDefaults is set if nothing deploys the chart, and the release has no environment's values.
	hasOnlyDefaults bool
	// missingValues names a source of values that the release is rendered without, or is empty.
	missingValues string
}

// output holds the objects that one Helm template or one Kustomize build produced, or its error.
type output struct {
	template string
	text     string
	objects  []manifest.Object
	// built tells where each object of a Kustomize build comes from.
	built []*builtObject
	// problems are the unreadable documents.
	problems []manifest.Problem
	err      error
}

// templateError is an error with its location in a template.
type templateError struct{ place, text string }

func (e *templateError) Error() string { return e.place + ": " + e.text }

// A missingValueError is the error of a template that other values may avoid.
type missingValueError struct{ *templateError }

func (e missingValueError) Unwrap() error { return e.templateError }

// An invalidObjectError is the error of a template whose output has, for example, a misspelled kind.
type invalidObjectError struct{ error }

func (e invalidObjectError) Unwrap() error { return e.error }

// missingValue matches Helm's errors for the functions required and fail, and for the use of an
// unset value. Helm has no error types for these.
var missingValue = regexp.MustCompile(
	`^execution error at |nil pointer evaluating interface|of (untyped )?nil|on (zero|nil) Value|` +
		`invalid value; expected|wrong type for value; expected \S+; got interface`)

// prepare returns the chart after Helm has processed its dependencies, and the merged values that
// its templates see. It runs without resource limits, so call it only after the same release has
// rendered in the sandbox.
func (r *rendering) prepare() (*chart.Chart, common.Values, error) {
	c := cloneChart(r.chart.chart)
	config, err := mergeValues(r.values)
	if err != nil {
		return c, nil, err
	}
	top, err := prepare(c, config, r.release, r.namespace, r.cluster)
	values, _ := top["Values"].(common.Values)
	return c, values, err
}

// run renders a chart in the sandbox. If prepared is set, the chart and the values come from
// prepare.
func (r *rendering) run(c *chart.Chart, values map[string]any, prepared bool) (map[string]string, error) {
	if err := r.chart.usage.err(); err != nil {
		return nil, err
	}
	timeout := cmp.Or(r.charts.timeout, defaultTimeout(r.chart.chart))
	job := helmJob{Release: &release{Name: r.release, Namespace: r.namespace, Chart: treeOf(c), Values: values, Prepared: prepared,
		Cluster: r.cluster}}
	files, cpu, err := r.charts.helm.Call(job, timeout)
	return files, r.chart.usage.addCall(cpu, timeout, err)
}

// objects renders the release and returns its objects, grouped by template.
func (r *rendering) objects() ([]output, error) {
	config, err := mergeValues(r.values)
	if err != nil {
		return nil, err
	}
	files, err := r.run(r.chart.chart, config, false)
	if err != nil {
		return nil, r.locateError(err)
	}
	var out []output
	var objects []manifest.Object
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if text := files[name]; !strings.HasSuffix(name, "NOTES.txt") && strings.TrimSpace(text) != "" {
			out = append(out, r.output(name, text))
			objects = append(objects, out[len(out)-1].objects...)
		}
	}
	// A template whose output is not valid may well have created a Rollout.
	if !slices.ContainsFunc(out, func(one output) bool { return one.err != nil }) {
		r.chart.rendered.Store(true)
	}
	if slices.ContainsFunc(objects, func(o manifest.Object) bool { return isArgo(o, "Rollout") }) {
		r.chart.hasRollout.Store(true)
	}
	r.chart.usage.addOutput(outputSize(files), len(objects),
		slices.ContainsFunc(objects, func(o manifest.Object) bool { return isArgo(o, "Application") }))
	return out, nil
}

func (r *rendering) output(name, text string) output {
	found := manifest.Parse(name, []byte(text+"\n")) // the output may not end with a newline
	out := output{template: name, text: text, problems: found.Problems}
	for _, o := range found.Objects {
		o = o.WithoutSource()
		o.File, o.Line, o.StandInReleaseName = r.file, r.line, r.standInReleaseName()
		out.objects = append(out.objects, o)
	}
	isDamaged := func(p manifest.Problem) bool { return p.MayHideWorkload() || p.IsUnidentified }
	if i := slices.IndexFunc(found.Problems, isDamaged); i >= 0 {
		first := found.Problems[i]
		out.err = &templateError{r.templateFile(name),
			fmt.Sprintf("line %s of the template's output: %s", strings.TrimPrefix(first.Location, name+":"), first.Text)}
		if first.IsObject || first.IsUnidentified { // what is left of the chart may not show its workloads
			out.err = invalidObjectError{out.err}
		}
	}
	return out
}

// notInReleaseName matches the characters that Helm rejects in the name of a release.
var notInReleaseName = regexp.MustCompile(`[^a-z0-9.-]`)

// standInReleaseName returns the release's name if it defaults to a chart name that no real release
// can have, or else "". The name is not corrected, because baselines and fingerprints contain it.
func (r *rendering) standInReleaseName() string {
	if r.application == nil && r.release == r.chart.chart.Name() && notInReleaseName.MatchString(r.release) {
		return r.release
	}
	return ""
}

// errorLocation matches the template and line in an error of Helm's engine.
var errorLocation = regexp.MustCompile(`\(?([\w./-]+/(?:templates|charts)/[\w./-]+):(\d+)(?::\d+)?\)?:?`)

// locateError replaces Helm's template name in an error with the source file.
func (r *rendering) locateError(err error) error {
	text := oneLine(err)
	if at := errorLocation.FindStringSubmatchIndex(text); at != nil {
		place := r.templateFile(text[at[2]:at[3]]) + ":" + text[at[4]:at[5]]
		text = text[at[1]:]
		if innermost := strings.LastIndex(text, `" at <`); innermost >= 0 { // skips the chain of includes
			text = text[innermost+len(`" `):]
		}
		located := &templateError{place, r.withoutValues(strings.TrimSpace(text))}
		if missingValue.MatchString(oneLine(err)) {
			return missingValueError{located}
		}
		return located
	}
	return errors.New(r.withoutValues(text))
}

// withoutValues removes the release's values from an error, into which a template or a schema may have put them.
func (r *rendering) withoutValues(text string) string {
	given, _ := mergeValues(r.values) // the caller has an error already
	all, charts := []any{given}, []*chart.Chart{r.chart.chart}
	var templates strings.Builder
	for i := 0; i < len(charts); i++ {
		all, charts = append(all, charts[i].Values), append(charts, charts[i].Dependencies()...)
		for _, f := range charts[i].Templates {
			templates.WriteString(charts[i].ChartFullPath() + "/" + f.Name + string(f.Data))
		}
	}
	return redact.TemplateMessage(text, templates.String(), all...)
}

// templateFile returns the path in the repository of a template, given Helm's name for it.
func (r *rendering) templateFile(template string) string {
	c, _, _ := r.prepare() // applies the aliases of subcharts; the caller has an error already
	return r.source(c, template).name
}

// source returns the source file of a template that Helm names by chart, such as
// "web/charts/db/templates/x.yaml".
func (r *rendering) source(c *chart.Chart, template string) *file {
	if f := r.charts.files[findTemplate(c, template)]; f != nil {
		return f
	}
	return &file{name: path.Join(r.chart.dir, template)}
}

func findTemplate(c *chart.Chart, template string) *common.File {
	for _, f := range c.Templates {
		if path.Join(c.ChartFullPath(), f.Name) == template {
			return f
		}
	}
	for _, sub := range c.Dependencies() {
		if f := findTemplate(sub, template); f != nil {
			return f
		}
	}
	return nil
}

// countAsReader notes that one more release uses the files of its chart and its values.
func (r *rendering) countAsReader() {
	for _, v := range r.values {
		v.from.readers++
	}
	eachChart(r.chart.chart, func(c *chart.Chart) {
		for _, f := range c.Raw {
			if f.Name == valuesFile || strings.HasPrefix(f.Name, "templates/") {
				r.charts.files[f].readers++
			}
		}
	})
}

func (r *rendering) identity() identity {
	return identity{name: r.name, deployedAs: r.deployedAs, application: r.application, namespace: r.namespace,
		isRelease: true}
}

func (r *rendering) withFiles(files replacedFiles) (unit, error) {
	out := *r
	out.chart = &loadedChart{dir: r.chart.dir, chart: cloneChart(r.chart.chart)}
	if err := r.charts.replaceFiles(out.chart.chart, files); err != nil {
		return nil, err
	}
	out.values = slices.Clone(r.values)
	for i, v := range r.values {
		if _, replaced := files[v.from.name]; !replaced && v.partOf == nil {
			continue
		}
		if v.reread == nil {
			before, _ := r.charts.repo.ReadFile(v.from.name, maxValuesSize) // it was read to be replaced
			out.values[i] = v.rereadInline(before, files[v.from.name])
			continue
		}
		var err error
		if out.values[i], err = v.reread(files); err != nil {
			return nil, err
		}
	}
	return &out, nil
}

// replaceFiles replaces templates and default values in a cloned chart and its subcharts.
func (c *chartCache) replaceFiles(of *chart.Chart, files replacedFiles) error {
	of.Templates = slices.Clone(of.Templates)
	for i, f := range of.Templates {
		if c.files[f] == nil { // already replaced: a build with a post-renderer does this twice
			continue
		}
		if text, ok := files[c.files[f].name]; ok {
			of.Templates[i] = &common.File{Name: f.Name, Data: text}
		}
	}
	for _, f := range of.Raw {
		if text, ok := files[c.files[f].name]; ok && f.Name == valuesFile {
			v, err := readValues(c.files[f], text, 1)
			if err != nil {
				return err
			}
			of.Values = v.content
		}
	}
	for _, sub := range of.Dependencies() {
		if err := c.replaceFiles(sub, files); err != nil {
			return err
		}
	}
	return nil
}
