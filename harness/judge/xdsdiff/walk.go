package xdsdiff

import (
	"bytes"
	"crypto/sha256"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"reckon.dev/reckon/harness/util/lists"
)

// walker finds the differences between two resources.
type walker struct {
	tracer   *tracer
	wordings map[string]*wording // by path
	// hosts caches the findings of each pair of virtual hosts. Sidecars in different namespaces have
	// different route configurations, but nearly all of their virtual hosts are equal.
	hosts    map[hostPair][]*finding
	findings []*finding
}

type hostPair struct {
	resource, location string
	before, after      [sha256.Size]byte
}

// report records a difference between two values.
func (w *walker) report(p position, op Op, before, after decodedValue) {
	before, after = expand(p.parent, p.field, before), expand(p.parent, p.field, after)
	f := &finding{position: p, op: op, before: toJSON(before), after: toJSON(after)}
	if p.isWhole() {
		f.clusters, f.routeConfigs = references(before, after)
	}
	f.sources = w.tracer.trace(f, before, after)
	f.wording = w.wordingFor(f, before, after)
	f.predicate = f.wording.predicate(f, before, after)
	f.signature = signature(f, before, after)
	f.scope = nil // releases the decoded resources
	w.findings = append(w.findings, f)
}

func opFor(before, after decodedValue) Op {
	switch {
	case before == nil:
		return Added
	case after == nil:
		return Removed
	}
	return Modified
}

func sameBytes(before, after decodedValue) bool {
	a, _ := before.(*message)
	b, _ := after.(*message)
	return a != nil && b != nil && a.typeURL == b.typeURL && bytes.Equal(a.raw, b.raw)
}

// compare reports the differences between two values, either of which may be unset.
func (w *walker) compare(p position, before, after decodedValue) {
	if before == nil && after == nil || sameBytes(before, after) {
		return
	}
	switch a, b := fieldsOf(before), fieldsOf(after); {
	case (before == nil || itemsOf(before) != nil) && (after == nil || itemsOf(after) != nil):
		w.compareLists(p, itemsOf(before), itemsOf(after))
	case a != nil && b != nil && a[typeKey] == b[typeKey]:
		w.compareFields(p, before, after)
	case before == nil && isContainer(p, after), after == nil && isContainer(p, before):
		w.compareFields(p, before, after)
	case a != nil || b != nil || !equalScalars(p, before, after):
		w.report(p, opFor(before, after), before, after)
	}
}

func (w *walker) compareFields(p position, before, after decodedValue) {
	a, b := fieldsOf(before), fieldsOf(after)
	skip := map[string]bool{wasmVersion: true}
	var desc protoreflect.MessageDescriptor
	if m, ok := before.(*message); ok {
		desc = m.desc
		if desc == nil && p.unknownType == "" {
			p.unknownType = typeName(m.typeURL)
		}
	}
	switch p.field {
	case "clusters":
		skip["weight"] = p.parent == "weighted_clusters" // see compareWeights
	case "endpoints":
		skip["load_balancing_weight"] = hasSummedWeight(a) && hasSummedWeight(b)
	case "route":
		skip["max_grpc_timeout"] = copiesTimeout(a) && copiesTimeout(b)
	case "retry_policy":
		skip["retry_on"] = followsStatusCodes(a, b)
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	names = slices.Compact(names)
	for _, name := range names {
		if other := replacement(desc, name, a, b); other != "" {
			skip[name], skip[other] = true, true
			w.report(p.child(name), Modified, object{name: a[name]}, object{other: b[other]})
		}
	}
	for _, name := range names {
		if skip[name] || sameBytes(a[name], b[name]) {
			continue
		}
		child := p.child(name)
		if desc != nil && strings.HasPrefix(name, unknownPrefix) {
			child.unknownType = "field " + name[1:] + " of " + string(desc.FullName())
		}
		if p.path == "" && name == "default_filter_chain" {
			child.path, child.noun, child.subject = "filter_chains", nounFilterChain, child.location
		}
		w.compare(child, a[name], b[name])
	}
}

// replacement returns the field of b that replaces the field name of a in a oneof, or "".
func replacement(desc protoreflect.MessageDescriptor, name string, a, b object) string {
	if desc == nil || a[name] == nil || b[name] != nil {
		return ""
	}
	if field := desc.Fields().ByName(protoreflect.Name(name)); field != nil && field.ContainingOneof() != nil {
		choices := field.ContainingOneof().Fields()
		for i := range choices.Len() {
			if other := string(choices.Get(i).Name()); b[other] != nil && a[other] == nil {
				return other
			}
		}
	}
	return ""
}

func (w *walker) compareLists(p position, before, after []decodedValue) {
	rule := listRuleFor(p.parent, p.field)
	// Automatic mutual TLS adds or removes all transport socket matches at once.
	if rule.keys != nil && (p.field != "transport_socket_matches" || before != nil && after != nil) {
		w.compareKeyed(p, rule, before, after)
		return
	}
	if len(before) == len(after) && !rule.unordered && len(before) > 0 && fieldsOf(before[0]) != nil {
		for i := range before {
			w.compare(p.item(rule, strconv.Itoa(i), before[i], after[i]), before[i], after[i])
		}
		return
	}
	if slices.EqualFunc(before, after, func(a, b decodedValue) bool { s, ok := a.(string); return ok && s == b || sameBytes(a, b) }) {
		return
	}
	var a, b any
	if before != nil {
		a = expand(p.parent, p.field, before)
	}
	if after != nil {
		b = expand(p.parent, p.field, after)
	}
	if text(a) != text(b) {
		w.report(p, opFor(a, b), a, b)
	}
}

func (w *walker) compareKeyed(p position, rule listRule, before, after []decodedValue) {
	if slices.EqualFunc(before, after, sameBytes) {
		return
	}
	weighted := p.parent == "weighted_clusters"
	if weighted {
		w.compareWeights(p, before, after)
	}
	key := rule.keys[0]
	partners, paired := pairItems(p.field, rule, before, after), make([]bool, len(after))
	for i, j := range partners {
		if j >= 0 {
			paired[j] = true
			if !sameBytes(before[i], after[j]) {
				w.compareItems(p.item(rule, key(before[i]), before[i], after[j]), before[i], after[j])
			}
		} else if !weighted {
			w.compareItems(p.item(rule, key(before[i]), before[i], nil), before[i], nil)
		}
	}
	for j, item := range after {
		if !paired[j] && !weighted {
			w.compareItems(p.item(rule, key(item), nil, item), nil, item)
		}
	}
	order := lists.Filter(partners, func(j int) bool { return j >= 0 })
	if !rule.unordered && !slices.IsSorted(order) {
		keyAt := func(j int) decodedValue { return key(after[j]) }
		w.report(p, Reordered, lists.Map(order, keyAt), lists.Map(slices.Sorted(slices.Values(order)), keyAt))
	}
}

// compareWeights reports all names and weights of a traffic split as one difference.
func (w *walker) compareWeights(p position, before, after []decodedValue) {
	weights := func(clusters []decodedValue) decodedValue {
		return expand(p.parent, p.field, lists.Map(clusters, func(c decodedValue) decodedValue {
			return object{"name": get(c, "name"), "weight": get(c, "weight")}
		}))
	}
	if a, b := weights(before), weights(after); text(a) != text(b) {
		w.report(p, Modified, a, b)
	}
}

func (w *walker) compareItems(p position, before, after decodedValue) {
	a, _ := before.(*message)
	b, _ := after.(*message)
	switch {
	case p.field == "virtual_hosts" && a != nil && b != nil:
		pair := hostPair{p.resource, p.location, sha256.Sum256(a.raw), sha256.Sum256(b.raw)}
		if cached, ok := w.hosts[pair]; ok {
			w.findings = append(w.findings, cached...)
			return
		}
		start := len(w.findings)
		w.compare(p, before, after)
		w.hosts[pair] = slices.Clone(w.findings[start:])
	case before != nil && after != nil:
		w.compare(p, before, after)
	case p.field == "endpoints" && (get(before, "lb_endpoints") != nil || get(after, "lb_endpoints") != nil):
		// A locality appears and disappears with its endpoints.
		w.compare(p.child("lb_endpoints"), get(before, "lb_endpoints"), get(after, "lb_endpoints"))
	default:
		w.report(p, opFor(before, after), before, after)
	}
}
