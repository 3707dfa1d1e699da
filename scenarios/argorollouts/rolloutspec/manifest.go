// Package rolloutspec reads a user's Rollout manifest for a drill. It derives scenario parameters
// from the manifest, prepares a version for clusters with simulated pods, and notes everything that
// it ignores or changes.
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

// ManifestParam is the name of the parameter that holds the manifest's path.
const Param = "rollout"

// Manifest is embedded in the parameters of every scenario that accepts a user's Rollout.
type Manifest struct {
	File string `json:"rollout,omitempty" doc:"manifest of a Rollout of your own: FILE, - for standard input, or FILE#NAMESPACE/NAME for one of several; it says what the parameters below are that nobody sets"`
	// UserRollout holds what was read from File when the run was planned.
	Subject *Subject `json:"subject,omitempty" derived:"yes"`
}

// UserRollout is a Rollout read from a user's manifest or cluster.
type Subject struct {
	// Location is a source position such as "checkout.yaml:1". Name is such as "shop/checkout".
	Place string `json:"place"`
	Name  string `json:"name"`
	// Rollout is the object to create on the drill's cluster. Workload is the Deployment in its
	// workloadRef, if any.
	Rollout  json.RawMessage `json:"rollout"`
	Workload json.RawMessage `json:"workload,omitempty"`
	// Fields maps each parameter that the manifest set to its field path.
	Fields map[string]string `json:"fields"`
	// Notes describes what the parameters do not capture. Replaced describes how the created
	// Rollout differs from the manifest.
	Notes    []string `json:"notes,omitempty"`
	Replaced []string `json:"replaced,omitempty"`

	// Analysed reports whether the Rollout has a prePromotionAnalysis.
	Analysed bool `json:"analysed,omitempty"`

	// object caches the decoded Rollout. It is nil if the struct was loaded from JSON.
	object *v1alpha1.Rollout
}

// ManifestHolder is implemented by parameters that embed Manifest.
type Holder interface{ Source() *Manifest }

// Adapter is implemented by parameters that must adjust the manifest's values to fit their
// scenario. Adapt returns notes on the adjustments.
type Adapter interface {
	Adapt(given func(param string) bool) (notes []string)
}

// Source returns the embedded Manifest.
func (m *Manifest) Source() *Manifest { return m }

// Remarks returns the notes for a run that applies the manifest's values to the built-in Rollout.
func (m *Manifest) Remarks() []string {
	if m.Subject == nil {
		return nil
	}
	return append([]string{fmt.Sprintf("values are those of %s of %s", m.Subject.Name, m.Subject.Place)}, m.Subject.Notes...)
}

// Replacements returns the additional notes for a run that creates the user's Rollout itself.
func (m *Manifest) Replacements() []string {
	if m.Subject == nil {
		return nil
	}
	return m.Subject.Replaced
}

// Object returns a copy of the Rollout to create on the drill's cluster.
func (s *Subject) Object() *v1alpha1.Rollout {
	if s.object != nil {
		return s.object.DeepCopy()
	}
	out := &v1alpha1.Rollout{}
	if err := json.Unmarshal(s.Rollout, out); err != nil {
		panic(err) // Load wrote this JSON
	}
	return out
}

// Deployment returns the Deployment in the Rollout's workloadRef, or nil if the Rollout has an
// inline template.
func (s *Subject) Deployment() *appsv1.Deployment {
	if s.Workload == nil {
		return nil
	}
	out := &appsv1.Deployment{}
	if err := json.Unmarshal(s.Workload, out); err != nil {
		panic(err) // Load wrote this JSON
	}
	return out
}

// Load reads the manifest that params names, if any, and fills the parameters that the user did not
// set. given reports whether a parameter was set, and the directory that its path is relative to.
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

// LoadFromCluster is like Load for a Rollout fetched from a cluster. f must contain exactly one
// Rollout.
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

// qualifiedName returns the Rollout's namespace and name, such as "shop/checkout".
func name(ro manifest.Object) string { return strings.TrimPrefix(ro.String(), "Rollout ") }

// WithManifestLocation rewrites an error about a parameter that came from the manifest, so that it
// points to the manifest's field. It returns other errors unchanged.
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

// findRollout reads a FILE or FILE#NAME reference and returns the manifests and the selected
// Rollout.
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

// selectRollout returns the Rollout with the given name, or the only Rollout if the name is empty.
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

// abbreviateList joins the first five names and counts the rest.
func some(names []string) string {
	const most = 5
	if len(names) > most {
		return strings.Join(names[:most], ", ") + fmt.Sprintf(" and %d more", len(names)-most)
	}
	return strings.Join(names, ", ")
}

// ParsedRollout is a validated Rollout that can fill the parameters of any number of scenarios.
type Reading struct {
	reading
	values map[string]value
}

// manifestReader holds the state of reading one Rollout.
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

// Read validates ro, extracts its parameter values, and prepares it for a cluster with simulated
// pods.
func Read(f *manifest.Fleet, ro manifest.Object) (*Reading, error) { return read(f, ro, false) }

// read implements Read. createsRollout is true if the drill creates the user's Rollout itself
// instead of copying its values.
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

// SetsParam reports whether the manifest sets param explicitly.
func (r *Reading) Sets(param string) bool { return r.values[param].set }

// Fill sets the parameters that the user did not specify to the Rollout's values.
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

// fill sets the unspecified parameters and notes the fields that the scenario has no parameter for.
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

// noteIgnored notes the fields that the manifest sets but the scenario has no parameter for.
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

// StrategyMismatchError reports a valid Rollout whose strategy the scenario does not cover.
type OtherStrategy struct{ error }

// checkStrategy returns an error if the scenario does not cover the Rollout's strategy.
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
