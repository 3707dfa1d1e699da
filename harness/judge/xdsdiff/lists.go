package xdsdiff

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// listRule specifies how the items of a repeated field are compared. Without a rule, a list is
// compared in order, which can report a harmless difference but cannot miss one.
type listRule struct {
	unordered bool
	// keys identify an item. The first is shown in locations. Items that remain unpaired are paired
	// by the later keys, so that a renamed item is reported as modified.
	keys []keyFunc
	// noun is set for the items that summaries count, such as "route".
	noun string
	// isFilter keeps the item's key in the normalized path.
	isFilter bool
}

type keyFunc func(item decodedValue) string

func byName(item decodedValue) string { return byField("name")(item) }

func byUntranslatedName(item decodedValue) string { return untranslatedName(byName(item)) }

// The items that summaries count, in addition to whole resources.
const (
	nounVirtualHost = "virtual host"
	nounRoute       = "route"
	nounFilterChain = "filter chain"
	nounEndpoint    = "endpoint"
)

// listRules is keyed by "parent.field" or "field". It is set in init because its keys call expand.
var listRules map[string]listRule

func init() {
	filters := listRule{keys: []keyFunc{byName, byUntranslatedName, byField("typed_config", typeKey)}, isFilter: true}
	headers := listRule{keys: []keyFunc{byField("header", "key")}}
	listRules = map[string]listRule{
		"virtual_hosts":            {unordered: true, noun: nounVirtualHost, keys: []keyFunc{byName, byField("domains")}},
		"routes":                   {noun: nounRoute, keys: byNameAnd("match")},
		"filter_chains":            {unordered: true, noun: nounFilterChain, keys: byNameAnd("filter_chain_match")},
		"endpoints":                {unordered: true, keys: []keyFunc{localityKey, byField("locality"), addressesKey}},
		"lb_endpoints":             {unordered: true, noun: nounEndpoint, keys: []keyFunc{addressKey}},
		"filters":                  filters,
		"http_filters":             filters,
		"listener_filters":         filters,
		"upstream_http_filters":    filters,
		"request_headers_to_add":   headers,
		"response_headers_to_add":  headers,
		"transport_socket_matches": {keys: []keyFunc{byName}},

		"weighted_clusters.clusters":  {unordered: true, keys: []keyFunc{byName}},
		"request_mirror_policies":     {unordered: true, keys: []keyFunc{byField("cluster")}},
		"circuit_breakers.thresholds": {unordered: true, keys: []keyFunc{byField("priority")}},
		"access_log":                  {unordered: true, keys: []keyFunc{byName}},
		"custom_tags":                 {unordered: true, keys: []keyFunc{byField("tag")}},
	}
	for _, field := range strings.Fields(`domains server_names application_protocols prefix_ranges source_prefix_ranges
		source_ports additional_addresses match.headers match.query_parameters retriable_status_codes statuses
		request_headers_to_remove response_headers_to_remove match_subject_alt_names match_typed_subject_alt_names
		principals permissions and_ids.ids or_ids.ids and_rules.rules or_rules.rules audiences cidr_ranges
		allow_origin_string_match upgrade_configs or_match.rules istio.services`) {
		listRules[field] = listRule{unordered: true}
	}
}

func listRuleFor(parent, field string) listRule {
	if rule, ok := listRules[field]; ok {
		return rule
	}
	return listRules[parent+"."+field]
}

func byField(path ...string) keyFunc {
	return func(item decodedValue) string { return inline(expand("", path[len(path)-1], get(item, path...))) }
}

// byNameAnd identifies an item by its name and a field, then by the field, then by the name.
func byNameAnd(field string) []keyFunc {
	other := byField(field)
	return []keyFunc{func(item decodedValue) string { return strings.TrimSpace(byName(item) + " " + other(item)) }, other, byName}
}

func localityKey(item decodedValue) string {
	key := byField("locality")(item)
	if priority := get(item, "priority"); priority != nil {
		key += " priority=" + text(priority)
	}
	return strings.TrimSpace(key)
}

func addressKey(endpoint decodedValue) string {
	if socket := get(endpoint, "endpoint", "address", "socket_address"); socket != nil {
		return text(get(socket, "address")) + ":" + text(get(socket, "port_value"))
	}
	return byField("endpoint", "address")(endpoint)
}

func addressesKey(locality decodedValue) string {
	addresses := lists.Map(itemsOf(get(locality, "lb_endpoints")), addressKey)
	slices.Sort(addresses)
	return strings.Join(addresses, " ")
}

// pairItems returns, for each item of before, the index of its counterpart in after, or -1.
func pairItems(field string, rule listRule, before, after []decodedValue) []int {
	partners, taken := slices.Repeat([]int{-1}, len(before)), make([]bool, len(after))
	for pass, key := range rule.keys {
		candidates := map[string][]int{}
		for j, item := range after {
			if !taken[j] {
				k := key(item)
				candidates[k] = append(candidates[k], j)
			}
		}
		unpaired := map[string][]int{}
		for i, item := range before {
			if partners[i] < 0 {
				k := key(item)
				unpaired[k] = append(unpaired[k], i)
			}
		}
		for k, is := range unpaired {
			js := candidates[k]
			pair := func(same func(i, j int) bool) {
				for _, i := range is {
					for _, j := range js {
						if partners[i] < 0 && !taken[j] && same(i, j) {
							partners[i], taken[j] = j, true
						}
					}
				}
			}
			if pass > 0 && (k == "" || len(is) > 1 || len(js) > 1) {
				continue // a later key pairs only what it identifies
			}
			if len(is) > 1 || len(js) > 1 {
				// Among items with one key, equal items belong together.
				pair(func(i, j int) bool { return text(expand("", field, before[i])) == text(expand("", field, after[j])) })
			}
			pair(func(int, int) bool { return true })
		}
	}
	return partners
}
