package promql

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

var queries = []struct {
	text, selectors  string
	window, lookback time.Duration
}{
	{`vector(1)`, `[]`, 0, 0},
	{`up offset 1h`, `[up]`, 0, time.Hour},
	{`sum(rate(a{x="1",y!~"5.."}[2m])) / sum(rate(a[5m] offset 1d))`, `[a{x="1",y!~"5.."} a]`,
		5 * time.Minute, 24*time.Hour + 5*time.Minute},
	{`max_over_time(rate(a[1m])[10m:30s]) > -a`, `[a]`, 11 * time.Minute, 11 * time.Minute},
	{"histogram_quantile(0.9, sum by (le) (rate(a{x!='',}[1m30s]))) # b[1h]\n", `[a{x!=""}]`, 90 * time.Second, 90 * time.Second},
	{`{__name__=~"a|b"} or on() vector(0)`, `[{__name__=~"a|b"}]`, 0, 0},
}

func TestParse(t *testing.T) {
	t.Parallel()
	for _, c := range queries {
		q, err := Parse(c.text)
		if err != nil || fmt.Sprint(q.Selectors) != c.selectors || q.Window != c.window || q.Lookback != c.lookback {
			t.Errorf("Parse(%q) = %+v, %v; expected %+v", c.text, q, err, c)
		}
	}
	for _, text := range []string{``, `sum(`, `a{x=~"("}`} {
		if _, err := Parse(text); err == nil {
			t.Errorf("Parse(%q) succeeded", text)
		}
	}
}

func TestMatches(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		`a{x="500"}`: true, `a{x!="500"}`: false, `a{x=~"5"}`: false, `a{x=~"4..|5.."}`: true, `a{x!~"5.*"}`: false, `a{x=""}`: false,
	} {
		if q, err := Parse(text); err != nil || q.Selectors[0][1].Matches("500") != want {
			t.Errorf("%s: expected %t for the value 500 (error: %v)", text, want, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range queries {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if q, err := Parse(text); err == nil && (q.Window < 0 || q.Lookback < 0) {
			t.Errorf("Parse(%q) = %+v", text, q)
		}
		if ratio, ok := ParseErrorRatio(text); ok && slices.Equal(ratio.At(0).Values, ratio.At(0.25).Values) {
			t.Errorf("%q is no error ratio: it ignores errors", text)
		}
	})
}
