// Package importer converts incident data into recordings: Argo Rollouts logs, the output of
// `kubectl get --watch`, and istiod metrics from Prometheus or Grafana.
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
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// File is an input file with UTF-8 text.
type File struct {
	Name string
	Text []byte
}

// Options holds information that the user supplies with the files. All fields are optional.
type Options struct {
	// RolloutName selects a Rollout as NAME or NAMESPACE/NAME. Revision selects one of its updates.
	RolloutName string
	Revision    int
	// Rollout holds the settings read from the Rollout's manifest.
	Rollout *rolloutscript.Params
	// ArgoRolloutsVersion is the release of Argo Rollouts.
	ArgoRolloutsVersion string
	// ConnectionAge is istiod's keepaliveMaxServerConnectionAge setting.
	ConnectionAge time.Duration
	// IstiodStreamsPerSecond is istiod's rate limit, in new streams per second per replica.
	IstiodStreamsPerSecond float64
}

// InputKind is a type of input file.
type InputKind string

// Supported kinds of input.
const (
	KindControllerLog InputKind = "an Argo Rollouts log"
	KindKubectlWatch  InputKind = "kubectl watch output"
	KindIstiodGauges  InputKind = "an export of istiod metrics"
)

// signatures lists patterns that identify the kind of an input file by its content. The first match
// wins.
var signatures = []struct {
	InputKind
	*regexp.Regexp
}{
	{KindControllerLog, regexp.MustCompile(`"resultType"\s*:\s*"streams"`)},
	{KindIstiodGauges, regexp.MustCompile(`^\s*\{\s*"status"\s*:\s*"(success|error)"`)},
	{KindKubectlWatch, regexp.MustCompile(`^\s*\{\s*"(apiVersion|kind|object"\s*:\s*\{|type"\s*:\s*"[A-Z]+")`)},
	{KindControllerLog, regexp.MustCompile(`\bmsg(=|\\?"+\s*:)|"(jsonPayload|textPayload|_source)"\s*:|` + updateMessage)},
	{KindIstiodGauges, regexp.MustCompile(`^\s*\{\s*"(status|data|resultType|result)"|"metric"\s*:\s*\{`)},
}

// kind detects the kind of a file from its start, and returns "" if it is unknown.
func (f File) kind() InputKind {
	start := f.Text[:min(len(f.Text), 1<<20)]
	for _, s := range signatures {
		if s.Match(start) {
			return s.InputKind
		}
	}
	start = normalizeNewlines(start)
	if _, ok := findLogHeader(start); ok {
		return KindControllerLog
	}
	if _, ok := findGaugeHeader(start); ok {
		return KindIstiodGauges
	}
	return ""
}

// normalizeNewlines converts all line endings to LF if any line ends with a lone CR.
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

// empty reports whether the file is blank, as it is after watching a resource with no objects.
func (f File) empty() bool { return len(bytes.TrimSpace(f.Text)) == 0 }

// DetectInputKind detects the kind of the files, which must all have the same kind.
func DetectInputKind(files []File) (InputKind, error) {
	var out InputKind
	for _, f := range files {
		kind := f.kind()
		switch {
		case f.empty():
			continue
		case kind == "":
			return "", fmt.Errorf("%s: unknown file format; expected an Argo Rollouts log, the output of `kubectl get -w -o json`, "+
				"a Prometheus range query result, or CSV with a header row, a time column and one column for each pod; "+
				"the file starts with %s",
				f.Name, f.firstLine())
		case out != "" && kind != out:
			return "", fmt.Errorf("%s is %s, but %s is %s; import them separately", files[0].Name, out, f.Name, kind)
		}
		out = kind
	}
	if out == "" {
		return "", fmt.Errorf("%s: the input is empty", names(files))
	}
	return out, nil
}

// parsedInput is the content of a recording, as extracted from the input files.
type parsedInput struct {
	scenario scenario.Scenario
	params   any
	// about names the imported workload. limits tells the user how precise the imported data is.
	about, limits string
	// version is the Argo Rollouts version, if known.
	version string
	base    time.Time
	// write writes the records and closes the recording.
	write func(*recording.Writer) error
}

// importDrillName is stored in imported recordings where other recordings name the drill that they ran.
const importDrillName = "import"

// Import converts the files into a recording and returns its header and content. reckon is the
// version to put into the header. The error wraps infer.ErrNoMoves if nothing happens in the files.
func Import(files []File, opts Options, reckon string) (recording.Header, []byte, error) {
	kind, err := DetectInputKind(files)
	if err != nil {
		return recording.Header{}, nil, err
	}
	files = slices.DeleteFunc(slices.Clone(files), File.empty)
	for i := range files {
		// A recording is JSON, so its text must be valid UTF-8.
		files[i].Text = bytes.ToValidUTF8(normalizeNewlines(files[i].Text), []byte("\uFFFD"))
	}
	a, err := map[InputKind]func([]File, Options) (parsedInput, error){KindControllerLog: readLog,
		KindKubectlWatch: readWatch, KindIstiodGauges: readGauges}[kind](files, opts)
	if err != nil {
		return recording.Header{}, nil, err
	}
	h := recording.Header{
		RunID: importDrillName + "-" + a.base.UTC().Format("20060102T150405Z"), Drill: importDrillName,
		Cell: fmt.Sprintf("%s[%s]", importDrillName, a.about), Repetition: 1,
		Scenario: a.scenario.Name, GateModes: map[string]string{"claims": "fail", "guards": "report"},
		StartTime: a.base.UTC(), ReckonVersion: reckon,
		Components: []recording.Component{},
		Cluster: recording.Cluster{
			Provider: cluster.ExistingClusterDescription.Name, Capabilities: []string{string(cluster.CapabilityObserveOnly)},
			Fidelity:   fmt.Sprintf("imported from %s: %s", kind, a.limits),
			Properties: map[string]string{"files": names(files)},
		},
	}
	if a.version != "" {
		h.Components = append(h.Components,
			recording.Component{Name: scenario.ArgoRollouts, Version: a.version, Source: cluster.ExistingClusterDescription.Name})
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

// recordList holds a recording's records in order.
type recordList []recording.Record

// add appends a record at the given time, or just after the previous record if that is later. This
// preserves the input's order when several lines have the same timestamp.
func (all *recordList) add(at time.Duration, f recording.Record) {
	f.ReceivedNS = max(int64(at), all.end())
	*all = append(*all, f)
}

// end returns a time just after the last record.
func (all recordList) end() int64 {
	if len(all) == 0 {
		return 0
	}
	return all[len(all)-1].ReceivedNS + int64(time.Microsecond)
}

func (all recordList) write(w *recording.Writer) error {
	for _, f := range all {
		if err := w.Append(f); err != nil {
			return err
		}
	}
	return w.Close(all.end())
}

func sample(at time.Duration, name string, value float64) recording.Record {
	return recording.Record{ReceivedNS: int64(at), Sample: &recording.Sample{Series: name, Value: value}}
}

func names(files []File) string {
	var out []string
	for _, f := range files {
		out = append(out, f.Name)
	}
	return strings.Join(out, ", ")
}

// selectRollout returns the only Rollout that matches the user's --name flag, or an error that lists the
// candidates. all holds NAMESPACE/NAME strings, and an empty name matches every Rollout.
func selectRollout(files []File, all []string, name string) (string, error) {
	all = slices.Compact(slices.Sorted(slices.Values(all)))
	meant := slices.DeleteFunc(slices.Clone(all), func(one string) bool {
		return name != "" && one != name && !strings.HasSuffix(one, "/"+name)
	})
	some := func(of []string) string { return strings.Join(of[:min(len(of), 10)], ", ") }
	switch len(meant) {
	case 0:
		return "", fmt.Errorf("%s: found no activity of Rollout %s%s; set --name to one of: %s", names(files), name,
			suggest.DidYouMean(name, all), some(all))
	case 1:
		return meant[0], nil
	}
	return "", fmt.Errorf("%s: found %d Rollouts; select one with --name: %s", names(files), len(meant), some(meant))
}
