package fixer

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
)

// fixArea is where fixes may write: the repositories that contain the requested paths.
type fixArea struct {
	// names only resolves paths.
	names *repofs.FS
	roots []string
	// writable holds the roots that are Git repositories, or all roots if none is.
	writable []string
	// isCovered reports whether the request checks every workload in the area that is not excluded.
	isCovered bool
}

func newFixArea(q check.Request) (fixArea, error) {
	names, err := repofs.New(q.Render.BaseDir)
	if err != nil {
		return fixArea{}, err
	}
	defer names.Close() // resolving paths needs no open directory
	for _, path := range slices.Concat(q.Paths, q.Render.ValuesFiles, []string{q.BaselineFile, q.SettingsFile}) {
		info, err := os.Stat(names.AbsPath(path))
		if path == manifest.StdinPath || err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return fixArea{}, fmt.Errorf("--fix and --diff need files, but %s is piped input; name the files or their directory", path)
		}
	}
	a := fixArea{names: names, roots: lists.Unique(lists.Map(q.Paths, names.RepositoryOf))}
	a.writable = lists.Filter(a.roots, func(root string) bool {
		_, isGit := names.GitRoot(root)
		return isGit
	})
	if len(a.writable) == 0 {
		a.writable = a.roots
	}
	a.isCovered = slices.Equal(a.roots, lists.Map(q.Paths, names.RealPath)) && len(q.Render.ValuesFiles) == 0
	return a, nil
}

func (a fixArea) paths() []string { return lists.Map(a.roots, a.names.Rel) }

func isBelow(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}

// obstacle tells why one of the files must not be changed, or returns "".
func (a fixArea) obstacle(files []string) string {
	for _, file := range files {
		real := a.names.RealPath(file)
		if !slices.ContainsFunc(a.writable, func(root string) bool { return isBelow(root, real) }) {
			return file + " is outside the repository"
		}
		text, _ := os.ReadFile(real) // Write reports a file that cannot be read
		if reason := render.ForeignOrigin(file, text); reason != "" {
			return reason
		}
	}
	return ""
}

// A Result holds fixes that are verified together, and not written yet.
type Result struct {
	Fixed, NotFixed []findings.FixOutcome
	Files           []atomicfile.Replacement
	// PatchDir is the directory in which Patch applies, or "" for the working directory.
	PatchDir string
	// Notes has a sentence for each named rule that had nothing to fix.
	Notes []string
	base  string
	// roots are the directories in which fixes may write.
	roots []string
}

func (a fixArea) plan(files render.EditedFiles, fixed, notFixed []findings.FixOutcome) *Result {
	p := &Result{Fixed: fixed, NotFixed: notFixed, base: a.names.AbsPath("."), roots: a.writable}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if f := files[path]; !bytes.Equal(f.Old, f.New) {
			p.Files = append(p.Files, f)
		}
	}
	// Git accepts no path that starts with "..".
	leaves := func(f atomicfile.Replacement) bool { return f.Path == p.base || !isBelow(p.base, f.Path) }
	if slices.ContainsFunc(p.Files, leaves) {
		p.base = a.roots[0]
		for slices.ContainsFunc(p.Files, leaves) {
			p.base = filepath.Dir(p.base)
		}
		p.PatchDir = p.base
	}
	return p
}

// Patch returns all changes as one unified diff.
func (p *Result) Patch() string {
	var out strings.Builder
	for _, f := range p.Files {
		name, _ := filepath.Rel(p.base, f.Path) // both are absolute
		out.WriteString(redact.Patch(filepath.ToSlash(name), f.Old, f.New))
	}
	return out.String()
}

// Write changes all files or none, and removes the temporary files of a run that was killed. Its errors carry an
// exit code.
func (p *Result) Write(ctx context.Context) error {
	for _, root := range slices.Sorted(slices.Values(p.roots)) {
		defer atomicfile.Claim(root)()
	}
	switch err := atomicfile.ReplaceAll(ctx, p.Files); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return exit.ErrInterrupted
	default:
		return exit.UsageError(fmt.Errorf("--fix changed no file: %w; run it again when the file can be written, or use --diff", err))
	}
}
