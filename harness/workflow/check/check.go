// Package check implements "reckon check". It predicts how each workload in a set of manifests
// behaves in events such as a rollback or a node drain, and searches for the smallest fix of each
// violation. Rules are evaluated by the scenarios' own predictions, so a check and a drill cannot
// disagree.
package check

import (
	"cmp"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
)

// Options configures a check.
type Options struct {
	// Version is the Argo Rollouts version.
	Version string
	// SearchTime is how long to search for harmful scripts, in addition to the fixed rules.
	Deep time.Duration
	// Origin returns the source line that sets a field of an object, such as "spec.replicas".
	Origin func(o manifest.Object, field string) render.Origin
}

// rolloutEntry is one Rollout to check.
type member struct {
	manifest.Object
	*specimen
	// minReplicas and maxReplicas are its HPA's bounds, or both equal spec.replicas.
	least, most int
	// problem explains why the Rollout cannot be checked. It is empty otherwise.
	flaw string
}

// Run checks all workloads in the manifests.
func Run(f *manifest.Fleet, o Options) *findings.Report {
	all := slices.Concat(f.Rollouts, f.Twins)
	members := make([]member, len(all))
	each(len(all), func(i int) { members[i] = memberOf(f, all[i]) })
	kins := group(members)
	a := &asker{version: o.Version}
	each(len(kins)*len(Situations), func(i int) {
		k, at := kins[i/len(Situations)], i%len(Situations)
		k.studies[at] = a.study(&Situations[at], k.specimen, k.sizes)
	})
	return report(f, o, a, kins)
}

// readRollout normalizes a Rollout and determines its replica range.
func memberOf(f *manifest.Fleet, ro manifest.Object) member {
	out := member{Object: ro, flaw: ro.Flaw}
	if ro.Flaw != "" {
		return out
	}
	of, replicas, err := specimenOf(ro)
	if err != nil {
		out.flaw = err.Error()
		return out
	}
	out.specimen, out.least, out.most = of, replicas, replicas
	if by := f.Scaler(ro); by != nil && by.Most > 0 {
		out.least, out.most = max(by.Least, 1), by.Most
	}
	return out
}

// specGroup holds the Rollouts that have the same normalized spec, or the same problem.
type kin struct {
	*specimen
	members []member
	sizes   []int
	studies []study
}

// validationProblem explains why the model rejects the group's spec, or returns "".
func (k *kin) flaw() string {
	if k.specimen == nil {
		return ""
	}
	if _, err := k.read(); err != nil {
		return err.Error()
	}
	return ""
}

// unsupportedReason explains why no rule could be evaluated for a replica count, or returns "" if
// one could. In the first case, the absence of findings does not mean that the Rollout is safe.
func (k *kin) unanswered(replicas int) string {
	var why error
	for _, s := range k.studies {
		if s.asked[replicas] > 0 {
			return ""
		}
		why = cmp.Or(why, s.refused[replicas])
	}
	if why == nil {
		return ""
	}
	return why.Error()
}

// group groups Rollouts by normalized spec.
func group(members []member) []*kin {
	var out []*kin
	of := map[string]*kin{}
	for _, m := range members {
		key := m.flaw
		if m.specimen != nil {
			key = m.specimen.key
		}
		k := of[key]
		if k == nil {
			k = &kin{specimen: m.specimen, studies: make([]study, len(Situations))}
			of[key], out = k, append(out, k)
		}
		k.members = append(k.members, m)
		for _, n := range []int{m.least, m.most} {
			if n > 0 {
				k.sizes = append(k.sizes, n)
			}
		}
	}
	for _, k := range out {
		slices.Sort(k.sizes)
		k.sizes = slices.Compact(k.sizes)
	}
	return out
}

// parallelFor calls do for each index below n, using all CPUs.
func each(n int, do func(i int)) {
	var all errgroup.Group
	all.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		all.Go(func() error { do(i); return nil })
	}
	_ = all.Wait() // no goroutine returns an error
}
