package changes

import (
	"cmp"
	"embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/mod/semver"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

//go:embed *.yaml
var tableFiles embed.FS

// repositories maps the components that have a table to their repositories on GitHub.
var repositories = map[string]string{"argo-rollouts": "argoproj/argo-rollouts", "kubernetes": "kubernetes/kubernetes"}

// Known says where a change comes from.
type Known struct {
	// Release lists the first release with the change in each minor version.
	Release string `json:"release"`
	// Reference is the URL of the pull request. It is empty if the change is unexplained.
	Reference string `json:"reference,omitempty"`
	// IsUndone is set if the gate tests a downgrade.
	IsUndone bool `json:"undone,omitempty"`
}

// A row is one change or problem in a component's table. argo-rollouts.yaml describes the fields.
type row struct {
	known.Row
	Pull        int                  `json:"pull"`
	Unannounced bool                 `json:"unannounced"`
	Effect      Effect               `json:"effect"`
	Breaks      []states.Guarantee   `json:"breaks"`
	Matters     string               `json:"matters"`
	Needs       []string             `json:"needs"`
	When        []string             `json:"when"`
	After       []string             `json:"after"`
	Moves       []recording.MoveKind `json:"moves"`
	Changes     []pattern            `json:"changes"`
	With        []pattern            `json:"with"`
	IsUntested  bool                 `json:"untested"`
	NewField    string               `json:"newField"`

	isUndone bool
}

// loadRows returns the table of each component.
var loadRows = sync.OnceValue(func() map[string][]row {
	out := map[string][]row{}
	for component, repository := range repositories {
		var rows []row
		text, err := tableFiles.ReadFile(component + ".yaml")
		if err = cmp.Or(err, yaml.UnmarshalStrict(text, &rows)); err != nil {
			panic(fmt.Sprintf("%s.yaml: %v", component, err)) // the file is embedded, and a test loads it
		}
		for i := range rows {
			if rows[i].Pull != 0 {
				rows[i].Reference = fmt.Sprintf("https://github.com/%s/pull/%d", repository, rows[i].Pull)
			}
		}
		out[component] = rows
	}
	return out
})

func (o Options) rows() []row {
	if !semver.IsValid(o.OldRelease) || !semver.IsValid(o.NewRelease) {
		return nil
	}
	return loadRows()[o.Component]
}

// changeRows returns the changes that only one of the two releases has.
func (o Options) changeRows() (out []*row) {
	for _, r := range o.rows() {
		r.isUndone = r.IsIn(o.OldRelease)
		if r.Effect != Existing && r.isUndone != r.IsIn(o.NewRelease) {
			out = append(out, &r)
		}
	}
	return out
}

// problemRows returns the problems that the new release may have.
func (o Options) problemRows() (out []*row) {
	for _, r := range o.rows() {
		if r.Effect == Existing && r.IsIn(o.NewRelease) {
			out = append(out, &r)
		}
	}
	return out
}

func (r *row) features() []feature {
	return lists.Map(r.Needs, func(need string) feature { return strings.Split(need, " or ") })
}

func (r *row) isPossibleWith(fields []string) bool {
	return !slices.ContainsFunc(r.features(), func(f feature) bool { return !f.isIn(fields) })
}

// appliesTo reports whether a step meets the row's precondition. The requests of a whole script meet any.
func (r *row) appliesTo(d states.Difference) bool {
	holdsAfter := func(c states.Condition) bool { return slices.Contains(d.LaterConditions, c) }
	holds := func(c states.Condition) bool { return holdsAfter(c) || slices.Contains(d.Conditions, c) }
	isItsMove := r.Moves == nil || slices.Contains(r.Moves, d.Kind)
	return d.Move == 0 || isItsMove && areMet(r.When, holds) && areMet(r.After, holdsAfter)
}

// fitsSettings reports whether a workload that starts with some conditions can ever meet the row's. They are nil if
// they are unknown.
func (r *row) fitsSettings(first []states.Condition) bool {
	canHold := func(c states.Condition) bool { return !c.IsSetting() || slices.Contains(first, c) }
	return first == nil || areMet(slices.Concat(r.When, r.After), canHold)
}

// areMet reports whether one alternative of each requirement, such as "aborted or paused", holds.
func areMet(requirements []string, holds func(states.Condition) bool) bool {
	isMet := func(name string) bool { return holds(states.Condition(name)) }
	return !slices.ContainsFunc(requirements, func(alternatives string) bool {
		return !slices.ContainsFunc(strings.Split(alternatives, " or "), isMet)
	})
}

// isShownBy reports whether a change of a step is the row's own.
func (r *row) isShownBy(c states.Change, d states.Difference) bool { return r.matches(r.Changes, c, d) }

// covers reports whether the row explains a change of a step that shows it.
func (r *row) covers(c states.Change, d states.Difference) bool {
	return r.isShownBy(c, d) || r.matches(r.With, c, d)
}

func (r *row) matches(patterns []pattern, c states.Change, d states.Difference) bool {
	if r.isUndone {
		c.Old, c.New = c.New, c.Old
	}
	return slices.ContainsFunc(patterns, func(p pattern) bool { return p.matches(c, d) })
}

// isKnownFor reports whether the row says that its change breaks a guarantee.
func (r *row) isKnownFor(g states.Guarantee) bool { return !r.isUndone && slices.Contains(r.Breaks, g) }

// NewFields returns the fields of the API that only one of the two releases has, by the ends of their paths.
func (o Options) NewFields() []string {
	return lists.Filter(lists.Map(o.changeRows(), func(r *row) string { return r.NewField }),
		func(field string) bool { return field != "" })
}

func (r *row) caution() string {
	if r.isUndone {
		return ""
	}
	return r.Matters
}

// effect returns the effect of a row whose occurrences show no harm.
func (r *row) effect() Effect {
	if r.Effect == Safer && !r.isUndone {
		return Safer
	}
	return Changed
}

func (r *row) summary() string {
	if r.isUndone {
		return "The downgrade undoes this: " + r.Summary
	}
	return r.Summary
}

func (r *row) known() *Known {
	return &Known{Release: r.ReleaseList(), Reference: r.Reference, IsUndone: r.isUndone}
}
