package check

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/podspec"
)

// An inputFile is a manifest, a values file or a part of a chart.
type inputFile struct {
	name string
	// isRead is unset if the file is excluded, cannot be rendered, or holds no object and nothing uses it.
	isRead bool
}

// A changedFile is an input file with its old and new text.
type changedFile struct {
	inputFile
	was, is string
}

// changedFiles returns the input files that differ between two revisions, sorted by name.
func changedFiles(old, now *revision) (out []changedFile) {
	previous, current := old.inputFiles(), now.inputFiles()
	textOf := func(v *revision, f inputFile) string { return strings.ReplaceAll(v.fileContent(f.name), "\r\n", "\n") }
	for key, file := range current {
		if before, existed := previous[key]; !existed {
			out = append(out, changedFile{inputFile: file})
		} else if was, is := textOf(old, before), textOf(now, file); was != is {
			out = append(out, changedFile{file, was, is})
		}
	}
	for key, file := range previous {
		if _, exists := current[key]; !exists {
			out = append(out, changedFile{inputFile: file})
		}
	}
	slices.SortFunc(out, func(a, b changedFile) int { return strings.Compare(a.name, b.name) })
	return out
}

// inputFiles returns the input files by their name below the only path, which may differ between two revisions.
func (v *revision) inputFiles() map[string]inputFile {
	out := map[string]inputFile{}
	add := func(in manifest.Input, name string) {
		key := name
		if len(v.paths) == 1 {
			key, _ = filepath.Rel(v.paths[0], name) // --against takes only relative paths
		}
		isRead := (in.State == manifest.InputUsed || in.Kind != "") && !podspec.IsEncrypted(in.Kind)
		out[key] = inputFile{name, out[key].isRead || isRead}
	}
	for _, in := range v.Objects.Inputs {
		if info, err := os.Lstat(in.RealPath); err != nil || !info.IsDir() {
			names := []string{in.File, strings.TrimSuffix(in.File, path.Ext(in.File))} // the second for app.yaml.j2
			if in.State != manifest.InputIrrelevant || slices.ContainsFunc(names, manifest.HasManifestExtension) {
				add(in, in.File)
			}
		} else if in.IsExcluded {
			_ = fs.WalkDir(os.DirFS(in.RealPath), ".", func(name string, entry fs.DirEntry, err error) error {
				if err == nil && entry.Type().IsRegular() && manifest.HasManifestExtension(name) {
					add(in, path.Join(in.File, name))
				}
				return nil // an excluded directory need not be readable
			})
		}
	}
	return out
}
