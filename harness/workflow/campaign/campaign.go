// Package campaign tracks all runs of one command. It stores the plan, finds finished and pending
// runs so that a campaign can be resumed, merges shards and estimates the remaining time.
package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/util/filelock"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// ManifestFormat names the schema of campaign.json.
const ManifestFormat = "reckon/campaign/v1"

// LatestAlias is an alias for the most recently started campaign.
const LatestAlias = "latest"

// These are the names of the files in a campaign's directory, results/campaigns/ID.
const (
	campaignsDir = "campaigns"
	// ManifestFile holds the plan and the settings.
	ManifestFile = "campaign.json"
	// HTMLReportFile is the HTML report of all runs.
	HTMLReportFile = "index.html"
	// GateFile and ChaosFile hold the JSON result of a gate and of a chaos sweep, once it is known.
	GateFile  = "gate.json"
	ChaosFile = "chaos.json"
	lockFile  = "lock"
)

// Manifest is a campaign's plan, stored in campaign.json. It is written before anything is built,
// and only a chaos sweep, the reruns of a gate and the old state of a test extend it. Results are in the run
// directories.
type Manifest struct {
	Format string `json:"format"`
	ID     string `json:"id"`
	// StartTime and ReckonVersion record when the campaign was started and by which version.
	StartTime     time.Time `json:"began"`
	ReckonVersion string    `json:"reckon"`
	// Drill is the drill's name or file path. Together with Overrides, the command-line settings, it
	// is enough to compute the plan again.
	Drill     string         `json:"drill"`
	Overrides plan.Overrides `json:"overrides"`
	// Gate holds the additional inputs of `reckon gate`. It is nil for a drill.
	Gate *GateSpec `json:"gate,omitempty"`
	// Chaos is set for a sweep of `reckon chaos`.
	Chaos *ChaosSpec `json:"chaos,omitempty"`
	// Test is set for `reckon test`.
	Test *TestSpec `json:"test,omitempty"`
	// Job is set if the cells run in a Kubernetes Job.
	Job *JobSpec `json:"pods,omitempty"`
	// ShardInfo is set if this campaign runs only one part (shard) of a plan that is split across
	// machines.
	ShardInfo *ShardInfo `json:"part,omitempty"`
	PlanHash  string     `json:"planHash"`
	// Plan is the full plan, and SelectedCells names the cells that match the filters.
	Plan          *plan.Plan `json:"plan"`
	SelectedCells []string   `json:"chosen"`
	// Predictions holds the prediction for each chosen cell, by cell name. A test has none, because
	// its answers do not depend on them.
	Predictions map[string]PredictionSummary `json:"keys"`
}

// GateSpec describes the upgrade that a gate evaluates: a component and its old and new versions.
type GateSpec struct {
	Component     string `json:"component"`
	OldVersion    string `json:"from"`
	NewVersion    string `json:"to"`
	ManifestsPath string `json:"fleet,omitempty"`
	// OldQuery and NewQuery are set if the version was resolved from a query such as "latest".
	OldQuery string `json:"fromQuery,omitempty"`
	NewQuery string `json:"toQuery,omitempty"`
	// BaselinesDir is a directory with earlier recordings of the old version. If it is set, the old
	// version is not run again.
	BaselinesDir string `json:"baselines,omitempty"`
	// SearchCellCount is the number of extra cells to run. Each one is a sequence of moves that a
	// search of the controller's simulation found to be unsafe.
	SearchCellCount int `json:"search,omitempty"`
	// SkipsUpgrade leaves out the upgrade under running workloads.
	SkipsUpgrade bool `json:"skipUpgrade,omitempty"`
	// Cases is set if the gate generates its drill.
	Cases *CaseOptions `json:"cases,omitempty"`
	// Chaos is set if the gate also runs a chaos sweep on both versions.
	Chaos    *ChaosOptions `json:"chaos,omitempty"`
	Istio    IstioOptions  `json:"istio,omitzero"`
	Settings GateSettings  `json:"settings,omitzero"`
}

// CaseOptions select the generated cases of a gate.
type CaseOptions struct {
	Seed int64 `json:"seed"`
	// Count is the number of cases, and limits the runs that shrink them. If Only lists some by their
	// numbers, the gate runs no others.
	Count int   `json:"count"`
	Only  []int `json:"only,omitempty"`
	// Workloads are the user's, as planning has found them. Their cases follow the generated ones. Unread
	// describes the sources that may hold more.
	Workloads []changes.Workload `json:"workloads,omitempty"`
	Unread    []string           `json:"unread,omitempty"`
}

// Numbers returns the numbers of the selected generated cases, in ascending order.
func (o CaseOptions) Numbers() []int {
	if len(o.Only) > 0 {
		return slices.Compact(slices.Sorted(slices.Values(o.Only)))
	}
	out := make([]int, o.Count)
	for i := range out {
		out[i] = i + 1
	}
	return out
}

// GateSettings holds what a gate has taken from a settings file, so that it resumes with the same.
type GateSettings struct {
	// ManifestsReference is GateSpec.ManifestsPath with the options from the file.
	ManifestsReference string `json:"fleet,omitempty"`
	// Note names the file and its effect.
	Note string `json:"note,omitempty"`
}

// IstioOptions are the inputs of a gate that compares the configuration of a mesh's proxies.
type IstioOptions struct {
	// Against is the Git revision or directory from which the old side reads the manifests.
	Against string `json:"against,omitempty"`
	// ValuesFiles are Helm values for the user's charts. SettingsPath is the file that configures istiod.
	ValuesFiles  []string `json:"values,omitempty"`
	SettingsPath string   `json:"meshConfig,omitempty"`
	// Settings are istiod's environment variables and Helm values, as NAME=VALUE. OldSettings and
	// NewSettings apply to one side only.
	Settings    []string `json:"settings,omitempty"`
	OldSettings []string `json:"oldSettings,omitempty"`
	NewSettings []string `json:"newSettings,omitempty"`
	// Accept lists accepted changes as "ID: REASON". AcceptPath is a file with more of them.
	Accept     []string `json:"accept,omitempty"`
	AcceptPath string   `json:"acceptFile,omitempty"`
	// FailOn is the mildest class of change that fails the gate. Empty selects the default.
	FailOn string `json:"failOn,omitempty"`
}

// JobSpec describes the Kubernetes Job that runs a campaign on the user's cluster.
type JobSpec struct {
	KubeContext string `json:"context"`
	Namespace   string `json:"namespace"`
	Image       string `json:"image"`
	Shards      int    `json:"shards"`
	// MilliCPU is a pod's CPU for each concurrent run, in millicores.
	MilliCPU int64 `json:"milliCPU"`
	// Arch is the architecture of the nodes that can run the image. Empty means any.
	Arch string `json:"arch,omitempty"`
}

// Dir returns the campaign's directory.
func (m *Manifest) Dir(results string) string { return filepath.Join(results, campaignsDir, m.ID) }

// Cells returns the cells of the plan that were selected for this campaign.
func (m *Manifest) Cells() []plan.Cell { return m.Plan.CellsNamed(m.SelectedCells) }

// Subcommand returns the reckon subcommand that starts and resumes the campaign: "run", "test",
// "gate" or "chaos".
func (m *Manifest) Subcommand() string {
	if m.Test != nil {
		return testSubcommand
	}
	if m.Gate != nil {
		return "gate"
	}
	if m.Chaos != nil {
		return "chaos"
	}
	return "run"
}

// AllRuns returns every repetition of the chosen cells, whether finished or not.
func (m *Manifest) AllRuns() []PendingRun {
	var out []PendingRun
	for _, c := range m.Cells() {
		for n := 1; n <= c.Repetitions; n++ {
			out = append(out, PendingRun{Cell: c, Repetition: n})
		}
	}
	return out
}

// RunCount returns the total number of runs.
func (m *Manifest) RunCount() int { return len(m.AllRuns()) }

// Campaign is a campaign that this process has locked, so that no other process can run it.
type Campaign struct {
	Manifest
	lock *filelock.Lock
}

// CreateAndLock creates and locks a new campaign below results. Its ID is made of the time and the drill's
// name.
func CreateAndLock(results string, m Manifest, cells []plan.Cell) (*Campaign, error) {
	if err := m.choose(cells); err != nil {
		return nil, err
	}
	return m.create(results)
}

// choose stores the names of the cells to run and computes their predictions. It can be slow, and it
// writes nothing to disk.
func (m *Manifest) choose(cells []plan.Cell) error {
	m.Format, m.PlanHash, m.Predictions, m.SelectedCells = ManifestFormat, m.Plan.Hash(), map[string]PredictionSummary{}, nil
	if m.Test != nil {
		m.SelectedCells = plan.CellNames(cells)
		return nil
	}
	for _, c := range cells {
		key, err := SummarizePrediction(c)
		if err != nil {
			return err
		}
		m.SelectedCells, m.Predictions[c.Name] = append(m.SelectedCells, c.Name), key
	}
	return nil
}

// create writes the campaign's directory and locks it.
func (m *Manifest) create(results string) (*Campaign, error) {
	name := m.Plan.Drill
	if m.ShardInfo != nil {
		name += fmt.Sprintf("-%d-of-%d", m.ShardInfo.Shard.Number, m.ShardInfo.Shard.Total)
	}
	dir, err := MakeDir(results, m.StartTime, name)
	if err != nil {
		return nil, fmt.Errorf("creating the %s directory: %w", m.Noun(), err)
	}
	m.ID = filepath.Base(dir)
	c, err := m.lockDir(dir)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(m.write(filepath.Join(dir, ManifestFile)), m.writeFirstPage(dir)); err != nil {
		c.Unlock()
		return nil, errors.Join(fmt.Errorf("writing the %s manifest: %w", m.Noun(), err), os.RemoveAll(dir))
	}
	return c, nil
}

// Resume locks an existing campaign. name is an ID, LatestAlias, or a drill name, which selects
// that drill's newest campaign. It returns a *LockedError if another process holds the lock.
func Resume(results, name string) (*Campaign, error) {
	return resume(results, name, "run")
}

// ResumeGate locks an existing campaign that `reckon gate` started, so that it can be continued. name
// is a campaign ID, LatestAlias or a drill name.
func ResumeGate(results, name string) (*Campaign, error) {
	return resume(results, name, "gate")
}

func resume(results, name, subcommand string) (*Campaign, error) {
	m, err := find(results, name, subcommand)
	if err != nil {
		return nil, err
	}
	return m.lockDir(m.Dir(results))
}

// ReadManifestInDir reads the manifest in the campaign directory path and returns the enclosing results
// directory. m is nil if path has no manifest.
func ReadManifestInDir(path string) (m *Manifest, results string, err error) {
	file := filepath.Join(path, ManifestFile)
	if _, err := os.Lstat(file); err != nil {
		return nil, "", nil
	}
	m, err = read(file)
	return m, filepath.Dir(filepath.Dir(filepath.Clean(path))), err
}

// Find reads the manifest of a campaign without locking it. name is a campaign ID, LatestAlias, or a
// drill name, which selects that drill's newest campaign.
func Find(results, name string) (*Manifest, error) {
	return find(results, name, "")
}

// find considers only the campaigns of a subcommand, unless that is empty.
func find(results, name, subcommand string) (*Manifest, error) {
	kind := func(m *Manifest) bool { return subcommand == "" || m.Subcommand() == subcommand }
	all, err := List(results)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(m *Manifest) bool { return m.ID == name }); i >= 0 && !kind(all[i]) {
		return nil, fmt.Errorf("%s %s was started by another command; resume it with `reckon %s --resume`", nounFor(subcommand), name,
			all[i].Subcommand())
	}
	all = slices.DeleteFunc(all, func(m *Manifest) bool { return !kind(m) })
	if len(all) == 0 {
		return nil, fmt.Errorf("no %ss found in %s", nounFor(subcommand), results)
	}
	var names []string
	for _, m := range slices.Backward(all) {
		if name == LatestAlias || name == m.ID || name == m.Plan.Drill || name == m.Drill {
			return m, nil
		}
		names = append(names, m.ID, m.Plan.Drill)
	}
	if subcommand == testSubcommand {
		return nil, fmt.Errorf("no test %q in %s; --resume takes an ID, not a path, and the latest is %s", name, results, names[0])
	}
	return nil, fmt.Errorf("no campaign %q in %s%s; `reckon campaigns` lists them", name, results, suggest.DidYouMean(name, names))
}

// List reads the manifests of all campaigns, oldest first. It skips directories without a manifest,
// and files such as .DS_Store.
func List(results string) ([]*Manifest, error) {
	entries, err := os.ReadDir(filepath.Join(results, campaignsDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var out []*Manifest
	for _, e := range entries {
		m, err := read(filepath.Join(results, campaignsDir, e.Name(), ManifestFile))
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
			continue
		}
		if err != nil {
			return nil, err
		}
		m.ID = e.Name()
		out = append(out, m)
	}
	slices.SortStableFunc(out, func(a, b *Manifest) int { return a.StartTime.Compare(b.StartTime) })
	return out, nil
}

func read(file string) (*Manifest, error) {
	stored := &storedManifest{}
	m := &stored.Manifest
	err := cmp.Or(engine.ReadStoredJSON(file, stored), stored.unpack())
	if m.Format != "" && m.Format != ManifestFormat {
		return nil, fmt.Errorf("%s has the format %q, expected %s: it was written by another version of reckon; "+
			"use that version, or delete its directory", file, m.Format, ManifestFormat)
	}
	if err == nil && m.Format == "" {
		err = errors.New("format is missing")
	}
	if err == nil {
		err = m.validate()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w; restore the file that reckon wrote, or delete its directory", file, err)
	}
	m.addMissingRoles()
	return m, nil
}

// maxRuns limits the runs of a stored campaign, which are all listed in memory.
const maxRuns = 1_000_000

// validate checks the stored fields that become directory names or loop bounds. The file may come
// from another machine.
func (m *Manifest) validate() error {
	if m.Plan == nil {
		return errors.New("plan is missing")
	}
	names := [][2]string{{"id", m.ID}, {"plan.drill", m.Plan.Drill}}
	runs := 0
	for i, c := range m.Plan.Cells {
		names = append(names, [2]string{fmt.Sprintf("plan.cells[%d].drill", i), c.Drill})
		if c.Repetitions < 0 || c.Repetitions > maxRuns-runs {
			return fmt.Errorf("plan.cells[%d].repeat is %d, expected 1 to %d runs in the whole campaign", i, c.Repetitions, maxRuns)
		}
		runs += c.Repetitions
	}
	for _, name := range names {
		if strings.ContainsAny(name[1], "/\\\x00") || name[1] == ".." {
			return fmt.Errorf("%s is %q, expected a name and not a path", name[0], name[1])
		}
	}
	if err := m.validateSelection(); err != nil {
		return err
	}
	if m.Chaos != nil {
		return m.validateChaos()
	}
	if m.Test != nil && m.ShardInfo != nil && m.ShardInfo.Shard.Total <= MaxTestShards {
		return nil
	}
	if m.ShardInfo != nil && m.ShardInfo.Shard.Total > len(m.ShardInfo.AllCellNames) {
		return fmt.Errorf("part.shard is %s, expected at most one shard for each of the %d cells", m.ShardInfo.Shard,
			len(m.ShardInfo.AllCellNames))
	}
	return nil
}

// validateSelection checks that no cell has dropped out of the selection, which would hide its results.
func (m *Manifest) validateSelection() error {
	planned := sets.New(plan.CellNames(m.Plan.Cells)...)
	for i, name := range m.SelectedCells {
		if !planned.Has(name) {
			return fmt.Errorf("chosen[%d] is %q, expected the name of one of plan.cells", i, name)
		}
	}
	if missing := sets.List(sets.KeySet(m.Predictions).Delete(m.SelectedCells...)); len(missing) > 0 {
		return fmt.Errorf("chosen lacks %q, expected every cell that has a prediction under keys", missing[0])
	}
	return nil
}
