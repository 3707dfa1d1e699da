package workflow_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/workflow/importer"
	scenario "reckon.dev/reckon/scenarios/imported"
)

// connectionCounts returns the connections of pod 0, 1 or 2 at the given minute.
func connectionCounts(pod, minute int) int { return 1000 + (pod*pod+3)*minute%23 }

func sumAt(minute int) int {
	return connectionCounts(0, minute) + connectionCounts(1, minute) + connectionCounts(2, minute)
}

// gaugeCSV returns ten minutes of three pods, and one more column if extra is set.
func gaugeCSV(name string, extra func(minute int) int) string {
	text := "Time,istiod-0,istiod-1,istiod-2"
	if extra != nil {
		text += "," + name
	}
	for m := range 10 {
		text += fmt.Sprintf("\n2026-03-01 14:%02d:00,%d,%d,%d", m, connectionCounts(0, m), connectionCounts(1, m), connectionCounts(2, m))
		if extra != nil {
			text += fmt.Sprint(",", extra(m))
		}
	}
	return text
}

// gaugeData returns the same pods as the data of a Prometheus response, and one more series.
func gaugeData(labels string, extra func(minute int) int) string {
	series := func(labels string, value func(int) int) string {
		var values []string
		for m := range 10 {
			values = append(values, fmt.Sprintf(`[%d,"%d"]`, 1772373600+60*m, value(m)))
		}
		return fmt.Sprintf(`{"metric":{%s},"values":[%s]}`, labels, strings.Join(values, ","))
	}
	var all []string
	for pod := range 3 {
		all = append(all, series(fmt.Sprintf(`"pod":"istiod-%d"`, pod), func(m int) int { return connectionCounts(pod, m) }))
	}
	if extra != nil {
		all = append(all, series(labels, extra))
	}
	return `{"resultType":"matrix","result":[` + strings.Join(all, ",") + "]}"
}

func readFleet(text string) (fleet scenario.GaugeData, err error) {
	h, _, err := importer.Import(files(text), importer.Options{}, "")
	if err == nil {
		err = json.Unmarshal(h.Params, &fleet)
	}
	return fleet, err
}

func TestGaugeExports(t *testing.T) {
	t.Parallel()
	plain := gaugeCSV("", nil)
	semicolons := strings.ReplaceAll(plain, ",", ";")
	zero, minute := func(int) int { return 0 }, func(m int) int { return m }
	for name, c := range map[string]struct{ text, note, err string }{
		"title rows":          {text: "istiod connections\nDate,2026-03-01 15:00:00\n\n" + plain},
		"quoted sep":          {text: "\"sep=;\"\r\n" + semicolons},
		"Timestamp":           {text: strings.Replace(plain, "Time", "Timestamp", 1)},
		"Zeit":                {text: "Verbindungen;;;\n" + strings.Replace(semicolons, "Time", "Zeit", 1)},
		"slashes in dates":    {text: strings.ReplaceAll(plain, "2026-03-01", "2026/03/01")},
		"CR alone":            {text: strings.ReplaceAll(plain, "\n", "\r")},
		"empty last column":   {text: strings.ReplaceAll(plain, "\n", ",\n") + ","},
		"row numbers first":   {text: "Row," + strings.ReplaceAll(plain, "\n", "\n7,"), note: `"Row" is not a pod`},
		"Sum":                 {text: gaugeCSV("Sum", sumAt), note: `"Sum" is not a pod`},
		"Mean":                {text: gaugeCSV("Mean", zero), note: `"Mean" is not a pod`},
		"a query":             {text: gaugeCSV("sum(pilot_xds)", sumAt), note: `"sum(pilot_xds)" is not a pod`},
		"an unnamed sum":      {text: gaugeCSV("Gesamt", sumAt), err: `"Gesamt" is the sum of the other series`},
		"unnamed row numbers": {text: gaugeCSV("Nr", minute), err: `"Nr" holds row numbers`},
		"a name twice":        {text: gaugeCSV("istiod-1", zero), err: `a:2: pod "istiod-1" has two values`},
		"proxy versions":      {text: gaugeCSV(`"{pod=""istiod-1"",version=""1.28""}"`, zero)},
		"a thousands point":   {text: strings.Replace(plain, ",1000", ",1.000", 1), err: `a:2: "1.000" of istiod-0 is ambiguous`},
		"only such points":    {text: "Time;a;b\n1;1.000;2.000\n16;1.000;2.000", err: `a:2: "1.000" of a is ambiguous`},
		"no header":           {text: plain[strings.Index(plain, "\n"):], err: `the file starts with "2026-03-01 14:00:00,`},

		"JSON data":        {text: gaugeData("", nil)},
		"JSON total":       {text: gaugeData(`"pod":"total"`, sumAt), note: `"total" is not a pod`},
		"JSON unnamed sum": {text: gaugeData(`"pod":"mesh"`, sumAt), err: `"mesh" is the sum of the other series`},
		"JSON of two servers": {text: gaugeData(`"pod":"istiod-1","prometheus_replica":"b"`, zero),
			err: `series 4 (istiod-1): pod "istiod-1" has two values`},
		"JSON proxy versions":   {text: gaugeData(`"pod":"istiod-1","version":"1.28"`, zero)},
		"JSON thousands point":  {text: strings.Replace(gaugeData("", nil), `"1000"`, `"1.000"`, 1), err: "is ambiguous"},
		"JSON without a series": {text: `{"status":"success","data":{"result":[]}}`, err: "has no series"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := readFleet(c.text)
			if c.err != "" {
				if err == nil || !strings.Contains(err.Error(), c.err) {
					t.Fatalf("got %v, want %q", err, c.err)
				}
				return
			}
			notes := strings.Join(got.Notes, "\n")
			if err != nil || len(got.Replicas) != 3 || len(got.SampleTimes) != 10 || got.SampleInterval != time.Minute ||
				got.FirstConnectionTotal != sumAt(0) || got.LastConnectionTotal != sumAt(9) {
				t.Errorf("got %+v, %v", got, err)
			}
			if !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
				t.Errorf("got the notes %q, want %q", notes, c.note)
			}
		})
	}
}

// Real pods can look like an aggregate by chance, and must stay in the result.
func TestDoubtfulSeriesStayPods(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		constantGauges("2,1,1"): `"a" is counted as a pod, but always equals the sum`,
		"Time,a,b,c\n1,10,20,30\n2,11,21,31\n3,12,22,32\n4,13,23,33": `"b" is counted as a pod, but always equals the mean`,
		"Time,a,b,c\n1,10.000,20.000,40.000\n2,11.000,21.000,41.000": "",
		"Time,max-1,sumo,all-2\n1,10,20,40\n2,11,21,41":              "",
	} {
		got, err := readFleet(text)
		if notes := strings.Join(got.Notes, "\n"); err != nil || len(got.Replicas) != 3 || !strings.Contains(notes, want) ||
			want == "" && notes != "" {
			t.Errorf("%q: got %+v, %v", text, got, err)
		}
	}
}

func TestLogExports(t *testing.T) {
	t.Parallel()
	raw, opts := logOf(t, rollback)
	raw = slices.DeleteFunc(raw, func(line string) bool { return !json.Valid([]byte(line)) })
	opts.ArgoRolloutsVersion = "v1.8.2"
	type object = map[string]any
	entries := func(wrap func(entry object, line string) object) (out []object) {
		for _, line := range raw {
			var entry object
			must(0, json.Unmarshal([]byte(line), &entry))
			out = append(out, wrap(entry, line))
		}
		return out
	}
	indented := func(v any) string { return string(must(json.MarshalIndent(v, "", " "))) }
	lines := func(all []object, separator string) string {
		var out []string
		for _, entry := range all {
			out = append(out, string(must(json.Marshal(entry))))
		}
		return strings.Join(out, separator)
	}
	table := func(all []object) string {
		var out strings.Builder
		w, names := csv.NewWriter(&out), slices.Sorted(maps.Keys(all[0]))
		must(0, w.Write(names))
		for _, entry := range all {
			row := make([]string, len(names))
			for i, name := range names {
				row[i], _ = entry[name].(string)
			}
			must(0, w.Write(row))
		}
		w.Flush()
		return out.String()
	}
	gke := entries(func(e object, _ string) object {
		at := e["time"]
		delete(e, "time")
		return object{"insertId": "x", "jsonPayload": e, "timestamp": at}
	})
	newestFirst := slices.Clone(gke)
	slices.Reverse(newestFirst)
	hits := entries(func(_ object, line string) object {
		return object{"_source": object{"message": line, "event": object{"original": line}}}
	})
	standby := "[pod/b/c] " + `time="2020-01-01T00:00:00Z" level=info msg="New leader elected: a"`
	want, _, err := importer.Import(files(strings.Join(raw, "\n")), opts, "")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"GKE lines":               lines(gke, "\n"),
		"GKE array, newest first": indented(newestFirst),
		"an element on each line": "[\n" + lines(gke, ",\n") + "\n]",
		"GKE textPayload":         indented(entries(func(_ object, line string) object { return object{"textPayload": line} })),
		"Elasticsearch response":  indented(object{"took": 1, "hits": object{"hits": hits}}),
		"Elasticsearch hits":      lines(hits, "\n"),
		"msg renamed to message": lines(entries(func(e object, _ string) object {
			e["message"], e["@timestamp"] = e["msg"], e["time"]
			delete(e, "msg")
			delete(e, "time")
			return e
		}), "\n"),
		"CSV of lines": table(entries(func(e object, line string) object { return object{"Time": e["time"], "Line": line} })),
		"CSV of fields": table(entries(func(e object, _ string) object {
			return object{"timestamp": e["time"], "jsonPayload.msg": e["msg"], "jsonPayload.namespace": e["namespace"],
				"jsonPayload.rollout": e["rollout"], "resource.namespace": "other"}
		})),
		"CR alone":             strings.Join(raw, "\r"),
		"leader, then standby": "[pod/a/c] " + strings.Join(raw, "\n[pod/a/c] ") + "\n" + standby,
	} {
		if got, _, err := importer.Import(files(text), opts, ""); err != nil || string(got.Params) != string(want.Params) ||
			got.Cell != want.Cell {
			t.Errorf("%s: got %s %.200s, %v; want %s %.200s", name, got.Cell, got.Params, err, want.Cell, want.Params)
		}
	}
	if !strings.Contains(string(want.Params), `"weights":[0,100,0]`) {
		t.Errorf("the plain log gives %s", want.Params)
	}
}
