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
}

// repositoryOf returns the repository that contains a file. Without Git, Options.BaseDir is its
// root.
func (c *chartCache) repositoryOf(file string) repository {
	top, ok := c.repo.GitRoot(path.Dir(file))
	if !ok {
		return repository{root: "."}
	}
	return repository{c.repo.Rel(top), remotes(filepath.Join(top, ".git"))}
}

// remotes returns the repository names of a clone's remotes. It does not keep the URLs, which may
// contain passwords.
func remotes(git string) []string {
	if text, err := os.ReadFile(git); err == nil { // in a linked worktree, .git is a file
		git = strings.TrimSpace(strings.TrimPrefix(string(text), "gitdir:"))
		if common, err := os.ReadFile(filepath.Join(git, "commondir")); err == nil {
			git = filepath.Join(git, strings.TrimSpace(string(common)))
		}
	}
	config, _ := os.ReadFile(filepath.Join(git, "config")) // an unpacked archive may have none
	var out []string
	within := false
	for lines := bufio.NewScanner(bytes.NewReader(config)); lines.Scan(); {
		line := strings.TrimSpace(lines.Text())
		if strings.HasPrefix(line, "[") {
			within = strings.HasPrefix(line, "[remote ")
		}
		if name, address, ok := strings.Cut(line, "="); ok && within && strings.TrimSpace(name) == "url" {
			out = append(out, repoName(strings.TrimSpace(address)))
		}
	}
	return out
}

// repoName returns the last path element of a repository URL, which forks and mirrors share.
func repoName(address string) string {
	address = strings.TrimSuffix(strings.TrimRight(address, "/"), ".git")
	return strings.ToLower(address[strings.LastIndexAny(address, "/:")+1:])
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
