package workload

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// DeploymentSource is embedded in parameters that can be read from a user's Deployment manifest.
type DeploymentSource struct {
	File   string  `json:"deployment,omitempty" doc:"your Deployment, which fills unset parameters: PATH, PATH#NAMESPACE/NAME, or - for standard input"`
	Origin *Origin `json:"origin,omitempty" derived:"yes"`
	scenario.TimeShortening
}

// StatefulSetSource is embedded in parameters that can be read from a user's StatefulSet manifest.
type StatefulSetSource struct {
	File   string  `json:"statefulset,omitempty" doc:"your StatefulSet, which fills unset parameters: PATH, PATH#NAMESPACE/NAME, or - for standard input"`
	Origin *Origin `json:"origin,omitempty" derived:"yes"`
	scenario.TimeShortening
}

// Origin identifies the manifest that parameter values were read from.
type Origin struct {
	// Description names the object and its file, such as "shop/web of web.yaml:1".
	Description string `json:"of"`
	// FieldPathByParam maps each parameter that the manifest set to the field it came from.
	FieldPathByParam map[string]string `json:"fields"`
	Notes            []string          `json:"notes,omitempty"`
	// Objects is what a run creates. It is nil if the object is of another kind than the scenario's
	// workload, and in recordings of runs that created a sample workload with the manifest's values.
	Objects *userobjects.Set `json:"objects,omitempty"`
}

// Stored format: storedOf separates the name from the file in an Origin's Description, and a field's path
// from the related object that has the field in FieldPathByParam.
const storedOf = " of "

// FieldOf returns the path of the field that sets param, without the object that has the field.
func (o *Origin) FieldOf(param string) string {
	field, _, _ := strings.Cut(o.FieldPathByParam[param], storedOf)
	return field
}

// WorkloadName returns the object's namespace and name. If o is nil, it describes a sample workload
// of the given kind and size instead.
func (o *Origin) WorkloadName(kind string, replicas int) string {
	if o == nil {
		return fmt.Sprintf("sample %s (%s)", kind, FormatCount(replicas, "replicas"))
	}
	name, _, _ := strings.Cut(o.Description, storedOf)
	return name
}

// PredictionNotes returns notes that name the manifest behind a prediction. It returns nil if o is
// nil.
func (o *Origin) PredictionNotes() []string {
	if o == nil {
		return nil
	}
	return append([]string{"parameter values were read from " + o.Description}, o.Notes...)
}

// Stored format: plans hold these notes on fields that a model ignores. To reword one, set its Shown.
var (
	notePaused = scenario.RegisterText(scenario.StoredText{
		Stored: "spec.paused is true; the result shows what happens after the Deployment is resumed"})
	noteOrdinals = scenario.RegisterText(scenario.StoredText{
		Stored: "ordinals in this result start at 0, which corresponds to your pod with ordinal %s"})
)

// IsModelNote reports whether a note applies only to a result that comes from the model.
func IsModelNote(note string) bool {
	return notePaused.Matches(note) || noteOrdinals.Matches(note)
}

// manifestParams is implemented by parameters that can be read from a manifest.
type manifestParams interface {
	own() (kind, file string, origin **Origin)
}

func (o *DeploymentSource) own() (string, string, **Origin)  { return "Deployment", o.File, &o.Origin }
func (o *StatefulSetSource) own() (string, string, **Origin) { return "StatefulSet", o.File, &o.Origin }

// LoadManifest reads the manifest file that params names, if any, and fills in the parameters that
// the user did not set. The callback given reports whether the user set a parameter, and returns
// the directory of the file that set it. LoadManifest reuses what the loader has rendered.
func LoadManifest(loader *render.Loader, params any, given func(param string) (dir string, ok bool)) error {
	o, ok := params.(manifestParams)
	if !ok {
		return nil
	}
	kind, file, origin := o.own()
	if file == "" {
		return nil
	}
	param := strings.ToLower(kind)
	dir, _ := given(param)
	r, err := findWorkload(loader, kind, file, dir)
	if err != nil {
		return scenario.NewFieldError(param, "%v", err)
	}
	_, runsAny := params.(AnySpecRunner)
	switch strategy := appsv1.StatefulSetUpdateStrategyType(tree.StringAt(r.object.Object, "spec", "updateStrategy", "type")); {
	case kind != "StatefulSet": // the scenario simulates the workload with a Deployment
	case runsAny:
	case strategy == appsv1.OnDeleteStatefulSetStrategyType:
		return scenario.NewFieldError(param,
			"%s: spec.updateStrategy.type: OnDelete is not supported, because it updates pods only when they are deleted. "+
				"Use the scenario statefulset instead", r.Description)
	case strategy == appsv1.RecreateStatefulSetStrategyType:
		return scenario.NewFieldError(param, "%s: spec.updateStrategy.type: Recreate (enabled by default from Kubernetes 1.38 on) "+
			"is not modelled: it stops all pods on every update. Use the scenario statefulset instead", r.Description)
	}
	if _, specified := given("maxReplicas"); !specified && r.ValuesByParam["maxReplicas"] == nil &&
		slices.ContainsFunc(scenario.DescribeParams(params), func(p scenario.Param) bool { return p.Name == "maxReplicas" }) {
		return scenario.NewFieldError(param,
			"%s: no autoscaler found for this workload; pass a directory that contains both, or set maxReplicas",
			r.Description)
	}
	if _, testsMinimum := params.(MinReplicasScenario); testsMinimum {
		r = r.AtAutoscalerMinimum()
	}
	r.FieldPathByParam, err = r.FillParams(params, func(param string) bool { _, ok := given(param); return ok })
	if err != nil {
		return scenario.NewFieldError(param, "%v", err)
	}
	if r.object.GetKind() == kind {
		r.Objects = collectObjects(r.manifests, r.object, params)
	} else {
		r.Notes = append(r.Notes, fmt.Sprintf("a sample %s with these values stands in for the %s", kind, r.object.GetKind()))
	}
	*origin = &r.Origin
	return nil
}

// LocateFieldError adds the manifest's location to a FieldError about a parameter that came from
// the manifest. It returns other errors unchanged.
func LocateFieldError(params any, err error) error {
	o, ok := params.(manifestParams)
	bad, isField := errors.AsType[*scenario.FieldError](err)
	if !ok || !isField {
		return err
	}
	kind, _, origin := o.own()
	if *origin == nil || (*origin).FieldPathByParam[bad.Field] == "" {
		return err
	}
	return scenario.NewFieldError(strings.ToLower(kind), "%s: %s: %s", (*origin).Description,
		(*origin).FieldPathByParam[bad.Field], bad.Msg)
}

// A Manifest holds the values read from a StatefulSet, Deployment or Rollout and from its
// PodDisruptionBudgets and autoscaler.
type Manifest struct {
	Origin
	// ValuesByParam maps parameter names to the values found in the manifest.
	ValuesByParam map[string]any
	PodSpec       corev1.PodSpec

	object  manifest.Object
	objects []manifest.Object
	// manifests holds everything that findWorkload read.
	manifests *manifest.Set
	// from maps parameters to the related object that set them, such as a PDB.
	from map[string]manifest.Object
}

// ReadWorkload reads parameter values from the workload o, its pod template, and the
// PodDisruptionBudgets and autoscaler in others that apply to it.
func ReadWorkload(o manifest.Object, template map[string]any, others []manifest.Object) (*Manifest, error) {
	of := o.QualifiedName() + storedOf + o.Location()
	m := &Manifest{Origin: Origin{Description: of, FieldPathByParam: map[string]string{}}, object: o, objects: others,
		ValuesByParam: map[string]any{}, from: map[string]manifest.Object{}}
	if err := cmp.Or(m.readSpec(), m.readPodTemplate(template), m.readAutoscaler()); err != nil {
		return nil, fmt.Errorf("%s: %w", m.Description, err)
	}
	return m, nil
}

// SourceOf returns the Kubernetes object that a parameter was read from: the workload, its PDB or
// its autoscaler.
func (m *Manifest) SourceOf(param string) manifest.Object {
	if o, other := m.from[param]; other {
		return o
	}
	return m.object
}

// FormatValue returns a parameter's value as it is written in the manifest.
func (m *Manifest) FormatValue(param string) string {
	raw, _ := json.Marshal(m.ValuesByParam[param]) // cannot fail: the value was decoded from JSON
	return strings.Trim(string(raw), `"`)
}

// findWorkload reads the values of the workload that a render.WorkloadReference names.
func findWorkload(loader *render.Loader, kind, reference, dir string) (*Manifest, error) {
	found, err := loader.LoadWorkload(kind, reference, dir)
	if err != nil {
		return nil, err
	}
	m, err := ReadWorkload(found.Object, found.PodTemplate, found.Neighbors)
	if err != nil {
		return nil, err
	}
	m.manifests = found.Manifests
	// A misspelled field may be the reason why an autoscaler or a PDB does not match the workload.
	companions := slices.DeleteFunc(slices.Clone(m.objects), func(o manifest.Object) bool { return !manifest.IsAutoscalerOrPDB(o) })
	m.Notes = slices.Concat(m.Notes, manifest.FormatFieldWarnings(m.object), manifest.FormatFieldWarnings(companions...), found.Notes)
	return m, nil
}

// FillParams sets the parameters that the user did not set, and returns the manifest field that
// each came from.
func (m *Manifest) FillParams(params any, given func(string) bool) (map[string]string, error) {
	set, fields := map[string]any{}, map[string]string{}
	for _, p := range scenario.DescribeParams(params) {
		value, specified := m.ValuesByParam[p.Name]
		if !specified || given(p.Name) {
			continue
		}
		if _, isOverride := scenario.ParamValue(params, p.Name).(*scenario.Duration); isOverride {
			continue // while it is unset, the manifest applies
		}
		if p.Type == "bool" { // a boolean "budget" only specifies whether a PDB exists
			value = value != "none"
		}
		set[p.Name], fields[p.Name] = value, m.FieldPathByParam[p.Name]
	}
	raw, err := json.Marshal(set)
	if err == nil {
		err = json.Unmarshal(raw, params)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.Description, err)
	}
	return fields, nil
}

func (m *Manifest) set(param, field string, value any) {
	m.ValuesByParam[param], m.FieldPathByParam[param] = value, field
}

// readSpec reads the workload's fields. Every kind but StatefulSet is read as a Deployment.
func (m *Manifest) readSpec() error {
	var w typedWorkload
	kind, into := "Deployment", any(&w.deployment)
	if m.object.GetKind() == "StatefulSet" {
		kind, into = "StatefulSet", &w.statefulSet
	}
	if err := manifest.ConvertUnstructured(m.object.Object, into); err != nil {
		return err
	}
	if w.deployment.Spec.Paused {
		m.Notes = append(m.Notes, notePaused.With())
	}
	if o := w.statefulSet.Spec.Ordinals; o != nil && o.Start > 0 {
		m.Notes = append(m.Notes, noteOrdinals.With(o.Start))
	}
	for _, f := range paramFields[kind] {
		if value := f.read(&w); value != nil || !f.keepsParamDefault {
			m.set(f.param, f.field, cmp.Or(value, f.unset))
		}
	}
	return nil
}

func (m *Manifest) readPodTemplate(template map[string]any) error {
	if n, _ := m.ValuesByParam["replicas"].(int); n < 0 {
		return fmt.Errorf("spec.replicas is %d, expected 0 or more", n)
	}
	var t corev1.PodTemplateSpec
	if err := manifest.ConvertUnstructured(template, &t); err != nil {
		return err
	}
	m.PodSpec = t.Spec
	m.readPreStop(m.PodSpec)
	return m.readPDBs(t.Labels)
}

// readPreStop reads the preStop sleep of the container that serves requests, in whole seconds.
func (m *Manifest) readPreStop(pod corev1.PodSpec) {
	if sleep, _ := prestop.Delay(&pod); sleep >= time.Second {
		m.set("preStop", "spec.template.spec.containers.lifecycle.preStop", scenario.Duration(sleep.Truncate(time.Second)))
	}
}

// readPDBs reads the PodDisruptionBudgets that select pods with the given labels.
func (m *Manifest) readPDBs(of map[string]string) error {
	found := 0
	m.ValuesByParam["budget"] = "none"
	for _, o := range m.objects {
		if o.GetKind() != "PodDisruptionBudget" || o.GetNamespace() != m.object.GetNamespace() {
			continue
		}
		b := policyv1.PodDisruptionBudget{}
		if err := manifest.ConvertUnstructured(o.Object, &b); err != nil {
			return fmt.Errorf("%s: %w", o, err)
		}
		selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
		if err != nil {
			return fmt.Errorf("%s: spec.selector: %w", o, err)
		}
		if !selector.Matches(labels.Set(of)) {
			continue
		}
		found++
		m.from["limit"], m.from["budgets"] = o, o
		at := storedOf + "PodDisruptionBudget " + o.GetName()
		// The API server rejects a PDB with both fields. As in the disruption controller, maxUnavailable comes first.
		field, limit := "maxUnavailable", b.Spec.MaxUnavailable
		if limit == nil {
			field, limit = "minAvailable", b.Spec.MinAvailable
		}
		if limit != nil {
			m.set("budget", "spec."+field+at, field)
			m.set("limit", "spec."+field+at, *limit)
		}
		if b.Spec.UnhealthyPodEvictionPolicy != nil {
			m.set("unhealthyPodEvictionPolicy", "spec.unhealthyPodEvictionPolicy"+at, *b.Spec.UnhealthyPodEvictionPolicy)
		}
	}
	m.set("budgets", "the number of PodDisruptionBudgets that select its pods", max(1, found))
	return nil
}

// readAutoscaler reads the autoscaler that targets the workload, if there is one.
func (m *Manifest) readAutoscaler() error {
	for _, o := range m.objects {
		s, is := manifest.AsAutoscaler(o)
		if !is || !s.Scales(m.object) {
			continue
		}
		lower, by := max(1, s.MinReplicas), o.GetKind()+" "+o.GetName()
		if s.MaxReplicas < lower {
			return fmt.Errorf("%s of %s: expected a number of at least %d", s.MaxField, by, lower)
		}
		m.set("minReplicas", s.MinField+storedOf+by, lower)
		m.set("maxReplicas", s.MaxField+storedOf+by, s.MaxReplicas)
		m.from["maxReplicas"] = o
		isOmitted := tree.MapAt(m.object.Object, "spec")["replicas"] == nil
		switch {
		case isOmitted && !manifest.SyncPolicyOf(m.object).Replaces || m.object.ExportedFromCluster:
			m.set("field", "spec.replicas", "absent")
			m.assumeMinimum()
		case manifest.SyncKeepsReplicas(m.object):
			m.set("field", "spec.replicas", "absent")
			m.Notes = append(m.Notes, m.object.Deployer().String()+" ignores spec.replicas, so a sync does not apply it")
			*m = *m.AtAutoscalerMinimum()
		case isOmitted:
			m.Notes = append(m.Notes, "each sync replaces the object, which sets 1 replica and overrides "+by)
		default:
			m.Notes = append(m.Notes,
				fmt.Sprintf("the manifest sets spec.replicas, so each apply resets the replica count to %v and overrides %s",
					m.ValuesByParam["replicas"], by))
		}
		return nil
	}
	return nil
}

// MinReplicasScenario marks the parameters of a scenario whose worst case is a workload's minimum replica count.
// Such a scenario uses the autoscaler's minimum, even if the manifest sets spec.replicas.
type MinReplicasScenario interface{ TestsMinReplicas() }

// AtAutoscalerMinimum returns the values of a workload that its autoscaler has scaled down. It returns m
// if there is no autoscaler, or if spec.replicas is 0, which suspends a HorizontalPodAutoscaler.
func (m *Manifest) AtAutoscalerMinimum() *Manifest {
	if _, isAssumed := m.from["replicas"]; isAssumed || m.ValuesByParam["minReplicas"] == nil || m.ValuesByParam["replicas"] == 0 {
		return m
	}
	out := *m
	out.ValuesByParam, out.FieldPathByParam, out.from = maps.Clone(m.ValuesByParam), maps.Clone(m.FieldPathByParam), maps.Clone(m.from)
	out.Notes = slices.Clone(m.Notes)
	out.assumeMinimum()
	return &out
}

func (m *Manifest) assumeMinimum() {
	by, lower := m.from["maxReplicas"], m.ValuesByParam["minReplicas"]
	m.set("replicas", m.FieldPathByParam["minReplicas"], lower)
	m.from["replicas"] = by
	m.Notes = append(m.Notes, fmt.Sprintf("assuming %d replicas, the minimum that %s %s allows", lower, by.GetKind(), by.GetName()))
}
