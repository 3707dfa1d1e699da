package xdsdiff

import (
	"fmt"
	"regexp"

	"reckon.dev/reckon/harness/util/lists"
)

// wording gives the topic of a field, and specifies how to describe its changes.
type wording struct {
	// pattern is matched against the normalized path.
	pattern string
	topic   Topic
	// label names the field in the general form, as in "now set the timeout to 5s". The default is
	// the end of the path.
	label string
	// phrase returns a predicate in the plural, or "" to use the general form.
	phrase phrase
	// ignoresValues puts all changes of the field into one group.
	ignoresValues bool
}

const (
	authFilter = `\[[^\]]*(rbac|authz|authn)[^\]]*\]`
	anyFilter  = `filters(\[[^\]]*\])?`
	istioMeta  = `metadata\.filter_metadata\.istio\.`
)

const destinationLabel = "the destination"

// wordings is searched in order.
var wordings = []wording{
	{pattern: `filters` + authFilter + `$`, topic: TopicAuthorization, ignoresValues: true, phrase: filterPhrase},
	{pattern: anyFilter + `$`, topic: TopicFilters, ignoresValues: true, phrase: filterPhrase},
	{pattern: anyFilter + `\.name$`, topic: TopicFilters, phrase: func(_ *finding, before, after expandedValue) string {
		return fmt.Sprintf("now name the filter %s instead of %s", text(after), text(before))
	}},
	{pattern: authFilter + `.*stat_prefix$`, topic: TopicTelemetry},
	{pattern: authFilter + `.*\.shadow_rules\.policies$`, topic: TopicAuthorization, label: "a dry-run RBAC rule", ignoresValues: true},
	{pattern: authFilter + `.*\.policies$`, topic: TopicAuthorization, ignoresValues: true, phrase: toggle("have an RBAC rule")},
	{pattern: `\.policies\.principals$`, topic: TopicAuthorization, ignoresValues: true, label: "the clients of an RBAC rule",
		phrase: fixed("now apply an RBAC rule to different clients")},
	{pattern: `\.policies\.permissions$`, topic: TopicAuthorization, ignoresValues: true, label: "the operations of an RBAC rule",
		phrase: fixed("now apply an RBAC rule to different operations")},
	{pattern: authFilter + `.*\.rules\.action$`, topic: TopicAuthorization,
		phrase: enum("ALLOW", "now use the RBAC action %s instead of %s")},
	{pattern: authFilter, topic: TopicAuthorization},

	{pattern: istioMeta + `(config|subset)$`, topic: TopicLabels, ignoresValues: true},
	{pattern: istioMeta + `services$`, topic: TopicLabels, label: "the service metadata", ignoresValues: true, phrase: ownerPhrase},
	{pattern: istioMeta + `external$`, topic: TopicOther, phrase: flag("count as external to the mesh")},
	{pattern: istioMeta + `workload$`, topic: TopicTelemetry, label: "the workload labels for metrics", ignoresValues: true},
	{pattern: `(virtual_hosts|routes|filter_chains)\.name$`, topic: TopicLabels, label: "the name", ignoresValues: true},
	{pattern: `^name$`, topic: TopicLabels, ignoresValues: true, phrase: fixed("are renamed")},
	{pattern: `(stat_prefix|alt_stat_name|decorator(\.operation)?)$`, topic: TopicTelemetry, ignoresValues: true},
	{pattern: `(^|typed_config\.)(access_log|tracing)|routes\.tracing`, topic: TopicTelemetry},
	{pattern: `\[(istio\.stats|istio\.stackdriver|[^\]]*grpc_stats)\]|track_cluster_stats`, topic: TopicTelemetry},

	{pattern: `(^|\.)transport_socket$`, topic: TopicTLS, ignoresValues: true, phrase: transportPhrase},
	{pattern: `^transport_socket_matches$`, topic: TopicTLS, ignoresValues: true, phrase: socketMatchPhrase},
	{pattern: `transport_socket_match\.tlsMode$`, topic: TopicTLS, phrase: toggle("have the mark that enables automatic mutual TLS")},
	{pattern: `\.require_client_certificate$`, topic: TopicTLS, phrase: flag("require a client certificate")},
	{pattern: `\.tls_minimum_protocol_version$`, topic: TopicTLS, label: "the minimum TLS version"},
	{pattern: `\.sni$`, topic: TopicTLS, label: "the SNI"},
	{pattern: `subject_alt_names$`, topic: TopicTLS, phrase: members("accept the peer identity")},
	{pattern: `\.cipher_suites$`, topic: TopicTLS, phrase: members("allow the cipher suite")},
	{pattern: `transport_socket|require_tls|alpn_override|auto_sni|auto_san_validation`, topic: TopicTLS},

	{pattern: `retry_policy$`, topic: TopicRetries, phrase: retryPolicyPhrase},
	{pattern: `\.retriable_status_codes$`, topic: TopicRetries, phrase: members("retry on")},
	{pattern: `\.retry_on$`, topic: TopicRetries, phrase: func(f *finding, before, after expandedValue) string {
		return members("retry on")(f, conditions(before), conditions(after))
	}},
	{pattern: `\.num_retries$`, topic: TopicRetries, label: "the number of retries"},
	{pattern: `\.per_try_timeout$`, topic: TopicTimeouts, label: "the timeout per attempt"},
	{pattern: `\.budget_percent\.value$`, topic: TopicRetries, phrase: enum("0", "now have a retry budget of %s %% instead of %s %%")},
	{pattern: `retry_policy|retry_budget`, topic: TopicRetries},

	{pattern: `request_mirror_policies$`, topic: TopicMirrors, phrase: func(f *finding, before, after expandedValue) string {
		return toggle("mirror requests to "+shortClusterName(get(firstSet(after, before), "cluster")))(f, before, after)
	}},
	{pattern: `\.disable_shadow_host_suffix_append$`, topic: TopicMirrors, phrase: func(_ *finding, _, after expandedValue) string {
		return nowOrNoLonger(after != true) + `append "-shadow" to the host of mirrored requests`
	}},
	{pattern: `request_mirror_policies\.runtime_fraction\.default_value\.numerator$`, topic: TopicMirrors,
		label: "the numerator of the mirrored fraction"},
	{pattern: `request_mirror_policies`, topic: TopicMirrors},

	{pattern: `^outlier_detection$`, topic: TopicOutlierDetection, phrase: toggle("eject failing endpoints (outlier detection)")},
	{pattern: `^outlier_detection\.consecutive_5xx$`, topic: TopicOutlierDetection, label: "the number of 5xx errors before ejection"},
	{pattern: `^outlier_detection`, topic: TopicOutlierDetection},
	{pattern: `\.thresholds\.max_connections$`, topic: TopicCircuitBreakers, label: "the connection limit"},
	{pattern: `\.thresholds\.max_requests$`, topic: TopicCircuitBreakers, label: "the limit of active requests"},
	{pattern: `\.thresholds\.max_pending_requests$`, topic: TopicCircuitBreakers, label: "the limit of pending requests"},
	{pattern: `\.thresholds\.max_retries$`, topic: TopicCircuitBreakers, label: "the limit of concurrent retries"},
	{pattern: `^circuit_breakers|max_requests_per_connection`, topic: TopicCircuitBreakers},

	{pattern: `\.route\.timeout$`, topic: TopicTimeouts, phrase: timeoutPhrase},
	{pattern: `^connect_timeout$`, topic: TopicTimeouts, label: "the connect timeout"},
	{pattern: `timeout|max_(stream|connection|downstream_connection)_duration|keepalive`, topic: TopicTimeouts},

	{pattern: `\.health_status$`, topic: TopicEndpointHealth, phrase: enum("UNKNOWN", "are now marked %s instead of %s")},
	{pattern: `health_checks|override_host_status|ignore_health_on_host_removal`, topic: TopicEndpointHealth},
	{pattern: `^lb_policy$`, topic: TopicLoadBalancing, phrase: enum("ROUND_ROBIN", "now balance load with %s instead of %s")},
	{pattern: `healthy_panic_threshold$`, topic: TopicLoadBalancing, phrase: panicPhrase},
	{pattern: `lb_config|load_balancing|hash_policy|stateful_session|endpoints\.(priority|locality)|(^|load_assignment\.)policy`,
		topic: TopicLoadBalancing},

	{pattern: `headers_to_(add|remove)`, topic: TopicHeaders},
	{pattern: `\.(cluster|weighted_clusters|weighted_clusters\.clusters)$`, topic: TopicDestination, label: destinationLabel,
		phrase: destinationPhrase},
	{pattern: `routes\.(route|redirect|direct_response)$`, topic: TopicDestination, label: "the action"},
	{pattern: `^type$`, topic: TopicDestination, label: "the service discovery type"},
	{pattern: `routes\.(redirect|direct_response)|_rewrite|\.cluster_header|route_config_name$|\.(rds|route_config)$|` +
		`^(address|additional_addresses|cluster_type|load_assignment$|eds_cluster_config(\.service_name)?$)|\.endpoint\.`,
		topic: TopicDestination},

	{pattern: `\.routes$`, topic: TopicMatching, phrase: fixed("now try routes in a different order")},
	{pattern: `\.domains$`, topic: TopicMatching, ignoresValues: true, label: "the domains", phrase: members("match the domain")},
	{pattern: `routes\.match|filter_chain_match`, topic: TopicMatching},
	{pattern: `endpoints$`, topic: TopicLabels, label: "a locality without endpoints", ignoresValues: true},
	{topic: TopicOther},
}

// wordingPatterns holds the compiled pattern of each wording.
var wordingPatterns = lists.Map(wordings, func(w wording) *regexp.Regexp { return regexp.MustCompile(w.pattern) })

// The wordings for subjects that were added or removed.
var (
	presence = wording{topic: TopicPresence, phrase: func(f *finding, _, _ expandedValue) string { return "are " + string(f.op) }}
	// An unhealthy endpoint gets no traffic unless its cluster is in panic mode.
	unhealthyPresence = wording{topic: TopicEndpointHealth, phrase: func(f *finding, _, _ expandedValue) string {
		return "are " + nowOrNoLonger(f.op == Added) + "sent to proxies"
	}}
)

func (w *walker) wordingFor(f *finding, before, after expandedValue) *wording {
	if f.isWhole() {
		if f.noun == nounEndpoint && get(firstSet(after, before), "health_status") == "UNHEALTHY" {
			return &unhealthyPresence
		}
		return &presence
	}
	for i := 0; w.wordings[f.path] == nil; i++ {
		if wordingPatterns[i].MatchString(f.path) {
			w.wordings[f.path] = &wordings[i]
		}
	}
	return w.wordings[f.path]
}

func (w *wording) predicate(f *finding, before, after expandedValue) string {
	if w.phrase == nil {
		return ""
	}
	return w.phrase(f, before, after)
}
