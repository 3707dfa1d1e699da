// Package strictyaml decodes YAML into Go structs and rejects unknown fields, wrong types and
// numbers without a unit. Each error is one line with the file, line, field, expected value and
// closest valid name.
//
// YAML tags and null values are also rejected, to keep files easy to read.
package strictyaml

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/suggest"
)

// Error is an error at a location in a document.
type Error struct {
	Source string // file name or flag
	Line   int    // 1-based; 0 when the source has no lines
	Field  string // path of the field, such as spec.scenarios[0].params
	Msg    string
}

func (e *Error) Error() string {
	place := e.Source
	if e.Line > 0 {
		place += fmt.Sprintf(":%d", e.Line)
	}
	if e.Field != "" && !strings.HasPrefix(e.Source, "--"+e.Field+" ") { // a flag of the same name has named it
		place += ": " + e.Field
	}
	return strings.Join(strings.FieldsFunc(place+": "+e.Msg, isBreak), " ")
}

func isBreak(r rune) bool { return r == '\n' || r == '\r' }

// Document is a parsed YAML document with line numbers.
type Document struct {
	Source string
	root   ast.Node
	// flat is true if the source is not a file and so has no line numbers.
	flat bool
}

// MaxDocumentBytes is the size limit of a document, in bytes. Parsing time grows quadratically with nesting,
// and hand-written files are much smaller.
const MaxDocumentBytes = 64 << 10

// Parse reads exactly one non-empty YAML document.
func Parse(source string, text []byte) (*Document, error) {
	return parse(&Document{Source: source}, text)
}

// ParseValue parses a single value, such as a flag's, as a document with that value under key. Its
// errors have no line number.
func ParseValue(source, key, value string) (*Document, error) {
	d, err := parse(&Document{Source: source, flat: true}, []byte(wrapInKey(key, value)))
	if err != nil {
		return nil, err
	}
	if entries := pairs(d.root); len(entries) != 1 || keyOf(entries[0]) != key {
		return nil, d.Root().Errorf("%q is not a valid YAML value", value)
	}
	return d, nil
}

func parse(d *Document, text []byte) (*Document, error) {
	source := d.Source
	if len(text) > MaxDocumentBytes {
		return nil, &Error{Source: source, Msg: fmt.Sprintf("the document is too long, expected at most %d bytes", MaxDocumentBytes)}
	}
	text, err := decoded(text)
	if err != nil {
		return nil, &Error{Source: source, Msg: err.Error()}
	}
	if d.root, err = newAnchors(d).parse(excerpt{whole: text, text: text}); err != nil {
		return nil, err
	}
	return d, d.Root().checkSupported(0)
}

// An excerpt is the text of a document, whole, without the gap lines that follow line gapAfter.
type excerpt struct {
	whole, text   []byte
	gapAfter, gap int
}

// parse returns the one YAML document in an excerpt, with its aliases expanded.
func (a *anchors) parse(e excerpt) (ast.Node, error) {
	source := a.doc.Source
	if maxOpenBrackets(e.text) > maxOpen {
		return nil, &Error{Source: source, Msg: fmt.Sprintf("nested deeper than %d levels", maxDepth)}
	}
	tokens := lexer.Tokenize(string(e.text))
	for _, tk := range tokens {
		if at := *tk.Position; at.Line > e.gapAfter {
			at.Line += e.gap
			tk.Position = &at
		}
	}
	file, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		return nil, a.doc.syntaxError(err, e.whole)
	}
	var bodies []ast.Node
	for _, doc := range file.Docs {
		if doc.Body != nil {
			bodies = append(bodies, doc.Body)
		}
	}
	if len(bodies) == 0 {
		return nil, &Error{Source: source, Msg: "the document is empty, expected YAML or JSON"}
	}
	if len(bodies) > 1 {
		return nil, &Error{Source: source, Msg: fmt.Sprintf("expected one YAML document, found %d", len(bodies))}
	}
	return a.expand(bodies[0])
}

func (d *Document) syntaxError(err error, text []byte) error {
	out := &Error{Source: d.Source, Msg: err.Error()}
	if y, ok := err.(yaml.Error); ok {
		out.Msg = y.GetMessage()
		if tk := y.GetToken(); tk != nil && !d.flat {
			out.Line = tk.Position.Line
		}
	}
	out.Msg = "invalid YAML: " + out.Msg + SyntaxHint(text, out.Line)
	return out
}

// Decode decodes the document into v, a pointer to a struct. Fields that the document omits keep
// their values, so v may hold defaults.
func (d *Document) Decode(v any) error {
	return d.Root().Decode(v)
}

// Root returns the document's top-level node.
func (d *Document) Root() Node { return Node{doc: d, node: d.root} }

// Node is a part of a document. It can be decoded later, once its type is known.
type Node struct {
	doc  *Document
	node ast.Node
	path string
	// wrapped is true if WrapInKey added this mapping's only key.
	wrapped bool
}

// IsZero reports whether the node is missing from the document.
func (n Node) IsZero() bool { return n.node == nil }

// Line returns the node's line number, or 0 if it has none.
func (n Node) Line() int {
	if n.node == nil || n.doc.flat {
		return 0
	}
	return n.node.GetToken().Position.Line
}

// Find returns the node at a path of keys, the zero Node when there is none.
func (n Node) Find(keys ...string) Node {
	for _, key := range keys {
		found := Node{}
		for _, kv := range pairs(n.node) {
			if keyOf(kv) == key {
				found = n.child(key, kv.Value)
			}
		}
		n = found
	}
	return n
}

// Index returns the i-th element of a list, the zero Node when there is none.
func (n Node) Index(i int) Node {
	if seq, ok := n.node.(*ast.SequenceNode); ok && i < len(seq.Values) {
		return Node{doc: n.doc, node: seq.Values[i], path: fmt.Sprintf("%s[%d]", n.path, i)}
	}
	return Node{}
}

// FieldAt returns a node for reporting errors about the field at a path such as steps[0].setWeight. The
// node has that path and the line of the closest ancestor that exists.
func (n Node) FieldAt(path string) Node {
	at := n
	for part := range strings.SplitSeq(strings.ReplaceAll(path, "[", ".["), ".") {
		next := at.Find(part)
		if i, err := strconv.Atoi(strings.Trim(part, "[]")); err == nil && strings.HasPrefix(part, "[") {
			next = at.Index(i)
		}
		if next.IsZero() {
			break
		}
		at = next
	}
	if !n.wrapped {
		return Node{doc: at.doc, node: at.node, path: join(n.path, path)}
	}
	out := Node{doc: at.doc, node: at.node, path: n.path} // the path's first key is not in the document
	if i := strings.IndexAny(path, ".["); i >= 0 {
		out.path += path[i:]
	}
	return out
}

// WrapInKey returns the mapping {key: n}, so that a single value can be decoded into a struct
// field.
func (n Node) WrapInKey(key string) Node {
	if n.node == nil {
		return n
	}
	tk := n.node.GetToken()
	name := ast.String(token.New(key, key, tk.Position))
	return Node{doc: n.doc, node: ast.MappingValue(tk, name, n.node), path: n.path, wrapped: true}
}

func (n Node) child(key string, value ast.Node) Node {
	if n.wrapped {
		return Node{doc: n.doc, node: value, path: n.path}
	}
	if strings.ContainsAny(key, " :=") { // a missing colon or space joins a key and its value
		key = redact.Key(strings.Split(n.path, "."), key)
	}
	return Node{doc: n.doc, node: value, path: join(n.path, pathSegment(key))}
}

// Dir returns the directory of the node's file, or "" if the node came from a flag.
func (n Node) Dir() string {
	if n.doc == nil || n.doc.flat {
		return ""
	}
	return filepath.Dir(n.doc.Source)
}

// Errorf returns an error located at the node.
func (n Node) Errorf(format string, args ...any) error {
	out := &Error{Field: n.path, Line: n.Line(), Msg: fmt.Sprintf(format, args...)}
	if n.doc != nil {
		out.Source = n.doc.Source
	}
	return out
}

// Decode decodes the node into v; see Document.Decode.
func (n Node) Decode(v any) error {
	if n.node == nil {
		return nil
	}
	if err := n.check(reflect.TypeOf(v).Elem()); err != nil {
		return err
	}
	text, err := n.JSON()
	if err != nil {
		return n.Errorf("%v", err)
	}
	if err := json.Unmarshal(text, v); err != nil {
		return n.Errorf("%v", err)
	}
	return nil
}

// JSON returns the node encoded as JSON.
func (n Node) JSON() ([]byte, error) {
	var v any
	if err := yaml.NodeToValue(n.node, &v); err != nil {
		return nil, err
	}
	return json.Marshal(v)
}

// maxDepth limits nesting, and therefore recursion.
const maxDepth = 64

// checkSupported rejects YAML features that drill files do not need or that JSON cannot represent.
func (n Node) checkSupported(depth int) error {
	if depth > maxDepth {
		return n.Errorf("nested deeper than %d levels", maxDepth)
	}
	switch node := n.node.(type) {
	case *ast.NullNode:
		if depth > 0 && !strings.Contains(n.path, ".patch.") { // in a merge patch, null removes a field
			return n.Errorf("the value is missing: set one, or remove the field")
		}
	case *ast.TagNode:
		return n.Errorf("YAML tags are not supported")
	case *ast.NanNode, *ast.InfinityNode:
		return n.Errorf("%s is not a finite number", n.node.GetToken().Value)
	case *ast.SequenceNode:
		for i := range node.Values {
			if err := n.Index(i).checkSupported(depth + 1); err != nil {
				return err
			}
		}
	case *ast.MappingNode, *ast.MappingValueNode:
		return n.checkSupportedMapping(depth)
	}
	return nil
}

func (n Node) checkSupportedMapping(depth int) error {
	seen := map[string]int{}
	for _, kv := range pairs(n.node) {
		at := n.child(keyOf(kv), kv.Key)
		switch kv.Key.(type) {
		case *ast.StringNode, *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode:
		default:
			return Node{doc: n.doc, node: kv.Key, path: n.path}.Errorf("%s is not a valid field name", keyOf(kv))
		}
		if line, ok := seen[keyOf(kv)]; ok {
			return at.Errorf("duplicate field, first set on line %d", line)
		}
		seen[keyOf(kv)] = at.Line()
		if err := n.child(keyOf(kv), kv.Value).checkSupported(depth + 1); err != nil {
			return err
		}
	}
	return nil
}

var unmarshaler = reflect.TypeFor[json.Unmarshaler]()

// HasMappingForm is implemented by types whose UnmarshalJSON accepts both a short form and a mapping. MappingForm
// returns the struct that the mapping's fields are checked against.
type HasMappingForm interface{ MappingForm() any }

// check returns an error for the first part of the YAML node that cannot be decoded into the Go
// type t.
func (n Node) check(t reflect.Type) error {
	if shaped, ok := reflect.Zero(t).Interface().(HasMappingForm); ok && t.Kind() == reflect.Struct && pairs(n.node) != nil {
		if err := n.checkStruct(reflect.TypeOf(shaped.MappingForm())); err != nil {
			return err
		}
	}
	if reflect.PointerTo(t).Implements(unmarshaler) {
		return n.tryUnmarshal(t)
	}
	switch t.Kind() {
	case reflect.Pointer:
		return n.check(t.Elem())
	case reflect.Struct:
		return n.checkStruct(t)
	case reflect.Map:
		return n.checkMap(t)
	case reflect.Slice:
		return n.checkSlice(t)
	case reflect.Interface:
		return nil
	}
	return n.tryUnmarshal(t)
}

func (n Node) tryUnmarshal(t reflect.Type) error {
	text, err := n.JSON()
	if err != nil {
		return n.Errorf("%v", err)
	}
	if err := json.Unmarshal(text, reflect.New(t).Interface()); err != nil {
		if _, isDecimal := n.node.(*ast.FloatNode); isDecimal && t.Kind() == reflect.String {
			return n.Errorf("expected text, got the number %s: put it in quotes", n.brief())
		}
		if _, ok := err.(*json.UnmarshalTypeError); ok {
			return n.Errorf("expected %s, got %s", kindName(t), n.brief())
		}
		return n.Errorf("%v", err)
	}
	return nil
}

// brief describes the node's value for an error message.
func (n Node) brief() string {
	switch n.node.(type) {
	case *ast.SequenceNode:
		return "a list"
	case *ast.MappingNode, *ast.MappingValueNode:
		return "a mapping"
	}
	const longest = 60
	text, err := n.JSON()
	if err != nil || len(text) > longest {
		return "a long value"
	}
	return redact.Quote(strings.Split(n.path, "."), string(text))
}

func (n Node) checkStruct(t reflect.Type) error {
	names, types := settableFields(t)
	entries := pairs(n.node)
	if entries == nil {
		return n.Errorf("expected a mapping with fields %s, got %s", strings.Join(names, ", "), n.brief())
	}
	for _, kv := range entries {
		key := keyOf(kv)
		i := slices.Index(names, key)
		if i < 0 {
			return n.child(key, kv.Key).Errorf("unknown field%s; expected one of %s", suggest.DidYouMean(key, names),
				strings.Join(names, ", "))
		}
		kv.Value = keepText(kv.Value, types[i])
		if err := n.child(key, kv.Value).check(types[i]); err != nil {
			return err
		}
	}
	return nil
}

func (n Node) checkMap(t reflect.Type) error {
	entries := pairs(n.node)
	if entries == nil {
		return n.Errorf("expected a mapping, got %s", n.brief())
	}
	for _, kv := range entries {
		kv.Value = keepText(kv.Value, t.Elem())
		if err := n.child(keyOf(kv), kv.Value).check(t.Elem()); err != nil {
			return err
		}
	}
	return nil
}

func (n Node) checkSlice(t reflect.Type) error {
	seq, ok := n.node.(*ast.SequenceNode)
	if !ok {
		return n.Errorf("expected a list, got %s", n.brief())
	}
	for i := range seq.Values {
		seq.Values[i] = keepText(seq.Values[i], t.Elem())
		if err := n.Index(i).check(t.Elem()); err != nil {
			return err
		}
	}
	return nil
}

// pairs returns the key-value entries of a YAML mapping. It returns nil for any other node, and an
// empty, non-nil slice for {}.
func pairs(node ast.Node) []*ast.MappingValueNode {
	switch node := node.(type) {
	case *ast.MappingNode:
		return append([]*ast.MappingValueNode{}, node.Values...)
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{node}
	}
	return nil
}

func keyOf(kv *ast.MappingValueNode) string { return kv.Key.GetToken().Value }

// pathSegment formats a key for a field path, quoting it if it has special characters.
func pathSegment(key string) string {
	for _, r := range key {
		if r != '-' && r != '_' && r != '/' && !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return strconv.Quote(key)
		}
	}
	return key
}

func join(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}

// settableFields returns the JSON names and the types of the struct fields that a document may set.
// Fields with the tag "derived" are computed, so they are left out.
func settableFields(t reflect.Type) (names []string, types []reflect.Type) {
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name != "" && name != "-" && !f.Anonymous && f.Tag.Get("derived") == "" {
			names, types = append(names, name), append(types, f.Type)
		}
	}
	return names, types
}

func kindName(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Int, reflect.Int32, reflect.Int64:
		return "a whole number"
	case reflect.Float64, reflect.Float32:
		return "a number"
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "text"
	case reflect.Pointer:
		return kindName(t.Elem())
	}
	return t.Kind().String()
}
