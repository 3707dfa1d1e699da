package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/manifests"
)

// extensions are the file extensions that are read in a directory.
var extensions = []string{".yaml", ".yml", ".json"}

// StdinPath is the path that stands for standard input.
const StdinPath = "-"

// StdinName is the file name of objects that were read from standard input.
const StdinName = "stdin"

// Size limits of manifests. docs/limits.md lists them.
const (
	// MaxFileSize is the size limit for a file that the user names, and for standard input. It
	// leaves room for the export of a large cluster.
	MaxFileSize = 512 * bounded.MiB
	// maxFoundSize is the size limit for a file that is found by searching a directory.
	// maxTotalSize is the limit for all files together.
	maxFoundSize = 128 * bounded.MiB
	maxTotalSize = bounded.GiB
)

// stdin caches standard input, because a run reads its manifests again when it starts.
var stdin = sync.OnceValues(func() ([]byte, error) { return bounded.ReadAll(os.Stdin, "it", MaxFileSize) })

// reader finds and reads manifest files. It records an unreadable file as a problem and continues.
type reader struct {
	repo  *repofs.FS
	files []*file
	size  bounded.Size // of all files
	// skipped are the files and directories that were not read.
	skipped    []Input
	isExcluded Exclusion
	// skipCharts is set if the caller renders charts, so that their files are not read. See
	// ReadPaths.
	skipCharts bool
	charts     []chart
	// kustomizations are the directories with a kustomization file.
	kustomizations []string
	toolFiles      map[Tool][]string
	// seen holds the real paths of the files and directories already visited.
	seen map[string]bool
}

// file is a manifest file and the objects parsed from it.
type file struct {
	name, realPath string
	text           []byte
	// isUnread is set for a file that a search has found. Such files are read in parallel.
	isUnread bool
	// namesOnly limits parsing to the metadata of objects that do not affect a workload's
	// behaviour.
	namesOnly bool
	ParseResult
}

// chart is the directory of a Helm chart. Its files are reader.files[from:to].
type chart struct {
	dir      string
	from, to int
}

// parseAll reads the remaining files, and parses all.
func (r *reader) parseAll() *ParseResult {
	parallel.For(len(r.files), func(i int) { r.readAndParse(r.files[i]) })
	all := &ParseResult{ToolFiles: r.toolFiles}
	all.KustomizationDirs = r.kustomizations
	for _, c := range r.charts {
		if r.skipCharts {
			all.ChartDirs = append(all.ChartDirs, c.dir)
		} else {
			c.summarizeProblems(r.files[c.from:c.to])
		}
	}
	for _, f := range r.files {
		all.Objects, all.Problems = append(all.Objects, f.Objects...), append(all.Problems, f.Problems...)
		all.Inputs = append(all.Inputs, f.inputs()...)
	}
	all.Inputs = append(all.Inputs, r.skipped...)
	return all
}

func (r *reader) readAndParse(f *file) {
	if f.isUnread {
		var err error
		if f.text, err = r.repo.ReadFile(f.name, maxFoundSize); err != nil {
			*f = *r.unreadableFile(f.name, err)
			return
		}
	}
	f.parse()
}

// open reads a path that the user named: a directory, a file of any name, a pipe or standard
// input.
func (r *reader) open(name string) error {
	if name == StdinPath {
		text, err := stdin()
		if err != nil {
			return fmt.Errorf("standard input: %w", err)
		}
		r.add(StdinName, "", text)
		return nil
	}
	info, err := r.repo.Stat(name)
	if err != nil {
		return r.missing(name, err)
	}
	real := r.repo.RealPath(name)
	if r.seen[real] {
		return nil
	}
	r.seen[real] = true
	if info.IsDir() {
		return r.readDirectory(filepath.Clean(name))
	}
	if slices.Contains(kustomizationFiles, filepath.Base(name)) {
		r.kustomizations = append(r.kustomizations, filepath.ToSlash(filepath.Dir(name)))
	}
	if text, ok := r.repo.Replacement(name); ok {
		r.add(filepath.Clean(name), real, text)
		return nil
	}
	file, err := os.Open(r.repo.AbsPath(name))
	if err != nil {
		return repofs.UnwrapPathError(err)
	}
	defer file.Close()
	text, err := bounded.ReadAll(file, "the file", MaxFileSize)
	if err == nil {
		r.add(filepath.Clean(name), real, text)
	}
	return repofs.UnwrapPathError(err)
}

// missing handles a path that could not be opened. If it names one of Reckon's embedded example
// manifests, that is read instead. Otherwise it returns the error.
func (r *reader) missing(name string, err error) error {
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if text, ok := shippedExample(name); ok {
		r.add(filepath.Base(name), "", text)
		return nil
	}
	if strings.ContainsAny(name, "~*$") {
		return fmt.Errorf("%w (the shell does not expand ~ or * after =, so the path was used literally)", err)
	}
	return err
}

// shippedExample returns an embedded example manifest, so that shipped drills and documented
// commands work without a checkout.
func shippedExample(path string) ([]byte, bool) {
	name, ok := strings.CutPrefix(strings.TrimPrefix(filepath.ToSlash(filepath.Clean(path)), "../"), "manifests/")
	if !ok {
		return nil, false
	}
	text, err := manifests.Files.ReadFile(name)
	return text, err == nil
}

func (r *reader) add(name, realPath string, text []byte) *file {
	f := &file{name: filepath.ToSlash(name), realPath: realPath, text: text, namesOnly: r.skipCharts}
	r.size += bounded.Size(len(text))
	r.files = append(r.files, f)
	return f
}

// skip records that a file or directory is not read, and returns the record.
func (r *reader) skip(name, reason string) *Input {
	r.skipped = append(r.skipped, Input{File: filepath.ToSlash(name), RealPath: r.repo.AbsPath(name), State: InputIrrelevant, Reason: reason})
	return &r.skipped[len(r.skipped)-1]
}

// skipChartPart records the files of a chart at or below name. The caller renders the chart.
func (r *reader) skipChartPart(chartDir, name string, entry fs.DirEntry) {
	if entry.IsDir() {
		entries, _ := r.repo.ReadDir(name) // loading the chart reports the error
		for _, below := range entries {
			r.skipChartPart(chartDir, filepath.Join(name, below.Name()), below)
		}
		return
	}
	in := r.skip(name, "no release of its chart is rendered")
	in.Chart = filepath.ToSlash(chartDir)
	if info, err := r.repo.Stat(name); err == nil && HasManifestExtension(name) {
		in.IsEmpty = info.Size() == 0
	}
}

// HasManifestExtension reports whether a directory's file of that name is read.
func HasManifestExtension(name string) bool {
	return slices.Contains(extensions, strings.ToLower(filepath.Ext(name)))
}

// readDirectory reads a directory recursively, in order of name.
func (r *reader) readDirectory(name string) error {
	from := len(r.files)
	entries, err := r.repo.ReadDir(name)
	if r.skipCharts && isReckonOutput(name, entries) {
		r.skip(name, "the directory holds results of Reckon")
		return err
	}
	if r.skipCharts && slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "pyvenv.cfg" }) {
		r.skip(name, reasonPackages) // a virtual environment of Python, which links to the system's interpreter
		return err
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return slices.Contains(kustomizationFiles, e.Name()) }) {
		r.kustomizations = append(r.kustomizations, filepath.ToSlash(name))
	}
	hasChart := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == chartFile })
	realDir := r.repo.RealPath(name)
	for _, entry := range entries {
		switch below := filepath.Join(name, entry.Name()); {
		case r.isExcluded != nil && r.isExcluded(below):
			r.skip(below, "it is excluded").IsExcluded = true
		case strings.HasPrefix(entry.Name(), ".") && ResemblesSettingsFile(entry.Name()):
			r.skip(below, "the file holds settings of Reckon")
		case hasChart && r.skipCharts && isChartPart(entry.Name()+map[bool]string{true: "/"}[entry.IsDir()]):
			r.skipChartPart(name, below, entry)
		default:
			r.visit(below, realDir, entry)
		}
	}
	if hasChart {
		r.charts = append(r.charts, chart{filepath.ToSlash(name), from, len(r.files)})
	}
	return err
}

// outputMarkers maps the directories in Reckon's results directory to a file that each of their
// subdirectories has.
var outputMarkers = map[string][]string{"runs": {"plan.json", "verdict.json"}, "campaigns": {"campaign.json"}}

// isReckonOutput reports whether a directory holds the results of a run or a campaign. The objects
// in it were recorded, and are not deployed.
func isReckonOutput(dir string, entries []fs.DirEntry) bool {
	markers := outputMarkers[filepath.Base(filepath.Dir(dir))]
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return slices.Contains(markers, e.Name()) })
}

// kustomizationFiles are the names that Kustomize accepts for its file.
var kustomizationFiles = []string{"kustomization.yaml", "kustomization.yml", "Kustomization"}

// mayBeKustomization reports whether a file has a name for a kustomization in any case, or is a stream.
func mayBeKustomization(name string) bool {
	return path.Ext(name) == "" || slices.Contains(kustomizationFiles, strings.ToLower(path.Base(name)))
}

// chartFile marks a directory as a Helm chart.
const chartFile = "Chart.yaml"

// summarizeProblems replaces the problems of a chart's files with a single one. Values files and
// most templates are not valid manifests.
func (c chart) summarizeProblems(files []*file) {
	count := 0
	for _, f := range files {
		others := slices.DeleteFunc(f.Problems, func(p Problem) bool { return isChartPart(strings.TrimPrefix(p.Location, c.dir+"/")) })
		count += len(f.Problems) - len(others)
		f.Problems = others
	}
	if count > 0 {
		last := files[len(files)-1]
		remark := Remark{path.Join(c.dir, chartFile), fmt.Sprintf("%s (documents skipped: %d)", errChartFile, count)}
		last.Problems = append(last.Problems, Problem{Remark: remark, Kind: ProblemChart})
	}
}

// isChartPart reports whether Helm reads a file of a chart
// (https://helm.sh/docs/topics/charts/#the-chart-file-structure).
func isChartPart(file string) bool {
	top, _, below := strings.Cut(file, "/")
	if below {
		return top == "templates" || top == "charts"
	}
	return strings.HasPrefix(file, chartFile) || strings.HasPrefix(file, "values")
}

const (
	reasonExtension = "the name does not end with .yaml, .yml or .json"
	reasonPackages  = "the directory holds installed packages"
)

// visit reads an entry of the directory with the real path realDir. It follows links and reads nothing twice.
func (r *reader) visit(name, realDir string, entry fs.DirEntry) {
	manifest := HasManifestExtension(name)
	linked := entry.Type()&fs.ModeSymlink != 0
	if tool := toolOf(filepath.ToSlash(name)); tool != "" && !entry.IsDir() {
		if r.toolFiles == nil {
			r.toolFiles = map[Tool][]string{}
		}
		r.toolFiles[tool] = append(r.toolFiles[tool], filepath.ToSlash(name))
	}
	if !manifest && !linked && !entry.IsDir() {
		r.skip(name, reasonExtension)
		return
	}
	real := filepath.Join(realDir, entry.Name())
	info, err := entry.Info()
	if linked {
		real = r.repo.RealPath(name)
		info, err = r.repo.Stat(name)
	}
	switch {
	case err == nil:
		err = r.readEntry(name, real, info)
	case !manifest && !mayBeDirectory(entry.Name(), err):
		r.skip(name, reasonExtension)
		return
	case linked && r.repo.IsIgnoredBy(".gitignore", name): // build tools leave links to their caches, such as bazel-out
		r.skip(name, "Git ignores the link")
		return
	}
	if err != nil {
		r.files = append(r.files, r.unreadableFile(name, repofs.UnwrapPathError(err)))
	}
}

// readEntry reads a file or directory that a search has found, or records why it is skipped.
func (r *reader) readEntry(name, real string, info fs.FileInfo) error {
	switch base := filepath.Base(name); {
	case r.seen[real]:
		r.skip(name, "it is read under another name")
	case info.IsDir() && strings.HasPrefix(base, "."):
		r.skip(name, "the directory is hidden")
	case r.skipCharts && base == "node_modules": // packages bring example manifests
		r.skip(name, reasonPackages)
	case info.IsDir():
		r.seen[real] = true
		return r.readDirectory(name)
	case !HasManifestExtension(name):
		r.skip(name, reasonExtension)
	case r.size > maxTotalSize:
		return fmt.Errorf("the manifests together are larger than the limit of %s; read fewer at a time", maxTotalSize)
	default:
		r.seen[real] = true
		r.add(name, real, nil).isUnread = true
		if size := bounded.Size(info.Size()); size <= maxFoundSize { // larger files are not kept
			r.size += size
		}
	}
	return nil
}

// mayBeDirectory reports whether a symlink that could not be followed may point to a directory of
// manifests. If so, Reckon reports that it was skipped.
func mayBeDirectory(link string, err error) bool {
	if outside, ok := errors.AsType[*repofs.OutsideAllowedDirsError](err); ok {
		return !outside.IsFile && !strings.HasPrefix(link, ".")
	}
	return filepath.Ext(link) == ""
}

func (r *reader) unreadableFile(name string, err error) *file {
	return &file{realPath: r.repo.AbsPath(name), ParseResult: ParseResult{Problems: []Problem{UnreadableFile(name, err)}}}
}

// UnreadableFile returns the Problem for a file that could not be read.
func UnreadableFile(name string, err error) Problem {
	return Problem{Remark: Remark{filepath.ToSlash(name), fmt.Sprintf("cannot be read: %v", err)}, Kind: ProblemUnreadable,
		readError: fmt.Sprint(err)}
}

// normalizeText converts a file to UTF-8 with LF line endings and no byte order mark. Editors and
// shells on Windows write other forms.
func normalizeText(text []byte) ([]byte, error) {
	text, err := strictyaml.ToUTF8(bytes.TrimPrefix(text, []byte("\ufeff"))) // decoding after a BOM would hide invalid bytes
	if err != nil || !utf8.Valid(text) {
		return nil, errors.New("the file is not UTF-8; save it in that encoding")
	}
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	}
	return text, nil
}
