package redact

import (
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/tree"
)

// quotedInput matches the errors of YAML parsers and Kustomize that quote their input. The first group precedes the
// quotation, and the second follows it.
var quotedInput = []*regexp.Regexp{
	regexp.MustCompile(`(unknown anchor ').*(' referenced)`),
	regexp.MustCompile("(cannot (?:decode|unmarshal) !!\\w+ `).*(` (?:as|into) )"),
	regexp.MustCompile(`(invalid map key: |document separator: |node contents: |\[patch: |literal source ).*()`),
	regexp.MustCompile(`(calling tpl: cannot parse template ).*()`),
	regexp.MustCompile(`(literal sources \[).*?(\]: |$)`),
	regexp.MustCompile("(with config: `).*?(`: |$)"),
	regexp.MustCompile(`(invalid utf8 bytes|is not a valid key name:|missing (?:metadata\.name|kind) in object ).*()`),
}

// Message removes from the error of a parser or a renderer what it quotes of its input.
func Message(text string) string {
	for _, pattern := range quotedInput {
		text = pattern.ReplaceAllString(text, "${1}"+NoValue+"${2}")
	}
	return objectDump.ReplaceAllString(text, "$1: "+NoValue)
}

// TemplateMessage removes the strings below values from the error of a template, unless the templates have them too.
func TemplateMessage(text, templates string, values ...any) string {
	var known []string
	for value := range tree.All(values) {
		if value, isText := value.(string); isText {
			known = append(known, value)
		}
	}
	return newRedactor(known, templates, func(string) bool { return true }).Text(Message(text))
}

// Quote returns the text of a field's value for a message, or NoValue if that field may hold a value.
func Quote(path []string, text string) string {
	if slices.ContainsFunc(path, holdsValues) && plainSetting.FindString(text) == "" {
		return NoValue
	}
	return text
}

// plainName matches the names that people give to fields, headers and anchors.
var plainName = regexp.MustCompile(`^([A-Za-z]+\d{0,2}([-_.]|$))+$`)

// Name returns a name for a message, or NoValue if it looks like a value that a typo has turned into a name.
func Name(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return NoValue
}

// Key is like Name for a key of the mapping at path. It redacts only below a field that holds values.
func Key(path []string, key string) string {
	if slices.ContainsFunc(path, holdsValues) {
		return Name(key)
	}
	return key
}

func holdsValues(key string) bool {
	key, _, _ = strings.Cut(key, "[")
	return slices.Contains(valueKeys, key) || slices.Contains(DataFields, key)
}
