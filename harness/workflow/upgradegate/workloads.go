package upgradegate

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/usercases"
)

// userRollouts returns the reference to the user's Rollouts that get generated scripts, and its flag.
func (f *Gate) userRollouts() (reference, flag string) {
	switch {
	case f.Cases == nil || f.Component != scenario.ArgoRollouts:
		return "", ""
	case f.ManifestsPath != "":
		return f.manifestsReference(), f.manifestsFlag()
	}
	return f.RolloutPath, "--rollout"
}

// userEntries returns a case for each distinct Rollout of the user's, numbered from first. It lists the Rollouts
// in f.Cases.
func (f *Gate) userEntries(first int) (out []drillEntry, err error) {
	reference, flag := f.userRollouts()
	if reference == "" {
		return nil, nil
	}
	found, err := usercases.Load(reference, f.Cases.Seed, rolloutvalidation.Validator)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", flag, cmp.Or(f.ManifestsPath, reference), err)
	}
	for i, params := range found.Cases {
		out = append(out, entryOf(first+i, params))
	}
	f.Cases.Unread = found.Unread
	f.Cases.Workloads = lists.Map(found.Rollouts, func(ro usercases.Rollout) changes.Workload {
		w := changes.Workload{Name: ro.Name, Fields: ro.Fields}
		if ro.Err != nil {
			w.NotRun = ro.Err.Error()
			return w
		}
		running := casegen.FieldsOf(found.Cases[ro.Case])
		w.Case = first + ro.Case
		w.Replaced = lists.Filter(ro.Fields, func(field string) bool { return !slices.Contains(running, field) })
		return w
	})
	return out, nil
}

// isUserCase reports whether a case runs one of the user's Rollouts.
func (f *Gate) isUserCase(number int) bool {
	isIts := func(w changes.Workload) bool { return w.Case == number }
	return f.Cases != nil && slices.ContainsFunc(f.Cases.Workloads, isIts)
}
