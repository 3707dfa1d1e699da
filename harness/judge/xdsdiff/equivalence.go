package xdsdiff

import (
	"regexp"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// This file recognizes differences that have no effect, or that only repeat another difference.

// isContainer reports whether v only holds entries, so that it equals an unset value when empty.
func isContainer(p position, v decodedValue) bool {
	if p.field == "metadata" {
		return fieldsOf(v) != nil
	}
	entries, _ := v.(object)
	return len(entries) > 0 && entries[typeKey] == nil
}

// apiVersion matches the version in istiod's reference to an object, which differs between releases.
var apiVersion = regexp.MustCompile(`^(/apis/[^/]+)/[^/]+`)

func equalScalars(p position, before, after decodedValue) bool {
	if itemsOf(before) != nil || itemsOf(after) != nil {
		return false
	}
	if p.parent == "istio" && p.field == "config" {
		return apiVersion.ReplaceAllString(text(before), "$1") == apiVersion.ReplaceAllString(text(after), "$1")
	}
	if p.field == "name" && p.path != "name" { // a WasmPlugin's new name is reported once, for its configuration
		return untranslatedName(text(before)) == untranslatedName(text(after))
	}
	return before == after
}

// wasmVersion is the environment variable that holds a WasmPlugin's resourceVersion. The other
// version stamps and the nonces are in the discovery response, outside of the resources.
const wasmVersion = "ISTIO_META_WASM_PLUGIN_RESOURCE_VERSION"

// copiesTimeout reports whether a route's max_grpc_timeout only repeats its timeout, as istiod sets it.
func copiesTimeout(route object) bool {
	return text(route["max_grpc_timeout"]) == text(route["timeout"])
}

// hasSummedWeight reports whether a locality's weight is the sum of its endpoints' weights. Such a
// weight changes only with the endpoints, which are reported.
func hasSummedWeight(locality object) bool {
	sum := 0
	for _, endpoint := range itemsOf(locality["lb_endpoints"]) {
		weight, _ := strconv.Atoi(text(get(endpoint, "load_balancing_weight")))
		sum += max(weight, 1)
	}
	return text(locality["load_balancing_weight"]) == strconv.Itoa(sum)
}

// followsStatusCodes reports whether two retry policies have the same conditions, except for the one
// that enables a list of status codes which only one of them has.
func followsStatusCodes(a, b object) bool {
	if a["retriable_status_codes"] == nil {
		a, b = b, a
	}
	with, without := conditions(a["retry_on"]), conditions(b["retry_on"])
	return a["retriable_status_codes"] != nil && b["retriable_status_codes"] == nil &&
		inline(difference(with, without)) == "retriable-status-codes" && difference(without, with) == nil
}

// conditions splits the value of retry_on.
func conditions(v decodedValue) []decodedValue {
	return lists.Map(strings.FieldsFunc(text(v), func(r rune) bool { return r == ',' }), func(s string) decodedValue { return s })
}
