package routing

import (
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// resources lists what decides the traffic, apart from the workload itself.
var resources = []string{
	recording.ResourcePods, recording.ResourceReplicaSets, recording.ResourceServices, series.EndpointSlices,
	recording.ResourceIngresses, recording.ResourceVirtualServices, recording.ResourceDestinationRules,
	recording.ResourceHTTPRoutes, recording.ResourceGRPCRoutes, recording.ResourceTrafficSplits,
	recording.ResourceTraefikServices, recording.ResourceOldTraefikServices, recording.ResourceIngressRoutes, recording.ResourceOldIngressRoutes,
}

// podGroup is a pod, or a ReplicaSet that represents its available pods if no pod was recorded.
type podGroup struct {
	labels map[string]string
	owner  series.Owner
	ready  int
	// isDraining is true for a terminating pod that still serves requests.
	isDraining bool
	// isScaledToZero is true for a ReplicaSet whose spec.replicas is 0.
	isScaledToZero bool
	// size is a ReplicaSet's spec.replicas.
	size int
	// annotations are those of the pods.
	annotations map[string]string
	// The remaining fields apply only to a pod.
	node                           string
	isTerminating, isUnschedulable bool
}

// simulatedLoad is the value of recording.LoadAnnotation, or "" if the run sets no load.
type simulatedLoad string

// serviceSelector is the selector of a Service. An empty one selects no pod.
type serviceSelector map[string]string

// endpointSlice lists the pods that one EndpointSlice publishes as ready.
type endpointSlice struct {
	service string
	pods    []string
	// terminating counts the endpoints that still serve but are no longer ready.
	terminating int
}

type destinationRule struct {
	Host    string
	Subsets []series.Subset
}

// workload holds the fields of a Rollout, Deployment or StatefulSet that affect its traffic.
type workload struct {
	Spec struct {
		Replicas    *int
		Selector    *metav1.LabelSelector
		WorkloadRef struct{ Kind, Name string }
		Strategy    struct {
			BlueGreen struct{ ActiveService, PreviewService string }
			Canary    canaryStrategy
		}
	}
	Status struct {
		Replicas                 int
		StableRS, CurrentPodHash string
		Abort                    bool
		PauseConditions          []struct{}
		BlueGreen                struct{ ActiveSelector string }
		Canary                   struct {
			StablePingPong, CurrentExperiment string
			CurrentStepAnalysisRunStatus      *struct{}
			Weights                           *struct {
				Canary, Stable statusWeight
				Additional     []statusWeight
			}
		}
	}
}

type statusWeight struct {
	Weight                       float64
	ServiceName, PodTemplateHash string
}

type canaryStrategy struct {
	StableService, CanaryService string
	DynamicStableScale           bool
	PingPong                     struct{ PingService, PongService string }
	TrafficRouting               *trafficRouting
}

type trafficRouting struct {
	ManagedRoutes   []struct{ Name string }
	Nginx, ALB, SMI *struct{}
	Traefik         *struct{ WeightedTraefikServiceName string }
	Plugins         map[string]struct{}
	Istio           *struct {
		VirtualService  virtualServiceRef
		VirtualServices []virtualServiceRef
		DestinationRule struct{ Name, CanarySubsetName string }
	}
}

type virtualServiceRef struct {
	Name   string
	Routes []string
}

// canaryServices returns the current stable and canary Services, which swap roles with pingPong.
func (w *workload) canaryServices() (stable, canary string) {
	switch c := &w.Spec.Strategy.Canary; {
	case c.PingPong.PingService == "":
		return c.StableService, c.CanaryService
	case w.Status.Canary.StablePingPong == "ping":
		return c.PingPong.PingService, c.PingPong.PongService
	default:
		return c.PingPong.PongService, c.PingPong.PingService
	}
}

// namesService reports whether the workload's strategy refers to a Service.
func (w *workload) namesService(name string) bool {
	b, c := &w.Spec.Strategy.BlueGreen, &w.Spec.Strategy.Canary
	return name != "" && slices.Contains([]string{b.ActiveService, b.PreviewService, c.StableService, c.CanaryService,
		c.PingPong.PingService, c.PingPong.PongService}, name)
}

// decode implements series.Replay.Decode.
func decode(w recording.Workload, o *recording.Object, v *series.ObjectView) (any, error) {
	switch o.Resource {
	case recording.ResourcePods:
		out := &podGroup{labels: v.Metadata.Labels, owner: v.Controller()}
		out.annotations, out.node, out.isTerminating = v.Metadata.Annotations, v.Spec.NodeName, v.IsTerminating()
		out.isUnschedulable = v.HasCondition("PodScheduled", "False")
		if isReady := v.IsReady(); out.isTerminating {
			out.isDraining = isReady
		} else if isReady {
			out.ready = 1
		}
		return out, nil
	case recording.ResourceReplicaSets:
		return &podGroup{labels: v.Spec.Template.Metadata.Labels, owner: v.Controller(), ready: v.Status.AvailableReplicas,
			isScaledToZero: ptr.Deref(v.Spec.Replicas, 1) == 0, size: ptr.Deref(v.Spec.Replicas, 1),
			annotations: v.Spec.Template.Metadata.Annotations}, nil
	case recording.ResourceServices:
		var out serviceSelector
		if v.Spec.Selector == nil {
			return out, nil
		}
		err := json.Unmarshal(v.Spec.Selector, &out)
		return out, err
	case series.EndpointSlices:
		out := &endpointSlice{service: v.Metadata.Labels["kubernetes.io/service-name"]}
		for _, e := range v.Endpoints {
			if ptr.Deref(e.Conditions.Ready, true) {
				out.pods = append(out.pods, e.TargetRef.Name)
			} else if ptr.Deref(e.Conditions.Serving, false) {
				out.terminating++
			}
		}
		return out, nil
	case recording.ResourceScaledObjects:
		return simulatedLoad(v.Metadata.Annotations[recording.LoadAnnotation]), nil
	case recording.ResourceDestinationRules:
		return decodeSpec[destinationRule](o)
	case recording.ResourceVirtualServices:
		return decodeSpec[virtualService](o)
	case recording.ResourceHTTPRoutes, recording.ResourceGRPCRoutes:
		return decodeSpec[gatewayRoute](o)
	case recording.ResourceTrafficSplits:
		return decodeSpec[trafficSplit](o)
	case recording.ResourceTraefikServices, recording.ResourceOldTraefikServices:
		return decodeSpec[traefikService](o)
	case recording.ResourceIngressRoutes, recording.ResourceOldIngressRoutes:
		return decodeSpec[ingressRoute](o)
	case recording.ResourceIngresses:
		out, err := decodeSpec[ingress](o)
		out.annotations = v.Metadata.Annotations
		return out, err
	}
	if o.Name != w.Name {
		return nil, nil
	}
	out := &workload{}
	return out, json.Unmarshal(o.Body, out)
}

func decodeSpec[T any](o *recording.Object) (*T, error) {
	var body struct{ Spec T }
	err := json.Unmarshal(o.Body, &body)
	return &body.Spec, err
}

// hasLabels reports whether labels contains every entry of selector.
func hasLabels(labels, selector map[string]string) bool {
	for key, want := range selector {
		if got, ok := labels[key]; !ok || got != want {
			return false
		}
	}
	return true
}
