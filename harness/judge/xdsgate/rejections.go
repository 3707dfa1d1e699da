package xdsgate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

func sourceOf(r recording.XDSRejection) xdsdiff.Source {
	return xdsdiff.Source{Kind: r.Kind, Namespace: r.Namespace, Name: r.Name}
}

// RejectedObject returns the kind and name of the rejected object, as in "VirtualService shop/cart", or
// "" if it is unknown.
func RejectedObject(r recording.XDSRejection) string { return strings.TrimSpace(sourceOf(r).String()) }

// DescribeRejection returns the rejected object, if it is known, and the reason.
func DescribeRejection(r recording.XDSRejection) string {
	return strings.TrimPrefix(RejectedObject(r)+": "+cmp.Or(r.Message, r.Reason), ": ")
}

// rejectionKey identifies a rejection across releases, which may word it differently.
func rejectionKey(r recording.XDSRejection) string {
	if isUnappliedFilter(r) {
		return fmt.Sprintln(r.Source, sourceOf(r), r.Message) // the message names the kind of patch
	}
	return fmt.Sprintln(r.Source, r.Reason, cmp.Or(RejectedObject(r), r.Message))
}

// newRejections returns one finding for each resource that only the new side rejects or ignores.
// It omits the EnvoyFilters of which a patch is already reported as no longer applying.
func (c *comparison) newRejections(reported []Finding) []Finding {
	had := map[string]bool{}
	for _, r := range c.before.Rejections {
		had[rejectionKey(r)] = true
	}
	var added []recording.XDSRejection
	for _, r := range c.after.Rejections {
		isReported := func(f Finding) bool {
			return isUnappliedFilter(r) && f.Check == CheckEnvoyFilter && f.Sources[0].ID() == sourceOf(r)
		}
		if had[rejectionKey(r)] {
			c.result.Existing = append(c.result.Existing, DescribeRejection(r))
		} else if !slices.ContainsFunc(reported, isReported) {
			added = append(added, r)
		}
	}
	slices.SortStableFunc(added, func(a, b recording.XDSRejection) int { return cmp.Compare(rejectionKey(a), rejectionKey(b)) })
	groups := lists.GroupBy(added, func(r recording.XDSRejection) string {
		if r.Kind == "" {
			return string(r.Source) + r.Reason
		}
		return sourceOf(r).String()
	})
	return lists.Map(groups, func(group []recording.XDSRejection) Finding {
		first := group[0]
		f := Finding{ID: known.NewID("rejected", lists.Map(group, rejectionKey)...),
			Class: Breaking, Check: CheckRejection,
			Details: lists.Unique(lists.Map(group, DescribeRejection))}
		f.Summary = "Newly rejected or ignored: " + text.FirstAndMore(f.Details)
		if first.Kind != "" {
			f.Sources = []xdsdiff.Source{c.after.locate(sourceOf(first))}
		}
		switch {
		case lists.Count(group, isUnappliedFilter) == len(group):
			f.Check, f.Summary = CheckEnvoyFilter, text.FirstAndMore(f.Details)
		case first.Source == recording.RejectedInLog:
			// A release may only have added or reworded the line. A loss of configuration is a finding of its own.
			f.Class, f.Summary = Behavior, "istiod logs a new warning: "+text.FirstAndMore(f.Details)
		}
		return f
	})
}

func isUnappliedFilter(r recording.XDSRejection) bool {
	return r.Source == recording.RejectedInMetric && r.Kind == "EnvoyFilter"
}

// locate adds the file and line of the user's object to id.
func (s *Side) locate(id xdsdiff.Source) xdsdiff.Source {
	if i := slices.IndexFunc(s.Objects, func(o xdsdiff.Object) bool { return o.ID() == id }); i >= 0 {
		return s.Objects[i].Source
	}
	return id
}
