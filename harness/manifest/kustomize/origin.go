package kustomize

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/kyaml/kio"
	"sigs.k8s.io/kustomize/kyaml/yaml"
)

// fileAnnotation holds the file that defines an object during a build. Kustomize's originAnnotations
// option would do the same, but makes builds four times slower, and a patch can overwrite its
// annotation. Kustomize protects the annotations of this domain.
const fileAnnotation = konfig.ConfigAnnoDomain + "/reckon-file"

// maxCachedBytes limits the size of an annotator's cache.
const maxCachedBytes = 64 << 20

// annotator adds fileAnnotation to manifests. It caches them, because overlays share their bases.
type annotator struct {
	cache map[string]annotatedFile // by name
	size  int
}

type annotatedFile struct{ before, after []byte }

// documentSeparator matches the line between two YAML documents.
var documentSeparator = regexp.MustCompile(`(?m)^---[ \t]*(#.*)?\r?\n`)

// annotated returns a manifest with its objects annotated.
func (a *annotator) annotated(name string, text []byte, isChartOutput bool) []byte {
	if cached := a.cache[name]; bytes.Equal(cached.before, text) {
		return cached.after
	}
	documents := documentSeparator.Split(string(text), -1)
	for i, document := range documents {
		documents[i] = annotate(document, name, isChartOutput)
	}
	out := []byte(strings.Join(documents, "---\n"))
	a.size += len(text) + len(out)
	if a.cache == nil || a.size > maxCachedBytes {
		a.cache, a.size = map[string]annotatedFile{}, len(text)+len(out)
	}
	a.cache[name] = annotatedFile{text, out}
	return out
}

// annotate annotates the objects of a document. It returns an invalid document unchanged, so that
// Kustomize reports the error.
func annotate(document, file string, isChartOutput bool) string {
	nodes, err := kio.FromBytes([]byte(document))
	if err != nil || len(nodes) == 0 {
		return document
	}
	for _, node := range nodes {
		if node.GetKind() == "" {
			return document
		}
		annotations := node.GetAnnotations()
		annotations[fileAnnotation] = file
		if isChartOutput {
			annotations[konfig.HelmGeneratedAnnotation] = "true"
		}
		if node.SetAnnotations(annotations) != nil {
			return document
		}
	}
	if len(nodes) == 1 && changesWhenWritten(nodes[0].YNode()) {
		if out, ok := withMetadataOf(nodes[0], document); ok {
			return out
		}
	}
	out, err := kio.StringAll(nodes)
	if err != nil {
		return document
	}
	return out
}

// withMetadataOf returns a document in which only the lines of the metadata are written anew. It
// fails if they cannot be separated from the rest.
func withMetadataOf(node *yaml.RNode, document string) (out string, ok bool) {
	lines, fields := strings.SplitAfter(document, "\n"), node.Content()
	for i := 0; i+1 < len(fields); i += 2 {
		from, to := fields[i].Line-1, len(lines)
		if i+2 < len(fields) {
			to = fields[i+2].Line - 1
		}
		if from < 0 || from >= to || to > len(lines) || !strings.HasPrefix(lines[from], "metadata:") {
			continue
		}
		metadata, err := yaml.String(&yaml.Node{Kind: yaml.MappingNode, Content: fields[i : i+2]})
		hasAnchor := strings.Contains(strings.Join(lines[from:to], ""), "&")
		return strings.Join(slices.Concat(lines[:from], []string{metadata}, lines[to:]), ""), err == nil && !hasAnchor
	}
	return "", false
}

// changesWhenWritten reports whether a node has a folded scalar with an indented line, before which
// the YAML encoder adds an empty line.
func changesWhenWritten(node *yaml.Node) bool {
	return node.Style&yaml.FoldedStyle != 0 && strings.Contains(node.Value, "\n ") || slices.ContainsFunc(node.Content, changesWhenWritten)
}
