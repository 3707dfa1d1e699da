package render

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// findRootsWithoutGit stores which of the directories that the user named are the top of a repository,
// in case Git does not tell: those outside the base directory, and those in which the path of an
// Application or a Flux Kustomization leads somewhere although it does not in the base directory.
func (c *chartCache) findRootsWithoutGit(paths []string, objects []manifest.Object) {
	isDir := func(name string) bool {
		info, err := c.repo.Stat(name)
		return err == nil && info.IsDir()
	}
	var unresolved []string
	for _, o := range objects {
		if !slices.Contains([]string{"Application", "ApplicationSet", "Kustomization"}, o.GetKind()) {
			continue
		}
		for node := range tree.All(o.Object["spec"]) {
			fields, _ := node.(map[string]any)
			first, _, _ := strings.Cut(path.Clean(tree.StringAt(fields, "path")), "/")
			if filepath.IsLocal(first) && !slices.Contains(unresolved, first) && !isDir(first) {
				unresolved = append(unresolved, first)
			}
		}
	}
	for _, name := range paths {
		dir := c.repo.Rel(name)
		resolves := func(first string) bool { return isDir(path.Join(dir, first)) }
		if isDir(dir) && (!filepath.IsLocal(dir) || slices.ContainsFunc(unresolved, resolves)) {
			c.rootsWithoutGit = append(c.rootsWithoutGit, dir)
		}
	}
}

// rootWithoutGit returns the top directory for a file that is in no Git working tree.
func (c *chartCache) rootWithoutGit(file string) string {
	for _, root := range c.rootsWithoutGit {
		if below, err := filepath.Rel(c.repo.AbsPath(root), c.repo.AbsPath(file)); err == nil && filepath.IsLocal(below) {
			return root
		}
	}
	return "."
}
