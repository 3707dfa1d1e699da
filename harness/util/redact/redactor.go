package redact

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/tree"
)

// A Redactor removes the user's values and the application's output from what a cluster reports.
type Redactor struct{ values *strings.Replacer }

var (
	// valuePart matches the parts of a file, a URL or a command that may be quoted alone. No encoding escapes them.
	valuePart = regexp.MustCompile(`[^\s=:,;@&?/"'<>\\]{8,}`)
	// distinctive matches the values that are unlikely to be a word of a message.
	distinctive = regexp.MustCompile(`[^A-Za-z ]|.{16}`)
	// objectDump matches a text from the first field with values, in JSON or Go syntax, to the end of the object.
	objectDump = regexp.MustCompile(`(?is)\b(env|command|args|httpHeaders|(?:binary|string)?data)\\*"?: ?(?:\[|\{|map\[).*[\]}]`)
	// literalPointer matches the path of a JSON patch that leads into a literal list, or to a copy of a manifest.
	literalPointer = regexp.MustCompile(`/(` + strings.Join(literalLists, "|") + `)(/|$)|/annotations/.*(applied|original)`)
	// outputPrefix matches the start of a kubelet's message that continues with a command, a URL or their output.
	outputPrefix = regexp.MustCompile(`^\w+ probe (failed|errored|warning)[a-z ]*|^(Exec|HTTP) lifecycle hook`)
	// failurePhrase matches what the kubelet, the container runtime and Go's HTTP client say about a failure.
	failurePhrase = regexp.MustCompile(`HTTP probe failed with statuscode: \d+|dial tcp [\d.]+:\d+|` +
		`(connect: )?(connection refused|no route to host)|connection reset by peer|i/o timeout|context deadline exceeded|\bEOF\b|` +
		`Client\.Timeout exceeded|malformed HTTP response|HTTP response to HTTPS client|NOT_SERVING|command timed out|exited with \d+|` +
		`exec: "[^\s"]+"(: stat [^\s:]+)?|no such file or directory|executable file not found in \$PATH|permission denied|` +
		`exec format error|strconv\.Atoi: parsing "[\w-]+"|port "[\w-]+" not found`)
)

// NewRedactor returns a Redactor that also recognizes values inside messages, unless they are a part of public.
func NewRedactor(values []string, public string) *Redactor {
	return newRedactor(values, public, distinctive.MatchString)
}

// newRedactor is like NewRedactor. isDistinctive selects the values that it also replaces without quotes.
func newRedactor(values []string, public string, isDistinctive func(string) bool) *Redactor {
	values = slices.Clone(values)
	for _, value := range values {
		values = append(append(values, valuePart.FindAllString(value, -1)...), strings.Split(value, "\n")...)
	}
	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) }) // the first match wins
	var pairs []string
	for _, value := range values {
		value = strings.TrimSpace(value)
		if len(value) < 6 || strings.Contains(public, value) {
			continue
		}
		pairs = append(pairs, `"`+value+`"`, `"`+NoValue+`"`, base64.StdEncoding.EncodeToString([]byte(value)), NoValue)
		if isDistinctive(value) {
			pairs = append(pairs, value, NoValue, strings.Trim(encode(value), `"`), NoValue)
		}
	}
	return &Redactor{strings.NewReplacer(pairs...)}
}

// Text redacts an error or a log line. A line in JSON stays valid.
func (r *Redactor) Text(text string) string {
	if strings.HasPrefix(text, "{") && json.Valid([]byte(text)) {
		return string(r.redactJSON([]byte(text), func(key string) bool { return key != "time" }, false))
	}
	return r.values.Replace(objectDump.ReplaceAllString(text, "$1: "+NoValue))
}

// Body redacts an object of a resource, such as "pods", or a patch or a Status. Of its other strings, only
// messages change.
func (r *Redactor) Body(resource string, body []byte) []byte {
	return r.redactJSON(body, func(key string) bool { return key == "message" }, resource == "configmaps" || resource == "secrets")
}

func (r *Redactor) redactJSON(body []byte, isText func(key string) bool, holdsData bool) []byte {
	var root any
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if decoder.Decode(&root) != nil {
		return nil
	}
	Requests(root)
	for node := range tree.All(root) {
		m, _ := node.(fields)
		DropManifestCopies(fields{"annotations": m["annotations"]})
		if ended := tree.MapAt(m, "terminated"); ended["message"] != nil && ended["reason"] != "StartError" {
			ended["message"] = keepFailure("output "+NoValue, tree.StringAt(ended, "message"))
		}
		for key, value := range m {
			items, isList := value.([]any)
			text, isString := value.(string)
			switch {
			case isList && slices.Contains(literalLists, key):
				replaceItems("", items, nil, func(value any) any { return Placeholder(value) })
			case key == "value" && m["op"] != nil && (holdsData || literalPointer.MatchString(tree.StringAt(m, "path"))):
				m[key] = NoValue
			case holdsData && slices.Contains(DataFields, key):
				for name := range tree.MapAt(m, key) {
					tree.MapAt(m, key)[name] = NoValue
				}
			case isString && isText(key):
				m[key] = r.Text(keepFailure(outputPrefix.FindString(text), text))
			}
		}
	}
	return []byte(encode(root))
}

// keepFailure reduces a message with the application's output to a prefix and the known causes of a failure.
// Without a prefix, it returns the message.
func keepFailure(prefix, message string) string {
	if prefix == "" {
		return message
	}
	return strings.Join(append([]string{prefix}, failurePhrase.FindAllString(message, -1)...), ": ")
}
