package upgradegate

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// Releases returns the options that select the known changes between the gate's versions.
func (f *Gate) Releases() changes.Options {
	return changes.Options{Component: f.Component, OldRelease: scenario.ModelVersion(f.OldVersion),
		NewRelease: scenario.ModelVersion(f.NewVersion)}
}

// changeOptions returns what decides whether a change between the gate's versions is expected.
func (f *Gate) changeOptions() (o changes.Options, err error) {
	o = f.Releases()
	o.Accept, err = f.acceptances()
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

// addExamples gives each entry the smallest case that has shown it, and a command that runs a drill which has.
func (f *Gate) addExamples(entries []changes.Entry, cases []*Case, o changes.Options) (err error) {
	for i := range entries {
		e := &entries[i]
		source := caseNumbered(cases, e.Example.Case)
		made, drill := source.madeMoves(e.Example.Move), source.Params
		if s := shrink(*e, cases, o); s.isShown {
			e.SetExample(s.example, s.needs, o)
			source, made, drill = s.source, s.smallest, s.smallest
		}
		e.Script = made.Script.Phrases()
		if !e.IsSteady() || source.Old.Runs[0].IsLegacy { // this release would not make the same moves
			continue
		}
		if e.Command, err = f.prepareRepeat(*e, source.Number, drill); err != nil {
			return err
		}
	}
	return nil
}

// changesDir is the directory of a campaign that holds a drill for each change.
const changesDir = "changes"

// prepareRepeat returns a command that shows a change again. In a campaign, it saves the drill that the command runs.
func (f *Gate) prepareRepeat(e changes.Entry, number int, drill statescript.Params) ([]string, error) {
	command := []string{"reckon", "gate", f.Component, f.OldVersion, f.NewVersion}
	if f.KubernetesVersion != "" {
		command = append(command, "--kubernetes", f.KubernetesVersion)
	}
	switch {
	case f.Cases == nil:
		return append(command, "--drill", f.Drill, "--skip-upgrade"), nil
	case f.isUserCase(number) && (f.campaignDir == "" || e.Known != nil):
		// Whether a known change fails can depend on the user's Rollouts.
		reference, flag := f.userRollouts()
		if len(f.Cases.Only) > 0 {
			command = append(command, "--case", strings.Join(lists.Map(f.Cases.Only, strconv.Itoa), ","))
		}
		return append(command, "--seed", fmt.Sprint(f.Cases.Seed), flag, reference), nil
	case f.campaignDir == "":
		return append(command, "--seed", fmt.Sprint(f.Cases.Seed), "--case", strconv.Itoa(number)), nil
	}
	file := filepath.Join(f.campaignDir, changesDir, e.ID+".yaml")
	drill.Features, drill.Notes = nil, nil
	entry := drillEntry{Name: drill.ScenarioName(), Params: drill}
	// JSONToYAML accepts any YAML. It turns the entry's one line into blocks that a user can edit.
	text, err := yaml.JSONToYAML(drillOf("change", []drillEntry{entry}))
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o755)
	}
	if err == nil {
		err = atomicfile.WriteFile(file, text)
	}
	if err != nil {
		return nil, fmt.Errorf("saving the drill of the change %s: %w", e.ID, err)
	}
	return append(command, "--drill", file, "--skip-upgrade"), nil
}
