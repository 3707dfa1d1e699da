package changes

import (
	"cmp"
	"embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/mod/semver"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/states"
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
	Pull        int       `json:"pull"`
	Unannounced bool      `json:"unannounced"`
	Effect      Effect    `json:"effect"`
	Needs       []string  `json:"needs"`
	Move        *matcher  `json:"move"`
	Changes     []pattern `json:"changes"`
	Also        []pattern `json:"also"`
	Diverges    bool      `json:"diverges"`
	IsNewField  bool      `json:"newField"`

	isUndone bool
}

// A pattern matches the object, the field, the old and the new value of a change. It may omit the last ones.
type pattern []*matcher

// A matcher is a regular expression for a whole text.
type matcher struct{ *regexp.Regexp }

func (m *matcher) UnmarshalText(text []byte) (err error) {
	m.Regexp, err = regexp.Compile("^(?s:" + string(text) + ")$")
	return err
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

func (r *row) isShownBy(d states.Difference) bool {
	return (r.Move == nil || r.Move.MatchString(d.MoveName)) &&
		slices.ContainsFunc(d.Changes, func(c states.Change) bool { return r.matches(r.Changes, c) })
}

// covers reports whether the row explains a change of a case that has shown it.
func (r *row) covers(c states.Change) bool { return r.matches(r.Changes, c) || r.matches(r.Also, c) }

func (r *row) matches(patterns []pattern, c states.Change) bool {
	values := []string{c.Object, c.Field, c.Old, c.New}
	if r.isUndone {
		values[2], values[3] = c.New, c.Old
	}
	return slices.ContainsFunc(patterns, func(p pattern) bool {
		return slices.EqualFunc(p, values[:len(p)], (*matcher).MatchString)
	})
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
