package xdsgate

import (
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/util/backports"
	"reckon.dev/reckon/harness/util/lists"
)

// knownRule recognizes one change in Istio.
type knownRule struct {
	id, title string
	// releases is as in backports.Contain.
	releases           []string
	reference, restore string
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
	id: "no-retry-on-503", title: "The default retry policy no longer covers status 503",
	releases: []string{"1.24.0"}, reference: issues + "50506",
	restore: "retries.retryOn with 503, or EXCLUDE_UNSAFE_503_FROM_DEFAULT_RETRY=false in releases that still have it",
	pattern: pattern{op: xdsdiff.Removed, path: `\.retriable_status_codes$`, before: `^\[503\]$`},
}, {
	id: "inbound-retries", title: "Sidecars retry inbound requests that were reset before the application received them",
	releases: []string{"1.24.0"}, reference: issues + "51704",
	restore: "ENABLE_INBOUND_RETRY_POLICY=false in releases that still have it",
	pattern: pattern{kind: xdsdiff.Listener, op: xdsdiff.Added, path: `\.retry_policy$`, after: "reset-before-request"},
}, {
	id: "no-inbound-grpc-retries", title: "Inbound gRPC routes no longer retry, because streams used too much memory",
	releases: []string{"1.24.5", "1.25.2"}, reference: issues + "55674",
	pattern: pattern{kind: xdsdiff.Listener, op: xdsdiff.Removed, path: `\.retry_policy$`, before: "reset-before-request"},
}, {
	id: "header-case-keeps-options", title: "Preserving header case no longer discards other HTTP/1 options",
	releases: []string{"1.25.5", "1.26.4", "1.27.1"}, reference: issues + "57528",
	pattern: pattern{kind: xdsdiff.Listener, op: xdsdiff.Added, path: `\.http_protocol_options\.accept_http_10$`},
}, {
	id: "retry-budget-default", title: "The default retry budget is 20 % instead of 0.2 %",
	releases: []string{"1.28.6", "1.29.2"}, reference: issues + "59504",
	restore: "retryBudget.percent: 0.2 in the DestinationRule",
	pattern: pattern{path: `\.budget_percent\.value$`, before: `^0\.2$`, after: `^20$`},
}, {
	id: "no-shadow-suffix", title: `Mirrored requests keep their host, without the suffix "-shadow"`,
	releases: []string{"1.28.0"}, reference: issues + "57530", restore: "DISABLE_SHADOW_HOST_SUFFIX=false",
	pattern: pattern{path: `\.disable_shadow_host_suffix_append$`, after: "true"},
}, {
	id: "gateway-upstream-span", title: "Gateways trace each upstream request in a span of its own",
	releases: []string{"1.28.0"}, reference: notes + "spawn-upstream-span-for-gateway.yaml",
	restore: "PILOT_SPAWN_UPSTREAM_SPAN_FOR_GATEWAY=false in releases that still have it",
	pattern: pattern{path: `\.tracing\.spawn_upstream_span$`, after: "true"},
}, {
	id: "no-remaining-metrics", title: "Circuit breakers no longer report their remaining capacity as metrics",
	releases: []string{"1.29.0"}, reference: notes + "disable-track-remaining-cb-metrics.yaml",
	restore: "DISABLE_TRACK_REMAINING_CB_METRICS=false",
	pattern: pattern{op: xdsdiff.Removed, path: `\.track_remaining$`},
}, {
	id: "hashable-string", title: "HBONE listeners use istio.hashable_string, which proxies before 1.29.2 do not have",
	releases: []string{"1.29.2"}, reference: pulls + "60486",
	pattern: pattern{path: `\.factory_key$`, after: `istio\.hashable_string`},
}, {
	id: "hashable-string-for-new-proxies", title: "Proxies before 1.29.2 no longer receive istio.hashable_string",
	releases: []string{"1.29.5", "1.30.2"}, reference: pulls + "60486",
	pattern: pattern{path: `\.factory_key$`, before: `istio\.hashable_string`},
}, {
	id: "wasmplugin-name", title: "A WasmPlugin's filter is named after the TrafficExtension to which istiod translates it",
	releases: []string{"1.30.0"}, reference: notes + "trafficextension.yaml",
	pattern: renamedExtension,
}, {
	id: "no-backends-404", title: "An HTTPRoute rule without backends answers with 404 instead of 500",
	releases: []string{"1.30.0"}, reference: issues + "59356",
	pattern: pattern{path: `\.direct_response\.status$`, before: `^500$`, after: `^404$`}, appliesTo: tracedTo("HTTPRoute"),
}, {
	id: "unhealthy-endpoints", title: "Endpoints that are not ready are sent to proxies, marked as unhealthy",
	releases: []string{"1.31.0"}, reference: pulls + "60690", restore: "PILOT_AUTO_SEND_UNHEALTHY_ENDPOINTS=false",
	pattern: pattern{topic: xdsdiff.TopicEndpointHealth, op: xdsdiff.Added, path: `lb_endpoints$`},
}, {
	id: "no-panic-mode", title: "Panic mode is off by default, so that the unready endpoints that are now sent get no traffic",
	releases: []string{"1.31.0"}, reference: pulls + "60690", restore: "PILOT_AUTO_SEND_UNHEALTHY_ENDPOINTS=false",
	pattern: pattern{op: xdsdiff.Added, path: `\.healthy_panic_threshold$`, after: `^\{\}$`},
}, {
	id: "subset-tls-mode", title: "The endpoints of a subset without a TLS mode follow the mode of its DestinationRule",
	releases: []string{"1.31.0"}, reference: pulls + "60792",
	pattern: pattern{kind: xdsdiff.Endpoints, topic: xdsdiff.TopicTLS}, appliesTo: (*mesh).inheritsTLSMode,
}, {
	id: "gateway-rbac-filter-name", title: "A gateway's RBAC filter for ALLOW policies is named istio.authorization.allow",
	releases: []string{"1.32.0"}, reference: pulls + "60964", restore: "ENABLE_GATEWAY_API_HTTPROUTE_AUTH=false",
	pattern: pattern{path: `filters(\[[^\]]*\])?(\.name)?$`, after: `"istio\.authorization\.allow"`},
}, {
	id: "strict-gateway-merging", title: "An Istio Gateway no longer configures a Gateway API gateway in another namespace",
	releases: []string{"1.31.0"}, reference: notes + "strict-gateway-merging.yaml", restore: "PILOT_ENABLE_STRICT_GATEWAY_MERGING=false",
	pattern: pattern{topic: xdsdiff.TopicPresence, op: xdsdiff.Removed}, appliesTo: (*mesh).isFromForeignGateway,
}, {
	id: "default-export-namespaces", title: `The namespaces beside "." in the mesh's default exportTo now take effect`,
	releases: []string{"1.30.3"}, reference: issues + "60560",
	restore: `only "." in defaultServiceExportTo and defaultVirtualServiceExportTo`,
	pattern: pattern{topic: xdsdiff.TopicPresence, op: xdsdiff.Added}, appliesTo: (*mesh).isNewlyExported,
}, {
	id: "best-service-namespace", title: "A host in several namespaces resolves to the Kubernetes Service, or else to the oldest entry",
	releases: []string{"1.30.0"}, reference: pulls + "59486", restore: "PILOT_SIDECAR_PICK_BEST_SERVICE_NAMESPACE=false",
	appliesTo: (*mesh).hasAmbiguousHost,
}, {
	id: "destination-rule-merging", title: "DestinationRules for one host are no longer merged if their exportTo differs",
	releases: []string{"1.24.0"}, reference: issues + "52519", restore: "ENABLE_ENHANCED_DESTINATIONRULE_MERGE=false",
	pattern: pattern{kind: xdsdiff.Cluster}, appliesTo: (*mesh).hasUnmergedRules,
}, {
	id: "tlsroute-crd-version", title: "TLSRoutes are ignored if their CRD is older than Gateway API 1.5",
	releases: []string{"1.30.0"}, reference: notes + "gateway-api-crd-version-warn.yaml", restore: "the CRDs of Gateway API 1.5 or later",
	pattern: pattern{topic: xdsdiff.TopicPresence, op: xdsdiff.Removed}, appliesTo: isFromRoute("TLSRoute"),
}, {
	id: "tcproute-crd-version", title: "TCPRoutes are ignored if their CRD is older than Gateway API 1.6",
	releases: []string{"1.31.0"}, reference: notes + "gateway-api-crd-version-warn.yaml", restore: "the CRDs of Gateway API 1.6 or later",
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
			explained, best = n, &KnownChange{ID: rule.id, Title: rule.title + partOf(f.Change, n),
				Release: strings.Join(rule.releases, ", "), Reference: rule.reference, Restore: rule.restore}
		}
	}
	return best
}

// isPossible reports whether one side can have the change while the other does not.
func (r knownRule) isPossible(opts Options) bool {
	from, to := "v"+strings.TrimPrefix(opts.OldVersion, "v"), "v"+strings.TrimPrefix(opts.NewVersion, "v")
	if opts.SameIstiod || opts.OldVersion != "" && from == to {
		return strings.Contains(r.restore, "=false") // only a feature flag can differ
	}
	isRelease := func(v string) bool { return semver.Canonical(v) == v && semver.Prerelease(v) == "" }
	return !isRelease(from) || !isRelease(to) ||
		!backports.Contain(r.releases, from) && backports.Contain(r.releases, to)
}
