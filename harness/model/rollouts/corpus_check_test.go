package rollouts_test

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/rollouts"
)

// state holds the model's state while one test case runs.
type state struct {
	c       Case
	rules   rollouts.ReleaseRules
	trace   rollouts.Trace    // the whole rollback or, in a script case, the reconciles since the last move
	machine *rollouts.Machine // set only in script cases
}

type runFunc = func(*state) error

// compile turns a line into a check, so that a typo is found at parse time.
func compile(kind string, words []string) (runFunc, error) {
	switch kind {
	case "count":
		return compileCount(words)
	case "basic":
		return compileBasic(words)
	case "window":
		return compileWindow(words)
	case "versions":
		return compileVersions(words)
	}
	if kind == "script" {
		if run, known, err := compileMove(words); known {
			return run, err
		}
	}
	return compileTrace(words)
}

// compileTrace checks the reconciles of a rollback, or those since a script's last move.
func compileTrace(words []string) (runFunc, error) {
	rest := words[1:]
	text := strings.Trim(strings.Join(rest, " "), `"`)
	switch words[0] {
	case "weight":
		want, err := maxNumber.ParseAll(rest)
		return func(s *state) error { return s.compare("weight", s.trace.WeightSequence(), want) }, err
	case "size":
		if len(rest) < 2 {
			return nil, fmt.Errorf("expected: size VERSION and one N or more")
		}
		want, err := maxNumber.ParseAll(rest[1:])
		return func(s *state) error {
			return s.compare("size of "+rest[0], s.trace.SizeSequence(rest[0]), want)
		}, err
	case "active":
		return compileSelected("active", rest, func(r rollouts.Row) string { return r.ActiveSelector })
	case "preview":
		return compileSelected("preview", rest, func(r rollouts.Row) string { return r.PreviewSelector })
	case "max-weight-below-replicas":
		return compileMax(rest)
	case "completed":
		return func(s *state) error { return completed(s, text) }, nil
	case "error":
		return func(s *state) error { return hasError(s, text) }, nil
	case "invalid":
		return func(s *state) error {
			if !strings.Contains(s.trace.SetUpError, text) || s.trace.SetUpError == "" {
				return fmt.Errorf("invalid is %q, want %q", s.trace.SetUpError, text)
			}
			return nil
		}, nil
	case "event":
		return compileEvent(rest)
	case "because":
		return func(s *state) error { return because(s, text) }, nil
	case "final":
		return compileFinal(rest)
	}
	return nil, fmt.Errorf("unknown line %q (known: weight, size, active, preview, max-weight-below-replicas, completed, error, invalid, event, because, final)", words[0])
}

// compileSelected compares the versions that a Service selects, one after the other.
func compileSelected(name string, want []string, of func(rollouts.Row) string) (runFunc, error) {
	if len(want) == 0 {
		return nil, fmt.Errorf("expected: %s and one VERSION or more", name)
	}
	return func(s *state) error {
		got := []string{of(s.trace.InitialRow)}
		for _, r := range s.trace.Rows {
			if v := of(r); v != got[len(got)-1] {
				got = append(got, v)
			}
		}
		return corpustest.Compare(name, got, want)
	}, nil
}

func (s *state) valid() error {
	if s.trace.SetUpError != "" {
		return fmt.Errorf("cannot be simulated: %s", s.trace.SetUpError)
	}
	return nil
}

// compare is like corpustest.Compare, but fails first if the simulation could not be set up.
func (s *state) compare(name string, got, want any) error {
	return cmp.Or(s.valid(), corpustest.Compare(name, got, want))
}

// compileMax reads "100 at 1 of 20": weight, available pods and size at that moment; or "0".
func compileMax(words []string) (runFunc, error) {
	if len(words) == 1 {
		words = []string{words[0], "at", "0", "of", "0"}
	}
	if len(words) != 5 || words[1] != "at" || words[3] != "of" {
		return nil, fmt.Errorf("max-weight-below-replicas WEIGHT at AVAILABLE of SIZE")
	}
	want, err := maxNumber.ParseAll([]string{words[0], words[2], words[4]})
	return func(s *state) error {
		weight, available, size := s.trace.MaxWeightBelowAvailablePods("v1", s.c.Spec.Replicas)
		return s.compare("max weight, available, size", []int{weight, available, size}, want)
	}, err
}

func completed(s *state, want string) error {
	reason, _ := s.trace.CompletionMessage()
	return s.compare("completed", cmp.Or(reason, "none"), want)
}

func hasError(s *state, want string) error {
	got := strings.Join(s.trace.Errors(), "; ")
	if want == "none" && got == "" {
		return nil
	}
	if want == "none" || want == "" || !strings.Contains(got, want) {
		return fmt.Errorf("error is %q, want %q", got, want)
	}
	return nil
}

func compileEvent(words []string) (runFunc, error) {
	if len(words) != 2 {
		return nil, fmt.Errorf("event REASON COUNT")
	}
	want, err := maxNumber.Parse(words[1])
	return func(s *state) error {
		return corpustest.Compare("the number of events "+words[0], s.trace.CountEvents(words[0]), want)
	}, err
}

// because checks the source reference of the first trace row that has the highest canary weight.
func because(s *state, want string) error {
	var best rollouts.Row
	for _, r := range s.trace.Rows {
		if r.CanaryWeight > best.CanaryWeight || best.ReconcileNumber == 0 {
			best = r
		}
	}
	if got := best.Basis.String(); !strings.HasPrefix(got, want) || want == "" {
		return fmt.Errorf("largest weight %d is because of %q, want %q", best.CanaryWeight, got, want)
	}
	return nil
}

// compileFinal reads key=value pairs about the last row.
func compileFinal(words []string) (runFunc, error) {
	for _, w := range words {
		key, value, ok := strings.Cut(w, "=")
		if !ok || key == "" || value == "" {
			return nil, fmt.Errorf("%q is not key=value", w)
		}
	}
	if len(words) == 0 {
		return nil, fmt.Errorf("expected: final and one key=value or more")
	}
	return func(s *state) error {
		if err := s.valid(); err != nil {
			return err
		}
		for _, w := range words {
			key, want, _ := strings.Cut(w, "=")
			if got := field(s.trace.FinalRow(), key); got != want {
				return fmt.Errorf("final %s is %s, want %s", key, got, want)
			}
		}
		return nil
	}, nil
}

// field returns the row value that a corpus key names. Any other key is a version name.
func field(r rollouts.Row, key string) string {
	switch key {
	case "weight":
		return strconv.Itoa(r.CanaryWeight)
	case "stable":
		return r.StableVersion
	case "current":
		return r.CurrentVersion
	case "index":
		return strconv.Itoa(r.StepIndex)
	case "abort":
		return strconv.FormatBool(r.Abort)
	case "paused":
		return strconv.FormatBool(r.Paused)
	case "phase":
		return r.Phase
	case "branch":
		return r.WeightDecisionBranch
	case "held":
		return cmp.Or(r.WeightBlockedBy, "none")
	case "canaryService":
		return cmp.Or(r.CanaryService, "none")
	case "stableService":
		return cmp.Or(r.StableService, "none")
	case "header":
		return strconv.FormatBool(r.HasHeaderRoute)
	case "active":
		return cmp.Or(r.ActiveSelector, "none")
	case "previewed":
		return cmp.Or(r.PreviewSelector, "none")
	case "canarySubset":
		return cmp.Or(r.Subsets.Canary, "none")
	case "stableSubset":
		return cmp.Or(r.Subsets.Stable, "none")
	}
	for _, size := range r.SizeByVersion {
		if size.Version == key {
			return strconv.Itoa(size.Pods)
		}
	}
	return "unknown"
}
