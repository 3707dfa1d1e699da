package kubeproxy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const ms = time.Millisecond

func ready(pod string) Endpoint   { return Endpoint{Pod: pod, Ready: true, Serving: true} }
func ending(pod string) Endpoint  { return Endpoint{Pod: pod, Serving: true, Terminating: true} }
func unready(pod string) Endpoint { return Endpoint{Pod: pod} }

func TestUsablePods(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		of   []Endpoint
		want string
	}{
		"ready endpoints": {[]Endpoint{ready("b"), unready("c"), ready("a")}, "[a b]"},
		"terminating endpoints are skipped while one is ready":    {[]Endpoint{ending("b"), ready("a")}, "[a]"},
		"serving terminating endpoints are used if none is ready": {[]Endpoint{ending("b"), unready("c"), {Pod: "d", Terminating: true}}, "[b]"},
		"none":                                  {nil, "[]"},
		"an endpoint in two slices counts once": {[]Endpoint{ready("a"), ready("a")}, "[a]"},
		"a ready terminating endpoint is used (publishNotReadyAddresses)": {[]Endpoint{{Pod: "a", Ready: true,
			Serving: true, Terminating: true}}, "[a]"},
	} {
		if got := fmt.Sprint(RoutablePods(c.of)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// logEntries builds entries from strings of the form "kind ms". A sync lasts from "begins" to the
// following "done".
func logEntries(t *testing.T, all ...string) []LogEntry {
	t.Helper()
	var out []LogEntry
	var begun time.Duration
	for _, text := range all {
		word, at, _ := strings.Cut(text, " ")
		d, err := time.ParseDuration(at + "ms")
		if err != nil {
			t.Fatal(err)
		}
		switch s := (LogEntry{At: d, Kind: LogKind(word)}); word {
		case "begins":
			begun = d
		case "done":
			s.SyncDuration = d - begun
			out = append(out, s)
		default:
			out = append(out, s)
		}
	}
	return out
}

func at(t time.Duration, endpoints ...Endpoint) SliceChange {
	return SliceChange{At: t, SliceName: "s", Endpoints: endpoints}
}

func TestRulesReflectEndpointsAtSyncStart(t *testing.T) {
	t.Parallel()
	listed := at(0, ready("a"))
	listed.FromInitialList = true
	other := at(5000*ms, ready("z"))
	other.SliceName = "other"
	for name, c := range map[string]struct {
		changes []SliceChange
		said    []LogEntry
		want    string
	}{
		"the initial list is already known": {[]SliceChange{listed}, logEntries(t, "begins 10", "writes 20", "done 30"), "[20ms-30ms [a]]"},
		"a change during a sync waits for the next sync": {
			[]SliceChange{listed, at(1000*ms, ready("a"), ready("b")), at(1020*ms, ready("b"))},
			logEntries(t, "told 1001", "begins 1002", "told 1021", "writes 1030", "done 1050", "begins 2050", "writes 2060", "done 2070"),
			"[1030ms-1050ms [a b]] [2060ms-2070ms [b]]",
		},
		"the recorder may see a change after kube-proxy": {
			[]SliceChange{listed, at(1010*ms, ready("a"), ready("b"))},
			logEntries(t, "told 1000", "begins 1001", "writes 1002", "done 1003"), "[1002ms-1003ms [a b]]",
		},
		"or earlier": {
			[]SliceChange{listed, at(1000*ms, ready("b"))},
			logEntries(t, "begins 1001", "writes 1001", "done 1003", "told 1010", "begins 2003", "writes 2004", "done 2005"),
			"[1001ms-1003ms [a]] [2004ms-2005ms [b]]",
		},
		"a failed sync has no effect": {
			[]SliceChange{listed, at(1000*ms, ready("b"))},
			logEntries(t, "begins 10", "writes 11", "done 12", "told 1000", "begins 1001", "writes 1002",
				"fails 1003", "done 1004", "begins 2000", "writes 2001", "done 2002"),
			"[11ms-12ms [a]] [2001ms-2002ms [b]]",
		},
		"unchanged rules are not repeated": {
			[]SliceChange{listed, at(1000*ms, ready("a"), unready("b"))},
			logEntries(t, "begins 10", "writes 11", "done 12", "told 1000", "begins 1001", "writes 1002", "done 1003"), "[11ms-12ms [a]]",
		},
		"all slices count": {
			[]SliceChange{listed, other}, logEntries(t, "told 5000", "begins 5001", "writes 5002", "done 5003"), "[5002ms-5003ms [a z]]",
		},
		"a deleted slice has no endpoints": {
			[]SliceChange{listed, at(1000 * ms)}, logEntries(t, "told 1000", "begins 1001", "writes 1002", "done 1003"),
			"[1002ms-1003ms []]",
		},
		"the nearest of several notifications is used": {
			[]SliceChange{listed, at(1000*ms, ready("b"))},
			logEntries(t, "told 300", "begins 301", "writes 302", "done 303", "told 999", "begins 1400",
				"writes 1401", "done 1402", "told 1500"),
			"[302ms-303ms [a]] [1401ms-1402ms [b]]",
		},
		"a change at the start of a sync is deferred although it was logged earlier": {
			[]SliceChange{listed, at(1000*ms, ready("b"))},
			logEntries(t, "begins 990", "told 1001", "writes 1010", "done 1050", "begins 2050", "writes 2051", "done 2052"),
			"[1010ms-1050ms [a]] [2051ms-2052ms [b]]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rules, err := ServiceHistory{c.changes, c.said}.RoutingRules()
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, r := range rules {
				got = append(got, fmt.Sprintf("[%dms-%dms %v]", r.EarliestStart.Milliseconds(), r.LatestStart.Milliseconds(), r.Pods))
			}
			if diff := cmp.Diff(c.want, strings.Join(got, " ")); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestIncompleteLogIsAnError(t *testing.T) {
	t.Parallel()
	change := at(time.Second, ready("a"))
	for name, c := range map[string]struct {
		r    ServiceHistory
		want string
	}{
		"nothing at all": {ServiceHistory{Log: nil}, "did not log when it updated"},
		"the change is not logged": {ServiceHistory{[]SliceChange{change}, logEntries(t, "begins 10", "done 12")},
			"1 EndpointSlice changes from 1s to 1s, but kube-proxy logged 0"},
		"one of two changes is logged": {ServiceHistory{[]SliceChange{change, change}, logEntries(t, "told 1000", "begins 1001", "done 1002")},
			"2 EndpointSlice changes"},
		"the change is logged too late": {ServiceHistory{[]SliceChange{change}, logEntries(t, "told 2001", "begins 2001", "done 2002")},
			"1 EndpointSlice changes"},
	} {
		if _, err := c.r.RoutingRules(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: error %v, want one with %q", name, err, c.want)
		}
	}
}

func TestParseLogLines(t *testing.T) {
	t.Parallel()
	november := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		line string
		base time.Time
		want string // empty if the line is ignored
	}{
		{`I1130 09:59:02.123456       1 proxier.go:649] "SyncProxyRules complete" ipFamily="IPv4" elapsed="35.2ms"`,
			november, "2026-11-30T09:59:02.123456Z done 35.2ms"},
		{`I1130 09:59:02.123456       1 proxier.go:649] "SyncProxyRules complete" ipFamily="IPv4"`, november, ""},
		{`I1130 09:59:02.000001       1 proxier.go:1373] "Reloading service iptables data" ipFamily="IPv4" numServices=9`,
			november, "2026-11-30T09:59:02.000001Z writes"},
		{`I1130 09:59:02.000001       1 proxier.go:660] "Sync failed" ipFamily="IPv4" retryingTime="30s"`,
			november, "2026-11-30T09:59:02.000001Z fails"},
		{`I1130 09:59:02.000001       1 config.go:142] "Calling handler.OnEndpointSliceUpdate"`, november, "2026-11-30T09:59:02.000001Z told"},
		{`I1130 09:59:02.000001       1 config.go:125] "Calling handler.OnEndpointSliceAdd" endpoints="istio-system/istiod-x"`,
			november, "2026-11-30T09:59:02.000001Z told"},
		{`I1231 23:59:59.000001       1 config.go:142] "Calling handler.OnEndpointSliceUpdate"`,
			time.Date(2027, 1, 1, 0, 0, 1, 0, time.UTC), "2026-12-31T23:59:59.000001Z told"},
		{`I0101 00:00:01.000001       1 config.go:142] "Calling handler.OnEndpointSliceUpdate"`,
			time.Date(2026, 12, 31, 23, 59, 0, 0, time.UTC), "2027-01-01T00:00:01.000001Z told"},
		{`I1130 09:59:02.123456       1 proxier.go:649] "SyncProxyRules complete" ipFamily="IPv6" elapsed="35.2ms"`, november, ""},
		{`I1130 09:59:02.123456       1 config.go:236] "Calling handler.OnServiceUpdate"`, november, ""},
		{`] "Sync failed"`, november, ""},
		{`Ix130 09:59:02.123456       1 config.go:142] "Calling handler.OnEndpointSliceUpdate"`, november, ""},
		{``, november, ""},
	} {
		got := ""
		if entry, ok := ParseLogLine(c.line, c.base); ok {
			got = c.base.Add(entry.At).Format(time.RFC3339Nano) + " " + string(entry.Kind)
			if entry.SyncDuration > 0 {
				got += " " + entry.SyncDuration.String()
			}
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.line, got, c.want)
		}
	}
}

func FuzzParseLogLine(f *testing.F) {
	f.Add(`I1130 09:59:02.123456       1 proxier.go:649] "SyncProxyRules complete" ipFamily="IPv4" elapsed="35.2ms"`)
	f.Fuzz(func(t *testing.T, line string) {
		entry, ok := ParseLogLine(line, time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC))
		if ok && (entry.Kind == "" || entry.At.Abs() > 183*24*time.Hour) {
			t.Errorf("%q: %+v", line, entry)
		}
	})
}
