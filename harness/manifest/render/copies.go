package render

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
)

var (
	leadingComments = regexp.MustCompile(`^\x{feff}?(\s*(#.*|---))*`)
	generatedNote   = regexp.MustCompile(`(?is)generated.*do not (edit|modify)|do not (edit|modify).*generated`)
	// helmOutput matches the comment that "helm template" writes above each object.
	helmOutput = regexp.MustCompile(`(?m)^# Source: \S+/templates/\S+\s*$`)
	// downloadNote matches a comment that names the address of a manifest, or the address that a file comes from.
	downloadNote = regexp.MustCompile(`(?i)https?://\S+(\.ya?ml\b|/releases/download/)|` +
		`\b(source|upstream|(copied|downloaded|vendored|taken) from)\W+https?://`)
	// installerPart matches what the installation manifest of a controller has beside its workloads.
	installerPart = regexp.MustCompile(`(?m)^kind: *(CustomResourceDefinition|APIService|\w+WebhookConfiguration)\s*$`)
	// releaseLabel matches the label that a chart gives to its objects, with a literal name and version.
	releaseLabel = regexp.MustCompile(`(?m)^\s+helm\.sh/chart: *["']?[\w.-]+-v?\d+\.\d+`)
	// addOnImage matches an image of Kubernetes' own add-ons.
	addOnImage = regexp.MustCompile(`(?m)^[\s-]+image: *["']?(\w+\.k8s|k8s\.\w+)\.io/`)
	rbacPart   = regexp.MustCompile(`(?m)^kind: *ClusterRole(Binding)?\s*$`)
)

var copyDirs = []string{"vendor", "vendored", "third_party", "third-party", "upstream"}

// IsForeign reports whether an object comes from a packaged chart, or from a file that has a ForeignOrigin. It may be
// called concurrently.
func (s *Result) IsForeign(o manifest.Object) bool {
	if known, ok := s.foreignFiles.Load(o.File); ok {
		return known.(bool)
	}
	isForeign := strings.Contains(o.File, ".tgz") || ForeignOrigin(o.File, []byte(s.FileContent(o.File))) != ""
	s.foreignFiles.Store(o.File, isForeign)
	return isForeign
}

// publicImage matches an image on a registry that publishes the images of many projects, or of a vendor. Without a
// publisher, it needs a tag, because a bare name is usually a placeholder.
var publicImage = regexp.MustCompile(`^(((ghcr|quay|lscr|\w+\.k8s)\.io|docker\.[\w.]+)/)?([\w-]+/|[\w-]+:[\w.-]+(@|$))`)

// IsForeignImage reports whether an image is public, and its name does not mention the owner of an object's repository.
// It is false if the repository has no remote.
func (s *Result) IsForeignImage(o manifest.Object, image string) bool {
	const minWordLength = 4
	if !publicImage.MatchString(image) {
		return false
	}
	owners := s.charts.repositoryOf(o.File).owners
	isMentioned := func(owner string) bool {
		isInImage := func(word string) bool { return len(word) >= minWordLength && strings.Contains(image, word) }
		return strings.Contains(image, owner+"/") || slices.ContainsFunc(strings.Split(owner, "-"), isInImage)
	}
	return len(owners) > 0 && !slices.ContainsFunc(owners, isMentioned)
}

// ForeignOrigin tells why the next update of a file would overwrite an edit, or returns "".
func ForeignOrigin(file string, text []byte) string {
	header := leadingComments.Find(text)
	isTemplate := strings.Contains(filepath.ToSlash("/"+file), "/templates/")
	isCopyDir := func(name string) bool { return slices.Contains(copyDirs, name) }
	switch {
	case generatedNote.Match(header):
		return file + " is generated; change its source"
	case !isTemplate && (helmOutput.Match(text) || releaseLabel.Match(text)):
		return file + " is the output of a Helm chart; change the chart or its values"
	case slices.ContainsFunc(strings.Split(filepath.ToSlash(file), "/"), isCopyDir), downloadNote.Match(header),
		installerPart.Match(text), addOnImage.Match(text) && rbacPart.Match(text):
		return file + " is a copy of another project's file; patch it in an overlay"
	}
	return ""
}
