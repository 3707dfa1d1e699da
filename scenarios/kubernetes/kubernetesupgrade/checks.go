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
	otherwise = "otherwise"
	untold    = "not told"
)

// maxNamesListed limits how many objects a message names.
const mostNamed = 10

func named(names []string) string {
	if len(names) > mostNamed {
		return strings.Join(names[:mostNamed], ", ") + fmt.Sprintf(" and %d more", len(names)-mostNamed)
	}
	return strings.Join(names, ", ")
}

// loadedCheck checks that every manifest was read and that the API server accepted every object.
type loaded struct{ key }

func (c loaded) Predicted() string {
	if n := len(c.Inventory.Problems); n > 0 {
		return fmt.Sprintf("all but %d", n)
	}
	return "everything"
}

func (loaded) Series() []string { return []string{seriesRejected} }

func (c loaded) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: stepDeploy, To: stepDeploy})
	if !ok {
		return judge.Untold("the script did not reach the end of %q", stepDeploy), nil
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
		return judge.Untold("%s", named(texts)), nil
	}
	return judge.Finding{Status: judge.Held, Observed: "everything", Samples: len(c.Inventory.Members)}, nil
}

// effectsCheck checks that a component upgrade had the predicted effect on each of some objects.
type fates struct {
	change
	of []Member
	// minWatchTime is how long every control plane component must have been alive after the
	// upgrade. A stalled component changes nothing, which would prove nothing.
	watched time.Duration
}

func (c fates) Predicted() string {
	n := map[string]int{}
	for _, m := range c.of {
		n[string(c.over(m).Effect)]++
	}
	return counted(n)
}

func (c fates) Series() []string {
	out := []string{seriesPod, seriesSet, seriesRevision}
	for _, m := range c.of[:1] {
		out = append(out, seriesGeneration+" "+m.Kind)
	}
	return out
}

func (c fates) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: c.step(stepStart), To: c.step(stepWatch)})
	if !ok {
		return judge.Untold("the script did not reach the end of %q", c.step(stepWatch)), nil
	}
	if after, ok := set.Resolve(series.Window{From: c.step(stepWatch), To: c.step(stepWatch)}); ok {
		if why := judge.Lifeless(set, after, c.watched, ""); why != "" {
			return judge.Untold("%s", why), nil
		}
	}
	for _, g := range set.GapsOf(append(watched(), looked[c.of[0].Kind]), in) {
		if !g.Lossless && g.To >= in.To { // an earlier gap is harmless: the relist shows what changed
			return judge.Untold("the %s was cut from %.3f s on", g.Source(), g.From.Seconds()), nil
		}
	}
	r, n := newReader(set), map[string]int{}
	detail := &judge.Table{Head: []string{"object", "predicted", "observed", "why", "what to do"}}
	f := judge.Finding{Status: judge.Held, Samples: len(c.of), Detail: detail}
	var broken, missing []string
	for _, m := range c.of {
		want, got := c.over(m), r.observe(m, in)
		found := string(got.effect())
		switch {
		case !got.known:
			found = untold
			missing = append(missing, fmt.Sprintf("%s (%s) is not there", m.Key(), m.Place))
		case got.effect() != want.Effect || got.podsGone != want.Pods:
			found = otherwise
			broken = append(broken, fmt.Sprintf("%s (%s) was predicted to be %s: %s", m.Key(), m.Place, told(want), got))
			f.Objects = append(f.Objects, got.refs...)
		}
		if n[found]++; found != string(k8supgrade.Untouched) {
			detail.Rows = append(detail.Rows, []string{m.String(), told(want), got.String(), want.Why, want.Advice})
		}
	}
	f.Observed = counted(n)
	detail.Title = fmt.Sprintf("%s: %s", c.step("under"), f.Observed)
	switch {
	case len(broken) > 0:
		f.Status, f.Why = judge.Broken, named(broken)
	case len(missing) > 0:
		f.Status, f.Why = judge.Inconclusive, named(missing)
	}
	return f, nil
}
