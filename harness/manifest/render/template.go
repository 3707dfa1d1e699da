package render

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"text/template/parse"
)

// insertion is a text to insert at an offset of a template.
type insertion struct {
	at   int
	text string
}

// insertAll applies insertions to a template.
func insertAll(text []byte, all []insertion) []byte {
	slices.SortStableFunc(all, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	var out bytes.Buffer
	from := 0
	for _, one := range all {
		out.Write(text[from:one.at])
		out.WriteString(one.text)
		from = one.at
	}
	out.Write(text[from:])
	return out.Bytes()
}

// parsedTemplate holds a template and its literal text nodes.
type parsedTemplate struct {
	text    []byte
	written []*parse.TextNode
}

// parseTemplate parses a template. After a syntax error the result has no nodes; Helm reports the
// error.
func parseTemplate(text []byte) parsedTemplate {
	s := parsedTemplate{text: text}
	tree, all := parse.New("template"), map[string]*parse.Tree{}
	tree.Mode = parse.SkipFuncCheck
	if _, err := tree.Parse(string(text), "", "", all); err != nil {
		return s
	}
	for _, t := range all {
		s.add(t.Root)
	}
	return s
}

func (s *parsedTemplate) add(list *parse.ListNode) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		switch n := node.(type) {
		case *parse.TextNode:
			s.written = append(s.written, n)
		case *parse.IfNode:
			s.add(n.List)
			s.add(n.ElseList)
		case *parse.WithNode:
			s.add(n.List)
			s.add(n.ElseList)
		case *parse.RangeNode:
			s.add(n.List)
			s.add(n.ElseList)
		}
	}
}

// fieldStart matches the start of a line that holds a YAML key.
var fieldStart = regexp.MustCompile(`(?m)^[ \t]*((?:- +)*["']?[\w./-]+["']?:(?:\s|$))`)

// marked returns the template with a mark before each YAML key. The mark holds the file number and
// the line.
func (s parsedTemplate) marked(file int) []byte {
	var marks []insertion
	for _, node := range s.written {
		for _, found := range fieldStart.FindAllSubmatchIndex(node.Text, -1) {
			at := int(node.Pos) + found[2]
			marks = append(marks, insertion{at, fmt.Sprintf("\ue000%d:%d\ue001", file, 1+bytes.Count(s.text[:at], []byte("\n")))})
		}
	}
	return insertAll(s.text, marks)
}

// mark matches the marks that marked inserts.
var mark = regexp.MustCompile("\ue000(\\d+):(\\d+)\ue001")
