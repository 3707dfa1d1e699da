package campaign

import (
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/scorecard"
)

// ScorecardFile holds the JSON result of a test in its campaign's directory.
const ScorecardFile = "scorecard.json"

const testSubcommand = "test"

// MaxTestShards limits the shards of a test. Unlike a drill, a test may have more shards than cells,
// because the number of its cells follows the repository.
const MaxTestShards = 1000

// TestSpec holds what `reckon test` derived from a repository. With the plan, it is enough to run the
// test and to fill in its scorecard on a machine that does not have the repository.
type TestSpec struct {
	// Selection lists the arguments that chose the workloads and questions. A history stores them
	// as the name of the test.
	Selection []string `json:"selection"`
	// Drill is the text of the generated drill. It is empty if nothing has to run.
	Drill     string         `json:"drill,omitempty"`
	Scorecard scorecard.Plan `json:"sheet"`
}

// askTheSame reports whether two tests have the same rows and unread inputs, or both are nil. Equal plans
// do not imply that, because some answers need no run.
func askTheSame(a, b *TestSpec) bool {
	if a == nil || b == nil {
		return a == b
	}
	sameEntry := func(x, y scorecard.PlannedQuestion) bool {
		return x.Question == y.Question && len(x.CertainProblems) == len(y.CertainProblems)
	}
	sameRow := func(x, y scorecard.Row) bool {
		return x.Name == y.Name && slices.EqualFunc(x.Questions, y.Questions, sameEntry)
	}
	return len(a.Scorecard.Unread) == len(b.Scorecard.Unread) && slices.EqualFunc(a.Scorecard.Rows, b.Scorecard.Rows, sameRow)
}

// FindTest reads the manifest of the test in a campaign's directory, or of the newest test in a results
// directory, and returns the results directory. m is nil if there is no test.
func FindTest(dir string) (m *Manifest, results string, err error) {
	m, results, err = ReadManifestInDir(dir)
	all := []*Manifest{m}
	if m == nil && err == nil {
		results = dir
		all, err = List(dir)
	}
	if err != nil {
		return nil, "", err
	}
	for _, m := range slices.Backward(all) {
		if m.Test != nil {
			return m, results, nil
		}
	}
	return nil, "", nil
}

// ResumeTest is like Resume for a campaign that `reckon test` started.
func ResumeTest(results, name string) (*Campaign, error) {
	return resume(results, name, testSubcommand)
}

// TestRunLabel returns the label in the name of a test's cell, "scenario[label,component=version]".
func TestRunLabel(cell string) string {
	_, labels, ok := strings.Cut(cell, "[")
	if !ok {
		return cell
	}
	label, _, _ := strings.Cut(strings.TrimSuffix(labels, "]"), ",")
	return label
}

// Noun returns what messages call the campaign.
func (m *Manifest) Noun() string { return nounFor(m.Subcommand()) }

// nounFor returns what a subcommand calls its campaigns. Users of `reckon test` need not know that term.
func nounFor(subcommand string) string {
	if subcommand == testSubcommand {
		return "test"
	}
	return "campaign"
}

// DeferredCells returns the cells of a test that run only to explain harm, and have not been selected for that.
// Tests of older versions of Reckon have selected them from the start, perhaps for another shard.
func (m *Manifest) DeferredCells() sets.Set[string] {
	if m.Test == nil {
		return nil
	}
	out := m.Test.Scorecard.DeferredCells().Delete(m.SelectedCells...)
	if m.ShardInfo != nil {
		out.Delete(m.ShardInfo.AllCellNames...)
	}
	return out
}

// Select adds cells of its plan to a test, and saves its manifest.
func (c *Campaign) Select(results string, names []string) error {
	c.SelectedCells = append(c.SelectedCells, names...)
	return c.write(filepath.Join(c.Dir(results), ManifestFile))
}
