package xdsgate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// MaxGrowthPercent is how much a proxy's configuration may grow before that is a finding.
const MaxGrowthPercent = 20

// newProblems returns one finding for each validation rule that config newly violates.
func (c *comparison) newProblems(config xdsdiff.Config) []Finding {
	had := map[string][]string{}
	for _, p := range c.validate(c.before.Config) {
		had[p.String()] = p.Proxies
	}
	var added []Problem
	for _, p := range c.validate(config) {
		if proxies := had[p.String()]; proxies != nil {
			// A problem is new on a proxy that was free of it, but not on a proxy that is new itself.
			p.Proxies = lists.Filter(without(p.Proxies, proxies), c.isCompared)
		}
		if len(p.Proxies) == 0 {
			c.result.Existing = append(c.result.Existing, p.String())
		} else {
			added = append(added, p)
		}
	}
	return lists.Map(lists.GroupBy(added, func(p Problem) string { return p.Rule }), func(problems []Problem) Finding {
		f := Finding{Class: Breaking, Check: CheckValidation, Details: lists.Map(problems, Problem.String)}
		f.ID = known.NewID("invalid", f.Details...)
		f.Summary = "The configuration is newly invalid: " + text.FirstAndMore(f.Details)
		for _, p := range problems {
			f.Proxies = union(f.Proxies, p.Proxies)
		}
		return f
	})
}

// pushRegressions returns a finding for each irrelevant change that the new side pushes to more
// proxies, and notes the improvements.
func (c *comparison) pushRegressions(sameIstiod bool) []Finding {
	r := c.result
	var out []Finding
	for _, before := range c.before.Pushes {
		i := slices.IndexFunc(c.after.Pushes, func(p Push) bool { return p.Change == before.Change })
		if i < 0 {
			if !sameIstiod { // A commit may delete the last object of the kind that is changed.
				r.Missing = append(r.Missing, "the new side did not count the pushes after "+before.Change)
			}
			continue
		}
		was, now := lists.Filter(before.Proxies, c.isCompared), lists.Filter(c.after.Pushes[i].Proxies, c.isCompared)
		text := fmt.Sprintf("After %s, istiod now pushes to %d of %d proxies instead of %d", before.Change, len(now), r.Proxies, len(was))
		if len(now) > len(was) {
			out = append(out, Finding{ID: known.NewID("push", before.Change), Class: Behavior,
				Check: CheckPush, Summary: text,
				Proxies: without(union(now, nil), union(was, nil))})
		} else if len(now) < len(was) {
			r.Notes = append(r.Notes, text)
		}
	}
	return out
}

// growth returns a finding if the configuration of any proxy grew by more than MaxGrowthPercent.
func (c *comparison) growth(config xdsdiff.Config) []Finding {
	size := func(resources []*xdsdiff.Resource) (bytes float64) {
		for _, r := range resources {
			bytes += float64(len(r.Data))
		}
		return bytes
	}
	f, largest := Finding{Class: Behavior, Check: CheckSize}, 0.0
	for _, proxy := range slices.Sorted(maps.Keys(config)) {
		was, now := size(c.before.Config[proxy]), size(config[proxy])
		if percent := 100 * (now - was) / was; was > 0 && percent > MaxGrowthPercent {
			f.Proxies, largest = append(f.Proxies, proxy), max(largest, percent)
			f.Details = append(f.Details, fmt.Sprintf("%s: %.0f kB instead of %.0f kB", proxy, now/1000, was/1000))
		}
	}
	if len(f.Proxies) == 0 {
		return nil
	}
	f.ID = known.NewID("size")
	f.Summary = fmt.Sprintf("The configuration of %d of %d proxies grows by up to %.0f %% (the limit is %d %%)",
		len(f.Proxies), c.result.Proxies, largest, MaxGrowthPercent)
	return []Finding{f}
}

// omissions returns a finding for each object or file that either side did not load.
func (c *comparison) omissions() []Finding {
	all := slices.Concat(c.after.NotLoaded, c.before.NotLoaded)
	name := func(o Omission) string { return cmp.Or(o.Object, o.Location, o.Reason) }
	return lists.Map(lists.GroupBy(all, name), func(group []Omission) Finding {
		o := group[0]
		f := Finding{ID: known.NewID("not-loaded", name(o)), Class: NotLoaded, Check: CheckLoading,
			Summary: cmp.Or(o.Object, o.Location, "An input") + " was not loaded: " + o.Reason}
		if o.Object != "" && o.Location != "" {
			f.Details = []string{o.Location}
		}
		return f
	})
}
