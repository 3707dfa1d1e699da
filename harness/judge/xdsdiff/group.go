package xdsdiff

import (
	"bytes"
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// serviceIdentifiers matches the parts of a value that identify a service: cluster and SNI names,
// SPIFFE IDs, service hosts, RBAC policy names and IPv4 addresses.
var serviceIdentifiers = regexp.MustCompile(`(in|out)bound(\||_\.)[^"\s;]*|spiffe://[^"]*|[\w.*-]+\.svc\b[\w.-]*(:\d+)?|` +
	`ns\[[^"]*|\b\d+\.\d+\.\d+\.\d+\b`)

// signature returns a key that is equal for findings that differ only in hosts and names.
func signature(f *finding, before, after expandedValue) string {
	key := []string{string(f.kind), f.path, string(f.op), string(f.wording.topic), f.noun, f.unknownType}
	if f.isWhole() || f.wording.ignoresValues || f.op == Reordered && f.field == "routes" {
		return strings.Join(key, "\x00")
	}
	if listRuleFor(f.parent, f.field).unordered && itemsOf(before) != nil && itemsOf(after) != nil && f.field != "clusters" {
		before, after = difference(itemsOf(before), itemsOf(after)), difference(itemsOf(after), itemsOf(before))
	}
	for _, v := range []any{before, after} {
		s := serviceIdentifiers.ReplaceAllString(text(v), "*")
		if host := hostOf(f.resource); host != "" {
			s = strings.ReplaceAll(s, host, "*")
		}
		key = append(key, s)
	}
	return strings.Join(key, "\x00")
}

// occurrence is a finding with the proxies that have it.
type occurrence struct {
	*finding
	proxies      []string
	consequences map[*finding]bool
}

// grouper merges the findings of all proxies.
type grouper struct {
	byFinding  map[*finding]*occurrence
	byLocation map[[2]string][]*occurrence
	all        []*occurrence
}

func newGrouper() *grouper {
	return &grouper{byFinding: map[*finding]*occurrence{}, byLocation: map[[2]string][]*occurrence{}}
}

// add records the findings of one proxy. Proxies must be added in sorted order.
func (g *grouper) add(proxy string, findings []*finding) {
	causeOf := causes(findings)
	for _, f := range findings {
		if cause := causeOf[f]; cause != nil {
			o := g.occurrenceOf(cause)
			if o.consequences == nil {
				o.consequences = map[*finding]bool{}
			}
			o.consequences[f] = true
		} else if o := g.occurrenceOf(f); len(o.proxies) == 0 || o.proxies[len(o.proxies)-1] != proxy {
			o.proxies = append(o.proxies, proxy)
		}
	}
}

// occurrenceOf returns the same occurrence for equal findings, even in resources that differ
// elsewhere.
func (g *grouper) occurrenceOf(f *finding) *occurrence {
	if o := g.byFinding[f]; o != nil {
		return o
	}
	at := [2]string{f.resource, f.location}
	i := slices.IndexFunc(g.byLocation[at], func(o *occurrence) bool {
		return o.signature == f.signature && bytes.Equal(o.before, f.before) && bytes.Equal(o.after, f.after) &&
			slices.Equal(o.sources, f.sources)
	})
	if i < 0 {
		i = len(g.byLocation[at])
		g.all = append(g.all, &occurrence{finding: f})
		g.byLocation[at] = append(g.byLocation[at], g.all[len(g.all)-1])
	}
	g.byFinding[f] = g.byLocation[at][i]
	return g.byFinding[f]
}

// changes returns the groups, sorted by kind and path.
func (g *grouper) changes() []Change {
	slices.SortStableFunc(g.all, func(a, b *occurrence) int {
		return cmp.Or(strings.Compare(a.signature, b.signature), strings.Compare(a.resource, b.resource),
			strings.Compare(a.location, b.location))
	})
	return lists.Map(lists.GroupBy(g.all, func(o *occurrence) string { return o.signature }), newChange)
}

func newChange(group []*occurrence) Change {
	first := group[0]
	c := Change{Summary: summarize(group), Kind: first.kind, Op: first.op, Topic: first.wording.topic, Path: first.path,
		Before: first.before, After: first.after, UnknownType: first.unknownType, Signature: first.signature}
	proxies := map[string]bool{}
	for _, o := range group {
		out := Occurrence{Resource: o.resource, Location: o.location, Before: o.before, After: o.after, Proxies: o.proxies}
		sources := slices.Clone(o.sources)
		for f := range o.consequences {
			out.Consequences, sources = append(out.Consequences, f.consequence()), append(sources, f.sources...)
		}
		slices.Sort(out.Consequences)
		out.Consequences, out.Sources = slices.Compact(out.Consequences), sortSources(sources)
		c.Occurrences, c.Sources = append(c.Occurrences, out), append(c.Sources, out.Sources...)
		for _, proxy := range o.proxies {
			proxies[proxy] = true
		}
	}
	c.Proxies, c.Sources = slices.Sorted(maps.Keys(proxies)), sortSources(c.Sources)
	return c
}

func sortSources(sources []Source) []Source {
	sources = lists.Unique(sources)
	slices.SortFunc(sources, func(a, b Source) int {
		return cmp.Or(strings.Compare(a.Kind, b.Kind), strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
	})
	return sources
}
