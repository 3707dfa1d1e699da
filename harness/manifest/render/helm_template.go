package render

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"
	"time"

	"reckon.dev/reckon/harness/util/tree"
)

// rootTemplate is the name that parseTemplates gives to the part of a file outside named templates.
const rootTemplate = "template"

// parseTemplates returns the templates of a file by name, or nil after a syntax error.
func parseTemplates(text []byte) map[string]*parse.Tree {
	tree, all := parse.New(rootTemplate), map[string]*parse.Tree{}
	tree.Mode = parse.SkipFuncCheck
	if _, err := tree.Parse(string(text), "", "", all); err != nil {
		return nil
	}
	return all
}

// literalTexts returns the parts of a template that are outside of actions, in order. It returns
// nil after a syntax error, which Helm reports.
func literalTexts(text []byte) []*parse.TextNode {
	var out []*parse.TextNode
	for _, t := range parseTemplates(text) {
		out = append(out, textNodes(t.Root)...)
	}
	slices.SortFunc(out, func(a, b *parse.TextNode) int { return cmp.Compare(a.Pos, b.Pos) })
	return out
}

// textNodes returns the text nodes in lists of template nodes, including those in nested blocks.
func textNodes(lists ...*parse.ListNode) []*parse.TextNode {
	var out []*parse.TextNode
	for _, list := range lists {
		if list == nil {
			continue
		}
		for _, node := range list.Nodes {
			switch n := node.(type) {
			case *parse.TextNode:
				out = append(out, n)
			case *parse.IfNode:
				out = append(out, textNodes(n.List, n.ElseList)...)
			case *parse.WithNode:
				out = append(out, textNodes(n.List, n.ElseList)...)
			case *parse.RangeNode:
				out = append(out, textNodes(n.List, n.ElseList)...)
			}
		}
	}
	return out
}

// fieldStart matches the start of a line that holds a YAML key.
var fieldStart = regexp.MustCompile(`(?m)^[ \t]*((?:- +)*["']?[\w./-]+["']?:(?:\s|$))`)

// markKeys returns a Helm template with a mark before each YAML key. The mark holds the given file
// number and the key's line, and survives rendering.
func markKeys(text []byte, file int) []byte {
	var out []byte
	from := 0
	for _, node := range literalTexts(text) {
		for _, found := range fieldStart.FindAllSubmatchIndex(node.Text, -1) {
			at := int(node.Pos) + found[2]
			out = fmt.Appendf(out, "%s\ue000%d:%d\ue001", text[from:at], file, 1+bytes.Count(text[:at], []byte("\n")))
			from = at
		}
	}
	return append(out, text[from:]...)
}

// mark matches the file and line numbers that markKeys inserts into a template.
var mark = regexp.MustCompile("\ue000(\\d+):(\\d+)\ue001")

// certificate is the result of Helm's functions for certificates.
type certificate struct{ Cert, Key string }

// fixedFunctions replace the template functions that are random, depend on the time or are slow,
// so that two renderings of the same files are equal.
func fixedFunctions() template.FuncMap {
	fixedText := func(...any) string { return "reckon" }
	out := template.FuncMap{
		"now":     func() time.Time { return time.Unix(0, 0).UTC() },
		"randInt": func(low, _ int) int { return low },
		"uuidv4":  func() string { return "00000000-0000-4000-8000-000000000000" },
		"shuffle": func(text string) string { return text },
		"keys":    tree.SortedKeys,
		"values":  tree.ValuesByKey,
	}
	for _, name := range []string{"randBytes", "genPrivateKey", "bcrypt", "htpasswd", "derivePassword", "encryptAES"} {
		out[name] = fixedText
	}
	for _, name := range []string{"randAlphaNum", "randAlpha", "randAscii", "randNumeric"} {
		out[name] = func(n int) string { return strings.Repeat("1", max(0, n)) }
	}
	for _, name := range []string{"genCA", "genCAWithKey", "genSelfSignedCert", "genSelfSignedCertWithKey",
		"genSignedCert", "genSignedCertWithKey"} {
		out[name] = func(...any) certificate { return certificate{"reckon", "reckon"} }
	}
	return out
}
