package metriceval

import (
	"slices"

	"github.com/antonmedv/expr/file"
	"github.com/antonmedv/expr/parser/lexer"
)

// Bounds of a harmless condition. The operators ?: and a < b < c repeat an operand, so the work can
// multiply with each level of brackets.
const (
	maxHarmlessLength = 1024
	maxHarmlessDepth  = 4
)

var (
	// harmlessNames are the variables and functions whose cost is linear in their input.
	harmlessNames = []string{"result", "true", "false", "nil", "isNaN", "isInf", "isNil", "asInt", "asFloat", "default",
		"len", "abs", "int", "float", "min", "max"}
	// loopNames are the functions that evaluate a predicate for each element. One of them is harmless.
	loopNames = []string{"all", "any", "none", "one", "count", "filter", "map"}
	// costlyOperators build a range, compile a regular expression, or name a value so that it can be doubled.
	costlyOperators = []string{"..", "matches", "let"}
)

// isHarmless reports whether a condition certainly takes little time and memory. Nearly all real
// conditions do, and starting a child process would take far longer than evaluating them.
func isHarmless(text string) bool {
	if len(text) > maxHarmlessLength {
		return false
	}
	tokens, err := lexer.Lex(file.NewSource(text))
	if err != nil { // a later version of expr may accept it
		return false
	}
	depth, loops := 0, 0
	for i, t := range tokens {
		isField := i > 0 && tokens[i-1].Is(lexer.Operator, ".", "?.")
		switch {
		case t.Is(lexer.Bracket, "(", "[", "{"):
			depth++
		case t.Is(lexer.Bracket):
			depth--
		case t.Is(lexer.Identifier, loopNames...):
			loops++
		case t.Is(lexer.Operator, costlyOperators...), t.Is(lexer.Identifier) && !isField && !slices.Contains(harmlessNames, t.Value):
			return false
		}
		if depth > maxHarmlessDepth || loops > 1 {
			return false
		}
	}
	return true
}
