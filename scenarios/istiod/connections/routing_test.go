package connections

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording/series"
)

const s = time.Second

// service returns the history of a Service with the given Ready pods at each time. kube-proxy sees
// each change at once, starts syncing a second later and takes two seconds.
func service(states map[time.Duration][]string) *kubeproxy.ServiceHistory {
	var out kubeproxy.ServiceHistory
	for at := time.Duration(0); at < time.Minute; at += s {
		pods, ok := states[at]
		if !ok {
			continue
		}
		c := kubeproxy.SliceChange{At: at, SliceName: "s"}
		for _, pod := range pods {
			c.Endpoints = append(c.Endpoints, kubeproxy.Endpoint{Pod: pod, Ready: true, Serving: true})
		}
		out.Changes = append(out.Changes, c)
		out.Log = append(out.Log, kubeproxy.LogEntry{At: at, Kind: kubeproxy.SliceChanged},
			kubeproxy.LogEntry{At: at + 2*s, Kind: kubeproxy.WriteStarted},
			kubeproxy.LogEntry{At: at + 3*s, Kind: kubeproxy.SyncDone, SyncDuration: 2 * s})
	}
	return &out
}

func replica(name string, from, to time.Duration) series.Replica {
	return series.Replica{Name: name, ReadyIntervals: []series.Interval{{From: from, To: to}}}
}

func TestRoutingRulesFollowKubeProxy(t *testing.T) {
	t.Parallel()
	window := series.Interval{From: 10 * s, To: 50 * s}
	rules := func(from, to time.Duration, replicas ...int) connmodel.KubeProxyEndpoints {
		return connmodel.KubeProxyEndpoints{EffectiveFrom: connmodel.TimeRange{From: from, To: to}, Replicas: replicas}
	}
	for name, c := range map[string]struct {
		replicas []series.Replica
		service  *kubeproxy.ServiceHistory
		want     []connmodel.KubeProxyEndpoints
		err      string
	}{
		"of processes nothing leads": {[]series.Replica{replica("a", 0, 50*s)}, nil, nil, ""},
		"rules follow": {
			[]series.Replica{replica("a", 0, 20*s), replica("b", 15*s, 50*s)},
			service(map[time.Duration][]string{0: {"a"}, 15 * s: {"a", "b"}, 20 * s: {"b"}}),
			[]connmodel.KubeProxyEndpoints{rules(0, 0, 0), rules(7*s, 8*s, 0, 1), rules(12*s, 13*s, 1)}, "",
		},
		"only the last rules before the window apply": {
			[]series.Replica{replica("x", 0, 4*s), replica("a", 0, 50*s), replica("b", 4*s, 50*s)},
			service(map[time.Duration][]string{0: {"a", "x"}, 5 * s: {"a", "b"}}),
			[]connmodel.KubeProxyEndpoints{rules(0, 0, 0, 1)}, "",
		},
		"a pod gets no traffic before it is seen Ready": {
			[]series.Replica{replica("a", 0, 50*s), replica("b", 20*s, 50*s)},
			service(map[time.Duration][]string{0: {"a"}, 15 * s: {"a", "b"}}),
			[]connmodel.KubeProxyEndpoints{rules(0, 0, 0), rules(10*s, 10*s, 0, 1)}, "",
		},
		"nor what is written after that": {
			[]series.Replica{replica("a", 0, 50*s), replica("b", 25*s, 50*s)},
			service(map[time.Duration][]string{0: {"a"}, 15 * s: {"a", "b"}, 19 * s: {"a"}}),
			[]connmodel.KubeProxyEndpoints{rules(0, 0, 0), rules(15*s, 15*s, 0, 1), rules(15*s, 15*s, 0)}, "",
		},
		"one that comes back has another number": {
			[]series.Replica{{Name: "a", ReadyIntervals: []series.Interval{{From: 0, To: 20 * s}, {From: 30 * s, To: 50 * s}}},
				replica("b", 0, 50*s)},
			service(map[time.Duration][]string{0: {"a", "b"}, 20 * s: {"b"}, 30 * s: {"a", "b"}}),
			[]connmodel.KubeProxyEndpoints{rules(0, 0, 0, 1), rules(12*s, 13*s, 1), rules(22*s, 23*s, 2, 1)}, "",
		},
		"the initial rules must be known": {
			[]series.Replica{replica("a", 0, 50*s)}, service(map[time.Duration][]string{15 * s: {"a"}}), nil, "in effect at 10s",
		},
		"a routed pod must be known": {
			[]series.Replica{replica("a", 0, 50*s)}, service(map[time.Duration][]string{0: {"x"}}), nil, "routed to pod x",
		},
		"kube-proxy must have said it": {
			[]series.Replica{replica("a", 0, 50*s)}, &kubeproxy.ServiceHistory{Changes: []kubeproxy.SliceChange{{FromInitialList: true}}},
			nil, "did not log when",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fleet := &series.ConnectionHistory{Replicas: c.replicas, ServiceHistory: c.service}
			got, err := routingRules(fleet, MeshParams{}.readyPeriods(fleet, window), window)
			if c.err != "" {
				if err == nil || !strings.Contains(err.Error(), c.err) {
					t.Errorf("error %v, want one with %q", err, c.err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestPodDepartureUsesRecordedTimes(t *testing.T) {
	t.Parallel()
	ended := func(at time.Duration, because series.EndReason, code string, asked time.Duration) series.Connection {
		return series.Connection{Replica: "a", To: at, EndReason: because, GRPCCode: code, GoAwayAt: asked}
	}
	connections := []series.Connection{
		ended(18*s, series.ConnectionLost, "Unavailable", 0),
		ended(21*s, series.AfterGoAway, "Unavailable", 10*s), // reached its maximum age
		ended(21*s, series.ClosedByProxy, "", 0),
		ended(22*s, series.ConnectionLost, "Unavailable", 0),
		ended(23*s, series.AfterGoAway, "Unavailable", 22*s), // GOAWAY from istiod's shutdown
		{Replica: "b", To: 30 * s, EndReason: series.ConnectionLost, GRPCCode: "Unavailable"},
	}
	said := func(stopped, gone time.Duration) series.Replica {
		r := replica("a", 0, 20*s)
		r.KubeletStoppedAt, r.TerminatedAt = stopped, gone
		return r
	}
	for name, c := range map[string]struct {
		fleet series.ConnectionHistory
		want  connmodel.ReplicaDeparture
	}{
		"a process takes its connections along": {series.ConnectionHistory{Connections: connections,
			Replicas: []series.Replica{said(0, 20*s)}}, connmodel.AbruptDeparture()},
		"a pod's end when they do, and its network by when it has stopped": {
			series.ConnectionHistory{Connections: connections, Replicas: []series.Replica{said(25*s, 26*s)},
				ServiceHistory: &kubeproxy.ServiceHistory{}},
			connmodel.ReplicaDeparture{MinNoticeDelay: 2 * s, MaxNoticeDelay: 3 * s,
				StopsRespondingAfter: connmodel.TimeRange{From: 3 * s, To: 5 * s}},
		},
		"or is deleted, without a kubelet report": {
			series.ConnectionHistory{Connections: connections, Replicas: []series.Replica{said(0, 26*s)},
				ServiceHistory: &kubeproxy.ServiceHistory{}},
			connmodel.ReplicaDeparture{MinNoticeDelay: 2 * s, MaxNoticeDelay: 3 * s,
				StopsRespondingAfter: connmodel.TimeRange{From: 3 * s, To: 6 * s}},
		},
		"one without connections ends when it leaves": {
			series.ConnectionHistory{Replicas: []series.Replica{said(25*s, 26*s)}, ServiceHistory: &kubeproxy.ServiceHistory{}},
			connmodel.ReplicaDeparture{StopsRespondingAfter: connmodel.TimeRange{To: 5 * s}},
		},
	} {
		replicas := MeshParams{}.readyPeriods(&c.fleet, series.Interval{To: 50 * s})
		replicas[0].how = EvictionAPI
		if got := replicas[0].departure(&c.fleet); !cmp.Equal(got, c.want) || replicas[0].to != 20*s {
			t.Errorf("%s: %+v at %s, want %+v at 20s", name, got, replicas[0].to, c.want)
		}
	}
}

func TestLateObservedRemovalUsesFirstDisconnect(t *testing.T) {
	t.Parallel()
	left := replica("a", 0, 20*s)
	left.KubeletStoppedAt = 21 * s
	fleet := &series.ConnectionHistory{Replicas: []series.Replica{left}, ServiceHistory: &kubeproxy.ServiceHistory{},
		Connections: []series.Connection{
			{Replica: "a", To: 15 * s, EndReason: series.ConnectionLost, GRPCCode: "Unavailable"}, // long before
			{Replica: "a", To: 20*s - 200*time.Millisecond, EndReason: series.ConnectionLost, GRPCCode: "Unavailable"},
			{Replica: "a", To: 20*s - 100*time.Millisecond, EndReason: series.AfterGoAway, GRPCCode: "Unavailable",
				GoAwayAt: 20*s - 150*time.Millisecond},
			// reached its maximum age
			{Replica: "a", To: 20*s - 100*time.Millisecond, EndReason: series.AfterGoAway, GRPCCode: "Unavailable", GoAwayAt: 9 * s},
		}}
	got := MeshParams{}.readyPeriods(fleet, series.Interval{To: 50 * s})[0]
	want := connmodel.ReplicaDeparture{MaxNoticeDelay: 100 * time.Millisecond,
		StopsRespondingAfter: connmodel.TimeRange{From: 100 * time.Millisecond, To: 1200 * time.Millisecond}}
	if d := got.departure(fleet); !cmp.Equal(d, want) || got.to != 20*s-200*time.Millisecond {
		t.Errorf("%+v at %s, want %+v at 19.8s", d, got.to, want)
	}
}
