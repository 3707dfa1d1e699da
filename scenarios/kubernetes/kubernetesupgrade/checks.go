package kubernetesupgrade

import (
	"fmt"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/k8supgrade"
	"reckon.dev/reckon/harness/recording/series"
)

// Results for an object in addition to the model's effects: it differed from the prediction, or was
// not observed.
const (
	effectUnexpected = "otherwise"
	effectUnknown    = "not told"
)

// maxNamesListed limits how many objects a message names.
const maxNamesListed = 10

func formatNames(names []string) string {
	if len(names) > maxNamesListed {
		return strings.Join(names[:maxNamesListed], ", ") + fmt.Sprintf(" and %d more", len(names)-maxNamesListed)
	}
	return strings.Join(names, ", ")
}

// loadedCheck checks that every manifest was read and that the API server accepted every object.
type loadedCheck struct{ claimBuilder }

func (c loadedCheck) Predicted() string {
	if n := len(c.Inventory.Problems); n > 0 {
		return fmt.Sprintf("all but %d", n)
	}
	return "everything"
}

func (loadedCheck) Series() []string { return []string{seriesRejected} }

func (c loadedCheck) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: stepDeploy, To: stepDeploy})
	if !ok {
		return judge.Inconclusivef("the script did not reach the end of %q", stepDeploy), nil
	}
	rejected, err := set.Get(seriesRejected)
	if err != nil {
		return judge.Finding{}, err
	}
	var texts []string
	for _, p := range c.Inventory.Problems {
		texts = append(texts, p.String())
	}
	for _, p := range rejected.Changes(in) {
		texts = append(texts, p.Value.Text)
	}
	if len(texts) > 0 {
		return judge.Inconclusivef("%s", formatNames(texts)), nil
	}
	return judge.Finding{Status: judge.Held, Observed: "everything", Samples: len(c.Inventory.Objects)}, nil
}

// effectsCheck checks that a component upgrade had the predicted effect on each of some objects.
type effectsCheck struct {
	componentUpgrade
	members []InventoryObject
	// minWatchTime is how long every control plane component must have been alive after the
	// upgrade. A stalled component changes nothing, which would prove nothing.
	minWatchTime time.Duration
}

func (c effectsCheck) Predicted() string {
	n := map[string]int{}
	for _, m := range c.members {
		n[string(c.predictEffect(m).Effect)]++
	}
	return formatCounts(n)
}

func (c effectsCheck) Series() []string {
	out := []string{seriesPod, seriesSet, seriesRevision}
	for _, m := range c.members[:1] {
		out = append(out, seriesGeneration+" "+m.Kind)
	}
	return out
}

func (c effectsCheck) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: c.step(stepStart), To: c.step(stepWatch)})
	if !ok {
		return judge.Inconclusivef("the script did not reach the end of %q", c.step(stepWatch)), nil
	}
	if after, ok := set.Resolve(series.Window{From: c.step(stepWatch), To: c.step(stepWatch)}); ok {
		if why := judge.LivenessProblem(set, after, c.minWatchTime, ""); why != "" {
			return judge.Inconclusivef("%s", why), nil
		}
	}
	for _, g := range set.GapsOf(append(watchedResources(), resourceByKind[c.members[0].Kind]), in) {
		if !g.Lossless && g.To >= in.To { // an earlier gap is harmless: the relist shows what changed
			return judge.Inconclusivef("the %s was cut from %.3f s on", g.Source(), g.From.Seconds()), nil
		}
	}
	r, n := newReader(set), map[string]int{}
	detail := &judge.Table{Head: []string{"object", "predicted", "observed", "why", "what to do"}}
	f := judge.Finding{Status: judge.Held, Samples: len(c.members), Detail: detail}
	var broken, missing []string
	for _, m := range c.members {
		want, got := c.predictEffect(m), r.observe(m, in)
		found := string(got.effect())
		switch {
		case !got.known:
			found = effectUnknown
			missing = append(missing, fmt.Sprintf("%s (%s) is not there", m.Key(), m.Location))
		case got.effect() != want.Effect || got.podsGone != want.Pods:
			found = effectUnexpected
			broken = append(broken, fmt.Sprintf("%s (%s) was predicted to be %s: %s", m.Key(), m.Location, formatOutcome(want), got))
			f.Objects = append(f.Objects, got.refs...)
		}
		if n[found]++; found != string(k8supgrade.Untouched) {
			detail.Rows = append(detail.Rows, []string{m.String(), formatOutcome(want), got.String(), want.Why, want.Advice})
		}
	}
	f.Observed = formatCounts(n)
	detail.Title = fmt.Sprintf("%s: %s", c.step("under"), f.Observed)
	switch {
	case len(broken) > 0:
		f.Status, f.Why = judge.Broken, formatNames(broken)
	case len(missing) > 0:
		f.Status, f.Why = judge.Inconclusive, formatNames(missing)
	}
	return f, nil
}
