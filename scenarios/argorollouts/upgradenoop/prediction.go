package upgradenoop

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
)

// IDs and descriptions of the scenario's guards.
const (
	GuardDisturbed = "disturbed"
	GuardLost      = "lost-fields"
	guardSentence  = "Rollouts that lose a pod, or whose traffic moves, by the change of the controller alone"
	lostSentence   = "fields of stored Rollouts that the other version's CRDs take away"
)

// maxIdleWrites is how often an unaffected Rollout may be written while it is watched. It allows
// one status write for each of the first reconciles, and one for each condition that the new
// release words differently.
const mostWrites = 5

// maxIndividualClaims is the most Rollouts that get one claim each. Above it, each namespace gets
// one claim.
const singles = 100

// Predict returns the upgrade's predicted effect on each Rollout.
func (Scenario) Predict(in scenario.Input) (judge.Prediction, error) {
	p := *in.Params.(*Params)
	if p.Inventory == nil && p.Fleet != "" {
		return judge.Prediction{}, errors.New("the parameters do not say what the fleet has: plan the run again")
	}
	if p.Inventory == nil {
		if err := (Scenario{}).Load(&p, nowhere); err != nil {
			return judge.Prediction{}, err
		}
	}
	k := newKey(&p)
	out := judge.Prediction{
		Model: "rollouts " + string(k.from) + " and " + string(k.to), Claims: k.claims(), Guards: k.guards(in.Guards),
		Definitions: definitions(), Computed: k.computed, Tables: k.tables(), TablesFirst: true, Notes: k.notes(),
		Chart: judge.Chart{Window: k.window(k.legs[0]), Panels: []judge.Panel{{
			Title: "Rollouts disturbed by the change of the version", Unit: "Rollouts", Lines: []judge.Line{{Series: seriesDisturbed, Label: "disturbed"}},
		}}},
	}
	if p.Found {
		out = k.predictFound(out)
	}
	return out, nil
}

// noDirectory is the directory lookup for parameters that do not come from a file.
func nowhere(string) string { return "" }

// predictor builds the prediction for a set of Rollouts.
type key struct {
	*Params
	from, to rollouts.Group
	legs     []leg
	fates    []course
}

// rolloutPrediction holds the predicted effect on one Rollout of each upgrade, and of reapplying
// its manifest afterwards.
type course struct {
	Member
	legs  []rollouts.Cause
	again rollouts.Cause
	// final is the Rollout's model state at the end.
	end rollouts.Life
}

func newKey(p *Params) *key {
	k := &key{Params: p, legs: p.legs(), from: groupOf(p.From), to: groupOf(p.To)}
	for _, m := range p.Inventory.Members {
		c := course{Member: m, end: rollouts.NewLife(m.Member, k.from)}
		for _, l := range k.legs {
			var cause rollouts.Cause
			c.end, cause = c.end.Change(groupOf(l.to))
			c.legs = append(c.legs, cause)
		}
		c.end, c.again = c.end.Reapply()
		k.fates = append(k.fates, c)
	}
	return k
}

func groupOf(version string) rollouts.Group {
	rules, _ := rollouts.RulesFor(scenario.ModelVersion(version))
	return rules.Group
}

// notes returns the prediction's notes, starting with which Rollouts are affected and which cannot
// be tested.
func (k *key) notes() []string {
	if k.tested() == 0 {
		out := []string{"no Rollout can be tested: claims and guards say nothing of this fleet"}
		if slices.ContainsFunc(k.fates, func(c course) bool { return !c.Flawed }) {
			out = append(out, "`reckon check PATH --from OLD --to NEW` asks the model about Rollouts without what they refer to")
		}
		return out
	}
	var out []string
	for i, l := range k.legs {
		var names []string
		for _, c := range k.touched(i) {
			names = append(names, fmt.Sprintf("%s (%s)", c.Key(), c.legs[i].Effect))
		}
		out = append(out, strings.TrimSuffix(fmt.Sprintf("%s: %d of %d Rollouts, %s", l.step("touched by"), len(names), len(k.fates), named(names)), ", "))
	}
	if n := len(k.untested()); n > 0 {
		out = append(out, fmt.Sprintf("not tested: %d of %d Rollouts", n, len(k.fates)))
	}
	var promoted []string
	for _, c := range k.fates {
		if k.Paused && c.Updated && !c.Paused && !c.doubtful() {
			promoted = append(promoted, c.Key())
		}
	}
	if len(promoted) > 0 {
		out = append(out, "promoted in spite of paused=true, as nothing stops their updates without end, or an analysis or a long pause comes before: "+named(promoted))
	}
	if n := len(k.Inventory.Unknown); n > 0 {
		out = append(out, fmt.Sprintf("%d documents are of kinds that are not loaded, the first is %s", n, k.Inventory.Unknown[0]))
	}
	if k.Inventory.LeftOut > 0 {
		out = append(out, fmt.Sprintf("%d objects were left out, as simulated pods do without them", k.Inventory.LeftOut))
	}
	return out
}

// window returns the time from the start of an upgrade's new controller to the end of its watch
// period.
func (k *key) window(l leg) series.Window {
	return series.Window{From: l.step(stepStart), To: l.step(stepWatch)}
}

// isUntestable reports whether the drill cannot test this Rollout.
func (c course) doubtful() bool { return c.Doubt != "" }

// untested returns the Rollouts that the drill cannot test.
func (k *key) untested() []course {
	return slices.DeleteFunc(slices.Clone(k.fates), func(c course) bool { return !c.doubtful() })
}

// tested returns the number of Rollouts that the drill can test.
func (k *key) tested() int { return len(k.fates) - len(k.untested()) }

// affected returns the testable Rollouts that an upgrade is predicted to change.
func (k *key) touched(leg int) []course {
	return slices.DeleteFunc(slices.Clone(k.fates), func(c course) bool { return c.doubtful() || c.legs[leg].Effect == rollouts.Untouched })
}

func (k *key) claims() []judge.Claim {
	out := []judge.Claim{
		claim("loaded", "every document of the fleet was read, and taken by the API server", loaded{k}, "formula: the list of problems is empty"),
		claim("calm", "the fleet lies still under the first version", still{k}, "formula: every Rollout is Healthy, or Paused where it is to be, before the version is changed"),
	}
	for i, l := range k.legs {
		tag := " (" + scenario.ModelVersion(l.to) + ")"
		program := "cmd/rollouts-controller/main.go" + tag
		out = append(out,
			claim(l.step("accepted by"), "the version's CRDs accept every manifest", accepted{k, l}, "manifests/crds/rollout-crd.yaml"+tag),
			claim(l.step("starts"), "the version starts", judge.Done{Step: l.step(stepStart)}, program),
			claim(l.step("lives"), "the version runs until it has been watched", judge.Done{Step: l.step(stepWatch)}, program),
			claim(l.step("fleet under"), "no Rollout is touched but those that the model names", whole{k, i}, k.basis(k.fates, i)...),
		)
		out = append(out, k.memberClaims(i, l)...)
		if slices.ContainsFunc(k.fates, func(c course) bool { return c.legs[i].Effect == rollouts.Untouched }) {
			out = append(out, claim(l.step("status writes under"), fmt.Sprintf("a Rollout that is not touched is written %d times at most", mostWrites), writes{k, i},
				"formula: one write for each pass that finds a difference"))
		}
	}
	return append(out, k.probes()...)
}

func claim(id, sentence string, check judge.Check, basis ...string) judge.Claim {
	return judge.Claim{ID: id, Sentence: sentence, Basis: basis, Check: check}
}

// memberClaims returns one claim per Rollout, or one per namespace if there are many Rollouts.
func (k *key) memberClaims(i int, l leg) []judge.Claim {
	suffix := ""
	if l.again {
		suffix = " again"
	}
	var names []string
	of := map[string][]course{}
	for _, c := range slices.SortedStableFunc(slices.Values(k.fates), func(a, b course) int { return a.rank(i) - b.rank(i) }) {
		name := c.Key()
		if len(k.fates) > singles {
			name = "namespace " + c.Namespace
		}
		if of[name] == nil {
			names = append(names, name)
		}
		of[name] = append(of[name], c)
	}
	var out []judge.Claim
	for _, name := range names {
		sentence := "what the change to " + l.to + " does to it"
		if c := of[name][0]; len(of[name]) == 1 {
			sentence = cmp.Or(c.Doubt, c.legs[i].Why, sentence)
		}
		out = append(out, claim(name+suffix, sentence, members{k, of[name], i}, k.basis(of[name], i)...))
	}
	return out
}

// rank returns the sort order: affected Rollouts first, then untestable ones, then the rest.
func (c course) rank(leg int) int {
	switch {
	case c.doubtful():
		return 1
	case c.legs[leg].Effect == rollouts.Untouched:
		return 2
	}
	return 0
}

// basis returns the upstream source locations behind the predictions for upgrade i, in the new
// release and in the old one.
func (k *key) basis(of []course, i int) []string {
	var out []string
	add := func(b rollouts.Basis) {
		if text := b.String(); text != "" && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	for _, c := range of {
		causes := c.legs[i].Basis
		if len(causes) == 0 {
			causes = groupOf(k.legs[i].to).UnchangedBasis()
		}
		for _, b := range causes {
			add(b)
		}
	}
	for _, b := range groupOf(k.legs[i].from).UnchangedBasis() {
		add(b)
	}
	return out
}

// probeClaims claims that reapplying, scaling and promoting still work after the last upgrade.
func (k *key) probes() []judge.Claim {
	last := groupOf(k.legs[len(k.legs)-1].to)
	var unchanged []string
	for _, b := range last.UnchangedBasis() {
		unchanged = append(unchanged, b.String())
	}
	return []judge.Claim{
		claim("apply again", "applying every manifest again makes no revision", reapplied{k}, unchanged...),
		claim("scale", "one replica more is one pod more, and no revision", scaled{k}, unchanged...),
		claim("promote", "every Rollout can be promoted", promoted{k}, last.Basis(rollouts.RulePromote).String()),
	}
}

// guards returns the guards on disturbed Rollouts and on pruned fields.
func (k *key) guards(limits map[string]float64) []judge.Guard {
	disturbed, none := 0.0, 0.0
	for _, c := range k.fates {
		if !c.doubtful() && slices.ContainsFunc(c.legs, func(c rollouts.Cause) bool {
			return c.Effect != rollouts.Untouched && c.Effect != rollouts.Rewritten
		}) {
			disturbed++
		}
	}
	first, last := k.legs[0], k.legs[len(k.legs)-1]
	// Exclude the CRD change: no controller runs then, and the watches on Rollouts are interrupted.
	started := series.Window{From: first.step(stepStart), To: last.step(stepWatch)}
	all := series.Window{From: first.step(stepStop), To: last.step(stepWatch)}
	out := []judge.Guard{
		{ID: GuardDisturbed, Sentence: guardSentence, Series: seriesDisturbed, Limit: limits[GuardDisturbed], Expected: &disturbed, Window: started},
		{ID: GuardLost, Sentence: lostSentence, Series: seriesLostSum, Limit: limits[GuardLost], Window: all},
	}
	if k.tested() == 0 {
		out[0].Expected = nil
	}
	if k.from == k.to && !k.Back {
		out[1].Expected = &none
	}
	return out
}

// computed returns the series that count disturbed Rollouts and pruned fields.
func (k *key) computed(set *series.Set) []*series.Series {
	disturbed := &series.Series{Name: seriesDisturbed, Unit: "Rollouts", Doc: guardSentence, Resources: []string{rolloutResource, setResource, podResource}}
	lost := &series.Series{Name: seriesLostSum, Unit: "fields", Doc: lostSentence}
	begin, ok := set.Resolve(series.Window{From: k.legs[0].step(stepStop), To: k.legs[0].step(stepStop)})
	if !ok {
		return []*series.Series{disturbed, lost}
	}
	r := newReader(set)
	var at []time.Duration
	for _, c := range k.fates {
		first := time.Duration(0)
		for _, l := range k.legs {
			in, ok := set.Resolve(k.window(l))
			if !ok || c.doubtful() {
				continue
			}
			if d := r.observe(c.Member, in).disturbed; d > 0 && (first == 0 || d < first) {
				first = d
			}
		}
		if first > 0 {
			at = append(at, first)
		}
	}
	count(disturbed, begin.From, at)
	at = nil
	if lines, err := set.Get(seriesLost); err == nil {
		for _, p := range lines.Points {
			at = append(at, p.T)
		}
	}
	count(lost, begin.From, at)
	return []*series.Series{disturbed, lost}
}

// fillCounter makes s start at 0 and increase by one at each of the given times.
func count(s *series.Series, begin time.Duration, at []time.Duration) {
	s.Points = []series.Point{{T: begin}}
	slices.Sort(at)
	for i, t := range at {
		s.Points = append(s.Points, series.Point{T: t, Value: series.Number(float64(i + 1))})
	}
}
