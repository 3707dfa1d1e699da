package disruption_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/disruption"
)

// TestCorpus runs the cases in testdata/*.test. testdata/README.md describes their language.
func TestCorpus(t *testing.T) {
	corpustest.RunCasesInDir(t, "testdata", Parse, func(c Case) {
		t.Run(fmt.Sprintf("%s:%d", filepath.Base(c.File), c.Line), func(t *testing.T) {
			if err := c.Check(); err != nil {
				t.Error(err)
			}
		})
	})
}

// Case is one test case of a corpus file: a computation and its expected results.
type Case struct {
	*corpustest.Block[map[string]string]
	results resultsFunc
	rules   disruption.ReleaseRules
}

// Check runs the case and returns its failures, each with file and line.
func (c Case) Check() error { return errors.Join(c.Run(c.results(c.rules), "")...) }

// Parse reads a corpus file. Every error has the form file:line: message.
func Parse(file, text string) ([]Case, error) {
	p := &parser{}
	p.rules, _ = disruption.RulesFor("latest")
	grammar := corpustest.Grammar[Case, map[string]string]{ParseDeclaration: p.declare, BeginCase: p.begin, CompileLine: compile}
	return grammar.Parse(file, text)
}

type parser struct {
	rules   disruption.ReleaseRules
	budgets []disruption.Budget
}

func (p *parser) declare(words []string) (err error) {
	switch {
	case words[0] == "version" && len(words) == 2:
		p.rules, _ = disruption.RulesFor(words[1])
		return nil
	case words[0] == "budgets":
		p.budgets, err = parseBudgets(words[1:])
		return err
	}
	return unknownLine(strings.Join(words, " "))
}

func (p *parser) begin(block *corpustest.Block[map[string]string], words []string) (Case, error) {
	if len(words) == 0 {
		return Case{}, unknownLine("at")
	}
	compute, err := p.parseCase(words[0], words[1:])
	return Case{block, compute, p.rules}, err
}

func unknownLine(line string) error {
	return fmt.Errorf("unknown line %q (known: version, budgets, at)", line)
}

// compile turns the line "KEY VALUE" into a check of one result.
func compile(_ string, words []string) (func(map[string]string) error, error) {
	key, want := words[0], strings.Join(words[1:], " ")
	return func(results map[string]string) error {
		got, ok := results[key]
		switch {
		case !ok:
			return fmt.Errorf("%q is not known here", key)
		case got != want:
			return fmt.Errorf("%s is %q, want %q", key, got, want)
		}
		return nil
	}, nil
}
