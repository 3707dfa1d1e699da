package metriceval

import (
	"math"
	"strings"
	"testing"
)

func TestOnlyUnusualConditionsNeedAChildProcess(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"len(result) == 0 || isNaN(result[0]) || result[0] >= 0.95": true,
		`result.status == "repeat" && default(result, 0) < 1e-3`:    true,
		"all(result, {# < 0.05})":                                   true,
		"result =< 1":                                               true,

		`len(repeat("a", 9)) > 0`:               false,
		`"a" | repeat(9) == ""`:                 false,
		"all(result, all(result, # > 0))":       false,
		"len(1..900) > 0":                       false,
		`let result = "a"; result == "a"`:       false,
		`"a" matches "a{1000}"`:                 false,
		"(((((true ?: 1) ?: 1) ?: 1) ?: 1)))":   false,
		"`raw` == 1":                            false,
		strings.Repeat("!", 2000) + "true":      false,
		`(")" + (")" + (")" + (")" + (")")))))`: false,
	} {
		if got := isHarmless(text); got != want {
			t.Errorf("%.60s: harmless is %t, want %t", text, got, want)
		}
	}
}

func TestTheSandboxGivesTheSameOutcome(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"result[0] > 0.5", "result > 0.5", "isNaN(result)", "isNaN(result[0])", "isNil(result)", "0 < result[0] < 2", "result =<"} {
		for _, result := range []any{1.0, math.NaN(), []float64{}, []float64{1}, []float64{math.NaN()}} {
			for _, operation := range []operation{runInController, compileInNewExpr, runInNewExpr} {
				j := job{operation, text, result}
				if got, err := sandboxed.Call(j); err != nil || got != j.run() {
					t.Errorf("%+v: got %+v and error %v, want %+v", j, got, err, j.run())
				}
			}
		}
	}
}
