package report_test

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	// Its source has the schema of SARIF.
	_ "github.com/owenrumney/go-sarif/v3/pkg/report/v210/sarif"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

func TestSARIFFollowsItsSchema(t *testing.T) {
	t.Parallel()
	schema := compiled(t, sarifSchema(t))
	text, err := os.ReadFile("../workflow/check/testdata/fleet.sarif")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		text  []byte
		valid bool
	}{
		"as it is":         {text, true},
		"an unknown field": {bytes.Replace(text, []byte(`"startLine"`), []byte(`"line"`), 1), false},
		"line 0":           {bytes.Replace(text, []byte(`"startLine": `), []byte(`"startLine": -`), 1), false},
	} {
		log, err := jsonschema.UnmarshalJSON(bytes.NewReader(c.text))
		if err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(log); (err == nil) != c.valid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// sarifSchema returns the SARIF JSON schema from the go-sarif module's source.
func sarifSchema(t *testing.T) string {
	t.Helper()
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-f", "{{.Dir}}",
		"github.com/owenrumney/go-sarif/v3/pkg/report/v210/sarif").Output()
	if err != nil {
		t.Fatal(err)
	}
	file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(strings.TrimSpace(string(dir)), "schema.go"), nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var out string
	ast.Inspect(file, func(n ast.Node) bool {
		if text, ok := n.(*ast.BasicLit); ok && text.Kind == token.STRING && len(text.Value) > len(out) {
			out = text.Value
		}
		return true
	})
	if out, err = strconv.Unquote(out); err != nil {
		t.Fatal(err)
	}
	return out
}

func compiled(t *testing.T, text string) *jsonschema.Schema {
	t.Helper()
	parsed, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	if err := c.AddResource("sarif.json", parsed); err != nil {
		t.Fatal(err)
	}
	out, err := c.Compile("sarif.json")
	if err != nil {
		t.Fatal(err)
	}
	return out
}
