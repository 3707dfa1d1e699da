// Package keda runs KEDA's operator and metrics adapter as local processes on loopback.
//
// The operator creates a HorizontalPodAutoscaler for each ScaledObject, queries its triggers, and
// scales to and from zero. The adapter serves the triggers' values, which it gets from the operator
// over gRPC, as the aggregated API external.metrics.k8s.io.
package keda

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/infra/selfsigned"
	"reckon.dev/reckon/harness/util/lists"
)

// These names identify the processes and their logs in recordings.
const (
	OperatorName = "keda"
	AdapterName  = "keda-adapter"
)

// PortCount is the number of ports that Start needs.
const PortCount = 4

const (
	namespace    = "keda"
	loopback     = "127.0.0.1"
	pollInterval = 100 * time.Millisecond
	// adapterService is the Service through which the API server reaches the adapter.
	adapterService = "keda-metrics-apiserver"
)

var metricsAPI = schema.GroupVersion{Group: "external.metrics.k8s.io", Version: "v1beta1"}

// Config specifies how to run KEDA.
type Config struct {
	OperatorBinary, AdapterBinary string
	// REST and Kubeconfig give administrator access to the same cluster.
	REST       *rest.Config
	Kubeconfig string
	// TempDir receives the certificates. The caller removes it.
	TempDir, LogDir string
	// Ports are free ports chosen by the caller.
	Ports [PortCount]int
	// LogLineHandler returns the function that receives each log line of the named process.
	LogLineHandler func(name string) func(line string)
}

// KEDA is a running operator with its metrics adapter.
type KEDA struct {
	Operator, Adapter *process.Process
	// MetricsURL is the operator's Prometheus endpoint.
	MetricsURL string
}

// Indexes of Config.Ports.
const (
	portOperatorMetrics = iota
	portGRPC
	portAdapterMetrics
	portAPI
)

func (c Config) address(port int) string {
	return net.JoinHostPort(loopback, strconv.Itoa(c.Ports[port]))
}
func (c Config) certDir() string { return filepath.Join(c.TempDir, "keda-certs") }

// Start starts both processes and registers the external metrics API. It returns once the API server
// forwards requests to the adapter. Call InstallCRDs first. If Start fails, it leaves no process.
func Start(ctx context.Context, sup *process.Supervisor, c Config) (_ *KEDA, err error) {
	client, err := incluster.New(c.REST)
	if err != nil {
		return nil, err
	}
	caPEM, err := writeCertificates(c.certDir())
	if err != nil {
		return nil, fmt.Errorf("creating KEDA's certificates: %w", err)
	}
	k := &KEDA{MetricsURL: "http://" + c.address(portOperatorMetrics) + "/metrics"}
	defer func() {
		for _, p := range k.started() {
			if err != nil {
				err = errors.Join(err, p.Kill(context.WithoutCancel(ctx)))
			}
		}
	}()
	if k.Operator, err = sup.Start(ctx, c.spec(OperatorName, c.OperatorBinary, c.operatorArgs())); err != nil {
		return nil, err
	}
	// The gRPC server starts after the operator's caches have synced. An adapter that starts earlier
	// backs off for seconds.
	if err := k.await(ctx, "the KEDA operator", accepts(c.address(portGRPC))); err != nil {
		return nil, err
	}
	if k.Adapter, err = sup.Start(ctx, c.spec(AdapterName, c.AdapterBinary, c.adapterArgs())); err != nil {
		return nil, err
	}
	if err := k.await(ctx, "the KEDA metrics adapter", accepts(c.address(portAPI))); err != nil {
		return nil, err
	}
	if err := client.Apply(ctx, incluster.AggregatedAPIs(namespace, adapterService, c.Ports[portAPI], caPEM, metricsAPI)...); err != nil {
		return nil, err
	}
	authenticated, err := rest.HTTPClientFor(c.REST)
	if err != nil {
		return nil, err
	}
	discovery := c.REST.Host + "/apis/" + metricsAPI.String()
	if err := k.await(ctx, "the API "+metricsAPI.Group, serves(authenticated, discovery)); err != nil {
		return nil, err
	}
	return k, nil
}

func (k *KEDA) started() []*process.Process {
	return lists.Filter([]*process.Process{k.Operator, k.Adapter}, func(p *process.Process) bool { return p != nil })
}

// await waits until isReady returns true or a process has exited.
func (k *KEDA) await(ctx context.Context, what string, isReady func(context.Context) bool) error {
	err := poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) {
		for _, p := range k.started() {
			if err := p.Err(); err != nil {
				return false, err
			}
		}
		return isReady(ctx), nil
	})
	if err != nil {
		return fmt.Errorf("waiting for %s: %w", what, err)
	}
	return nil
}

func accepts(address string) func(context.Context) bool {
	return func(ctx context.Context) bool {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return err == nil && conn.Close() == nil
	}
}

func serves(client *http.Client, url string) func(context.Context) bool {
	return func(ctx context.Context) bool { return poll.IsURLHealthy(ctx, client, url) }
}

// writeCertificates writes the files that both processes use for mutual TLS, and returns the
// certificate. The adapter also presents it to the API server.
func writeCertificates(dir string) ([]byte, error) {
	cert, key, err := selfsigned.New("reckon-keda", adapterService+"."+namespace+".svc")
	if err != nil {
		return nil, err
	}
	err = os.MkdirAll(dir, 0o700)
	for name, content := range map[string][]byte{"ca.crt": cert, "tls.crt": cert, "tls.key": key} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return cert, err
}

func (c Config) spec(name, binary string, args []string) process.Spec {
	return process.Spec{
		Name: name, Path: binary, Args: append(args, "--cert-dir="+c.certDir(), "--zap-encoder=json"), Dir: c.TempDir,
		LogPath: filepath.Join(c.LogDir, name+".log"), OnLogLine: c.LogLineHandler(name),
		// HOME keeps the SDKs of cloud providers away from the user's configuration. Without access to
		// Secrets, KEDA accepts a workload that refers to Secrets that the cluster does not have.
		Env: []string{"KUBECONFIG=" + c.Kubeconfig, "HOME=" + c.TempDir, "WATCH_NAMESPACE=", "POD_NAMESPACE=" + namespace,
			"KEDA_CLUSTER_OBJECT_NAMESPACE=" + namespace, "KEDA_RESTRICT_SECRET_ACCESS=true"},
	}
}

func (c Config) operatorArgs() []string {
	return []string{
		"--metrics-bind-address=" + c.address(portOperatorMetrics), "--metrics-service-bind-address=" + c.address(portGRPC),
		"--health-probe-bind-address=0", // disabled
	}
}

func (c Config) adapterArgs() []string {
	return []string{
		"--bind-address=" + loopback, "--secure-port=" + strconv.Itoa(c.Ports[portAPI]),
		"--port=" + strconv.Itoa(c.Ports[portAdapterMetrics]), // a source patch sets the host
		"--metrics-service-address=" + c.address(portGRPC),
		"--tls-cert-file=" + filepath.Join(c.certDir(), "tls.crt"), "--tls-private-key-file=" + filepath.Join(c.certDir(), "tls.key"),
		"--authentication-kubeconfig=" + c.Kubeconfig, "--authorization-kubeconfig=" + c.Kubeconfig, "--lister-kubeconfig=" + c.Kubeconfig,
	}
}

// InstallCRDs applies KEDA's CRDs and waits until they are established. The operator watches every
// one of them, so it does not start without them.
func InstallCRDs(ctx context.Context, config *rest.Config, assets string) error {
	client, err := incluster.New(config)
	if err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(assets, "config", "crd", "bases", "*.yaml"))
	if err != nil || len(files) == 0 {
		return fmt.Errorf("the KEDA CRDs are missing from %s; rebuild the component", assets)
	}
	var crds []*unstructured.Unstructured
	for _, file := range files {
		found, err := incluster.ReadManifests(file)
		if err != nil {
			return err
		}
		crds = append(crds, found...)
	}
	for _, crd := range crds {
		incluster.StripDescriptions(crd.Object)
	}
	return client.InstallCRDs(ctx, namespace, crds)
}
