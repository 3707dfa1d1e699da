package render

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/strvals"

	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// valuesOf adds to a rendering what an Application says of values, in the order in which each
// takes the place of those before it
// (https://argo-cd.readthedocs.io/en/stable/user-guide/helm/#helm-value-precedence).
func (p *planner) valuesOf(d deployment, r *rendering) (field []string, err error) {
	for i, entry := range d.Helm.ValueFiles {
		field := []string{"valueFiles", fmt.Sprint(i)}
		files, err := p.valueFiles(d, entry)
		if err != nil {
			return field, err
		}
		for _, file := range files {
			v, err := p.values(file)
			if err != nil {
				return field, err
			}
			r.values = append(r.values, v)
		}
	}
	switch {
	case d.Helm.ValuesObject != nil:
		r.values = append(r.values, &values{from: &file{name: d.File}, content: d.Helm.ValuesObject, find: d.below("valuesObject")})
	case d.Helm.Values != "":
		at := d.Find(slices.Concat(d.at, []string{"helm", "values"})...)
		v, err := readValues(&file{name: d.File}, []byte(d.Helm.Values), at.Line+1)
		if err != nil {
			return []string{"values"}, errors.New(oneLine(err))
		}
		if !at.Block {
			v.find = func(path ...string) yamlpos.Place { return yamlpos.Place{Line: at.Line, Depth: len(path), Final: true} }
		}
		r.values = append(r.values, v)
	}
	for i, one := range d.Helm.Parameters {
		field := []string{"parameters", fmt.Sprint(i)}
		parse := strvals.ParseInto
		if one.ForceString {
			parse = strvals.ParseIntoString
		}
		text := d.env(one.Value)
		if !strings.HasPrefix(text, "{") || !strings.HasSuffix(text, "}") { // a list
			text = comma.ReplaceAllString(text, `$1\,`)
		}
		set := func(into map[string]any) error { return parse(one.Name+"="+text, into) }
		if err := set(map[string]any{}); err != nil {
			return field, fmt.Errorf("parameter %s: %s", one.Name, oneLine(err))
		}
		at := d.Find(slices.Concat(d.at, []string{"helm"}, field)...).Line
		r.values = append(r.values, &values{from: &file{name: d.File}, set: set, find: parameter(one.Name, at)})
	}
	if len(d.Helm.FileParameters) > 0 {
		return []string{"fileParameters"}, errors.New("parameters from files are not known here")
	}
	return nil, nil
}

// comma finds those that are not escaped.
var comma = regexp.MustCompile(`(^|[^\\]),`)

// below finds paths in a part of the Application.
func (d deployment) below(field string) func(path ...string) yamlpos.Place {
	above, find := slices.Concat(d.at, []string{"helm", field}), d.Finder()
	return func(path ...string) yamlpos.Place {
		found := find(slices.Concat(above, path)...)
		found.Depth = max(0, found.Depth-len(above))
		return found
	}
}

// parameter finds the paths that a parameter sets, or of which it sets a part.
func parameter(name string, line int) func(path ...string) yamlpos.Place {
	set := yamlpos.Path(strings.ReplaceAll(name, `\.`, "\x00"))
	for i := range set {
		set[i] = strings.ReplaceAll(set[i], "\x00", ".")
	}
	return func(path ...string) yamlpos.Place {
		n := min(len(set), len(path))
		if !slices.Equal(set[:n], path[:n]) {
			return yamlpos.Place{}
		}
		return yamlpos.Place{Line: line, Depth: len(path), Final: true}
	}
}

// valueFiles are the files that an entry names. With wildcards they are several, in the order in
// which Argo CD takes them, without those that have an entry of their own.
func (p *planner) valueFiles(d deployment, entry string) ([]string, error) {
	name, err := d.valueFile(entry)
	if err != nil {
		return nil, err
	}
	if !strings.ContainsAny(name, "*?") {
		name = p.charts.repo.Rel(name)
		if _, err := p.charts.repo.Stat(name); err != nil && !repofs.IsOutside(err) && d.Helm.IgnoreMissingValueFiles {
			return nil, nil
		}
		return []string{name}, nil
	}
	found, err := compile(name).files(p.charts.repo)
	if repofs.IsOutside(err) || err != nil && !d.Helm.IgnoreMissingValueFiles {
		return nil, fmt.Errorf("values file %s: %w", entry, err)
	}
	named := map[string]bool{}
	for _, other := range d.Helm.ValueFiles {
		file, _ := d.valueFile(other) // its error is said when it is its turn
		named[file] = true
	}
	var out []string
	for _, one := range found {
		if !named[one.files[0]] {
			out = append(out, one.files[0])
		}
	}
	slices.SortFunc(out, nested)
	for i := range out {
		out[i] = p.charts.repo.Rel(out[i])
	}
	return out, nil
}

// valueFile is the path that an entry means: relative to the source's path, to the repository, or
// to that of another source.
func (d deployment) valueFile(entry string) (string, error) {
	name, above := d.env(entry), path.Join(d.root, d.env(d.source.Path))
	if ref, rest, ok := strings.Cut(entry, "/"); ok && strings.HasPrefix(ref, "$") {
		i := slices.IndexFunc(d.Spec.Sources, func(s source) bool { return "$"+s.Ref == ref })
		if i >= 0 && !d.is(d.Spec.Sources[i].RepoURL) {
			return "", elsewhere(fmt.Sprintf("values file %s is in another repository, %s", entry, public(d.Spec.Sources[i].RepoURL)))
		}
		if i >= 0 {
			name = "/" + d.env(rest)
		}
	}
	if strings.Contains(name, "://") {
		return "", elsewhere(fmt.Sprintf("values file %s would have to be fetched", public(name)))
	}
	if strings.HasPrefix(name, "/") {
		above = d.root
	}
	if name = path.Join(above, name); !d.has(name) {
		return "", fmt.Errorf("values file %s is not in the repository", entry)
	}
	return name, nil
}

// nested orders files by name, those of a directory before those below it.
func nested(a, b string) int {
	x, y := strings.Split(a, "/"), strings.Split(b, "/")
	for i := range min(len(x), len(y)) {
		if x[i] != y[i] {
			return cmp.Or(cmp.Compare(min(1, len(x)-1-i), min(1, len(y)-1-i)), cmp.Compare(x[i], y[i]))
		}
	}
	return cmp.Compare(len(x), len(y))
}
