package render

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/template/parse"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
)

// This file finds charts that can create a Rollout but did not, and the values that switch it on.

var (
	// rolloutKind matches the top-level kind of a Rollout in a template.
	rolloutKind = regexp.MustCompile(`(?m)^kind: *["']?Rollout["']?\s*($|#|\{\{)`)
	// computedKind matches a top-level kind that an action fills in, and captures the rest of the line.
	computedKind = regexp.MustCompile(`(?m)^kind: *["']?(\{\{.*)`)
	// valueReference matches a reference to a value, also in the form (.Values.a).b.
	valueReference = regexp.MustCompile(`\.Values((?:\)*\.\w+)+)`)
	// variableOrInclude captures a variable, or the name of an included template.
	variableOrInclude = regexp.MustCompile(`(\$\w+)|(?:include|template) +"([^"]+)"`)
)

// hasRolloutTemplate reports whether a template of the chart or of a subchart has a Rollout.
func hasRolloutTemplate(c *chart.Chart) bool {
	return slices.ContainsFunc(allTemplates(c), func(f *common.File) bool { return rolloutKind.Match(f.Data) })
}

func allTemplates(of *chart.Chart) []*common.File {
	var out []*common.File
	eachChart(of, func(c *chart.Chart) { out = append(out, c.Templates...) })
	return out
}

// reportDisabledRollouts notes each chart that has a template for a Rollout, and whose releases have none.
func (p *planner) reportDisabledRollouts() {
	byDir := func(a, b *loadedChart) int { return cmp.Compare(a.dir, b.dir) }
	for _, l := range slices.SortedFunc(maps.Values(p.charts.all), byDir) {
		if !l.rendered.Load() || l.hasRollout.Load() {
			continue
		}
		// Helm has parsed these templates within the sandbox's limits.
		if s, ok := findRolloutSwitch(allTemplates(l.chart)); ok {
			location := fmt.Sprintf("%s:%d", p.charts.files[s.file].name, s.line)
			p.report(causeDisabledRollout.at(location, l.title(), s.describe()))
		}
	}
}

// rolloutSwitch is the place where a template creates a Rollout.
type rolloutSwitch struct {
	file *common.File
	line int
	// conditions are the actions that decide whether it does, and values are the paths of the values in them.
	conditions, values []string
}

func (s rolloutSwitch) describe() string {
	text := "the template creates a Rollout only with other values"
	if len(s.values) > 0 {
		text = "the template creates a Rollout depending on " + strings.Join(s.values[:min(len(s.values), 4)], ", ")
	}
	if n := len(s.conditions); n > 0 {
		text += fmt.Sprintf(" (%.120s)", s.conditions[n-1])
	}
	return text
}

// findRolloutSwitch returns the first place that can create a Rollout. It ignores named templates
// that nothing includes, as in a library of which the chart uses only a part.
func findRolloutSwitch(templates []*common.File) (rolloutSwitch, bool) {
	if !slices.ContainsFunc(templates, func(f *common.File) bool { return bytes.Contains(f.Data, []byte("Rollout")) }) {
		return rolloutSwitch{}, false
	}
	index := templateIndex{templates}
	for _, f := range templates {
		for _, at := range slices.Concat(rolloutKind.FindAllIndex(f.Data, 4), computedKind.FindAllSubmatchIndex(f.Data, 4)) {
			conditions, used := index.conditionsAt(f, at[0], 0)
			if len(at) > 2 {
				action := string(f.Data[at[2]:at[3]])
				conditions = []string{"kind: " + action}
				if !strings.Contains(index.expand(f, action), "Rollout") {
					continue
				}
			}
			if !used {
				continue
			}
			if switches := slices.DeleteFunc(slices.Clone(conditions), isLoop); len(switches) > 0 {
				conditions = switches
			}
			s := rolloutSwitch{file: f, line: 1 + bytes.Count(f.Data[:at[0]], []byte("\n")), conditions: conditions}
			for _, c := range slices.Backward(conditions) {
				for _, m := range valueReference.FindAllStringSubmatch(index.expand(f, c), -1) {
					if name := strings.ReplaceAll(m[1], ")", "")[1:]; !slices.Contains(s.values, name) {
						s.values = append(s.values, name)
					}
				}
			}
			return s, true
		}
	}
	return rolloutSwitch{}, false
}

func isLoop(condition string) bool { return strings.HasPrefix(condition, "range ") }

// templateIndex answers questions about the templates of a chart.
type templateIndex struct{ files []*common.File }

// maxIncludeDepth limits how far includes are followed.
const maxIncludeDepth = 5

// conditionsAt returns the conditions around a byte offset of a file, outermost first, including
// those around the first include of its named template. used is false if nothing includes it.
func (x templateIndex) conditionsAt(f *common.File, offset, depth int) (conditions []string, used bool) {
	// Each tree starts before its nodes, so the node at the offset is the last one that starts before it.
	name, start := "", -1
	for treeName, tree := range parseTemplates(f.Data) {
		if around, at := enclosingConditions(tree.Root, offset); at > start {
			name, start, conditions = treeName, at, around
		}
	}
	if name == rootTemplate || name == "" || depth == maxIncludeDepth {
		return conditions, name != ""
	}
	call := regexp.MustCompile(`(include|template) +"` + regexp.QuoteMeta(strings.ToValidUTF8(name, "")) + `"`)
	for _, caller := range x.files {
		if at := call.FindIndex(caller.Data); at != nil {
			outer, used := x.conditionsAt(caller, at[1], depth+1)
			return append(outer, conditions...), used
		}
	}
	return nil, false
}

// enclosingConditions finds the last node that starts at or before offset. It returns the
// conditions around it and its position, or -1.
func enclosingConditions(list *parse.ListNode, offset int) (conditions []string, position int) {
	position = -1
	if list == nil {
		return nil, position
	}
	var last parse.Node
	for _, node := range list.Nodes {
		if int(node.Position()) <= offset {
			last, position = node, int(node.Position())
		}
	}
	var branch parse.BranchNode
	keyword := "if"
	switch n := last.(type) {
	case *parse.IfNode:
		branch = n.BranchNode
	case *parse.WithNode:
		branch, keyword = n.BranchNode, "with"
	case *parse.RangeNode:
		branch, keyword = n.BranchNode, "range"
	default:
		return nil, position
	}
	if inner, at := enclosingConditions(branch.ElseList, offset); at >= 0 {
		return append([]string{"unless " + branch.Pipe.String()}, inner...), at
	}
	inner, at := enclosingConditions(branch.List, offset)
	if keyword == "with" && !strings.Contains(branch.Pipe.String(), ".") { // only sets the context
		return inner, max(at, position)
	}
	return append([]string{keyword + " " + branch.Pipe.String()}, inner...), max(at, position)
}

// expand returns an action of a file together with the definitions of the variables and named
// templates that it uses.
func (x templateIndex) expand(f *common.File, action string) string {
	for _, m := range variableOrInclude.FindAllStringSubmatch(action, 8) {
		if m[1] != "" {
			action += "\n" + string(regexp.MustCompile(`\{\{-? *`+regexp.QuoteMeta(m[1])+` *:=.*`).Find(f.Data))
			continue
		}
		for _, other := range x.files {
			if !bytes.Contains(other.Data, []byte(`define "`+m[2]+`"`)) {
				continue
			}
			if tree := parseTemplates(other.Data)[m[2]]; tree != nil {
				action += "\n" + tree.Root.String()
			}
			break
		}
	}
	return action
}
