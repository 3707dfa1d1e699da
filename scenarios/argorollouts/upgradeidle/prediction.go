package upgradeidle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// IDs and descriptions of the scenario's guards.
const (
	guardDisruptedByUpgrade = "disturbed"
	guardLostFields         = "lost-fields"
	disturbedDescription    = "number of Rollouts that lose a pod, " +
		"shift traffic or become Degraded only because the controller version changed"
	lostFieldsDescription = "number of fields that the new version's CRDs remove from stored Rollouts"
)

// maxIdleWrites is how often an unaffected Rollout may be written while it is watched. It allows
// one status write for each of the first reconciles, and one for each condition that the new
// release words differently.
const maxIdleWrites = 5

// maxIndividualClaims is the most Rollouts that get one claim each. Above it, each namespace gets
// one claim.
const maxIndividualClaims = 100

// predict returns the upgrade's predicted effect on each Rollout.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	p = new(*p) // the caller's parameters must not change
	if p.Inventory == nil && p.ManifestPath != "" {
		return judge.Prediction{}, upgrades.ErrNoInventory
	}
	if p.Inventory == nil {
		if err := p.loadFiles(noDirectory); err != nil {
			return judge.Prediction{}, err
		}
	}
	k := newPredictor(p)
	out := judge.Prediction{
		Workload: k.describeWorkload(), Event: k.describeEvent(),
		Model: "rollouts " + string(k.from) + " and " + string(k.to), Claims: k.claims(), Guards: k.guards(in.Guards),
		SeriesDefinitions: definitions(), ComputeExtraSeries: k.computed, Tables: k.tables(), TablesFirst: true, Notes: k.notes(),
		Chart: judge.Chart{Window: k.window(k.upgrades[0]), Panels: []judge.Panel{{
			Title: "Rollouts disrupted by the controller change", Unit: "Rollouts",
			Lines: []judge.Line{{Series: seriesDisturbed, Label: "disrupted"}},
		}}},
	}
	if p.OnLiveCluster {
		out = k.restrictToLive(out)
	}
	k.addRejectedGuard(&out, in.Guards)
	firstStep := ""
	if p.JudgesNewOnly {
		firstStep = k.upgrades[0].step(stepStart)
	}
	outcome.AddControllerGuardsFrom(firstStep, &out, in.Guards, &outcome.Predicted{Panic: p.Inventory.Panic})
	return out, nil
}

// describeWorkload names the Rollouts for a result's first sentence.
func (k *predictor) describeWorkload() string {
	switch n := len(k.predictions); {
	case n == 1:
		return k.predictions[0].Key()
	case k.ManifestPath == "" && !k.OnLiveCluster:
		return fmt.Sprintf("%d sample Rollouts", n)
	default:
		return fmt.Sprintf("%d Rollouts", n)
	}
}

func (k *predictor) describeEvent() string {
	event := runner.DescribeControllerChange(k.FromVersion, k.ToVersion)
	if k.RevertAfterwards && k.FromVersion != k.ToVersion {
		event += " and back"
	}
	return event
}

// noDirectory is the directory lookup for parameters that do not come from a file.
func noDirectory(string) string { return "" }

// predictor builds the prediction for a set of Rollouts.
type predictor struct {
	*Params
	from, to    rollouts.ReleaseGroup
	upgrades    []upgrade
	predictions []rolloutPrediction
}

// rolloutPrediction holds the predicted effect on one Rollout of each upgrade, and of reapplying
// its manifest afterwards.
type rolloutPrediction struct {
	InventoryEntry
	effects   []rollouts.UpgradeOutcome
	onReapply rollouts.UpgradeOutcome
	// final is the Rollout's model state at the end.
	final rollouts.UpgradeHistory
}

func newPredictor(p *Params) *predictor {
	k := &predictor{Params: p, upgrades: p.upgradeSequence(), from: groupOf(p.FromVersion), to: groupOf(p.ToVersion)}
	for _, m := range p.Inventory.Rollouts {
		c := rolloutPrediction{InventoryEntry: m, final: rollouts.NewUpgradeHistory(m.UpgradeTraits, k.from)}
		for _, l := range k.upgrades {
			var cause rollouts.UpgradeOutcome
			c.final, cause = c.final.ChangeVersion(groupOf(l.to))
			c.effects = append(c.effects, cause)
		}
		c.final, c.onReapply = c.final.ReapplyManifest()
		k.predictions = append(k.predictions, c)
	}
	return k
}

func groupOf(version string) rollouts.ReleaseGroup {
	rules, _ := rollouts.RulesFor(scenario.ModelVersion(version))
	return rules.Group
}

// notes returns the prediction's notes, starting with which Rollouts are affected and which cannot
// be tested.
func (k *predictor) notes() []string {
	if k.tested() == 0 {
		out := []string{"none of the Rollouts can be tested, so this result does not show whether the upgrade is safe"}
		if slices.ContainsFunc(k.predictions, func(c rolloutPrediction) bool { return !c.Rejected }) {
			out = append(out,
				"to predict the upgrade without the objects that the Rollouts reference, use `reckon check PATH --from OLD --to NEW`")
		}
		return out
	}
	var out []string
	for i, l := range k.upgrades {
		var names []string
		for _, c := range k.affected(i) {
			names = append(names, fmt.Sprintf("%s (%s)", c.Key(), c.effects[i].Effect))
		}
		out = append(out, strings.TrimSuffix(fmt.Sprintf("%s: %d of %d Rollouts, %s", l.step("affected by"),
			len(names), len(k.predictions), upgrades.FormatNameList(names)), ", "))
	}
	if n := len(k.untested()); n > 0 {
		out = append(out, fmt.Sprintf("not tested: %d of %d Rollouts", n, len(k.predictions)))
	}
	var promoted []string
	for _, c := range k.predictions {
		if k.KeepPaused && c.CreatedByUpdate && !c.PausedMidUpdate && !c.isUntestable() {
			promoted = append(promoted, c.Key())
		}
	}
	if len(promoted) > 0 {
		out = append(out, "these Rollouts were promoted despite paused=true, because they have no indefinite pause, "+
			"or an analysis or a long pause comes first: "+
			upgrades.FormatNameList(promoted))
	}
	if n := len(k.Inventory.UnknownDocuments); n > 0 {
		out = append(out, fmt.Sprintf("YAML documents of a kind that Reckon does not load were ignored (%d in total); the first is %s",
			n, k.Inventory.UnknownDocuments[0]))
	}
	if k.Inventory.SkippedCount > 0 {
		out = append(out, fmt.Sprintf(
			"objects that simulated pods do not need were not loaded (%d in total)", k.Inventory.SkippedCount))
	}
	return out
}

// window returns the time from the start of an upgrade's new controller to the end of its watch
// period.
func (k *predictor) window(l upgrade) series.Window {
	return series.Window{FirstStep: l.step(stepStart), LastStep: l.step(stepWatch)}
}

// isUntestable reports whether the drill cannot test this Rollout.
func (c rolloutPrediction) isUntestable() bool { return c.UntestableReason != "" }

// untested returns the Rollouts that the drill cannot test.
func (k *predictor) untested() []rolloutPrediction {
	return slices.DeleteFunc(slices.Clone(k.predictions), func(c rolloutPrediction) bool { return !c.isUntestable() })
}

// tested returns the number of Rollouts that the drill can test.
func (k *predictor) tested() int { return len(k.predictions) - len(k.untested()) }

// affected returns the testable Rollouts that an upgrade is predicted to change.
func (k *predictor) affected(upgradeIndex int) []rolloutPrediction {
	return slices.DeleteFunc(slices.Clone(k.predictions), func(c rolloutPrediction) bool {
		return c.isUntestable() || c.effects[upgradeIndex].Effect == rollouts.EffectUntouched
	})
}

func (k *predictor) claims() []judge.Claim {
	out := []judge.Claim{
		claim("loaded", "Manifests loaded",
			"every manifest is readable and accepted by the API server", k.Inventory.loadedCheck(),
			"formula: no manifest is unreadable or rejected"),
		claim("calm", "Rollouts idle before the change",
			"all Rollouts are idle under the old controller", k.idleCheck(),
			"formula: every Rollout is Healthy, or Paused as intended, before the controller is replaced"),
	}
	for i, l := range k.upgrades {
		tag := " (" + scenario.ModelVersion(l.to) + ")"
		program := "cmd/rollouts-controller/main.go" + tag
		out = append(out,
			claim(l.step("accepted by"), l.step("Manifests accepted by the CRDs of"),
				"the new version's CRDs accept every manifest", k.crdAcceptanceCheck(l),
				"manifests/crds/rollout-crd.yaml"+tag),
			claim(l.step("starts"), l.step("Startup of controller"),
				"the new controller starts", judge.StepSucceededCheck{Step: l.step(stepStart)}, program),
			claim(l.step("lives"), l.step("No crash of controller"),
				"the new controller keeps running while the Rollouts are observed",
				judge.StepSucceededCheck{Step: l.step(stepWatch)}, program),
			claim(l.step("fleet under"), l.step("Rollouts affected by"),
				"the new controller changes only the Rollouts that are predicted to change",
				upgradeEffects{k, k.predictions, i}.summaryCheck(),
				k.basis(k.predictions, i)...),
		)
		out = append(out, k.memberClaims(i, l)...)
		if slices.ContainsFunc(k.predictions, func(c rolloutPrediction) bool { return c.effects[i].Effect == rollouts.EffectUntouched }) {
			out = append(out, claim(l.step("status writes under"), l.step("Status writes per Rollout under"),
				fmt.Sprintf("the controller updates the status of an unaffected Rollout at most %d times",
					maxIdleWrites), k.writeCountCheck(l),
				"formula: one status update for each reconcile that finds a difference"))
		}
	}
	return append(out, k.probeClaims()...)
}

func claim(id, title, sentence string, check judge.Check, basis ...string) judge.Claim {
	return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: basis, Check: check}
}

// memberClaims returns one claim per Rollout, or one per namespace if there are many Rollouts.
func (k *predictor) memberClaims(i int, l upgrade) []judge.Claim {
	suffix := ""
	if l.isRevert {
		suffix = " again"
	}
	var names []string
	of := map[string][]rolloutPrediction{}
	for _, c := range slices.SortedStableFunc(slices.Values(k.predictions),
		func(a, b rolloutPrediction) int { return a.rank(i) - b.rank(i) }) {
		name := c.Key()
		if len(k.predictions) > maxIndividualClaims {
			name = "namespace " + c.Namespace
		}
		if of[name] == nil {
			names = append(names, name)
		}
		of[name] = append(of[name], c)
	}
	var out []judge.Claim
	for _, name := range names {
		sentence := "the change to " + l.to + " has the predicted effect"
		if c := of[name][0]; len(of[name]) == 1 {
			sentence = cmp.Or(c.UntestableReason, c.effects[i].Reason, sentence)
		}
		out = append(out, claim(name+suffix, l.step("Effect of")+" on "+name, sentence,
			upgradeEffects{k, of[name], i}.effectCheck(), k.basis(of[name], i)...))
	}
	return out
}

// rank returns the sort order: affected Rollouts first, then untestable ones, then the rest.
func (c rolloutPrediction) rank(upgradeIndex int) int {
	switch {
	case c.isUntestable():
		return 1
	case c.effects[upgradeIndex].Effect == rollouts.EffectUntouched:
		return 2
	}
	return 0
}

// basis returns the upstream source locations behind the predictions for upgrade i, in the new
// release and in the old one.
func (k *predictor) basis(of []rolloutPrediction, i int) (out []string) {
	for _, c := range of {
		causes := c.effects[i].Basis
		if len(causes) == 0 {
			causes = groupOf(k.upgrades[i].to).NoEffectSourceRefs()
		}
		out = runner.AppendSourceRefs(out, causes...)
	}
	return runner.AppendSourceRefs(out, groupOf(k.upgrades[i].from).NoEffectSourceRefs()...)
}

// guards returns the scenario's two safety limits: on Rollouts that the upgrade disrupts, and on spec
// fields that the new CRDs prune.
func (k *predictor) guards(limits map[string]float64) []judge.Guard {
	disturbed := 0.0
	for _, c := range k.predictions {
		if !c.isUntestable() && slices.ContainsFunc(c.effects, func(c rollouts.UpgradeOutcome) bool {
			return c.Effect != rollouts.EffectUntouched && c.Effect != rollouts.EffectTemplateRewritten
		}) {
			disturbed++
		}
	}
	first, last := k.upgrades[0], k.upgrades[len(k.upgrades)-1]
	// Count disruptions only once the new controller starts. While the CRDs change, no controller runs
	// and the watches on Rollouts are interrupted.
	started := series.Window{FirstStep: first.step(stepStart), LastStep: last.step(stepWatch)}
	all := series.Window{FirstStep: first.step(stepStop), LastStep: last.step(stepWatch)}
	out := []judge.Guard{
		{ID: guardDisruptedByUpgrade, Title: "Disrupted Rollouts", Sentence: disturbedDescription, Series: seriesDisturbed,
			Limit: limits[guardDisruptedByUpgrade], PredictedWorst: &disturbed, Window: started, Impact: k.disruptionImpact},
		{ID: guardLostFields, Title: "Spec fields pruned by the CRDs", Sentence: lostFieldsDescription, Series: seriesLostSum,
			Limit: limits[guardLostFields], Window: all, Impact: pruningImpact},
	}
	if k.tested() == 0 {
		out[0].PredictedWorst = nil
	}
	if k.from == k.to && !k.RevertAfterwards {
		out[1].PredictedWorst = new(0.0)
	}
	return out
}

func (k *predictor) disruptionImpact(p judge.Peak) judge.Impact {
	object := fmt.Sprintf("%.0f of %d Rollouts", p.Value, len(k.predictions))
	if len(k.predictions) == 1 {
		object = "the Rollout"
	}
	return judge.Impact{Verb: judge.Verb{Past: "disrupted", Base: "disrupt"}, Object: object, Cumulative: true}
}

func pruningImpact(p judge.Peak) judge.Impact {
	object := fmt.Sprintf("%.0f fields from stored Rollouts", p.Value)
	if p.Value == 1 {
		object = "1 field from a stored Rollout"
	}
	return judge.Impact{Verb: judge.Verb{Past: "removed", Base: "remove"}, Object: object, Cumulative: true}
}

// computed returns the series that count disturbed Rollouts and pruned fields.
func (k *predictor) computed(set *series.Set) []*series.Series {
	disturbed := &series.Series{Name: seriesDisturbed, Unit: "Rollouts", Description: disturbedDescription,
		Resources: []string{rolloutResource, setResource, podResource}}
	lost := &series.Series{Name: seriesLostSum, Unit: "fields", Description: lostFieldsDescription}
	begin, ok := set.ResolveWindow(runner.StepWindow(k.upgrades[0].step(stepStop)))
	if !ok {
		return []*series.Series{disturbed, lost}
	}
	r := newRecordingIndex(set)
	var at []time.Duration
	for _, c := range k.predictions {
		for _, l := range k.upgrades { // in time order, so the first disturbance is the earliest
			in, ok := set.ResolveWindow(k.window(l))
			if !ok || c.isUntestable() {
				continue
			}
			if d := r.observe(c.InventoryEntry, in).disturbed; d > 0 {
				at = append(at, d)
				break
			}
		}
	}
	fillCounter(disturbed, begin.From, at)
	at = nil
	if lines, err := set.Get(seriesLost); err == nil {
		for _, p := range lines.Points {
			at = append(at, p.Time)
		}
	}
	fillCounter(lost, begin.From, at)
	return []*series.Series{disturbed, lost}
}

// fillCounter makes s start at 0 and increase by one at each of the given times.
func fillCounter(s *series.Series, begin time.Duration, at []time.Duration) {
	s.Points = []series.Point{{Time: begin}}
	slices.Sort(at)
	for i, t := range at {
		s.Points = append(s.Points, series.Point{Time: t, Value: series.Number(float64(i + 1))})
	}
}
