package check

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios"
)

// reportBuilder turns rule results into findings.
type writer struct {
	Options
	*asker
}

// buildReport collects the findings for all workloads.
func report(f *manifest.Fleet, o Options, a *asker, kins []*kin) *findings.Report {
	out := &findings.Report{Version: o.Version, Findings: []findings.Finding{}, Guards: map[string]string{}}
	used := scenario.VersionSet{}
	used.Add(scenario.ArgoRollouts, o.Version)
	used.Add(scenario.Kubernetes, kubernetes)
	out.AddCaveats(findings.Place{}, used.Notes()...)
	for _, p := range f.Problems {
		if p.Hides() { // the unreadable document may have been a Rollout
			out.Findings = append(out.Findings, unchecked("", placeOf(p.Place), p.Text))
		}
	}
	var members []member
	var of []*kin
	for _, k := range kins {
		for _, m := range k.members {
			members, of = append(members, m), append(of, k)
		}
	}
	w := &writer{o, a}
	found := make([][]findings.Finding, len(members))
	each(len(members), func(i int) { found[i] = w.member(members[i], of[i]) })
	for i, m := range members {
		out.Rollouts = append(out.Rollouts, rolloutOf(m.Object))
		for _, one := range found[i] {
			w.file(out, one)
		}
	}
	if w.workloads(f, out); o.Deep > 0 {
		w.deepen(kins, out)
	}
	for _, r := range f.Unseen {
		out.Notes = append(out.Notes, "not checked: "+r.String())
	}
	out.Unasked, out.Warnings = unasked(kins), w.warnings(f)
	return out
}

// addFinding adds f to the failing findings or to the advisories.
func (w *writer) file(to *findings.Report, f findings.Finding) {
	if f.Situation == findings.Unchecked || f.Behind == "" && f.Edit != nil {
		to.Findings = append(to.Findings, f)
	} else {
		to.Aside = append(to.Aside, f)
	}
	explain(to.Guards, w.Version, f)
}

func placeOf(text string) findings.Place {
	if i := strings.LastIndexByte(text, ':'); i > 0 {
		if line, err := strconv.Atoi(text[i+1:]); err == nil {
			return findings.Place{File: text[:i], Line: line}
		}
	}
	return findings.Place{File: text, Line: 1}
}

func nameOf(ro manifest.Object) string { return strings.TrimPrefix(ro.String(), "Rollout ") }

func unchecked(name string, at findings.Place, why string) findings.Finding {
	return findings.Finding{
		Situation: findings.Unchecked, When: "it cannot be checked", Rollout: name, Manifest: at, Decided: at, Harms: []findings.Harm{{End: why}},
	}
}

// skippedRules returns the rules whose scenarios reject some Rollouts.
func unasked(kins []*kin) []findings.Unasked {
	var out []findings.Unasked
	for i, s := range Situations {
		one := findings.Unasked{Situation: s.ID, When: s.When}
		for _, k := range kins {
			for _, m := range k.members {
				if why := cmp.Or(k.studies[i].refused[m.most], k.studies[i].refused[m.least]); why != nil {
					one.Rollouts++
					one.Why = cmp.Or(one.Why, nameOf(m.Object)+": "+why.Error())
				}
			}
		}
		if one.Rollouts > 0 && s.Behind == "" {
			out = append(out, one)
		}
	}
	return out
}

// rolloutFindings returns the findings for one Rollout.
func (w *writer) member(m member, k *kin) []findings.Finding {
	if flaw := cmp.Or(m.flaw, k.flaw(), k.unanswered(m.most)); flaw != "" {
		return []findings.Finding{unchecked(nameOf(m.Object), rolloutOf(m.Object).Manifest, flaw)}
	}
	var out []findings.Finding
	for _, s := range k.studies {
		if f, harmed := w.finding(m, s); harmed {
			out = append(out, f)
		}
	}
	return out
}

// finding returns a rule's finding for a Rollout at its maximum replica count, or else at its
// minimum.
func (w *writer) finding(m member, s study) (out findings.Finding, harmed bool) {
	at := m.most
	if len(s.harms[at]) == 0 {
		at = m.least
	}
	if len(s.harms[at]) == 0 {
		return out, false
	}
	out = m.finding(s.situation)
	out.Harms, out.Replicas, out.SafeTo, out.Run = s.harms[at], s.asked[at], s.safeTo, w.proof(s.situation, m, at)
	if e := s.heals[at]; e != nil {
		out.Edit = &e.Edit
		w.decide(&out, m.Object)
	}
	return out, true
}

// finding returns a finding for the rule with no violations filled in.
func (m member) finding(s *Situation) findings.Finding {
	at := rolloutOf(m.Object)
	return findings.Finding{
		Situation: s.ID, When: s.When, Behind: s.Behind, Rollout: at.Name, Manifest: at.Manifest, Decided: at.Manifest, Accepts: m.GetAnnotations()[findings.Annotation],
	}
}

// locateFix sets the source line of a finding's edit.
func (w *writer) decide(f *findings.Finding, in manifest.Object) {
	if from := w.Origin(in, f.Edit.At); from.File != "" {
		f.Decided, f.Shared = findings.Place{File: from.File, Line: max(from.Line, 1)}, from.Shared
	}
}

// describeGuards adds a description of each of the finding's guards to known.
func explain(known map[string]string, version string, f findings.Finding) {
	if !slices.ContainsFunc(f.Harms, func(h findings.Harm) bool { return h.Guard != "" && known[h.Guard] == "" }) {
		return
	}
	i := slices.IndexFunc(asked(), func(s Situation) bool { return s.ID == f.Situation })
	scene, err := scenarios.Get(asked()[i].Scenario)
	if err != nil {
		return
	}
	p, err := scene.Predict(input(scene.Defaults(), version))
	if err != nil {
		return
	}
	for _, h := range f.Harms {
		if at := slices.IndexFunc(p.Guards, func(g judge.Guard) bool { return g.ID == h.Guard }); at >= 0 {
			known[h.Guard] = cmp.Or(known[h.Guard], p.Counted(p.Guards[at].Series), p.Guards[at].Sentence)
		}
	}
}
