package findings

import "slices"

// Report is what was asked, and what was found.
type Report struct {
	// Version is that of Argo Rollouts.
	Version string `json:"version"`
	// Rollouts are all that there are.
	Rollouts []Rollout `json:"rollouts"`
	// Workloads are all Deployments and StatefulSets.
	Workloads []Rollout `json:"workloads,omitempty"`
	// Findings are Rollouts that are harmed, and what could not be checked.
	Findings []Finding `json:"findings"`
	// Accepted are those with which somebody lives.
	Accepted []Finding `json:"accepted,omitempty"`
	// Aside are findings that fail nothing: those that wait behind an edit which somebody may
	// make, and those that come of the controller or the situation itself, as no edit of the
	// Rollout mends them.
	Aside []Finding `json:"aside,omitempty"`
	// Unasked are questions that scenarios do not take of some Rollouts.
	Unasked []Unasked `json:"unasked,omitempty"`
	// Guards say what the numbers of those that are broken are.
	Guards map[string]string `json:"guards,omitempty"`
	// Notes are what a reader must know beside.
	Notes []string `json:"notes,omitempty"`
	// Caveats are the Notes that limit the verdict, such as a version that no model covers. The
	// formats for CI show only these. Place is zero if a caveat applies to the whole check.
	Caveats []Warning `json:"-"`
	// Warnings are unknown and duplicated fields. They do not fail the check.
	Warnings []Warning `json:"warnings,omitempty"`
	// Change is what became of the findings of another state or version, nil if there is none.
	Change *Change `json:"change,omitempty"`
}

// Warning is a remark about one line of a file.
type Warning struct {
	Place Place  `json:"place"`
	Text  string `json:"text"`
}

// AddCaveats adds notes that limit the verdict, and skips those that the report already has.
func (r *Report) AddCaveats(at Place, texts ...string) {
	for _, text := range texts {
		if caveat := (Warning{at, text}); !slices.Contains(r.Caveats, caveat) {
			r.Caveats, r.Notes = append(r.Caveats, caveat), append(r.Notes, text)
		}
	}
}

// AllNotes returns the warnings, each with its place, and then the notes.
func (r *Report) AllNotes() []string {
	var out []string
	for _, w := range r.Warnings {
		out = append(out, w.Place.String()+": "+w.Text)
	}
	return append(out, r.Notes...)
}

// Rollout is one that was checked.
type Rollout struct {
	Name     string `json:"name"`
	Manifest Place  `json:"manifest"`
}

// Unasked is a situation that some Rollouts were not asked about.
type Unasked struct {
	Situation string `json:"situation"`
	When      string `json:"when"`
	Rollouts  int    `json:"rollouts"`
	// Why is the reason for one of them.
	Why string `json:"why"`
}

// Unchecked is the situation of findings about what nobody could ask anything of.
const Unchecked = "unchecked"

// Counts are how many Rollouts are harmed, and how much could not be checked.
func (r *Report) Counts() (unsafe, unchecked int) {
	seen := map[Rollout]bool{}
	for _, f := range r.Findings {
		if f.Situation == Unchecked {
			unchecked++
		} else {
			seen[f.Of()] = true
		}
	}
	return len(seen), unchecked
}

// Of is the Rollout.
func (f Finding) Of() Rollout { return Rollout{f.Rollout, f.Manifest} }

// Accept sets findings apart that there is a reason to live with, "" if there is none.
func (r *Report) Accept(reason func(Finding) string) {
	r.Findings = slices.DeleteFunc(r.Findings, func(f Finding) bool {
		if f.Accepted = reason(f); f.Accepted == "" {
			return false
		}
		r.Accepted = append(r.Accepted, f)
		return true
	})
}

// Failing are the findings that count: beside another state or version what is new.
func (r *Report) Failing() []Finding {
	if r.Change != nil {
		return r.Change.Come
	}
	return r.Findings
}
