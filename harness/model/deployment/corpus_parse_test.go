package deployment_test

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/deployment"
)

// Case is one test case of a corpus file, with the Deployment spec that the file declares before
// it.
type Case struct {
	*corpustest.Block[*state]
	Spec deployment.Spec

	sets  []deployment.ReplicaSet
	chaos deployment.PodFailureLimits
	limit int
}

type runFunc = func(*state) error

// Check runs the case and returns its failures, each with file and line.
func (c Case) Check() []error {
	s := newState(c)
	return c.Run(s, "")
}

// Parse reads a corpus file. Every error has the form file:line: message.
func Parse(file, text string) ([]Case, error) {
	p := &parser{}
	grammar := corpustest.Grammar[Case, *state]{ParseDeclaration: p.declare, BeginCase: p.begin, CompileLine: compile}
	return grammar.Parse(file, text)
}

type parser struct {
	spec deployment.Spec
}

func (p *parser) declare(words []string) error {
	if words[0] != "deployment" {
		return fmt.Errorf("unknown word %q (known: deployment, at)", words[0])
	}
	p.spec = deployment.Spec{Surge: deployment.Percent(25), Unavailable: deployment.Percent(25)}
	return corpustest.ParseFields(&p.spec, words[1:], setSpec)
}

const kinds = "fenceposts, pass, play, explore, history, versions"

func (p *parser) begin(block *corpustest.Block[*state], words []string) (Case, error) {
	if len(words) == 0 {
		return Case{}, fmt.Errorf("at what? (known: %s)", kinds)
	}
	c := Case{Block: block, Spec: p.spec, limit: deployment.KeepAllRevisions}
	if !strings.Contains(" "+kinds+",", " "+c.Kind+",") {
		return Case{}, fmt.Errorf("unknown case %q (known: %s)", c.Kind, kinds)
	}
	if c.Kind == "explore" {
		c.Spec.TemplateVersion = "v2"
	}
	for _, word := range words[1:] {
		if err := c.option(word); err != nil {
			return Case{}, err
		}
	}
	return c, nil
}

// option parses one word of a test case's first line, which is either a setting or a ReplicaSet.
func (c *Case) option(word string) (err error) {
	key, value, _ := strings.Cut(word, "=")
	switch {
	case word == "paused":
		c.Spec.Paused = true
	case key == "new":
		c.Spec.TemplateVersion = value
	case key == "was" && c.Kind == "pass":
		return c.annotate(value)
	case key == "losses":
		c.chaos.MaxAvailabilityLosses, err = maxNumber.Parse(value)
	case word == "ready=none":
		c.chaos.MaxAvailableNewPods = deployment.NoneReady
	case key == "ready":
		c.chaos.MaxAvailableNewPods, err = maxNumber.Parse(value)
	case key == "limit" && c.Kind == "history":
		c.limit, err = maxNumber.Parse(value)
	case c.Kind == "pass" || c.Kind == "explore":
		var r deployment.ReplicaSet
		r, err = parseSet(word)
		r.CreationTime = int64(len(c.sets) + 1)
		r.DesiredReplicasAnnotation, r.MaxReplicasAnnotation = c.Spec.Replicas, c.Spec.MaxTotalReplicas()
		c.sets = append(c.sets, r)
	default:
		err = fmt.Errorf("at %s takes no %q", c.Kind, word)
	}
	return err
}

// annotate sets the ReplicaSets' annotations from "5+2" (replicas and surge when they were last
// scaled) or "none".
func (c *Case) annotate(value string) error {
	desired, maximum := deployment.NoAnnotation, deployment.NoAnnotation
	if value != "none" {
		a, b, _ := strings.Cut(value, "+")
		var err error
		if desired, err = maxNumber.Parse(a); err != nil {
			return err
		}
		if maximum, err = maxNumber.Parse("0" + b); err != nil {
			return err
		}
		maximum += desired
	}
	for i := range c.sets {
		c.sets[i].DesiredReplicasAnnotation, c.sets[i].MaxReplicasAnnotation = desired, maximum
	}
	return nil
}

// parseSet parses "v1=8/10" (available/desired pods) or "v1=3/8/10" (available/existing/desired).
func parseSet(word string) (deployment.ReplicaSet, error) {
	name, value, ok := strings.Cut(word, "=")
	parts := strings.Split(value, "/")
	if !ok || name == "" || len(parts) < 2 || len(parts) > 3 {
		return deployment.ReplicaSet{}, fmt.Errorf("%q is not VERSION=AVAILABLE/WANTED", word)
	}
	n, err := maxNumber.ParseAll(parts)
	if err != nil {
		return deployment.ReplicaSet{}, err
	}
	r := deployment.ReplicaSet{Name: name, Available: n[0], StatusReplicas: n[len(n)-1], Replicas: n[len(n)-1]}
	if len(n) == 3 {
		r.StatusReplicas = n[1]
	}
	r.ExistingPods = r.StatusReplicas
	return r, nil
}

func setSpec(spec *deployment.Spec, key, value string) (err error) {
	switch key {
	case "replicas":
		spec.Replicas, err = maxNumber.Parse(value)
	case "surge":
		spec.Surge, err = deployment.ParseIntOrPercent(value)
	case "unavailable":
		spec.Unavailable, err = deployment.ParseIntOrPercent(value)
	case "recreate":
		spec.UsesRecreateStrategy = true
	default:
		err = fmt.Errorf("unknown field (known: replicas, surge, unavailable, recreate)")
	}
	return err
}

// maxNumber keeps a typo from causing a long run.
const maxNumber corpustest.NumberLimit = 10_000
