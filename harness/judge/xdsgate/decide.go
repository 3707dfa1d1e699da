package xdsgate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/suggest"
)

// Side is what one run recorded: one istiod with one set of manifests.
type Side struct {
	// Config holds the resources of each proxy class, for proxies of istiod's own version.
	Config xdsdiff.Config
	// OldProxyConfig is the same for proxies of the old version. It is read only on the new side, and
	// is nil if no such proxies connected.
	OldProxyConfig xdsdiff.Config
	// Proxies names the proxy classes that the manifests define. One that has no configuration makes
	// the result inconclusive.
	Proxies []string
	// Objects are the user's objects, each with its spec.
	Objects []xdsdiff.Object
	// MeshConfig is the user's mesh config, without Istio's defaults.
	MeshConfig map[string]any
	Rejections []recording.XDSRejection
	// Pushes lists the irrelevant changes that the run made.
	Pushes    []Push
	NotLoaded []Omission
}

// Push is istiod's reaction to a change that should not affect any proxy.
type Push struct {
	// Change is a noun phrase, such as "a new namespace".
	Change string
	// Proxies names the proxy classes that received a push.
	Proxies []string
}

// Omission is an object or a file that was not loaded.
type Omission struct{ Object, Location, Reason string }

// Options configure a comparison.
type Options struct {
	// SameIstiod is true if the sides differ in the user's manifests and not in istiod's version.
	SameIstiod bool
	// OldVersion and NewVersion are istiod's versions. If they are two releases, such as 1.30.2, only
	// the known changes between them explain findings.
	OldVersion, NewVersion string
	// FailOn is Breaking or Behavior. The default is Behavior for an upgrade. With SameIstiod it is
	// Breaking, because a pull request is meant to change behavior.
	FailOn Class
	// Accept holds the user's acceptances by their source, such as a file name or "--accept". Each
	// value has the syntax of the reckon.dev/accept annotation: "ID, ID: REASON", separated by
	// semicolons or newlines.
	Accept map[string]string
}

// comparison holds the state of one call of Decide.
type comparison struct {
	*inspector
	before, after               *Side
	patchesBefore, patchesAfter []*patch
	result                      *Result
}

// Decide compares two sides. A nil side has no usable recording, which makes the result inconclusive.
func Decide(before, after *Side, opts Options) (*Result, error) {
	r := &Result{FailOn: cmp.Or(opts.FailOn, Behavior), Findings: []Finding{}}
	if opts.SameIstiod {
		r.FailOn = cmp.Or(opts.FailOn, Breaking)
	}
	if r.FailOn != Breaking && r.FailOn != Behavior {
		return nil, fmt.Errorf("cannot fail on %q: expected %s or %s", r.FailOn, Breaking, Behavior)
	}
	if before == nil {
		r.Missing = append(r.Missing, "the old side has no complete recording")
	}
	if after == nil {
		r.Missing = append(r.Missing, "the new side has no complete recording")
	}
	if len(r.Missing) == 0 {
		c := &comparison{before: before, after: after, result: r,
			patchesBefore: parsePatches(before.Objects), patchesAfter: parsePatches(after.Objects)}
		c.inspector = newInspector(slices.Concat(c.patchesBefore, c.patchesAfter))
		if err := c.run(opts); err != nil {
			return nil, err
		}
		r.accept(opts.Accept)
	}
	r.Outcome = r.outcome()
	return r, nil
}

func (c *comparison) run(opts Options) error {
	r := c.result
	c.checkProxies(opts.SameIstiod)
	findings, err := c.compareConfig(c.after.Config)
	if err != nil {
		return err
	}
	if c.after.OldProxyConfig != nil {
		oldProxies, err := c.compareConfig(c.after.OldProxyConfig)
		if err != nil {
			return err
		}
		findings = mergePhases(oldProxies, findings)
	}
	findings = append(findings, c.newRejections(findings)...)
	findings = slices.Concat(findings, c.pushRegressions(opts.SameIstiod), c.omissions())

	edits, mesh := userEdits(c.before, c.after), newMesh(c.after)
	for _, f := range findings {
		if f.Change != nil && f.Class == Breaking {
			f.ID = narrowID(f)
		}
		f.Cause = edits.causeOf(f)
		if f.Cause == "" {
			f.Known = mesh.explain(f, opts)
		}
		r.Findings = append(r.Findings, f)
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		return slices.Index(Classes(), a.Class) - slices.Index(Classes(), b.Class)
	})
	r.Existing = lists.Unique(r.Existing)
	r.UncomparedPatches = c.uncomparedPatches()
	return nil
}

// checkProxies counts the proxies that can be compared, and reports the others.
func (c *comparison) checkProxies(sameIstiod bool) {
	r := c.result
	report := func(list *[]string, proxies []string, problem string) {
		if len(proxies) > 0 {
			*list = append(*list, fmt.Sprintf("proxies %s: %s", problem, suggest.List(proxies, 5)))
		}
	}
	before, after := c.before.proxies(), c.after.proxies()
	report(&r.Missing, withoutConfig(before, c.before.Config), "without a configuration on the old side")
	report(&r.Missing, withoutConfig(after, c.after.Config), "without a configuration on the new side")
	if c.after.OldProxyConfig != nil {
		report(&r.Missing, withoutConfig(after, c.after.OldProxyConfig), "of the old version without a configuration from the new istiod")
	}
	// A commit may add or delete a workload. An upgrade must have the same ones on both sides.
	unpaired := &r.Missing
	if sameIstiod {
		unpaired = &r.Notes
	}
	report(unpaired, without(before, after), "that only the old side has, which were not compared")
	report(unpaired, without(after, before), "that only the new side has, which were not compared")
	r.Proxies = lists.Count(before, c.isCompared)
	if r.Proxies == 0 {
		r.Missing = append(r.Missing, "no proxy has a configuration on both sides")
	}
}

func (s *Side) proxies() []string { return union(s.Proxies, slices.Collect(maps.Keys(s.Config))) }

func (c *comparison) isCompared(proxy string) bool {
	return len(c.before.Config[proxy]) > 0 && len(c.after.Config[proxy]) > 0
}

func withoutConfig(proxies []string, config xdsdiff.Config) []string {
	return lists.Filter(proxies, func(proxy string) bool { return len(config[proxy]) == 0 })
}

// compareConfig compares the old side with one configuration of the new side.
func (c *comparison) compareConfig(config xdsdiff.Config) ([]Finding, error) {
	// A proxy that received nothing is missing evidence, and not the removal of all its resources.
	config = maps.Clone(config)
	maps.DeleteFunc(config, func(_ string, resources []*xdsdiff.Resource) bool { return len(resources) == 0 })
	changes, err := xdsdiff.Compare(c.before.Config, config, slices.Concat(c.before.Objects, c.after.Objects))
	if err != nil {
		return nil, err
	}
	findings := slices.Concat(c.lostPatches(config), c.newProblems(config), c.growth(config))
	for _, change := range changes {
		f := Finding{ID: known.NewID(string(change.Topic), change.Signature), Class: classify(change),
			Check: CheckConfig, Summary: change.Summary, Proxies: change.Proxies, Sources: change.Sources, Change: &change}
		if stale := c.staleReferences(&change); len(stale) > 0 {
			f.Class, f.Details = Breaking, stale
		}
		findings = append(findings, f)
	}
	return findings, nil
}

// mergePhases lists each finding once, from those for proxies of the old version and of the new one.
func mergePhases(oldProxies, newProxies []Finding) []Finding {
	out := slices.Clone(newProxies)
	for i := range out {
		out[i].Phase = NewProxies
	}
	for _, f := range oldProxies {
		i := slices.IndexFunc(out, func(other Finding) bool { return other.ID == f.ID })
		if i < 0 {
			f.Phase = OldProxies
			out = append(out, f)
			continue
		}
		merged := &out[i]
		merged.Phase, merged.Proxies = Always, union(merged.Proxies, f.Proxies)
		merged.Sources = lists.Unique(slices.Concat(merged.Sources, f.Sources))
		if f.Change == nil {
			continue
		}
		// The same change can reach further resources in one phase.
		listed := map[[2]string]bool{}
		for _, o := range merged.Change.Occurrences {
			listed[[2]string{o.Resource, o.Location}] = true
		}
		further := lists.Filter(f.Change.Occurrences, func(o xdsdiff.Occurrence) bool { return !listed[[2]string{o.Resource, o.Location}] })
		if len(further) > 0 {
			merged.Change.Occurrences = append(merged.Change.Occurrences, further...)
			merged.Summary += ", with " + plural.Count(len(further), "more occurrence") + " on proxies of the old version"
		}
	}
	return out
}

// narrowID returns an ID that also depends on where a change occurs, and on the new values.
func narrowID(f Finding) string {
	locations := lists.Map(f.Change.Occurrences, func(o xdsdiff.Occurrence) string {
		return o.Resource + " " + o.Location + " " + string(o.After)
	})
	return known.NewID(string(f.Change.Topic), union(locations, []string{f.ID})...)
}

// union returns the distinct elements of both lists, sorted.
func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// without returns the elements of a that are not in b, which must be sorted.
func without(a, b []string) []string {
	return lists.Filter(a, func(s string) bool { _, found := slices.BinarySearch(b, s); return !found })
}
