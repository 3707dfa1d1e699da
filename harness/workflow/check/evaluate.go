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
type evaluation struct {
	violations  []findings.Violation
	unsupported error
	// impacts describes the violated guards, by ID.
	impacts map[string]judge.Impact
	// replicas is the evaluated replica count, capped at the scenario's maximum.
	replicas int
}

// worseThan reports whether a has a violation that is absent from than or milder there.
func (a evaluation) worseThan(than evaluation) bool {
	return slices.ContainsFunc(a.violations, func(h findings.Violation) bool {
		return !slices.ContainsFunc(than.violations, func(other findings.Violation) bool {
			return other.Guard == h.Guard && other.BadOutcome == h.BadOutcome && other.Worst >= h.Worst
		})
	})
}

// evaluator evaluates rules against the model of one Argo Rollouts version and caches the results.
type evaluator struct {
	version          string
	queries, results sync.Map
}

// once returns the cached result for key, calling do at most once even under concurrency.
func once[T any](m *sync.Map, key string, do func() T) T {
	first, _ := m.LoadOrStore(key, sync.OnceValue(do))
	return first.(func() T)()
}

func (a *evaluator) evaluate(s *rule, of *normalizedSpec, replicas int) evaluation {
	return once(&a.results, fmt.Sprintf("%s %d %s", s.ID, replicas, of.key), func() evaluation {
		return a.queryFor(s, of).evaluate(a.version, replicas)
	})
}

// errNotApplicable means that the Rollout does not use the feature that the rule tests.
var errNotApplicable = errors.New("the rule does not apply to this Rollout")

// query holds the scenario parameters for evaluating one rule against one Rollout spec, except for
// the replica count.
type query struct {
	*rule
	scenario scenario.Scenario
	params   any
	// sets are the rule's parameters as NAME=VALUE. Those that depend on the replica count are not
	// yet applied to params.
	sets []string
	// maxReplicas is the highest replica count that the scenario supports.
	maxReplicas int
	err         error
}

// queryFor returns the cached scenario parameters for evaluating a rule against a Rollout spec. The
// spec supplies the parameters that the rule does not set.
func (a *evaluator) queryFor(s *rule, of *normalizedSpec) query {
	return once(&a.queries, s.ID+" "+of.key, func() query {
		out := query{rule: s}
		out.err = out.init(of)
		return out
	})
}

func (q *query) init(of *normalizedSpec) (err error) {
	if q.scenario, err = scenarios.Get(q.Scenario); err != nil {
		return err
	}
	read, err := of.read()
	if err != nil {
		return fmt.Errorf("%w: %w", errNotApplicable, err)
	}
	q.params = q.scenario.Defaults()
	for _, p := range scenario.DescribeParams(q.params) {
		if p.Name == "replicas" {
			if _, err := fmt.Sscanf(p.Bounds, "%d to %d", new(int), &q.maxReplicas); err != nil {
				return fmt.Errorf("replicas of %s: %w", q.Scenario, err)
			}
		}
	}
	given := []string{"replicas"}
	for _, set := range q.ParamOverrides {
		set = of.movesReplacer().Replace(set)
		name, _, _ := strings.Cut(set, "=")
		if q.Precondition != "" && read.SetsParam(name) || strings.Contains(set, midUpdatePlaceholder) {
			return errNotApplicable
		}
		q.sets, given = append(q.sets, set), append(given, name)
		if !strings.Contains(set, "{") {
			if q.params, err = withParam(q.params, set); err != nil {
				return err
			}
		}
	}
	err = read.FillUnsetParams(q.params, func(param string) bool { return slices.Contains(given, param) })
	if errors.As(err, new(rolloutspec.StrategyMismatchError)) {
		return errNotApplicable
	}
	return err
}

// paramsFor returns the scenario's parameters and the rule's settings for a replica count.
func (q query) paramsFor(replicas int) (params any, sets []string, err error) {
	if q.err != nil {
		return nil, nil, q.err
	}
	params, err = scenario.WithParam(q.params, "replicas", strconv.AppendInt(nil, int64(replicas), 10))
	for _, set := range q.sets {
		whole := sizeReplacer(replicas).Replace(set)
		if sets = append(sets, whole); err == nil && whole != set {
			params, err = withParam(params, whole)
		}
	}
	return params, sets, err
}

// withParam returns params with one NAME=VALUE setting applied.
func withParam(params any, set string) (any, error) {
	name, value, _ := strings.Cut(set, "=")
	doc, err := strictyaml.ParseValue(set, name, value)
	if err != nil {
		return nil, err
	}
	raw, err := doc.Root().Find(name).JSON()
	if err != nil {
		return nil, err
	}
	return scenario.WithParam(params, name, raw)
}

// evaluate runs the scenario's prediction for a replica count.
func (q query) evaluate(version string, replicas int) evaluation {
	replicas = min(replicas, q.maxReplicas)
	params, _, err := q.paramsFor(replicas)
	if err != nil {
		return evaluation{unsupported: err}
	}
	p, err := scenario.Evaluate(q.scenario, params, input(version))
	if err != nil {
		return evaluation{unsupported: err}
	}
	violations := q.violations(p, replicas)
	return evaluation{violations: violations, impacts: guardImpacts(p, violations), replicas: replicas}
}

// kubernetesVersion is the release whose model is used for Deployments and StatefulSets.
var kubernetesVersion = toolchain.ComponentByName(scenario.Kubernetes).Default

// input returns the scenario input for a version of Argo Rollouts.
func input(version string) scenario.PredictionInput {
	return scenario.PredictionInput{
		Versions:     map[string]string{scenario.ArgoRollouts: version, scenario.Kubernetes: kubernetesVersion},
		Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded)}
}

// violations returns the safety limits that a prediction exceeds and the expected final values that
// it misses.
func (s *rule) violations(p judge.Prediction, replicas int) []findings.Violation {
	var out []findings.Violation
	for _, g := range p.Guards {
		if g.PredictedWorst != nil && *g.PredictedWorst > g.Limit && (slices.Contains(defaultGuards, g.ID) || slices.Contains(s.ExtraGuards, g.ID)) {
			out = append(out, findings.Violation{Guard: g.ID, Worst: *g.PredictedWorst, Limit: g.Limit})
		}
	}
	for _, end := range s.FinalValues {
		i := slices.IndexFunc(p.Claims, func(c judge.Claim) bool { return c.ID == end.ClaimID })
		if i < 0 {
			continue
		}
		values := strings.Split(p.Claims[i].Check.Predicted(), " → ")
		if last := values[len(values)-1]; last != sizeReplacer(replicas).Replace(end.Value) {
			out = append(out, findings.Violation{BadOutcome: end.FailureText, OutcomeClaim: fmt.Sprintf("%s is %s", end.ClaimID, last)})
		}
	}
	return out
}
