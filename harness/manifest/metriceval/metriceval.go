// Package metriceval evaluates the conditions of analysis metrics with Argo Rollouts' own evaluator.
// Conditions are programs, so all but the plainly harmless ones run in a sandbox.
package metriceval

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/antonmedv/expr/parser"
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/argoproj/argo-rollouts/utils/evaluate"
	"github.com/expr-lang/expr"
	"github.com/sirupsen/logrus"

	"reckon.dev/reckon/harness/util/sandbox"
)

// An Evaluator evaluates the conditions of one metric. A result is a float64 or a []float64. Once a
// condition has exceeded a limit, every evaluation fails, so callers need to look at Exceeded only once,
// at the end. The zero value is ready to use.
type Evaluator struct {
	// Exceeded is the error of the first evaluation that did not finish, and Culprit is its condition.
	Exceeded error
	Culprit  string
}

// SyntaxError is the error of a condition that cannot be parsed.
type SyntaxError struct{ error }

// Condition evaluates a condition as the linked release of the controller does.
func (e *Evaluator) Condition(result any, text string) (bool, error) {
	return e.run(job{Text: text, Result: result})
}

// Phase returns the phase of a measurement.
func (e *Evaluator) Phase(result any, m v1alpha1.Metric) v1alpha1.AnalysisPhase {
	for _, text := range []*string{&m.SuccessCondition, &m.FailureCondition} {
		if *text == "" {
			continue
		}
		holds, err := e.Condition(result, *text)
		if err != nil {
			return v1alpha1.AnalysisPhaseError
		}
		*text = strconv.FormatBool(holds)
	}
	phase, _ := evaluate.EvaluateResult(result, m, logrus.Entry{}) // literals cannot fail
	return phase
}

// CompilesInNewExpr reports whether expr v1.16 accepts a condition for the type of a result.
func (e *Evaluator) CompilesInNewExpr(result any, text string) bool {
	_, err := e.run(job{Operation: compileInNewExpr, Text: text, Result: result})
	return err == nil
}

// RunsInNewExpr reports whether expr v1.16 can evaluate a condition for a result.
func (e *Evaluator) RunsInNewExpr(result any, text string) bool {
	_, err := e.run(job{Operation: runInNewExpr, Text: text, Result: result})
	return err == nil
}

func (e *Evaluator) run(j job) (bool, error) {
	if e.Exceeded != nil {
		return false, e.Exceeded
	}
	if isHarmless(j.Text) {
		return j.run().unpack()
	}
	out, err := sandboxed.Call(j)
	if err != nil {
		e.Exceeded, e.Culprit = err, j.Text
		return false, err
	}
	return out.unpack()
}

var sandboxed = sandbox.NewFunction("condition", func(j job) outcome {
	if items, ok := j.Result.([]any); ok { // the encoding has lost the type of the list
		vector := make([]float64, len(items))
		for i, item := range items {
			vector[i], _ = item.(float64)
		}
		j.Result = vector
	}
	return j.run()
})

type operation int

const (
	runInController operation = iota
	compileInNewExpr
	runInNewExpr
)

// job is one evaluation.
type job struct {
	Operation operation
	Text      string
	Result    any
}

// outcome is the result of a job, in a form that can leave the sandbox.
type outcome struct {
	Holds         bool
	Error         string
	IsSyntaxError bool
}

func (o outcome) unpack() (bool, error) {
	switch {
	case o.IsSyntaxError:
		return false, SyntaxError{errors.New(o.Error)}
	case o.Error != "":
		return false, errors.New(o.Error)
	}
	return o.Holds, nil
}

// maxErrorLength limits an error's text, in characters. A condition decides what its error quotes.
const maxErrorLength = 500

func (j job) run() outcome {
	var out outcome
	var err error
	if j.Operation == runInController {
		out.Holds, err = evaluate.EvalCondition(j.Result, j.Text)
	} else {
		err = j.tryNewExpr()
	}
	if err != nil {
		_, syntaxErr := parser.Parse(j.Text)
		out.Error, out.IsSyntaxError = fmt.Sprintf("%.*s", maxErrorLength, err), syntaxErr != nil
	}
	return out
}

// tryNewExpr uses stand-ins for the controller's functions, because only their types matter.
func (j job) tryNewExpr() error {
	env := map[string]any{"result": j.Result, "isNaN": math.IsNaN, "isInf": math.IsNaN, "isNil": func(any) bool { return false },
		"asInt": func(any) int64 { return 1 }, "asFloat": func(any) float64 { return 1 }, "default": func(any, any) any { return j.Result }}
	program, err := expr.Compile(j.Text, expr.Env(env), expr.AsBool())
	if err == nil && j.Operation == runInNewExpr {
		_, err = expr.Run(program, env)
	}
	return err
}
