package render

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/yamledit"
)

// This file writes a change into a Helm template, between the actions that are already there.

// templateForm tells how a template writes a change. The zero value writes the value literally.
type templateForm struct {
	// valueName, if set, is the Helm value that holds the new field. Without that value, the field is omitted.
	valueName string
	// leaf, if set, is the action that writes the last scalar of the new field.
	leaf string
	// unless, if set, is the condition under which a deleted line is left out. Otherwise the line stays.
	unless string
}

// applyToTemplate returns a template with the change applied.
func (c fileChange) applyToTemplate(template []byte) ([]byte, error) {
	newline := "\n"
	if bytes.Contains(template, []byte("\r\n")) {
		newline = "\r\n"
	}
	edited, err := yamledit.ApplyMasked(template, maskTemplate(template, c.Line), c.Change)
	if err != nil {
		return nil, err
	}
	if at, removed := insertedLines(edited, template); c.form.unless != "" && len(removed) > 0 {
		margin := removed[0][:indentOf(removed[0])]
		wrapped := fmt.Sprintf("%s{{- if not %s }}%s%s%[1]s{{- end }}%[3]s", margin, c.form.unless, newline,
			strings.Join(removed, ""))
		return slices.Concat(edited[:at], []byte(wrapped), edited[at:]), nil
	}
	isUnterminated := !bytes.HasSuffix(template, []byte("\n"))
	if isUnterminated {
		template, edited = slices.Concat(template, []byte(newline)), slices.Concat(edited, []byte(newline))
	}
	at, added := insertedLines(template, edited)
	switch {
	case c.Op == yamledit.Set && len(added) > 0 && !strings.HasPrefix(strings.TrimSpace(added[0]), "- "):
		at = placeField(template, at, indentOf(added[0]))
		if at < 0 {
			return nil, errNoPatch
		}
		edited = slices.Concat(template[:at], []byte(c.form.format(added, newline)), template[at:])
	case c.form != templateForm{}:
		return nil, errNoPatch
	}
	if isUnterminated {
		edited = bytes.TrimSuffix(edited, []byte(newline))
	}
	return edited, nil
}

// format returns the text of a new field, given its literal lines.
func (f templateForm) format(lines []string, newline string) string {
	text, indent := strings.Join(lines, ""), indentOf(lines[0])
	switch {
	case f.valueName != "":
		key, _, _ := strings.Cut(lines[0][indent:], ":")
		return fmt.Sprintf("%s{{- with $.Values.%s }}%s%[1]s%[4]s:%[3]s%[1]s  {{- toYaml . | nindent %[5]d }}%[3]s"+
			"%[1]s{{- end }}%[3]s", lines[0][:indent], f.valueName, newline, key, indent+2)
	case f.leaf != "":
		return text[:strings.LastIndexByte(text, ':')] + ": " + f.leaf + newline
	}
	return text
}

// insertedLines returns the lines that turn before into after, and their offset. There are none if the
// texts differ in another way.
func insertedLines(before, after []byte) (at int, added []string) {
	was, now := slices.Collect(strings.Lines(string(before))), slices.Collect(strings.Lines(string(after)))
	same, more := lists.CommonPrefixLength(was, now), len(now)-len(was)
	if more <= 0 || !slices.Equal(was[same:], now[same+more:]) {
		return 0, nil
	}
	return len(strings.Join(was[:same], "")), now[same : same+more]
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

var (
	// wholeLine matches a line together with the further lines of its actions.
	wholeLine = regexp.MustCompile(`(?s)(?:\{\{.*?\}\}|[^\n])*\n?`)
	// silentAction matches an action that writes nothing, and captures its keyword.
	silentAction = regexp.MustCompile(`^\{\{-?\s*(?:(if|with|range|define|block|else|end)\b|/\*|\$\w+\s*:?=)`)
	indentCall   = regexp.MustCompile(`\bn?indent\s+(\d+)`)
)

// templateLine describes what a line of a template writes, and how it changes the nesting of actions.
type templateLine struct {
	end int
	// indent is that of the YAML which the line writes, or -1 if it writes none.
	indent int
	isItem bool
	// opened is the number of blocks that the line opens, less those that it ends.
	opened int
	isElse bool
	// trimsNext is set if the line ends with an action that removes the white space after it.
	trimsNext bool
}

func readTemplateLines(template []byte) (out []templateLine) {
	for _, at := range wholeLine.FindAllIndex(template, -1) {
		text := string(template[at[0]:at[1]])
		line := templateLine{end: at[1], indent: indentOf(text)}
		line.trimsNext = strings.HasSuffix(strings.TrimSpace(text), "-}}")
		written := strings.TrimSpace(action.ReplaceAllStringFunc(text, func(one string) string {
			m := silentAction.FindStringSubmatch(one)
			switch {
			case m == nil:
				return one
			case m[1] == "end":
				line.opened--
			case m[1] == "else":
				line.isElse = line.opened == 0
			case m[1] != "":
				line.opened++
			}
			return ""
		}))
		line.isItem = written == "-" || strings.HasPrefix(written, "- ")
		if written == "" || written[0] == '#' {
			line.indent = -1
		} else if strings.HasPrefix(written, "{{") { // it may continue the field before it
			line.indent, line.isItem = math.MaxInt, true
			if m := indentCall.FindStringSubmatch(written); m != nil {
				line.indent, _ = strconv.Atoi(m[1]) // only digits
			}
		}
		out = append(out, line)
	}
	return out
}

// placeField returns where to add a field to the mapping that has its keys at an indentation and includes the
// offset at. That is the last place between two fields which is written whenever the mapping is, or else -1.
func placeField(template []byte, at, indent int) int {
	lines, parent := readTemplateLines(template), -1
	for i, line := range lines {
		if line.end <= at && line.indent >= 0 && line.indent < indent {
			parent = i
		}
	}
	if parent < 0 {
		return at
	}
	// A candidate becomes a place once the next written line turns out not to continue the field before it.
	place, candidate, depth := -1, lines[parent].end, 0
	for _, line := range lines[parent+1:] {
		if line.indent >= 0 {
			if candidate > 0 && (line.indent < indent || line.indent == indent && !line.isItem) {
				place = candidate
			}
			candidate = 0
		}
		depth += line.opened
		if line.indent >= 0 && line.indent < indent || depth < 0 || depth == 0 && line.isElse {
			break
		}
		if depth == 0 && (line.indent >= 0 || line.opened < 0) && !line.trimsNext {
			candidate = line.end
		}
	}
	return cmp.Or(candidate, place)
}
