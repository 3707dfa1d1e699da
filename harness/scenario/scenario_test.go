package scenario_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
)

type common struct {
	Replicas int               `json:"replicas" min:"0" max:"500" doc:"replicas"`
	Ramp     scenario.Duration `json:"ramp" min:"200ms" max:"1m" doc:"one pod each"`
}

type params struct {
	common
	Name   string   `json:"name,omitempty" enum:"a,b" doc:"a name"`
	List   []string `json:"list"`
	Low    int      `json:"low" min:"1"`
	High   *int     `json:"high"`
	Ready  bool     `json:"ready"`
	Top    int      `json:"top" max:"9"`
	hidden int
}

func validParams() *params {
	return &params{common: common{Replicas: 20, Ramp: scenario.Duration(time.Second)}, Name: "a", Low: 1}
}

func TestDescribe(t *testing.T) {
	t.Parallel()
	_ = params{}.hidden
	want := []scenario.Param{
		{Name: "replicas", Type: "integer", Default: "20", Bounds: "0 to 500", Doc: "replicas", Min: new(int64(0)), Max: new(int64(500))},
		{Name: "ramp", Type: "duration", Default: `"1s"`, Bounds: "200ms to 1m", Doc: "one pod each",
			Min: new(int64(200 * time.Millisecond)), Max: new(int64(time.Minute))},
		{Name: "name", Type: "string", Default: `"a"`, Bounds: "a | b", Doc: "a name", Enum: []string{"a", "b"}},
		{Name: "list", Type: "list", Default: "null"},
		{Name: "low", Type: "integer", Default: "1", Bounds: "at least 1", Min: new(int64(1))},
		{Name: "high", Type: "integer", Default: "null"},
		{Name: "ready", Type: "bool", Default: "false"},
		{Name: "top", Type: "integer", Default: "0", Bounds: "at most 9", Max: new(int64(9))},
	}
	if got := scenario.DescribeParams(validParams()); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
	if got := scenario.ParamNames(validParams()); !reflect.DeepEqual(got,
		[]string{"replicas", "ramp", "name", "list", "low", "high", "ready", "top"}) {
		t.Errorf("names %q", got)
	}
}

func TestChangedParams(t *testing.T) {
	t.Parallel()
	high := 3
	for name, c := range map[string]struct {
		change func(*params)
		want   []string
	}{
		"nothing":            {func(*params) {}, nil},
		"a number":           {func(p *params) { p.Replicas = 7 }, []string{"replicas=7"}},
		"a word":             {func(p *params) { p.Name = "b" }, []string{"name=b"}},
		"a text with spaces": {func(p *params) { p.Name = "a b" }, []string{`name="a b"`}},
		"no text":            {func(p *params) { p.Name = "" }, []string{`name=""`}},
		"in the struct's order": {func(p *params) {
			p.High, p.Ramp, p.List = &high, scenario.Duration(2*time.Second), []string{"x", "y"}
		}, []string{"ramp=2s", `list=["x","y"]`, "high=3"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := validParams()
			c.change(p)
			if got := scenario.ChangedParams(validParams(), p); !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestCheckBounds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*params)
		want   string
	}{
		"as it is":                    {func(*params) {}, ""},
		"the least":                   {func(p *params) { p.Replicas = 0 }, ""},
		"the most":                    {func(p *params) { p.Replicas = 500 }, ""},
		"below the least":             {func(p *params) { p.Replicas = -1 }, "replicas: -1 is too small, expected 0 to 500"},
		"above the most":              {func(p *params) { p.Replicas = 501 }, "replicas: 501 is too large, expected 0 to 500"},
		"below a bound with no other": {func(p *params) { p.Low = 0 }, "low: 0 is too small, expected at least 1"},
		"above a bound with no other": {func(p *params) { p.Top = 10 }, "top: 10 is too large, expected at most 9"},
		"the shortest":                {func(p *params) { p.Ramp = scenario.Duration(200 * time.Millisecond) }, ""},
		"too short":                   {func(p *params) { p.Ramp = scenario.Duration(time.Millisecond) }, "ramp: 1ms is too short, expected 200ms to 1m"},
		"too long":                    {func(p *params) { p.Ramp = scenario.Duration(61 * time.Second) }, "ramp: 1m1s is too long, expected 200ms to 1m"},
		"an unknown word":             {func(p *params) { p.Name = "c" }, `name: unknown value "c", expected a | b, did you mean "a"?`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := validParams()
			c.change(p)
			for _, arg := range []any{p, *p} {
				err := scenario.CheckBounds(arg)
				if c.want == "" && err != nil || c.want != "" && fmt.Sprint(err) != c.want {
					t.Errorf("error %v, want %q", err, c.want)
				}
				if _, ok := errors.AsType[*scenario.FieldError](err); err != nil && !ok {
					t.Errorf("error is %T", err)
				}
			}
		})
	}
}

func TestRecordedBoundsIgnoreDurations(t *testing.T) {
	t.Parallel()
	p := validParams()
	p.Ramp = 0
	if err := scenario.CheckRecordedBounds(p); err != nil {
		t.Error(err)
	}
	p.Replicas = 501
	if scenario.CheckRecordedBounds(p) == nil {
		t.Error("a size above the most is taken")
	}
}

func TestDuration(t *testing.T) {
	t.Parallel()
	const unit = `, expected a number with a unit, such as "1s" or "500ms"`
	for text, c := range map[string]struct {
		want time.Duration
		err  string
	}{
		`"1s"`:    {want: time.Second},
		`"500ms"`: {want: 500 * time.Millisecond},
		`"1m30s"`: {want: 90 * time.Second},
		`"0s"`:    {},
		`1`:       {err: `a duration must be a string with a unit, such as "1s" or "500ms", got 1`},
		`[1]`:     {err: `a duration must be a string with a unit, such as "1s" or "500ms", got [1]`},
		`null`:    {err: `invalid duration ""` + unit},
		`""`:      {err: `invalid duration ""` + unit},
		`"1"`:     {err: `invalid duration "1"` + unit},
		`"1 s"`:   {err: `invalid duration "1 s"` + unit},
		`"soon"`:  {err: `invalid duration "soon"` + unit},
		`"-1s"`:   {err: `the duration "-1s" is negative`},
	} {
		var got scenario.Duration
		err := got.UnmarshalJSON([]byte(text))
		if c.err != "" {
			if fmt.Sprint(err) != c.err {
				t.Errorf("%s: error %v, want %s", text, err, c.err)
			}
			continue
		}
		if err != nil || got.AsTimeDuration() != c.want {
			t.Errorf("%s: %s, error %v", text, got, err)
		}
	}
}

func TestDurationsSurviveJSON(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		want := scenario.Duration(rapid.Int64Range(0, int64(1000*time.Hour)).Draw(rt, "duration"))
		raw, err := json.Marshal(want)
		if err != nil {
			rt.Fatal(err)
		}
		var got, text scenario.Duration
		if err := json.Unmarshal(raw, &got); err != nil || got != want {
			rt.Fatalf("%s became %s by way of %s (%v)", want, got, raw, err)
		}
		if err := text.UnmarshalText([]byte(want.String())); err != nil || text != want {
			rt.Fatalf("%s became %s as text (%v)", want, text, err)
		}
	})
}

func TestControllerManagerVersionIsKubernetesUnlessItHasItsOwn(t *testing.T) {
	t.Parallel()
	for want, versions := range map[string]map[string]string{
		"v1.37.2": {"kubernetes": "v1.37.2"},
		"v1.36.3": {"kubernetes": "v1.37.2", "kube-controller-manager": "v1.36.3"},
		"":        {"argo-rollouts": "v1.8.2"},
	} {
		if got := scenario.ControllerManagerVersion(versions); got != want {
			t.Errorf("%v: %q, want %q", versions, got, want)
		}
	}
}

// leaky is a fake scenario whose guard allows up to two drops. Each list element but the last adds
// one drop, and Ready=false adds ten. With the window unset, there are none.
var leaky = scenario.Definition[*leaks]{
	Defaults: func() *leaks { return &leaks{List: []string{"a"}, Ready: true, Window: 3, Mode: "wet"} },
	Check:    (*leaks).validate,
	Predict:  (*leaks).predict,
}.AsScenario()

type leaks struct {
	List   []string `json:"list"`
	Ready  bool     `json:"ready"`
	Window int      `json:"window" min:"0" max:"3" unset:"0"`
	Mode   string   `json:"mode" enum:"wet,dry,refused"`
	Same   int      `json:"same"`
}

func (p *leaks) validate(_ map[string]string) error {
	if p.Mode == "refused" {
		return errors.New("refused")
	}
	return nil
}

func (p *leaks) predict(scenario.PredictionInput) (judge.Prediction, error) {
	drops := float64(len(p.List))
	if !p.Ready {
		drops = 10
	}
	if p.Window == 0 || p.Mode != "wet" {
		drops = 0
	}
	return judge.Prediction{Guards: []judge.Guard{{ID: "untold"}, {ID: "drops", Limit: 2, PredictedWorst: &drops}}}, nil
}

func TestFindDecisiveParams(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		params leaks
		want   []string
	}{
		"unsafe": {leaks{List: []string{"a", "b", "c"}, Ready: true, Window: 3, Mode: "wet"}, []string{
			`With list=["a","b"] instead of ["a","b","c"], the model predicts 2, which is within the limit.`,
			"With window=0 instead of 3, the model predicts 0, which is within the limit.",
			"With mode=dry instead of wet, the model predicts 0, which is within the limit.",
		}},
		"safe": {leaks{List: []string{"a"}, Ready: true, Window: 3, Mode: "wet"},
			[]string{"With ready=false instead of true, the model predicts 10, which exceeds the limit."}},
		"safe while unset": {leaks{List: []string{"a", "b", "c"}, Ready: true, Mode: "wet"},
			[]string{"With window=3 instead of 0, the model predicts 3, which exceeds the limit."}},
		"safe for two causes": {leaks{List: []string{"a", "b", "c"}, Ready: true, Mode: "dry"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			now, err := leaky.Predict(&c.params, scenario.PredictionInput{})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, turn := range scenario.FindDecisiveParams(leaky, &c.params, scenario.PredictionInput{}, now) {
				got = append(got, turn.Describe(""))
			}
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %q\nwant %q", got, c.want)
			}
		})
	}
}
