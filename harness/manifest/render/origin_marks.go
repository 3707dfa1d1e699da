package render

import (
	"bytes"
	"path"
	"strconv"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// lineMap maps the fields of a rendered object to the template lines that wrote them.
type lineMap struct {
	find finder
	// lines has the origin of each output line. Lines without a mark have the zero value.
	lines []Origin
	// template is the origin of fields that no marked line wrote.
	template Origin
}

func (m lineMap) of(want []string) Origin {
	for depth := len(want); depth > 0 && m.find != nil; depth-- {
		found := m.find(want[:depth]...)
		if found.MatchedDepth == depth && m.lines[found.Line-1].File != "" {
			out := m.lines[found.Line-1]
			out.Field = yamlpos.JoinPath(want[:depth])
			return out
		}
	}
	return m.template
}

// mapLines finds the template line behind each line of a rendered object, by rendering the chart
// with line-number marks inserted. It returns false if the marks change the output, which happens
// when a template compares or truncates text.
func (t *trace) mapLines(c *chart.Chart) (lineMap, bool) {
	out := lineMap{template: t.source(c, t.template).origin(1, nil)}
	files, err := t.run(mapTemplates(c, t.charts.markedFile), t.changedValues(nil), true)
	if err != nil {
		return out, false
	}
	text := files[t.template]
	out.lines = t.charts.markedLines(text)
	found := manifest.Parse(t.template, []byte(mark.ReplaceAllString(text, "")))
	if len(found.Objects) <= t.item {
		return out, false
	}
	out.find = found.Objects[t.item].FieldPositionFunc()
	return out, found.Objects[t.item].GetKind() == t.object["kind"]
}

// mapTemplates returns a copy of a chart and its subcharts in which each template is replaced by
// the result of replace. A nil result drops the template.
func mapTemplates(of *chart.Chart, replace func(*chart.Chart, *common.File) *common.File) *chart.Chart {
	out := *of
	out.Templates = nil
	for _, f := range of.Templates {
		f = replace(of, f)
		if f != nil {
			out.Templates = append(out.Templates, f)
		}
	}
	out.SetDependencies()
	for _, sub := range of.Dependencies() {
		out.AddDependency(mapTemplates(sub, replace))
	}
	return &out
}

// markedFile returns a copy of a template in which each YAML key is marked with its line number.
func (c *chartCache) markedFile(_ *chart.Chart, f *common.File) *common.File {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.marked[f] == nil {
		c.marked[f] = &common.File{Name: f.Name, Data: markKeys(f.Data, len(c.numbered))}
		c.numbered = append(c.numbered, c.files[f])
	}
	return c.marked[f]
}

// markOrigin converts the file and line numbers of a mark in rendered output to a location in a
// template.
func (c *chartCache) markOrigin(file, line string) Origin {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, _ := strconv.Atoi(file) // digits only
	n, _ := strconv.Atoi(line)
	if i >= len(c.numbered) { // a template wrote something that looks like a mark
		return Origin{}
	}
	return c.numbered[i].origin(n, nil)
}

// onlyTemplate returns a copy of a chart with just one template and the helpers that it may
// include.
func onlyTemplate(whole *chart.Chart, template string) *chart.Chart {
	return mapTemplates(whole, func(of *chart.Chart, f *common.File) *common.File {
		name := path.Join(of.ChartFullPath(), f.Name)
		if name == template || strings.HasPrefix(path.Base(name), "_") || bytes.Contains(f.Data, []byte("define")) {
			return f
		}
		return nil
	})
}
