package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/imported"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// Messages that Argo Rollouts v1.7 to v1.10 logs at level info.
var (
	starts    = regexp.MustCompile(`Argo Rollouts (?:controller )?starting.*?(v\d+\.\d+\.\d+)`)
	updated   = regexp.MustCompile(`^` + updateMessage + ` (\d+)`)
	completed = regexp.MustCompile(`^Rollout completed update to revision \d+ \(\w+\): (.*)`)
	scaled    = regexp.MustCompile(`^Scaled \w+ ReplicaSet \S+ \(revision (\d+)\) from (\d+) to (\d+)`)
	weighed   = regexp.MustCompile(`^(?:Previous|New) weights: &TrafficWeights\{Canary:WeightDestination\{Weight:(\d+)`)
)

const (
	updateMessage = "Rollout updated to revision"
	patched       = "Patched: "
	inWindow      = "Rollback within the window"
)

// readLog extracts one update of one Rollout from controller logs.
func readLog(files []File, opts Options) (parsedInput, error) {
	all, err := readLogEntries(files)
	if err != nil {
		return parsedInput{}, err
	}
	lines, revision, err := selectUpdate(files, all, opts)
	if err != nil {
		return parsedInput{}, err
	}
	t := logParser{RolloutUpdate: imported.RolloutUpdate{Name: lines[0].about(), Revision: revision, ManifestParams: opts.Rollout},
		counts: map[string]int{}}
	for _, l := range lines {
		t.classify(l)
	}
	t.conclude()
	for _, l := range lines {
		t.recordLine(l.Time.Sub(lines[0].Time), l)
	}
	version := ""
	for _, l := range all {
		if l.Rollout != "" || l.Time.After(lines[len(lines)-1].Time) {
			continue
		}
		if m := starts.FindStringSubmatch(l.text); m != nil && !l.Time.After(lines[0].Time) {
			version = m[1]
		} else if m != nil {
			t.InterferingEvent = "the controller restarted during the update"
		}
	}
	if version != "" && opts.ArgoRolloutsVersion != "" && version != opts.ArgoRolloutsVersion {
		return parsedInput{}, fmt.Errorf("--version is %s, but %s was written by %s; remove --version",
			opts.ArgoRolloutsVersion, names(files), version)
	}
	return parsedInput{
		scenario: imported.RolloutsLogScenario.AsScenario(), params: t.RolloutUpdate,
		about:  fmt.Sprintf("%s,revision=%d", lines[0].about(), revision),
		limits: "the order of events is exact, and times come from the log", version: cmp.Or(opts.ArgoRolloutsVersion, version),
		base: lines[0].Time, write: t.facts.write,
	}, nil
}

// selectUpdate returns the log entries of the Rollout revision that opts selects, by default the
// latest.
func selectUpdate(files []File, all []line, opts Options) (lines []line, revision int, err error) {
	var rollouts []string
	for _, l := range all {
		if updated.MatchString(l.Msg) && l.Rollout != "" {
			rollouts = append(rollouts, l.about())
		}
	}
	if len(rollouts) == 0 {
		return nil, 0, fmt.Errorf("%s: %w: none of the %d log entries contains %q; export the log at level info, "+
			"starting before the update. "+
			"If the controller has several replicas, only the leader logs updates: use kubectl logs --all-pods",
			names(files), infer.ErrNoMoves, len(all), updateMessage)
	}
	name, err := selectRollout(files, rollouts, opts.RolloutName)
	if err != nil {
		return nil, 0, err
	}
	updates := map[int][]line{}
	for _, l := range all {
		if l.about() != name {
			continue
		}
		if n := numbers(updated, l.Msg); n != nil && n[0] != revision {
			revision, updates[n[0]] = n[0], nil
		}
		if revision > 0 {
			updates[revision] = append(updates[revision], l)
		}
	}
	revision = cmp.Or(opts.Revision, revision)
	if updates[revision] == nil {
		return nil, 0, fmt.Errorf("%s: found no update of %s to revision %d; set --revision to one of %v", names(files),
			name, revision, slices.Sorted(maps.Keys(updates)))
	}
	return updates[revision], revision, nil
}

// numbers returns the capture groups of a match as integers, or nil if there is no match.
func numbers(re *regexp.Regexp, text string) []int {
	var out []int
	for i, group := range re.FindStringSubmatch(text) {
		if n, _ := strconv.Atoi(group); i > 0 {
			out = append(out, n)
		}
	}
	return out
}

// logParser extracts one Rollout update from its log entries. It makes two passes, because the load
// per pod depends on the replica count, which the log reveals only at the end.
type logParser struct {
	imported.RolloutUpdate
	facts recordList
	// fromNothing is true if the canary started with zero pods.
	fromNothing bool
	// counts holds the replica counts from the logged status patches.
	counts map[string]int
	// over is true once counts no longer reveals the number of canary pods.
	over bool
}

// classify notes what a log entry reveals about the update: its replica count, a rollback, the
// promotion, or an interruption such as an abort.
func (t *logParser) classify(l line) {
	if t.PromotionReason != "" {
		return
	}
	t.InRollbackWindow = t.InRollbackWindow || strings.HasPrefix(l.Msg, inWindow)
	if n := numbers(scaled, l.Msg); n != nil && n[0] == t.Revision {
		t.fromNothing, t.Replicas = t.fromNothing || t.Replicas == 0 && n[1] == 0, n[2]
	}
	if m := completed.FindStringSubmatch(l.Msg); m != nil {
		t.PromotionReason = m[1]
	}
	switch {
	case l.Reason == "RolloutAborted", strings.Contains(l.Msg, "isAborted: true"):
		t.InterferingEvent = "the update was aborted"
	case strings.Contains(l.Msg, "promoteFull: true"), t.PromotionReason == "Full promotion requested":
		t.InterferingEvent = "the update was fully promoted by a user"
	case strings.HasPrefix(l.Msg, "Canary steps change detected") && t.Replicas > 0:
		t.InterferingEvent = "the canary steps were edited during the update"
	}
}

// conclude runs after all log entries are classified. It settles the Rollout's replica count, using
// the manifest if the log ends before the promotion.
func (t *logParser) conclude() {
	if !t.fromNothing {
		t.InterferingEvent = cmp.Or(t.InterferingEvent, "the revision already had pods, and the log does not show how many")
	}
	if t.PromotionReason == "" { // the last size seen was an intermediate one
		t.Replicas = 0
	}
	if t.Replicas == 0 && t.ManifestParams != nil {
		t.Replicas = t.ManifestParams.Replicas
	}
	for _, name := range []string{"replicas", "updatedReplicas", "availableReplicas"} {
		t.counts[name] = t.Replicas // start from steady state; patches hold only changes
	}
}

// recordLine records a log line and the samples derived from it.
func (t *logParser) recordLine(at time.Duration, l line) {
	t.facts.add(at, recording.Record{Log: &recording.Log{Component: scenario.ArgoRollouts, Line: redactor.Text(l.text)}})
	// Once another revision is scaled up, unavailable pods no longer belong to the canary alone.
	if n := numbers(scaled, l.Msg); n != nil && n[0] != t.Revision && n[2] > n[1] {
		t.over = true
	}
	if n := numbers(weighed, l.Msg); n != nil && len(t.CanaryWeights) > 0 && strings.HasPrefix(l.Msg, "Previous") &&
		!slices.Contains(t.CanaryWeights, n[0]) {
		t.InterferingEvent, t.over,
			t.HasLoadData = fmt.Sprintf("the log is incomplete: no line sets the weight %d that the Rollout had at %s",
			n[0], l.Time.Format(time.TimeOnly)), true, false
	}
	if completed.MatchString(l.Msg) && !t.over {
		t.over, t.HasLoadData = true, t.Replicas > 0 && len(t.CanaryWeights) > 0
	}
	// A reconcile with a stale status logs the same weight change again, so use only the first
	// "Previous weights" message.
	if n := numbers(weighed, l.Msg); n != nil && (len(t.CanaryWeights) == 0 || strings.HasPrefix(l.Msg, "New")) {
		if len(t.CanaryWeights) == 0 && n[0] > 0 {
			t.InterferingEvent, t.over = "another update was already in progress", true
		}
		t.CanaryWeights = slices.Compact(append(t.CanaryWeights, n[0]))
		t.facts.add(at, sample(at, imported.CanaryWeightSeries, float64(n[0])))
	}
	var patch struct{ Status map[string]any }
	if text, ok := strings.CutPrefix(l.Msg, patched); ok && !t.over && json.Unmarshal([]byte(text), &patch) == nil {
		t.count(at, patch.Status)
	}
}

// count applies a logged merge patch of the Rollout's status to the replica counts, and records the
// available canary pods and their load. A null in the patch means 0.
func (t *logParser) count(at time.Duration, patch map[string]any) {
	for name := range t.counts {
		if value, changed := patch[name]; changed {
			n, _ := value.(float64)
			t.counts[name] = int(n)
		}
	}
	if t.Replicas == 0 || len(t.CanaryWeights) == 0 {
		return
	}
	others := t.counts["replicas"] - t.counts["updatedReplicas"]
	available := max(0, t.counts["availableReplicas"]-others)
	overload := float64(t.CanaryWeights[len(t.CanaryWeights)-1]*t.Replicas) / float64(100*max(available, 1))
	t.HasLoadData = t.HasLoadData || overload > routing.OverloadLimit
	t.facts.add(at, sample(at, imported.AvailableCanaryPodsSeries, float64(available)))
	t.facts.add(at, sample(at, routing.GuardOverload, overload))
}
