package rollouts_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/rollouts"
)

// Case is one test case of a corpus file. It runs for each release group that the file declares
// before it.
type Case struct {
	*corpustest.Block[*state]
	VersionGroups   []rollouts.ReleaseGroup
	Spec            rollouts.Spec
	RollbackOptions rollouts.RollbackOptions
	ReplicaSets     []rollouts.ReplicaSet
}

// Check runs the case under rules and returns its failures, each with file and line.
func (c Case) Check(rules rollouts.ReleaseRules) []error {
	s := &state{c: c, rules: rules}
	if c.Kind == "rollback" {
		s.trace = rollouts.SimulateRollback(rules, c.Spec, c.RollbackOptions).Trace
	} else {
		s.machine = rollouts.NewMachine(rules, c.Spec)
	}
	return c.Run(s, string(rules.Group)+": ")
}

// Parse reads a corpus file. Every error has the form file:line: message.
func Parse(file, text string) ([]Case, error) {
	p := &parser{groups: rollouts.Groups()}
	grammar := corpustest.Grammar[Case, *state]{ParseDeclaration: p.declare, BeginCase: p.begin, CompileLine: compile}
	return grammar.Parse(file, text)
}

type parser struct {
	groups  []rollouts.ReleaseGroup
	spec    rollouts.Spec
	hasSpec bool
}

func (p *parser) declare(words []string) error {
	switch words[0] {
	case "rollout":
		p.spec, p.hasSpec = rollouts.Spec{Replicas: 1, Routing: rollouts.RoutingServices}, true
		return corpustest.ParseFields(&p.spec, words[1:], setSpec)
	case "versions":
		groups, err := corpustest.ParseVersionGroups(words[1:], rollouts.Groups())
		p.groups = groups
		return err
	}
	return fmt.Errorf("unknown word %q (known: rollout, versions, at)", words[0])
}

func (p *parser) begin(block *corpustest.Block[*state], words []string) (Case, error) {
	if len(words) == 0 {
		return Case{}, fmt.Errorf("at what? (known: %s)", kinds)
	}
	c := Case{Block: block, VersionGroups: p.groups, Spec: p.spec}
	var err error
	switch c.Kind {
	case "rollback":
		c.RollbackOptions, err = parseOptions(words[1:])
	case "window":
		c.ReplicaSets, err = parseSets(words[1:])
	case "script", "count", "basic", "versions":
		if len(words) > 1 {
			err = fmt.Errorf("at %s takes no arguments", c.Kind)
		}
	default:
		err = fmt.Errorf("unknown case %q (known: %s)", c.Kind, kinds)
	}
	if err == nil && !p.hasSpec && c.Kind != "versions" {
		err = fmt.Errorf("a rollout line must come first")
	}
	if err != nil {
		return Case{}, err
	}
	return c, nil
}

const kinds = "rollback, script, count, basic, window, versions"

// These limits keep a typo from causing a long run.
const (
	maxNumber = corpustest.NumberLimit(100000)
	maxSteps  = 100
)

func setSpec(spec *rollouts.Spec, key, value string) (err error) {
	switch key {
	case "replicas":
		spec.Replicas, err = maxNumber.Parse(value)
	case "minPods":
		spec.MinPodsPerReplicaSet, err = maxNumber.Parse(value)
	case "window":
		spec.RollbackWindowRevisions, err = maxNumber.Parse(value)
	case "scaleDownDelay":
		spec.ScaleDownDelaySeconds, err = maxNumber.Parse(value)
	case "abortScaleDownDelay":
		var n int
		n, err = maxNumber.Parse(value)
		spec.AbortScaleDownDelaySeconds = &n
	case "progressDeadline":
		spec.ProgressDeadlineSeconds, err = maxNumber.Parse(value)
	case "progressDeadlineAbort":
		spec.ProgressDeadlineAbort, err = strconv.ParseBool(value)
	case "maxSurge", "maxUnavailable":
		var n int
		n, err = maxNumber.Parse(value)
		if key == "maxSurge" {
			spec.MaxSurge = &n
		} else {
			spec.MaxUnavailable = &n
		}
	case "dynamicStableScale":
		spec.DynamicStableScale, err = strconv.ParseBool(value)
	case "routes":
		spec.RoutesOmitted = value == "omitted"
		if value != "omitted" && value != "listed" {
			err = fmt.Errorf("%q is neither listed nor omitted", value)
		}
	case "blueGreen":
		err = setBlueGreen(spec, value)
	case "steps":
		spec.Steps, err = parseSteps(value)
	case "threshold":
		spec.ReplicaProgressThreshold, err = parseThreshold(value)
	case "routing":
		spec.Routing = rollouts.Routing(value)
		if !slices.Contains([]rollouts.Routing{rollouts.RoutingServices, rollouts.RoutingSubsets, rollouts.RoutingNone}, spec.Routing) {
			err = fmt.Errorf("%q is none of services, subsets and none", value)
		}
	default:
		err = fmt.Errorf("unknown field (known: replicas, minPods, steps, routing, window, " +
			"scaleDownDelay, abortScaleDownDelay, dynamicStableScale, threshold, routes, blueGreen, maxSurge, maxUnavailable, progressDeadline, progressDeadlineAbort)")
	}
	return err
}

// setBlueGreen reads "auto", or a list of "approval", "seconds:5" and "preview:1".
func setBlueGreen(spec *rollouts.Spec, value string) error {
	spec.BlueGreen = &rollouts.BlueGreen{}
	for _, word := range strings.Split(value, ",") {
		key, text, has := strings.Cut(word, ":")
		n := 0
		if has {
			var err error
			if n, err = maxNumber.Parse(text); err != nil {
				return err
			}
		}
		switch {
		case word == "auto":
		case word == "approval":
			spec.BlueGreen.RequiresManualPromotion = true
		case key == "seconds" && has:
			spec.BlueGreen.AutoPromotionSeconds = n
		case key == "preview" && has:
			spec.BlueGreen.PreviewReplicas = &n
		default:
			return fmt.Errorf("%q is none of auto, approval, seconds:N, preview:N", word)
		}
	}
	return nil
}

func parseThreshold(value string) (*rollouts.ReplicaProgressThreshold, error) {
	unit, n, _ := strings.Cut(value, ":")
	t := rollouts.ReplicaProgressThreshold{Type: rollouts.ThresholdType(unit)}
	if t.Type != rollouts.ThresholdPods && t.Type != rollouts.ThresholdPercent {
		return nil, fmt.Errorf("%q is neither pods:N nor percent:N", value)
	}
	var err error
	t.Value, err = maxNumber.Parse(n)
	return &t, err
}

func parseSteps(value string) ([]rollouts.CanaryStep, error) {
	if value == "none" {
		return nil, nil
	}
	var steps []rollouts.CanaryStep
	for _, word := range strings.Split(value, ",") {
		step, err := parseStep(word)
		if err != nil {
			return nil, err
		}
		steps = append(steps, step)
	}
	if len(steps) > maxSteps {
		return nil, fmt.Errorf("more than %d steps", maxSteps)
	}
	return steps, nil
}

func parseStep(word string) (rollouts.CanaryStep, error) {
	key, value, _ := strings.Cut(word, "=")
	bad := fmt.Errorf("unknown step %q (known: 5, pause, pause=1s, pause=forever, scale=3, scale=30%%, scale=match, analysis, header, header=off)", word)
	switch {
	case word == "pause":
		return rollouts.PauseFor(1), nil
	case word == "pause=forever":
		return rollouts.PauseForever(), nil
	case word == "scale=match":
		return rollouts.ScaleMatchWeight(), nil
	case word == "analysis":
		return rollouts.AnalysisStep(), nil
	case word == "header":
		return rollouts.CanaryStep{Header: rollouts.HeaderSet}, nil
	case word == "header=off":
		return rollouts.CanaryStep{Header: rollouts.HeaderRemoved}, nil
	case key == "pause":
		n, err := maxNumber.Parse(strings.TrimSuffix(value, "s"))
		return rollouts.PauseFor(n), err
	case key == "scale" && strings.HasSuffix(value, "%"):
		n, err := maxNumber.Parse(strings.TrimSuffix(value, "%"))
		return rollouts.ScaleToWeight(n), err
	case key == "scale":
		n, err := maxNumber.Parse(value)
		return rollouts.ScaleTo(n), err
	}
	n, err := maxNumber.Parse(word)
	if err != nil || n > 100 {
		return rollouts.CanaryStep{}, bad
	}
	return rollouts.SetWeight(n), nil
}

func parseOptions(words []string) (rollouts.RollbackOptions, error) {
	var o rollouts.RollbackOptions
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		switch key {
		case "old-still-up":
			o.OldPodsStillRunning = true
		case "promote-full-first":
			o.PromoteFullBeforeFirstPod = true
		case "promote-pauses":
			o.PromotePauses = true
		case "abort", "stable-available":
			n, err := maxNumber.Parse(value)
			if err != nil {
				return o, fmt.Errorf("%s: %w", key, err)
			}
			if key == "abort" {
				o.AbortAtWeight = &n
			} else {
				o.AvailableStablePods = &n
			}
		default:
			return o, fmt.Errorf("unknown option %q (known: old-still-up, abort=N, promote-full-first, promote-pauses, stable-available=N)",
				word)
		}
	}
	return o, nil
}

// parseSets parses "v1:0 v2:10 x1:20:experiment": versions and their creation times.
func parseSets(words []string) ([]rollouts.ReplicaSet, error) {
	var sets []rollouts.ReplicaSet
	for _, word := range words {
		parts := strings.Split(word, ":")
		if len(parts) < 2 || len(parts) > 3 || len(parts) == 3 && parts[2] != "experiment" {
			return nil, fmt.Errorf("%q is not version:second[:experiment]", word)
		}
		born, err := maxNumber.Parse(parts[1])
		if err != nil {
			return nil, err
		}
		sets = append(sets, rollouts.ReplicaSet{Version: parts[0], CreatedAtSeconds: born, BelongsToExperiment: len(parts) == 3})
	}
	return sets, nil
}
