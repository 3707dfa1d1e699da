package upgradegate

import (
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
	"reckon.dev/reckon/scenarios/argorollouts/rolloutcases"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutstates"
)

// changeOptions returns what decides whether a change between the gate's versions is expected.
func (f *Gate) changeOptions() (changes.Options, error) {
	accept, err := f.acceptances()
	return changes.Options{OldRelease: scenario.ModelVersion(f.OldVersion),
		NewRelease: scenario.ModelVersion(f.NewVersion), Accept: accept}, err
}

// addCases adds the cases to a decision, with one entry for each cause of their differences.
func (f *Gate) addCases(d *gate.Decision, cases []*Case) (notes []string, err error) {
	o, err := f.changeOptions()
	if err != nil {
		return nil, err
	}
	entries, notes := changes.Group(lists.Map(cases, (*Case).forGrouping), o)
	for i, e := range entries {
		s := shrink(e, cases, o)
		entries[i].SetExample(s.example, s.needs)
		entries[i].Script = s.smallest.Script.Phrases()
		if entries[i].Command, err = f.repeatCommand(e.ID, s); err != nil {
			return nil, err
		}
	}
	results := caseResults(cases)
	d.AddCases(results, entries)
	if f.Cases != nil {
		d.Exercised = gate.ExercisedBy(f.Cases.Seed, results, rolloutcases.AllFeatures(), rolloutcases.NeverExercised())
	}
	return notes, nil
}

// changesDir is the directory of a campaign that holds a drill for each change.
const changesDir = "changes"

// repeatCommand returns a command that shows a change again. In a campaign, it saves the drill for that.
func (f *Gate) repeatCommand(id string, s *shrinking) ([]string, error) {
	command := []string{"reckon", "gate", f.Component, f.OldVersion, f.NewVersion}
	if f.KubernetesVersion != "" {
		command = append(command, "--kubernetes", f.KubernetesVersion)
	}
	switch {
	case f.Cases == nil:
		return append(command, "--drill", f.Drill, "--skip-upgrade"), nil
	case f.campaignDir == "":
		return append(command, "--seed", fmt.Sprint(f.Cases.Seed), "--case", strconv.Itoa(s.source.Number)), nil
	}
	file := filepath.Join(f.campaignDir, changesDir, id+".yaml")
	s.smallest.Features = nil
	// JSONToYAML accepts any YAML. It turns the entry's one line into blocks that a user can edit.
	text, err := yaml.JSONToYAML(drillOf("change", []drillEntry{{Name: rolloutstates.Name, Params: s.smallest}}))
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
