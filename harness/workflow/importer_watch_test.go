package workflow_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/harness/workflow/importer"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// In this recording, traffic goes to a version whose pods are gone before its status shows it.
const routedToNoPod = "../../scenarios/argorollouts/runner/testdata/real-v1.9.2-routed-before-the-status"

func TestPodsAreUsedIfComplete(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// drop reports whether to remove the nth of all pod records.
		drop func(n, all int, o *recording.Object) bool
		want judge.Status
		note string
	}{
		"all pods": {drop: func(int, int, *recording.Object) bool { return false }, want: judge.StatusBroken},
		"no pods":  {drop: func(int, int, *recording.Object) bool { return true }, want: judge.StatusHeld, note: "pods were not recorded"},
		"a late start": {drop: func(n, all int, _ *recording.Object) bool { return n < all-2 }, want: judge.StatusHeld,
			note: "available pods of ReplicaSet"},
		"no deletions": {want: judge.StatusHeld, note: "the deletion of pods", drop: func(_, _ int, o *recording.Object) bool {
			return o.Change == recording.Deleted || strings.Contains(string(o.Body), "deletionTimestamp")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rec := enginetest.Load(t, routedToNoPod)
			isPod := func(f recording.Record) bool { return f.Object != nil && f.Object.Resource == recording.ResourcePods }
			n, all := -1, len(rec.Records)-len(slices.DeleteFunc(slices.Clone(rec.Records), isPod))
			rec.Records = slices.DeleteFunc(rec.Records, func(f recording.Record) bool {
				if isPod(f) {
					n++
				}
				return isPod(f) && c.drop(n, all, f.Object)
			})
			v := imported(t, importer.Options{ArgoRolloutsVersion: "v1.9.2"},
				watched(rec, true, "Rollout", "ReplicaSet", "Pod", "Service", "VirtualService", "DestinationRule")...)
			notes := strings.Join(v.Notes, "\n")
			if statuses(v)["guard "+routing.GuardNoReadyPodTraffic] != c.want || !strings.Contains(notes, c.note) ||
				strings.Contains(notes, "based on the status") != (c.note != "") {
				t.Errorf("got %v with the notes %s", statuses(v), notes)
			}
			for _, g := range v.Guards {
				if g.Status == judge.StatusBroken && g.PredictedWorst != nil && *g.PredictedWorst <= g.Limit {
					t.Errorf("guard %s counts as predicted safe, although the prediction ends before pods were lost", g.ID)
				}
			}
		})
	}
}

func TestTruncatedWatchIsJudgedUpToTheCut(t *testing.T) {
	t.Parallel()
	kinds, opts := []string{"Rollout", "ReplicaSet", "Service", "VirtualService"}, importer.Options{ArgoRolloutsVersion: "v1.8.2"}
	whole := watched(enginetest.Load(t, rollback), true, kinds...)
	for i, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			ends := regexp.MustCompile(`\n\}`).FindAllStringIndex(whole[i], -1)
			judged := 0
			for n := len(ends) - 1; n > 0; n -= 1 + len(ends)/8 {
				for _, end := range []int{ends[n-1][1] + 20, ends[n][0] - 50} { // before and after its resourceVersion
					texts := slices.Clone(whole)
					texts[i] = texts[i][:end]
					want := files(texts...)[i].Name + " ends within an object"
					_, recorded, err := importer.Import(files(texts...), opts, "")
					if err != nil {
						if !errors.Is(err, infer.ErrNoMoves) && !strings.Contains(err.Error(), "the files have no") ||
							!strings.Contains(err.Error(), want) {
							t.Errorf("cut in object %d: %v", n, err)
						}
						continue
					}
					judged++
					dir := engine.RunDir(t.TempDir())
					must(0, os.WriteFile(dir.FilePath(engine.RecordingFile), recorded, 0o644))
					if v := must(engine.Judge(dir, engine.PredictFromHeader)).Verdict; v.Outcome == judge.Fail ||
						!strings.Contains(fmt.Sprint(v.Notes), want) {
						t.Errorf("cut in object %d: %s, %v", n, v.Outcome, v.Reasons)
					}
				}
			}
			if judged == 0 {
				t.Error("no truncated watch was judged")
			}
		})
	}
}
