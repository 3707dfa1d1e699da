package render

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"

	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/util/yamlpos"
)

// chartUse is a Helm release in a kustomization. Reckon renders it and passes the output to Kustomize
// as a resource.
type chartUse struct {
	// release has no namespace unless the kustomization gives the chart one.
	release *rendering
	// inheritsNamespace is set if the namespace of an enclosing kustomization is the default.
	inheritsNamespace bool
}

// resolveChart adds a chart to a kustomization, or a missing part if the chart is remote. The
// function locate finds the fields of args.
func (l *kustomizeLoader) resolveChart(k *kustomization, args types.HelmChart, globals types.HelmGlobals,
	locate func(...string) sourcePosition, inheritsNamespace bool) {
	at := locate()
	dir := k.abs(cmp.Or(globals.ChartHome, types.HelmDefaultHome))
	if args.Repo != "" && args.Version != "" {
		dir = path.Join(dir, args.Name+"-"+args.Version)
	}
	dir = l.name(path.Join(dir, args.Name))
	if !l.charts.isChart(dir) {
		if args.Repo == "" {
			k.fail(at, fmt.Errorf("there is no chart in %s", dir))
			return
		}
		var mapped bool
		dir, mapped = l.charts.mappedDir(args.Repo, args.Name)
		if !mapped {
			k.missing = append(k.missing, chartPart(at, args, l.remoteChartInputs(k, args)))
			return
		}
	}
	r := &rendering{
		name: at.String(), with: at.String(), file: at.file, line: at.Line, charts: l.charts, chart: l.charts.load(dir),
		release: cmp.Or(args.ReleaseName, args.NameTemplate, "release-name"), namespace: args.Namespace,
	}
	err := r.chart.err
	if err == nil {
		r.values, err = l.chartValues(k, args, dir, locate)
	}
	if err != nil {
		k.fail(at, fmt.Errorf("chart %s: %w", dir, err))
		return
	}
	k.charts = append(k.charts, &chartUse{r, inheritsNamespace})
}

// remoteChartInputs reads the values files of a remote chart, and returns all that the repository
// specifies about the release, without file names.
func (l *kustomizeLoader) remoteChartInputs(k *kustomization, args types.HelmChart) (out []any) {
	for _, ref := range append([]string{args.ValuesFile}, args.AdditionalValuesFiles...) {
		if in, err := l.read(k.abs(ref)); err == nil {
			out = append(out, in.text)
		}
	}
	args.ValuesFile, args.AdditionalValuesFiles = "", nil
	return append(out, args)
}

// chartValues returns the values of a release in increasing precedence.
func (l *kustomizeLoader) chartValues(k *kustomization, args types.HelmChart, dir string,
	locate func(...string) sourcePosition) (out []*values, err error) {
	read := func(ref string) {
		if remoteAddress.MatchString(ref) {
			err = cmp.Or(err, valuesURLError(ref))
		} else if v, failure := l.values(l.name(k.abs(ref))); failure != nil {
			err = cmp.Or(err, failure)
		} else {
			out = append(out, v)
		}
	}
	inline := &values{from: &file{name: locate().file}, content: args.ValuesInline, find: func(field ...string) yamlpos.Position {
		above := locate("valuesInline").MatchedDepth
		found := locate(slices.Concat([]string{"valuesInline"}, field)...).Position
		found.MatchedDepth = max(0, found.MatchedDepth-above)
		return found
	}}
	switch hasInline := len(args.ValuesInline) > 0; {
	case !slices.Contains([]string{"", "override", "merge", "replace"}, args.ValuesMerge):
		return nil, errors.New("valuesMerge must be override, merge or replace")
	case hasInline && args.ValuesMerge == "replace":
		out = append(out, inline)
	case hasInline && args.ValuesMerge == "merge": // the file wins, even if it is the chart's own
		out = append(out, inline)
		read(cmp.Or(args.ValuesFile, l.charts.repo.AbsPath(path.Join(dir, valuesFile))))
	default:
		if args.ValuesFile != "" {
			read(args.ValuesFile)
		}
		if hasInline {
			out = append(out, inline)
		}
	}
	for _, ref := range args.AdditionalValuesFiles {
		read(ref)
	}
	return out, err
}

// overlayRelease is a chart of a kustomization as one build renders it.
type overlayRelease struct {
	*rendering
	outputs func() ([]output, error)
}

// releasesOf returns the releases of a kustomization and of those that it includes.
func releasesOf(root *kustomization, files replacedFiles) map[*kustomization][]overlayRelease {
	out := map[*kustomization][]overlayRelease{}
	var visit func(k *kustomization, inherited string)
	visit = func(k *kustomization, inherited string) {
		if _, seen := out[k]; seen {
			return
		}
		out[k], inherited = nil, cmp.Or(k.spec.Namespace, inherited)
		for _, use := range k.charts {
			r := *use.release
			if r.namespace == "" && use.inheritsNamespace {
				r.namespace = inherited
			}
			r.namespace = cmp.Or(r.namespace, "default")
			out[k] = append(out[k], overlayRelease{&r, sync.OnceValues(func() ([]output, error) { return r.objectsWithChartFiles(files) })})
		}
		for _, base := range k.bases {
			visit(base, inherited)
		}
	}
	visit(root, "")
	return out
}

// objectsWithChartFiles renders a release whose values are up to date with some files of its chart
// replaced.
func (r rendering) objectsWithChartFiles(files replacedFiles) ([]output, error) {
	if len(files) > 0 {
		r.chart = &loadedChart{dir: r.chart.dir, chart: cloneChart(r.chart.chart)}
		if err := r.charts.replaceFiles(r.chart.chart, files); err != nil {
			return nil, err
		}
	}
	return r.objects()
}
