// Package fixer implements "reckon check --fix". It applies verified fixes in memory, checks the repository
// again until nothing changes, and writes all files or none.
package fixer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
)

// maxFixRounds ends a sequence of fixes that never repeats itself. docs/limits.md lists it.
const maxFixRounds = 100

// Plan applies the selected fixes in memory and checks again, until nothing changes. It writes
// nothing. The request must not compare states or versions. Errors carry an exit code.
//
// A round depends only on the files that it starts with, so a second call ends where the first did.
func Plan(ctx context.Context, q check.Request, selection Selection) (*Result, error) {
	ctx, cancel := context.WithCancel(ctx) // ends the child processes of a check that failed
	defer cancel()
	area, err := newFixArea(q)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	x := &planner{request: q, selection: selection, area: area}
	plan, err := exit.CallInterruptibly(ctx, func() (*Result, error) { return x.run(ctx) })
	if ctx.Err() != nil { // an interrupted check looks like a fix that breaks the files
		return nil, exit.ErrInterrupted
	}
	return plan, err
}

// planner holds the state of Plan.
type planner struct {
	request   check.Request
	selection Selection
	area      fixArea
	// now is the check with all fixes so far. whole is the check of the whole repository in that state.
	// It is nil if the request covers that, and before the first fix is tried.
	now, whole *checkedState
}

func (x *planner) run(ctx context.Context) (_ *Result, err error) {
	if x.now, err = checkEdited(ctx, x.request, nil); err != nil {
		return nil, err
	}
	defer func() {
		x.now.close()
		x.whole.close()
	}()
	type milestone struct {
		counts map[findingKind]int
		files  render.EditedFiles
		fixed  int
	}
	var history []milestone
	var fixed []findings.FixOutcome
	for range maxFixRounds {
		history = append(history, milestone{x.now.counts, x.now.files, len(fixed)})
		applied, refused, err := x.round(ctx)
		if err != nil {
			return nil, err
		}
		if len(applied) == 0 {
			plan := x.area.plan(x.now.files, fixed, refused)
			plan.Notes = x.selection.explainIdleRules(x.now, slices.Concat(fixed, refused))
			return plan, nil
		}
		fixed = append(fixed, applied...)
		// If the findings repeat, go back to their first state. Another run then returns to it too.
		if i := slices.IndexFunc(history, func(m milestone) bool { return maps.Equal(m.counts, x.now.counts) }); i >= 0 {
			for _, undone := range fixed[history[i].fixed:] {
				undone.Obstacle = "it and another fix undo each other"
				refused = append(refused, undone)
			}
			return x.area.plan(history[i].files, fixed[:history[i].fixed], refused), nil
		}
	}
	return nil, exit.UsageError(fmt.Errorf("the fixes still cause new problems after %d rounds, so no file was "+
		"changed; "+
		"select fewer with --rule or --workload", maxFixRounds))
}

// fixRound applies at most one fix to each workload, because it may remove the other findings too.
type fixRound struct {
	*planner
	// start is the state that the patches refer to.
	start   *checkedState
	applied []*candidate
}

func (x *planner) round(ctx context.Context) (applied, refused []findings.FixOutcome, err error) {
	all, err := x.selection.candidates(x.now)
	if err != nil {
		return nil, nil, exit.UsageError(err)
	}
	r := &fixRound{planner: x, start: x.now}
	queues := lists.GroupBy(all, func(c *candidate) findings.WorkloadRef { return c.Workload })
	for len(queues) > 0 && ctx.Err() == nil {
		next := lists.Map(queues, func(queue []*candidate) *candidate { return queue[0] })
		x.request.Render.Progress.For("verifying fixes", len(next), func(i int) {
			c := next[i]
			x.selection.choose(r.start.Verifier(), c)
			c.Obstacle = cmp.Or(x.area.obstacle(c.Files), c.Obstacle)
		})
		ready := lists.Filter(next, func(c *candidate) bool { return c.Obstacle == "" })
		for _, sameRule := range lists.GroupBy(ready, func(c *candidate) findings.RuleID { return c.Rule }) {
			r.apply(ctx, sameRule)
		}
		var waiting [][]*candidate
		for _, queue := range queues {
			switch c := queue[0]; {
			case c.Obstacle == "":
			case slices.Contains(ready, c) && !c.isConfined && isRendered(c.finding.Object):
				c.harm, waiting = c.Obstacle, append(waiting, queue)
			default:
				refused = append(refused, c.FixOutcome)
				waiting = append(waiting, queue[1:])
			}
		}
		queues = lists.Filter(waiting, func(queue []*candidate) bool { return len(queue) > 0 })
	}
	if x.now != r.start {
		r.start.close()
	}
	return lists.Map(r.applied, func(c *candidate) findings.FixOutcome { return c.FixOutcome }), refused, ctx.Err()
}

// isRendered reports whether a workload comes from a chart or a kustomization.
func isRendered(o manifest.Object) bool {
	return o.RenderingID != "" && !o.IsPlainManifest
}

// apply checks fixes of one rule together, and sets the Obstacle of those that do harm. Each attempt renders the
// whole repository, so it bisects only if no fix has harmed its own workload. A fix that conflicts with
// an applied one waits for the next round.
func (r *fixRound) apply(ctx context.Context, fixes []*candidate) {
	batch := r.start.Source().NewBatch()
	byManifest := map[string][]*candidate{}
	var added []*candidate
	for i, c := range slices.Concat(r.applied, fixes) {
		source := r.start.Source().ManifestOf(c.finding.Object)
		if c.mayBeNeedlessAfter(byManifest[source]) {
			continue
		}
		fits := batch.Add(c.patch)
		if fits {
			byManifest[source] = append(byManifest[source], c)
		}
		if fits && i >= len(r.applied) {
			added = append(added, c)
		}
	}
	if len(added) == 0 || ctx.Err() != nil {
		return
	}
	err := r.advance(ctx, batch, added)
	harm, _ := errors.AsType[workloadHarm](err)
	for _, c := range added {
		c.Obstacle = harm.reasons[c.kind.workload]
	}
	switch rest := lists.Filter(fixes, func(c *candidate) bool { return c.Obstacle == "" }); {
	case err == nil:
		r.applied = append(r.applied, added...)
	case len(rest) < len(fixes):
		r.apply(ctx, rest)
	case len(fixes) == 1:
		fixes[0].Obstacle = err.Error()
	default:
		r.apply(ctx, fixes[:len(fixes)/2])
		r.apply(ctx, fixes[len(fixes)/2:])
	}
}

// mayBeNeedlessAfter reports whether fixes for the same manifest in other overlays or releases could
// remove c's finding too, or the other way round, because one of them changes a shared file.
func (c *candidate) mayBeNeedlessAfter(others []*candidate) bool {
	interacts := func(other *candidate) bool {
		return len(c.patch.SharedFiles)+len(other.patch.SharedFiles) > 0 &&
			other.finding.Object.RenderingID != c.finding.Object.RenderingID
	}
	return slices.ContainsFunc(others, interacts) &&
		!slices.ContainsFunc(others, func(other *candidate) bool { return other.patch.Diff == c.patch.Diff })
}

// advance makes the batch the current state, or returns why it must not be applied.
func (r *fixRound) advance(ctx context.Context, batch *render.Batch, added []*candidate) error {
	files, err := batch.Apply()
	if err != nil {
		return err
	}
	next, err := checkEdited(ctx, r.request, files)
	if err != nil {
		return fmt.Errorf("with it, the check fails: %w", err)
	}
	whole, err := r.admit(ctx, next, added)
	if err != nil {
		next.close()
		return err
	}
	if r.now != r.start {
		r.now.close()
	}
	r.whole.close()
	r.now, r.whole = next, whole
	return nil
}

// admit returns an error unless the fixes remove their findings and do no harm anywhere in the
// repository. It returns the new value of r.whole.
func (r *fixRound) admit(ctx context.Context, next *checkedState, added []*candidate) (_ *checkedState, err error) {
	if err := r.selection.regression(r.now, next, added); err != nil {
		return nil, err
	}
	futile := workloadHarm{errors.New("the problem remains with it"), map[findings.WorkloadRef]string{}}
	for _, c := range added {
		if next.counts[c.kind] >= r.start.counts[c.kind] {
			futile.reasons[c.kind.workload] = futile.Error()
		}
	}
	if len(futile.reasons) > 0 {
		return nil, futile
	}
	if r.area.isCovered && !slices.ContainsFunc(next.Manifests.Inputs, func(in manifest.Input) bool { return in.IsExcluded }) {
		return nil, nil
	}
	if r.whole == nil {
		if r.whole, err = r.checkWhole(ctx, r.now.files); err != nil {
			return nil, err
		}
	}
	whole, err := r.checkWhole(ctx, next.files)
	if err != nil || whole == nil || r.whole == nil {
		return whole, err
	}
	if err := r.selection.regression(r.whole, whole, added); err != nil {
		whole.close()
		return nil, err
	}
	return whole, nil
}

// checkWhole checks the repositories of the requested paths. It leaves out the requested values files and
// exclusions, which would hide other releases and overlays. It returns nil if there is no workload.
func (x *planner) checkWhole(ctx context.Context, files render.EditedFiles) (*checkedState, error) {
	q := x.request
	q.Paths, q.BaselineFile, q.Strict, q.IncludesExcluded = x.area.paths(), "", true, true
	q.Render.ValuesFiles, q.Render.ReleaseName = nil, ""
	s, err := checkEdited(ctx, q, files)
	if errors.As(err, new(manifest.NoWorkloadError)) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("the rest of the repository cannot be checked: %w", err)
	}
	return s, nil
}
