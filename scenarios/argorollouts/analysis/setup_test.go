package analysis

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// planFile plans a run of a file in testdata, after replacing pairs of strings in it.
func planFile(t *testing.T, name string, oldNew ...string) (*Params, error) {
	t.Helper()
	p, err := loadFile(t, name, oldNew...)
	if err == nil {
		err = p.check(nil)
	}
	if err != nil {
		return nil, err
	}
	return p.shortenTimes(scenario.ShorteningInput{}), nil
}

// loadFile is the part of planFile that reads the manifests.
func loadFile(t *testing.T, name string, oldNew ...string) (*Params, error) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	p := defaultParams()
	p.File = filepath.Join(t.TempDir(), "rollout.yaml")
	if err := os.WriteFile(p.File, []byte(strings.NewReplacer(oldNew...).Replace(string(text))), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := rolloutspec.Load(new(render.Loader), rolloutvalidation.Validator, p,
		func(string) (string, bool) { return "", false }); err != nil {
		return nil, err
	}
	return p, p.load(nil)
}

func TestSpeedupLeavesWholeSeconds(t *testing.T) {
	for _, c := range []struct {
		name, file string
		edits      []string
		length     time.Duration
		speedup    int
	}{
		{"lowest that is fast enough", "correct", nil, 2 * time.Minute, 6},
		{"timers of at least 2 s", "correct", []string{"duration: 1m", "duration: 10m"}, 11 * time.Minute, 15},
		{"1 s if necessary", "correct", []string{"duration: 1m", "duration: 1800"}, 31 * time.Minute, 30},
		{"common divisor", "correct", []string{"duration: 1m", "duration: 200s"}, 260 * time.Second, 10},
		{"indefinite pause", "background", nil, 3 * time.Minute, 10},
		{"interval in an argument", "blue-green", nil, 3 * time.Minute, 10},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, err := planFile(t, c.file, c.edits...)
			if err != nil {
				t.Fatal(err)
			}
			if got := p.timeline().updateLength(); got != c.length || p.SimulatedSecondsPerSecond() != c.speedup {
				t.Errorf("length %s and speedup %d, expected %s and %d", got, p.SimulatedSecondsPerSecond(), c.length, c.speedup)
			}
			if short := (timeline{Set: p.objectsToApply()}).updateLength(); c.file != "background" && short*time.Duration(c.speedup) != c.length {
				t.Errorf("the shortened update takes %s", short)
			}
		})
	}
}

func TestIdleDelaysAreCapped(t *testing.T) {
	for _, c := range []struct {
		file, field, old, new string
		want                  int64
	}{
		{"blue-green", blueGreenPath + ".scaleDownDelaySeconds", "autoPromotionEnabled: false", "scaleDownDelaySeconds: 3600", 5},
		{"blue-green", blueGreenPath + ".abortScaleDownDelaySeconds", "autoPromotionEnabled: false", "abortScaleDownDelaySeconds: 3600", 5},
		{"blue-green", blueGreenPath + ".abortScaleDownDelaySeconds", "autoPromotionEnabled: false", "abortScaleDownDelaySeconds: 0", 0},
		{"correct", minReadyField, "  strategy:", "  minReadySeconds: 500\n  strategy:", 5},
	} {
		p, err := planFile(t, c.file, c.old, c.new)
		if err != nil {
			t.Fatal(err)
		}
		if got := userobjects.Get(p.objectsToApply().Workload(), c.field); got != c.want {
			t.Errorf("%q became %v, want %d", c.new, got, c.want)
		}
	}
}

func TestLongWaitsAreSkippedAndListed(t *testing.T) {
	const experiment = "experiment: {duration: 2h, templates: [{name: a, specRef: canary}]}"
	for name, c := range map[string]struct {
		edits     []string
		isSkipped bool
	}{
		"short timers":         {nil, false},
		"an initial delay":     {[]string{"interval: 30s", "interval: 10s\n    initialDelay: 2h"}, true},
		"an Experiment":        {[]string{"interval: 30s", "interval: 10s", "pause: {duration: 1m}", experiment}, true},
		"a pause of no factor": {[]string{"interval: 30s", "interval: 7s", "duration: 1m", "duration: 2h"}, true},
	} {
		p, err := planFile(t, "correct", c.edits...)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := p.realUpdateLength(); got > maxUpdateTime || (p.skippedWaits() != nil) != c.isSkipped {
			t.Errorf("%s: an update takes %s, with the substitutions %v", name, got, p.skippedWaits())
		}
		p.ChosenSpeedup = 0 // as with --real-time
		if got := p.realUpdateLength(); c.isSkipped && got < 2*time.Hour || p.skippedWaits() != nil {
			t.Errorf("%s: in real time, an update takes %s", name, got)
		}
	}
}

func TestALongUpdateIsRunWithANote(t *testing.T) {
	p, err := planFile(t, "correct", "duration: 1m", "duration: 10m", "interval: 30s", "interval: 7s", "count: 3",
		"count: 31")
	if err != nil {
		t.Fatal(err)
	}
	if note := p.ShorteningNote(); !strings.Contains(note, "takes up to 3m31s") || !strings.Contains(note, "(10m, 7s)") {
		t.Errorf("got the note %q", note)
	}
	if note := defaultParams().shortenTimes(scenario.ShorteningInput{}).ShorteningNote(); note != "" {
		t.Errorf("the sample has the note %q", note)
	}
}

func TestManifestsThatCannotBeRunAreRefused(t *testing.T) {
	for _, c := range []struct {
		want  string
		edits []string
	}{
		{"AnalysisTemplate other was not found", []string{"templateName: health", "templateName: other"}},
		{"a query reads 720h of history", []string{"[1m]", "[30d]"}},
		{"cannot simulate results",
			[]string{"prometheus:", "wavefront:", "successCondition: ", "successCondition: unknown(result) && "}},
		{`is "${INTERVAL}"; expected a duration`, []string{"interval: 30s", "interval: ${INTERVAL}"}},
		{`is "-30s"; expected a duration`, []string{"interval: 30s", "interval: -30s"}},
		{"successCondition of metric", []string{"successCondition: ", `successCondition: len(repeat(repeat("a", 900000), 900000)) > 0 && `}},
		{"limit of 64 MiB of stack", []string{"sum(rate(", strings.Repeat("(", 500_000) + "sum(rate("}},
	} {
		if _, err := planFile(t, "correct", c.edits...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, expected %q", err, c.want)
		}
	}
}

func TestAMetricCannotBeDeclaredTwice(t *testing.T) {
	p := defaultParams()
	p.Metrics = []requestmetrics.Metric{{Name: "requests_total"}, {Name: "requests_total"}}
	if err := p.check(nil); err == nil || !strings.Contains(err.Error(), "declared twice") {
		t.Errorf("got %v", err)
	}
}

func TestOnlyTheArgumentsOfQueriesAreStored(t *testing.T) {
	p, err := planFile(t, "blue-green")
	if err != nil {
		t.Fatal(err)
	}
	applied := p.objectsToApply()
	stored, err := json.Marshal([]any{p, applied})
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"private-", ":9090"} {
		if strings.Contains(string(stored), secret) {
			t.Errorf("%q is stored", secret)
		}
	}
	for arg, want := range map[string]string{"args[0]": "checkout-preview", "args[1]": "shop"} {
		if got := userobjects.Get(applied.Workload(), blueGreenPath+".prePromotionAnalysis."+arg+".value"); got != want {
			t.Errorf("%s is %v, expected %s", arg, got, want)
		}
	}
	if got := p.failableMetrics(); len(got) != 1 || !strings.HasSuffix(got[0].String(), "/smoke-test") {
		t.Errorf("scripted metrics: %v", got)
	}
}

func TestLookbackCoversWindowsAndOffsets(t *testing.T) {
	for window, want := range map[string]time.Duration{
		"[1h30m]": 90 * time.Minute, "[5m] offset 1d": 24*time.Hour + 5*time.Minute, "[10m:1m]": 10 * time.Minute,
	} {
		p, err := planFile(t, "long-window", "[30m]", window)
		if err != nil {
			t.Fatal(err)
		}
		if got := p.timeline().longestLookback(); got != want {
			t.Errorf("%s: got %s, expected %s", window, got, want)
		}
	}
}

func TestAStopAfterTheLastPauseIsLateOnlyInShortenedTime(t *testing.T) {
	p, err := planFile(t, "background")
	if err != nil {
		t.Fatal(err)
	}
	if p.isStoppedLate(3) || !p.isStoppedLate(4) {
		t.Error("the last pause is step 3, so only a stop at step 4 is late")
	}
	p.ChosenSpeedup = 0
	if p.isStoppedLate(4) {
		t.Error("no stop is late in real time")
	}
}
