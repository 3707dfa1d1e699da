package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios"
)

// scenarioFamilies are the sections of the page, by directory below scenarios.
var scenarioFamilies = []struct{ dir, title string }{
	{"argorollouts", "Argo Rollouts"}, {"kubernetes", "Kubernetes"}, {"istiod", "istiod"},
	{"repeatable", "Generated cases of the gate"},
}

// A referenceEntry describes a parameter or a guard.
type referenceEntry struct {
	name, meaning string
	// value is the default of a parameter. It may differ between scenarios that share the entry.
	value string
	// unit is the unit of a guard's limit.
	unit string
}

func scenariosPage(t *testing.T, w io.Writer) {
	fmt.Fprintf(w, `# Scenarios

%s

A scenario is one test of a controller. `+"`reckon predict NAME`"+` simulates it, and `+"`reckon run NAME`"+` runs it on a real
controller. A guard is a safety limit. Set parameters with `+"`--set NAME=VALUE`"+`, and guard limits in a [drill file](drills.md).
Scenarios run on the `+"`embedded`"+` provider (simulated pods) unless their entry lists providers.

Each section starts with tables of the parameters and safety limits that several of its scenarios have. Parameters are shown with their defaults.
`+"`reckon scenarios NAME`"+` also prints their types and ranges, and the exact definition of each guard.
`, generatedNotice)
	titled := guardEntries(t)
	guards := func(s scenario.Scenario) []referenceEntry {
		return lists.Map(slices.Sorted(maps.Keys(s.Guards)), func(id string) referenceEntry {
			return cmp.Or(titled[s.Name+"/"+id], referenceEntry{name: id, meaning: s.Guards[id]})
		})
	}
	listed := 0
	for _, family := range scenarioFamilies {
		members := lists.Filter(scenarios.All(), func(s scenario.Scenario) bool {
			return strings.HasPrefix(scenarioDir(s), "scenarios/"+family.dir+"/")
		})
		listed += len(members)
		sharedParams, sharedGuards := sharedEntries(members, parameterEntries), sharedEntries(members, guards)
		fmt.Fprintf(w, "\n## %s\n", family.title)
		writeEntries(w, "Shared parameter", sharedParams, nil)
		writeEntries(w, "Shared guard", sharedGuards, nil)
		for _, s := range members {
			writeScenarioHeading(t, w, s)
			writeEntries(w, "Parameter", parameterEntries(s), sharedParams)
			writeEntries(w, "Guard", guards(s), sharedGuards)
		}
	}
	if listed != len(scenarios.All()) {
		t.Errorf("scenarioFamilies covers %d of %d scenarios", listed, len(scenarios.All()))
	}
}

func scenarioDir(s scenario.Scenario) string {
	return strings.TrimPrefix(reflect.TypeOf(s.Defaults()).Elem().PkgPath(), "reckon.dev/reckon/")
}

func writeScenarioHeading(t *testing.T, w io.Writer, s scenario.Scenario) {
	page := path.Join(scenarioDir(s), s.Name+".md") // a package with several scenarios has a page for each
	if _, err := os.Stat(path.Join(root, page)); err != nil {
		page = path.Join(scenarioDir(s), "README.md")
	}
	if _, err := os.Stat(path.Join(root, page)); err != nil {
		t.Errorf("%s has no page: %v", s.Name, err)
	}
	providers := lists.Filter(cluster.Providers(), func(provider string) bool {
		return len(cluster.CapabilitiesOf(provider).Missing(s.RequiredCapabilities(s.Defaults()))) == 0
	})
	summary := strings.ToUpper(s.Summary[:1]) + s.Summary[1:]
	if !strings.HasSuffix(summary, "?") && !strings.HasSuffix(summary, ".") {
		summary += "."
	}
	if !slices.Equal(providers, []string{cluster.DefaultProvider}) {
		summary += " Providers: " + strings.Join(providers, ", ") + "."
	}
	fmt.Fprintf(w, "\n### [%s](../%s)\n\n%s\n", s.Name, page, summary)
}

func parameterEntries(s scenario.Scenario) []referenceEntry {
	return lists.Map(scenario.DescribeParams(s.Defaults()), func(p scenario.Param) referenceEntry {
		if slices.ContainsFunc(p.Enum, func(choice string) bool { return !strings.Contains(p.Doc, choice) }) {
			p.Doc += " (`" + strings.Join(p.Enum, "`, `") + "`)"
		}
		if word := strings.Trim(p.Default, `"`); word != "" && !strings.ContainsAny(word, `" `) {
			p.Default = word
		}
		return referenceEntry{name: p.Name, meaning: p.Doc, value: p.Default}
	})
}

// guardEntries returns the title and unit of each guard, by SCENARIO/ID. Only a prediction has them, and
// some guards exist only with certain parameters or once a limit is set. So it predicts each committed
// recording and then the defaults, with a limit for each guard that is still missing.
func guardEntries(t *testing.T) map[string]referenceEntry {
	files, err := filepath.Glob(filepath.Join(root, "results/baselines/*/*", engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	entries := map[string]referenceEntry{}
	add := func(s scenario.Scenario, predict func(limits map[string]float64) (judge.Prediction, error)) {
		for id := range s.Guards {
			if _, found := entries[s.Name+"/"+id]; found || strings.HasSuffix(id, scenario.PerServiceSuffix) {
				continue
			}
			p, err := predict(map[string]float64{id: 1})
			if err != nil {
				t.Fatal(err)
			}
			for _, g := range p.Guards {
				if g.ID == id {
					entries[s.Name+"/"+id] = referenceEntry{name: id, meaning: g.Title, unit: p.GuardUnit(g)}
				}
			}
		}
	}
	for _, file := range files {
		h := readHeader(t, file)
		if s, err := scenarios.Get(h.Scenario); err == nil { // imported runs are not on the page
			add(s, func(limits map[string]float64) (judge.Prediction, error) {
				h.Guards = limits
				return engine.PredictFromHeader(h)
			})
		}
	}
	for _, s := range scenarios.All() {
		add(s, func(limits map[string]float64) (judge.Prediction, error) { return predictDefaults(s, limits) })
	}
	return entries
}

func predictDefaults(s scenario.Scenario, limits map[string]float64) (judge.Prediction, error) {
	p, err := plan.New(drills.ForScenario(s.Name), plan.Overrides{}, rolloutvalidation.Validator)
	if err != nil {
		return judge.Prediction{}, err
	}
	c := p.Cells[0]
	_, params, err := c.LoadScenario()
	if err != nil {
		return judge.Prediction{}, err
	}
	return s.Predict(params, scenario.PredictionInput{Versions: plan.ModelVersions(c.Versions),
		Capabilities: cluster.CapabilitiesOf(c.Provider), Guards: limits})
}

func readHeader(t *testing.T, file string) recording.Header {
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	h, err := recording.ReadHeader(f)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// sharedEntries returns the entries that several scenarios describe alike, sorted by name. If a name
// has several such descriptions, it returns the most common one.
func sharedEntries(all []scenario.Scenario, entriesOf func(scenario.Scenario) []referenceEntry) []referenceEntry {
	uses, best := map[referenceEntry]int{}, map[string]referenceEntry{}
	for _, s := range all {
		for _, e := range entriesOf(s) {
			e.value = ""
			uses[e]++
			if uses[e] > max(1, uses[best[e.name]]) {
				best[e.name] = e
			}
		}
	}
	return lists.Map(slices.Sorted(maps.Keys(best)), func(name string) referenceEntry { return best[name] })
}

// writeEntries writes a table of entries. Those in shared are only named, in a line below it.
func writeEntries(w io.Writer, kind string, entries, shared []referenceEntry) {
	var rows, names []string
	head := "| Meaning |\n|---|---|"
	hasUnits := slices.ContainsFunc(entries, func(e referenceEntry) bool { return e.unit != "" })
	if hasUnits {
		head = "| Meaning | Unit |\n|---|---|---|"
	}
	for _, e := range entries {
		label := "`" + strings.TrimSuffix(e.name+"="+e.value, "=") + "`"
		e.value = ""
		if slices.Contains(shared, e) {
			names = append(names, label)
			continue
		}
		row := fmt.Sprintf("| %s | %s |", escapeCell(label), escapeCell(e.meaning))
		if hasUnits {
			row += " " + e.unit + " |"
		}
		rows = append(rows, row+"\n")
	}
	if len(rows) > 0 {
		fmt.Fprintf(w, "\n| %s %s\n%s", kind, head, strings.Join(rows, ""))
	}
	if len(names) > 0 {
		what := map[string]string{"Guard": "safety limits", "Parameter": "parameters"}[kind]
		fmt.Fprintf(w, "\nIt has these %s from the shared table above: %s\n", what, strings.Join(names, ", "))
	}
}
