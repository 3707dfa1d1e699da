package check

import (
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/model/routers"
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
	return &Inspection{Report: r, Manifests: v.objects, Limits: q.Limits, PrometheusVersion: q.PrometheusVersion, source: v.source,
		revision: v}
}

// Hides reports whether an object of Old is unknown, because its source now fails to render.
func (in *Inspection) Hides(was manifest.Object) bool { return in.revision.hides(was) }

// A Workload is a Rollout, Deployment or StatefulSet, with what a check has derived about it.
type Workload struct {
	manifest.Object
	// Ref identifies it in findings.
	Ref findings.WorkloadRef
	// Reference selects it, with all objects that the check saw, in a scenario's parameters.
	Reference render.WorkloadReference
	// Assumptions holds what the settings file states about it.
	Assumptions settingsfile.Assumptions
	// Problem explains why its spec cannot be read. The fields below are then unset.
	Problem string
	// MinReplicas and MaxReplicas are its autoscaler's bounds, or both equal its fixed size.
	MinReplicas, MaxReplicas int
	// PDBPods counts the pods that its PodDisruptionBudget selects, including those of other workloads.
	PDBPods int
	Updates Updates

	revision *revision
	owner    podOwner
}

// SlowestProxy returns the last proxy to notice that a pod is deleted, with the delay that the settings state.
func (w Workload) SlowestProxy() routers.Router {
	out, _ := slowestRouter(w.revision.objects, w.owner)
	out.Delay = ptr.Deref(w.Assumptions.ProxyDelay, out.Delay)
	return out
}

// ShiftGap returns the shortest time for which a Rollout keeps pods after it has shifted their traffic away.
func (w Workload) ShiftGap() time.Duration {
	gap := 30 * time.Second // the controller's default
	for _, s := range scaleDownsOf(w.Object) {
		gap = min(gap, s.gap)
	}
	return gap
}

// Locate returns the line that sets a field. The pod template may be in another object.
func (w Workload) Locate(field string) findings.Location {
	in, out := w.Object, findings.Finding{FixLocation: w.Ref.Manifest}
	if strings.HasPrefix(field, "spec.template.") && w.owner.templateSource.Unstructured != nil {
		in = w.owner.templateSource
	}
	setOrigin(&out, w.revision.source.FieldOrigin(in, field))
	return out.FixLocation
}

// SettingsPath returns the pattern that selects the workload's overlay, values file or manifest in the settings.
func (w Workload) SettingsPath() string {
	files := w.revision.source.RootFilesOf(w.Object)
	return w.revision.settings.PatternFor(files[len(files)-1])
}

// KindOf returns the kind of the object that findings are about. It reverses workloadName.
func KindOf(ref findings.WorkloadRef) string {
	if kind, _, hasKind := strings.Cut(ref.Name, " "); hasKind {
		return kind
	}
	return "Rollout"
}

// Workloads returns all workloads, Rollouts first.
func (in *Inspection) Workloads() (out []Workload) {
	f := in.Manifests
	owners := map[manifest.Object]podOwner{}
	for _, o := range readPodOwners(f) {
		owners[o.Object] = o
	}
	for _, o := range slices.Concat(f.Rollouts, f.DuplicateRollouts, f.Workloads) {
		w := Workload{Object: o, Ref: rolloutOf(o), Reference: in.source.FullReferenceTo(o), Problem: o.InvalidReason,
			Assumptions: in.revision.assumptionsFor(o), revision: in.revision, owner: owners[o]}
		switch owner := owners[o]; {
		case w.Problem != "":
		case o.GetKind() == "Rollout":
			w.PDBPods = owner.pdbPods
			w.readRollout(readRollout(f, o))
		case owner.err != nil:
			w.Problem = owner.err.Error()
		default:
			sizes := replicaRangeOf(f, o, owner.intParam("replicas"))
			w.MinReplicas, w.MaxReplicas, w.PDBPods = sizes.minReplicas, sizes.maxReplicas, owner.pdbPods
			w.Updates.Full = updateThrough(nil)
		}
		out = append(out, w)
	}
	return out
}

func (w *Workload) readRollout(ro rolloutEntry) {
	if ro.problem != "" {
		w.Problem = ro.problem
		return
	}
	w.MinReplicas, w.MaxReplicas, w.Updates = ro.minReplicas, ro.maxReplicas, ro.updates()
}
