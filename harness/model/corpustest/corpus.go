// Package corpustest parses and runs the *.test files that hold the test cases of the models. Only
// tests use it.
//
// All corpus files share one layout. "#" starts a comment. A line "at KIND ..." starts a case, and
// the indented lines below it are the case's moves and checks. Any other line is a declaration that
// applies to the cases after it. Each model's corpus_*_test.go files supply the vocabulary.
package corpustest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Block is one test case in a corpus file: a line that starts with "at", and the indented lines
// below it. Those lines run against a state of type S.
type Block[S any] struct {
	File string
	Line int
	Kind string // the word after "at"

	checks []check[S]
}

// check is one indented line. The error that run returns has no position.
type check[S any] struct {
	line int
	run  func(S) error
}

// Name identifies the block by its file, line and kind.
func (b *Block[S]) Name() string {
	return fmt.Sprintf("%s:%d_%s", filepath.Base(b.File), b.Line, b.Kind)
}

// Run runs the block's lines in order and returns their failures. Each message has the form
// "file:line: " followed by prefix and the cause.
func (b *Block[S]) Run(state S, prefix string) []error {
	var errs []error
	for _, c := range b.checks {
		if err := c.run(state); err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %s%w", b.File, c.line, prefix, err))
		}
	}
	return errs
}

// Grammar holds the functions that parse one model's corpus files. C is the model's type for a test
// case, and S is the state that a case runs against.
type Grammar[C, S any] struct {
	// ParseDeclaration parses an unindented line that does not start with "at".
	ParseDeclaration func(words []string) error
	// BeginCase builds a test case from the words that follow "at" on its first line. The parser adds
	// the indented lines to block afterwards.
	BeginCase func(block *Block[S], words []string) (C, error)
	// CompileLine turns an indented line of a test case into a function that applies a move or checks a
	// result.
	CompileLine func(kind string, words []string) (func(S) error, error)
}

// Parse returns the cases of a corpus file. Every error has the form "file:line: message".
func (g Grammar[C, S]) Parse(file, text string) ([]C, error) {
	var cases []C
	var blocks []*Block[S]
	var open *Block[S] // the block that indented lines belong to
	for i, raw := range strings.Split(text, "\n") {
		line, _, _ := strings.Cut(raw, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		var err error
		switch indented := line[0] == ' ' || line[0] == '\t'; {
		case indented && open == nil:
			err = errors.New("indented line outside of a case")
		case indented:
			c := check[S]{line: i + 1}
			c.run, err = g.CompileLine(open.Kind, words)
			open.checks = append(open.checks, c)
		case words[0] == "at":
			open = &Block[S]{File: file, Line: i + 1}
			if len(words) > 1 {
				open.Kind = words[1]
			}
			var c C
			c, err = g.BeginCase(open, words[1:])
			cases, blocks = append(cases, c), append(blocks, open)
		default:
			open, err = nil, g.ParseDeclaration(words)
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
	}
	for _, b := range blocks {
		if len(b.checks) == 0 {
			return nil, fmt.Errorf("%s:%d: the test case is empty", file, b.Line)
		}
	}
	return cases, nil
}

// RunCasesInDir parses every *.test file in dir and calls run for each case. It fails the test if there
// are no cases.
func RunCasesInDir[C any](t *testing.T, dir string, parse func(file, text string) ([]C, error), run func(C)) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.test"))
	if err != nil {
		t.Fatal(err)
	}
	total := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		cases, err := parse(file, string(text))
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range cases {
			run(c)
		}
		total += len(cases)
	}
	if total == 0 {
		t.Fatalf("%s: no cases in *.test files", dir)
	}
	t.Logf("%d cases in %d files", total, len(files))
}

// ParseGroup returns the version group in all that has the given name.
func ParseGroup[G ~string](name string, all []G) (G, error) {
	if !slices.Contains(all, G(name)) {
		return "", fmt.Errorf("unknown version group %q (known: %v)", name, all)
	}
	return G(name), nil
}

// ParseVersionGroups parses the arguments of a "versions" line: "all", or names of version groups.
func ParseVersionGroups[G ~string](words []string, all []G) ([]G, error) {
	switch {
	case len(words) == 0:
		return nil, errors.New("versions must be followed by a version group or all")
	case len(words) == 1 && words[0] == "all":
		return all, nil
	}
	return parseEach(words, func(name string) (G, error) { return ParseGroup(name, all) })
}

// ParseFields calls set for each word of the form key=value. An error names the key.
func ParseFields[T any](into *T, words []string, set func(into *T, key, value string) error) error {
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		if err := set(into, key, value); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}

// NumberLimit is the largest number that a corpus may contain. It keeps a typo from causing a long
// run.
type NumberLimit int

// Parse parses a number from 0 to the limit.
func (limit NumberLimit) Parse(word string) (int, error) {
	n, err := strconv.Atoi(word)
	if err != nil || n < 0 || n > int(limit) {
		return 0, fmt.Errorf("%q is not a number from 0 to %d", word, limit)
	}
	return n, nil
}

// ParseAll parses one or more numbers from 0 to the limit.
func (limit NumberLimit) ParseAll(words []string) ([]int, error) {
	if len(words) == 0 {
		return nil, errors.New("expected at least one number")
	}
	return parseEach(words, limit.Parse)
}

func parseEach[T any](words []string, parse func(string) (T, error)) ([]T, error) {
	var out []T
	for _, word := range words {
		v, err := parse(word)
		if err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, nil
}
