package evidence

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A line is one of the controller's log.
type line struct {
	Time               time.Time
	Msg                string
	Namespace, Rollout string
	Reason             string `json:"event_reason"`
	text               string
}

func (l line) about() string { return l.Namespace + "/" + l.Rollout }

// linesOf are those of all files, the oldest first.
func linesOf(files []File) []line {
	var parts [][]line
	for _, f := range files {
		var part []line
		for text := range strings.Lines(string(f.Text)) {
			if l := parseLine(strings.TrimSpace(text)); !l.Time.IsZero() {
				part = append(part, l)
			}
		}
		if len(part) == 0 {
			part = linesInJSON(f.Text)
		}
		if len(part) > 0 && part[0].Time.After(part[len(part)-1].Time) { // as stores of logs export them
			slices.Reverse(part)
		}
		if len(part) > 0 {
			parts = append(parts, part)
		}
	}
	slices.SortStableFunc(parts, func(a, b []line) int { return a[0].Time.Compare(b[0].Time) })
	out := slices.Concat(parts...)
	slices.SortStableFunc(out, func(a, b line) int { return a.Time.Compare(b.Time) })
	return out
}

// linesInJSON are those of documents that have none a line: arrays, Loki's streams, jq's output.
func linesInJSON(text []byte) (out []line) {
	var walk func(any)
	walk = func(v any) {
		one, _ := v.(string)
		items, _ := v.([]any)
		if object, is := v.(map[string]any); is && object["msg"] != nil {
			raw, _ := json.Marshal(object) // was read from JSON
			one = string(raw)
		} else if is {
			for _, name := range []string{"data", "result", "values", "events", "line", "log", "message"} {
				items = append(items, object[name])
			}
		}
		if l := parseLine(strings.TrimSpace(one)); !l.Time.IsZero() {
			out = append(out, l)
		}
		for _, item := range items {
			walk(item)
		}
	}
	for d := json.NewDecoder(bytes.NewReader(text)); ; {
		var v any
		if d.Decode(&v) != nil {
			return out
		}
		walk(v)
	}
}

// field is one of logrus' text format.
var field = regexp.MustCompile(`(\w+)=("(?:[^"\\]|\\.)*"|\S*)`)

// parseLine reads either --logformat, behind any prefix, and inside the JSON of Loki, Docker and
// CloudWatch. What is none has no time.
func parseLine(text string) line {
	var wrapped struct {
		line
		Line, Log, Message string
	}
	if i := strings.Index(text, `{"`); i >= 0 && json.Unmarshal([]byte(text[i:]), &wrapped) == nil {
		if inner := cmp.Or(wrapped.Line, wrapped.Log, wrapped.Message); wrapped.Msg == "" && inner != "" {
			return parseLine(strings.TrimSpace(inner))
		}
		wrapped.text = text[i:]
		return wrapped.line
	}
	fields := map[string]string{}
	for _, m := range field.FindAllStringSubmatch(text, -1) {
		fields[m[1]] = m[2]
		if plain, err := strconv.Unquote(m[2]); err == nil {
			fields[m[1]] = plain
		}
	}
	at, _ := time.Parse(time.RFC3339, fields["time"])
	return line{Time: at, Msg: fields["msg"], Namespace: fields["namespace"], Rollout: fields["rollout"], Reason: fields["event_reason"], text: text}
}
