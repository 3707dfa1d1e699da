package xdsdiff

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

func nowOrNoLonger(now bool) string {
	if now {
		return "now "
	}
	return "no longer "
}

// phrase describes a finding from its expanded values.
type phrase func(f *finding, before, after expandedValue) string

func fixed(predicate string) phrase {
	return func(*finding, expandedValue, expandedValue) string { return predicate }
}

// toggle describes a setting that was added or removed.
func toggle(action string) phrase {
	return func(f *finding, _, _ expandedValue) string {
		if f.op != Added && f.op != Removed {
			return ""
		}
		return nowOrNoLonger(f.op == Added) + action
	}
}

// flag describes a boolean whose default is false.
func flag(action string) phrase {
	return func(_ *finding, before, after expandedValue) string {
		if before != true && after != true {
			return ""
		}
		return nowOrNoLonger(after == true) + action
	}
}

// enum describes a value whose default the wire format omits. The format takes after, then before.
func enum(zero, format string) phrase {
	return func(_ *finding, before, after expandedValue) string {
		return fmt.Sprintf(format, cmp.Or(text(after), zero), cmp.Or(text(before), zero))
	}
}

// members describes the items that a list gained and lost.
func members(action string) phrase {
	return func(_ *finding, before, after expandedValue) string {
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

func filterPhrase(f *finding, before, after expandedValue) string {
	if f.op == Reordered {
		return "now run filters in a different order"
	}
	return toggle("run the filter "+byName(firstSet(after, before)))(f, before, after)
}

func transportPhrase(f *finding, before, after expandedValue) string {
	if name := byName(firstSet(after, before)); !strings.HasSuffix(name, "tls") {
		return toggle("use the transport socket "+name)(f, before, after)
	}
	return toggle("use TLS")(f, before, after)
}

func socketMatchPhrase(f *finding, before, after expandedValue) string {
	v := firstSet(after, before)
	if slices.Contains(lists.Map(append([]any{v}, itemsOf(v)...), byName), "tlsMode-istio") {
		return toggle("use automatic mutual TLS")(f, before, after)
	}
	return ""
}

// ownerPhrase describes a host that now resolves to a service in another namespace.
func ownerPhrase(_ *finding, before, after expandedValue) string {
	namespaces := func(v expandedValue) string {
		return inline(lists.Map(itemsOf(v), func(s expandedValue) expandedValue { return get(s, "namespace") }))
	}
	if len(itemsOf(before)) != 1 || len(itemsOf(after)) != 1 || namespaces(before) == namespaces(after) {
		return ""
	}
	return "now belong to the service in namespace " + namespaces(after) + " instead of " + namespaces(before)
}

func retryPolicyPhrase(f *finding, _, after expandedValue) string {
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

func timeoutPhrase(_ *finding, before, after expandedValue) string {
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

func panicPhrase(_ *finding, before, after expandedValue) string {
	percent := func(v expandedValue) string {
		if v == nil {
			return "50" // Envoy's default
		}
		return cmp.Or(text(get(v, "value")), "0")
	}
	return "now have a panic threshold of " + percent(after) + " % instead of " + percent(before) + " %"
}

func destinationPhrase(_ *finding, before, after expandedValue) string {
	if before == nil || after == nil {
		return ""
	}
	return "now send traffic to " + destination(after) + " instead of " + destination(before)
}

// destination formats a cluster, a traffic split, or an object with one of them.
func destination(v expandedValue) string {
	v = firstSet(firstSet(get(v, "cluster"), get(v, "weighted_clusters", "clusters")), v)
	if itemsOf(v) == nil {
		return shortClusterName(v)
	}
	weightOf := func(c expandedValue) float64 {
		weight, _ := strconv.ParseFloat(text(get(c, "weight")), 64)
		return weight
	}
	total := 0.0
	for _, c := range itemsOf(v) {
		total += weightOf(c)
	}
	return strings.Join(lists.Map(itemsOf(v), func(c expandedValue) string {
		return fmt.Sprintf("%s (%.4g %%)", shortClusterName(get(c, "name")), 100*weightOf(c)/max(total, 1))
	}), " and ")
}

// shortClusterName shortens "outbound|80|v1|reviews.shop.svc.cluster.local" to "reviews.shop:80 v1".
func shortClusterName(v expandedValue) string {
	name, _ := recording.ParseClusterName(text(v))
	if name.Direction != "outbound" {
		return brief(v)
	}
	return strings.TrimSpace(strings.TrimSuffix(name.Host, ".svc.cluster.local") + ":" + name.Port + " " + name.Subset)
}
