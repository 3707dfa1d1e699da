package appset

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"strings"

	"sigs.k8s.io/yaml"
)

type gitGenerator struct {
	gitQuery
	PathParamPrefix string            `json:"pathParamPrefix"`
	Values          map[string]string `json:"values"`
}

// gitQuery selects directories or files of a repository.
type gitQuery struct {
	RepoURL     string        `json:"repoURL"`
	Directories []pathPattern `json:"directories"`
	Files       []pathPattern `json:"files"`
}

type pathPattern struct {
	Path    string `json:"path"`
	Exclude bool   `json:"exclude"`
}

func (q gitQuery) key() string {
	text, _ := json.Marshal(q) // strings and booleans
	return string(text)
}

// gitResult has the paths that match a query, in order, and for files their contents.
type gitResult struct {
	Paths    []string
	Contents [][]byte
	Failure  *Failure
}

func (x *expansion) generateGit(g *gitGenerator, outer parameters) ([]parameterSet, error) {
	key := g.key()
	result, known := x.Git[key]
	if !known {
		if !x.queried[key] {
			x.queried[key], x.Queries = true, append(x.Queries, g.gitQuery)
		}
		return nil, nil
	} else if result.Failure != nil {
		return nil, result.Failure
	}
	var out []parameterSet
	for i, name := range result.Paths {
		dir, file, contents := name, "", []parameters{nil}
		if len(g.Directories) == 0 {
			dir, file = path.Dir(name), path.Base(name)
			var err error
			if contents, err = parseParameterFile(result.Contents[i]); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		}
		for _, content := range contents {
			values := parameters{}
			maps.Copy(values, x.shape(content))
			maps.Copy(values, x.pathParameters(g.PathParamPrefix, dir, file))
			if err := x.addValues(values, g.Values, outer); err != nil {
				return nil, err
			}
			out = append(out, parameterSet{values: values})
		}
	}
	return out, nil
}

// parseParameterFile reads an object, or a list of objects.
func parseParameterFile(text []byte) (list []parameters, err error) {
	var one parameters
	if err = yaml.Unmarshal(text, &one); err == nil {
		return []parameters{one}, nil
	} else if yaml.Unmarshal(text, &list) == nil {
		return list, nil
	}
	return nil, err
}

// pathParameters describes a directory, or a file in it.
func (x *expansion) pathParameters(prefix, dir, file string) parameters {
	fields := parameters{"basename": path.Base(dir), "basenameNormalized": normalizeName(path.Base(dir))}
	if file != "" {
		fields["filename"], fields["filenameNormalized"] = file, normalizeName(file)
	}
	out := parameters{"path": fields}
	if x.GoTemplate {
		fields["path"], fields["segments"] = dir, strings.Split(dir, "/")
	} else {
		out = flatten(out)
		out["path"] = dir
		for i, segment := range strings.Split(dir, "/") {
			out[fmt.Sprintf("path[%d]", i)] = segment
		}
	}
	if prefix != "" {
		return x.shape(parameters{prefix: out})
	}
	return out
}
