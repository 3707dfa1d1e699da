package statefulset_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/statefulset"
)

// state holds the model's state while one test case runs.
type state struct {
	c       Case
	rules   statefulset.ReleaseRules
	world   *statefulset.World
	trace   statefulset.Trace   // events caused by the last move
	set     statefulset.Set     // used only by history cases
	history []statefulset.Event // used only by history cases
}

// newState returns the initial state of a test case. In a script case, all pods start ready at v1.
func newState(c Case, rules statefulset.ReleaseRules) *state {
	s := &state{c: c, rules: rules, set: statefulset.Set{Spec: c.Spec, Template: statefulset.OldRevision}}
	if c.Kind == "script" {
		s.world = statefulset.NewWorld(rules, c.Spec, statefulset.OldRevision)
		s.settle()
	}
	s.changed()
	return s
}

func (s *state) settle() {
	s.world.RunUntilStable(func(ordinal int, revision string) bool {
		return revision == statefulset.NewRevision && slices.Contains(s.c.NeverReadyOrdinals, ordinal)
	})
	s.trace = s.world.Trace()
}

func (s *state) changed() {
	set := s.set
	s.history = append(s.history, statefulset.Event{Kind: statefulset.StatefulSetChanged, Set: &set})
}

type runFunc = func(*state) error

// compile turns a line into a check, so that a typo is found at parse time.
func compile(kind string, words []string) (runFunc, error) {
	rest := words[1:]
	switch kind {
	case "pass":
		return compileReconcile(words[0], rest)
	case "history":
		return compileHistory(words[0], rest)
	case "envelope":
		return compileEnvelope(words[0], rest)
	case "versions":
		return compileVersions(words)
	}
	if run, known, err := compileMove(words[0], rest); known {
		return run, err
	}
	return compileTrace(words[0], rest)
}

// compileTrace compiles a check of the events that the last move caused.
func compileTrace(word string, rest []string) (runFunc, error) {
	text := strings.Trim(strings.Join(rest, " "), `"`)
	switch word {
	case "deletions":
		want, err := numbers(rest)
		return func(s *state) error { return corpustest.Compare(word, s.trace.DeletedOrdinals(), want) }, err
	case "creations":
		want, err := numbers(rest)
		return func(s *state) error { return corpustest.Compare(word, s.trace.CreatedOrdinals(), want) }, err
	case "least-ready":
		want, err := numbers(rest)
		return func(s *state) error { return corpustest.Compare(word, []int{s.trace.MinReady()}, want) }, err
	case "revisions":
		ordinal, err := numbers(rest[:min(1, len(rest))])
		return func(s *state) error {
			return corpustest.Compare(word, s.trace.RevisionSequence(ordinal[0]), rest[1:])
		}, err
	case "pods":
		return func(s *state) error {
			return corpustest.Compare(word, pods(s.c.Spec.Start, s.trace.FinalRow().Pods), rest)
		}, nil
	case "current":
		return func(s *state) error { return corpustest.Compare(word, s.trace.FinalCurrentRevision, text) }, nil
	case "waits":
		return func(s *state) error { return corpustest.Compare(word, cmp.Or(s.trace.WaitingFor, "none"), text) }, nil
	}
	return nil, fmt.Errorf("unknown line %q (known: deletions, creations, least-ready, revisions, pods, current, waits)", word)
}

// pods formats the pods in the syntax of the corpus files.
func pods(start int, all map[int]statefulset.Pod) []string {
	out := []string{}
	for _, ordinal := range slices.Sorted(maps.Keys(all)) {
		for len(out) < ordinal-start {
			out = append(out, ".")
		}
		out = append(out, all[ordinal].String())
	}
	if len(out) == 0 {
		return []string{"none"}
	}
	return out
}

// compileMove parses a move; known is false if the line is a check.
func compileMove(word string, rest []string) (run runFunc, known bool, err error) {
	if word == "template" && len(rest) == 1 {
		return move(statefulset.SetTemplate(rest[0])), true, nil
	}
	if word == "release" && len(rest) == 1 {
		return move(statefulset.SetControllerVersion(rest[0])), true, nil
	}
	making, ok := map[string]func(int) statefulset.UserMove{
		"partition": statefulset.SetPartition, "replicas": statefulset.SetReplicas,
		"delete": statefulset.DeletePod, "fail": statefulset.FailPod, "unready": statefulset.UnreadyPod,
	}[word]
	if !ok {
		return nil, false, nil
	}
	n, err := numbers(rest)
	if err != nil || len(n) != 1 {
		return nil, true, fmt.Errorf("%s N", word)
	}
	return move(making(n[0])), true, nil
}

func move(m statefulset.UserMove) runFunc {
	return func(s *state) error {
		s.world.ResetTrace()
		err := m.Apply(s.world)
		s.settle()
		return err
	}
}

// compileReconcile parses the expected result of one reconcile: "does delete 4, create 3 at v2",
// "does nothing" or "waits ordinal 2 to be available".
func compileReconcile(word string, rest []string) (runFunc, error) {
	if word != "does" && word != "waits" || len(rest) == 0 {
		return nil, fmt.Errorf("expected: does ACTIONS, or waits TEXT")
	}
	want := strings.Join(rest, " ")
	return func(s *state) error {
		set := s.set
		set.Template, set.Current = statefulset.NewRevision, statefulset.OldRevision
		pass := s.rules.Reconcile(statefulset.View{Set: set, Pods: s.c.Pods})
		got := cmp.Or(pass.WaitingFor, "none")
		if word == "does" {
			var actions []string
			for _, a := range pass.Actions {
				actions = append(actions, a.String())
			}
			got = cmp.Or(strings.Join(actions, ", "), "nothing")
		}
		return corpustest.Compare(word, got, want)
	}, nil
}

// compileEnvelope reads least-ready, deletions, and "creations ordered" or "any".
func compileEnvelope(word string, rest []string) (runFunc, error) {
	if word == "creations" && len(rest) == 1 && (rest[0] == "ordered" || rest[0] == "any") {
		return func(s *state) error {
			return corpustest.Compare(word, s.rules.UpdateBoundsFor(s.c.Spec).CreationsOrdered, rest[0] == "ordered")
		}, nil
	}
	want, err := numbers(rest)
	switch word {
	case "least-ready":
		return func(s *state) error {
			return corpustest.Compare(word, []int{s.rules.UpdateBoundsFor(s.c.Spec).MinReady}, want)
		}, err
	case "deletions":
		return func(s *state) error {
			return corpustest.Compare(word, s.rules.UpdateBoundsFor(s.c.Spec).DeletedOrdinals, want)
		}, err
	}
	return nil, fmt.Errorf("unknown line %q (known: least-ready, deletions, creations ordered, creations any)", word)
}

// compileVersions reads "v1.37.2 is GROUP", or near, and "maxUnavailable=true".
func compileVersions(words []string) (runFunc, error) {
	if len(words) < 3 || words[1] != "is" && words[1] != "near" {
		return nil, fmt.Errorf("VERSION is|near GROUP [maxUnavailable=BOOL]")
	}
	_, err := corpustest.ParseGroup(words[2], statefulset.Groups())
	return func(*state) error {
		rules, known := statefulset.RulesFor(words[0])
		if err := corpustest.CheckReleaseGroup(words, rules.Group, known); err != nil {
			return err
		}
		if got := "maxUnavailable=" + strconv.FormatBool(rules.MaxUnavailableGateEnabled); len(words) > 3 && got != words[3] {
			return fmt.Errorf("%s: %s, want %s", words[0], got, words[3])
		}
		return nil
	}, err
}
