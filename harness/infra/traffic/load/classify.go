package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"reckon.dev/reckon/harness/recording"
)

// maxText is the maximum length of an error text, in bytes. Some gRPC errors repeat addresses and
// nested reasons several times.
const maxText = 400

// rpcFailure classifies a failed RPC. serverCause and version come from the response trailer and
// may be empty.
func rpcFailure(err error, serverCause, version string) recording.Failure {
	text := status.Convert(err).Message()
	f := recording.Failure{Cause: recording.Cause(serverCause), Version: version, Target: targetIn(text), FirstError: truncate(text)}
	switch code := status.Code(err); {
	case f.Cause != "":
	case code == codes.DeadlineExceeded:
		f.Cause = recording.CauseTimedOut
	case code == codes.ResourceExhausted && strings.Contains(text, "overloaded"):
		f.Cause = recording.CauseOverloaded
	default:
		f.Cause = causeOf(text)
	}
	return f
}

// httpFailure classifies an HTTP request that got no response.
func httpFailure(err error) recording.Failure {
	f := recording.Failure{Cause: causeOf(err.Error()), FirstError: truncate(err.Error())}
	if network, ok := errors.AsType[net.Error](err); ok && network.Timeout() || errors.Is(err, context.DeadlineExceeded) {
		f.Cause = recording.CauseTimedOut
	}
	return f
}

// proxyFailure classifies a response that a proxy sent in place of a pod. Its 502 is the same for a refused
// connection and for one that was closed.
func proxyFailure(status int) recording.Failure {
	cause, reason := recording.CauseOther, "no pod sent this response"
	switch status {
	case http.StatusNotFound:
		cause, reason = recording.CauseNoRoute, "the proxy has no route"
	case http.StatusBadGateway:
		cause, reason = recording.CauseRefused, "the pod refused or closed the proxy's connection"
	case http.StatusServiceUnavailable:
		cause, reason = recording.CauseNoEndpoint, "the proxy has no ready endpoint"
	case http.StatusGatewayTimeout:
		cause, reason = recording.CauseTimedOut, "the pod did not respond to the proxy"
	}
	return recording.Failure{Cause: cause, FirstError: fmt.Sprintf("HTTP status %d: %s", status, reason)}
}

// causeOf classifies an error by its text, because grpc and net/http have no types for these
// errors. The texts are from grpc v1.85.0 and Linux. Order matters, since one text may contain
// another.
func causeOf(text string) recording.Cause {
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(text, p) })
	}
	switch {
	// internal/xds/balancer/clustermanager/picker.go:50
	case has("unknown cluster selected for RPC"):
		return recording.CauseClientRace
	// weightedaggregator/aggregator.go:259, endpointsharding.go:292, priority/balancer_priority.go:31
	case has("no targets to pick from", "no children to pick from", "all priorities are removed", "produced zero addresses"):
		return recording.CauseNoEndpoint
	// internal/xds/xdsclient/requests_counter.go: the circuit breaker of a cluster
	case has("exceeded on service", "cannot assign requested address", "too many open files"):
		return recording.CauseClientLimit
	// xdsclient/authority.go:505, resolver/serviceconfig.go:168, and failed DNS lookups
	case has("has been removed", "no matched route was found", "does not have a supported route action", "no such host"):
		return recording.CauseNoRoute
	// The address of a deleted pod is unreachable, or dialing it times out.
	case has("connection refused", "no route to host", "network is unreachable", "i/o timeout"):
		return recording.CauseRefused
	case has("EOF", "connection reset by peer", "broken pipe", "goaway", "transport is closing", "closing transport",
		"connection is draining", "error reading from server", "error reading server preface", "RST_STREAM",
		"server closed idle connection", "use of closed network connection"):
		return recording.CauseReset
	}
	return recording.CauseOther
}

// targetIn returns the subset or Service name of the first xDS cluster that an error text mentions,
// or "".
func targetIn(text string) string { return target(clusterName.FindString(text)) }

// clusterName matches istiod's xDS cluster names: direction|port|subset|host.
var clusterName = regexp.MustCompile(`outbound\|\d*\|[^|"\s]*\|[^|"\\\s:,]+`)

// target returns the short name under which an xDS cluster is recorded: its Istio subset, or else
// the first label of its host. It returns "" for cluster names in another format.
func target(cluster string) string {
	name, _ := recording.ParseClusterName(cluster)
	label, _, _ := strings.Cut(name.Host, ".")
	return cmp.Or(name.Subset, label)
}

func truncate(text string) string {
	if len(text) > maxText {
		return strings.ToValidUTF8(text[:maxText], "") + " ..."
	}
	return text
}
