package render

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/manifest"
)

// Snapshot is a temporary copy of a commit's files. Creating it changes neither the repository nor
// the working tree.
type Snapshot struct {
	// Dir corresponds to the directory that was passed to Checkout. Use it as Options.BaseDir.
	Dir string
	// Commit is the ID of the commit.
	Commit string
	top    string
}

// Remove deletes the files.
func (s *Snapshot) Remove() error { return os.RemoveAll(s.top) }

// discard removes a snapshot, which may be nil.
func (s *Snapshot) discard() {
	if s != nil {
		_ = s.Remove() // what is left is in the temporary directory
	}
}

// Has reports whether the commit has a file or directory at path, which is relative to Dir.
func (s *Snapshot) Has(path string) bool {
	full := filepath.Join(s.Dir, path)
	rel, err := filepath.Rel(s.top, full)
	_, missing := os.Lstat(full)
	return !filepath.IsAbs(path) && err == nil && filepath.IsLocal(rel) && missing == nil
}

// Checkout copies a commit, branch or tag of the repository that contains dir; an empty dir is the
// working directory. It needs git and fetches nothing.
func Checkout(ctx context.Context, dir, commit string) (*Snapshot, error) {
	g := git{ctx, dir}
	where, err := g.locate()
	if err != nil {
		return nil, err
	}
	id, err := g.resolve(commit, where)
	if err != nil {
		return nil, err
	}
	g.dir = where.top
	top, err := os.MkdirTemp("", "reckon-state-")
	if err != nil {
		return nil, err
	}
	s := &Snapshot{Dir: filepath.Join(top, filepath.FromSlash(where.prefix)), Commit: id, top: top}
	if err := errors.Join(g.copyCommit(s.Commit, top),
		os.WriteFile(filepath.Join(top, ".git"), []byte("gitdir: "+where.gitDir+"\n"), 0o600)); err != nil {
		return nil, errors.Join(err, s.Remove())
	}
	return s, nil
}

// clone tells where a directory is in its repository. prefix is its path below top.
type clone struct {
	top, prefix, gitDir string
	isShallow           bool
}

func (g git) locate() (clone, error) {
	out, err := g.run("rev-parse", "--show-toplevel", "--show-prefix", "--absolute-git-dir", "--is-shallow-repository")
	if err != nil && strings.Contains(err.Error(), "not a git repository") {
		return clone{}, errors.New("the working directory is not a git repository; run Reckon inside one, " +
			"or name a directory with the older files")
	} else if err != nil {
		return clone{}, err
	}
	lines := strings.Split(string(out), "\n")
	return clone{top: lines[0], prefix: lines[1], gitDir: lines[2], isShallow: lines[3] == "true"}, nil
}

const fullHistoryRemedy = "clone the full history (fetch-depth: 0 in GitHub Actions, GIT_DEPTH: 0 in GitLab)"

// resolve is like commitID, but explains a missing commit.
func (g git) resolve(name string, where clone) (string, error) {
	if id := g.commitID(name); id != "" {
		return id, nil
	} else if where.isShallow {
		return "", fmt.Errorf("commit %s is not in this repository, which is a shallow clone; fetch it first, or %s",
			name, fullHistoryRemedy)
	}
	return "", fmt.Errorf("commit %s is not in this repository; check the name, or fetch it first", name)
}

// commitID returns the ID of the commit that a revision names, or "" if there is none.
func (g git) commitID(name string) string {
	id, err := g.run("rev-parse", "--verify", "--quiet", "--end-of-options", name+"^{commit}")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}

// copyCommit writes a commit's files into dir, with those of the submodules that are checked out.
func (g git) copyCommit(id, dir string) error {
	list, err := g.run("ls-tree", "-r", "-z", "-l", id)
	if err != nil {
		return err
	}
	files, submodules := parseTree(list)
	for _, module := range submodules {
		sub := git{g.ctx, filepath.Join(g.dir, filepath.FromSlash(module.path))}
		if _, err := os.Stat(filepath.Join(sub.dir, ".git")); err != nil || !filepath.IsLocal(module.path) {
			continue
		}
		// A shallow clone may lack the commit. The submodule's findings then count as new.
		if list, err := sub.run("ls-tree", "-r", "-z", "-l", module.id); err == nil {
			inner, _ := parseTree(list)
			for i := range inner {
				inner[i].path = module.path + "/" + inner[i].path
			}
			if err := sub.write(inner, g.dir, dir); err != nil {
				return err
			}
		}
	}
	return g.write(files, g.dir, dir)
}

// blob is a file or a submodule of a commit.
type blob struct {
	id, path string
	link     bool
	size     int64
}

// isTooLarge reports whether no reader would accept the file.
func (f blob) isTooLarge() bool { return f.size > int64(manifest.MaxFileSize) }

// parseTree parses the output of `git ls-tree -l -z`.
func parseTree(list []byte) (files, submodules []blob) {
	for line := range strings.SplitSeq(string(list), "\x00") {
		about, path, _ := strings.Cut(line, "\t")
		fields := strings.Fields(about) // mode, type, id, size
		if len(fields) != 4 {
			continue
		}
		if size, err := strconv.ParseInt(fields[3], 10, 64); err == nil && fields[1] == "blob" {
			files = append(files, blob{fields[2], path, fields[0] == "120000", size})
		} else if fields[1] == "commit" {
			submodules = append(submodules, blob{id: fields[2], path: path})
		}
	}
	return files, submodules
}

type git struct {
	ctx context.Context
	dir string
}

// command returns a git command that never uses the network or prompts. It finds the repository by
// its directory, even inside a Git hook.
func (g git) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(g.ctx, "git", args...)
	cmd.Dir = g.dir
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "GIT_DIR=") || strings.HasPrefix(v, "GIT_WORK_TREE=") || strings.HasPrefix(v, "GIT_INDEX_FILE=")
	}), "GIT_ALLOW_PROTOCOL=none", "GIT_NO_LAZY_FETCH=1", "GIT_TERMINAL_PROMPT=0", "LC_ALL=C")
	return cmd
}

func (g git) run(args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := g.command(args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	return out, g.failed(err, stderr.String())
}

func (g git) failed(err error, said string) error {
	switch {
	case err == nil:
		return nil
	case g.ctx.Err() != nil:
		return context.Cause(g.ctx)
	case errors.Is(err, exec.ErrNotFound):
		return errors.New("git is not installed; Reckon needs it to read other commits")
	}
	first, _, _ := strings.Cut(strings.TrimSpace(said), "\n")
	return fmt.Errorf("git: %w: %s", err, first)
}

// write writes files of workTree into dir. No path can escape from dir.
func (g git) write(files []blob, workTree, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var ids strings.Builder
	for _, f := range files {
		if !f.isTooLarge() {
			ids.WriteString(f.id + "\n")
		}
	}
	var stderr bytes.Buffer
	cmd := g.command("cat-file", "--batch", "--buffer")
	cmd.Stdin, cmd.Stderr = strings.NewReader(ids.String()), &stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return g.failed(err, "")
	}
	from := bufio.NewReaderSize(out, 1<<20)
	for _, f := range files {
		if err = f.write(root, from, workTree); err != nil {
			break
		}
	}
	_, _ = io.Copy(io.Discard, from) // git blocks until its output is read
	if ended := g.failed(cmd.Wait(), stderr.String()); ended != nil {
		return ended
	}
	return err
}

// write copies one file from the output of `git cat-file --batch`: a header line, the content, and
// a newline. A file that is too large gets only its size, so that readers reject it as they reject
// the original.
func (f blob) write(root *os.Root, from *bufio.Reader, workTree string) error {
	if err := root.MkdirAll(filepath.Dir(filepath.FromSlash(f.path)), 0o700); err != nil {
		return err
	}
	if f.isTooLarge() {
		return f.create(root, func(to *os.File) error { return to.Truncate(f.size) })
	}
	line, err := from.ReadString('\n')
	if err != nil {
		return err
	}
	if !strings.HasPrefix(line, f.id+" blob ") {
		return fmt.Errorf("%s is missing from this partial clone; fetch the commit with its files", f.path)
	}
	if f.link {
		var target strings.Builder
		if _, err = io.CopyN(&target, from, f.size); err == nil {
			err = root.Symlink(relocate(target.String(), f.path, workTree, root.Name()), f.path)
		}
	} else {
		err = f.create(root, func(to *os.File) error {
			_, err := io.CopyN(to, from, f.size)
			return err
		})
	}
	if err == nil {
		_, err = from.Discard(1)
	}
	return err
}

func (f blob) create(root *os.Root, fill func(*os.File) error) error {
	file, err := root.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(fill(file), file.Close())
}

// relocate returns the target that a link needs in a copy of the working tree. It leads to the
// copy of a file of the repository, and to the original of anything else.
func relocate(target, link, workTree, copyDir string) string {
	if !filepath.IsAbs(target) {
		target = filepath.Join(workTree, filepath.Dir(link), target)
	}
	if rel, err := filepath.Rel(workTree, target); err == nil && filepath.IsLocal(rel) {
		return filepath.Join(copyDir, rel)
	}
	return target
}
