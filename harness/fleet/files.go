package fleet

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"reckon.dev/reckon/harness/strict"
	"reckon.dev/reckon/manifests"
)

// extensions of the files that are read below a directory.
var extensions = []string{".yaml", ".yml", ".json"}

// Stdin is the path that stands for standard input.
const Stdin = "-"

// stdin is read once: a run reads its fleet again when it begins.
var stdin = sync.OnceValues(func() ([]byte, error) { return io.ReadAll(os.Stdin) })

// reader finds files below a directory. What cannot be read is a problem of the fleet, and
// ends nothing.
type reader struct {
	root  string
	files []*file
	// rendered: somebody renders the charts, and so their files are not read. See Collect.
	rendered bool
	charts   []chart
	// seen are the files and directories that were found, by their paths without links.
	seen map[string]bool
}

// file is what was found in a file.
type file struct {
	name string
	text []byte
	// namesOnly: of what does not say how a Rollout behaves the name will do.
	namesOnly bool
	Found
}

// chart is a directory with the numbers of its files.
type chart struct {
	dir      string
	from, to int
}

// found reads the files that were found.
func (r *reader) found() *Found {
	each(len(r.files), func(i int) { r.files[i].parse() })
	all := &Found{}
	for _, c := range r.charts {
		if r.rendered {
			all.Charts = append(all.Charts, c.dir)
		} else {
			c.sum(r.files[c.from:c.to])
		}
	}
	for _, f := range r.files {
		all.Objects, all.Problems = append(all.Objects, f.Objects...), append(all.Problems, f.Problems...)
	}
	return all
}

// read reads what a path leads to, and names files from there.
func (r *reader) read(path string) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		r.root, path = path, "."
	} else if path != Stdin {
		r.root, path = filepath.Split(path)
	}
	return r.open(path)
}

// at is where a file is.
func (r *reader) at(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(r.root, name)
}

// open reads a directory, a file whatever its name is, or standard input.
func (r *reader) open(name string) error {
	if name == Stdin {
		text, err := stdin()
		if err != nil {
			return fmt.Errorf("standard input: %w", err)
		}
		r.add("stdin", text)
		return nil
	}
	path := r.at(name)
	info, err := os.Stat(path)
	if text, ok := shipped(path); ok && errors.Is(err, fs.ErrNotExist) {
		r.add(filepath.Base(name), text)
		return nil
	}
	switch {
	case errors.Is(err, fs.ErrNotExist) && strings.ContainsAny(path, "~*$"):
		return fmt.Errorf("%w: taken as it is written, since a shell replaces no ~ or * behind a =", cause(err))
	case err != nil:
		return cause(err)
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		if r.seen[target] {
			return nil
		}
		r.seen[target] = true
	}
	if info.IsDir() {
		return cause(r.directory(filepath.Clean(name)))
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return cause(err)
	}
	r.add(filepath.Clean(name), text)
	return nil
}

// shipped is a manifest of the examples, which shipped drills and pages name, where there
// is no checkout.
func shipped(path string) ([]byte, bool) {
	name, ok := strings.CutPrefix(strings.TrimPrefix(filepath.ToSlash(path), "../"), "manifests/")
	if !ok {
		return nil, false
	}
	text, err := manifests.Files.ReadFile(name)
	return text, err == nil
}

func (r *reader) add(name string, text []byte) {
	r.files = append(r.files, &file{name: filepath.ToSlash(name), text: text, namesOnly: r.rendered})
}

// directory reads what is in a directory, by name.
func (r *reader) directory(name string) error {
	from := len(r.files)
	entries, err := os.ReadDir(r.at(name))
	isChart := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == chartFile })
	if isChart && r.rendered {
		entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
			return ofChart(e.Name() + map[bool]string{true: "/"}[e.IsDir()])
		})
	}
	for _, entry := range entries {
		r.visit(filepath.Join(name, entry.Name()), entry)
	}
	if isChart {
		r.charts = append(r.charts, chart{filepath.ToSlash(name), from, len(r.files)})
	}
	return err
}

// chartFile makes a directory a Helm chart.
const chartFile = "Chart.yaml"

// sum puts one problem in place of those that the files of a chart have: its values are no
// objects, nor are most templates.
func (c chart) sum(files []*file) {
	count := 0
	for _, f := range files {
		others := slices.DeleteFunc(f.Problems, func(p Remark) bool { return ofChart(strings.TrimPrefix(p.Place, c.dir+"/")) })
		count += len(f.Problems) - len(others)
		f.Problems = others
	}
	if count > 0 {
		last := files[len(files)-1]
		last.Problems = append(last.Problems, Remark{path.Join(c.dir, chartFile), fmt.Sprintf("is a Helm chart: render it first, with helm template (unread as they stand: %d of its documents)", count)})
	}
}

// ofChart says whether Helm reads a file of a chart
// (https://helm.sh/docs/topics/charts/#the-chart-file-structure).
func ofChart(file string) bool {
	top, _, below := strings.Cut(file, "/")
	if below {
		return top == "templates" || top == "charts"
	}
	return strings.HasPrefix(file, chartFile) || strings.HasPrefix(file, "values")
}

// visit reads a file or a directory. Links are followed, and nothing is read twice.
func (r *reader) visit(name string, entry fs.DirEntry) {
	manifest := slices.Contains(extensions, strings.ToLower(filepath.Ext(name)))
	linked := entry.Type()&fs.ModeSymlink != 0
	if !manifest && !linked && !entry.IsDir() {
		return
	}
	path := r.at(name)
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		if manifest || filepath.Ext(name) == "" { // it may have been a directory
			r.unreadable(name, err)
		}
		return
	}
	info, err := os.Stat(target)
	switch {
	case r.seen[target] || err == nil && info.IsDir() && strings.HasPrefix(entry.Name(), "."):
		return
	case err != nil:
	case info.IsDir():
		r.seen[target] = true
		err = r.directory(name)
	case !manifest:
	case !info.Mode().IsRegular():
		err = errors.New("is no regular file")
	default:
		r.seen[target] = true
		var text []byte
		if text, err = os.ReadFile(target); err == nil {
			r.add(name, text)
		}
	}
	if err != nil {
		r.unreadable(name, err)
	}
}

func (r *reader) unreadable(name string, err error) {
	f := &file{}
	f.Problems = []Remark{{filepath.ToSlash(name), fmt.Sprintf("cannot be read: %v", cause(err))}}
	r.files = append(r.files, f)
}

// cause is an error without its path, which is said where it was asked for.
func cause(err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return failed.Err
	}
	return err
}

// plain is a text as UTF-8 without a byte order mark, with line feeds alone: Windows'
// editors and shells write others.
func plain(text []byte) ([]byte, error) {
	text, err := strict.UTF8(bytes.TrimPrefix(text, []byte("\ufeff"))) // a decoder would hide what is invalid behind it
	if err != nil || !utf8.Valid(text) {
		return nil, errors.New("is not UTF-8: save it in that encoding")
	}
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	}
	return text, nil
}
