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

// addAppValues adds an Application's values to a rendering, in increasing precedence
// (https://argo-cd.readthedocs.io/en/stable/user-guide/helm/#helm-value-precedence).
func (p *planner) addAppValues(d appSource, r *rendering) (field []string, err error) {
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
		r.values = append(r.values,
			&values{from: &file{name: d.File}, content: d.Helm.ValuesObject, find: d.helmFieldFinder("valuesObject")})
	case d.Helm.Values != "":
		at := d.FieldPosition(slices.Concat(d.at, []string{"helm", "values"})...)
		v, err := readValues(&file{name: d.File}, []byte(d.Helm.Values), at.Line+1)
		if err != nil {
			return []string{"values"}, errors.New(oneLine(err))
		}
		if !at.IsBlockScalar {
			v.find = func(path ...string) yamlpos.Position {
				return yamlpos.Position{Line: at.Line, MatchedDepth: len(path), IsLeaf: true}
			}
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
		if !strings.HasPrefix(text, "{") || !strings.HasSuffix(text, "}") { // {a,b} is a list, whose commas stay
			text = comma.ReplaceAllString(text, `$1\,`)
		}
		set := func(into map[string]any) error { return parse(one.Name+"="+text, into) }
		if err := set(map[string]any{}); err != nil {
			return field, fmt.Errorf("parameter %s: %s", one.Name, oneLine(err))
		}
		at := d.FieldPosition(slices.Concat(d.at, []string{"helm"}, field)...).Line
		r.values = append(r.values, &values{from: &file{name: d.File}, set: set, find: parameterFinder(one.Name, at)})
	}
	if len(d.Helm.FileParameters) > 0 {
		return []string{"fileParameters"}, errors.New("parameters from files are not known here")
	}
	return nil, nil
}

// comma matches a comma that is not escaped.
var comma = regexp.MustCompile(`(^|[^\\]),`)

// helmFieldFinder returns a function that finds positions below a field of the source's helm block.
func (d appSource) helmFieldFinder(field string) func(path ...string) yamlpos.Position {
	above, find := slices.Concat(d.at, []string{"helm", field}), d.FieldPositionFunc()
	return func(path ...string) yamlpos.Position {
		found := find(slices.Concat(above, path)...)
		found.MatchedDepth = max(0, found.MatchedDepth-len(above))
		return found
	}
}

// parameterFinder returns a function that maps every path that a parameter sets, wholly or in part,
// to the parameter's line.
func parameterFinder(name string, line int) func(path ...string) yamlpos.Position {
	set := yamlpos.SplitPath(strings.ReplaceAll(name, `\.`, "\x00"))
	for i := range set {
		set[i] = strings.ReplaceAll(set[i], "\x00", ".")
	}
	return func(path ...string) yamlpos.Position {
		n := min(len(set), len(path))
		if !slices.Equal(set[:n], path[:n]) {
			return yamlpos.Position{}
		}
		return yamlpos.Position{Line: line, MatchedDepth: len(path), IsLeaf: true}
	}
}

// valueFiles returns the files of a valueFiles entry. It expands wildcards in Argo CD's order and
// skips files that have their own entry.
func (p *planner) valueFiles(d appSource, entry string) ([]string, error) {
	name, err := d.valueFile(entry)
	if err != nil {
		return nil, err
	}
	if !strings.ContainsAny(name, "*?") {
		name = p.charts.repo.Rel(name)
		if _, err := p.charts.repo.Stat(name); err != nil && !repofs.IsOutsideAllowedDirs(err) && d.Helm.IgnoreMissingValueFiles {
			return nil, nil
		}
		return []string{name}, nil
	}
	found, err := compile(name).files(p.charts.repo)
	if repofs.IsOutsideAllowedDirs(err) || err != nil && !d.Helm.IgnoreMissingValueFiles {
		return nil, fmt.Errorf("values file %s: %w", entry, err)
	}
	named := map[string]bool{}
	for _, other := range d.Helm.ValueFiles {
		file, _ := d.valueFile(other) // its error is reported when that entry is processed
		named[file] = true
	}
	var out []string
	for _, one := range found {
		if !named[one.files[0]] {
			out = append(out, one.files[0])
		}
	}
	slices.SortFunc(out, compareFilesFirst)
	for i := range out {
		out[i] = p.charts.repo.Rel(out[i])
	}
	return out, nil
}

// valueFile resolves an entry relative to the source's path, the repository's root, or a $ref
// source.
func (d appSource) valueFile(entry string) (string, error) {
	name, above := d.env(entry), path.Join(d.root, d.env(d.source.Path))
	if ref, rest, ok := strings.Cut(entry, "/"); ok && strings.HasPrefix(ref, "$") {
		i := slices.IndexFunc(d.Spec.Sources, func(s source) bool { return "$"+s.Ref == ref })
		if i >= 0 && !d.matchesURL(d.Spec.Sources[i].RepoURL) {
			return "", remoteError(fmt.Sprintf("values file %s is in another repository, %s", entry,
				withoutCredentials(d.Spec.Sources[i].RepoURL)))
		}
		if i >= 0 {
			name = "/" + d.env(rest)
		}
	}
	if strings.Contains(name, "://") {
		return "", remoteError(fmt.Sprintf("values file %s is a URL, and Reckon does not download files", withoutCredentials(name)))
	}
	if strings.HasPrefix(name, "/") {
		above = d.root
	}
	if name = path.Join(above, name); !d.contains(name) {
		return "", fmt.Errorf("values file %s is not in the repository", entry)
	}
	return name, nil
}

// compareFilesFirst orders paths by name, with the files of a directory before its subdirectories.
func compareFilesFirst(a, b string) int {
	x, y := strings.Split(a, "/"), strings.Split(b, "/")
	for i := range min(len(x), len(y)) {
		if x[i] != y[i] {
			return cmp.Or(cmp.Compare(min(1, len(x)-1-i), min(1, len(y)-1-i)), cmp.Compare(x[i], y[i]))
		}
	}
	return cmp.Compare(len(x), len(y))
}
