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

// repository is the one that a file belongs to.
type repository struct {
	// root is its top directory, as files are named.
	root string
	// names are the last parts of its remotes' addresses, none if they are not known.
	names []string
}

// repositoryOf finds the directory with .git above a file, or else takes that in which paths start.
func (c *charts) repositoryOf(file string) repository {
	top, ok := c.repo.GitTop(path.Dir(file))
	if !ok {
		return repository{root: "."}
	}
	return repository{c.repo.Rel(top), remotes(filepath.Join(top, ".git"))}
}

// remotes are the names of the repositories from which one was cloned. Addresses are not kept:
// they may hold passwords.
func remotes(git string) []string {
	if text, err := os.ReadFile(git); err == nil { // of a worktree
		git = strings.TrimSpace(strings.TrimPrefix(string(text), "gitdir:"))
		if common, err := os.ReadFile(filepath.Join(git, "commondir")); err == nil {
			git = filepath.Join(git, strings.TrimSpace(string(common)))
		}
	}
	config, _ := os.ReadFile(filepath.Join(git, "config")) // one that was unpacked may have none
	var out []string
	within := false
	for lines := bufio.NewScanner(bytes.NewReader(config)); lines.Scan(); {
		line := strings.TrimSpace(lines.Text())
		if strings.HasPrefix(line, "[") {
			within = strings.HasPrefix(line, "[remote ")
		}
		if name, address, ok := strings.Cut(line, "="); ok && within && strings.TrimSpace(name) == "url" {
			out = append(out, called(strings.TrimSpace(address)))
		}
	}
	return out
}

// called is the last part of a repository's address: forks and mirrors keep it.
func called(address string) string {
	address = strings.TrimSuffix(strings.TrimRight(address, "/"), ".git")
	return strings.ToLower(address[strings.LastIndexAny(address, "/:")+1:])
}

// is says whether an address is that of the repository, as far as anybody can tell.
func (r repository) is(address string) bool {
	return len(r.names) == 0 || slices.Contains(r.names, called(address))
}

// has says whether a path, as files are named, is within the repository.
func (r repository) has(name string) bool {
	below, within := strings.CutPrefix(name, r.root+"/")
	return (within || name == r.root || r.root == ".") && below != ".." && !strings.HasPrefix(below, "../")
}
