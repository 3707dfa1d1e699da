package check

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/podspec"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/workflow/check/fielddiff"
	"reckon.dev/reckon/harness/workflow/check/rules"
)

// describeChange records in after what the step between two revisions does. before and after are their reports.
func describeChange(old, now *revision, before, after *findings.Report) {
	if old.isUnreadable { // a note says so, and everything counts as new
		return
	}
	hidden := before.ChangedSources(after)
	old.FindBrokenFiles(hidden)
	after.Diff.IsComplete = len(hidden)+len(after.ChangedSources(before)) == 0
	after.Diff.Changes, after.Diff.DetailsByFile = changedObjects(old, now), map[string][]string{}
	for _, f := range changedFiles(old, now) {
		after.Diff.Files = append(after.Diff.Files, f.name)
		if !f.isRead && (after.Settings == nil || f.name != after.Settings.File) {
			after.Diff.UnreadFiles = append(after.Diff.UnreadFiles, f.name)
		} else if !after.Diff.IsComplete && len(after.Diff.Changes) == 0 {
			if details := fielddiff.DescribeFile(f.name, f.was, f.is); len(details) > 0 {
				after.Diff.DetailsByFile[f.name] = details
			}
		}
	}
	after.SetScope(before)
}

// An objectPair is an object in two revisions. One of the two is the zero value if the other is new or gone.
type objectPair struct {
	was, now manifest.Object
	// hasNamesakes is set if a revision has the object in several places.
	hasNamesakes bool
}

// changedObjects returns the changes of all objects: removals first, and within an action workloads first.
func changedObjects(old, now *revision) []findings.Change {
	type entry struct {
		findings.Change
		isWorkload bool
	}
	var all []entry
	users := usersByObject(now.Objects)
	for _, p := range differingObjects(old.allObjects(), now.allObjects()) {
		c, o := findings.Change{Action: findings.ActionChanged, HasNamesakes: p.hasNamesakes}, p.now
		switch {
		case p.now.Unstructured == nil && now.Hides(p.was), p.was.Unstructured == nil && old.Hides(p.now):
			continue
		case p.now.Unstructured == nil:
			c.Action, o = findings.ActionRemoved, p.was
		case p.was.Unstructured == nil:
			c.Action = findings.ActionAdded
		default:
			c.Details = fielddiff.Describe(p.was, p.now)
			c.ReplacesPods = manifest.OwnsPods(o) &&
				replacesPods(old.Objects.Graph().PodsOf(p.was), now.Objects.Graph().PodsOf(p.now))
		}
		if c.Action == findings.ActionChanged && len(c.Details) == 0 { // only the hash in a name differs
			continue
		}
		c.Objects = []findings.WorkloadRef{rules.RefOf(o)}
		if c.Action != findings.ActionRemoved && !manifest.OwnsPods(o) {
			c.UsedBy = users(o)
		}
		all = append(all, entry{c, manifest.OwnsPods(o)})
	}
	actions := []findings.Action{findings.ActionRemoved, findings.ActionChanged, findings.ActionAdded}
	rank := func(e entry) int {
		if e.isWorkload {
			return 2 * slices.Index(actions, e.Action)
		}
		return 2*slices.Index(actions, e.Action) + 1
	}
	slices.SortStableFunc(all, func(a, b entry) int { return cmp.Compare(rank(a), rank(b)) })
	groups := lists.GroupBy(all, func(e entry) string { return fmt.Sprint(e.Action, e.ReplacesPods, e.Details) })
	return lists.Map(groups, func(same []entry) findings.Change {
		out := same[0].Change
		for _, e := range same[1:] {
			out.Objects, out.UsedBy = append(out.Objects, e.Objects...), append(out.UsedBy, e.UsedBy...)
			out.HasNamesakes = out.HasNamesakes || e.HasNamesakes
		}
		out.UsedBy = lists.Unique(out.UsedBy)
		return out
	})
}

// replacesPods reports whether a controller replaces running pods when it gets a new version of their owner.
func replacesPods(was, now *manifest.Pods) bool {
	isHeld := now.OwnerSpec["paused"] == true || tree.StringAt(now.OwnerSpec, "updateStrategy", "type") == "OnDelete"
	hasUpdates := !now.RunToCompletion() &&
		!slices.Contains([]string{"Pod", "ReplicaSet", "ReplicationController"}, now.Owner.GetKind())
	return hasUpdates && !isHeld && !was.HaveSameTemplate(now)
}

// allObjects returns the objects of every kind, including Argo CD's.
func (v *revision) allObjects() []manifest.Object {
	out := append(v.Objects.Objects(), lists.Filter(v.Objects.Unindexed, manifest.OwnsPods)...)
	if v.Source != nil {
		keyOf := func(o manifest.Object) string { return manifest.DigestOf(o.Location(), o.Object) }
		for _, copies := range lists.GroupBy(v.Source.Applications, keyOf) {
			out = append(out, copies[0])
		}
	}
	return slices.DeleteFunc(out, func(o manifest.Object) bool { return podspec.IsEncrypted(o.GetKind()) })
}

// differingObjects pairs the objects of two revisions by name, and returns the pairs that differ.
func differingObjects(old, now []manifest.Object) (out []objectPair) {
	nameOf := func(o manifest.Object) manifest.Reference {
		name := rules.ReferenceTo(o)
		if name.Kind == "ConfigMap" || name.Kind == "Secret" {
			name.Name = manifest.WithoutHash(name.Name)
		}
		return name
	}
	previous, current := lists.IndexBy(old, nameOf), lists.IndexBy(now, nameOf)
	for _, name := range lists.Unique(lists.Map(slices.Concat(now, old), nameOf)) {
		out = append(out, pairNamesakes(previous[name], current[name])...)
	}
	return slices.DeleteFunc(out, func(p objectPair) bool {
		return p.was.Unstructured != nil && p.now.Unstructured != nil && p.was.HasSameContent(p.now)
	})
}

// pairNamesakes pairs objects from the same place, and then those that were only moved. An object of one environment
// never stands in for a different one of another. It overwrites its arguments.
func pairNamesakes(old, now []manifest.Object) (out []objectPair) {
	hasNamesakes := len(old) > 1 || len(now) > 1
	for _, isSame := range []func(was, is manifest.Object) bool{
		func(was, is manifest.Object) bool { return was.DeployedAs == is.DeployedAs && was.File == is.File },
		func(was, is manifest.Object) bool { return was.DeployedAs == is.DeployedAs && is.DeployedAs != "" },
		func(was, is manifest.Object) bool { return !hasNamesakes || was.HasSameContent(is) },
	} {
		now = slices.DeleteFunc(now, func(is manifest.Object) bool {
			i := slices.IndexFunc(old, func(was manifest.Object) bool { return isSame(was, is) })
			if i >= 0 {
				out = append(out, objectPair{old[i], is, hasNamesakes})
				old = slices.Delete(old, i, i+1)
			}
			return i >= 0
		})
	}
	for _, is := range now {
		out = append(out, objectPair{now: is, hasNamesakes: hasNamesakes})
	}
	for _, was := range old {
		out = append(out, objectPair{was: was, hasNamesakes: hasNamesakes})
	}
	return out
}

// usersByObject returns a function that lists the workloads which an object configures, selects, scales or routes to.
func usersByObject(set *manifest.Set) func(manifest.Object) []findings.WorkloadRef {
	graph := set.Graph()
	byNeed := sync.OnceValue(func() map[rules.ObjectID][]manifest.Object {
		out := map[rules.ObjectID][]manifest.Object{}
		for _, w := range lists.Filter(set.Objects(), manifest.OwnsPods) {
			for _, e := range graph.EdgesFrom(w) {
				if end := graph.Follow(e); end.Unstructured != nil {
					out[rules.IDOf(end.Object)] = append(out[rules.IDOf(end.Object)], w)
				}
			}
			if by := set.AutoscalerFor(w); by != nil {
				out[rules.IDOf(by.Object)] = append(out[rules.IDOf(by.Object)], w)
			}
		}
		return out
	})
	selectedBy := func(o manifest.Object) []manifest.Object {
		if o.Unstructured == nil || o.GetKind() != "Service" && o.GetKind() != "PodDisruptionBudget" {
			return nil
		}
		return lists.Map(graph.Running(o), func(p manifest.SelectedPods) manifest.Object { return p.Owner })
	}
	return func(o manifest.Object) []findings.WorkloadRef {
		users := slices.Concat(byNeed()[rules.IDOf(o)], selectedBy(o))
		for _, e := range graph.EdgesFrom(o) {
			users = append(users, selectedBy(graph.Follow(e).Object)...)
		}
		return lists.Unique(lists.Map(users, rules.RefOf))
	}
}
