package autoscaling

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/cert"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// The metrics APIs that the HPA controller reads. A CRD cannot imitate the last two for a user's HPA,
// because their paths contain metric names.
var (
	resourceAPI = schema.GroupVersion{Group: "metrics.k8s.io", Version: "v1beta1"}
	customAPI   = schema.GroupVersion{Group: "custom.metrics.k8s.io", Version: "v1beta2"}
	externalAPI = schema.GroupVersion{Group: "external.metrics.k8s.io", Version: "v1beta1"}
	metricsAPIs = []schema.GroupVersion{resourceAPI, customAPI, externalAPI}
)

const (
	// serviceName is the Service through which the API server reaches the metrics APIs.
	serviceName  = "reckon-metrics"
	loopback     = "127.0.0.1"
	pollInterval = 100 * time.Millisecond
)

// withMetricsAPIs serves metrics APIs on loopback and registers them with the API server while do runs.
func withMetricsAPIs(ctx context.Context, d *driver.Driver, apis []schema.GroupVersion, handler http.Handler, do func() error) (err error) {
	certificate, key, err := cert.GenerateSelfSignedCertKey(serviceName+"."+metav1.NamespaceSystem+".svc", nil, nil)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return err
	}
	listener, err := tls.Listen("tcp", loopback+":0", &tls.Config{Certificates: []tls.Certificate{pair}})
	if err != nil {
		return fmt.Errorf("starting the simulated metrics APIs: %w", err)
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = server.Serve(listener) }() // awaitMetricsAPIs reports a server that does not respond
	defer server.Close()

	objects := incluster.AggregatedAPIs(metav1.NamespaceSystem, serviceName, listener.Addr().(*net.TCPAddr).Port, certificate, apis...)
	if err := userobjects.CreateAll(ctx, d, objects); err != nil {
		return err
	}
	if err = awaitMetricsAPIs(ctx, d, apis); err == nil {
		err = do()
	}
	for _, o := range slices.Backward(objects) {
		err = errors.Join(err, d.Client.Delete(ctx, o))
	}
	return err
}

// awaitMetricsAPIs waits until the API server lists the metrics APIs and forwards requests to them.
func awaitMetricsAPIs(ctx context.Context, d *driver.Driver, apis []schema.GroupVersion) error {
	check := func() error {
		groups, err := d.TypedClient.Discovery().ServerGroups()
		if err != nil {
			return err
		}
		for _, api := range apis {
			if !slices.Contains(metav1.ExtractGroupVersions(groups), api.String()) {
				return fmt.Errorf("discovery does not list %s", api)
			}
			if _, err := d.TypedClient.Discovery().ServerResourcesForGroupVersion(api.String()); err != nil {
				return err
			}
		}
		return nil
	}
	return retry(ctx, d, func() error {
		if err := check(); err != nil {
			return fmt.Errorf("the simulated metrics APIs are not available after %s: %w", DiscoveryTimeout, err)
		}
		return nil
	})
}

// retry calls check until it succeeds. After DiscoveryTimeout, it returns the last error.
func retry(ctx context.Context, d *driver.Driver, check func() error) error {
	var last error
	return d.Poll(ctx, driver.Polling{
		Interval: pollInterval, Deadline: d.Clock.Now().Add(DiscoveryTimeout), Timeout: func() error { return last },
	}, func() (bool, error) {
		last = check()
		return last == nil, nil
	})
}
