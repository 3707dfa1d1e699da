package manifest

import (
	"path"
	"regexp"
)

// Tool is a program that generates manifests, and that Reckon does not run.
type Tool string

// The tools whose input files are recognized.
const (
	Helmfile Tool = "helmfile"
	Jsonnet  Tool = "jsonnet"
	CDK8s    Tool = "cdk8s"
)

var helmfileName = regexp.MustCompile(`(^|/)([^/]*helmfile[^/]*|helmfile\.d/[^/]+)\.ya?ml(\.gotmpl)?$`)

// toolOf returns the tool that a file may be the input of, judging by its name, or "".
func toolOf(file string) Tool {
	switch ext := path.Ext(file); {
	case ext == ".jsonnet" || ext == ".libsonnet":
		return Jsonnet
	case path.Base(file) == "cdk8s.yaml":
		return CDK8s
	case (ext == ".yaml" || ext == ".yml" || ext == ".gotmpl") && helmfileName.MatchString(file):
		return Helmfile
	}
	return ""
}
