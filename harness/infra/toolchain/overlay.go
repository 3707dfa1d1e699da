package toolchain

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// SourcePatch is a text replacement in one file of a component. The original is never modified: a local
// directory is overlaid, and a module is copied because -overlay rejects files in the module cache.
// Edits are part of the cache key and the recorded Origin.
type SourcePatch struct {
	File   string `json:"file"` // relative to the module's root
	Old    string `json:"old"`  // must occur exactly once
	New    string `json:"new"`
	Reason string `json:"why"`
}

// editedFiles returns the new content of each edited file under root, by path. It skips files that
// are already edited. A file with neither the old nor the new text is an error, so that an edit is
// never silently lost.
func (c *compilation) editedFiles(root string) (map[string]string, error) {
	out := map[string]string{}
	for _, e := range c.component.Edits {
		path := filepath.Join(root, filepath.FromSlash(e.File))
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("cannot patch %s %s: %s is missing (the patch %s)", c.component.Name, c.version, e.File, e.Reason)
		}
		if err != nil {
			return nil, err
		}
		switch {
		case strings.Count(string(text), e.Old) == 1:
			out[path] = strings.Replace(string(text), e.Old, e.New, 1)
		case !strings.Contains(string(text), e.New):
			return nil, fmt.Errorf("cannot patch %s %s: %s must contain %q exactly once (the patch %s)",
				c.component.Name, c.version, e.File, e.Old, e.Reason)
		}
	}
	return out, nil
}

// copyEdited copies the component's sources from root to dir and applies the edits.
func (c *compilation) copyEdited(root, dir string) error {
	if err := os.CopyFS(dir, os.DirFS(root)); err != nil {
		return fmt.Errorf("copying the sources of %s: %w", c.component.Name, err)
	}
	edited, err := c.editedFiles(dir)
	if err != nil {
		return err
	}
	for path, text := range edited {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// overlayFlags writes the edited files to work and returns the go build flags that use them in
// place of the originals under root. It returns nil if there is nothing to edit.
func (c *compilation) overlayFlags(root, work string) ([]string, error) {
	edited, err := c.editedFiles(root)
	if err != nil || len(edited) == 0 {
		return nil, err
	}
	replace := map[string]string{}
	for path, text := range edited {
		replace[path] = filepath.Join(work, fmt.Sprintf("edit%d.go", len(replace)))
		if err := os.WriteFile(replace[path], []byte(text), 0o644); err != nil {
			return nil, err
		}
	}
	file := filepath.Join(work, "overlay.json")
	return []string{"-overlay=" + file}, writeJSON(file, map[string]any{"Replace": replace})
}
