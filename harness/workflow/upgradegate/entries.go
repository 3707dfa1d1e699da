package upgradegate

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
)

// changeOptions returns what decides whether a change between the gate's versions is expected.
func (f *Gate) changeOptions() (changes.Options, error) {
	accept, err := f.acceptances()
	o := changes.Options{Component: f.Component, OldRelease: scenario.ModelVersion(f.OldVersion),
		NewRelease: scenario.ModelVersion(f.NewVersion), Accept: accept}
	if f.Cases != nil {
		o.Workloads, o.HasAllWorkloads = f.Cases.Workloads, len(f.Cases.Workloads) > 0 && len(f.Cases.Unread) == 0
	}
	return o, err
}

// addCases adds the cases to a decision, with one entry for each cause of their differences, and one for each
// problem that both versions have.
func (f *Gate) addCases(d *gate.Decision, cases []*Case) (notes []string, err error) {
	o, err := f.changeOptions()
	if err != nil {
		return nil, err
	}
	compared := lists.Map(cases, (*Case).forGrouping)
	entries, notes := changes.Group(compared, o)
	d.Problems = changes.GroupProblems(compared, o)
	if err := cmp.Or(f.addExamples(entries, cases, o), f.addExamples(d.Problems, cases, o)); err != nil {
		return nil, err
	}
	changes.Sort(entries)
	results := caseResults(cases)
	d.AddCases(results, entries)
	if f.Cases != nil {
		table := casegen.TableOf(f.Component)
		d.Exercised = gate.ExercisedBy(f.Cases.Seed, results, table.AllFeatures(), table.NeverExercised)
		d.AddWorkloads(f.Cases.Workloads, f.Cases.Unread, results)
	}
	return notes, nil
}

// addExamples gives each entry the smallest case that has shown it, and a command that repeats that.
func (f *Gate) addExamples(entries []changes.Entry, cases []*Case, o changes.Options) (err error) {
	for i, e := range entries {
		s := shrink(e, cases, o)
		entries[i].SetExample(s.example, s.needs, o)
		entries[i].Script = s.smallest.Script.Phrases()
		if entries[i].Command, err = f.prepareRepeat(e.ID, s); err != nil {
			return err
		}
	}
	return nil
}

// changesDir is the directory of a campaign that holds a drill for each change.
const changesDir = "changes"

// prepareRepeat returns a command that shows a change again. In a campaign, it saves the drill that the command runs.
func (f *Gate) prepareRepeat(id string, s *shrinking) ([]string, error) {
	command := []string{"reckon", "gate", f.Component, f.OldVersion, f.NewVersion}
	if f.KubernetesVersion != "" {
		command = append(command, "--kubernetes", f.KubernetesVersion)
	}
	switch {
	case f.Cases == nil:
		return append(command, "--drill", f.Drill, "--skip-upgrade"), nil
	case f.isUserCase(s.source.Number) && (f.campaignDir == "" || s.entry.Known != nil):
		// Whether a known change fails can depend on the user's Rollouts.
		reference, flag := f.userRollouts()
		return append(command, "--seed", fmt.Sprint(f.Cases.Seed), flag, reference), nil
	case f.campaignDir == "":
		return append(command, "--seed", fmt.Sprint(f.Cases.Seed), "--case", strconv.Itoa(s.source.Number)), nil
	}
	file := filepath.Join(f.campaignDir, changesDir, id+".yaml")
	s.smallest.Features, s.smallest.Notes = nil, nil
	entry := drillEntry{Name: s.smallest.ScenarioName(), Params: s.smallest}
	// JSONToYAML accepts any YAML. It turns the entry's one line into blocks that a user can edit.
	text, err := yaml.JSONToYAML(drillOf("change", []drillEntry{entry}))
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o755)
	}
	if err == nil {
		err = atomicfile.WriteFile(file, text)
	}
	if err != nil {
		return nil, fmt.Errorf("saving the drill of the change %s: %w", id, err)
	}
	return append(command, "--drill", file, "--skip-upgrade"), nil
}
