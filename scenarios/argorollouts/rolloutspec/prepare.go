package rolloutspec

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/quantity"
)

// readinessGate is the pod readiness gate through which the script controls readiness.
const readinessGate = "reckon.dev/ready"

// prepare reduces the Rollout to what the model covers, and notes each change. It drops environment
// variables and similar values, because the result is stored in the recording. A run does not apply
// the result; see CollectObjects.
func (r *manifestReader) prepare() error {
	ro := r.typed.DeepCopy()
	ro.ObjectMeta = metav1.ObjectMeta{Name: ro.Name, Labels: ro.Labels}
	ro.Status = v1alpha1.RolloutStatus{}
	dropField(r, "spec.minReadySeconds", &ro.Spec.MinReadySeconds, noteAvailableAtOnce)
	dropField(r, "spec.paused", &ro.Spec.Paused, noteNotSimulated)
	dropField(r, "spec.restartAt", &ro.Spec.RestartAt, noteNotSimulated)
	if limit := ro.Spec.RevisionHistoryLimit; limit != nil && *limit < historyLimit {
		r.noteReplaced(noteHistoryLimit, *limit)
		ro.Spec.RevisionHistoryLimit = new(int32(historyLimit))
	}
	if err := r.prepareTemplate(ro); err != nil {
		return err
	}
	if c := ro.Spec.Strategy.Canary; c != nil {
		r.prepareCanary(c)
	} else {
		r.prepareBlueGreen(ro.Spec.Strategy.BlueGreen)
	}
	var err error
	r.object = ro
	r.Rollout, err = json.Marshal(ro)
	return err
}

// historyLimit is the default revisionHistoryLimit of Argo Rollouts.
const historyLimit = 10

// dropField clears a field of the Rollout. If the manifest had set it, dropField adds the note,
// whose argument is the field's path.
func dropField[T any](r *manifestReader, path string, field *T, note *scenario.StoredText) {
	if value := reflect.ValueOf(field).Elem(); !value.IsZero() {
		r.noteReplaced(note, path)
		value.SetZero()
	}
}

// prepareTemplate simplifies the pod template, which is either inline or in the Deployment named by
// workloadRef.
func (r *manifestReader) prepareTemplate(ro *v1alpha1.Rollout) error {
	ref := ro.Spec.WorkloadRef
	if ref == nil {
		stripPodSpec(&ro.Spec.Template)
		return nil
	}
	if ref.Kind != "Deployment" {
		return fmt.Errorf("spec.workloadRef: kind %s is not supported, expected Deployment", ref.Kind)
	}
	o := r.manifests.ResolveReference(r.from, ref.Kind, ref.Name)
	if o == nil {
		return fmt.Errorf("spec.workloadRef: Deployment %s was not found; include it in the same manifests as the Rollout", ref.Name)
	}
	workload := &appsv1.Deployment{}
	if err := quantity.FromUnstructured(o.Object, workload); err != nil {
		return fmt.Errorf("spec.workloadRef: Deployment %s: %w", ref.Name, err)
	}
	workload.ObjectMeta = metav1.ObjectMeta{Name: workload.Name}
	if intOrDefault(workload.Spec.Replicas, 1) != 0 {
		r.noteReplaced(noteOnlyRolloutPods, ref.Name)
	}
	workload.Spec.Replicas = new(int32)
	stripPodSpec(&workload.Spec.Template)
	var err error
	r.ReferencedDeployment, err = json.Marshal(workload)
	return err
}

// stripPodSpec reduces a pod template to its labels, annotations, and container names, images and ports.
func stripPodSpec(template *corev1.PodTemplateSpec) {
	spec, kept := template.Spec, corev1.PodSpec{TerminationGracePeriodSeconds: new(int64),
		ReadinessGates: []corev1.PodReadinessGate{{ConditionType: readinessGate}}}
	for _, c := range spec.Containers {
		kept.Containers = append(kept.Containers, corev1.Container{Name: c.Name, Image: c.Image, Ports: c.Ports})
	}
	template.Spec = kept
}

func (r *manifestReader) prepareCanary(c *v1alpha1.CanaryStrategy) {
	const at = "spec.strategy.canary."
	dropField(r, at+"analysis", &c.Analysis, noteAnalysisSucceeds)
	dropField(r, at+"antiAffinity", &c.AntiAffinity, noteAnyNode)
	dropField(r, at+"scaleDownDelayRevisionLimit", &c.ScaleDownDelayRevisionLimit, noteNotSimulated)
	c.CanaryMetadata, c.StableMetadata = nil, nil // no claim depends on them
	if c.TrafficRouting == nil {
		r.noteStableService(c.StableService)
		return
	}
	if istio := c.TrafficRouting.Istio; istio != nil {
		r.prepareIstio(c, istio)
		return
	}
	if router := r.router(); router != "nginx" {
		r.noteReplaced(noteInstantRouter, at+"trafficRouting."+router)
		c.TrafficRouting = &v1alpha1.RolloutTrafficRouting{Nginx: &v1alpha1.NginxTrafficRouting{StableIngress: r.from.GetName()}}
	}
	if len(c.TrafficRouting.Nginx.StableIngresses) > 0 {
		c.TrafficRouting.Nginx.StableIngress = c.TrafficRouting.Nginx.StableIngresses[0]
		c.TrafficRouting.Nginx.StableIngresses = nil
	}
	c.TrafficRouting.ManagedRoutes = nil
	r.noteReplaced(noteWeightFromStatus)
}

// noteStableService records whether a canary without traffic routing gets its traffic through the
// stable Service, which selects only the stable pods.
func (r *manifestReader) noteStableService(name string) {
	r.TrafficEntersStableService = r.manifests.TrafficEntersStableService(r.from)
	if r.TrafficEntersStableService {
		r.noteReplaced(noteStableServiceEntry, name)
	} else if name != "" {
		r.noteReplaced(noteAllPodsEntry, name)
	}
}

func (r *manifestReader) readStableOnlyRules(routes manifest.RoutedRollout) {
	if rules := routes.ZeroedRules(); len(rules) > 0 {
		r.ZeroedRule = rules[0].String()
	}
	if rule, found := routes.UnweightedRule(); found {
		r.UnweightedRule = rule.String()
	}
}

func (r *manifestReader) prepareIstio(c *v1alpha1.CanaryStrategy, istio *v1alpha1.IstioTrafficRouting) {
	const at = "spec.strategy.canary.trafficRouting."
	dropField(r, at+"managedRoutes", &c.TrafficRouting.ManagedRoutes, noteRoutesSucceed)
	services := VirtualServices(istio)
	for i, vs := range services {
		name, _, _ := strings.Cut(vs.Name, ".")
		routes := vs.Routes[:min(1, len(vs.Routes))] // all routes get the same weights
		if i > 0 {
			routes = services[0].Routes
		}
		services[i] = v1alpha1.IstioVirtualService{Name: name, Routes: routes}
	}
	istio.VirtualService, istio.VirtualServices = nil, services
	if len(services) == 1 {
		istio.VirtualService, istio.VirtualServices = &services[0], nil
	}
	if istio.DestinationRule != nil && c.CanaryService != "" && c.StableService != "" {
		dropField(r, at+"istio.destinationRule", &istio.DestinationRule, noteServicesSeparate)
	} else if istio.DestinationRule != nil {
		c.CanaryService, c.StableService = "", ""
	}
}

func (r *manifestReader) prepareBlueGreen(b *v1alpha1.BlueGreenStrategy) {
	const at = "spec.strategy.blueGreen."
	r.HasPrePromotionAnalysis = b.PrePromotionAnalysis != nil
	if r.HasPrePromotionAnalysis {
		r.noteReplaced(noteNoMeasurements, at+"prePromotionAnalysis")
		b.PrePromotionAnalysis = nil
	}
	dropField(r, at+"postPromotionAnalysis", &b.PostPromotionAnalysis, noteAnalysisSucceeds)
	dropField(r, at+"antiAffinity", &b.AntiAffinity, noteAnyNode)
	b.ActiveMetadata, b.PreviewMetadata = nil, nil // no claim depends on them
	if b.PreviewService == "" {
		b.PreviewService = b.ActiveService + "-preview"
		r.noteReplaced(noteNoPreviewService, at+"previewService")
	}
}

// LoadParsed is like Load for a Rollout among manifests that are parsed already.
func LoadParsed(v rolloutproblem.Validator, params ManifestHolder, f *manifest.Set, ro manifest.Object) error {
	source := params.Source()
	source.File = ro.Location()
	if err := applyRollout(v, params, f, ro, func(string) (string, bool) { return "", false }); err != nil {
		return err
	}
	source.UserRollout.loadedSet, source.UserRollout.loadedRollout, source.UserRollout.validator = f, ro, v
	return nil
}
