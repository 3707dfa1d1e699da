package metriceval

import (
	"slices"

	"github.com/antonmedv/expr/ast"
	"github.com/antonmedv/expr/parser"
)

// ComparesResultAsNumber reports whether a condition applies <, <=, > or >= to the result itself, or to one
// of its items.
func ComparesResultAsNumber(text string) bool {
	if len(text) > maxHarmlessLength {
		return false
	}
	parsed, err := parser.Parse(text)
	if err != nil {
		return false
	}
	var finder comparisonFinder
	ast.Walk(&parsed.Node, &finder)
	return finder.isFound
}

type comparisonFinder struct{ isFound bool }

func (f *comparisonFinder) Visit(node *ast.Node) {
	if n, ok := (*node).(*ast.BinaryNode); ok && slices.Contains([]string{"<", "<=", ">", ">="}, n.Operator) {
		f.isFound = f.isFound || isResultOrItem(n.Left) || isResultOrItem(n.Right)
	}
}

func isResultOrItem(node ast.Node) bool {
	if member, ok := node.(*ast.MemberNode); ok {
		if _, isItem := member.Property.(*ast.IntegerNode); isItem {
			node = member.Node
		}
	}
	name, ok := node.(*ast.IdentifierNode)
	return ok && name.Value == "result"
}
