package deployment_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/deployment"
)

// state holds the model's state while one test case runs.
type state struct {
	c        Case
	machine  *deployment.Machine
	trace    deployment.Trace // since the last move
	envelope deployment.RolloutBounds
	history  *deployment.RevisionHistory
	removed  []deployment.Revision
	err      error // error of the last undo
}

func newState(c Case) *state {
	s := &state{c: c, machine: deployment.NewMachine(c.Spec)}
	s.history = deployment.NewRevisionHistory("web", c.limit)
	if c.Kind == "explore" {
		s.envelope = deployment.ExploreAllRollouts(c.Spec, c.chaos, c.sets...)
	}
	return s
}

// compile turns a line into a check, so that a typo is found at parse time.
func compile(kind string, words []string) (runFunc, error) {
	switch kind {
	case "fenceposts":
		return compileFenceposts(words)
	case "pass":
		return compileReconcile(words)
	case "explore":
		return compileExplore(words)
	case "history":
		return compileHistory(words)
	case "versions":
		return compileVersions(words)
	}
	if run, known, err := compileMove(words); known {
		return run, err
	}
	return compileTrace(words)
}

// compileFenceposts reads "10 3 2": replicas, surge, unavailable.
func compileFenceposts(words []string) (runFunc, error) {
	n, err := maxNumber.ParseAll(words)
	if err != nil || len(n) != 3 {
		return nil, fmt.Errorf("expected: REPLICAS SURGE UNAVAILABLE")
	}
	return func(s *state) error {
		a, b := deployment.ResolveSurgeAndUnavailable(n[0], s.c.Spec.Surge, s.c.Spec.Unavailable)
		return corpustest.Compare("surge, unavailable", []int{a, b}, n[1:])
	}, nil
}

// compileReconcile parses "writes nothing" or "writes v2 3, v1 8".
func compileReconcile(words []string) (runFunc, error) {
	if words[0] != "writes" {
		return nil, fmt.Errorf("unknown line %q (known: writes)", words[0])
	}
	want, err := parseWrites(words[1:])
	return func(s *state) error {
		v := deployment.NewView(s.c.Spec, s.c.sets...)
		return corpustest.Compare("writes", v.DescribeWrites(deployment.Reconcile(v)), want)
	}, err
}

// parseWrites reads "v2 3, v1 8" or "nothing" into the form of View.Describe.
func parseWrites(words []string) (string, error) {
	text := strings.Join(words, " ")
	if text == "nothing" {
		return text, nil
	}
	var out []string
	for _, part := range strings.Split(text, ",") {
		w := strings.Fields(part)
		if len(w) != 2 {
			return "", fmt.Errorf("%q is not VERSION SIZE", part)
		}
		if _, err := maxNumber.Parse(w[1]); err != nil {
			return "", err
		}
		out = append(out, w[0]+" → "+w[1])
	}
	return strings.Join(out, ", "), nil
}

// compileTrace checks what happened since the last move.
func compileTrace(words []string) (runFunc, error) {
	rest := words[1:]
	switch words[0] {
	case "writes":
		want, err := parseWrites(rest)
		return func(s *state) error { return corpustest.Compare("writes", writes(s.trace), want) }, err
	case "sizes":
		if len(rest) < 2 {
			return nil, fmt.Errorf("expected: sizes VERSION and one N or more")
		}
		want, err := maxNumber.ParseAll(rest[1:])
		return func(s *state) error {
			return corpustest.Compare("sizes of "+rest[0], s.trace.SizeSequence(rest[0]), want)
		}, err
	case "final":
		return func(s *state) error {
			return corpustest.Compare("final", final(s.trace.FinalRow()), strings.Join(rest, " "))
		}, nil
	case "least", "most":
		want, err := maxNumber.ParseAll(rest)
		return func(s *state) error {
			got := s.trace.MinAvailable()
			if words[0] == "most" {
				got = s.trace.MaxTotalReplicas()
			}
			return corpustest.Compare(words[0], []int{got}, want)
		}, err
	case "complete":
		return func(s *state) error {
			return corpustest.Compare("complete", corpustest.FormatYesNo(s.trace.IsRolloutComplete()), strings.Join(rest, " "))
		}, nil
	}
	return nil, fmt.Errorf("unknown line %q (known: writes, sizes, final, least, most, complete, and moves)", words[0])
}

func writes(t deployment.Trace) string {
	var out []string
	for _, w := range t.Writes() {
		out = append(out, fmt.Sprintf("%s → %d", w.Version, w.ToReplicas))
	}
	return cmp.Or(strings.Join(out, ", "), "nothing")
}

func final(r deployment.Row) string {
	var out []string
	for _, v := range r.Versions {
		out = append(out, fmt.Sprintf("%s=%d/%d", v.Name, v.Available, v.Replicas))
	}
	return strings.Join(out, " ")
}

// compileExplore checks the envelope of all rollouts.
func compileExplore(words []string) (runFunc, error) {
	rest := words[1:]
	switch words[0] {
	case "least", "most", "pods":
		want, err := maxNumber.ParseAll(rest)
		return func(s *state) error {
			e := s.envelope
			got := map[string]int{"least": e.MinAvailable, "most": e.MaxTotalReplicas, "pods": e.MaxPods}[words[0]]
			return corpustest.Compare(words[0], []int{got}, want)
		}, err
	case "unique", "enumerated":
		return func(s *state) error {
			got := s.envelope.HasUniqueScalingOrder
			if words[0] == "enumerated" {
				got = s.envelope.AllStatesExplored
			}
			return corpustest.Compare(words[0], corpustest.FormatYesNo(got), strings.Join(rest, " "))
		}, nil
	case "sizes":
		if len(rest) < 2 {
			return nil, fmt.Errorf("expected: sizes VERSION and one N or more")
		}
		want, err := maxNumber.ParseAll(rest[1:])
		return func(s *state) error {
			return corpustest.Compare("sizes of "+rest[0], s.envelope.SizeSequenceByVersion[rest[0]], want)
		}, err
	case "ends":
		return func(s *state) error { return corpustest.Compare("ends", ends(s.envelope), strings.Join(rest, " ")) }, nil
	}
	return nil, fmt.Errorf("unknown line %q (known: least, most, pods, unique, enumerated, sizes, ends)", words[0])
}

// ends formats the final states as available/desired per version, oldest first, joined by "or".
func ends(e deployment.RolloutBounds) string {
	var out []string
	for _, end := range e.FinalStates {
		var parts []string
		for i := range end.Replicas {
			parts = append(parts, fmt.Sprintf("%d/%d", end.Available[i], end.Replicas[i]))
		}
		out = append(out, strings.Join(parts, " "))
	}
	slices.Sort(out)
	return strings.Join(out, " or ")
}

// compileVersions reads "v1.37.2 is GROUP" or "v1.37.9 near GROUP".
func compileVersions(words []string) (runFunc, error) {
	if len(words) != 3 || words[1] != "is" && words[1] != "near" {
		return nil, fmt.Errorf("VERSION is|near GROUP")
	}
	_, err := corpustest.ParseGroup(words[2], deployment.Groups())
	return func(*state) error {
		rules, known := deployment.RulesFor(words[0])
		return corpustest.CheckReleaseGroup(words, rules.Group, known)
	}, err
}
