package series

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
)

// ObjectView holds the fields of Kubernetes objects that time series are computed from, for all
// recorded kinds. Decoding each object once into this one type keeps evaluation fast.
type ObjectView struct {
	Metadata struct {
		Name              string            `json:"name"`
		Namespace         string            `json:"namespace"`
		Labels            map[string]string `json:"labels"`
		Annotations       map[string]string `json:"annotations"`
		DeletionTimestamp string            `json:"deletionTimestamp"`
		// UID distinguishes an object from an earlier one with the same name.
		UID string `json:"uid"`
		// ResourceVersion changes with every write.
		ResourceVersion string   `json:"resourceVersion"`
		Generation      int      `json:"generation"`
		OwnerReferences []Owner  `json:"ownerReferences"`
		Finalizers      []string `json:"finalizers"`
	} `json:"metadata"`
	Spec struct {
		// Fields of workloads, such as Deployments and Rollouts.
		Replicas *int `json:"replicas"`
		Paused   bool `json:"paused"`
		// Fields of a Pod.
		NodeName string `json:"nodeName"`
		Template struct {
			Metadata struct {
				Labels      map[string]string `json:"labels"`
				Annotations map[string]string `json:"annotations"`
			} `json:"metadata"`
		} `json:"template"`
		// Fields of a StatefulSet.
		UpdateStrategy struct {
			Type          string `json:"type"`
			RollingUpdate struct {
				Partition *int `json:"partition"`
				// MaxUnavailable is a number or a percentage. It is absent if the API server does
				// not support the field.
				MaxUnavailable json.RawMessage `json:"maxUnavailable"`
			} `json:"rollingUpdate"`
		} `json:"updateStrategy"`
		// Fields of a VirtualService.
		HTTP []HTTPRoute `json:"http"`
		// Fields of a TraefikService.
		Weighted struct {
			Services []struct {
				Name   string `json:"name"`
				Weight *int   `json:"weight"`
			} `json:"services"`
		} `json:"weighted"`
		// Fields of a DestinationRule.
		Subsets []Subset `json:"subsets"`
		// Fields of a Lease.
		HolderIdentity string `json:"holderIdentity"`
		// Fields of a Rollout.
		RestartAt               string   `json:"restartAt"`
		Strategy                Strategy `json:"strategy"`
		ProgressDeadlineSeconds int      `json:"progressDeadlineSeconds"`
		MinReadySeconds         int      `json:"minReadySeconds"`
		// Duration is that of an Experiment.
		Duration json.RawMessage `json:"duration"`
		// Selector is a map of labels in a Service and a LabelSelector in a workload.
		Selector json.RawMessage `json:"selector"`
	} `json:"spec"`
	Status struct {
		Replicas          int    `json:"replicas"`
		ReadyReplicas     int    `json:"readyReplicas"`
		AvailableReplicas int    `json:"availableReplicas"`
		UpdatedReplicas   int    `json:"updatedReplicas"`
		Phase             string `json:"phase"`
		// ObservedGeneration is a string in a Rollout and a number in other kinds.
		ObservedGeneration json.RawMessage `json:"observedGeneration"`
		// TerminatingReplicas is nil if the API server does not support the field.
		TerminatingReplicas *int `json:"terminatingReplicas"`
		// Fields of a StatefulSet's status.
		CurrentRevision string `json:"currentRevision"`
		UpdateRevision  string `json:"updateRevision"`
		// Fields of a PodDisruptionBudget.
		CurrentHealthy     int `json:"currentHealthy"`
		DesiredHealthy     int `json:"desiredHealthy"`
		DisruptionsAllowed int `json:"disruptionsAllowed"`
		ExpectedPods       int `json:"expectedPods"`

		// Fields of a HorizontalPodAutoscaler.
		DesiredReplicas int             `json:"desiredReplicas"`
		CurrentMetrics  []CurrentMetric `json:"currentMetrics"`
		// Fields of a Rollout.
		Abort            bool   `json:"abort"`
		PromoteFull      bool   `json:"promoteFull"`
		ControllerPause  bool   `json:"controllerPause"`
		CurrentPodHash   string `json:"currentPodHash"`
		StableRS         string `json:"stableRS"`
		CurrentStepIndex *int   `json:"currentStepIndex"`
		PauseConditions  []struct {
			Reason string `json:"reason"`
		} `json:"pauseConditions"`
		RestartedAt string `json:"restartedAt"`
		BlueGreen   struct {
			PrePromotionAnalysis  AnalysisStatus `json:"prePromotionAnalysisRunStatus"`
			PostPromotionAnalysis AnalysisStatus `json:"postPromotionAnalysisRunStatus"`
		} `json:"blueGreen"`
		Canary struct {
			StepAnalysis       AnalysisStatus `json:"currentStepAnalysisRunStatus"`
			BackgroundAnalysis AnalysisStatus `json:"currentBackgroundAnalysisRunStatus"`
			CurrentExperiment  string         `json:"currentExperiment"`
			StablePingPong     string         `json:"stablePingPong"`
			Weights            struct {
				Canary struct {
					Weight int `json:"weight"`
				} `json:"canary"`
			} `json:"weights"`
		} `json:"canary"`
		Message    string `json:"message"`
		Conditions []struct {
			Type, Status, Reason, Message string
		} `json:"conditions"`
	} `json:"status"`
	// Fields of an EndpointSlice. A nil Ready means true.
	Endpoints []struct {
		TargetRef  struct{ Name string }
		Conditions struct{ Ready, Serving *bool }
	} `json:"endpoints"`
	// Fields of an Event.
	Reason         string `json:"reason"`
	Message        string `json:"message"`
	Count          int    `json:"count"`
	InvolvedObject struct {
		Kind, Name, UID string
	} `json:"involvedObject"`
}

// Strategy holds the parts of a Rollout's spec.strategy that determine how long it waits.
type Strategy struct {
	Canary struct {
		Steps []struct {
			Pause struct {
				// Duration is a number or a string. It is absent in an indefinite pause.
				Duration json.RawMessage `json:"duration"`
			} `json:"pause"`
		} `json:"steps"`
		AbortScaleDownDelaySeconds *int `json:"abortScaleDownDelaySeconds"`
	} `json:"canary"`
	BlueGreen struct {
		ActiveService              string `json:"activeService"`
		AutoPromotionSeconds       int    `json:"autoPromotionSeconds"`
		AutoPromotionEnabled       *bool  `json:"autoPromotionEnabled"`
		AbortScaleDownDelaySeconds *int   `json:"abortScaleDownDelaySeconds"`
	} `json:"blueGreen"`
}

// AnalysisStatus is a Rollout's summary of one of its AnalysisRuns.
type AnalysisStatus struct {
	Name  string `json:"name"`
	Phase string `json:"status"`
}

// Owner is one owner reference.
type Owner struct {
	Kind       string `json:"kind"`
	Name       string `json:"name"`
	Controller bool   `json:"controller"`
}

// CurrentMetric is one entry of a HorizontalPodAutoscaler's status.currentMetrics. It has the values
// of resource metrics and external metrics only.
type CurrentMetric struct {
	Type     string `json:"type"`
	Resource struct {
		Name    string `json:"name"`
		Current struct {
			AverageValue string `json:"averageValue"`
		} `json:"current"`
	} `json:"resource"`
	External struct {
		Metric struct {
			Selector struct {
				MatchLabels map[string]string `json:"matchLabels"`
			} `json:"selector"`
		} `json:"metric"`
		Current struct {
			AverageValue string `json:"averageValue"`
			Value        string `json:"value"`
		} `json:"current"`
	} `json:"external"`
}

// HasCondition reports whether the condition of the given type has the given status ("True",
// "False" or "Unknown").
func (v *ObjectView) HasCondition(condition, status string) bool {
	for _, c := range v.Status.Conditions {
		if c.Type == condition {
			return c.Status == status
		}
	}
	return false
}

// IsReady reports whether a pod's Ready condition is true. A terminating pod can still be ready.
func (v *ObjectView) IsReady() bool { return v.HasCondition("Ready", "True") }

// IsTerminating reports whether the object has a deletion timestamp.
func (v *ObjectView) IsTerminating() bool { return v.Metadata.DeletionTimestamp != "" }

// Controller returns the object's controlling owner, or the zero value if it has none.
func (v *ObjectView) Controller() Owner {
	for _, o := range v.Metadata.OwnerReferences {
		if o.Controller {
			return o
		}
	}
	return Owner{}
}

// IsControlledBy reports whether the object's controlling owner has the given kind and name.
func (v *ObjectView) IsControlledBy(kind, name string) bool {
	return v.Controller() == Owner{Kind: kind, Name: name, Controller: true}
}

// IsGenerationObserved reports whether status.observedGeneration equals metadata.generation.
func (v *ObjectView) IsGenerationObserved() bool {
	return strings.Trim(string(v.Status.ObservedGeneration), `"`) == strconv.Itoa(v.Metadata.Generation)
}

// HTTPRoute is one route of a VirtualService.
type HTTPRoute struct {
	Name  string `json:"name"`
	Route []struct {
		Destination struct {
			Host   string `json:"host"`
			Subset string `json:"subset"`
		} `json:"destination"`
		Weight int `json:"weight"`
	} `json:"route"`
}

// Subset is one subset of a DestinationRule.
type Subset struct {
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels"`
}

// DecodeView decodes an object's JSON. It skips a field of an unexpected type and still decodes the rest.
func DecodeView(body []byte) *ObjectView {
	v := &ObjectView{}
	_ = json.Unmarshal(body, v)
	return v
}

// ReplicaSetRefusal returns why the API server refuses the new ReplicaSet of a Deployment or a Rollout, or "".
func (v *ObjectView) ReplicaSetRefusal() string {
	for _, c := range v.Status.Conditions {
		if c.Reason == "ReplicaSetCreateError" {
			return cmp.Or(c.Message, c.Reason)
		}
	}
	return ""
}
