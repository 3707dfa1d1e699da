package search

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
)

// found is what a search tells, as JSON.
type Result struct {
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
	Faults  []Fault `json:"faults"`
	// More is how many others were found, of as many moves or more.
	More int `json:"more"`
	// None are the things that go wrong after no script.
	None     []string `json:"none"`
	ExitCode int      `json:"exitCode"`
}

// wrong is one script after which something goes wrong.
type Fault struct {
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
	Played []Confirmation `json:"played,omitempty"`

	// moves leaves out what only waits; with says whether the same goes wrong with other parameters.
	moves int
	with  func(params any) bool
}

// find searches, and tells the first of what it finds.
func (s *Search) Run(ctx context.Context) Result {
	out := s.quarry.find(ctx, s)
	out.Versions, out.None = s.versions, slices.Sorted(maps.Keys(s.limits))
	out.Crowded = out.Moves < s.MaxMoves && !out.Complete && ctx.Err() == nil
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
		return slices.ContainsFunc(out.Faults, func(w Fault) bool { return slices.Contains(w.What, what) })
	})
	if s.MaxFaults > 0 && len(out.Faults) > s.MaxFaults {
		out.Faults, out.More = out.Faults[:s.MaxFaults], len(out.Faults)-s.MaxFaults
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
func (s *Search) safe(w Fault) []string {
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
