package render

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"

	"helm.sh/helm/v4/pkg/chart/common"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// This file handles charts that create Applications, the "app of apps" pattern.

// mayCreateApplications reports whether a chart's templates mention Applications or HelmReleases.
func mayCreateApplications(l *loadedChart) bool {
	return slices.ContainsFunc(l.chart.Templates, func(f *common.File) bool {
		return bytes.Contains(f.Data, []byte("kind: Application")) || bytes.Contains(f.Data, []byte("kind: HelmRelease"))
	})
}

// maxOrderedParents limits the charts that planParentCharts compares with each other.
const maxOrderedParents = 200

// planParentCharts is the stage that queues the unclaimed charts that create Applications. It starts
// with those that no other one mentions, and repeats for the rest. A chart that turns out to be
// deployed by another one is thus never rendered with its defaults.
func (p *planner) planParentCharts() error {
	left := lists.Filter(p.free, func(l *loadedChart) bool { return !p.isClaimed(l.dir) && mayCreateApplications(l) })
	first := left
	if len(left) <= maxOrderedParents {
		first = unmentioned(left, func(l *loadedChart) string { return p.pathInRepository(l.dir) })
		first = unmentioned(first, func(l *loadedChart) string { return path.Base(l.dir) }) // a template may build the path
	}
	if len(first) < len(left) {
		p.stages = slices.Insert(p.stages, 0, p.planParentCharts)
	}
	return p.planUnclaimed(func(l *loadedChart) bool { return slices.Contains(first, l) })
}

// pathInRepository returns a directory as an Application would name it.
func (p *planner) pathInRepository(dir string) string {
	top, ok := p.charts.repo.GitRoot(dir)
	if rel, err := filepath.Rel(top, p.charts.repo.AbsPath(dir)); ok && err == nil {
		return filepath.ToSlash(rel)
	}
	return dir
}

// unmentioned returns the charts whose name occurs in the files of no other chart, or all if there
// are none.
func unmentioned(charts []*loadedChart, name func(*loadedChart) string) []*loadedChart {
	out := lists.Filter(charts, func(l *loadedChart) bool {
		text := name(l)
		return !slices.ContainsFunc(charts, func(other *loadedChart) bool { return other != l && other.mentions(text) })
	})
	if len(out) == 0 {
		return charts
	}
	return out
}

// withoutBootstrapReleases plans the Applications with which charts deploy themselves, and returns the
// objects without those of the releases that these replace. Such a chart is installed by hand once,
// and from then on has the values of its Application.
func (p *planner) withoutBootstrapReleases(objects []manifest.Object) []manifest.Object {
	replaced := map[string]bool{}
	for _, o := range objects {
		r := p.releases[o.RenderingID]
		isGuess := r != nil && r.application == nil && p.flux.units[r.name] == nil && len(p.ValuesFiles) == 0
		if !isGuess || !isArgo(o, "Application") || !p.deploysChart(o, r.chart) {
			continue
		}
		queued := len(p.planned)
		p.planApplication(&application{Object: o, reload: p.reloader(o)})
		if slices.ContainsFunc(p.planned[queued:], func(u unit) bool { return isReleaseOf(u, r.chart) }) {
			replaced[r.name] = true
			p.found.Unrendered = slices.DeleteFunc(p.found.Unrendered, func(u manifest.UnrenderedSource) bool {
				return slices.Contains(r.reported, u)
			})
		}
	}
	return slices.DeleteFunc(objects, func(o manifest.Object) bool { return replaced[o.RenderingID] })
}

// deploysChart reports whether a source of an Application is the directory of a chart.
func (p *planner) deploysChart(app manifest.Object, l *loadedChart) bool {
	sources, _ := decodeSources(nil, app) // planning reports the error
	return slices.ContainsFunc(sources, func(d *appSource) bool {
		return d.Path != "" && p.locateSource(d) == nil && p.charts.repo.RealPath(d.dir) == p.charts.repo.RealPath(l.dir)
	})
}

func isReleaseOf(u unit, l *loadedChart) bool {
	r, ok := u.(*rendering)
	return ok && r.chart == l
}

// gapInPath matches what an unset value leaves in a path, as in "values-.yaml".
var gapInPath = regexp.MustCompile(`[-_/](\.ya?ml$|/)|[-_]$`)

// lacksParentValues reports whether a source comes from a chart that was rendered with its defaults,
// and shows that those are incomplete. Such a chart gets its values from elsewhere, such as Terraform.
func (p *planner) lacksParentValues(d *appSource) bool {
	if !p.argo.withDefaults[d.RenderingID] {
		return false
	} else if d.Application != nil { // the parent is itself such a source
		return true
	}
	inline, _ := d.inlineValues() // invalid values show nothing
	merged, _ := mergeValues(inline)
	passesNothing := len(inline) > 0 && len(merged) == 0
	return passesNothing || gapInPath.MatchString(d.Path) || slices.ContainsFunc(d.Helm.ValueFiles, gapInPath.MatchString) ||
		slices.ContainsFunc(slices.Collect(maps.Values(merged)), func(value any) bool { return value == nil || value == "" })
}

// claimWithChildren marks a chart as deployed, and the charts whose paths its Applications may name.
func (p *planner) claimWithChildren(dir string) {
	p.claimChart(dir)
	i := slices.IndexFunc(p.free, func(l *loadedChart) bool { return p.charts.repo.RealPath(l.dir) == p.charts.repo.RealPath(dir) })
	if i < 0 || !mayCreateApplications(p.free[i]) {
		return
	}
	for _, l := range p.free {
		if p.free[i].mentions(p.pathInRepository(l.dir)) && l.dir != "." {
			p.claimChart(l.dir)
		}
	}
}

// mentions reports whether a text occurs in the chart's files, apart from its documentation.
func (l *loadedChart) mentions(text string) bool {
	return slices.ContainsFunc(l.chart.Raw, func(f *common.File) bool {
		return path.Ext(f.Name) != ".md" && bytes.Contains(f.Data, []byte(text))
	})
}

// reloader returns a function that gives an Application or ApplicationSet as it is after files were
// replaced.
func (p *planner) reloader(o manifest.Object) func(replacedFiles) (manifest.Object, error) {
	return func(files replacedFiles) (manifest.Object, error) {
		if o.RenderingID == "" || o.IsPlainManifest {
			return files.object(o)
		}
		all, err := p.argo.renderAgain(o, files)
		if i := slices.IndexFunc(all, func(n manifest.Object) bool { return n.String() == o.String() }); i >= 0 {
			return all[i], nil
		}
		return o, cmp.Or(err, fmt.Errorf("the change removes %s", o))
	}
}

// originInParent follows a Helm value that is written in a chart's output, as part of an Application,
// to the values of that chart. Charts pass whole blocks of values on as text, so it looks for the
// block that has the value and is most like the Application's values. It returns at if there is none.
func (s *Result) originInParent(r *rendering, at Origin) Origin {
	app := r.application
	if app == nil || at.File != app.File || at.Line != app.Line || at.Field == "" {
		return at
	}
	parent, ok := s.units[app.RenderingID].(*rendering)
	if !ok {
		return at
	}
	search := blockSearch{field: yamlpos.SplitPath(at.Field), name: app.GetName()}
	search.passed, _ = mergeValues(r.values) // the release has rendered
	sources := parent.values
	if defaults := rawFile(parent.chart.chart, valuesFile); defaults != nil {
		sources = slices.Concat([]*values{s.charts.parsedValues(defaults)}, sources)
	}
	out := at
	for _, v := range slices.Backward(sources) {
		before := search.bestScore
		search.visit(v.content, nil, false)
		if search.bestScore > before {
			field := slices.Concat(search.best, search.field)
			out = v.from.origin(v.find(field...).Line, field)
		}
	}
	if search.bestScore == 0 || search.tied {
		return r.originInTemplate(at, search.field)
	}
	return s.originInParent(parent, out)
}

// blockSearch finds the block of a parent chart's values that an Application got its field from.
type blockSearch struct {
	passed map[string]any
	field  []string
	name   string // of the Application

	best      []string
	bestScore int
	// tied is set if another block fits equally well.
	tied bool
}

// visit scores the blocks at and below a path. named is set inside an entry with the Application's name.
func (b *blockSearch) visit(value any, at []string, named bool) {
	switch value := value.(type) {
	case []any:
		for i, item := range value {
			b.visit(item, append(at, fmt.Sprint(i)), named)
		}
	case map[string]any:
		named = named || value["name"] == b.name || slices.Contains(at, b.name)
		if score := b.score(value, named); score > b.bestScore {
			b.best, b.bestScore, b.tied = slices.Clone(at), score, false
		} else if score > 0 && score == b.bestScore && !slices.Equal(at, b.best) {
			b.tied = true
		}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			b.visit(value[key], append(at, key), named)
		}
	}
}

// score is 0 for a block without the field's value, and grows with the number of equal entries.
func (b *blockSearch) score(block map[string]any, named bool) int {
	want, _ := tree.At(b.passed, b.field)
	if got, ok := tree.At(block, b.field); !ok || !reflect.DeepEqual(got, want) {
		return 0
	}
	score := 1
	for key, value := range block {
		if reflect.DeepEqual(value, b.passed[key]) {
			score++
		}
	}
	if named {
		score += len(b.passed) + 1
	}
	return score
}
