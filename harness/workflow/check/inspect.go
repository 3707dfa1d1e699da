package check

import (
	"strings"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/harness/workflow/check/verify"
)

// An Inspection is the report of a check, together with the manifests that it is about.
type Inspection struct {
	Report *findings.Report
	// Manifests holds the rendered objects.
	Manifests *manifest.Set
	// Old is the older state or version that Report is compared with, or nil. Its findings have no fixes.
	Old *Inspection
	// Limits holds the user's limits, by guard. PrometheusVersion is as in Options.
	Limits            map[string]float64
	PrometheusVersion string
	source            *render.Result
	revision          *revision
}

func (v *revision) inspection(q Request, r *findings.Report) *Inspection {
	return &Inspection{Report: r, Manifests: v.Objects, Limits: q.Limits, PrometheusVersion: q.PrometheusVersion,
		source:   v.Source,
		revision: v}
}

// Source returns the rendered files.
func (in *Inspection) Source() *render.Result { return in.source }

// Verifier returns the verifier of the findings' fixes. It needs Request.DefersFixes.
func (in *Inspection) Verifier() *verify.Verifier { return in.revision.verifier }

// Settings returns the settings that were applied.
func (in *Inspection) Settings() *settingsfile.File { return &in.revision.settings }

// FindingsSince returns the findings that come from the step from another state of the same files to this one.
func (in *Inspection) FindingsSince(was *Inspection) []rules.Finding {
	return rules.ChangeFindings(&was.revision.Revision, &in.revision.Revision, was.Report, in.Report)
}

// Close releases the files that Request.DefersFixes keeps open.
func (in *Inspection) Close() { in.revision.close() }

// Hides reports whether an object of Old is unknown, because its source now fails to render.
func (in *Inspection) Hides(was manifest.Object) bool { return in.revision.Hides(was) }

// A Workload is a Rollout, Deployment or StatefulSet, with what a check has derived about it.
type Workload struct {
	rules.WorkloadFacts
	// Ref identifies it in findings.
	Ref findings.WorkloadRef
	// Reference selects it, with all objects that the check saw, in a scenario's parameters.
	Reference render.WorkloadReference
	// Assumptions holds what the settings file states about it.
	Assumptions settingsfile.Assumptions
	// IsOwn is set unless another project wrote its manifest. IsDeployed is unset for an example or an unused variant.
	IsOwn, IsDeployed bool

	revision *revision
}

// Locate returns the line that sets a field. The pod template may be in another object.
func (w Workload) Locate(field string) findings.Location {
	if strings.HasPrefix(field, "spec.template.") {
		return w.LocateIn(w.revision.Objects.TemplateSource(w.Object), field)
	}
	return w.LocateIn(w.Object, field)
}

// LocateIn returns the line that sets a field of an object that the workload refers to.
func (w Workload) LocateIn(in manifest.Object, field string) findings.Location {
	out := findings.Finding{FixLocation: w.Ref.Manifest}
	rules.SetOrigin(&out, w.revision.Source.FieldOrigin(in, field))
	return out.FixLocation
}

// SettingsPath returns the pattern that selects the workload's overlay, values file or manifest in the settings.
func (w Workload) SettingsPath() string {
	files := w.revision.Source.RootFilesOf(w.Object)
	return w.revision.settings.PatternFor(files[len(files)-1])
}

// SlowestProxy returns the last proxy to notice that a pod is deleted, with the delay that the settings state.
func (w Workload) SlowestProxy() routers.Router {
	out := w.SlowestRouter()
	out.Delay = ptr.Deref(w.Assumptions.ProxyDelay, out.Delay)
	return out
}

// Workloads returns all workloads, Rollouts first.
func (in *Inspection) Workloads() []Workload {
	return lists.Map(rules.ReadWorkloads(in.Manifests), func(w rules.WorkloadFacts) Workload {
		return Workload{WorkloadFacts: w, Ref: rules.RefOf(w.Object), Reference: in.source.FullReferenceTo(w.Object),
			Assumptions: in.revision.assumptionsFor(w.Object), revision: in.revision,
			IsOwn: !in.source.IsForeign(w.Object), IsDeployed: !w.IsUndeployed}
	})
}
