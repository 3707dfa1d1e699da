package render

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"helm.sh/helm/v4/pkg/chart/loader/archive"
	"helm.sh/helm/v4/pkg/ignore"

	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
)

// walk reads the files of a Helm chart, except for its subcharts. It replaces Helm's own loader,
// which follows symlink cycles and symlinks that leave the repository.
type walk struct {
	repo    *repofs.FS
	dir     string
	rules   *ignore.Rules
	size    int64
	entries int
	above   []string // the real paths of the directories being read
	found   []*archive.BufferedFile
}

// files reads a directory of the chart. The name is relative to the chart.
func (w *walk) files(name string) error {
	dir := path.Join(w.dir, name)
	real := w.repo.RealPath(dir)
	if slices.Contains(w.above, real) {
		return nil
	}
	w.above = append(w.above, real)
	defer func() { w.above = w.above[:len(w.above)-1] }()
	entries, err := w.repo.ReadDir(dir)
	if err != nil {
		return fileError(dir, err)
	}
	for _, entry := range entries {
		if err := w.visit(path.Join(name, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (w *walk) visit(name string) error {
	file := path.Join(w.dir, name)
	info, err := w.repo.Stat(file)
	if err != nil {
		// A rule of .helmignore for a file or for a directory excludes a link that is not followed.
		if w.rules.Ignore(name, unfollowed{isDir: false}) || w.rules.Ignore(name, unfollowed{isDir: true}) {
			return nil
		}
		return fileError(file, err)
	}
	if name == subcharts || w.rules.Ignore(name, info) {
		return nil
	}
	w.entries, w.size = w.entries+1, w.size+info.Size()
	if w.entries > maxChartFiles || w.size > maxChartSize {
		return fmt.Errorf("it exceeds the limit of %d files or %d MiB; list what is not part of the chart in .helmignore",
			maxChartFiles, maxChartSize>>20)
	}
	if info.IsDir() {
		return w.files(name)
	}
	if !info.Mode().IsRegular() {
		return nil
	}
	limit := bounded.Size(maxChartSize)
	if slices.Contains(parsedFiles, name) {
		limit = maxValuesSize
	}
	text, err := w.repo.ReadFile(file, limit)
	if err != nil {
		return fileError(file, err)
	}
	w.found = append(w.found, &archive.BufferedFile{Name: name, ModTime: info.ModTime(), Data: bytes.TrimPrefix(text, []byte("\ufeff"))})
	return nil
}

// parsedFiles are the files that Helm parses as YAML when it loads a chart.
var parsedFiles = []string{chartFile, valuesFile, "Chart.lock", "requirements.yaml", "requirements.lock"}

// unfollowed is the fs.FileInfo of a symlink whose target could not be read. It is passed to Helm's
// .helmignore rules, which call only IsDir.
type unfollowed struct {
	fs.FileInfo
	isDir bool
}

func (u unfollowed) IsDir() bool { return u.isDir }
