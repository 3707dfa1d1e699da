package series_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
)

// sliceFact returns the record of an EndpointSlice with one endpoint.
func sliceFact(at time.Duration, change recording.WatchEventType, namespace, service, addresses, conditions string) recording.Record {
	body := fmt.Sprintf(`{"metadata":{"labels":{"kubernetes.io/service-name":%q}},"addressType":%q,"endpoints":[{"targetRef":{"name":"i0"},"conditions":%s}]}`,
		service, addresses, conditions)
	return recording.Record{ReceivedNS: int64(at), Object: &recording.Object{Change: change, Resource: series.EndpointSlices,
		Namespace: namespace, Name: "s", Body: json.RawMessage(body)}}
}

func line(component, text string) recording.Record {
	return recording.Record{ReceivedNS: int64(3 * time.Second), Log: &recording.Log{Component: component, Line: text}}
}

func TestServiceHistoryIsRead(t *testing.T) {
	t.Parallel()
	const s = time.Second
	const writes = `I0101 00:00:02.500000       1 proxier.go:1373] "Reloading service iptables data" ipFamily="IPv4" numServices=9`
	facts := recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaReady, "i0").Records
	facts = append(facts,
		sliceFact(0, recording.ChangeListed, "istio-system", "istiod", "IPv4", `{"ready":true,"serving":true,"terminating":false}`),
		sliceFact(s, recording.Modified, "istio-system", "istiod", "IPv4", `{"ready":false,"serving":true,"terminating":true}`),
		sliceFact(s, recording.Modified, "istio-system", "istiod", "IPv4", `{}`),
		sliceFact(s, recording.Modified, "istio-system", "istiod", "IPv6", `{}`),
		sliceFact(s, recording.Modified, "istio-system", "other", "IPv4", `{}`),
		sliceFact(s, recording.Modified, "other", "istiod", "IPv4", `{}`),
		sliceFact(2*s, recording.Deleted, "istio-system", "istiod", "IPv4", `{"ready":true}`),
		line("istiod", writes), line(kubeproxy.LogComponentName, "nothing"), line(kubeproxy.LogComponentName, writes),
	)
	want := &kubeproxy.ServiceHistory{
		Changes: []kubeproxy.SliceChange{
			{SliceName: "s", FromInitialList: true, Endpoints: []kubeproxy.Endpoint{{Pod: "i0", Ready: true, Serving: true}}},
			{At: s, SliceName: "s", Endpoints: []kubeproxy.Endpoint{{Pod: "i0", Serving: true, Terminating: true}}},
			{At: s, SliceName: "s", Endpoints: []kubeproxy.Endpoint{{Pod: "i0", Ready: true, Serving: true}}},
			{At: 2 * s, SliceName: "s"},
		},
		Log: []kubeproxy.LogEntry{{At: 2500 * time.Millisecond, Kind: kubeproxy.WriteStarted}},
	}
	if diff := cmp.Diff(want, read(t, 5000, series.MeshDefinitions(), facts...).ConnectionHistory.ServiceHistory); diff != "" {
		t.Error(diff)
	}
	if _, err := tryRead(t, 5000, series.MeshDefinitions(),
		recording.Record{Object: &recording.Object{Resource: series.EndpointSlices, Namespace: "istio-system",
			Name: "s", Body: json.RawMessage(`{"endpoints":1}`)}}); err == nil {
		t.Error("no error of a slice that cannot be read")
	}
}

func TestProcessesHaveNoService(t *testing.T) {
	t.Parallel()
	facts := append(recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaReady, "i0").Records,
		sliceFact(0, recording.ChangeListed, "drill", "web", "IPv4", `{}`))
	if got := read(t, 5000, series.MeshDefinitions(), facts...).ConnectionHistory.ServiceHistory; got != nil {
		t.Errorf("%+v", got)
	}
}

func TestPodTerminationTimes(t *testing.T) {
	t.Parallel()
	const s = time.Second
	fleet := recordingtest.NewConnectionEvents().AddReplicaEvent(0, recording.ReplicaReady, "i0").AddReplicaEvent(s,
		recording.ReplicaUnready, "i0").AddReplicaEvent(2*s, recording.ReplicaStopped, "i0").AddReplicaEvent(3*s,
		recording.ReplicaGone, "i0")
	r := read(t, 5000, series.MeshDefinitions(), fleet.Records...).ConnectionHistory.Replicas[0]
	if r.KubeletStoppedAt != 2*s || r.TerminatedAt != 3*s || r.ReadyIntervals[0].To != s {
		t.Errorf("%+v", r)
	}
}
