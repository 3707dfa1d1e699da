package campaign

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/workflow/plan"
)

// MismatchError reports that a campaign's plan, predictions or binaries have changed since it
// started, so new runs would not be comparable with the finished ones.
type MismatchError struct {
	ID string
	// Differences has one line per difference.
	Differences []string

	subcommand string
}

func (e *MismatchError) Error() string {
	return fmt.Sprintf("cannot resume %s %s, so start a new one: %s%s", nounFor(e.subcommand), e.ID, e.Differences[0],
		text.AndMore(len(e.Differences)))
}

// OverridesForResume returns the overrides that reproduce the campaign's plan. The campaign keeps
// the default versions of Kubernetes and Prometheus that it began with, even if they have changed. It also
// keeps the releases of its version queries, and real times if it began with them.
func (m *Manifest) OverridesForResume() plan.Overrides {
	o := m.Overrides
	o.Resolver = plan.Resolver(nil).Prefer(m.Plan.Resolved)
	o.RealTime = !slices.ContainsFunc(m.Plan.Cells, func(c plan.Cell) bool {
		return len(c.ShortenedTimes()) > 0 || fieldsOf(c.Params)["chosenSpeedup"] != "" // an analysis stores only its factor
	})
	for _, c := range m.Plan.Cells {
		if !c.PinsKubernetesVersion() {
			o.DefaultKubernetes = c.Versions[scenario.Kubernetes]
			break
		}
	}
	for _, c := range m.Plan.Cells {
		if v := c.Versions[scenario.Prometheus]; v != "" && !strings.Contains(c.Name, scenario.Prometheus+"=") {
			o.DefaultPrometheus = v
		}
	}
	return o
}

// CheckPlanUnchanged compares the current plan and predictions with those that the campaign started with. It
// reports differences as a *MismatchError.
func (m *Manifest) CheckPlanUnchanged(today *plan.Plan) error {
	out := plansDiffer(m.Plan.Cells, today.Cells)
	for _, c := range m.Cells() {
		if len(out) > 0 || m.Test != nil {
			break // Predictions are slow to compute, so stop at the first difference. A test has none.
		}
		key, err := SummarizePrediction(c)
		if err != nil {
			return err
		}
		out = predictionsDiffer(c.Name, m.Predictions[c.Name], key)
	}
	return m.differ(out)
}

func (m *Manifest) differ(what []string) error {
	if len(what) == 0 {
		return nil
	}
	return &MismatchError{ID: m.ID, Differences: what, subcommand: m.Subcommand()}
}

func plansDiffer(then, now []plan.Cell) []string {
	var out []string
	byName := map[string]plan.Cell{}
	for _, c := range now {
		byName[c.Name] = c
	}
	for _, c := range then {
		other, ok := byName[c.Name]
		if !ok {
			out = append(out, fmt.Sprintf("cell %s was removed from the drill", c.Name))
			continue
		}
		delete(byName, c.Name)
		out = append(out, cellsDiffer(c, other)...)
	}
	for _, c := range now {
		if _, added := byName[c.Name]; added {
			out = append(out, fmt.Sprintf("cell %s was added to the drill", c.Name))
		}
	}
	return out
}

// cellsDiffer lists the differences between two cells, ignoring their estimated durations.
func cellsDiffer(then, now plan.Cell) []string {
	of := func(what string) string { return fmt.Sprintf("cell %s: %s", then.Name, what) }
	out := describeChanges(of(""), formatValues(then.Versions), formatValues(now.Versions))
	was := withNewerDefaults(fieldsOf(then.Params), then)
	out = append(out, describeChanges(of("parameter "), was, withoutNewerFields(fieldsOf(now.Params), was))...)
	out = append(out, describeChanges(of("guard "), formatValues(then.GuardLimits), formatValues(now.GuardLimits))...)
	return append(out, describeChanges(of(""), settings(then), settings(now))...)
}

// settings returns the cell's scenario, cluster, gate and repetition settings as text, keyed by the
// name to show in messages.
func settings(c plan.Cell) map[string]string {
	return map[string]string{
		"scenario": c.Scenario, "provider": c.Provider, "nodes": fmt.Sprint(c.Nodes), "node image": c.NodeImage,
		"gate.claims": c.Gate.Claims, "gate.guards": c.Gate.Guards, "repetitions": fmt.Sprint(c.Repetitions),
	}
}

func formatValues[V any](values map[string]V) map[string]string {
	out := map[string]string{}
	for name, v := range values {
		out[name] = fmt.Sprint(v)
	}
	return out
}

// fieldsOf returns the fields of a JSON object as compact JSON text.
func fieldsOf(raw json.RawMessage) map[string]string {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(recording.ParamsWithoutNotes(raw), &members); err != nil {
		return map[string]string{"all": string(raw)}
	}
	out := map[string]string{}
	for name, v := range members {
		out[name] = compact(v)
	}
	// An inventory describes the user's manifests, partly in messages that a release may reword. Its
	// digest identifies them.
	var inventory struct{ Digest string }
	if json.Unmarshal(members["inventory"], &inventory) == nil && inventory.Digest != "" {
		out["inventory"] = inventory.Digest
		delete(out, "fleet") // a resumed campaign resolves the path to an absolute one
	}
	return out
}

// compact removes the whitespace that the manifest's indentation added.
func compact(raw json.RawMessage) string {
	var v any
	if json.Unmarshal(raw, &v) != nil {
		return string(raw)
	}
	out, err := json.Marshal(v)
	if err != nil {
		return string(raw)
	}
	return string(out)
}

func predictionsDiffer(cell string, then, now PredictionSummary) []string {
	of := "cell " + cell + ": "
	out := describeChanges(of+"the ", map[string]string{"model": then.Model}, map[string]string{"model": now.Model})
	was, is := maps.Clone(then.PredictedByClaimID), maps.Clone(now.PredictedByClaimID)
	for id, text := range then.PredictedByClaimID {
		if _, ok := then.Digests[id]; !ok && digestOfText(text) == now.Digests[id] {
			delete(was, id)
			delete(is, id)
		}
	}
	for id, old := range then.Digests { // Compare a claim by digest if both summaries have one, and otherwise by text.
		switch current, ok := now.Digests[id]; {
		case ok && current == old:
			delete(was, id)
			delete(is, id)
		case ok && was[id] == is[id]:
			is[id] += " with other values"
		}
	}
	out = append(out, describeChanges(of+"the prediction of claim ", was, is)...)
	// A guard that a later release adds is also evaluated on the finished runs, which are judged again.
	guards := maps.Clone(now.PredictedByGuardID)
	maps.DeleteFunc(guards, func(id, _ string) bool { return then.PredictedByGuardID[id] == "" })
	return append(out, describeChanges(of+"the prediction of guard ", then.PredictedByGuardID, guards)...)
}

// describeChanges returns one message, prefixed with of, for each key that was added, removed or changed
// between the maps then and now.
func describeChanges(of string, then, now map[string]string) []string {
	var out []string
	for _, name := range sets.List(sets.KeySet(then).Union(sets.KeySet(now))) {
		was, had := then[name]
		is, has := now[name]
		wasText, isText := cmp.Or(was, "empty"), cmp.Or(is, "empty")
		switch {
		case !had:
			out = append(out, fmt.Sprintf("%s%s was unset and is now %s", of, name, isText))
		case !has:
			out = append(out, fmt.Sprintf("%s%s was %s and is now unset", of, name, wasText))
		case was != is:
			out = append(out, fmt.Sprintf("%s%s was %s and is now %s", of, name, wasText, isText))
		}
	}
	return out
}

// CellComponents lists the components that a run of the cell would record in its header.
type CellComponents struct {
	Cell       plan.Cell
	Components []recording.Component
}

// CheckBinariesUnchanged returns a *MismatchError if the next runs would use different binaries than the
// finished ones. That happens if a version was rebuilt or its source directory was edited.
func (m *Manifest) CheckBinariesUnchanged(done []CompletedRun, next []CellComponents) error {
	var out []string
	alike := lists.GroupBy(next, func(p CellComponents) string { return fmt.Sprint(p.Cell.Versions, p.Components) })
	for _, r := range done {
		for _, then := range r.Report.Header.Components {
			for _, same := range alike {
				p := same[0]
				for _, now := range p.Components {
					// A run that upgrades a component lists both versions, and each pairs only with itself.
					isOtherSide := then.Version != now.Version && (hasVersion(r.Report.Header.Components, now) || hasVersion(p.Components, then))
					if then.Name == now.Name && r.Cell.Versions[then.Name] == p.Cell.Versions[now.Name] && !isOtherSide {
						out = append(out, binariesDiffer(then, now)...)
					}
				}
			}
		}
	}
	slices.Sort(out)
	return m.differ(slices.Compact(out))
}

func hasVersion(components []recording.Component, c recording.Component) bool {
	return slices.ContainsFunc(components, func(other recording.Component) bool { return other.Name == c.Name && other.Version == c.Version })
}

// binariesDiffer compares the digests of two builds. Components from a node image have no digests
// and are skipped.
func binariesDiffer(then, now recording.Component) []string {
	var out []string
	// The version of a build from a source directory is a hash of its content.
	if len(then.Digests) > 0 && len(now.Digests) > 0 && then.Version != now.Version {
		return []string{fmt.Sprintf("%s was %s and is now %s", then.Name, then.Version, now.Version)}
	}
	for _, name := range slices.Sorted(maps.Keys(then.Digests)) {
		if is, ok := now.Digests[name]; ok && is != then.Digests[name] {
			out = append(out, fmt.Sprintf("the binaries of %s %s have changed: %s was %s and is now %s", then.Name, then.Version,
				name, short(then.Digests[name]), short(is)))
		}
	}
	return out
}

// short truncates a digest for display.
func short(digest string) string {
	algorithm, sum, _ := strings.Cut(digest, ":")
	return algorithm + ":" + sum[:min(len(sum), 12)]
}
