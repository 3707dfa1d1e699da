package embedded

import (
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/util/machine"
)

// These are the names of the cluster's components. They also name the log files and binaries.
const (
	etcdName              = "etcd"
	apiServerName         = cluster.APIServer
	controllerManagerName = cluster.ControllerManager
	schedulerName         = "kube-scheduler"
	kwokName              = "kwok"
)

func componentNames() []string {
	return []string{etcdName, apiServerName, controllerManagerName, schedulerName, kwokName}
}

// These are the names of the ports that the components listen on. kwok has none, because its server
// is disabled.
const (
	portEtcd              = "etcd"
	portEtcdHTTP          = "etcd-http"
	portEtcdPeer          = "etcd-peer"
	portAPIServer         = "kube-apiserver"
	portControllerManager = "kube-controller-manager"
	portScheduler         = "kube-scheduler"
)

// componentPorts maps each component to the names of the ports that it listens on.
var componentPorts = map[string][]string{
	etcdName:              {portEtcd, portEtcdHTTP, portEtcdPeer},
	apiServerName:         {portAPIServer},
	controllerManagerName: {portControllerManager},
	schedulerName:         {portScheduler},
}

func portNames() []string {
	var names []string
	for _, component := range componentNames() {
		names = append(names, componentPorts[component]...)
	}
	return names
}

// blueprint builds the command line of each component.
type blueprint struct {
	name   string
	layout layout
	ports  map[string]int
	bins   map[string]string
	audit  bool
	// managerFlags follow the default flags of kube-controller-manager, and so override them.
	managerFlags []string

	nodeMonitoring cluster.NodeMonitoring
}

func (b blueprint) url(port string) string {
	return fmt.Sprintf("https://%s:%d", loopback, b.ports[port])
}

func (b blueprint) spec(component string) process.Spec {
	spec := process.Spec{
		Name:    component,
		Path:    b.bins[component],
		Dir:     b.layout.dir,
		LogPath: b.layout.log(component),
		// Use a separate HOME, because kwok reads ~/.kwok/kwok.yaml and client-go reads ~/.kube.
		Env: append(runtimeEnv(component, machine.Current()), "HOME="+b.layout.dir),
	}
	switch component {
	case etcdName:
		spec.Args = b.etcd()
		if runtime.GOARCH != "amd64" && runtime.GOARCH != "arm64" {
			spec.Env = append(spec.Env, "ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH)
		}
	case apiServerName:
		spec.Args = b.apiServer()
	case controllerManagerName:
		spec.Args = append(b.controllerManager(), b.managerFlags...)
	case schedulerName:
		spec.Args = b.scheduler()
	case kwokName:
		spec.Args = b.kwok()
	}
	spec.Args = slices.Concat(nodeMonitoringArgs[b.nodeMonitoring][component], spec.Args)
	return spec
}

// runtimeEnv returns the settings of a component's Go runtime, which trade memory for CPU time.
func runtimeEnv(component string, host machine.Resources) []string {
	if component == apiServerName {
		// The limit stops growth in long drills. With 512 MiB, the Argo Rollouts CRDs caused continuous
		// collection. A campaign has a live heap of 250 MiB or more, so it gains from spare memory.
		// The share leaves room for the several clusters that a campaign may run on each CPU.
		limit := min(max(host.MemoryBytes/int64(8*max(1, host.CPUs)), 640<<20), 1280<<20)
		return []string{"GOGC=400", fmt.Sprint("GOMEMLIMIT=", limit)}
	}
	// Each of the others does at most a tenth of a run's work. Further threads would only spin and wake
	// each other.
	return []string{"GOGC=300", fmt.Sprint("GOMAXPROCS=", max(1, int(host.CPUs/2)))}
}

// nodeMonitoringArgs holds the flags of each component that decide what happens to a silent node.
var nodeMonitoringArgs = map[cluster.NodeMonitoring]map[string][]string{
	// On a slow machine, replacing the API server can take a minute. The nodes would then be marked
	// unreachable.
	cluster.NodeMonitoringOff: {controllerManagerName: {"--node-monitor-grace-period=24h"}},
	cluster.NodeMonitoringShortened: {
		apiServerName: {fmt.Sprint("--default-unreachable-toleration-seconds=", cluster.ShortNodeToleration.Seconds())},
		controllerManagerName: {fmt.Sprint("--node-monitor-grace-period=", cluster.ShortNodeGracePeriod), "--node-monitor-period=1s",
			fmt.Sprint("--node-eviction-rate=", cluster.ShortNodeEvictionRate)},
		// A heartbeat every 2 s, so that healthy nodes stay well within the grace period.
		kwokName: {"--node-lease-duration-seconds=8"},
	},
}

func (b blueprint) etcd() []string {
	client, peer := b.url(portEtcd), b.url(portEtcdPeer)
	return []string{
		"--name=" + b.name,
		"--data-dir=" + b.layout.etcdData(),
		"--listen-client-urls=" + client,
		"--advertise-client-urls=" + client,
		// With a separate port for HTTP, etcd serves gRPC natively and not through net/http, which is slower.
		"--listen-client-http-urls=" + b.url(portEtcdHTTP),
		"--client-cert-auth=true",
		"--trusted-ca-file=" + b.layout.cert(certEtcdCA),
		"--cert-file=" + b.layout.cert(certEtcd),
		"--key-file=" + b.layout.key(certEtcd),
		// etcd requires a peer listener even with a single member.
		"--listen-peer-urls=" + peer,
		"--initial-advertise-peer-urls=" + peer,
		"--initial-cluster=" + b.name + "=" + peer,
		"--initial-cluster-token=" + b.name,
		"--peer-client-cert-auth=true",
		"--peer-trusted-ca-file=" + b.layout.cert(certEtcdCA),
		"--peer-cert-file=" + b.layout.cert(certEtcdPeer),
		"--peer-key-file=" + b.layout.key(certEtcdPeer),
		// Skip fsync: the cluster is temporary, so its data need not survive a power failure.
		"--unsafe-no-fsync=true",
		// Short timeouts (in milliseconds) let the only etcd member elect itself leader quickly.
		// Each heartbeat wakes the process, so shorter ones cost CPU time.
		"--heartbeat-interval=50",
		"--election-timeout=250",
		"--log-level=warn",
	}
}

// auditPolicy omits read requests and requests from nodes.
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: None
  verbs: [get, list, watch]
- level: None
  userGroups: [system:nodes]
- level: Request
`

func (b blueprint) apiServer() []string {
	args := []string{
		"--bind-address=" + loopback,
		"--secure-port=" + strconv.Itoa(b.ports[portAPIServer]),
		// Without an advertise address the server needs a default route. Endpoints cannot be
		// loopback addresses, so the "kubernetes" Service has none. No real pod runs here that
		// could use it.
		"--advertise-address=" + loopback,
		"--endpoint-reconciler-type=none",
		"--tls-cert-file=" + b.layout.cert(certAPIServer),
		"--tls-private-key-file=" + b.layout.key(certAPIServer),
		"--client-ca-file=" + b.layout.cert(certCA),
		"--anonymous-auth=false",
		"--etcd-servers=" + b.url(portEtcd),
		"--etcd-cafile=" + b.layout.cert(certEtcdCA),
		"--etcd-certfile=" + b.layout.cert(certEtcdClient),
		"--etcd-keyfile=" + b.layout.key(certEtcdClient),
		// Use the same authorization modes and admission plugins as kubeadm. Simulated volumes have no
		// StorageClass, without which one default plugin would refuse to enlarge any claim.
		"--authorization-mode=Node,RBAC",
		"--enable-admission-plugins=NodeRestriction",
		"--disable-admission-plugins=PersistentVolumeClaimResize",
		"--allow-privileged=true",
		"--service-cluster-ip-range=" + serviceCIDR,
		"--service-account-issuer=https://kubernetes.default.svc." + serviceDomain,
		"--service-account-key-file=" + b.layout.cert(certSigning),
		"--service-account-signing-key-file=" + b.layout.key(certSigning),
		// Aggregated APIs, such as KEDA's metrics adapter, learn the user from these headers.
		"--proxy-client-cert-file=" + b.layout.cert(certProxyClient),
		"--proxy-client-key-file=" + b.layout.key(certProxyClient),
		"--requestheader-client-ca-file=" + b.layout.cert(certProxyCA),
		"--requestheader-allowed-names=" + certProxyClient,
		"--requestheader-username-headers=X-Remote-User",
		"--requestheader-group-headers=X-Remote-Group",
		"--requestheader-extra-headers-prefix=X-Remote-Extra-",
		"--profiling=false",
	}
	if b.audit {
		args = append(args, "--audit-policy-file="+b.layout.config("audit.yaml"), "--audit-log-path="+b.layout.log("audit"))
	}
	return args
}

func (b blueprint) controllerManager() []string {
	conf := b.layout.componentConf(controllerManagerName)
	return append(b.servingArgs(portControllerManager, conf),
		"--kubeconfig="+conf,
		"--leader-elect=false",
		// Give each controller its own service account, as kubeadm does.
		"--use-service-account-credentials=true",
		"--service-account-private-key-file="+b.layout.key(certSigning),
		"--root-ca-file="+b.layout.cert(certCA),
		"--cluster-signing-cert-file="+b.layout.cert(certCA),
		"--cluster-signing-key-file="+b.layout.key(certCA),
		fmt.Sprintf("--kube-api-qps=%d", componentQPS),
		fmt.Sprintf("--kube-api-burst=%d", 2*componentQPS),
		"--"+hpaSyncPeriodFlag+"="+hpaSyncPeriod,
	)
}

// minimalControllersFlag keeps the controllers that the readiness and liveness probes wait for, and the
// one that issues their credentials.
const minimalControllersFlag = "--controllers=node-lifecycle-controller,replicationcontroller-controller," +
	"serviceaccount-controller,serviceaccount-token-controller"

// The default HPA sync period of 15 s would make autoscaling drills three times as long. The flag
// name is also the key in the cluster's metadata.
const (
	hpaSyncPeriodFlag = "horizontal-pod-autoscaler-sync-period"
	hpaSyncPeriod     = "5s"
)

// componentQPS replaces the default of 20 requests per second, with which drills would measure the
// controller manager's rate limit instead of the controller under test.
const componentQPS = 5000

func (b blueprint) scheduler() []string {
	conf := b.layout.componentConf(schedulerName)
	return append(b.servingArgs(portScheduler, conf), "--config="+b.layout.config("scheduler.yaml"))
}

// servingArgs returns the flags for a health and metrics port on loopback. Clients authenticate
// with a cluster certificate, and authorization is delegated to the API server.
func (b blueprint) servingArgs(port, conf string) []string {
	return []string{
		"--bind-address=" + loopback,
		"--secure-port=" + strconv.Itoa(b.ports[port]),
		"--tls-cert-file=" + b.layout.cert(certServing),
		"--tls-private-key-file=" + b.layout.key(certServing),
		"--client-ca-file=" + b.layout.cert(certCA),
		"--authentication-kubeconfig=" + conf,
		"--authentication-skip-lookup=true",
		"--authorization-kubeconfig=" + conf,
		"--profiling=false",
	}
}

// schedulerConfig returns the scheduler's configuration file. The equivalent flags are deprecated.
func (b blueprint) schedulerConfig() []byte {
	return fmt.Appendf(nil, `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection:
  kubeconfig: %q
  qps: %d
  burst: %d
leaderElection:
  leaderElect: false
enableProfiling: false
`, filepath.ToSlash(b.layout.componentConf(schedulerName)), componentQPS, 2*componentQPS)
}

func (b blueprint) kwok() []string {
	return []string{
		"--kubeconfig=" + b.layout.componentConf(kwokName),
		"--config=" + b.layout.config("kwok.yaml"),
		"--cidr=" + podCIDR,
	}
}
