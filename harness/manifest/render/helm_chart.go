package render

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/ignore"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/repofs"
)

// Files of a chart (https://helm.sh/docs/topics/charts/#the-chart-file-structure).
const (
	chartFile  = "Chart.yaml"
	valuesFile = "values.yaml"
	subcharts  = "charts"
)

// chartCache loads each chart of a repository once.
type chartCache struct {
	repoMap RepoMap // relative to Options.BaseDir
	repo    *repofs.FS
	helm    *helmPool
	// rootsWithoutGit holds the result of findRootsWithoutGit, relative to Options.BaseDir.
	rootsWithoutGit []string
	// timeout is the CPU time limit of one release; 0 selects the default.
	timeout time.Duration
	all     map[chartKey]*loadedChart
	// missing lists the dependencies that are not in the repository, by the Chart.yaml that declares them.
	missing map[*common.File][]missingDependency
	size    int // of all texts, in bytes
	// files maps chart files to their source files. same and archives index files and packed charts
	// by content.
	files    map[*common.File]*file
	same     map[digest]*file
	archives map[digest]*chart.Chart
	// releaseValues has the real path of each values file that was read for a release.
	releaseValues sync.Map

	mu sync.Mutex
	// values caches the parsed values.yaml of each chart.
	values map[*common.File]*values
	marked map[*common.File]*common.File
	// numbered lists the source files of marked templates, indexed by the number in their marks.
	numbered []*file

	// affects caches, as a bool, whether a Helm value affects the field that a template line writes.
	affects sync.Map
}

// chartKey identifies a chart directory, however many links lead to it.
type chartKey struct {
	realPath string
	copied   bool
	// noDefaults marks the result of withoutDefaults.
	noDefaults bool
}

// digest is the hash of a file's content.
type digest = [sha256.Size]byte

// file is a template or values file that findings can point the user to. Identical vendored copies
// share one file, which is the original if the repository has it.
type file struct {
	name   string
	copied bool
	// readers is the number of renderings that use the file.
	readers int
}

// loadedChart is a Helm chart that was read once and is shared by all of its releases.
type loadedChart struct {
	dir   string
	chart *chart.Chart
	err   error
	// used lists the directories of its file:// dependencies.
	used  []string
	usage usage

	// rendered and hasRollout report whether any of its releases rendered, and had a Rollout.
	rendered, hasRollout atomic.Bool

	digestOnce    sync.Once
	contentDigest string
}

func newChartCache(repo *repofs.FS, helm *helmPool, timeout time.Duration) *chartCache {
	return &chartCache{
		repo: repo, helm: helm, timeout: timeout,
		all: map[chartKey]*loadedChart{}, files: map[*common.File]*file{}, same: map[digest]*file{}, archives: map[digest]*chart.Chart{},
		values: map[*common.File]*values{}, marked: map[*common.File]*common.File{}, missing: map[*common.File][]missingDependency{},
	}
}

// load reads a chart and those of its dependencies that are in the repository.
func (c *chartCache) load(dir string) *loadedChart { return c.loadOnce(dir, false) }

func (c *chartCache) loadOnce(dir string, copied bool) *loadedChart {
	key := chartKey{realPath: c.repo.RealPath(dir), copied: copied}
	if there := c.all[key]; there != nil {
		return there
	}
	out := &loadedChart{dir: dir, err: errors.New("it depends on itself")} // a recursive load sees this error
	c.all[key] = out
	var err error
	if out.chart, err = c.read(dir); err == nil {
		err = c.admit(out.chart, dir, copied)
	}
	if err == nil {
		err = c.vendored(out)
	}
	if err == nil {
		err = c.addLocalDependencies(out)
	}
	out.err = err
	return out
}

// withoutDefaults returns a chart as it is without its values.yaml.
func (c *chartCache) withoutDefaults(l *loadedChart) *loadedChart {
	key := chartKey{realPath: c.repo.RealPath(l.dir), noDefaults: true}
	if c.all[key] == nil {
		bare := cloneChart(l.chart)
		bare.Values = nil
		bare.Raw = slices.DeleteFunc(slices.Clone(bare.Raw), func(f *common.File) bool { return f.Name == valuesFile })
		c.all[key] = &loadedChart{dir: l.dir, chart: bare, used: l.used}
	}
	return c.all[key]
}

func (c *chartCache) read(dir string) (*chart.Chart, error) {
	w := walk{repo: c.repo, dir: dir, rules: ignore.Empty()}
	// If the file exists and cannot be read, the walk reports it.
	if text, err := c.repo.ReadFile(path.Join(dir, ignore.HelmIgnore), maxValuesSize); err == nil {
		if w.rules, err = ignore.Parse(bytes.NewReader(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", ignore.HelmIgnore, err)
		}
	}
	w.rules.AddDefaults()
	if err := w.files("."); err != nil {
		return nil, err
	}
	out, err := loader.LoadFiles(w.found)
	if err == nil {
		return out, nil
	}
	_, noSubcharts := c.repo.Stat(path.Join(dir, subcharts))
	if errors.Is(noSubcharts, fs.ErrNotExist) && !slices.ContainsFunc(w.found, func(f *archive.BufferedFile) bool {
		return manifest.MentionsWorkload(f.Data) || bytes.Contains(f.Data, []byte("dependencies:"))
	}) {
		return nil, unrelatedChartError{err}
	}
	return nil, err
}

// admit counts a newly read chart against the size limits and indexes its files. It returns an
// error if a limit is exceeded.
func (c *chartCache) admit(read *chart.Chart, dir string, copied bool) error {
	if err := checkChartSize(read); err != nil {
		return err
	}
	size, _ := chartSize(read)
	if c.size+size > maxChartsSize {
		return fmt.Errorf("all charts together are larger than the limit of %d MiB; check fewer at a time", maxChartsSize>>20)
	}
	c.size += size
	c.recordFiles(read, dir, copied)
	return nil
}

// isChart reports whether a directory has a Chart.yaml. One that cannot be read counts, so that
// loading the chart reports it.
func (c *chartCache) isChart(dir string) bool {
	info, err := c.repo.Stat(path.Join(dir, chartFile))
	return repofs.IsOutsideAllowedDirs(err) || err == nil && !info.IsDir()
}

// vendored loads the charts below charts/, which are directories and archives.
func (c *chartCache) vendored(l *loadedChart) error {
	dir := path.Join(l.dir, subcharts)
	entries, err := c.repo.ReadDir(dir)
	if repofs.IsOutsideAllowedDirs(err) || errors.Is(err, fs.ErrPermission) { // most charts have no such directory
		return fileError(dir, err)
	}
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		var sub *chart.Chart
		var err error
		switch {
		case strings.ContainsAny(entry.Name()[:1], "_."):
			continue
		case path.Ext(name) == ".tgz":
			sub, err = c.archive(name)
		case c.isChart(name):
			below := c.loadOnce(name, true)
			sub, err = below.chart, below.err
		default:
			continue
		}
		if err != nil {
			return fileError(path.Join(subcharts, entry.Name()), err)
		}
		if err := l.addSubchart(sub); err != nil {
			return err
		}
	}
	return nil
}

func (l *loadedChart) addSubchart(sub *chart.Chart) error {
	l.chart.AddDependency(cloneChart(sub))
	return checkChartSize(l.chart)
}

// archive loads a packed chart. It caches by content, because many services vendor the same one.
func (c *chartCache) archive(name string) (*chart.Chart, error) {
	text, err := c.repo.ReadFile(name, maxChartSize)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	if there := c.archives[sum]; there != nil {
		return there, nil
	}
	// Helm limits each archive, but not the archives inside it: try it in the sandbox first.
	if _, _, err := c.helm.Call(helmJob{Archive: text}, cmp.Or(c.timeout, baseTimeout)); err != nil {
		return nil, err
	}
	out, err := loader.LoadArchive(bytes.NewReader(text))
	if err == nil {
		err = c.admit(out, name, true)
	}
	if err != nil {
		return nil, err
	}
	c.archives[sum] = out
	return out, nil
}

// recordFiles records the source files of a chart and its subcharts.
func (c *chartCache) recordFiles(of *chart.Chart, dir string, copied bool) {
	for _, f := range slices.Concat(of.Raw, of.Templates) {
		c.files[f] = c.file(of.Name(), path.Join(dir, f.Name), f, copied)
	}
	for _, sub := range of.Dependencies() {
		c.recordFiles(sub, path.Join(dir, subcharts, sub.Name()), copied)
	}
}

func (c *chartCache) file(chart, name string, f *common.File, copied bool) *file {
	sum := sha256.Sum256(slices.Concat([]byte(chart+"\x00"+f.Name+"\x00"), f.Data))
	there := c.same[sum]
	switch {
	case there == nil:
		there = &file{name: name, copied: copied}
		c.same[sum] = there
	case there.name == name || copied:
	case there.copied:
		there.name, there.copied = name, false
	default: // two originals with equal content stay separate
		return &file{name: name}
	}
	return there
}

// addLocalDependencies resolves the dependencies that are not below charts/. It takes file://
// dependencies from their directories, as `helm dependency build` would, and records the others.
func (c *chartCache) addLocalDependencies(l *loadedChart) error {
	for i, want := range l.chart.Metadata.Dependencies {
		if slices.ContainsFunc(l.chart.Dependencies(), func(there *chart.Chart) bool {
			return there.Name() == want.Name && (want.Version == "" || chartutil.IsCompatibleRange(want.Version, there.Metadata.Version))
		}) {
			continue
		}
		why, detail := causeRemoteDependency, "is not in charts/"
		if dir, local := strings.CutPrefix(want.Repository, "file://"); local {
			if !path.IsAbs(dir) {
				dir = path.Join(l.dir, dir)
			}
			sub := c.load(dir)
			if sub.err == nil {
				l.used = append(l.used, sub.dir)
				if err := l.addSubchart(sub.chart); err != nil {
					return err
				}
				continue
			}
			why, detail = causeBrokenDependency, "cannot be loaded: "+oneLine(sub.err)
		}
		key := rawFile(l.chart, chartFile)
		c.missing[key] = append(c.missing[key], missingDependency{
			Dependency: want, cause: why, detail: fmt.Sprintf("dependency %s %s %s", want.Name, want.Version, detail),
			location: fmt.Sprintf("%s:%d", path.Join(l.dir, chartFile), l.line("dependencies", fmt.Sprint(i))),
		})
	}
	return nil
}

// line returns the line of a field in Chart.yaml.
func (l *loadedChart) line(field ...string) int {
	return textFinder(rawFile(l.chart, chartFile).Data, 1)(field...).Line
}

// rawFile returns a file of a chart, or nil. Every chart that Helm has loaded has a Chart.yaml.
func rawFile(c *chart.Chart, name string) *common.File {
	if i := slices.IndexFunc(c.Raw, func(f *common.File) bool { return f.Name == name }); i >= 0 {
		return c.Raw[i]
	}
	return nil
}

// cloneChart returns a copy that Helm may modify: it removes disabled subcharts and adds imported
// values.
func cloneChart(c *chart.Chart) *chart.Chart {
	out, metadata := *c, *c.Metadata
	metadata.Dependencies = nil
	for _, d := range c.Metadata.Dependencies {
		metadata.Dependencies = append(metadata.Dependencies, new(*d))
	}
	out.Metadata = &metadata
	out.SetDependencies()
	for _, sub := range c.Dependencies() {
		out.AddDependency(cloneChart(sub))
	}
	return &out
}

// eachChart calls visit for a chart and all of its subcharts.
func eachChart(c *chart.Chart, visit func(*chart.Chart)) {
	visit(c)
	for _, sub := range c.Dependencies() {
		eachChart(sub, visit)
	}
}
