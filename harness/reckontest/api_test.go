package reckontest

import (
	"bytes"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/golden"
)

// The golden file is the compatibility promise: lines may be added to it, but not changed or removed.
func TestExportedAPI(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob("*.go")
	var api bytes.Buffer
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		imports := file.Imports
		ast.FileExports(file)
		var exported bytes.Buffer
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok {
				f.Body = nil
				if f.Recv != nil && !ast.IsExported(receiverName(f)) {
					continue
				}
			}
			if err := format.Node(&exported, token.NewFileSet(), decl); err != nil {
				t.Fatal(err)
			}
			exported.WriteByte('\n')
		}
		for _, spec := range imports {
			imported := strings.Trim(spec.Path.Value, `"`)
			if strings.HasPrefix(imported, "reckon.dev/") && regexp.MustCompile(`\b`+path.Base(imported)+`\.`).Match(exported.Bytes()) {
				t.Errorf("%s exposes the internal package %s", name, imported)
			}
		}
		api.Write(exported.Bytes())
	}
	golden.Check(t, "api.txt", api.Bytes())
}

func receiverName(f *ast.FuncDecl) string {
	receiver := f.Recv.List[0].Type
	if pointer, ok := receiver.(*ast.StarExpr); ok {
		receiver = pointer.X
	}
	return receiver.(*ast.Ident).Name
}
