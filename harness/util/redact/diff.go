package redact

import (
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/unidiff"
)

// Patch returns a unified diff that always applies, and may therefore show values. Its context ends at a Secret's data
// where that is possible.
func Patch(name string, before, after []byte) string {
	old := newFile(before, false)
	hiding := unidiff.Hiding{IsHidden: func(i int) bool { return old.line(i).class == secretLine }, MustApply: true}
	diff, _ := unidiff.DiffHiding(name, string(before), string(after), hiding)
	return diff
}

// Diff returns a unified diff for a report, of a manifest, a kustomization or a template, or else of a file of Helm
// values. Its context ends at a value, and NoValue replaces the values on a changed line. It returns false if the
// diff would then still apply, and write NoValue into the file.
func Diff(name string, before, after []byte, holdsValues bool) (diff string, ok bool) {
	old, edited := newFile(before, holdsValues), newFile(after, holdsValues)
	isHidden := func(i int) bool { return old.line(i).class != publicLine }
	diff, changed := unidiff.DiffHiding(name, string(before), string(after), unidiff.Hiding{IsHidden: isHidden})
	var added, hidden []string
	for _, i := range changed.Added {
		added = append(added, strings.TrimSpace(edited.lines[i]))
		hidden = append(hidden, wordsOf(edited.line(i).values)...)
	}
	for _, i := range changed.Removed {
		hidden = append(hidden, wordsOf(old.line(i).values)...)
		hidden = append(hidden, keptSettings(old.lines[i], old.line(i).settings, added)...)
	}
	hidden = slices.DeleteFunc(hidden, old.showsElsewhere)
	lines, isMasked := slices.Collect(strings.Lines(diff)), map[byte]bool{}
	for i := 2; i < len(lines); i++ { // below the names of the files
		sign, masked := lines[i][0], mask(lines[i][1:], hidden)
		if (sign == '-' || sign == '+') && masked != lines[i][1:] {
			lines[i], isMasked[sign] = string(sign)+masked, true
		}
	}
	if isMasked['+'] && !isMasked['-'] {
		return "", false
	}
	return strings.Join(lines, ""), true
}

// Command returns a command or a script as a message may quote it, with the program's name but without its values.
func Command(script string) string {
	program, arguments, _ := strings.Cut(script, " ")
	if strings.Contains(program, "=") {
		return mask(script, wordsOf(script))
	}
	return strings.TrimSpace(program + " " + mask(arguments, wordsOf(arguments)))
}

var (
	// wordPattern matches a word, with what makes it a key or the value of the key "name".
	wordPattern = regexp.MustCompile(`(\b(?:name|key)["']?:\s*["']?)?([^\s,\[\]{}"'\\]+)(["']:)?`)
	// commonWord matches a key, a flag without a value, the name of a variable, and what is too short for a credential.
	commonWord = regexp.MustCompile(`:$|^(--[a-z-]+|(args|templates|\.Values)\.[\w.-]+|(/bin/)?(sleep|(ba)?sh)|.{1,5})$`)
	// valueFrom matches a reference to a value in a flow collection.
	valueFrom = regexp.MustCompile(`valueFrom["']?:\s*\{[^}]*`)
	// severalSettings matches a line with a flow collection of several entries, or with a quoted document.
	severalSettings = regexp.MustCompile(`(^|:\s*|- )[\[{].*,|,\s*["']?[\w.-]+["']?:|\\n`)
)

// wordsOf returns the words of YAML or a script that may be credentials.
func wordsOf(text string) (out []string) {
	for _, m := range wordPattern.FindAllStringSubmatch(valueFrom.ReplaceAllString(text, ""), -1) {
		if m[1] == "" && m[3] == "" && !commonWord.MatchString(m[2]) && !plainSetting.MatchString(m[2]) {
			out = append(out, m[2])
		}
	}
	return out
}

func mask(text string, words []string) string {
	slices.SortFunc(words, func(a, b string) int { return len(b) - len(a) })
	for _, word := range words {
		text = strings.ReplaceAll(text, word, NoValue)
	}
	return text
}

// keptSettings returns the words of the settings that a diff leaves as they are, although it replaces their line.
func keptSettings(line, settings string, added []string) []string {
	if !slices.Contains(added, strings.TrimSpace(line)) && !severalSettings.MatchString(line) {
		return nil
	}
	all := strings.Join(added, "\n")
	return slices.DeleteFunc(wordsOf(settings), func(word string) bool { return !strings.Contains(all, word) })
}

// showsElsewhere reports whether a word is also in a place for no values, as the name of a Service often is.
func (f *file) showsElsewhere(word string) bool {
	for i, text := range f.lines {
		if n := strings.Count(text, word); n > 0 && !strings.Contains(text, "#") &&
			n > strings.Count(f.line(i).values, word)+strings.Count(f.line(i).settings, word) {
			return true
		}
	}
	return false
}
