package harness_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// eachFile calls visit for each Go file of the module, except those in testdata.
func eachFile(t *testing.T, visit func(positions *token.FileSet, file *ast.File, isTest bool)) {
	t.Helper()
	for _, p := range matching(t, "...") {
		names, _ := filepath.Glob(filepath.Join(p.Dir, "*.go")) // also those for other platforms
		for _, name := range names {
			positions := token.NewFileSet()
			file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			visit(positions, file, strings.HasSuffix(name, "_test.go"))
		}
	}
}

// A reader takes the header of an if or a switch for a condition, and overlooks a change of state in it.
func TestHeadersChangeNoState(t *testing.T) {
	t.Parallel()
	eachFile(t, func(positions *token.FileSet, file *ast.File, _ bool) {
		for n := range ast.Preorder(file) {
			if hidesEffect(n) {
				t.Errorf("%s: move the statement in this header to a line of its own", positions.Position(n.Pos()))
			}
		}
	})
}

// hidesEffect reports whether a node is an if or a switch whose header does more than declare
// variables, or fetch a value together with its err or ok.
func hidesEffect(n ast.Node) bool {
	var header ast.Stmt
	switch n := n.(type) {
	case *ast.IfStmt:
		header = n.Init
	case *ast.SwitchStmt:
		header = n.Init
	case *ast.TypeSwitchStmt:
		header = n.Init
	}
	assignment, ok := header.(*ast.AssignStmt)
	if !ok || assignment.Tok == token.DEFINE {
		return header != nil && !ok
	}
	last, ok := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	return !ok || len(assignment.Rhs) > 1 || last.Name != "err" && (last.Name != "ok" || len(assignment.Lhs) == 1)
}

const maxComplexity = 25

func TestFunctionsHaveFewBranches(t *testing.T) {
	t.Parallel()
	eachFile(t, func(positions *token.FileSet, file *ast.File, isTest bool) {
		if isTest {
			return
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n.(type) {
			case *ast.FuncDecl, *ast.FuncLit:
				if complexity := 1 + countBranches(n); complexity > maxComplexity {
					t.Errorf("%s: the cyclomatic complexity is %d, more than %d", positions.Position(n.Pos()), complexity, maxComplexity)
				}
				return false
			}
			return true
		})
	})
}

// countBranches counts the conditions, loops, cases and logical operators below a node. A switch on
// a value whose cases do not branch is a table, and counts once.
func countBranches(root ast.Node) int {
	count := 0
	ast.Inspect(root, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt, *ast.ForStmt, *ast.RangeStmt:
			count++
		case *ast.CaseClause:
			count += min(len(n.List), 1)
		case *ast.CommClause:
			if n.Comm != nil {
				count++
			}
		case *ast.BinaryExpr:
			if n.Op == token.LAND || n.Op == token.LOR {
				count++
			}
		case *ast.SwitchStmt:
			if n.Tag != nil && !slices.ContainsFunc(n.Body.List, func(c ast.Stmt) bool { return countBranches(c) > 1 }) {
				count++
				return false
			}
		}
		return true
	})
	return count
}

func TestStyleChecksCanFail(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]struct {
		hides    bool
		branches int
	}{
		"if n++; n > 1 {}":                       {true, 1},
		"if seen[a] = true; a || b {}":           {true, 2},
		"switch a, b = b, a; { case a: }":        {true, 1},
		"if v, err = f(); err != nil {}":         {false, 1},
		"if n := f(); n > 1 { for {} }":          {false, 2},
		"switch a { case 1: case 2: default: }":  {false, 1},
		"switch a { case 1: if b {}; case 2: }":  {false, 3},
		"switch { case a && b: case c: case d:}": {false, 4},
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+body+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if hides := slices.ContainsFunc(slices.Collect(ast.Preorder(file)), hidesEffect); hides != want.hides || countBranches(file) != want.branches {
			t.Errorf("%s: hides an effect: %t; %d branches; want %+v", body, hides, countBranches(file), want)
		}
	}
}

// Upstream's parser never returns from a value such as 1e-999999999.
func TestOnlyOnePackageParsesQuantities(t *testing.T) {
	t.Parallel()
	inOwnPackage := 0
	eachFile(t, func(positions *token.FileSet, file *ast.File, isTest bool) {
		for n := range ast.Preorder(file) {
			switch {
			case isTest || !parsesQuantity(n):
			case file.Name.Name == "quantity":
				inOwnPackage++
			default:
				t.Errorf("%s: use package quantity, which refuses extreme values", positions.Position(n.Pos()))
			}
		}
	})
	if inOwnPackage != 2 {
		t.Errorf("found %d uses in package quantity, want 2", inOwnPackage)
	}
}

// parsesQuantity reports whether a node parses a quantity, or converts an object that may have one. MustParse
// may get a literal, or the constant realPodCPU.
func parsesQuantity(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		name := types.ExprString(n)
		return n.Sel.Name == "ParseQuantity" || n.Sel.Name == "FromUnstructured" && name != "quantity.FromUnstructured"
	case *ast.CallExpr:
		if types.ExprString(n.Fun) == "resource.MustParse" {
			_, isLiteral := n.Args[0].(*ast.BasicLit)
			return !isLiteral && types.ExprString(n.Args[0]) != "realPodCPU"
		}
	}
	return false
}
