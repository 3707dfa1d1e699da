package promql

import (
	"reflect"
	"strings"
	"testing"
)

func TestOnlyUnusualQueriesNeedAChildProcess(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		`sum without (pod) (rate(requests_total{code!~"5..",host=~"a\\.b"}[2m])) / sum(rate(requests_total[2m]))`: true,

		"WITH (f(x) = x + x) f(f(up))":    false,
		"ru(1, ru(1, up))":                false,
		`r\u(1, up)`:                      false,
		`up{a=~"a{1000}"}`:                false,
		strings.Repeat("(", 5000) + "up)": false,
	} {
		if got := isHarmless(text); got != want {
			t.Errorf("%.60s: harmless is %t, want %t", text, got, want)
		}
	}
}

func TestTheSandboxGivesTheSameResult(t *testing.T) {
	t.Parallel()
	const plain = `sum(rate(requests_total{code=~"5.."}[2m] offset 1m)) or vector(0)`
	padded := plain + strings.Repeat(" ", maxHarmlessLength)
	want, _ := Parse(plain)
	if got, err := Parse(padded); err != nil || !reflect.DeepEqual(got, want) || !got.Selectors[0][1].Matches("503") {
		t.Errorf("got %+v and error %v, want %+v", got, err, want)
	}
	for _, data := range []Data{NoSeries, IdleSeries} {
		want, _ := EvaluateWithoutRequests(plain, data)
		if got, ok := EvaluateWithoutRequests(padded, data); !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("data %d: got %+v, want %+v", data, got, want)
		}
	}
	if _, err := Parse(padded + ")"); err == nil || CheckLimits(padded+")") != nil {
		t.Errorf("an invalid query has the error %v, and must be within the limits", err)
	}
}

func TestADeeplyNestedQueryIsAnError(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("(", 500_000) + "up" + strings.Repeat(")", 500_000)
	_, err := Parse(text)
	if _, ok := EvaluateWithoutRequests(text, NoSeries); ok || err == nil || !strings.Contains(err.Error(), "limit of 64 MiB of stack") {
		t.Errorf("evaluated: %t, error: %v", ok, err)
	}
}
