package statefulset_test

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/intorpercent"
	"reckon.dev/reckon/harness/model/statefulset"
)

// Case is one test case of a corpus file. It runs for each release group that the file declares
// before it.
type Case struct {
	*corpustest.Block[*state]
	VersionGroups      []statefulset.ReleaseGroup
	Spec               statefulset.Spec
	NeverReadyOrdinals []int
	Pods               map[int]statefulset.Pod
}

// Check runs the case under rules and returns its failures, each with file and line.
func (c Case) Check(rules statefulset.ReleaseRules) []error {
	s := newState(c, rules)
	return c.Run(s, string(rules.Group)+": ")
}

// Parse reads a corpus file. Every error has the form file:line: message.
func Parse(file, text string) ([]Case, error) {
	p := &parser{groups: statefulset.Groups()}
	grammar := corpustest.Grammar[Case, *state]{ParseDeclaration: p.declare, BeginCase: p.begin, CompileLine: compile}
	return grammar.Parse(file, text)
}

type parser struct {
	groups  []statefulset.ReleaseGroup
	spec    statefulset.Spec
	hasSpec bool
}

func (p *parser) declare(words []string) (err error) {
	switch words[0] {
	case "set":
		p.spec, p.hasSpec = statefulset.Spec{Replicas: 1, Policy: statefulset.OrderedReady}, true
		return corpustest.ParseFields(&p.spec, words[1:], setSpec)
	case "versions":
		p.groups, err = corpustest.ParseVersionGroups(words[1:], statefulset.Groups())
		return err
	}
	return fmt.Errorf("unknown word %q (known: set, versions, at)", words[0])
}

const kinds = "script, pass, history, envelope, versions"

func (p *parser) begin(block *corpustest.Block[*state], words []string) (Case, error) {
	var err error
	if len(words) == 0 || !slices.Contains(strings.Split(kinds, ", "), words[0]) {
		return Case{}, fmt.Errorf("at what? (known: %s)", kinds)
	}
	c := Case{Block: block, VersionGroups: p.groups, Spec: p.spec}
	if !p.hasSpec && c.Kind != "versions" {
		return Case{}, fmt.Errorf("a set line must come first")
	}
	switch rest := words[1:]; {
	case c.Kind == "pass":
		c.Pods, err = parsePods(p.spec, rest)
	case c.Kind == "script" && len(rest) == 1 && strings.HasPrefix(rest[0], "stuck="):
		c.NeverReadyOrdinals, err = numbers(strings.Split(rest[0][len("stuck="):], ","))
	case len(rest) > 0:
		err = fmt.Errorf("at %s does not take %q", c.Kind, rest)
	}
	return c, err
}

// maxNumber keeps a typo from causing a long run.
const maxNumber corpustest.NumberLimit = 2000

// numbers parses a list of pod ordinals. The word "none" means an empty list.
func numbers(words []string) ([]int, error) {
	if len(words) == 1 && words[0] == "none" {
		return nil, nil
	}
	return maxNumber.ParseAll(words)
}

func setSpec(spec *statefulset.Spec, key, value string) (err error) {
	switch key {
	case "replicas":
		spec.Replicas, err = maxNumber.Parse(value)
	case "start":
		spec.Start, err = maxNumber.Parse(value)
	case "partition":
		spec.Partition, err = maxNumber.Parse(value)
	case "maxUnavailable":
		spec.MaxUnavailable, err = intorpercent.Parse(value)
	case "policy":
		spec.Policy = statefulset.PodManagementPolicy(value)
		if spec.Policy != statefulset.OrderedReady && spec.Policy != statefulset.Parallel {
			err = fmt.Errorf("%q is neither OrderedReady nor Parallel", value)
		}
	case "onDelete":
		spec.OnDelete = true
	case "bare":
		spec.Bare = true
	default:
		err = fmt.Errorf("unknown field")
	}
	return err
}

// parsePods reads "v1 v1? . v2-" from the first ordinal, as statefulset.Pod writes them.
func parsePods(spec statefulset.Spec, words []string) (map[int]statefulset.Pod, error) {
	if len(words) == 0 {
		return nil, fmt.Errorf("pods are missing")
	}
	pods := map[int]statefulset.Pod{}
	for i, w := range words {
		if w == "." {
			continue
		}
		revision := strings.TrimRight(w, "?+-!")
		pod := statefulset.Pod{Revision: revision, Ready: true, Available: true}
		switch w[len(revision):] {
		case "":
		case "?":
			pod.Ready, pod.Available = false, false
		case "+":
			pod.Available = false
		case "-":
			pod.Terminating = true
		case "!":
			pod.Ready, pod.Available, pod.Failed = false, false, true
		default:
			return nil, fmt.Errorf("%q is not a revision, which one of ? + - ! may follow", w)
		}
		pods[spec.Start+i] = pod
	}
	return pods, nil
}
