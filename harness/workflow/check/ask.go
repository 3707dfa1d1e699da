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

// answer is what a situation does to a specimen of some size. Refused is why its scenario
// does not take it.
type answer struct {
	harms   []findings.Harm
	refused error
	// replicas is the size that was asked about: the most that the scenario takes, or less.
	replicas int
}

// worse says whether there is a harm that another answer has not, or not as much of.
func (a answer) worse(than answer) bool {
	return slices.ContainsFunc(a.harms, func(h findings.Harm) bool {
		return !slices.ContainsFunc(than.harms, func(other findings.Harm) bool {
			return other.Guard == h.Guard && other.End == h.End && other.Worst >= h.Worst
		})
	})
}

// asker asks the model of a version, and each question once.
type asker struct {
	version            string
	questions, answers sync.Map
}

// once calls a function for a key of a map, for whoever comes first.
func once[T any](m *sync.Map, key string, do func() T) T {
	first, _ := m.LoadOrStore(key, sync.OnceValue(do))
	return first.(func() T)()
}

func (a *asker) ask(s *Situation, of *specimen, replicas int) answer {
	return once(&a.answers, fmt.Sprintf("%s %d %s", s.ID, replicas, of.key), func() answer { return a.question(s, of).answer(a.version, replicas) })
}

// errNotThere: the Rollout has nothing that the situation is about.
var errNotThere = errors.New("the Rollout has nothing that this is about")

// A question is a situation of a specimen, whatever size it has.
type question struct {
	*Situation
	scenario scenario.Scenario
	params   any
	// sets are the parameters of the situation, NAME=VALUE. Those that depend on the size are
	// not in params yet.
	sets []string
	// most is the greatest size that the scenario takes.
	most int
	err  error
}

// question lets the specimen set the parameters that the situation does not.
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

// sized are the parameters of a size, and what the situation sets of them.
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

// with sets a parameter, NAME=VALUE.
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

// answer asks about a size.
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

// kubernetes is the release that is asked about its own workloads.
var kubernetes = toolchain.ByName(scenario.Kubernetes).Default

// input is a question to a version of Argo Rollouts.
func input(params any, version string) scenario.Input {
	return scenario.Input{Params: params, Versions: map[string]string{scenario.ArgoRollouts: version, scenario.Kubernetes: kubernetes}, On: cluster.Offered(cluster.Embedded)}
}

// harms are those of a prediction.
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
