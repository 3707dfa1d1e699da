package appset

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/tree"
)

// parameters are the values for one Application. They are nested for Go templates, and otherwise
// flat, with dots in their keys.
type parameters = map[string]any

// parameterSet is one result of a generator.
type parameterSet struct {
	values         parameters
	assumesCluster bool // see Application.AssumesCluster
}

// explain attributes a template's error to the unknown cluster, if the set assumes one.
func (s parameterSet) explain(err error) error {
	if s.assumesCluster {
		return &Failure{Reason: NeedsClusters, Detail: "for an assumed cluster: " + err.Error()}
	}
	return err
}

// generator is one entry of spec.generators, or of a matrix or merge generator.
type generator struct {
	List     *listGenerator    `json:"list"`
	Git      *gitGenerator     `json:"git"`
	Clusters *clusterGenerator `json:"clusters"`
	Matrix   *combination      `json:"matrix"`
	Merge    *combination      `json:"merge"`
	Selector selector          `json:"selector"`
}

type listGenerator struct {
	Elements     []parameters `json:"elements"`
	ElementsYAML string       `json:"elementsYaml"`
}

// combination is a matrix or merge generator.
type combination struct {
	Generators []map[string]any `json:"generators"`
	MergeKeys  []string         `json:"mergeKeys"`
}

var onlineGenerators = []string{"scmProvider", "pullRequest", "clusterDecisionResource", "plugin"}

// maxNesting is how many matrix and merge generators Argo CD allows around a generator.
const maxNesting = 2

var errTooManySets = fmt.Errorf("a generator gives more than the limit of %d parameter sets", maxParameterSets)

// generate runs a generator. outer has the parameters of the first generator of an enclosing matrix.
// It may return sets together with the error that explains why others are missing.
func (x *expansion) generate(fields map[string]any, outer parameters, depth int) ([]parameterSet, error) {
	for _, kind := range onlineGenerators {
		if fields[kind] != nil {
			return nil, &Failure{Reason: NeedsNetwork, Detail: "it uses the " + kind + " generator"}
		}
	}
	g, err := x.decodeGenerator(fields, outer)
	if err != nil {
		return nil, err
	}
	var sets []parameterSet
	switch {
	case g.List != nil:
		sets, err = x.generateList(g.List)
	case g.Git != nil:
		sets, err = x.generateGit(g.Git, outer)
	case g.Clusters != nil:
		sets, err = x.generateClusters(g.Clusters, outer)
	case g.Matrix == nil && g.Merge == nil:
		err = fmt.Errorf("unknown generator %q, expected one such as list, git, clusters, matrix or merge",
			strings.Join(slices.Sorted(maps.Keys(fields)), ", "))
	case depth == maxNesting:
		err = errors.New("matrix and merge generators can be nested only once")
	case g.Matrix != nil:
		sets, err = x.generateMatrix(g.Matrix, outer, depth+1)
	default:
		sets, err = x.generateMerge(g.Merge, outer, depth+1)
	}
	if len(sets) > maxParameterSets {
		return nil, errTooManySets
	}
	if invalid := g.Selector.validate(); invalid != nil {
		return nil, invalid
	}
	assumed := slices.ContainsFunc(sets, func(s parameterSet) bool { return s.assumesCluster })
	sets = slices.DeleteFunc(sets, func(s parameterSet) bool { return !g.Selector.matches(flatten(s.values)) })
	if err == nil && assumed && len(sets) == 0 {
		err = errNoCluster
	}
	return sets, err
}

// decodeGenerator fills in the outer parameters. It leaves the fields that are rendered later, with
// more parameters.
func (x *expansion) decodeGenerator(fields map[string]any, outer parameters) (g generator, err error) {
	if len(outer) > 0 {
		fields = maps.Clone(fields)
		for _, kind := range slices.Sorted(maps.Keys(fields)) {
			body := maps.Clone(tree.MapAt(fields, kind))
			for _, key := range slices.Sorted(maps.Keys(body)) {
				if key == "values" || key == "generators" || key == "template" {
					continue
				}
				if body[key], err = x.renderValue(body[key], outer); err != nil {
					return g, err
				}
			}
			fields[kind] = body
		}
	}
	text, err := json.Marshal(fields)
	if err == nil {
		err = strictyaml.ExplainTypeError(json.Unmarshal(text, &g))
	}
	return g, err
}

// templateOf returns the template with which a generator overrides that of the ApplicationSet.
func templateOf(generator map[string]any) map[string]any {
	for _, kind := range slices.Sorted(maps.Keys(generator)) {
		if template, ok := tree.Field(generator, kind, "template").(map[string]any); ok {
			return template
		}
	}
	return nil
}

func (x *expansion) generateList(g *listGenerator) ([]parameterSet, error) {
	var out []parameterSet
	for _, element := range g.Elements {
		if !x.GoTemplate {
			for _, key := range slices.Sorted(maps.Keys(element)) {
				if _, isText := element[key].(string); !isText && key != "values" {
					return nil, fmt.Errorf("%s of a list element must be a string unless goTemplate is set", key)
				}
			}
			element = flatten(element)
		}
		out = append(out, parameterSet{values: element})
	}
	var more []parameters
	if err := yaml.Unmarshal([]byte(g.ElementsYAML), &more); err != nil {
		return nil, fmt.Errorf("elementsYaml: %w", err)
	}
	for _, element := range more {
		out = append(out, parameterSet{values: element})
	}
	return out, nil
}

func (x *expansion) generateMatrix(g *combination, outer parameters, depth int) ([]parameterSet, error) {
	if len(g.Generators) != 2 {
		return nil, fmt.Errorf("a matrix generator needs 2 generators, but has %d", len(g.Generators))
	}
	firsts, incomplete := x.generate(g.Generators[0], outer, depth)
	var out []parameterSet
	for _, first := range firsts {
		seconds, err := x.generate(g.Generators[1], tree.Merge(first.values, outer), depth)
		if err != nil {
			incomplete = cmp.Or(incomplete, first.explain(err))
		}
		if len(out)+len(seconds) > maxParameterSets {
			return nil, errTooManySets
		}
		for _, second := range seconds {
			if key := conflictingKey(first.values, second.values); key != "" && !x.GoTemplate {
				return nil, fmt.Errorf("the generators of a matrix give different values for %s", key)
			}
			out = append(out, parameterSet{tree.Merge(second.values, first.values), first.assumesCluster || second.assumesCluster})
		}
	}
	return out, incomplete
}

// conflictingKey returns a key that has different values in a and b, or "".
func conflictingKey(a, b parameters) string {
	for _, key := range slices.Sorted(maps.Keys(a)) {
		if other, ok := b[key]; ok && fmt.Sprint(other) != fmt.Sprint(a[key]) {
			return key
		}
	}
	return ""
}

// generateMerge returns nothing if any of its generators fails, because a missing override would
// give an Application that is not deployed.
func (x *expansion) generateMerge(g *combination, outer parameters, depth int) ([]parameterSet, error) {
	if len(g.Generators) < 2 || len(g.MergeKeys) == 0 {
		return nil, errors.New("a merge generator needs mergeKeys and at least 2 generators")
	}
	var out []parameterSet
	var failed error
	position := map[string]int{}
	for i, fields := range g.Generators {
		sets, err := x.generate(fields, outer, depth)
		failed = cmp.Or(failed, err) // continue, to collect all Git queries in one round
		seen := map[string]bool{}
		for _, set := range sets {
			key := mergeKey(set.values, g.MergeKeys)
			if seen[key] {
				return nil, fmt.Errorf("two parameter sets have the same merge keys %s%s", key, x.nestedKeyHint(set.values, g.MergeKeys))
			}
			seen[key] = true
			if i == 0 {
				position[key], out = len(out), append(out, set)
			} else if at, ok := position[key]; ok {
				out[at].values = tree.Merge(out[at].values, set.values)
			}
		}
	}
	if failed != nil {
		return nil, failed
	}
	return out, nil
}

// mergeKey identifies a parameter set. Like Argo CD, it does not look into nested parameters.
func mergeKey(values parameters, keys []string) string {
	picked := parameters{}
	for _, key := range keys {
		picked[key] = values[key]
	}
	text, _ := json.Marshal(picked) // parameters come from JSON
	return string(text)
}

// nestedKeyHint explains why a merge key has no value, if it is the path of a nested parameter.
func (x *expansion) nestedKeyHint(values parameters, keys []string) string {
	for _, key := range keys {
		if x.GoTemplate && values[key] == nil && flatten(values)[key] != nil {
			return fmt.Sprintf("; with goTemplate, Argo CD cannot merge on a nested key such as %s", key)
		}
	}
	return ""
}

// addValues renders the values field of a generator and adds it to the generator's parameters.
func (x *expansion) addValues(to parameters, values map[string]string, outer parameters) error {
	if len(values) == 0 {
		return nil
	}
	known, rendered := tree.Merge(outer, to), parameters{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		text, err := x.renderText(values[key], known)
		if err != nil {
			return err
		}
		rendered[key] = text
	}
	maps.Copy(to, x.shape(parameters{"values": rendered}))
	return nil
}

// shape returns nested parameters in the form that the template syntax needs.
func (x *expansion) shape(nested parameters) parameters {
	if x.GoTemplate {
		return nested
	}
	return flatten(nested)
}

// flatten turns nested parameters into strings with keys such as "cluster.zones.0".
func flatten(nested parameters) parameters {
	out := parameters{}
	var add func(key string, value any)
	add = func(key string, value any) {
		switch value := value.(type) {
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(value)) {
				add(key+"."+name, value[name])
			}
		case map[string]string:
			for name, item := range value {
				add(key+"."+name, item)
			}
		case []any:
			for i, item := range value {
				add(fmt.Sprintf("%s.%d", key, i), item)
			}
		default:
			out[key] = fmt.Sprint(value)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(nested)) { // a key with a dot may repeat a nested one
		add(key, nested[key])
	}
	return out
}
