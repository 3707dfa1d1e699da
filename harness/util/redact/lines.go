package redact

import (
	"regexp"
	"slices"
	"strings"
)

// A lineClass says when a diff may show a line of a file.
type lineClass uint8

const (
	// publicLine holds no value.
	publicLine lineClass = iota
	// settingLine belongs to Helm values, a generator or a ConfigMap. A report shows it only if the diff changes it.
	settingLine
	// valueLine holds the value of a variable, an argument or a header. No report shows that value.
	valueLine
	// secretLine holds the data of a Secret. Even a patch shows it only if it cannot apply otherwise.
	secretLine
)

var (
	valueKeys = slices.Concat(literalLists, headerFields, providerFields, []string{"literals", "customRequestHeaders"})
	// settingKeys hold generators, and the inline values of Argo CD, Flux, Kustomize and k3s. See also classOf.
	settingKeys = []string{"secretGenerator", "configMapGenerator", "generators", "valuesObject", "parameters",
		"substitute", "valuesInline", "valuesContent", "extVars", "tlas"}

	// entryPattern splits a line into its indentation, the dashes of list items, a key, and the rest.
	entryPattern = regexp.MustCompile(`^(\s*)((?:-\s+|-$)*)(?:["']?([\w./-]+)["']?\s*:(?:\s+|$|\B))?(.*)`)
	// innerKey matches the keys inside a flow collection or a quoted document.
	innerKey = regexp.MustCompile(`(?:[\[{,]|\\n)[\s-]*\\?["']?([\w./-]+)\\?["']?\s*:\s*`)
	// plainAction matches an action of a Go template that has no text but the name of another template.
	plainAction = regexp.MustCompile("\\{\\{[^\"`{}]*((include|template) \"[^\"]*\")?[^\"`{}]*\\}\\}")
	// onlySyntax matches what is left of a line that has no value.
	onlySyntax = regexp.MustCompile(`^(&\S+|\*[\w-]+)?[\s"'\[\]{},|>+-]*$`)
	// plainSetting matches a short number, a duration, a percentage or a switch.
	plainSetting = regexp.MustCompile(`^["']?(-|true|false|null|\d{1,4}(\.\d+)?%?|([\d.]{1,5}(ms|s|m|h))+)["']?,?$`)
	// sleepCommand matches the parts of the one command that fixes write and change.
	sleepCommand = regexp.MustCompile(`^([\s"'\[\],]|(/bin/)?(sleep|(ba)?sh)\b|-c\b|\b\d{1,3}\b)*$`)
	secretKind   = regexp.MustCompile(`kind["']?\s*:\s*["']?Secret\b`)
	// patchOfValue matches the path of a JSON patch that leads to a value.
	patchOfValue = regexp.MustCompile(`path["']?\s*:\s*["']?\S*/(` +
		strings.Join(slices.Concat(valueKeys, settingKeys, DataFields), "|") + `|values|annotations/\S*applied\S*)\b`)
	anchorPattern = regexp.MustCompile(`(?:^|[\s\[{,])([&*])([\w-]+)`)
)

// A block is a key or a list item, and covers the lines that are indented below it.
type block struct {
	column int
	key    string
	class  lineClass
	// isText is set if the lines below are the rest of a value, although they may look like keys.
	isText bool
	isList bool
}

// A lineScanner classifies the lines of one document. It follows the indentation instead of parsing, because it must
// also read templates, and the patches and values that a document holds as text.
type lineScanner struct {
	base, data lineClass
	// patchesValue is set if the document has a JSON patch of a value.
	patchesValue bool
	// aliased holds the class of each anchor that a value refers to.
	aliased map[string]lineClass
	blocks  []block
	// unclosed counts the open brackets of a value that continues, with any indentation.
	unclosed int
}

// A line holds the class of a line, and its parts that are values and settings.
type line struct {
	class            lineClass
	values, settings string
}

func (l *line) add(class lineClass, text string) {
	l.class = max(l.class, class)
	if class >= valueLine {
		l.values += text + " "
	} else if class == settingLine {
		l.settings += text + " "
	}
}

// A file is YAML or JSON, or a template of those. It may have thousands of documents, so it scans only those needed.
type file struct {
	lines   []string
	base    lineClass
	scanned map[int]line
}

func newFile(text []byte, holdsValues bool) *file {
	f := &file{lines: slices.Collect(strings.Lines(string(text))), scanned: map[int]line{}}
	if holdsValues {
		f.base = settingLine
	}
	return f
}

func (f *file) line(i int) line {
	if _, isScanned := f.scanned[i]; !isScanned {
		from, to := i, i+1
		for from > 0 && !strings.HasPrefix(f.lines[from], "---") {
			from--
		}
		for to < len(f.lines) && !strings.HasPrefix(f.lines[to], "---") {
			to++
		}
		f.scan(from, to)
	}
	return f.scanned[i]
}

func (f *file) scan(from, to int) {
	document := strings.Join(f.lines[from:to], "")
	s := lineScanner{base: f.base, data: settingLine, aliased: map[string]lineClass{},
		patchesValue: patchOfValue.MatchString(document)}
	if secretKind.MatchString(document) {
		s.data = secretLine
	}
	for pass := 0; pass == 0 || pass == 1 && len(s.aliased) > 0; pass++ { // an anchor precedes its aliases
		s.blocks, s.unclosed = []block{{column: -1, class: s.base}}, 0
		for i := from; i < to; i++ {
			text := strings.TrimPrefix(strings.TrimPrefix(f.lines[i], "\ufeff"), "---")
			f.scanned[i] = s.classify(strings.TrimRight(text, " \t\r\n"))
		}
	}
}

func (s *lineScanner) classify(text string) (out line) {
	content, parent := strings.TrimSpace(text), s.blocks[len(s.blocks)-1]
	switch {
	case content == "":
		return out
	case s.unclosed > 0:
		s.unclosed, _ = closeBrackets(content, s.unclosed)
		out.add(parent.class, content)
		return out
	case strings.HasPrefix(content, "{{") && isEmpty(content):
		return line{class: s.base}
	case strings.HasPrefix(content, "#"), strings.HasPrefix(content, "{{"): // their indentation means nothing
		out.add(slices.MaxFunc(s.blocks, func(a, b block) int { return int(a.class) - int(b.class) }).class, content)
		return out
	}
	parts := entryPattern.FindStringSubmatch(text)
	indent, dashes, key, rest := len(parts[1]), parts[2], parts[3], parts[4]
	for parent.column > indent || parent.column == indent && (dashes == "" || parent.key == "") {
		s.blocks = s.blocks[:len(s.blocks)-1]
		parent = s.blocks[len(s.blocks)-1]
	}
	own := block{column: indent + len(dashes), key: key, class: s.classOf(parent.key, key, rest)}
	if key == "" {
		own.column = indent
	}
	if dashes != "" {
		s.blocks[len(s.blocks)-1].isList, parent.isList = true, true
	}
	out.add(s.push(parent, own, rest), rest)
	for _, at := range innerKey.FindAllStringSubmatchIndex(rest, -1) {
		if class := s.classOf(key, rest[at[2]:at[3]], rest[at[1]:]); class > publicLine {
			unclosed, end := closeBrackets(rest[at[1]:], 0)
			out.add(class, rest[at[1]:][:end])
			if unclosed > 0 {
				s.blocks[len(s.blocks)-1].class, s.unclosed = out.class, unclosed
			}
		}
	}
	return out
}

// push opens the block of a line, and returns the class of the rest of that line.
func (s *lineScanner) push(parent, own block, rest string) lineClass {
	isEntry := parent.isList || parent.key == "" // JSON starts an item with a brace
	isName := isEntry && (own.key == "name" || own.key == "key" || own.key == "valueFrom")
	isNumber := own.key == "value" && s.isBelow("args") && plainSetting.MatchString(rest)
	if parent.class != valueLine || parent.isText || !isName && !isNumber || strings.ContainsAny(rest, "#[") {
		own.class = max(own.class, parent.class)
	} else {
		own.class = max(own.class, s.settingAbove())
	}
	for _, m := range anchorPattern.FindAllStringSubmatch(rest, -1) {
		if m[1] == "&" {
			own.class = max(own.class, s.aliased[m[2]])
		} else if own.class > s.base {
			s.aliased[m[2]] = max(own.class, s.aliased[m[2]])
		}
	}
	own.isText = parent.isText || own.class >= valueLine && strings.Trim(rest, "[{") != ""
	s.blocks = append(s.blocks, own)
	if own.class > parent.class && !isEmpty(rest) && strings.ContainsAny(rest[:1], "[{") {
		s.unclosed, _ = closeBrackets(rest, 0)
	}
	isSleep := s.isBelow("preStop") && sleepCommand.MatchString(rest)
	if (isEmpty(rest) || isSleep) && !parent.isText && parent.class != secretLine {
		return s.settingAbove()
	}
	return own.class
}

// classOf returns the class of a key's value, which starts with rest.
func (s *lineScanner) classOf(parent, key, rest string) lineClass {
	switch {
	case key == "env" && rest != "" && !strings.ContainsAny(rest[:1], "[{&*#!\\"): // a label
		return publicLine
	case slices.Contains(valueKeys, key), manifestCopy.MatchString(key), key == "config" && parent == "plugin":
		return valueLine
	case slices.Contains(DataFields, key):
		return s.data
	case key == "values": // a selector has a list of them
		if parent == "helm" || parent == "spec" || strings.HasPrefix(rest, "{") {
			return settingLine
		}
	case slices.Contains(settingKeys, key), key == "value" && s.patchesValue:
		return settingLine
	case key == "url", key == "address":
		if s.isBelow("provider") {
			return settingLine
		}
	}
	return publicLine
}

func (s *lineScanner) isBelow(key string) bool {
	return slices.ContainsFunc(s.blocks, func(b block) bool { return b.key == key })
}

// settingAbove returns the class of a line without a value: such a line is still a line of Helm values or a generator.
func (s *lineScanner) settingAbove() lineClass {
	if slices.ContainsFunc(s.blocks[:max(1, len(s.blocks)-1)], func(b block) bool { return b.class == settingLine }) {
		return settingLine
	}
	return publicLine
}

func isEmpty(rest string) bool { return onlySyntax.MatchString(plainAction.ReplaceAllString(rest, "")) }

// flowToken matches the brackets and commas of flow collections, and the text in which they mean nothing.
var flowToken = regexp.MustCompile(`"(\\.|[^"\\])*"|'[^']*'|\s#.*|[\[\]{},]`)

// closeBrackets finds the end of a value in a flow collection. open counts its unclosed brackets before and after text.
func closeBrackets(text string, open int) (stillOpen, end int) {
	for _, at := range flowToken.FindAllStringIndex(text, -1) {
		switch text[at[0]] {
		case '[', '{':
			open++
			continue
		case ']', '}':
			open--
		case ',':
		default:
			continue
		}
		if open <= 0 {
			return 0, at[1]
		}
	}
	return open, len(text)
}
