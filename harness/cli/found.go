package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
)

// found is what a search tells, as JSON.
type found struct {
	Versions []string `json:"versions"`
	// Unread are those of them that the model has not read: it answers for the nearest.
	Unread []string `json:"unread,omitempty"`
	// Notes are what was assumed of the manifest.
	Notes []string `json:"notes,omitempty"`
	// Moves is how many moves the scripts had that were all looked at, States where they led.
	// Complete: longer scripts lead nowhere else.
	Moves       int  `json:"moves"`
	States      int  `json:"states"`
	Complete    bool `json:"complete"`
	Interrupted bool `json:"interrupted,omitempty"`
	// Crowded: it ended before the moves that were asked for, as more would take too much memory.
	Crowded bool    `json:"crowded,omitempty"`
	Faults  []wrong `json:"faults"`
	// More is how many others were found, of as many moves or more.
	More int `json:"more"`
	// None are the things that go wrong after no script.
	None     []string `json:"none"`
	ExitCode int      `json:"exitCode"`
}

// wrong is one script after which something goes wrong.
type wrong struct {
	What   []string `json:"what"`
	Says   []string `json:"says"`
	Basis  []string `json:"basis"`
	Script []string `json:"script"`
	// On are the lines of releases that have it. Not is the nearest without it, Because the
	// places that make the difference.
	On      []string `json:"on"`
	Not     string   `json:"not,omitempty"`
	Because []string `json:"because,omitempty"`
	// Safe are values of single parameters with which it does not go wrong.
	Safe []string `json:"safe,omitempty"`
	// Played is what the real controller did, a run for each version.
	Played []played `json:"played,omitempty"`

	// moves leaves out what only waits; with says whether the same goes wrong with other parameters.
	moves int
	with  func(params any) bool
}

// find searches, and tells the first of what it finds.
func (s *sought) find(ctx context.Context) found {
	out := s.quarry.find(ctx, s)
	out.Versions, out.None = s.versions, slices.Sorted(maps.Keys(s.limits))
	out.Crowded = out.Moves < s.moves && !out.Complete && ctx.Err() == nil
	out.Unread = slices.DeleteFunc(slices.Clone(s.versions), s.read)
	for _, version := range s.versions {
		if note := scenario.UnconfirmedNote(s.component, scenario.ModelVersion(version)); note != "" {
			out.Notes = add(out.Notes, note)
		}
	}
	if len(s.versions) > 1 {
		out.None = append(out.None, rolloutsearch.Otherwise)
	}
	out.None = slices.DeleteFunc(out.None, func(what string) bool {
		return slices.ContainsFunc(out.Faults, func(w wrong) bool { return slices.Contains(w.What, what) })
	})
	if s.most > 0 && len(out.Faults) > s.most {
		out.Faults, out.More = out.Faults[:s.most], len(out.Faults)-s.most
	}
	for i, w := range out.Faults {
		if w.with != nil {
			out.Faults[i].Safe = s.safe(w)
		}
	}
	return out
}

// safe finds parameters on which a fault hangs: one value of each, as somebody might set it.
// With other replicas, steps or partition it is another subject, and the script may not fit it.
func (s *sought) safe(w wrong) []string {
	var out []string
	said := ""
	versions := map[string]string{s.component: scenario.ModelVersion(s.latest())}
	for _, v := range scenario.Variants(s.scenario.Defaults(), s.params) {
		if v.Name != said && !slices.Contains([]string{"replicas", "steps", "partition"}, v.Name) && v.Accepted(s.scenario, versions) && !w.with(v.Params) {
			said = v.Name
			out = append(out, v.Name+"="+v.Then)
		}
	}
	return out
}

// add appends texts that are not there yet.
func add(all []string, more ...string) []string {
	for _, text := range more {
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

func texts(basis ...rollouts.Basis) []string {
	var out []string
	for _, b := range basis {
		out = append(out, fmt.Sprintf("%s: %s", b, b.Note))
	}
	return out
}

func (a *app) printFound(s *sought, out found) error {
	if s.output == "json" {
		return encode(a.Out, out)
	}
	page := a.page()
	page.Text("", s.about())
	for _, note := range out.Notes {
		page.Text("note: ", note)
	}
	for i, w := range out.Faults {
		page.Text("", "")
		s.print(page, i+1, w)
	}
	page.Text("", "")
	page.Text("", out.ending())
	return page.Err()
}

// about says what was looked at.
func (s *sought) about() string {
	what := strings.Join(append([]string{cmp.Or(s.name(s), "defaults")}, s.Set...), ", ")
	return fmt.Sprintf("%s: %s %s", what, s.title, strings.Join(s.versions, " to "))
}

func (s *sought) print(page *report.Page, n int, w wrong) {
	page.Text(fmt.Sprintf("%d  ", n), fmt.Sprintf("%s after %s: %s", strings.ToUpper(strings.Join(w.What, ", ")), counted(w.moves, "move"), strings.Join(w.Script, ", ")))
	for _, text := range w.Says {
		page.Text("   ", text)
	}
	for _, text := range w.Basis {
		page.Text("   decided by ", text)
	}
	page.Text("   ", w.lines())
	if len(w.Safe) > 0 {
		page.Text("   not with ", strings.Join(w.Safe, ", or "))
	}
	for _, run := range w.Played {
		page.Text("   played on ", run.String())
	}
	page.Text("   ", s.command(w.Script))
}

func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// lines says which releases have it.
func (w wrong) lines() string {
	if w.Not == "" {
		first, _, _ := strings.Cut(w.On[0], "-")
		return "on every release that the model knows, v" + first + " to v" + w.On[len(w.On)-1]
	}
	out := fmt.Sprintf("on v%s; not on v%s", strings.Join(w.On, ", v"), w.Not)
	if len(w.Because) > 0 {
		out += ", because of " + strings.Join(w.Because, "; ")
	}
	return out
}

// command plays a script on the real controller.
func (s *sought) command(script []string) string {
	words := []string{"reckon run scenario:" + s.scenario.Name()}
	if s.manifest() != "" {
		words = append(words, "--"+s.scenario.Name(), quoted(s.manifest()))
	}
	for _, set := range s.Set {
		words = append(words, "--set", quoted(set))
	}
	words = append(words, "--set", quoted("script=["+strings.Join(script, ", ")+"]"))
	return strings.Join(append(words, "--version", quoted(s.component+"="+s.latest())), " ")
}

// quoted is a word as a shell takes it.
func quoted(word string) string {
	if !strings.ContainsAny(word, " \t\n\"'\\$`&|;<>()[]{}*?!#~") {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// ending says how far the search went, and what it did not find.
func (f found) ending() string {
	var out []string
	if f.More > 0 {
		out = append(out, fmt.Sprintf("Found: %d more, of as many moves or more (--most 0).", f.More))
	}
	all := "all scripts of up to " + counted(f.Moves, "move")
	if f.Complete {
		all = "all scripts, however long"
	}
	if len(f.Unread) > 0 {
		out = append(out, fmt.Sprintf("The model has not read %s, and answers for the nearest release that it has.", strings.Join(f.Unread, " and ")))
	}
	if f.Crowded {
		out = append(out, "More moves would take too much memory.")
	}
	if f.Interrupted {
		out = append(out, "Interrupted.")
	}
	if len(f.None) > 0 && f.Moves > 0 {
		none := "None"
		if len(f.Versions) > 1 {
			none = "None that is new in " + f.Versions[1]
		}
		out = append(out, fmt.Sprintf("%s: %s.", none, strings.Join(f.None, ", ")))
	}
	return strings.Join(append(out, fmt.Sprintf("Played on the model: %s, which lead to %d states.", all, f.States)), " ")
}

// foundSummary tells the drill files that a search may replace.
const foundSummary = "what reckon search found"

// write writes the drill file that is asked for. Where nothing was found, that of an earlier search goes.
func (s *sought) write(all []wrong) error {
	if s.file == "" {
		return nil
	}
	if len(all) == 0 {
		if err := os.Remove(s.file); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := s.drill(all, filepath.Dir(s.file))
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(s.file, text)
}

// drill is a drill file that plays scripts, as it stands in a directory.
func (s *sought) drill(all []wrong, dir string) ([]byte, error) {
	type spec struct {
		Scenarios []drills.Scenario `json:"scenarios"`
	}
	file := struct {
		APIVersion string          `json:"apiVersion"`
		Kind       string          `json:"kind"`
		Metadata   drills.Metadata `json:"metadata"`
		Spec       spec            `json:"spec"`
	}{drills.APIVersion, drills.Kind, drills.Metadata{Name: "found", Summary: foundSummary}, spec{[]drills.Scenario{}}}
	for i, w := range all {
		params, err := s.parameters(w.Script, dir)
		if err != nil {
			return nil, err
		}
		var versions []any
		for _, version := range s.versions {
			versions = append(versions, version)
		}
		file.Spec.Scenarios = append(file.Spec.Scenarios, drills.Scenario{
			Name: s.scenario.Name(), Label: labelOf(i, w), Params: params,
			Matrix: map[string][]any{s.component: versions},
		})
	}
	raw, err := json.Marshal(file)
	if err != nil {
		return nil, err
	}
	return yaml.JSONToYAML(raw)
}

// labelOf tells cells apart.
func labelOf(i int, w wrong) string { return fmt.Sprintf("%d %s", i+1, strings.Join(w.What, " ")) }

// parameters are those that a drill in a directory gives, with a script.
func (s *sought) parameters(script []string, dir string) (map[string]any, error) {
	raw, err := json.Marshal(s.params)
	if err != nil {
		return nil, err
	}
	var all map[string]any
	if err := json.Unmarshal(raw, &all); err != nil {
		return nil, err
	}
	out := map[string]any{"script": script}
	if file, _ := all[s.scenario.Name()].(string); file != "" {
		if file, err = from(dir, file); err != nil {
			return nil, err
		}
		out[s.scenario.Name()] = file
	}
	for _, set := range s.Set {
		name, _, _ := strings.Cut(set, "=")
		out[name] = all[name]
	}
	return out, nil
}

// from is a file as it is named from a directory.
func from(dir, file string) (string, error) {
	if filepath.IsAbs(file) {
		return file, nil
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	if file, err = filepath.Abs(file); err != nil {
		return "", err
	}
	return filepath.Rel(dir, file)
}
