package xdsgate

import (
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/util/lists"
)

// knownRule recognizes one change in Istio.
type knownRule struct {
	known.Row
	pattern
	// appliesTo, if set, selects the occurrences that the user's configuration makes possible.
	appliesTo func(*mesh, xdsdiff.Occurrence) bool
}

const (
	issues = "https://github.com/istio/istio/issues/"
	pulls  = "https://github.com/istio/istio/pull/"
	notes  = "https://github.com/istio/istio/blob/master/releasenotes/notes/"
)

// renamedExtension matches the new name of an extension's configuration.
var renamedExtension = pattern{kind: xdsdiff.Extension, op: xdsdiff.Modified, path: `^name$`}

// knownRules lists the rules that name a field first, because they are the more certain ones.
var knownRules = []knownRule{{
	Row: known.Row{ID: "no-retry-on-503",
		Summary:  "The default retry policy no longer covers status 503",
		Releases: []string{"1.24.0"}, Reference: issues + "50506",
		Restore: "retries.retryOn with 503, or EXCLUDE_UNSAFE_503_FROM_DEFAULT_RETRY=false " +
			"in releases that still have it"},
	pattern: pattern{op: xdsdiff.Removed, path: `\.retriable_status_codes$`, before: `^\[503\]$`},
}, {
	Row: known.Row{ID: "inbound-retries",
		Summary:  "Sidecars retry inbound requests that were reset before the application received them",
		Releases: []string{"1.24.0"}, Reference: issues + "51704",
		Restore: "ENABLE_INBOUND_RETRY_POLICY=false in releases that still have it"},
	pattern: pattern{kind: xdsdiff.Listener, op: xdsdiff.Added, path: `\.retry_policy$`, after: "reset-before-request"},
}, {
	Row: known.Row{ID: "no-inbound-grpc-retries",
		Summary:  "Inbound gRPC routes no longer retry, because streams used too much memory",
		Releases: []string{"1.24.5", "1.25.2"}, Reference: issues + "55674"},
	pattern: pattern{kind: xdsdiff.Listener, op: xdsdiff.Removed, path: `\.retry_policy$`, before: "reset-before-request"},
}, {
	Row: known.Row{ID: "header-case-keeps-options",
		Summary:  "Preserving header case no longer discards other HTTP/1 options",
		Releases: []string{"1.25.5", "1.26.4", "1.27.1"}, Reference: issues + "57528"},
	pattern: pattern{kind: xdsdiff.Listener, op: xdsdiff.Added, path: `\.http_protocol_options\.accept_http_10$`},
}, {
	Row: known.Row{ID: "retry-budget-default",
		Summary:  "The default retry budget is 20 % instead of 0.2 %",
		Releases: []string{"1.28.6", "1.29.2"}, Reference: issues + "59504",
		Restore: "retryBudget.percent: 0.2 in the DestinationRule"},
	pattern: pattern{path: `\.budget_percent\.value$`, before: `^0\.2$`, after: `^20$`},
}, {
	Row: known.Row{ID: "no-shadow-suffix",
		Summary:  `Mirrored requests keep their host, without the suffix "-shadow"`,
		Releases: []string{"1.28.0"}, Reference: issues + "57530",
		Restore: "DISABLE_SHADOW_HOST_SUFFIX=false"},
	pattern: pattern{path: `\.disable_shadow_host_suffix_append$`, after: "true"},
}, {
	Row: known.Row{ID: "gateway-upstream-span",
		Summary:  "Gateways trace each upstream request in a span of its own",
		Releases: []string{"1.28.0"}, Reference: notes + "spawn-upstream-span-for-gateway.yaml",
		Restore: "PILOT_SPAWN_UPSTREAM_SPAN_FOR_GATEWAY=false in releases that still have it"},
	pattern: pattern{path: `\.tracing\.spawn_upstream_span$`, after: "true"},
}, {
	Row: known.Row{ID: "no-remaining-metrics",
		Summary:  "Circuit breakers no longer report their remaining capacity as metrics",
		Releases: []string{"1.29.0"}, Reference: notes + "disable-track-remaining-cb-metrics.yaml",
		Restore: "DISABLE_TRACK_REMAINING_CB_METRICS=false"},
	pattern: pattern{op: xdsdiff.Removed, path: `\.track_remaining$`},
}, {
	Row: known.Row{ID: "hashable-string",
		Summary:  "HBONE listeners use istio.hashable_string, which proxies before 1.29.2 do not have",
		Releases: []string{"1.29.2"}, Reference: pulls + "60486"},
	pattern: pattern{path: `\.factory_key$`, after: `istio\.hashable_string`},
}, {
	Row: known.Row{ID: "hashable-string-for-new-proxies",
		Summary:  "Proxies before 1.29.2 no longer receive istio.hashable_string",
		Releases: []string{"1.29.5", "1.30.2"}, Reference: pulls + "60486"},
	pattern: pattern{path: `\.factory_key$`, before: `istio\.hashable_string`},
}, {
	Row: known.Row{ID: "wasmplugin-name",
		Summary:  "A WasmPlugin's filter is named after the TrafficExtension to which istiod translates it",
		Releases: []string{"1.30.0"}, Reference: notes + "trafficextension.yaml"},
	pattern: renamedExtension,
}, {
	Row: known.Row{ID: "no-backends-404",
		Summary:  "An HTTPRoute rule without backends answers with 404 instead of 500",
		Releases: []string{"1.30.0"}, Reference: issues + "59356"},
	pattern: pattern{path: `\.direct_response\.status$`, before: `^500$`, after: `^404$`}, appliesTo: tracedTo("HTTPRoute"),
}, {
	Row: known.Row{ID: "unhealthy-endpoints",
		Summary:  "Endpoints that are not ready are sent to proxies, marked as unhealthy",
		Releases: []string{"1.31.0"}, Reference: pulls + "60690",
		Restore: "PILOT_AUTO_SEND_UNHEALTHY_ENDPOINTS=false"},
	pattern: pattern{topic: xdsdiff.TopicEndpointHealth, op: xdsdiff.Added, path: `lb_endpoints$`},
}, {
	Row: known.Row{ID: "no-panic-mode",
		Summary:  "Panic mode is off by default, so that the unready endpoints that are now sent get no traffic",
		Releases: []string{"1.31.0"}, Reference: pulls + "60690",
		Restore: "PILOT_AUTO_SEND_UNHEALTHY_ENDPOINTS=false"},
	pattern: pattern{op: xdsdiff.Added, path: `\.healthy_panic_threshold$`, after: `^\{\}$`},
}, {
	Row: known.Row{ID: "subset-tls-mode",
		Summary:  "The endpoints of a subset without a TLS mode follow the mode of its DestinationRule",
		Releases: []string{"1.31.0"}, Reference: pulls + "60792"},
	pattern: pattern{kind: xdsdiff.Endpoints, topic: xdsdiff.TopicTLS}, appliesTo: (*mesh).inheritsTLSMode,
}, {
	Row: known.Row{ID: "gateway-rbac-filter-name",
		Summary:  "A gateway's RBAC filter for ALLOW policies is named istio.authorization.allow",
		Releases: []string{"1.32.0"}, Reference: pulls + "60964",
		Restore: "ENABLE_GATEWAY_API_HTTPROUTE_AUTH=false"},
	pattern: pattern{path: `filters(\[[^\]]*\])?(\.name)?$`, after: `"istio\.authorization\.allow"`},
}, {
	Row: known.Row{ID: "strict-gateway-merging",
		Summary:  "An Istio Gateway no longer configures a Gateway API gateway in another namespace",
		Releases: []string{"1.31.0"}, Reference: notes + "strict-gateway-merging.yaml",
		Restore: "PILOT_ENABLE_STRICT_GATEWAY_MERGING=false"},
	pattern: pattern{topic: xdsdiff.TopicPresence, op: xdsdiff.Removed}, appliesTo: (*mesh).isFromForeignGateway,
}, {
	Row: known.Row{ID: "default-export-namespaces",
		Summary:  `The namespaces beside "." in the mesh's default exportTo now take effect`,
		Releases: []string{"1.30.3"}, Reference: issues + "60560",
		Restore: `only "." in defaultServiceExportTo and defaultVirtualServiceExportTo`},
	pattern: pattern{topic: xdsdiff.TopicPresence, op: xdsdiff.Added}, appliesTo: (*mesh).isNewlyExported,
}, {
	Row: known.Row{ID: "best-service-namespace",
		Summary:  "A host in several namespaces resolves to the Kubernetes Service, or else to the oldest entry",
		Releases: []string{"1.30.0"}, Reference: pulls + "59486",
		Restore: "PILOT_SIDECAR_PICK_BEST_SERVICE_NAMESPACE=false"},
	appliesTo: (*mesh).hasAmbiguousHost,
}, {
	Row: known.Row{ID: "destination-rule-merging",
		Summary:  "DestinationRules for one host are no longer merged if their exportTo differs",
		Releases: []string{"1.24.0"}, Reference: issues + "52519",
		Restore: "ENABLE_ENHANCED_DESTINATIONRULE_MERGE=false"},
	pattern: pattern{kind: xdsdiff.Cluster}, appliesTo: (*mesh).hasUnmergedRules,
}, {
	Row: known.Row{ID: "tlsroute-crd-version",
		Summary:  "TLSRoutes are ignored if their CRD is older than Gateway API 1.5",
		Releases: []string{"1.30.0"}, Reference: notes + "gateway-api-crd-version-warn.yaml",
		Restore: "the CRDs of Gateway API 1.5 or later"},
	pattern: pattern{topic: xdsdiff.TopicPresence, op: xdsdiff.Removed}, appliesTo: isFromRoute("TLSRoute"),
}, {
	Row: known.Row{ID: "tcproute-crd-version",
		Summary:  "TCPRoutes are ignored if their CRD is older than Gateway API 1.6",
		Releases: []string{"1.31.0"}, Reference: notes + "gateway-api-crd-version-warn.yaml",
		Restore: "the CRDs of Gateway API 1.6 or later"},
	pattern: pattern{topic: xdsdiff.TopicPresence, op: xdsdiff.Removed}, appliesTo: isFromRoute("TCPRoute"),
}}

// explain returns the known change that accounts for the most occurrences of a finding, or nil.
func (m *mesh) explain(f Finding, opts Options) *KnownChange {
	if f.Check == CheckRejection && len(f.Sources) == 1 && f.Sources[0].Kind == "Gateway" {
		// An ignored Gateway has the same explanation as the removal of its configuration.
		f.Change = &xdsdiff.Change{Topic: xdsdiff.TopicPresence, Op: xdsdiff.Removed,
			Occurrences: []xdsdiff.Occurrence{{Sources: f.Sources}}}
	}
	if f.Change == nil {
		return nil
	}
	var best *KnownChange
	explained := 0
	for _, rule := range knownRules {
		if !rule.isPossible(opts) || !rule.matches(f.Change) {
			continue
		}
		n := lists.Count(f.Change.Occurrences, func(o xdsdiff.Occurrence) bool { return rule.appliesTo == nil || rule.appliesTo(m, o) })
		// A rule for any field of certain hosts does not explain a change that other hosts have too.
		if rule.path == "" && rule.topic == "" && n < len(f.Change.Occurrences) {
			continue
		}
		if n > explained {
			explained, best = n, &KnownChange{ID: rule.ID, Title: rule.Summary + partOf(f.Change, n),
				Release: rule.ReleaseList(), Reference: rule.Reference, Restore: rule.Restore}
		}
	}
	return best
}

// isPossible reports whether one side can have the change while the other does not.
func (r knownRule) isPossible(opts Options) bool {
	from, to := "v"+strings.TrimPrefix(opts.OldVersion, "v"), "v"+strings.TrimPrefix(opts.NewVersion, "v")
	if opts.SameIstiod || opts.OldVersion != "" && from == to {
		return strings.Contains(r.Restore, "=false") // only a feature flag can differ
	}
	isRelease := func(v string) bool { return semver.Canonical(v) == v && semver.Prerelease(v) == "" }
	return !isRelease(from) || !isRelease(to) || !r.IsIn(from) && r.IsIn(to)
}
