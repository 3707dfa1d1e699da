package check

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// evaluation is the result of one rule for one spec and replica count. unsupported is set if the
// rule's scenario rejects the input.
type answer struct {
	harms   []findings.Harm
	refused error
	// replicas is the evaluated replica count, capped at the scenario's maximum.
	replicas int
}

// worse reports whether a has a violation that is absent from than or milder there.
func (a answer) worse(than answer) bool {
	return slices.ContainsFunc(a.harms, func(h findings.Harm) bool {
		return !slices.ContainsFunc(than.harms, func(other findings.Harm) bool {
			return other.Guard == h.Guard && other.End == h.End && other.Worst >= h.Worst
		})
	})
}

// evaluator evaluates rules against the model of one Argo Rollouts version and caches the results.
type asker struct {
	version            string
	questions, answers sync.Map
}

// once returns the cached result for key, calling do at most once even under concurrency.
func once[T any](m *sync.Map, key string, do func() T) T {
	first, _ := m.LoadOrStore(key, sync.OnceValue(do))
	return first.(func() T)()
}

func (a *asker) ask(s *Situation, of *specimen, replicas int) answer {
	return once(&a.answers, fmt.Sprintf("%s %d %s", s.ID, replicas, of.key), func() answer { return a.question(s, of).answer(a.version, replicas) })
}

// errNotApplicable means that the Rollout does not use the feature that the rule tests.
var errNotThere = errors.New("the Rollout has nothing that this is about")

// query is a rule bound to a spec, for any replica count.
type question struct {
	*Situation
	scenario scenario.Scenario
	params   any
	// sets are the rule's parameters as NAME=VALUE. Those that depend on the replica count are not
	// yet applied to params.
	sets []string
	// maxReplicas is the highest replica count that the scenario supports.
	most int
	err  error
}

// queryFor builds a query. The spec supplies the parameters that the rule does not set.
func (a *asker) question(s *Situation, of *specimen) question {
	return once(&a.questions, s.ID+" "+of.key, func() question {
		out := question{Situation: s}
		out.err = out.read(of)
		return out
	})
}

func (q *question) read(of *specimen) (err error) {
	if q.scenario, err = scenarios.Get(q.Scenario); err != nil {
		return err
	}
	read, err := of.read()
	if err != nil {
		return fmt.Errorf("%w: %w", errNotThere, err)
	}
	q.params = q.scenario.Defaults()
	for _, p := range scenario.Describe(q.params) {
		if p.Name == "replicas" {
			if _, err := fmt.Sscanf(p.Bounds, "%d to %d", new(int), &q.most); err != nil {
				return fmt.Errorf("replicas of %s: %w", q.Scenario, err)
			}
		}
	}
	given := []string{"replicas"}
	for _, set := range q.Set {
		set = of.moves().Replace(set)
		name, _, _ := strings.Cut(set, "=")
		if q.Behind != "" && read.Sets(name) || strings.Contains(set, onTheWay) {
			return errNotThere
		}
		q.sets, given = append(q.sets, set), append(given, name)
		if !strings.Contains(set, "{") {
			if q.params, err = with(q.params, set); err != nil {
				return err
			}
		}
	}
	err = read.Fill(q.params, func(param string) bool { return slices.Contains(given, param) })
	if errors.As(err, new(rolloutspec.OtherStrategy)) {
		return errNotThere
	}
	return err
}

// paramsFor returns the scenario's parameters and the rule's settings for a replica count.
func (q question) sized(replicas int) (params any, sets []string, err error) {
	if q.err != nil {
		return nil, nil, q.err
	}
	params, err = scenario.With(q.params, "replicas", strconv.AppendInt(nil, int64(replicas), 10))
	for _, set := range q.sets {
		whole := size(replicas).Replace(set)
		if sets = append(sets, whole); err == nil && whole != set {
			params, err = with(params, whole)
		}
	}
	return params, sets, err
}

// withParam returns params with one NAME=VALUE setting applied.
func with(params any, set string) (any, error) {
	name, value, _ := strings.Cut(set, "=")
	doc, err := strictyaml.ParseValue(set, name, value)
	if err != nil {
		return nil, err
	}
	raw, err := doc.Root().Find(name).JSON()
	if err != nil {
		return nil, err
	}
	return scenario.With(params, name, raw)
}

// evaluate runs the scenario's prediction for a replica count.
func (q question) answer(version string, replicas int) answer {
	replicas = min(replicas, q.most)
	params, _, err := q.sized(replicas)
	if err != nil {
		return answer{refused: err}
	}
	p, err := scenario.Ask(q.scenario, input(params, version))
	if err != nil {
		return answer{refused: err}
	}
	return answer{harms: q.harms(p, replicas), replicas: replicas}
}

// kubernetesVersion is the release whose model is used for Deployments and StatefulSets.
var kubernetes = toolchain.ByName(scenario.Kubernetes).Default

// input returns the scenario input for a version of Argo Rollouts.
func input(params any, version string) scenario.Input {
	return scenario.Input{Params: params, Versions: map[string]string{scenario.ArgoRollouts: version, scenario.Kubernetes: kubernetes}, On: cluster.Offered(cluster.Embedded)}
}

// violations returns the guards and final values that a prediction violates.
func (s *Situation) harms(p judge.Prediction, replicas int) []findings.Harm {
	var out []findings.Harm
	for _, g := range p.Guards {
		if g.Expected != nil && *g.Expected > g.Limit && (slices.Contains(guards, g.ID) || slices.Contains(s.Guards, g.ID)) {
			out = append(out, findings.Harm{Guard: g.ID, Worst: *g.Expected, Limit: g.Limit})
		}
	}
	for _, end := range s.Ends {
		i := slices.IndexFunc(p.Claims, func(c judge.Claim) bool { return c.ID == end.Claim })
		if i < 0 {
			continue
		}
		values := strings.Split(p.Claims[i].Check.Predicted(), " → ")
		if last := values[len(values)-1]; last != size(replicas).Replace(end.Value) {
			out = append(out, findings.Harm{End: end.Else, Claim: fmt.Sprintf("%s is %s", end.Claim, last)})
		}
	}
	return out
}
