package xdsgate

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
)

// edits maps each object that differs between the sides to "added", "edited" or "deleted".
type edits map[xdsdiff.Source]string

func userEdits(before, after *Side) edits {
	out, specs := edits{}, map[xdsdiff.Source][]byte{}
	for _, o := range before.objects() {
		out[o.ID()], specs[o.ID()] = "deleted", o.Spec
	}
	for _, o := range after.objects() {
		switch id := o.ID(); {
		case out[id] == "":
			out[id] = "added"
		case bytes.Equal(specs[id], o.Spec):
			delete(out, id)
		default:
			out[id] = "edited"
		}
	}
	return out
}

// objects returns the user's objects, and one for the workload of each proxy.
func (s *Side) objects() []xdsdiff.Object {
	return slices.Concat(s.Objects, lists.Map(s.proxies(), func(proxy string) xdsdiff.Object {
		namespace, name, _ := strings.Cut(proxy, "/")
		return xdsdiff.Object{Source: xdsdiff.Source{Kind: "workload", Namespace: namespace, Name: name}}
	}))
}

// endpointWorkload captures the name and the namespace in an endpoint's metadata.
var endpointWorkload = regexp.MustCompile(`"workload":"([^;"]*);([^;"]*);`)

// describe returns a sentence for each of the sources that the user changed.
func (e edits) describe(sources []xdsdiff.Source) (out []string) {
	for _, s := range sources {
		if edit := e[s.ID()]; edit != "" {
			out = append(out, s.String()+" was "+edit)
		}
	}
	return out
}

// causeOf describes the user's edits of the objects that a finding is traced to, or returns "".
func (e edits) causeOf(f Finding) string {
	if f.Change == nil {
		return suggest.List(e.describe(f.Sources), 3)
	}
	var all []string
	explained := 0
	for _, o := range f.Change.Occurrences {
		causes := e.describe(o.Sources)
		if m := endpointWorkload.FindSubmatch(slices.Concat(o.Before, o.After)); m != nil && causes == nil {
			causes = e.describe([]xdsdiff.Source{{Kind: "workload", Namespace: string(m[2]), Name: string(m[1])}})
		}
		if causes == nil {
			causes = lists.Map(e.describe(e.policiesNear(f.Change, o)), func(cause string) string { return cause + " (likely)" })
		}
		if causes != nil {
			all, explained = append(all, causes...), explained+1
		}
	}
	if explained == 0 {
		return ""
	}
	return suggest.List(lists.Unique(all), 3) + partOf(f.Change, explained)
}

// policiesNear returns the changed objects that can cause o and that istiod does not name in the
// configuration: policies and Sidecars in the namespace of a proxy, or in the usual root namespace.
func (e edits) policiesNear(c *xdsdiff.Change, o xdsdiff.Occurrence) (out []xdsdiff.Source) {
	var kinds []string
	switch {
	case c.Topic == xdsdiff.TopicAuthorization:
		kinds = []string{"AuthorizationPolicy", "RequestAuthentication"}
	case o.Resource == "virtualInbound":
		kinds = []string{"PeerAuthentication", "Sidecar"}
	case c.Topic == xdsdiff.TopicPresence:
		kinds = []string{"Sidecar"}
	}
	for s := range e {
		isNear := func(proxy string) bool { return s.Namespace == namespaceOf(proxy) || s.Namespace == "istio-system" }
		if slices.Contains(kinds, s.Kind) && slices.ContainsFunc(o.Proxies, isNear) {
			out = append(out, s)
		}
	}
	slices.SortFunc(out, func(a, b xdsdiff.Source) int { return strings.Compare(a.String(), b.String()) })
	return out
}

// partOf returns a suffix for an explanation that covers only n of a change's occurrences.
func partOf(c *xdsdiff.Change, n int) string {
	if n == len(c.Occurrences) {
		return ""
	}
	return fmt.Sprintf(" (explains %d of %d occurrences)", n, len(c.Occurrences))
}
