package xdsdiff

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/recording"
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
	{pattern: anyFilter + `\.name$`, topic: TopicFilters, phrase: func(_ *finding, before, after any) string {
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
	{pattern: `\.retry_on$`, topic: TopicRetries, phrase: func(f *finding, before, after any) string {
		return members("retry on")(f, conditions(before), conditions(after))
	}},
	{pattern: `\.num_retries$`, topic: TopicRetries, label: "the number of retries"},
	{pattern: `\.per_try_timeout$`, topic: TopicTimeouts, label: "the timeout per attempt"},
	{pattern: `\.budget_percent\.value$`, topic: TopicRetries, phrase: enum("0", "now have a retry budget of %s %% instead of %s %%")},
	{pattern: `retry_policy|retry_budget`, topic: TopicRetries},

	{pattern: `request_mirror_policies$`, topic: TopicMirrors, phrase: func(f *finding, before, after any) string {
		return toggle("mirror requests to "+shortClusterName(get(firstSet(after, before), "cluster")))(f, before, after)
	}},
	{pattern: `\.disable_shadow_host_suffix_append$`, topic: TopicMirrors, phrase: func(_ *finding, _, after any) string {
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

var patterns = lists.Map(wordings, func(w wording) *regexp.Regexp { return regexp.MustCompile(w.pattern) })

// The wordings for subjects that were added or removed.
var (
	presence = wording{topic: TopicPresence, phrase: func(f *finding, _, _ any) string { return "are " + string(f.op) }}
	// An unhealthy endpoint gets no traffic unless its cluster is in panic mode.
	unhealthyPresence = wording{topic: TopicEndpointHealth, phrase: func(f *finding, _, _ any) string {
		return "are " + nowOrNoLonger(f.op == Added) + "sent to proxies"
	}}
)

func (w *walker) wordingFor(f *finding, before, after any) *wording {
	if f.isWhole() {
		if f.noun == nounEndpoint && get(firstSet(after, before), "health_status") == "UNHEALTHY" {
			return &unhealthyPresence
		}
		return &presence
	}
	for i := 0; w.wordings[f.path] == nil; i++ {
		if patterns[i].MatchString(f.path) {
			w.wordings[f.path] = &wordings[i]
		}
	}
	return w.wordings[f.path]
}

func (w *wording) predicate(f *finding, before, after any) string {
	if w.phrase == nil {
		return ""
	}
	return w.phrase(f, before, after)
}

// firstSet returns a, or b if a is unset.
func firstSet(a, b any) any {
	if a != nil {
		return a
	}
	return b
}

func nowOrNoLonger(now bool) string {
	if now {
		return "now "
	}
	return "no longer "
}

// phrase describes a finding from its expanded values.
type phrase func(f *finding, before, after any) string

func fixed(predicate string) phrase { return func(*finding, any, any) string { return predicate } }

// toggle describes a setting that was added or removed.
func toggle(action string) phrase {
	return func(f *finding, _, _ any) string {
		if f.op != Added && f.op != Removed {
			return ""
		}
		return nowOrNoLonger(f.op == Added) + action
	}
}

// flag describes a boolean whose default is false.
func flag(action string) phrase {
	return func(_ *finding, before, after any) string {
		if before != true && after != true {
			return ""
		}
		return nowOrNoLonger(after == true) + action
	}
}

// enum describes a value whose default the wire format omits. The format takes after, then before.
func enum(zero, format string) phrase {
	return func(_ *finding, before, after any) string {
		return fmt.Sprintf(format, cmp.Or(text(after), zero), cmp.Or(text(before), zero))
	}
}

// members describes the items that a list gained and lost.
func members(action string) phrase {
	return func(_ *finding, before, after any) string {
		lost, gained := difference(itemsOf(before), itemsOf(after)), difference(itemsOf(after), itemsOf(before))
		switch {
		case lost != nil && gained != nil:
			return "now " + action + " " + brief(gained) + " instead of " + brief(lost)
		case lost != nil:
			return "no longer " + action + " " + brief(lost)
		case gained != nil:
			return "now also " + action + " " + brief(gained)
		}
		return ""
	}
}

func filterPhrase(f *finding, before, after any) string {
	if f.op == Reordered {
		return "now run filters in a different order"
	}
	return toggle("run the filter "+byName(firstSet(after, before)))(f, before, after)
}

func transportPhrase(f *finding, before, after any) string {
	if name := byName(firstSet(after, before)); !strings.HasSuffix(name, "tls") {
		return toggle("use the transport socket "+name)(f, before, after)
	}
	return toggle("use TLS")(f, before, after)
}

func socketMatchPhrase(f *finding, before, after any) string {
	v := firstSet(after, before)
	if slices.Contains(lists.Map(append([]any{v}, itemsOf(v)...), byName), "tlsMode-istio") {
		return toggle("use automatic mutual TLS")(f, before, after)
	}
	return ""
}

// ownerPhrase describes a host that now resolves to a service in another namespace.
func ownerPhrase(_ *finding, before, after any) string {
	namespaces := func(v any) string {
		return inline(lists.Map(itemsOf(v), func(s any) any { return get(s, "namespace") }))
	}
	if len(itemsOf(before)) != 1 || len(itemsOf(after)) != 1 || namespaces(before) == namespaces(after) {
		return ""
	}
	return "now belong to the service in namespace " + namespaces(after) + " instead of " + namespaces(before)
}

func retryPolicyPhrase(f *finding, _, after any) string {
	if f.op == Removed {
		return "no longer retry"
	}
	times := "once" // Envoy's default
	if n := text(get(after, "num_retries")); n != "" && n != "1" {
		times = "up to " + n + " times"
	}
	on := append(conditions(get(after, "retry_on")), itemsOf(get(after, "retriable_status_codes"))...)
	return "now retry " + times + " on " + brief(on)
}

func timeoutPhrase(_ *finding, before, after any) string {
	// An unset timeout is 15s in Envoy, and 0s disables it.
	was, now := cmp.Or(text(before), "15s"), cmp.Or(text(after), "15s")
	switch {
	case was == now:
		return ""
	case now == "0s":
		return "no longer time out after " + was
	case was == "0s":
		return "now time out after " + now + " instead of never"
	}
	return "now time out after " + now + " instead of " + was
}

func panicPhrase(_ *finding, before, after any) string {
	percent := func(v any) string {
		if v == nil {
			return "50" // Envoy's default
		}
		return cmp.Or(text(get(v, "value")), "0")
	}
	return "now have a panic threshold of " + percent(after) + " % instead of " + percent(before) + " %"
}

func destinationPhrase(_ *finding, before, after any) string {
	if before == nil || after == nil {
		return ""
	}
	return "now send traffic to " + destination(after) + " instead of " + destination(before)
}

// destination formats a cluster, a traffic split, or an object with one of them.
func destination(v any) string {
	v = firstSet(firstSet(get(v, "cluster"), get(v, "weighted_clusters", "clusters")), v)
	if itemsOf(v) == nil {
		return shortClusterName(v)
	}
	weightOf := func(c any) float64 { weight, _ := strconv.ParseFloat(text(get(c, "weight")), 64); return weight }
	total := 0.0
	for _, c := range itemsOf(v) {
		total += weightOf(c)
	}
	return strings.Join(lists.Map(itemsOf(v), func(c any) string {
		return fmt.Sprintf("%s (%.4g %%)", shortClusterName(get(c, "name")), 100*weightOf(c)/max(total, 1))
	}), " and ")
}

// shortClusterName shortens "outbound|80|v1|reviews.shop.svc.cluster.local" to "reviews.shop:80 v1".
func shortClusterName(v any) string {
	name, _ := recording.ParseClusterName(text(v))
	if name.Direction != "outbound" {
		return brief(v)
	}
	return strings.TrimSpace(strings.TrimSuffix(name.Host, ".svc.cluster.local") + ":" + name.Port + " " + name.Subset)
}
