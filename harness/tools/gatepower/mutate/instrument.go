// Package mutate rewrites the sources of a controller, so that its statements mark when they run, and small
// mutations can be switched on.
package mutate

import (
	"cmp"
	_ "embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/tools/gatepower/mutate/switches"
)

//go:embed switches/switches.go
var switchesSource []byte

// A Kind is a statement, or a kind of mutation.
type Kind string

const (
	// Statement only marks that it has run.
	Statement         Kind = "statement"
	negatedCondition  Kind = "negated condition"
	droppedCall       Kind = "dropped call"
	droppedAssignment Kind = "dropped assignment"
	earlyReturn       Kind = "early return"
	offByOne          Kind = "off by one"
	// PlantedBug is a call of plantedFunc that was written into the sources by hand.
	PlantedBug Kind = "planted bug"
)

// plantedFunc is called as planted("NAME") in a condition.
const plantedFunc = "planted"

// A Point is a place in the controller that marks when it is reached. Its number is its index.
type Point struct {
	Kind Kind
	File string
	Line int
	// Text is the start of the original code.
	Text string
}

func (p Point) String() string { return fmt.Sprintf("%s:%d: %s: %s", p.File, p.Line, p.Kind, p.Text) }

// Dir returns the directory of the point's package.
func (p Point) Dir() string { return path.Dir(p.File) }

// Instrument rewrites some packages of the module in root, with those below them, and returns their points.
func Instrument(root, module string, dirs []string) (points []Point, err error) {
	for _, dir := range dirs {
		err := fs.WalkDir(os.DirFS(root), dir, func(name string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && slices.Contains([]string{"mocks", "testdata", "config"}, entry.Name()):
				return fs.SkipDir
			case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
				return nil
			}
			source, err := os.ReadFile(filepath.Join(root, name))
			if err != nil {
				return err
			}
			rewritten, err := rewrite(module, name, source, &points)
			return cmp.Or(err, os.WriteFile(filepath.Join(root, name), rewritten, 0o644))
		})
		if err != nil {
			return nil, err
		}
	}
	if len(points) > switches.MaxPoints {
		return nil, fmt.Errorf("found %d points, expected at most %d", len(points), switches.MaxPoints)
	}
	dir := filepath.Join(root, "switches")
	return points, cmp.Or(os.MkdirAll(dir, 0o755),
		os.WriteFile(filepath.Join(dir, "switches.go"), switchesSource, 0o644))
}

// A rewriter inserts text into one file. It adds no line, so that positions stay those of the original.
type rewriter struct {
	name   string
	source []byte
	file   *token.File
	points *[]Point
	edits  []textEdit
}

// A textEdit replaces the bytes from start to end.
type textEdit struct {
	start, end int
	text       string
	// order sorts the edits at one offset: inner nodes are closed first, and outer ones opened first.
	order int
}

func rewrite(module, name string, source []byte, points *[]Point) ([]byte, error) {
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return source, err
	}
	r := &rewriter{name: name, source: source, file: files.File(parsed.Pos()), points: points}
	for _, declaration := range parsed.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok && function.Body != nil &&
			function.Name.Name != plantedFunc {
			r.addEarlyReturn(function)
			ast.Inspect(function.Body, r.visit)
		}
	}
	if len(r.edits) == 0 {
		return source, nil
	}
	r.open(parsed.Name.End(), fmt.Sprintf("; import %q", module+"/switches"))
	slices.SortFunc(r.edits, func(a, b textEdit) int { return cmp.Or(a.start-b.start, a.order-b.order) })
	var out []byte
	done := 0
	for _, e := range r.edits {
		out = append(append(out, source[done:e.start]...), e.text...)
		done = e.end
	}
	return append(out, source[done:]...), nil
}

func (r *rewriter) replace(from, to token.Pos, text string) {
	r.edits = append(r.edits, textEdit{r.file.Offset(from), r.file.Offset(to), text, len(r.edits) + 1})
}

func (r *rewriter) open(at token.Pos, text string) { r.replace(at, at, text) }

func (r *rewriter) close(at token.Pos, text string) {
	r.edits = append(r.edits, textEdit{r.file.Offset(at), r.file.Offset(at), text, -len(r.edits) - 1})
}

func (r *rewriter) wrap(node ast.Node, before, after string) {
	r.open(node.Pos(), before)
	r.close(node.End(), after)
}

func (r *rewriter) textOf(node ast.Node) string {
	return string(r.source[r.file.Offset(node.Pos()):r.file.Offset(node.End())])
}

// addPoint returns the number of a new point.
func (r *rewriter) addPoint(kind Kind, node ast.Node) int {
	text := strings.Join(strings.Fields(r.textOf(node)), " ")
	*r.points = append(*r.points, Point{kind, r.name, r.file.Line(node.Pos()), text[:min(len(text), 100)]})
	return len(*r.points) - 1
}

// plantedPoint returns the point of a planted bug, which all its calls share.
func (r *rewriter) plantedPoint(call *ast.CallExpr) int {
	isSame := func(p Point) bool { return p.Kind == PlantedBug && p.Text == r.textOf(call) }
	if i := slices.IndexFunc(*r.points, isSame); i >= 0 {
		return i
	}
	return r.addPoint(PlantedBug, call)
}

func (r *rewriter) visit(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.BlockStmt:
		r.addStatements(node.List)
	case *ast.CaseClause:
		r.addStatements(node.Body)
	case *ast.CommClause:
		r.addStatements(node.Body)
	case *ast.IfStmt:
		if !strings.Contains(r.textOf(node.Cond), plantedFunc+"(") {
			r.wrap(node.Cond, fmt.Sprintf("switches.On(%d) != (", r.addPoint(negatedCondition, node.Cond)), ")")
		}
	case *ast.BinaryExpr:
		r.addOffByOne(node)
	case *ast.CallExpr:
		if r.textOf(node.Fun) == plantedFunc {
			r.replace(node.Pos(), node.End(), fmt.Sprintf("switches.On(%d)", r.plantedPoint(node)))
			return false
		}
	case *ast.GenDecl:
		return node.Tok != token.CONST
	}
	return true
}

// logCall matches a call that writes to the log. No gate reads what a controller logs.
var logCall = regexp.MustCompile(`(?i)^[\w.]*log\w*(\(.*\))?\.(.*\.)?(Debug|Info|Warn|Warning|Error|Print)(f|ln)?$`)

func (r *rewriter) addStatements(list []ast.Stmt) {
	for _, s := range list {
		switch s.(type) {
		case *ast.CaseClause, *ast.CommClause: // the body of a switch or select
			return
		}
		r.open(s.Pos(), fmt.Sprintf("switches.Mark(%d); ", r.addPoint(Statement, s)))
		if kind := r.droppable(s); kind != "" {
			r.wrap(s, fmt.Sprintf("if !switches.On(%d) { ", r.addPoint(kind, s)), " }")
		}
	}
}

// droppable returns the kind of mutation that leaves a statement out, or "".
func (r *rewriter) droppable(s ast.Stmt) Kind {
	switch s := s.(type) {
	case *ast.ExprStmt:
		call, isCall := s.X.(*ast.CallExpr)
		if isCall && r.textOf(call.Fun) != "panic" && !logCall.MatchString(r.textOf(call.Fun)) {
			return droppedCall
		}
	case *ast.AssignStmt:
		if s.Tok != token.DEFINE {
			return droppedAssignment
		}
	case *ast.IncDecStmt:
		return droppedAssignment
	}
	return ""
}

// addOffByOne moves the bound of a comparison, or adds 1 to a sum or difference with a number.
func (r *rewriter) addOffByOne(e *ast.BinaryExpr) {
	comparisons := map[token.Token]string{token.LSS: "switches.Less", token.GTR: "switches.Greater",
		token.GEQ: "!switches.Less", token.LEQ: "!switches.Greater"}
	literal, isLiteral := e.Y.(*ast.BasicLit)
	switch {
	case comparisons[e.Op] != "":
		r.wrap(e, fmt.Sprintf("%s(%d, ", comparisons[e.Op], r.addPoint(offByOne, e)), ")")
		r.replace(e.OpPos, e.OpPos+token.Pos(len(e.Op.String())), ",")
	case e.Op == token.SUB && !isConstant(e.X, e.Y), e.Op == token.ADD && isLiteral &&
		literal.Kind == token.INT && !isConstant(e.X):
		r.wrap(e, fmt.Sprintf("switches.Plus(%d, ", r.addPoint(offByOne, e)), ")")
	}
}

func isConstant(operands ...ast.Expr) bool {
	return !slices.ContainsFunc(operands, func(e ast.Expr) bool {
		_, isLiteral := e.(*ast.BasicLit)
		return !isLiteral
	})
}

// addEarlyReturn makes a function return its zero values before its middle statement.
func (r *rewriter) addEarlyReturn(function *ast.FuncDecl) {
	body := function.Body.List
	if len(body) < 2 {
		return
	}
	if results := function.Type.Results; results != nil && results.List[0].Names == nil {
		if !results.Opening.IsValid() {
			r.wrap(results, "(", ")")
		}
		for _, result := range results.List {
			r.open(result.Pos(), "_ ")
		}
	}
	middle := body[len(body)/2]
	r.open(middle.Pos(), fmt.Sprintf("if switches.On(%d) { return }; ", r.addPoint(earlyReturn, middle)))
}
