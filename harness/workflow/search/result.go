package search

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
)

// Result is the outcome of a search.
type Result struct {
	Versions []string `json:"versions"`
	// UnmodeledVersions are the versions that the model does not cover. It uses the nearest release
	// instead.
	UnmodeledVersions []string `json:"unread,omitempty"`
	// Notes list assumptions about the manifest and the versions.
	Notes []string `json:"notes,omitempty"`
	// SearchedDepth is the length up to which all sequences of actions were simulated.
	// StatesReached is the number of states that they reached. AllStatesExplored is set if longer
	// sequences reach no further states.
	SearchedDepth     int  `json:"moves"`
	StatesReached     int  `json:"states"`
	AllStatesExplored bool `json:"complete"`
	Interrupted       bool `json:"interrupted,omitempty"`
	// HitMemoryLimit is set if the search stopped before MaxMoves to save memory.
	HitMemoryLimit bool            `json:"crowded,omitempty"`
	Faults         []HarmfulScript `json:"faults"`
	// Information lists controller behaviour that is not specific to the workload. It does not fail the search.
	Information []HarmfulScript `json:"information,omitempty"`
	// OmittedFaultCount is the number of further faults. None has fewer moves than those in Faults.
	OmittedFaultCount int `json:"more"`
	// ProblemsNotFound lists the problems that were searched for but that no move sequence caused.
	ProblemsNotFound []string `json:"none"`
	ExitCode         int      `json:"exitCode"`
}

// A HarmfulScript is a sequence of moves that causes one or more problems in the model.
type HarmfulScript struct {
	Problems        []string `json:"what"`
	Descriptions    []string `json:"says"`
	SourceCitations []string `json:"basis"`
	Moves           []string `json:"script"`
	// AffectedReleases lists the release ranges that have the fault. NearestUnaffectedReleases is
	// the nearest range without it, and ExplainingSourceLines lists the upstream source lines that
	// explain the difference.
	AffectedReleases          []string `json:"on"`
	NearestUnaffectedReleases string   `json:"not,omitempty"`
	ExplainingSourceLines     []string `json:"because,omitempty"`
	// Workarounds are settings, as NAME=VALUE, each of which avoids the fault on its own.
	Workarounds []string `json:"safe,omitempty"`
	// Confirmations are the results on the real controller, one for each version.
	Confirmations []FaultConfirmation `json:"played,omitempty"`

	// moves counts the script's moves, excluding waits. occursWith reports whether the fault also
	// occurs with other parameters.
	moves      int
	occursWith func(params any) bool
}

// Run searches the model and returns up to MaxFaults faults, shortest first.
func (s *Search) Run(ctx context.Context) Result {
	out := s.target.find(ctx, s)
	out.Versions, out.ProblemsNotFound = s.versions, slices.Sorted(maps.Keys(s.limits))
	out.HitMemoryLimit = out.SearchedDepth < s.MaxMoves && !out.AllStatesExplored && ctx.Err() == nil
	out.UnmodeledVersions = slices.DeleteFunc(slices.Clone(s.versions), s.isModeled)
	for _, version := range s.versions {
		if note := scenario.UnconfirmedNote(s.component, scenario.ModelVersion(version)); note != "" && !slices.Contains(out.Notes, note) {
			out.Notes = append(out.Notes, note)
		}
	}
	if len(s.versions) > 1 {
		out.ProblemsNotFound = append(out.ProblemsNotFound, rolloutsearch.ViolationDiverges)
	}
	out.ProblemsNotFound = slices.DeleteFunc(out.ProblemsNotFound, func(what string) bool {
		return slices.ContainsFunc(slices.Concat(out.Faults, out.Information),
			func(w HarmfulScript) bool { return slices.Contains(w.Problems, what) })
	})
	if s.MaxFaults > 0 && len(out.Faults) > s.MaxFaults {
		out.Faults, out.OmittedFaultCount = out.Faults[:s.MaxFaults], len(out.Faults)-s.MaxFaults
	}
	for i, w := range out.Faults {
		if w.occursWith != nil {
			out.Faults[i].Workarounds = s.findWorkarounds(w)
		}
	}
	return out
}

// findWorkarounds returns, for each parameter, one plausible value that avoids the fault. It skips
// replicas, steps and partition, because the fault's moves may not fit a workload with other
// values.
func (s *Search) findWorkarounds(w HarmfulScript) []string {
	var out []string
	lastName := ""
	versions := map[string]string{s.component: scenario.ModelVersion(s.latest())}
	for _, v := range scenario.SingleParamVariants(s.scenario.Defaults(), s.params) {
		if v.Name != lastName && !slices.Contains([]string{"replicas", "steps", "partition"}, v.Name) &&
			v.IsValid(s.scenario, versions) && !w.occursWith(v.Params) {
			lastName = v.Name
			out = append(out, v.Name+"="+v.NewValue)
		}
	}
	return out
}

func formatBasis(basis ...sourceref.Basis) []string {
	return lists.Map(basis, func(b sourceref.Basis) string { return fmt.Sprintf("%s: %s", b, b.Note) })
}
