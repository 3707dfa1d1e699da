// Package cluster defines the interfaces for creating and using Kubernetes clusters. Its
// subpackages implement them.
package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/model/podstop"
)

// ErrNotFound is returned for a cluster that a provider does not know.
var ErrNotFound = errors.New("no such cluster")

// ReadinessGate is the pod condition that scenarios set to control the readiness of simulated pods.
// A pod template lists it in spec.readinessGates.
const ReadinessGate = "reckon.dev/ready"

// TerminationDelayAnnotation sets how long a simulated pod stays Terminating after deletion, such as "5s".
// Without it, the pod is removed immediately.
const TerminationDelayAnnotation = podstop.LingerAnnotation

// ScriptedExitAnnotation keeps a simulated pod of a Job running until a script ends it. Without it, the pod succeeds
// at once.
const ScriptedExitAnnotation = "reckon.dev/scripted-exit"

// Options configures a new cluster. A provider ignores options that do not apply to it and rejects
// values that it cannot support.
type Options struct {
	// Name must be unique among the provider's clusters. Empty means a random name.
	Name string
	// Nodes is the number of nodes. 0 means the provider's default.
	Nodes int
	// NodeMonitoring applies to simulated nodes.
	NodeMonitoring NodeMonitoring
	// MinimalControllers runs only the controllers that an embedded cluster needs to become ready. No
	// controller then creates pods or endpoints, or deletes objects.
	MinimalControllers bool
	// Detached keeps the cluster running after this program exits.
	Detached bool
	// IsIsolated cuts a cluster with real pods off from everything outside it, so that it can run a user's code.
	IsIsolated bool
	// Labels are stored in the cluster's state file, for example to name the run that uses it.
	Labels map[string]string
	// EnableAuditLog makes the API server log every mutating request to audit.log in the log directory.
	EnableAuditLog bool
	// StartFailureLogDir is a directory that receives the logs if the cluster fails to start. If empty, the logs
	// are deleted with the cluster.
	StartFailureLogDir string
}

// Provider creates, lists and removes clusters.
type Provider interface {
	// Name returns the provider's name as written in drills.
	Name() string
	// Up creates a cluster and waits until it is ready. If it fails or ctx ends, it removes
	// everything or returns a CleanupError.
	Up(ctx context.Context, opts Options) (Cluster, error)
	// List returns the provider's clusters, whichever process created them.
	List(ctx context.Context) ([]Summary, error)
	// Down removes a cluster by name. A missing cluster is not an error.
	Down(ctx context.Context, name string) error
	// Clean removes what crashed runs left behind. If all is true, it also removes running
	// clusters.
	Clean(ctx context.Context, all bool) ([]RemovedResource, error)
}

// Preparer is a provider that can fetch or build its prerequisites, such as a node image, before
// Up.
type Preparer interface {
	// Prepare downloads or builds what the provider needs to create a cluster.
	Prepare(ctx context.Context) error
}

// Cluster is a running cluster.
type Cluster interface {
	Name() string
	// Provider returns the provider's name.
	Provider() string
	// Fidelity returns one line for reports that states what is real and what is simulated.
	Fidelity() string
	// RESTConfig returns a new client configuration with administrator permissions.
	RESTConfig() *rest.Config
	// Kubeconfig returns the path of a kubeconfig (mode 0600) for other programs.
	Kubeconfig() string
	// Metadata returns the cluster's metadata, which is stored in every recording.
	Metadata() Metadata
	// Done is closed when the cluster is down or a component exits unexpectedly. In the latter case
	// Err names the component, and any run on the cluster is invalid.
	Done() <-chan struct{}
	// Err returns why the cluster failed, or nil if it is running or was removed.
	Err() error
	// Down removes the cluster. It may be called more than once. Any error is a CleanupError.
	Down(ctx context.Context) error
}

// These are the control plane components that a ComponentRestarter can restart.
const (
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
)

// ComponentRestarter is a cluster that can kill a control plane component, like a crash, and
// restart it at the same address. A deliberate stop does not count as a cluster failure.
type ComponentRestarter interface {
	StopComponent(ctx context.Context, component string) error
	StartComponent(ctx context.Context, component string) error
	RestartComponent(ctx context.Context, component string) error
}

// ComponentReplacer is a cluster that can replace a control plane component with another version at
// the same address.
type ComponentReplacer interface {
	// ReplaceComponent restarts the component with the binary at the given path.
	ReplaceComponent(ctx context.Context, component, binary string) error
}

// ManagerRestarter is a cluster whose kube-controller-manager is a local process.
type ManagerRestarter interface {
	// RestartControllerManager kills the process if it is running, starts it with additional flags, which
	// override the defaults from then on, and waits until it is healthy.
	RestartControllerManager(ctx context.Context, flags []string) (*process.Process, error)
}

// ProcessHost is a cluster that runs the controllers under test as local processes instead of pods.
// Processes started with its Supervisor are killed when the cluster is removed.
type ProcessHost interface {
	Supervisor() *process.Supervisor
	LogDir() string
	// TempDir returns a directory for those processes' files. It is removed with the cluster.
	TempDir() string
	// ReservePorts reserves n free loopback ports for those processes.
	ReservePorts(n int) ([]int, error)
}

// Storage is a cluster whose objects can be written behind the API server, as when a backup is restored. Such a
// write keeps the UID, the creation time and the status, and passes no admission.
type Storage interface {
	// Store writes the JSON of an object, and returns its new resourceVersion.
	Store(ctx context.Context, key ObjectKey, object []byte) (uint64, error)
	// Erase removes an object at once, whatever its finalizers.
	Erase(ctx context.Context, key ObjectKey) error
}

// An ObjectKey identifies a stored object. Namespace is empty if its kind has none.
type ObjectKey struct {
	Resource        schema.GroupResource
	Namespace, Name string
}

// ImageLoader is a cluster with real pods that can load container images.
type ImageLoader interface {
	// LoadImages imports OCI archives into every node, so that pods need no registry.
	LoadImages(ctx context.Context, archives ...string) error
}

// LogCollector is a cluster that can export its nodes' logs to a directory.
type LogCollector interface {
	CollectLogs(ctx context.Context, dir string) error
}

// Metadata describes a cluster as key-value pairs, such as "version/kube-apiserver" and "nodes".
// Recordings store it, so the keys must not change.
type Metadata map[string]string

// Summary describes one cluster in the result of Provider.List.
type Summary struct {
	Name         string            `json:"name"`
	Provider     string            `json:"provider"`
	Phase        string            `json:"phase"`
	Server       string            `json:"server"`
	Kubeconfig   string            `json:"kubeconfig"`
	Created      time.Time         `json:"created"`
	Detached     bool              `json:"detached"`
	OwnerAlive   bool              `json:"ownerAlive"`
	RunningCount int               `json:"running"`
	TotalCount   int               `json:"processes"`
	Labels       map[string]string `json:"labels,omitempty"`
	// InOtherNamespace means that the owner is in another PID namespace, so OwnerAlive is unknown.
	InOtherNamespace bool `json:"inOtherNamespace,omitempty"`
}

// RemovedResource describes one resource that Clean removed.
type RemovedResource struct {
	Cluster     string `json:"cluster"`
	Kind        string `json:"kind"` // "process", "directory", "container", "network" or "image"
	Description string `json:"what"`
}

// IsPodReady reports whether a pod's Ready condition is true. A terminating pod can still be ready.
func IsPodReady(pod corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
