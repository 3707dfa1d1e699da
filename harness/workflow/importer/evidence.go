// Package importer makes recordings of what people have after an incident: the log of Argo
// Rollouts, what kubectl printed of a watch, gauges of istiod from Prometheus or Grafana.
package importer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// A File is text in UTF-8.
type File struct {
	Name string
	Text []byte
}

// Known is what somebody says beside the files. Zero values say nothing.
type Known struct {
	// Name is NAME or NAMESPACE/NAME of one Rollout among several, Revision one of its updates.
	Name     string
	Revision int
	Rollout  *rollout.Params
	// Version is the release of Argo Rollouts.
	Version       string
	ConnectionAge time.Duration
	// RequestLimit is new streams a second and istiod.
	RequestLimit float64
}

// A Kind is a sort of evidence.
type Kind string

// The kinds.
const (
	Log    Kind = "a log of Argo Rollouts"
	Watch  Kind = "a watch by kubectl"
	Gauges Kind = "gauges of istiod"
)

// signs tell kinds apart by what a file has, in this order.
var signs = []struct {
	Kind
	*regexp.Regexp
}{
	{Log, regexp.MustCompile(`"resultType"\s*:\s*"streams"`)},
	{Gauges, regexp.MustCompile(`^\s*\{\s*"status"\s*:\s*"(success|error)"`)},
	{Watch, regexp.MustCompile(`^\s*\{\s*"(apiVersion|kind|object"\s*:\s*\{|type"\s*:\s*"[A-Z]+")`)},
	{Log, regexp.MustCompile(`\bmsg(=|\\?"+\s*:)|"(jsonPayload|textPayload|_source)"\s*:|` + updateMessage)},
	{Gauges, regexp.MustCompile(`^\s*\{\s*"(status|data|resultType|result)"|"metric"\s*:\s*\{`)},
}

// kind detects the kind of a file from its start, and returns "" if it is unknown.
func (f File) kind() Kind {
	start := f.Text[:min(len(f.Text), 1<<20)]
	for _, s := range signs {
		if s.Match(start) {
			return s.Kind
		}
	}
	start = normalizeNewlines(start)
	if _, ok := findLogHeader(start); ok {
		return Log
	}
	if _, ok := findGaugeHeader(start); ok {
		return Gauges
	}
	return ""
}

// normalizeNewlines rewrites a text in which lines end with CR alone.
func normalizeNewlines(text []byte) []byte {
	if bytes.Count(text, []byte("\r")) == bytes.Count(text, []byte("\r\n")) {
		return text
	}
	return bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
}

// firstLine quotes the start of the first line that is not blank, for error messages.
func (f File) firstLine() string {
	text := bytes.TrimSpace(f.Text)
	if end := bytes.IndexAny(text, "\r\n"); end >= 0 {
		text = text[:end]
	}
	return fmt.Sprintf("%.60q", text)
}

// empty is a watch of a kind that the namespace has none of.
func (f File) empty() bool { return len(bytes.TrimSpace(f.Text)) == 0 }

// KindOf says what files are. All must be of one kind.
func KindOf(files []File) (Kind, error) {
	var out Kind
	for _, f := range files {
		kind := f.kind()
		switch {
		case f.empty():
			continue
		case kind == "":
			return "", fmt.Errorf("%s: expected the log of Argo Rollouts, `kubectl get -w -o json`, a range query of Prometheus, or CSV with a header row, a time column and one column for each pod; the file starts with %s", f.Name, f.firstLine())
		case out != "" && kind != out:
			return "", fmt.Errorf("%s is %s, and %s %s: import them one after the other", files[0].Name, out, f.Name, kind)
		}
		out = kind
	}
	if out == "" {
		return "", fmt.Errorf("%s: there is nothing in it", names(files))
	}
	return out, nil
}

// account is what files tell.
type account struct {
	scenario scenario.Scenario
	params   any
	// about is its subject, limits what a reader should know of its resolution.
	about, limits string
	// version is that of Argo Rollouts, if it is known.
	version string
	base    time.Time
	// write writes the facts, and closes the recording.
	write func(*recording.Writer) error
}

// Drill is that of all that is imported.
const Drill = "import"

// Record returns a recording of the files, made by that version of reckon, and its header.
// The error wraps seen.ErrNothing where nothing happens in them.
func Record(files []File, known Known, reckon string) (recording.Header, []byte, error) {
	kind, err := KindOf(files)
	if err != nil {
		return recording.Header{}, nil, err
	}
	files = slices.DeleteFunc(slices.Clone(files), File.empty)
	for i := range files {
		files[i].Text = normalizeNewlines(files[i].Text)
	}
	a, err := map[Kind]func([]File, Known) (account, error){Log: readLog, Watch: readWatch, Gauges: readGauges}[kind](files, known)
	if err != nil {
		return recording.Header{}, nil, err
	}
	h := recording.Header{
		RunID: Drill + "-" + a.base.UTC().Format("20060102T150405Z"), Drill: Drill, Cell: fmt.Sprintf("%s[%s]", Drill, a.about), Repetition: 1,
		Scenario: a.scenario.Name(), Gate: map[string]string{"claims": "fail", "guards": "report"}, Base: a.base.UTC(), Reckon: reckon,
		Components: []recording.Component{},
		Cluster: recording.Cluster{
			Provider: cluster.Existing.Name, Offers: []string{string(cluster.Observed)}, Fidelity: fmt.Sprintf("imported from %s: %s", kind, a.limits),
			Facts: map[string]string{"files": names(files)},
		},
	}
	if a.version != "" {
		h.Components = append(h.Components, recording.Component{Name: scenario.ArgoRollouts, Version: a.version, Source: cluster.Existing.Name})
	}
	if h.Params, err = json.Marshal(a.params); err != nil {
		return h, nil, err
	}
	recorded, err := record(h, a.write)
	return h, recorded, err
}

func record(h recording.Header, write func(*recording.Writer) error) ([]byte, error) {
	var out bytes.Buffer
	w, err := recording.NewWriter(&out, h)
	if err == nil {
		err = write(w)
	}
	return out.Bytes(), err
}

// facts are those of a recording, in order.
type facts []recording.Fact

// add puts one behind the others. Stamps are coarse, and the order is exact.
func (all *facts) add(at time.Duration, f recording.Fact) {
	f.T = max(int64(at), all.end())
	*all = append(*all, f)
}

// end is just after the last one.
func (all facts) end() int64 {
	if len(all) == 0 {
		return 0
	}
	return all[len(all)-1].T + int64(time.Microsecond)
}

func (all facts) write(w *recording.Writer) error {
	for _, f := range all {
		if err := w.Append(f); err != nil {
			return err
		}
	}
	return w.Close(all.end())
}

func sample(at time.Duration, name string, value float64) recording.Fact {
	return recording.Fact{T: int64(at), Sample: &recording.Sample{Series: name, Value: value}}
}

func names(files []File) string {
	var out []string
	for _, f := range files {
		out = append(out, f.Name)
	}
	return strings.Join(out, ", ")
}

// choose finds the one among Rollouts, each NAMESPACE/NAME, that is meant.
func choose(files []File, all []string, name string) (string, error) {
	all = slices.Compact(slices.Sorted(slices.Values(all)))
	meant := slices.DeleteFunc(slices.Clone(all), func(one string) bool { return name != "" && one != name && !strings.HasSuffix(one, "/"+name) })
	some := func(of []string) string { return strings.Join(of[:min(len(of), 10)], ", ") }
	switch len(meant) {
	case 0:
		return "", fmt.Errorf("%s: nothing happens to a Rollout %s%s; --name takes %s", names(files), name, suggest.Hint(name, all), some(all))
	case 1:
		return meant[0], nil
	}
	return "", fmt.Errorf("%s: there are %d Rollouts, --name says which: %s", names(files), len(meant), some(meant))
}
