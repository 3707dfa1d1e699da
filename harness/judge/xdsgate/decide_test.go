package xdsgate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// sidecar returns the test configuration after replacing pairs of old and new text.
func sidecar(edits ...string) []*xdsdiff.Resource {
	source := string(must(os.ReadFile("testdata/sidecar.yaml")))
	for pair := range slices.Chunk(edits, 2) {
		if !strings.Contains(source, pair[0]) {
			panic("the configuration does not contain " + pair[0])
		}
		source = strings.ReplaceAll(source, pair[0], pair[1])
	}
	var byKind map[xdsdiff.Kind][]json.RawMessage
	must(0, yaml.Unmarshal([]byte(source), &byKind))
	var out []*xdsdiff.Resource
	for kind, m := range map[xdsdiff.Kind]proto.Message{xdsdiff.Cluster: &clusterv3.Cluster{}, xdsdiff.Listener: &listenerv3.Listener{},
		xdsdiff.Endpoints: &endpointv3.ClusterLoadAssignment{}, xdsdiff.Route: &routev3.RouteConfiguration{}} {
		for _, data := range byKind[kind] {
			must(0, protojson.Unmarshal(data, m))
			name := m.ProtoReflect().Get(m.ProtoReflect().Descriptor().Fields().ByNumber(1)).String()
			out = append(out, &xdsdiff.Resource{Kind: kind, Name: name, Data: must(proto.MarshalOptions{Deterministic: true}.Marshal(m))})
		}
	}
	return out
}

func object(kind, name, spec string) xdsdiff.Object {
	return xdsdiff.Object{Source: xdsdiff.Source{Kind: kind, Namespace: "shop", Name: name}, Spec: must(yaml.YAMLToJSON([]byte(spec)))}
}

func side(edits ...string) *Side {
	return &Side{Config: xdsdiff.Config{"shop/web": sidecar(edits...)}, Objects: []xdsdiff.Object{
		object("Service", "cart", ""), object("Service", "ads", ""),
		object("EnvoyFilter", "tune", `configPatches:
- applyTo: HTTP_ROUTE
  match: {routeConfiguration: {vhost: {route: {name: api}}}}
  patch: {operation: MERGE, value: {route: {idleTimeout: 45s}}}
- applyTo: HTTP_FILTER
  patch: {operation: INSERT_FIRST, value: {name: tag, typed_config: {"@type": `+luaType+`, inline_code: "-- tag"}}}`),
	}}
}

const (
	luaType        = "type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua"
	secondEndpoint = "# second endpoint"
	secondChain    = "# second chain"
	adsCluster     = "- {name: outbound|80||ads.shop.svc.cluster.local}"
)

func endpoint(health string) string {
	return "- {health_status: " + health + ", endpoint: {address: {socket_address: {address: 10.0.0.2, port_value: 80}}}}"
}

// outline lists the class, the ID's prefix, the phase and the explanation of each finding.
func outline(r *Result) string {
	return strings.Join(lists.Map(r.Findings, func(f Finding) string {
		text := fmt.Sprint(f.Class, " ", f.ID[:strings.LastIndex(f.ID, "-")], " ", f.Phase, " ", f.Cause)
		if f.Known != nil {
			text += " " + f.Known.ID
		}
		return strings.Join(strings.Fields(text), " ")
	}), "; ")
}

func expect(t *testing.T, before, after *Side, opts Options, outcome judge.Outcome, want string) *Result {
	t.Helper()
	r := must(Decide(before, after, opts))
	if got := outline(r); got != want || r.Outcome != outcome {
		t.Errorf("got %s: %s\nwant %s: %s\n%q", r.Outcome, got, outcome, want,
			lists.Map(r.Findings, func(f Finding) string { return f.Summary }))
	}
	return r
}

func TestClasses(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		edits []string
		want  string
	}{
		{nil, ""},
		{[]string{"name: inbound-http", "name: other"}, "cosmetic labels"},
		{[]string{"timeout: 7s", "timeout: 8s"}, "behavior timeouts"},
		{[]string{"type: EDS", "type: EDS\n  respect_dns_ttl: true"}, "behavior other"},
		{[]string{adsCluster, ""}, "breaking presence"},
		{[]string{"sni: cart", "sni: other"}, "breaking tls"},
		{[]string{"action: DENY", "action: ALLOW"}, "breaking authorization"},
		{[]string{"prefix: /api", "prefix: /v2"}, "breaking matching"},
		{[]string{"weight: 90", "weight: 50"}, "breaking destination"},
		{[]string{"- {name: envoy.filters.http.router}", ""}, "breaking filters"},
		{[]string{"health_status: HEALTHY", "health_status: UNHEALTHY"}, "breaking endpoint-health"},
		{[]string{secondEndpoint, endpoint("HEALTHY")}, "breaking presence"},
		{[]string{secondEndpoint, endpoint("UNHEALTHY")}, "behavior endpoint-health unhealthy-endpoints"},
		{[]string{", retriable_status_codes: [503]", ""}, "behavior retries no-retry-on-503"},
		{[]string{"{value: 0.2}", "{value: 20}"}, "behavior retries retry-budget-default"},
		{[]string{"{value: 0.2}", "{value: 30}"}, "behavior retries"},
		{[]string{", track_remaining: true", ""}, "behavior circuit-breakers no-remaining-metrics"},
		{[]string{"{cluster: mirror}", "{cluster: mirror, disable_shadow_host_suffix_append: true}"}, "behavior mirrors no-shadow-suffix"},
		{[]string{"{cluster: agent}", "{cluster: agent, retry_policy: {retry_on: reset-before-request}}"},
			"behavior retries inbound-retries"},
		{[]string{"http_protocol_options: {}", "http_protocol_options: {accept_http_10: true}"},
			"behavior other header-case-keeps-options"},
		{[]string{"name: envoy.filters.http.rbac", "name: istio.authorization.allow"}, "breaking filters gateway-rbac-filter-name"},
		// The other route has the same idle timeout, which must not hide that the patch lost its target.
		{[]string{"name: api", "name: v2", "idle_timeout: 45s # patched", ""}, "breaking envoyfilter; behavior timeouts; cosmetic labels"},
		{[]string{`"-- tag"`, `"-- other"`}, "breaking envoyfilter; behavior other"},
		{[]string{"domains: [cart]", "domains: [cart, CART]"}, "breaking invalid; breaking matching"},
	} {
		outcome := judge.Fail
		if tc.want == "" || strings.HasPrefix(tc.want, "cosmetic") {
			outcome = judge.Pass
		}
		expect(t, side(), side(tc.edits...), Options{}, outcome, tc.want)
	}
}

func TestValidate(t *testing.T) {
	t.Parallel()
	chain := func(match string) []string { return []string{secondChain, "- filter_chain_match: " + match} }
	for _, tc := range []struct {
		edits []string
		want  string
	}{
		{nil, ""},
		{chain("{destination_port: 81, server_names: [b]}"), ""},
		{chain("{destination_port: 80, server_names: [c, b]}"), "listener in: has several filter chains that match port=80 sni=b"},
		{[]string{"weight: 90", "weight: 0", "weight: 10", "weight: 0"}, `route 80: the weights of the route "api" add up to 0`},
		{[]string{"name: v2-cluster, weight: 10", "name: gone, weight: 0"}, ""},
		{[]string{"name: v2-cluster, weight", "name: gone, weight"}, "route 80: sends traffic to the cluster gone, which does not exist"},
		{[]string{"stat_prefix: in", ""},
			"listener in: invalid HttpConnectionManager.StatPrefix: value length must be at least 1 runes"},
	} {
		if got := strings.Join(lists.Map(Validate(side(tc.edits...).Config), Problem.String), "\n"); got != tc.want {
			t.Errorf("%q: got %q, want %q", tc.edits, got, tc.want)
		}
	}
}

func TestOnlyNewProblemsCount(t *testing.T) {
	t.Parallel()
	before, after := side("stat_prefix: in", ""), side("stat_prefix: in", "")
	rejection := recording.XDSRejection{Source: recording.RejectedByWebhook, Kind: "Sidecar", Name: "a", Message: "old wording"}
	before.Rejections = []recording.XDSRejection{rejection}
	rejection.Message = "new wording"
	after.Rejections = []recording.XDSRejection{rejection}
	if r := expect(t, before, after, Options{}, judge.Pass, ""); len(r.Existing) != 2 {
		t.Errorf("existing problems: %q", r.Existing)
	}
	rejection.Name = "b"
	after.Rejections = append(after.Rejections, rejection, recording.XDSRejection{Source: recording.RejectedInLog, Message: "skipped"},
		recording.XDSRejection{Source: recording.RejectedInMetric, Kind: "EnvoyFilter", Namespace: "shop", Name: "tune"})
	r := expect(t, before, after, Options{}, judge.Fail, "breaking rejected; breaking rejected; behavior rejected")
	if r.Findings[0].Check != CheckEnvoyFilter {
		t.Errorf("first finding: %+v", r.Findings[0])
	}
}

func TestPhasesListEachChangeOnce(t *testing.T) {
	t.Parallel()
	after := side("timeout: 7s", "timeout: 8s", "sni: cart", "sni: other")
	after.OldProxyConfig = side("timeout: 7s", "timeout: 8s", "name: inbound-http", "name: other").Config
	expect(t, side(), after, Options{}, judge.Fail, "breaking tls new-proxies; behavior timeouts; cosmetic labels old-proxies")
}

func TestMissingEvidenceIsInconclusive(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Side){
		"silent proxy":     func(s *Side) { s.Config["shop/web"] = nil },
		"absent proxy":     func(s *Side) { s.Proxies = []string{"shop/api"} },
		"further proxy":    func(s *Side) { s.Config["shop/api"] = sidecar() },
		"silent old proxy": func(s *Side) { s.OldProxyConfig = xdsdiff.Config{} },
	} {
		t.Run(name, func(t *testing.T) {
			after := side()
			change(after)
			expect(t, side(), after, Options{}, judge.OutcomeInconclusive, "")
		})
	}
	expect(t, side(), nil, Options{}, judge.OutcomeInconclusive, "")
	expect(t, &Side{}, &Side{}, Options{}, judge.OutcomeInconclusive, "")

	s := side()
	s.NotLoaded = []Omission{{Object: "WasmPlugin shop/a", Reason: "it needs a registry"}}
	r := expect(t, s, s, Options{}, judge.OutcomeInconclusive, "not-loaded not-loaded")
	expect(t, s, s, Options{Accept: map[string]string{"file": r.Findings[0].ID + ": unused"}}, judge.Pass, "not-loaded not-loaded")
}

func TestAcceptance(t *testing.T) {
	t.Parallel()
	before := side(adsCluster, adsCluster+"\n- {name: spare}")
	id := must(Decide(before, side(), Options{})).Findings[0].ID
	for _, tc := range []struct {
		after   *Side
		accept  string
		outcome judge.Outcome
		note    string
	}{
		{side(), id + ": unused", judge.Pass, ""},
		{side(), id, judge.Fail, "gives no reason"},
		{side(), "tls-000000, " + id + ": unused", judge.Pass, `"tls-000000" matches no problem`},
		{side(adsCluster, ""), id + ": unused", judge.Fail, "matches no problem"},                  // a further removal
		{side(adsCluster, "\n- {name: spare}"), id + ": unused", judge.Fail, "matches no problem"}, // another removal
	} {
		r := expect(t, before, tc.after, Options{Accept: map[string]string{"file": tc.accept}}, tc.outcome, "breaking presence")
		if notes := strings.Join(r.Notes, "\n"); !strings.Contains(notes, tc.note) || tc.note == "" && notes != "" {
			t.Errorf("%s: notes %q, want %q", tc.accept, notes, tc.note)
		}
	}
}

func TestTwoCommits(t *testing.T) {
	t.Parallel()
	opts := Options{SameIstiod: true}
	expect(t, side(), side("timeout: 7s", "timeout: 8s"), opts, judge.Pass, "behavior timeouts")
	expect(t, side(), side("{value: 0.2}", "{value: 20}"), opts, judge.Pass, "behavior retries")

	after := side(adsCluster, "")
	after.Objects = slices.Delete(after.Objects, 1, 2)
	expect(t, side(), after, opts, judge.Fail, "breaking presence Service shop/ads was deleted")

	after = side(adsCluster, "")
	after.Objects = append(after.Objects, object("Sidecar", "default", ""))
	expect(t, side(), after, opts, judge.Fail, "breaking presence Sidecar shop/default was added (likely)")

	before := side(secondEndpoint, strings.Replace(endpoint("HEALTHY"), "{",
		`{metadata: {filter_metadata: {istio: {workload: "v2;shop;"}}}, `, 1))
	before.Config["shop/v2"] = sidecar()
	expect(t, before, side(), opts, judge.Fail, "breaking presence workload shop/v2 was deleted")
}

func TestPushesAndSize(t *testing.T) {
	t.Parallel()
	quiet, noisy := side(), side()
	quiet.Pushes, noisy.Pushes = []Push{{Change: "a new namespace"}}, []Push{{"a new namespace", []string{"shop/web"}}}
	expect(t, quiet, noisy, Options{}, judge.Fail, "behavior push")
	expect(t, noisy, quiet, Options{}, judge.Pass, "")
	expect(t, quiet, side(), Options{}, judge.OutcomeInconclusive, "")
	expect(t, side(), side("name: inbound-http", "name: "+strings.Repeat("x", 500)), Options{}, judge.Fail,
		"behavior size; cosmetic labels")
}

func TestKnownChangesOfSingleOccurrences(t *testing.T) {
	t.Parallel()
	m := newMesh(&Side{Objects: []xdsdiff.Object{
		object("DestinationRule", "a", "{host: cart, exportTo: [.]}"), object("DestinationRule", "b", "{host: cart}"),
	}})
	at := func(resource, kind string) []xdsdiff.Occurrence {
		return []xdsdiff.Occurrence{{Resource: resource, Sources: []xdsdiff.Source{{Kind: kind}}}}
	}
	const cart, ads = "outbound|80||cart.shop.svc.cluster.local", "outbound|80||ads.shop.svc.cluster.local"
	key := []byte(`"istio.hashable_string"`)
	for want, c := range map[string]xdsdiff.Change{
		"destination-rule-merging":        {Kind: xdsdiff.Cluster, Occurrences: at(cart, "")},
		"":                                {Kind: xdsdiff.Cluster, Occurrences: append(at(cart, ""), at(ads, "")...)},
		"tlsroute-crd-version":            {Topic: xdsdiff.TopicPresence, Op: xdsdiff.Removed, Occurrences: at("", "TLSRoute")},
		"tcproute-crd-version":            {Topic: xdsdiff.TopicPresence, Op: xdsdiff.Removed, Occurrences: at("", "TCPRoute")},
		"hashable-string":                 {Path: "on_request_headers.factory_key", After: key, Occurrences: at("", "")},
		"hashable-string-for-new-proxies": {Path: "on_request_headers.factory_key", Before: key, Occurrences: at("", "")},
		"no-inbound-grpc-retries": {Kind: xdsdiff.Listener, Op: xdsdiff.Removed, Path: "route.retry_policy",
			Before: []byte(`{"retry_on":"reset-before-request"}`), Occurrences: at("", "")},
	} {
		if got := cmp.Or(m.explain(Finding{Change: &c}, Options{}), &KnownChange{}).ID; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestKnownChangesFollowReleases(t *testing.T) {
	t.Parallel()
	rule := knownRule{Row: known.Row{Releases: []string{"1.28.6", "1.29.2"}}}
	for versions, want := range map[[2]string]bool{
		{"1.28.5", "1.28.6"}: true, {"1.29.1", "1.31.0"}: true, {"1.27.9", "v1.29.2"}: true, {"b01690e6db7d", "1.30.0"}: true,
		{"1.28.5", "1.29.1"}: false, {"1.28.6", "1.29.2"}: false, {"1.30.0", "1.31.0"}: false, {"1.29.2", "1.29.2"}: false,
	} {
		if got := rule.isPossible(Options{OldVersion: versions[0], NewVersion: versions[1]}); got != want {
			t.Errorf("%v: got %t", versions, got)
		}
	}
}
