package recording

// Values of Object.Resource.
const (
	ResourceNodes            = "nodes"
	ResourcePods             = "pods"
	ResourceServices         = "services"
	ResourceReplicaSets      = "replicasets.apps"
	ResourceDeployments      = "deployments.apps"
	ResourceStatefulSets     = "statefulsets.apps"
	ResourceIngresses        = "ingresses.networking.k8s.io"
	ResourceRollouts         = "rollouts.argoproj.io"
	ResourceAnalysisRuns     = "analysisruns.argoproj.io"
	ResourceExperiments      = "experiments.argoproj.io"
	ResourceScaledObjects    = "scaledobjects.keda.sh"
	ResourceVirtualServices  = "virtualservices.networking.istio.io"
	ResourceDestinationRules = "destinationrules.networking.istio.io"
	ResourceHTTPRoutes       = "httproutes.gateway.networking.k8s.io"
	ResourceGRPCRoutes       = "grpcroutes.gateway.networking.k8s.io"
	ResourceTrafficSplits    = "trafficsplits.split.smi-spec.io"
	ResourceTraefikServices  = "traefikservices.traefik.io"
	ResourceIngressRoutes    = "ingressroutes.traefik.io"
	// These are the same two kinds in the API group of Traefik 2.
	ResourceOldTraefikServices = "traefikservices.traefik.containo.us"
	ResourceOldIngressRoutes   = "ingressroutes.traefik.containo.us"
)

// LoadAnnotation is set on a ScaledObject to the percentage of the script's last load move. "0" means that
// the workload has no traffic.
const LoadAnnotation = "reckon.dev/load"

// Keys that Argo Rollouts sets on the objects that it manages (pkg/apis/rollouts/v1alpha1/types.go, v1.8.3).
const (
	// RolloutHashLabel distinguishes the versions of a Rollout.
	RolloutHashLabel = "rollouts-pod-template-hash"
	// ScaleDownDeadlineAnnotation marks a ReplicaSet in its scale-down delay.
	ScaleDownDeadlineAnnotation = "scale-down-deadline"
)

// WorkloadKind is the kind of object that owns the pods under test.
type WorkloadKind string

// The kinds of workload that a script can act on.
const (
	KindRollout     WorkloadKind = "Rollout"
	KindDeployment  WorkloadKind = "Deployment"
	KindStatefulSet WorkloadKind = "StatefulSet"
)

// Workload identifies the object under test within a run's namespace.
type Workload struct {
	Kind WorkloadKind
	Name string
}

// Resource returns the workload's Object.Resource, such as "deployments.apps".
func (w Workload) Resource() string {
	switch w.Kind {
	case KindRollout:
		return ResourceRollouts
	case KindStatefulSet:
		return ResourceStatefulSets
	}
	return ResourceDeployments
}

// VersionLabel holds the workload version, such as "v2", in every pod template that a run applies.
const VersionLabel = "reckon.dev/version"

// ResourceEvents is the resource of Events.
const ResourceEvents = "events"

// AdmittedCondition is the condition of a simulated pod that holds a kubelet's decision. If it is false, its
// reason and message explain why the pod does not start. If it is true, a message explains why the pod
// never becomes ready.
const AdmittedCondition = "reckon.dev/admitted"

// NeverReady marks the recorded error of a set-up whose pods are blocked. It must not change.
const NeverReady = "the first version never becomes ready"
