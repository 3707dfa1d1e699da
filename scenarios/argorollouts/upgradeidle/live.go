package upgradeidle

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// ParamsForLiveRollouts returns the parameters for Rollouts that exist on a user's cluster, where
// the user replaces the controller.
func ParamsForLiveRollouts(all []*unstructured.Unstructured, from, to string) (*Params, error) {
	p := defaultParams()
	p.FromVersion, p.ToVersion, p.OnLiveCluster = from, to, true
	updated, paused := map[string]bool{}, map[string]bool{}
	for _, o := range all { // read the status first, because manifest.NewSet drops it
		key, status := o.GetNamespace()+"/"+o.GetName(), tree.MapAt(o.Object, "status")
		revision, _ := strconv.Atoi(o.GetAnnotations()[runner.RevisionAnnotation]) // 0 means never deployed
		updated[key], paused[key] = revision > 1, status["currentPodHash"] != status["stableRS"]
	}
	f, err := manifest.NewSet(all, "")
	if err != nil {
		return nil, err
	}
	p.Inventory = &Inventory{Digest: f.Digest}
	for _, ro := range f.Rollouts {
		m := newInventoryEntry(ro)
		m.Location, m.ManifestReapplied = m.Key(), m.AnalysisStepOmitsDefaults
		if !isSpecPaused(ro) {
			m.CreatedByUpdate, m.PausedMidUpdate = updated[m.Key()], paused[m.Key()]
		}
		p.Inventory.Rollouts = append(p.Inventory.Rollouts, m)
	}
	return p, nil
}

// StepRecords returns script step markers for a recording of an upgrade that Reckon only watched. The
// arguments are the times when the controller was replaced, when the new one was ready, and when the
// recording ended, in nanoseconds since its start.
func (p *Params) StepRecords(replaced, ready, end int64) []recording.Record {
	l := p.upgradeSequence()[0]
	step := func(name string, from, to int64) []recording.Record {
		return runner.StepRecords(l.step(name), time.Duration(from), time.Duration(to))
	}
	return slices.Concat(step(stepStop, replaced, replaced), step(stepStart, replaced, ready), step(stepWatch, ready, end))
}

// restrictToLive keeps only the claims and guards that passive observation can evaluate.
func (k *predictor) restrictToLive(out judge.Prediction) judge.Prediction {
	l := k.upgrades[0]
	evaluated := []string{l.step("starts"), l.step("lives"), l.step("fleet under"), l.step("status writes under")}
	for _, m := range k.Inventory.Rollouts {
		evaluated = append(evaluated, m.Key(), "namespace "+m.Namespace)
	}
	var not []string
	out.Claims = slices.DeleteFunc(out.Claims, func(c judge.Claim) bool {
		if slices.Contains(evaluated, c.ID) {
			return false
		}
		not = append(not, c.Title)
		return true
	})
	out.Guards = slices.DeleteFunc(out.Guards, func(g judge.Guard) bool {
		if g.ID == guardDisruptedByUpgrade {
			return false
		}
		out.SkippedGuards = append(out.SkippedGuards,
			judge.SkippedGuard{ID: g.ID, Title: g.Title, Reason: "Reckon only watches this cluster and applies no manifests"})
		return true
	})
	out.Notes = append(out.Notes, "skipped checks: "+strings.Join(not, ", ")+
		" (Reckon only watches this cluster and does not apply or change anything)",
		"The prediction does not cover edited ReplicaSets, or older ReplicaSets with the same pod template. "+
			"A Rollout that has one may be redeployed.")
	return out
}
