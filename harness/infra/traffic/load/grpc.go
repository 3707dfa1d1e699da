package load

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/emptypb"

	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/recording"
)

// istioVersion is the version that the client reports. It becomes a label of istiod's pilot_xds
// metric, where "-grpc" distinguishes these clients from proxies.
const istioVersion = "1.31.0-grpc"

// node returns the client's xDS node ID and metadata. istiod requires four parts in the ID: type,
// address, pod.namespace and domain.
func (c Config) node() (id string, metadata map[string]any) {
	return fmt.Sprintf("sidecar~%s~%s.%s~%s.svc.cluster.local", c.IP, c.Pod, c.Namespace, c.Namespace),
		map[string]any{
			"GENERATOR": "grpc", "NAMESPACE": c.Namespace, "CLUSTER_ID": "Kubernetes",
			"ISTIO_VERSION": istioVersion, "INSTANCE_IPS": c.IP,
		}
}

// bootstrap returns the content of gRPC's xDS bootstrap file.
func (c Config) bootstrap() ([]byte, error) {
	id, metadata := c.node()
	return json.Marshal(map[string]any{
		"xds_servers": []any{map[string]any{
			"server_uri": c.IstiodAddress, "channel_creds": []any{map[string]string{"type": "insecure"}},
			"server_features": []string{"xds_v3"},
		}},
		"node": map[string]any{"id": id, "metadata": metadata},
	})
}

// grpcTransport sends RPCs over one channel that istiod routes.
type grpcTransport struct{ conn *grpc.ClientConn }

// newGRPC returns a gRPC transport. It passes the bootstrap configuration directly, because gRPC
// reads the usual environment variable before main runs. Retries are disabled, with one exception
// that no option turns off: gRPC transparently resends a request that hit a terminating pod's
// GOAWAY before any server processed it (grpc stream.go, shouldRetry).
func newGRPC(cfg Config) (*grpcTransport, error) {
	config, err := cfg.bootstrap()
	if err != nil {
		return nil, err
	}
	resolver, err := cfg.NewXDSResolver(config)
	if err != nil {
		return nil, err
	}
	conn, err := grpc.NewClient("xds:///"+cfg.Target,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithResolvers(resolver),
		grpc.WithDisableRetry(), grpc.WithDisableHealthCheck(), grpc.WithIdleTimeout(0))
	if err != nil {
		return nil, err
	}
	return &grpcTransport{conn}, nil
}

// ready waits until the channel has routes and a connection.
func (t *grpcTransport) ready(ctx context.Context) error {
	t.conn.Connect()
	for {
		state := t.conn.GetState()
		if state == connectivity.Ready {
			return nil
		}
		if !t.conn.WaitForStateChange(ctx, state) {
			return fmt.Errorf("the gRPC channel to %s is in state %v: %w", t.conn.Target(), state, ctx.Err())
		}
	}
}

func (t *grpcTransport) send(ctx context.Context) outcome {
	var trailer metadata.MD
	err := t.conn.Invoke(ctx, echo.RPCMethod, new(emptypb.Empty), new(emptypb.Empty), grpc.Trailer(&trailer))
	get := func(key string) string { return cmp.Or(trailer.Get(key)...) }
	if err != nil {
		return outcome{failure: rpcFailure(err, get(echo.CauseKey), get(echo.VersionKey)), response: recording.PodResponses{Pod: get(echo.PodKey)}}
	}
	return outcome{response: recording.PodResponses{Version: get(echo.VersionKey), PodTemplateHash: get(echo.TemplateHashKey),
		Pod: get(echo.PodKey)}}
}

func (t *grpcTransport) close() { _ = t.conn.Close() }
