package importer

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// line is one entry of the controller's log.
type line struct {
	Time               time.Time
	Msg                string
	Namespace, Rollout string
	Reason             string `json:"event_reason"`
	text               string
}

func (l line) about() string { return l.Namespace + "/" + l.Rollout }

// readLogEntries returns the log entries of all files, the oldest first. A file that cannot be read as a
// log is an error, unless another file has entries and this one does not mention an update.
func readLogEntries(files []File) ([]line, error) {
	var parts [][]line
	for _, f := range files {
		part := readEntries(f)
		if err := checkEntries(f, part); err != nil {
			return nil, err
		}
		if isNewestFirst(part) {
			slices.Reverse(part)
		}
		if len(part) > 0 {
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 {
		return nil, fmt.Errorf("%s: no line is a log entry of Argo Rollouts, expected %s; the file starts with %s",
			files[0].Name, expectedFields, files[0].firstLine())
	}
	slices.SortStableFunc(parts, func(a, b []line) int { return a[0].Time.Compare(b[0].Time) })
	out := slices.Concat(parts...)
	slices.SortStableFunc(out, func(a, b line) int { return a.Time.Compare(b.Time) })
	return out, nil
}

const expectedFields = "the fields time (RFC 3339), msg, namespace and rollout, as text, JSON or CSV"

// checkEntries returns an error if a log file mentions a Rollout update that is missing from the
// parsed entries. Without this check, an unsupported log format would look like a log without
// updates.
func checkEntries(f File, entries []line) error {
	for _, l := range entries {
		if strings.Contains(l.Msg, updateMessage) && (l.Rollout != "" || !updated.MatchString(l.Msg)) {
			return nil
		}
	}
	if before, _, found := bytes.Cut(f.Text, []byte(updateMessage)); found {
		return fmt.Errorf("%s:%d: this entry reports an update but cannot be read, expected %s; check that the export is complete",
			f.Name, 1+bytes.Count(before, []byte("\n")), expectedFields)
	}
	return nil
}

// isNewestFirst reports whether log entries are in reverse time order, as in exports from log
// stores. It uses the majority of adjacent pairs, because time also jumps back once where the logs
// of two pods are concatenated.
func isNewestFirst(entries []line) bool {
	direction := 0
	for i := 1; i < len(entries); i++ {
		direction += entries[i].Time.Compare(entries[i-1].Time)
	}
	return direction < 0
}

// jsonStart matches the start of a JSON object or array, but not kubectl's "[pod/name]" prefix.
var jsonStart = regexp.MustCompile(`^\s*(\{|\[\s*[\]\[{"])`)

// readEntries reads a file as JSON documents, as CSV, or else line by line.
func readEntries(f File) (out []line) {
	if jsonStart.Match(f.Text) {
		if out, err := readJSONEntries(f.Text); err == nil {
			return out
		}
	} else if h, ok := findLogHeader(f.Text); ok {
		if out, err := readCSVEntries(f, h); err == nil && len(out) > 0 {
			return out
		}
	}
	for text := range bytes.Lines(f.Text) {
		out = append(out, parseLine(string(text))...)
	}
	return out
}

func readJSONEntries(text []byte) (out []line, err error) {
	for d := json.NewDecoder(bytes.NewReader(text)); ; {
		var raw json.RawMessage
		if err := d.Decode(&raw); errors.Is(err, io.EOF) {
			return out, nil
		} else if err != nil {
			return nil, err
		}
		out = append(out, parseJSON(raw, time.Time{}, 0)...)
	}
}

// readCSVEntries reads each row as a JSON object. Columns such as jsonPayload.msg become fields of
// a nested object.
func readCSVEntries(f File, h csvHeader) (out []line, err error) {
	err = h.eachRow(f, func(row []string) error {
		if len(row) != len(h.names) {
			return csv.ErrFieldCount
		}
		groups := map[string]map[string]string{}
		for i, name := range h.names {
			split := strings.LastIndex(name, ".") + 1
			if groups[name[:split]] == nil {
				groups[name[:split]] = map[string]string{}
			}
			groups[name[:split]][strings.ToLower(name[split:])] = row[i]
		}
		raw, err := json.Marshal(groups)
		out = append(out, parseJSON(raw, findTime(func(name string) string { return groups[""][name] }), 0)...)
		return err
	})
	return out, err
}

// findTime returns the time in the usual fields of a log entry, or the zero time.
func findTime(field func(name string) string) time.Time {
	for _, name := range []string{"time", "timestamp", "@timestamp"} {
		if at, err := time.Parse(time.RFC3339, field(name)); err == nil {
			return at
		}
	}
	return time.Time{}
}

// maxNesting limits how deep parseJSON searches, because it scans the text again at each level.
const maxNesting = 12

// parseJSON returns the log entries nested anywhere in a JSON value, as exported by Loki, Cloud
// Logging or Elasticsearch. outer is the timestamp of the enclosing object, used for entries
// without their own.
func parseJSON(raw json.RawMessage, outer time.Time, depth int) (out []line) {
	if depth > maxNesting {
		return nil
	}
	var err error
	switch raw[0] {
	case '"':
		if text := ""; bytes.Contains(raw, []byte("msg")) && json.Unmarshal(raw, &text) == nil {
			return parseLine(text)
		}
	case '[':
		var items []json.RawMessage
		err = json.Unmarshal(raw, &items)
		for _, item := range items {
			out = append(out, parseJSON(item, outer, depth+1)...)
		}
	case '{':
		if l := (line{}); json.Unmarshal(raw, &l) == nil && l.Msg != "" && !l.Time.IsZero() && bytes.IndexByte(raw, '\n') < 0 {
			l.text = string(raw) // the controller's own format, which needs no search
			return []line{l}
		}
		var fields map[string]json.RawMessage
		err = json.Unmarshal(raw, &fields)
		out = parseObject(raw, fields, outer, depth)
	}
	if err != nil {
		return nil
	}
	return out
}

func parseObject(raw json.RawMessage, fields map[string]json.RawMessage, outer time.Time, depth int) (out []line) {
	field := func(name string) (text string) {
		if value, ok := fields[name]; ok {
			_ = json.Unmarshal(value, &text) // a field of another type counts as missing
		}
		return text
	}
	l := line{Time: cmp.Or(findTime(field), outer), Msg: field("msg"), Namespace: field("namespace"),
		Rollout: field("rollout"), Reason: field("event_reason")}
	if l.Msg == "" {
		// Stores keep several copies of a line, such as message and event.original. Use only one.
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if found := parseJSON(fields[name], l.Time, depth+1); len(found) > len(out) {
				out = found
			}
		}
		if len(out) > 0 || l.Rollout == "" && field("level") == "" {
			return out
		}
		l.Msg = field("message") // some collectors rename msg
	}
	var compact bytes.Buffer
	if l.Msg == "" || l.Time.IsZero() || json.Compact(&compact, raw) != nil {
		return nil
	}
	l.text = compact.String()
	return []line{l}
}

// field matches a key=value pair in logrus's text format.
var field = regexp.MustCompile(`(\w+)=("(?:[^"\\]|\\.)*"|\S*)`)

// parseLine parses one Argo Rollouts log line in text or JSON format, ignoring any prefix. It
// returns nil for other lines, and several entries for a JSON line that contains several.
func parseLine(text string) []line {
	text = strings.TrimSpace(text)
	if i := strings.Index(text, `{"`); i >= 0 {
		if raw := []byte(strings.TrimSuffix(text[i:], ",")); json.Valid(raw) {
			return parseJSON(raw, time.Time{}, 0)
		}
	}
	fields := map[string]string{}
	for _, m := range field.FindAllStringSubmatch(text, -1) {
		fields[m[1]] = m[2]
		if plain, err := strconv.Unquote(m[2]); err == nil {
			fields[m[1]] = plain
		}
	}
	at, err := time.Parse(time.RFC3339, fields["time"])
	if err != nil {
		return nil
	}
	return []line{{Time: at, Msg: fields["msg"], Namespace: fields["namespace"], Rollout: fields["rollout"],
		Reason: fields["event_reason"], text: text}}
}
