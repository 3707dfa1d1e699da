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
	"strings"
)

// Snapshot is a temporary copy of a commit's files. Creating it changes neither the repository nor
// the working tree.
type Snapshot struct {
	// Dir corresponds to the directory that was passed to Checkout. Use it as Options.BaseDir.
	Dir string
	top string
}

// Remove deletes the files.
func (s *Snapshot) Remove() error { return os.RemoveAll(s.top) }

// maxFile is the size limit of a file in the commit, in bytes. Larger files are skipped.
const maxFile = 8 << 20

// Checkout copies a commit, branch or tag of the repository that contains dir; an empty dir is the
// working directory. It needs git and fetches nothing.
func Checkout(ctx context.Context, dir, commit string) (*Snapshot, error) {
	g := git{ctx, dir}
	at, err := g.run("rev-parse", "--show-toplevel", "--show-prefix", "--absolute-git-dir")
	if err != nil {
		return nil, err
	}
	where := strings.Split(string(at), "\n")
	id, err := g.run("rev-parse", "--verify", "--quiet", "--end-of-options", commit+"^{commit}")
	if err != nil {
		return nil, fmt.Errorf("commit %s is not in this repository; check the name, or fetch it first", commit)
	}
	g.dir = where[0]
	list, err := g.run("ls-tree", "-r", "-z", "-l", strings.TrimSpace(string(id)))
	if err != nil {
		return nil, err
	}
	top, err := os.MkdirTemp("", "reckon-state-")
	if err != nil {
		return nil, err
	}
	s := &Snapshot{Dir: filepath.Join(top, filepath.FromSlash(where[1])), top: top}
	if err := errors.Join(g.write(parseTree(list), top),
		os.WriteFile(filepath.Join(top, ".git"), []byte("gitdir: "+where[2]+"\n"), 0o600)); err != nil {
		return nil, errors.Join(err, s.Remove())
	}
	return s, nil
}

// blob is a file of a commit.
type blob struct {
	id, path string
	link     bool
}

// parseTree parses the output of `git ls-tree -l -z`.
func parseTree(list []byte) []blob {
	var out []blob
	for line := range strings.SplitSeq(string(list), "\x00") {
		about, path, _ := strings.Cut(line, "\t")
		fields := strings.Fields(about) // mode, type, id, size
		var size int
		if len(fields) == 4 && fields[1] == "blob" {
			if _, err := fmt.Sscan(fields[3], &size); err == nil && size <= maxFile {
				out = append(out, blob{fields[2], path, fields[0] == "120000"})
			}
		}
	}
	return out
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

// write writes files into dir. No path can escape from dir.
func (g git) write(files []blob, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var ids strings.Builder
	for _, f := range files {
		ids.WriteString(f.id + "\n")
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
		if err = f.write(root, from, g.dir); err != nil {
			break
		}
	}
	_, _ = io.Copy(io.Discard, from) // git blocks until its output is read
	if ended := g.failed(cmd.Wait(), stderr.String()); ended != nil {
		return ended
	}
	return err
}

// write copies one file from the output of `git cat-file --batch`: a header line with the size, the
// content, and a newline.
func (f blob) write(root *os.Root, from *bufio.Reader, workTree string) error {
	line, err := from.ReadString('\n')
	if err != nil {
		return err
	}
	var id, kind string
	var size int
	if _, err := fmt.Sscan(line, &id, &kind, &size); err != nil || kind != "blob" {
		return fmt.Errorf("%s is not in this clone, which has no more than a part of the repository", f.path)
	}
	text := make([]byte, size+1)
	if _, err := io.ReadFull(from, text); err != nil {
		return err
	}
	if err := root.MkdirAll(filepath.Dir(filepath.FromSlash(f.path)), 0o700); err != nil {
		return err
	}
	if f.link {
		return root.Symlink(relocate(string(text[:size]), f.path, workTree, root.Name()), f.path)
	}
	return root.WriteFile(f.path, text[:size], 0o600)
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
