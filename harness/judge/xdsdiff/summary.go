package xdsdiff

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// summarize describes a group in one sentence.
func summarize(group []*occurrence) string {
	first := group[0]
	predicate := first.predicate
	if predicate == "" || slices.ContainsFunc(group, func(o *occurrence) bool { return o.predicate != predicate }) {
		predicate = generalPredicate(group)
	}
	if countSubjects(group) == 1 {
		predicate = singular(predicate)
	}
	subject := subjectOf(group)
	summary := strings.ToUpper(subject[:1]) + subject[1:] + " " + predicate
	if first.unknownType != "" {
		summary += " (unknown to Reckon: " + first.unknownType + ")"
	}
	return summary
}

func countSubjects(group []*occurrence) int {
	return len(lists.Unique(lists.Map(group, func(o *occurrence) [2]string { return [2]string{o.resource, o.subject} })))
}

// subjectOf returns what changed, as in "14 routes of 9 VirtualServices".
func subjectOf(group []*occurrence) string {
	first, n := group[0], countSubjects(group)
	noun := first.noun
	if first.wording == &unhealthyPresence {
		noun = "unhealthy " + noun
	}
	traced := lists.Filter(group, func(o *occurrence) bool { return len(o.sources) > 0 })
	subject, isResource := plural.Count(n, noun), first.subject == ""
	if n == 1 && (first.isWhole() && first.noun != nounFilterChain || isResource && traced == nil) {
		subject = strings.TrimSpace(noun + " " + first.subjectKey)
	}
	if subset := subsetOf(first.resource); first.noun == nounEndpoint && subset != "" &&
		!slices.ContainsFunc(group, func(o *occurrence) bool { return subsetOf(o.resource) != subset }) {
		subject += " in subset " + subset
	}
	switch {
	case countSubjects(traced) == n:
		return subject + " of " + originOf(traced)
	case traced != nil:
		return subject + " (" + strconv.Itoa(countSubjects(traced)) + " of them from " + originOf(traced) + ")"
	case n == 1 && !isResource:
		return subject + " of " + kinds[first.kind].noun + " " + first.resource
	}
	return subject
}

// originOf names the objects behind occurrences that have sources, as in "9 VirtualServices".
func originOf(traced []*occurrence) string {
	// A Service and a ServiceEntry can define the same host, so they are named together.
	ofKind := func(o *occurrence, kind string) []Source {
		return lists.Filter(o.sources, func(s Source) bool {
			return strings.TrimSuffix(s.Kind, "Entry") == strings.TrimSuffix(kind, "Entry")
		})
	}
	// Prefer one kind that all occurrences have. Otherwise use the most specific source of each.
	common := slices.IndexFunc(traced[0].sources, func(s Source) bool {
		return !slices.ContainsFunc(traced, func(o *occurrence) bool { return ofKind(o, s.Kind) == nil })
	})
	var sources []Source
	for _, o := range traced {
		kind := o.sources[0].Kind
		if common >= 0 {
			kind = traced[0].sources[common].Kind
		}
		sources = append(sources, ofKind(o, kind)...)
	}
	byKind := lists.GroupBy(sortSources(sources), func(s Source) string { return s.Kind })
	return strings.Join(lists.Map(byKind, func(same []Source) string {
		if len(same) == 1 {
			return same[0].String()
		}
		return plural.Count(len(same), same[0].Kind)
	}), " and ")
}

// generalPredicate describes any change by the name and values of its field. If the values differ
// within the group, it gives the first as an example.
func generalPredicate(group []*occurrence) string {
	first := group[0]
	label := cmp.Or(first.wording.label, fieldLabel(first.path))
	before, after := parseJSON(first.before), parseJSON(first.after)
	was, now := brief(before), brief(after)
	if first.wording.label == destinationLabel {
		was, now = destination(before), destination(after)
	}
	varies := slices.ContainsFunc(group, func(o *occurrence) bool {
		return string(o.before) != string(first.before) || string(o.after) != string(first.after)
	})
	switch {
	case first.op == Reordered:
		return "now have " + label + " in a different order"
	case first.op == Removed && varies:
		return "no longer set " + label + " (for example, " + was + ")"
	case first.op == Removed:
		return "no longer set " + label + " (was " + was + ")"
	case first.op == Added && varies:
		return "now set " + label + " (for example, to " + now + ")"
	case first.op == Added:
		return "now set " + label + " to " + now
	case was == now: // the difference is in a part that was cut off
		return "change " + label
	case varies:
		return "change " + label + " (for example, from " + was + " to " + now + ")"
	}
	return "change " + label + " from " + was + " to " + now
}

// lastFilter splits a path at the last name of a filter or extension.
var lastFilter = regexp.MustCompile(`^.*\[([^\]]*)\](?:\.typed_config)?\.?(.*)$`)

// fieldLabel shortens a path to the part that the subject of the sentence does not imply.
func fieldLabel(path string) string {
	for _, subject := range []string{"virtual_hosts.", "routes.", "filter_chains.", "lb_endpoints."} {
		if _, rest, found := strings.Cut(path, subject); found {
			path = rest
		}
	}
	suffix := ""
	if m := lastFilter.FindStringSubmatch(path); m != nil {
		name := strings.TrimPrefix(m[1], "envoy.extensions.upstreams.http.v3.")
		if m[2] == "" {
			return "the configuration of " + name
		}
		path = m[2]
		if !strings.HasSuffix(name, "http_connection_manager") && name != "HttpProtocolOptions" {
			suffix = " of " + name
		}
	}
	fields := strings.Split(strings.ReplaceAll(path, "typed_config.", ""), ".")
	return strings.Join(fields[max(len(fields)-3, 0):], ".") + suffix
}

// briefLength is the maximum number of characters of a value in a sentence.
const briefLength = 72

// brief formats a value on one short line.
func brief(v expandedValue) string {
	s := []rune(strings.Join(strings.Fields(inline(v)), " "))
	switch {
	case len(s) > briefLength:
		return string(s[:briefLength-3]) + "..."
	case len(s) > 0:
		return string(s)
	case get(v, typeKey) != nil:
		return typeName(text(get(v, typeKey)))
	}
	return string(toJSON(v))
}

// singular conjugates the verb of a predicate, which is its first word after any adverbs.
func singular(predicate string) string {
	words := strings.Split(predicate, " ")
	verb := slices.IndexFunc(words, func(w string) bool { return !slices.Contains([]string{"now", "also", "no", "longer"}, w) })
	irregular := map[string]string{"are": "is", "have": "has"}
	words[verb] = cmp.Or(irregular[words[verb]], plural.Of(words[verb])) // a verb takes the same endings as a noun
	return strings.Join(words, " ")
}
