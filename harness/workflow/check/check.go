// Package check asks of every Rollout of a fleet what situations do to it, and finds what
// would mend it. It has no rules of its own: the scenarios' predictions answer, so that a
// check and a drill cannot disagree.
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

// Options are what is asked.
type Options struct {
	// Version is that of Argo Rollouts.
	Version string
	// Deep is for how long scripts are searched, beside the situations.
	Deep time.Duration
	// Origin finds the text that decides a field of an object, such as "spec.replicas".
	Origin func(o manifest.Object, field string) render.Origin
}

// member is a Rollout of the fleet.
type member struct {
	manifest.Object
	*specimen
	// least and most are the replicas that it may have.
	least, most int
	// flaw is why nothing can be asked of it, "" if something can.
	flaw string
}

// Run checks a fleet.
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

// memberOf reads a Rollout.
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

// kin are Rollouts with one specimen, or without any.
type kin struct {
	*specimen
	members []member
	sizes   []int
	studies []study
}

// flaw is why the model does not know them, "" if it does.
func (k *kin) flaw() string {
	if k.specimen == nil {
		return ""
	}
	if _, err := k.read(); err != nil {
		return err.Error()
	}
	return ""
}

// unanswered is why no situation could be asked of a size, "" if one could: no finding is no
// good news then.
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

// group puts equal Rollouts together.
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

// each calls a function for all of n indices, on all processors.
func each(n int, do func(i int)) {
	var all errgroup.Group
	all.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		all.Go(func() error { do(i); return nil })
	}
	_ = all.Wait() // none returns an error
}
