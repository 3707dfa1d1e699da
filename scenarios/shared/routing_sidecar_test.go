package shared_test

import (
	"slices"
	"strings"
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	"google.golang.org/protobuf/proto"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// sidecarRun is a recording of a Rollout with subsets, to which a test adds responses of istiod.
type sidecarRun struct {
	*enginetest.Recording
	t *testing.T
}

// resources returns the recorded xDS resources of a type whose name contains part.
func (r sidecarRun) resources(kind recording.XDSType, part string) (out []*recording.XDSResource) {
	for _, record := range r.Records {
		if x := record.XDS; x != nil && x.Resource != nil && (kind == "" || x.Resource.Type == kind) && strings.Contains(x.Resource.Name, part) {
			out = append(out, x.Resource)
		}
	}
	return out
}

func (r sidecarRun) cluster(subset string) string {
	return r.resources(recording.XDSCluster, "|80|"+subset+"|")[0].Name
}

func (r sidecarRun) encode(m proto.Message) []byte {
	body, err := proto.Marshal(m)
	if err != nil {
		r.t.Fatal(err)
	}
	return body
}

// send adds a response for a subset's cluster just before the quiet period ends. A nil m removes the resource.
func (r sidecarRun) send(kind recording.XDSType, subset string, m proto.Message) {
	end := slices.IndexFunc(r.Records, func(f recording.Record) bool { return f.Step != nil && f.Step.Name == "quiet" && f.Step.Phase == "end" })
	response := &recording.XDSResponse{Proxy: routing.SidecarName, Type: kind, Bytes: 1}
	added := []recording.XDS{{Response: response}}
	if m == nil {
		response.Removed = []string{r.cluster(subset)}
	} else {
		resource := &recording.XDSResource{ID: len(r.resources("", "")) + 1, Type: kind, Name: r.cluster(subset), Body: r.encode(m)}
		response.Changed, added = []int{resource.ID}, slices.Insert(added, 0, recording.XDS{Resource: resource})
	}
	for i := range added {
		r.Records = slices.Insert(r.Records, end+i, recording.Record{ReceivedNS: r.Records[end+i-1].ReceivedNS + 1, XDS: &added[i]})
	}
}

func (r sidecarRun) drop(match func(*recording.XDS) bool) {
	r.KeepRecordsWhere(func(_ int, f *recording.Record) bool { return f.XDS == nil || !match(f.XDS) })
}

func endpointsWith(statuses ...corev3.HealthStatus) proto.Message {
	locality := &endpointv3.LocalityLbEndpoints{}
	for _, status := range statuses {
		locality.LbEndpoints = append(locality.LbEndpoints, &endpointv3.LbEndpoint{HealthStatus: status})
	}
	return &endpointv3.ClusterLoadAssignment{Endpoints: []*endpointv3.LocalityLbEndpoints{locality}}
}

func clusterOfType(kind clusterv3.Cluster_DiscoveryType) proto.Message {
	return &clusterv3.Cluster{ClusterDiscoveryType: &clusterv3.Cluster_Type{Type: kind}}
}

func TestTamperingBreaksTheSidecarGuard(t *testing.T) {
	t.Parallel()
	const (
		skipped, held, broken = "", judge.StatusHeld, judge.StatusBroken
		cds, eds              = recording.XDSCluster, recording.XDSEndpoints
		// In promoted, an update completes. In superseded, a second update empties the canary subset.
		promoted, superseded = "routing/testdata/sidecar-promoted", "routing/testdata/sidecar-superseded"
		// In lagging, the stable Service gets its weight back before its EndpointSlice has the new pods.
		lagging = "routing/testdata/sidecar-lagging"
	)
	isLastSync := func(x *recording.XDS) bool { return x.Synced == routing.SidecarSynced }
	for _, c := range []struct {
		name, dir string
		alter     func(sidecarRun)
		want      judge.Status
		text      string // part of the note on the impact, or of the reason for skipping
	}{
		{"nothing", promoted, func(sidecarRun) {}, held, ""},
		{"a subset switches before its weight", superseded, func(sidecarRun) {}, broken, "after DestinationRule drill switched it"},
		{"a weight overtakes its endpoints", lagging, func(sidecarRun) {}, broken,
			"outbound|8000||cart, which had no healthy endpoint for 137 ms after VirtualService cart gave it 100 %, before its ready pods"},
		{"no endpoint", promoted, func(r sidecarRun) { r.send(eds, "stable", endpointsWith()) },
			broken, "100 % of traffic to cluster outbound|80|stable|drill, which had no healthy endpoint"},
		{"only unhealthy and draining endpoints", promoted, func(r sidecarRun) {
			r.send(eds, "stable", endpointsWith(corev3.HealthStatus_UNHEALTHY, corev3.HealthStatus_DRAINING))
		}, broken, "no healthy endpoint"},
		{"one healthy endpoint", promoted, func(r sidecarRun) {
			r.send(eds, "stable", endpointsWith(corev3.HealthStatus_UNHEALTHY, corev3.HealthStatus_HEALTHY))
		}, held, ""},
		{"no endpoint behind weight 0 and a header route", promoted, func(r sidecarRun) { r.send(eds, "canary", endpointsWith()) }, held, ""},
		{"a removed cluster", promoted, func(r sidecarRun) { r.send(cds, "stable", nil) }, broken, "did not exist"},
		{"a changed cluster keeps its endpoints", promoted, func(r sidecarRun) {
			r.send(eds, "stable", nil)
			r.send(cds, "stable", clusterOfType(clusterv3.Cluster_EDS))
		}, held, ""},
		{"a passthrough cluster", promoted, func(r sidecarRun) { r.send(cds, "stable", clusterOfType(clusterv3.Cluster_ORIGINAL_DST)) },
			skipped, "headless"},
		{"no pod ever appears", promoted, func(r sidecarRun) {
			for _, resource := range r.resources(eds, "|drill.") {
				resource.Body = r.encode(endpointsWith())
			}
		}, skipped, "no healthy endpoint in istiod's configuration from the start"},
		{"endpoints never arrive", promoted, func(r sidecarRun) {
			r.drop(func(x *recording.XDS) bool { return x.Response != nil && x.Response.Type == eds })
		}, skipped, "still warming"},
		{"routes never arrive", promoted, func(r sidecarRun) {
			r.drop(func(x *recording.XDS) bool { return x.Response != nil && x.Response.Type == recording.XDSRoute })
		}, skipped, "no HTTP route"},
		{"a damaged resource", promoted, func(r sidecarRun) { r.resources(eds, "|drill.")[0].Body = []byte{0xff} }, skipped, "cannot be decoded"},
		{"the sidecar leaves early", promoted, func(r sidecarRun) { r.drop(isLastSync) }, skipped, "did not follow"},
		{"the sidecar leaves after a failure", superseded, func(r sidecarRun) { r.drop(isLastSync) }, broken, "no healthy endpoint"},
		{"no sidecar", promoted, func(r sidecarRun) { r.drop(func(*recording.XDS) bool { return true }) }, skipped, "does not contain"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			run := sidecarRun{enginetest.Load(t, c.dir), t}
			c.alter(run)
			status, text := sidecarResult(t, run.Verdict())
			if status != c.want || !strings.Contains(text, c.text) {
				t.Errorf("got %q, %q; want %q, %q", status, text, c.want, c.text)
			}
		})
	}
}

func sidecarResult(t *testing.T, v judge.Verdict) (judge.Status, string) {
	t.Helper()
	for _, g := range v.Guards {
		if g.ID == routing.GuardNoHealthyUpstream {
			return g.Status, strings.Join(g.Notes, "; ")
		}
	}
	for _, g := range v.SkippedGuards {
		if g.ID == routing.GuardNoHealthyUpstream {
			return "", g.Reason
		}
	}
	t.Fatal("the verdict does not list the guard")
	return "", ""
}
