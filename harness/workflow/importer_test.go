package workflow_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/harness/workflow/importer"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

const (
	baselines = "../../results/baselines/"
	rollback  = baselines + "rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"
	incident  = baselines + "istiod-incident/istiod-mass-eviction-the-usual-limit-1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func files(texts ...string) []importer.File {
	var out []importer.File
	for i, text := range texts {
		out = append(out, importer.File{Name: string(rune('a' + i)), Text: []byte(text)})
	}
	return out
}

func imported(t *testing.T, opts importer.Options, texts ...string) judge.Verdict {
	t.Helper()
	h, recorded, err := importer.Import(files(texts...), opts, "test")
	if err != nil {
		t.Fatal(err)
	}
	out, err := (&engine.Engine{ResultsDir: t.TempDir(), Clock: clock.RealClock{}}).ImportRun(plan.Cell{Name: h.Cell}, 1, recorded)
	if err != nil {
		t.Fatal(err)
	}
	return out.Run.Verdict
}

// statuses returns the status of each claim and guard by ID.
func statuses(v judge.Verdict) map[string]judge.Status {
	out := map[string]judge.Status{}
	for _, c := range v.Claims {
		out[c.ID] = c.Status
	}
	for _, g := range v.Guards {
		out["guard "+g.ID] = g.Status
	}
	return out
}

// titleOf returns the title of the claim or guard with the given key of statuses.
func titleOf(t *testing.T, v judge.Verdict, key string) string {
	t.Helper()
	titles := map[string]string{}
	for _, c := range v.Claims {
		titles[c.ID] = c.Title
	}
	for _, g := range v.Guards {
		titles["guard "+g.ID] = g.Title
	}
	if titles[key] == "" {
		t.Fatalf("%s has no title", key)
	}
	return titles[key]
}

func weights(v judge.Verdict) string {
	if i := slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == "weights" }); i >= 0 {
		return v.Claims[i].Observed
	}
	return ""
}

// eachRun runs a subtest for a sample of the baselines that match the patterns.
func eachRun(t *testing.T, do func(t *testing.T, dir string, own report.RunData), patterns ...string) {
	for _, pattern := range patterns {
		dirs := must(filepath.Glob(baselines + pattern))
		if len(dirs) == 0 {
			t.Fatalf("no recording is %s", pattern)
		}
		for _, dir := range enginetest.SampleRecordings(dirs) {
			t.Run(filepath.Base(dir), func(t *testing.T) {
				t.Parallel()
				do(t, dir, must(engine.Judge(engine.RunDir(dir), engine.PredictFromHeader)))
			})
		}
	}
}

// exported returns a run's gauges at 15 s intervals, as Grafana CSV and as Prometheus JSON.
func exported(r report.RunData, phase time.Duration) (csv, matrix string) {
	in, _ := r.SeriesSet.ResolveWindow(series.Window{FirstStep: connections.StepObserveSteadyState,
		LastStep: connections.StepObserveAfterChange})
	csv = `"Time"`
	for _, replica := range r.SeriesSet.ConnectionHistory.Replicas {
		csv += fmt.Sprintf(`,"{pod=""%s""}"`, replica.Name)
	}
	values := map[string][][2]any{}
	for at := in.From + phase; at <= in.To; at += 15 * time.Second {
		millis := r.Header.StartTime.Add(at).UnixMilli()
		csv += fmt.Sprintf("\r\n%d", millis)
		for _, replica := range r.SeriesSet.ConnectionHistory.Replicas {
			csv += ","
			if slices.ContainsFunc(replica.ReadyIntervals, func(in series.Interval) bool { return in.Contains(at) }) {
				p, _ := must(r.SeriesSet.Get(series.ReplicaConnectionsSeriesName(replica.Name))).At(at)
				csv, values[replica.Name] = csv+p.Value.String(),
					append(values[replica.Name], [2]any{float64(millis) / 1000, p.Value.String()})
			}
		}
	}
	var result []any
	for pod, all := range values {
		result = append(result, map[string]any{"metric": map[string]string{"pod": pod}, "values": all})
	}
	return csv, fmt.Sprintf(`{"status":"success","data":{"resultType":"matrix","result":%s}}`, must(json.Marshal(result)))
}

func TestImportedGaugesAgreeWithRecording(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	step := 9 * time.Second // each phase runs the model 2,000 times
	if tier.Wide.Enabled() {
		step = 3 * time.Second
	}
	eachRun(t, func(t *testing.T, _ string, own report.RunData) {
		var f connections.MeshParams
		must(0, json.Unmarshal(own.Header.Params, &f))
		opts := importer.Options{ConnectionAge: f.ConnectionAge.AsTimeDuration(), IstiodStreamsPerSecond: f.RequestLimit}
		for phase := time.Duration(0); phase < 15*time.Second; phase += step {
			csv, matrix := exported(own, phase)
			v := imported(t, opts, csv)
			got, want := statuses(v), statuses(own.Verdict)
			if other := statuses(imported(t, opts, matrix)); !maps.Equal(got, other) {
				t.Errorf("from %s on: Grafana's shape gives %v, and Prometheus' %v", phase, got, other)
			}
			for id, status := range want {
				if _, evaluated := got[id]; evaluated && got[id] != status {
					t.Errorf("from %s on: %s is %s, and in the recording %s: %v", phase, id, got[id], status, v.Reasons)
				} else if !evaluated && !strings.Contains(strings.Join(v.Notes, "\n"), titleOf(t, own.Verdict, id)) {
					t.Errorf("from %s on: %s is neither evaluated nor listed as skipped", phase, id)
				}
			}
		}
	}, "istiod-incident/*", "istiod/*eviction*", "istiod/*scale-out*")
}

// constantGauges returns an hour of CSV in which every row is the same.
func constantGauges(row string) string {
	text := "Time,a,b,c\n"
	for minute := range 60 {
		text += fmt.Sprintf("2026-03-01 14:%02d:00,%s\n", minute, row)
	}
	return text
}

func TestGaugeVerdicts(t *testing.T) {
	t.Parallel()
	csv, _ := exported(must(engine.Judge(incident, engine.PredictFromHeader)), 0)
	type are = map[string]judge.Status
	const hottest = "guard " + connections.BusiestReplicaGuard
	for name, c := range map[string]struct {
		text string
		age  time.Duration
		want are
	}{
		"the incident":     {csv, time.Minute, are{"spread": judge.StatusHeld, hottest: judge.StatusBroken}},
		"with another age": {csv, 30 * time.Minute, are{"spread": judge.StatusBroken, hottest: judge.StatusBroken}},
		"with no age":      {csv, 0, are{hottest: judge.StatusBroken}},
		"even":             {constantGauges("100,104,95"), 15 * time.Minute, are{"spread": judge.StatusHeld, "even-again": judge.StatusHeld}},
		"for Excel": {"sep=;\r\n" + strings.ReplaceAll(constantGauges("100,104,95"), ",", ";"),
			15 * time.Minute, are{"spread": judge.StatusHeld, "even-again": judge.StatusHeld}},
		"a scrape that failed": {strings.Replace(constantGauges("100,104,95"), "30:00,100", "30:00,", 1),
			15 * time.Minute, are{"spread": judge.StatusHeld, "even-again": judge.StatusHeld}},
		"with a total": {strings.Replace(constantGauges("100,104,204"), ",c", ",Total", 1), 15 * time.Minute,
			are{"spread": judge.StatusHeld, "even-again": judge.StatusHeld}},
		"a gap of one hour": {strings.ReplaceAll(constantGauges("100,104,95"), "14:5", "15:5"), time.Hour, are{}},
		"proxies that stick": {constantGauges("280,10,10"), 15 * time.Minute,
			are{"even-again": judge.StatusBroken, hottest: judge.StatusBroken}},
	} {
		if v := imported(t, importer.Options{ConnectionAge: c.age}, c.text); !maps.Equal(statuses(v), c.want) {
			t.Errorf("%s: %v, want %v: %v", name, statuses(v), c.want, v.Reasons)
		}
	}
}

// logOf returns a recording's controller log and the options that a user would supply.
func logOf(t *testing.T, dir string) ([]string, importer.Options) {
	rec := enginetest.Load(t, dir)
	var lines []string
	for _, f := range rec.Records {
		if f.Log != nil && f.Log.Component == "argo-rollouts" {
			lines = append(lines, f.Log.Line)
		}
	}
	opts := importer.Options{Rollout: &rolloutscript.Params{AbortScaleDownDelay: -1}}
	must(0, json.Unmarshal(rec.Header.Params, opts.Rollout))
	return lines, opts
}

func TestALogGivesTheWeightsOfItsRollback(t *testing.T) {
	t.Parallel()
	eachRun(t, func(t *testing.T, dir string, own report.RunData) {
		lines, opts := logOf(t, dir)
		v := imported(t, opts, strings.Join(lines, "\n"))
		if v.Outcome != judge.Pass || weights(v) != weights(own.Verdict) ||
			statuses(v)["guard overload"] != statuses(own.Verdict)["guard overload"] {
			t.Errorf("%s with %q and %v, and the recording has %q: %v %v", v.Outcome, weights(v), statuses(v),
				weights(own.Verdict), v.Reasons, v.Notes)
		}
	}, "rollback-versions/rollback-window-argo*")
}

func TestLogsOfPassingRunsDoNotFail(t *testing.T) {
	t.Parallel()
	eachRun(t, func(t *testing.T, dir string, own report.RunData) {
		lines, opts := logOf(t, dir)
		v := imported(t, opts, strings.Join(lines, "\n"))
		if v.Outcome == judge.Fail ||
			statuses(v)["guard overload"] == judge.StatusBroken && statuses(own.Verdict)["guard overload"] == judge.StatusHeld {
			t.Error(statuses(v), v.Reasons, v.Notes)
		}
	}, "rollback-[cer]*/*", "rollouts-catalogue-?/canary-[ap][br][o][rm]*", "rollouts-catalogue-?/canary-s*")
}

func TestCommonLogFormats(t *testing.T) {
	t.Parallel()
	lines, opts := logOf(t, rollback)
	text := func(line string) (out string) {
		var fields map[string]any
		_ = json.Unmarshal([]byte(line), &fields) // libraries log plain text
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			out += fmt.Sprintf("%s=%q ", name, fmt.Sprint(fields[name]))
		}
		return out
	}
	for name, shape := range map[string]func(i int) string{
		"text":             func(i int) string { return text(lines[i]) + "\r" },
		"kubectl --prefix": func(i int) string { return "[pod/a/b] 2026-03-01T14:00:00.1Z " + lines[i] },
		"Loki, newest first": func(i int) string {
			return string(must(json.Marshal(map[string]string{"line": text(lines[len(lines)-1-i])})))
		},
	} {
		var all strings.Builder
		for i := range lines {
			all.WriteString(shape(i) + "\n")
		}
		if v := imported(t, opts, all.String()); v.Outcome != judge.Pass || weights(v) != "0 → 100 → 0" || *v.Guards[0].Worst != 20 {
			t.Errorf("%s: %s with %q, %+v", name, v.Outcome, weights(v), v.Guards)
		}
	}
	whole := strings.Join(lines, "\n")
	if v := imported(t, opts, strings.ReplaceAll(whole, "{Weight:100,", "{Weight:70,")); v.Outcome != judge.Fail {
		t.Errorf("another weight is %s", v.Outcome)
	}
	if v := imported(t, opts, string(must(json.MarshalIndent(lines, "", " ")))); weights(v) != "0 → 100 → 0" {
		t.Errorf("an array has %q", weights(v))
	}
	holed := slices.DeleteFunc(slices.Clone(lines), regexp.MustCompile(`New weights: \S+Canary:\w+\{Weight:100`).MatchString)
	if v := imported(t, opts, strings.Join(holed, "\n")); v.Outcome != judge.OutcomeInconclusive || len(v.Claims) > 0 ||
		statuses(v)["guard overload"] != "" {
		t.Errorf("a log with a missing weight gives %v", statuses(v))
	}
	if v := imported(t, importer.Options{}, whole); v.Outcome != judge.OutcomeInconclusive ||
		!strings.Contains(fmt.Sprint(v.Notes), "weights 0 → 100 → 0") {
		t.Errorf("without a manifest: %s, %v", v.Outcome, v.Notes)
	}
}

// watched returns the output of `kubectl get -w` for each kind.
func watched(rec *enginetest.Recording, events bool, kinds ...string) []string {
	out := make([]string, len(kinds))
	for i, kind := range kinds {
		var text strings.Builder
		for _, f := range rec.Records {
			if f.Object == nil || !strings.HasPrefix(f.Object.Resource, strings.ToLower(kind)+"s") {
				continue
			}
			var o map[string]any
			must(0, json.Unmarshal(f.Object.Body, &o))
			o["kind"] = kind
			if events {
				o = map[string]any{"type": strings.ToUpper(strings.Replace(string(f.Object.Change),
					string(recording.ChangeListed), "added", 1)),
					"object": o}
			}
			text.Write(must(json.MarshalIndent(o, "", "    ")))
		}
		out[i] = text.String()
	}
	return slices.DeleteFunc(out, func(text string) bool { return text == "" })
}

func TestKubectlWatchAgreesWithRecording(t *testing.T) {
	t.Parallel()
	eachRun(t, func(t *testing.T, dir string, own report.RunData) {
		rec, opts := enginetest.Load(t, dir), importer.Options{ArgoRolloutsVersion: own.Header.ModelVersions()["argo-rollouts"]}
		v := imported(t, opts, watched(rec, true, "Rollout", "ReplicaSet", "Service", "VirtualService", "DestinationRule")...)
		if v.Outcome != judge.Pass || statuses(v)["guard overload"] != statuses(own.Verdict)["guard overload"] {
			t.Errorf("%s, %v: %v", v.Outcome, statuses(v), v.Reasons)
		}
		cut := watched(rec, true, "Rollout", "ReplicaSet", "VirtualService")
		cut[2] = cut[2][:strings.Index(cut[2], "\n}")+2]
		if _, _, err := importer.Import(files(append(cut, "")...), opts, ""); strings.Contains(weights(v), "100") &&
			!strings.Contains(fmt.Sprint(err), "is truncated") {
			t.Errorf("routes that end early: %v", err)
		}
		v = imported(t, opts, watched(rec, false, "Rollout", "ReplicaSet")...)
		if v.Outcome != judge.Pass || v.Routing == nil || !strings.Contains(v.Routing.Entry, "weights in the Rollout's status") {
			t.Errorf("without routes: %s, %v: %v", v.Outcome, statuses(v), v.Reasons)
		}
	}, "rollback-versions/rollback-window-argo*")
}

const update = `time="2026-03-01T14:00:00Z" level=info msg="Rollout updated to revision 3" namespace=shop rollout=`

var refused = map[string][]string{
	"a: unknown file format":                               {"kind: Rollout"},
	"import them separately":                               {update + "a", "Time,a"},
	"select one with --name: shop/a, shop/b":               {update + "a\n" + update + "b"},
	"use kubectl logs --all-pods":                          {`time="2026-03-01T14:00:00Z" msg="New leader elected: a"`},
	"a: no line is a log entry":                            {`{"msg":"hello","ts":1}`},
	"a:2: this entry reports an update but cannot be read": {"Time,Line\n2026-03-01T14:00:00Z,Rollout updated to revision 3"},
	"a ends within an object (line 2)":                     {"{\"kind\":\"Rollout\",\n\"metadata\":{\"na\n"},
	"none of the 1 log entries contains":                   {`time="2026-03-01T14:00:00Z" msg=hello`},
	"Series joined by time":                                {"Time,a\n1,2\n16,2"},
	`a:3: "1.2 K" in series "b" is not a connection count`: {"Time,a,b\n1,2,3\n16,2,1.2 K"},
	`a:3: "noon" is not a valid time`:                      {"sep=,\nTime,a,b\nnoon,2,3"},
	"a:3: the row has 2 columns, expected 3":               {"Time,a,b\n1,2,3\n16,2"},
	"fewer than two samples":                               {"Time,a,b\n1,2,3"},
	"more than 24 hours":                                   {"Time,a,b\n1,2,3\n100000,2,3"},
	"the Prometheus query failed: parse error":             {`{"status":"error","error":"parse error"}`},
	"export a range query":                                 {`{"status":"success","data":{"result":[{"metric":{"pod":"a"},"value":[1,"2"]}]}}`},
	"the files have no replicasets.apps":                   {`{"kind":"Rollout","metadata":{"name":"a","resourceVersion":"1"}}`},
	"a:1: Rollout a has no resourceVersion":                {`{"kind":"Rollout","metadata":{"name":"a"}}`},
	"the watch failed at this line":                        {`{"type":"ERROR","object":{"kind":"Status"}}`},
}

func TestUnreadableInputErrors(t *testing.T) {
	t.Parallel()
	for want, texts := range refused {
		if _, _, err := importer.Import(files(texts...), importer.Options{}, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", texts, err, want)
		}
	}
}

// FuzzImport checks that every accepted input can be judged.
func FuzzImport(f *testing.F) {
	for _, texts := range refused {
		f.Add(texts[0])
	}
	f.Add("Time,a,b,c\n1,20,30,\n16,,30,4\n31,,2,40")
	f.Add(`time="2026-03-01T14:00:00Z" msg="Rollout updated to revision 3" rollout=a namespace=` + "\x80")
	opts := importer.Options{ArgoRolloutsVersion: "v1.9.2", ConnectionAge: time.Hour}
	f.Fuzz(func(t *testing.T, text string) {
		if _, _, err := importer.Import(files(text), opts, ""); err == nil {
			imported(t, opts, text)
		}
	})
}
