package check

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
)

// An inputFile is a manifest, a values file or a part of a chart.
type inputFile struct {
	name string
	// isRead is unset if the file is excluded, cannot be rendered, or holds no object and nothing uses it.
	isRead bool
}

// changedFiles returns the input files that differ between two revisions, sorted by name.
func changedFiles(old, now *revision) (out []inputFile) {
	was, is := old.inputFiles(), now.inputFiles()
	textOf := func(v *revision, f inputFile) string { return strings.ReplaceAll(v.fileContent(f.name), "\r\n", "\n") }
	for key, file := range is {
		if before, existed := was[key]; !existed || textOf(old, before) != textOf(now, file) {
			out = append(out, file)
		}
	}
	for key, file := range was {
		if _, exists := is[key]; !exists {
			out = append(out, file)
		}
	}
	slices.SortFunc(out, func(a, b inputFile) int { return strings.Compare(a.name, b.name) })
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
		out[key] = inputFile{name, out[key].isRead || in.State == manifest.InputUsed || in.Kind != ""}
	}
	for _, in := range v.Objects.Inputs {
		if info, err := os.Lstat(in.RealPath); err != nil || !info.IsDir() {
			isTemplate := hasManifestExtension(strings.TrimSuffix(in.File, path.Ext(in.File))) // such as app.yaml.j2
			if in.State != manifest.InputIrrelevant || hasManifestExtension(in.File) || isTemplate {
				add(in, in.File)
			}
		} else if in.IsExcluded {
			_ = fs.WalkDir(os.DirFS(in.RealPath), ".", func(name string, entry fs.DirEntry, err error) error {
				if err == nil && entry.Type().IsRegular() && hasManifestExtension(name) {
					add(in, path.Join(in.File, name))
				}
				return nil // an excluded directory need not be readable
			})
		}
	}
	return out
}

func hasManifestExtension(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}
