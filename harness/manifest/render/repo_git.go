package render

import (
	"bufio"
	"bytes"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// repository is the Git repository that contains a file.
type repository struct {
	// root is its top directory, relative to Options.BaseDir.
	root string
	// names are the last path elements of its remotes' URLs. It is empty if they are unknown.
	names []string
	// branches are the branch that is checked out and the default branch, as far as they are known.
	branches []string
	// owners are the users or organizations in the URLs of the remotes.
	owners []string
	// mapped is set for a directory from Options.RepoMap.
	mapped bool
}

// repositoryOf returns the repository that contains a file. Without Git, its root is a directory
// that the user named, or else Options.BaseDir.
func (c *chartCache) repositoryOf(file string) repository {
	top, ok := c.repo.GitRoot(path.Dir(file))
	if !ok {
		return repository{root: c.rootWithoutGit(file)}
	}
	own, common := gitDirs(top)
	names, owners := remotes(common)
	return repository{root: c.repo.Rel(top), names: names, owners: owners, branches: []string{
		refTarget(filepath.Join(own, "HEAD"), "refs/heads/"),
		refTarget(filepath.Join(common, "refs/remotes/origin/HEAD"), "refs/remotes/origin/"),
	}}
}

// gitDirs returns Git's directory for a working tree, and the one that all worktrees share.
func gitDirs(top string) (own, common string) {
	own = filepath.Join(top, ".git")
	if text, err := os.ReadFile(own); err == nil { // in a linked worktree or a submodule, .git is a file
		own = strings.TrimSpace(strings.TrimPrefix(string(text), "gitdir:"))
		if !filepath.IsAbs(own) {
			own = filepath.Join(top, own)
		}
		if text, err := os.ReadFile(filepath.Join(own, "commondir")); err == nil {
			return own, filepath.Join(own, strings.TrimSpace(string(text)))
		}
	}
	return own, own
}

// refTarget returns the branch that a symbolic reference names, or the commit of a detached one.
func refTarget(file, prefix string) string {
	text, _ := os.ReadFile(file) // the branch is then unknown
	return strings.TrimPrefix(strings.TrimSpace(string(text)), "ref: "+prefix)
}

// isAt reports whether the working tree stands for a revision. A pull request is checked on another
// branch than the one that it changes, so the usual names of default branches count too.
func (r repository) isAt(revision string) bool {
	revision = strings.TrimPrefix(revision, "refs/heads/")
	return r.mapped || slices.Contains([]string{"", "HEAD", "main", "master"}, revision) || slices.Contains(r.branches, revision)
}

// remotes returns the repository names and the owners of a clone's remotes. It does not keep the URLs, which may
// contain passwords.
func remotes(git string) (names, owners []string) {
	config, _ := os.ReadFile(filepath.Join(git, "config")) // an unpacked archive may have none
	within := false
	for lines := bufio.NewScanner(bytes.NewReader(config)); lines.Scan(); {
		line := strings.TrimSpace(lines.Text())
		if strings.HasPrefix(line, "[") {
			within = strings.HasPrefix(line, "[remote ")
		}
		if name, address, ok := strings.Cut(line, "="); ok && within && strings.TrimSpace(name) == "url" {
			address = strings.TrimRight(strings.TrimSpace(address), "/")
			names = append(names, repoName(address))
			if strings.Contains(address, ":") && !strings.HasPrefix(address, "file:") { // a local path has no owner
				owners = append(owners, repoName(path.Dir(address)))
			}
		}
	}
	return names, owners
}

// matchesURL reports whether a URL may refer to this repository. Without known remotes, every URL
// may.
func (r repository) matchesURL(address string) bool {
	return len(r.names) == 0 || slices.Contains(r.names, repoName(address))
}

// contains reports whether a path relative to Options.BaseDir is inside the repository.
func (r repository) contains(name string) bool {
	below, within := strings.CutPrefix(name, r.root+"/")
	return (within || name == r.root || r.root == ".") && below != ".." && !strings.HasPrefix(below, "../")
}
