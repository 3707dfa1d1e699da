package render

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"text/template/parse"
)

// insertion is a text to put into a template.
type insertion struct {
	at   int
	text string
}

// inserted puts texts into a template that change nothing else of it.
func inserted(text []byte, all []insertion) []byte {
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

// shape is what is known of a template's text.
type shape struct {
	text    []byte
	written []*parse.TextNode
}

// shapeOf parses a template. One that cannot be parsed has no shape: Helm will say why.
func shapeOf(text []byte) shape {
	s := shape{text: text}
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

func (s *shape) add(list *parse.ListNode) {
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

// field finds the begin of a line that has a field of an object.
var field = regexp.MustCompile(`(?m)^[ \t]*((?:- +)*["']?[\w./-]+["']?:(?:\s|$))`)

// marked is the template with a mark before each field that it writes, which names the line.
func (s shape) marked(file int) []byte {
	var marks []insertion
	for _, node := range s.written {
		for _, found := range field.FindAllSubmatchIndex(node.Text, -1) {
			at := int(node.Pos) + found[2]
			marks = append(marks, insertion{at, fmt.Sprintf("\ue000%d:%d\ue001", file, 1+bytes.Count(s.text[:at], []byte("\n")))})
		}
	}
	return inserted(s.text, marks)
}

// mark finds what marked has put in.
var mark = regexp.MustCompile("\ue000(\\d+):(\\d+)\ue001")
