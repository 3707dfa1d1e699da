// Package rolloutspec reads the Rollout that a drill is about from somebody's own manifest:
// what a scenario takes from it, what a cluster of simulated pods gets of it, and what of
// both was left out.
package rolloutspec

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
)

// Param is the parameter that names the manifest.
const Param = "rollout"

// Manifest is what parameters embed that are about a Rollout.
type Manifest struct {
	File string `json:"rollout,omitempty" doc:"manifest of a Rollout of your own: FILE, - for standard input, or FILE#NAMESPACE/NAME for one of several; it says what the parameters below are that nobody sets"`
	// Subject is what was read of it when the run was planned.
	Subject *Subject `json:"subject,omitempty" derived:"yes"`
}

// Subject is a Rollout as it was read.
type Subject struct {
	// Place is such as "checkout.yaml:1", Name such as "shop/checkout".
	Place string `json:"place"`
	Name  string `json:"name"`
	// Rollout is what a cluster gets, and Workload the Deployment that it refers to.
	Rollout  json.RawMessage `json:"rollout"`
	Workload json.RawMessage `json:"workload,omitempty"`
	// Fields are the places in the manifest of the parameters that it has set.
	Fields map[string]string `json:"fields"`
	// Notes are what the parameters do not say of it, Replaced what a cluster gets otherwise.
	Notes    []string `json:"notes,omitempty"`
	Replaced []string `json:"replaced,omitempty"`

	// Analysed: it has a prePromotionAnalysis.
	Analysed bool `json:"analysed,omitempty"`

	// object is Rollout, where it was read here.
	object *v1alpha1.Rollout
}

// A Holder is parameters that embed Manifest.
type Holder interface{ Source() *Manifest }

// An Adapter is parameters whose scenario wants some of what a manifest says otherwise. It
// says what it changes that matters to nobody else.
type Adapter interface {
	Adapt(given func(param string) bool) (notes []string)
}

// Source is the embedded part itself.
func (m *Manifest) Source() *Manifest { return m }

// Remarks are those of a prediction that is about the manifest's values. A run has a Rollout
// of the drill with them.
func (m *Manifest) Remarks() []string {
	if m.Subject == nil {
		return nil
	}
	return append([]string{fmt.Sprintf("values are those of %s of %s", m.Subject.Name, m.Subject.Place)}, m.Subject.Notes...)
}

// Replacements are beside Remarks what a run changes that makes the Rollout itself.
func (m *Manifest) Replacements() []string {
	if m.Subject == nil {
		return nil
	}
	return m.Subject.Replaced
}

// Object is the Rollout as a cluster gets it.
func (s *Subject) Object() *v1alpha1.Rollout {
	if s.object != nil {
		return s.object.DeepCopy()
	}
	out := &v1alpha1.Rollout{}
	if err := json.Unmarshal(s.Rollout, out); err != nil {
		panic(err) // was written by Load
	}
	return out
}

// Deployment is the workload that the Rollout refers to, nil if it has its own template.
func (s *Subject) Deployment() *appsv1.Deployment {
	if s.Workload == nil {
		return nil
	}
	out := &appsv1.Deployment{}
	if err := json.Unmarshal(s.Workload, out); err != nil {
		panic(err) // was written by Load
	}
	return out
}

// Load reads the manifest that the parameters name, if they do, and lets it set those that
// are not given. Given also says in what directory a parameter's file is.
func Load(params any, given func(param string) (dir string, ok bool)) error {
	holder, ok := params.(Holder)
	if !ok || holder.Source().File == "" {
		return nil
	}
	dir, _ := given(Param)
	f, ro, err := find(holder.Source().File, dir)
	if err != nil {
		return scenario.Refuse(Param, "%v", err)
	}
	notes, err := manifest.Review(f.Problems)
	if err != nil {
		return scenario.Refuse(Param, "%v", err)
	}
	if s := f.Scaler(ro); s != nil && s.Most < 1 {
		return scenario.Refuse(Param, "%s: %s: %s: expected a number of at least 1", s.Place(), s.Object, s.MostAt)
	}
	if err := take(params, f, ro, given); err != nil {
		return err
	}
	// A misspelt field may be why an autoscaler does not seem to belong to the Rollout.
	read := holder.Source().Subject
	read.Notes = slices.Concat(read.Notes, manifest.FieldNotes(ro), manifest.FieldNotes(f.Companions...), notes)
	return nil
}

// Take is Load for a Rollout that stands on a cluster, and is the only one of a fleet.
func Take(params any, f *manifest.Fleet) error {
	return take(params, f, f.Rollouts[0], func(string) (string, bool) { return "", false })
}

func take(params any, f *manifest.Fleet, ro manifest.Object, given func(param string) (dir string, ok bool)) error {
	r, err := read(f, ro, params.(Holder).Source().File != "" && has(scenario.Describe(params), "script"))
	if err == nil {
		err = r.Fill(params, func(param string) bool { _, ok := given(param); return ok })
	}
	if err != nil {
		return scenario.Refuse(Param, "%s of %s: %v", name(ro), ro.Place(), err)
	}
	return nil
}

// name is such as "shop/checkout".
func name(ro manifest.Object) string { return strings.TrimPrefix(ro.String(), "Rollout ") }

// Blame says of a parameter that cannot be used, and that the manifest has set, where it
// stands there.
func Blame(params any, err error) error {
	holder, ok := params.(Holder)
	bad, isField := errors.AsType[*scenario.FieldError](err)
	if !ok || !isField || holder.Source().Subject == nil {
		return err
	}
	s := holder.Source().Subject
	top, rest := bad.Field, ""
	if i := strings.IndexAny(top, ".["); i >= 0 {
		top, rest = top[:i], top[i:]
	}
	if place, ok := s.Fields[top]; ok {
		return scenario.Refuse(Param, "%s of %s: %s%s: %s", s.Name, s.Place, place, rest, bad.Msg)
	}
	return err
}

// find reads the file and chooses the Rollout.
func find(named, dir string) (*manifest.Fleet, manifest.Object, error) {
	path, wanted := named, ""
	if i := strings.LastIndex(named, "#"); i >= 0 {
		path, wanted = named[:i], named[i+1:]
	}
	if dir != "" && path != manifest.Stdin && !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	f, err := manifest.Read(path, "")
	if err != nil {
		return nil, manifest.Object{}, fmt.Errorf("%s: %w", path, err)
	}
	ro, err := choose(f, path, wanted)
	return f, ro, err
}

// choose finds the Rollout of a name, or the only one.
func choose(f *manifest.Fleet, path, wanted string) (manifest.Object, error) {
	var names []string
	var found []manifest.Object
	for _, ro := range f.Rollouts {
		full := name(ro)
		names = append(names, full)
		if wanted == "" || wanted == full || wanted == ro.GetName() {
			found = append(found, ro)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) == 0:
		return manifest.Object{}, fmt.Errorf("%s has no Rollout %s%s; there are %s", path, wanted, suggest.Hint(wanted, names), some(names))
	}
	return manifest.Object{}, fmt.Errorf("%s has %d Rollouts, %s: say which, such as %s#%s", path, len(found), some(names), path, names[0])
}

// some are the first of many names.
func some(names []string) string {
	const most = 5
	if len(names) > most {
		return strings.Join(names[:most], ", ") + fmt.Sprintf(" and %d more", len(names)-most)
	}
	return strings.Join(names, ", ")
}

// Reading is a Rollout that was read, for any number of scenarios to take.
type Reading struct {
	reading
	values map[string]value
}

// reading is a manifest that is being read.
type reading struct {
	fleet *manifest.Fleet
	from  manifest.Object
	typed v1alpha1.Rollout
	*Subject
}

func (r *reading) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

func (r *reading) replace(format string, args ...any) {
	r.Replaced = append(r.Replaced, fmt.Sprintf(format, args...))
}

// Read checks a Rollout of a fleet, says what parameters it sets, and keeps what a cluster
// gets.
func Read(f *manifest.Fleet, ro manifest.Object) (*Reading, error) { return read(f, ro, false) }

// read is Read; itself: the drill makes that very Rollout, and not one with its values.
func read(f *manifest.Fleet, ro manifest.Object, itself bool) (*Reading, error) {
	r := &Reading{reading: reading{fleet: f, from: ro, Subject: &Subject{Place: ro.Place(), Name: name(ro)}}}
	if flaw := manifest.Flaw(ro); flaw != "" {
		return nil, errors.New(flaw)
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(ro.Object, &r.typed); err != nil {
		return nil, err
	}
	if err := r.suits(itself); err != nil {
		return nil, err
	}
	r.values = r.reading.values()
	return r, r.prepare()
}

// Sets says whether the Rollout itself sets a parameter.
func (r *Reading) Sets(param string) bool { return r.values[param].set }

// Fill lets the Rollout set the parameters that nobody gave.
func (r *Reading) Fill(params any, given func(param string) bool) error {
	of := *r.Subject
	of.Fields, of.Notes = map[string]string{}, slices.Clone(of.Notes)
	one := reading{fleet: r.fleet, from: r.from, typed: r.typed, Subject: &of}
	if err := one.fill(params, r.values, given); err != nil {
		return err
	}
	if a, ok := params.(Adapter); ok {
		of.Notes = append(of.Notes, a.Adapt(given)...)
	}
	params.(Holder).Source().Subject = &of
	return nil
}

// fill sets the parameters that nobody gave, and notes what the scenario has no parameter for.
func (r *reading) fill(params any, values map[string]value, given func(string) bool) error {
	known := scenario.Describe(params)
	if err := r.fits(known); err != nil {
		return OtherStrategy{err}
	}
	set := map[string]any{}
	for _, p := range known {
		v, ok := values[p.Name]
		if !ok || given(p.Name) {
			continue
		}
		r.Fields[p.Name] = v.path
		if v.note != "" {
			r.note("%s", v.note)
		}
		set[p.Name] = r.bounded(p, v)
	}
	if has(known, "rollbackWindow") && !given("rollbackWindow") && r.typed.Spec.RollbackWindow == nil {
		r.note("spec.rollbackWindow is not set: a rollback walks the steps as any update")
	}
	r.unheeded(known, values)
	raw, err := json.Marshal(set)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, params)
}

// unheeded notes what the manifest sets and the scenario has no parameter for.
func (r *reading) unheeded(known []scenario.Param, values map[string]value) {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name].set && !has(known, name) {
			out = append(out, values[name].path)
		}
	}
	if len(out) > 0 && !has(known, "script") {
		r.note("this scenario does not heed %s", strings.Join(out, ", "))
	}
}

func has(known []scenario.Param, name string) bool {
	return slices.ContainsFunc(known, func(p scenario.Param) bool { return p.Name == name })
}

// OtherStrategy is the error of a scenario that is not about such a Rollout, which is in order.
type OtherStrategy struct{ error }

// fits refuses a strategy that the scenario is not about.
func (r *reading) fits(known []scenario.Param) error {
	blue := r.typed.Spec.Strategy.BlueGreen != nil
	routing := slices.IndexFunc(known, func(p scenario.Param) bool { return p.Name == "routing" })
	switch {
	case has(known, "script"):
		return nil
	case blue && !has(known, "previewReplicaCount"):
		return errors.New("spec.strategy.blueGreen: this scenario is about a canary; blue-green and rollout take it")
	case !blue && !has(known, "steps"):
		return errors.New("spec.strategy.canary: this scenario is about a blue-green Rollout; rollback-window, canary-abort and rollout take it")
	case !blue && r.typed.Spec.Strategy.Canary.TrafficRouting == nil && !strings.Contains(known[routing].Bounds, string(rollouts.RoutingNone)):
		return errors.New("spec.strategy.canary.trafficRouting: there is none, so that pods are the weights, and this scenario is about weights; canary-abort and rollout take it")
	}
	return nil
}
