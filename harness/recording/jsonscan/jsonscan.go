// Package jsonscan validates JSON text and finds its members without decoding or copying them.
// Kubernetes objects are most of a recording, and parsing them with encoding/json, which makes a
// function call for each byte, would dominate the time to write and to judge one.
package jsonscan

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math/bits"
	"strings"
)

// ErrMalformed is returned for text that is not valid JSON or has an unexpected type.
var ErrMalformed = errors.New("malformed JSON")

// maxDepth is the deepest nesting of objects and arrays that is accepted, as in encoding/json.
const maxDepth = 10000

// Valid reports whether text is one JSON value. It is a faster equivalent of json.Valid.
func Valid(text []byte) bool {
	s := New(text)
	s.Value()
	s.Peek()
	return !s.failed && s.at == len(text)
}

// Unquote returns the content of a valid JSON string. The result shares memory with quoted unless
// the string has escapes. For a JSON value of another type, it returns ErrMalformed.
func Unquote(quoted []byte) ([]byte, error) {
	if len(quoted) < 2 || quoted[0] != '"' {
		return nil, ErrMalformed
	}
	if bytes.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1 : len(quoted)-1], nil
	}
	var s string
	err := json.Unmarshal(quoted, &s)
	return []byte(s), err
}

// Key returns the unquoted form of an object key that Scanner.Items yielded.
func Key(quoted []byte) []byte {
	key, _ := Unquote(quoted) // Items has validated it
	return key
}

// Scanner reads JSON text once from start to end, and validates what it reads. After a syntax
// error it reads nothing more, so callers need to check Err only at the end.
type Scanner struct {
	text      []byte
	at, depth int
	failed    bool
}

// New returns a Scanner at the start of text.
func New(text []byte) *Scanner { return &Scanner{text: text} }

// Err returns ErrMalformed if the text read so far has a syntax error.
func (s *Scanner) Err() error {
	if s.failed {
		return ErrMalformed
	}
	return nil
}

// Peek skips white space and returns the next byte without reading it. It returns 0 at the end.
func (s *Scanner) Peek() byte {
	for ; s.at < len(s.text); s.at++ {
		if c := s.text[s.at]; c > ' ' || c != ' ' && c != '\t' && c != '\r' && c != '\n' {
			return c
		}
	}
	return 0
}

// Value reads the next JSON value and returns its text, or nil after a syntax error.
func (s *Scanner) Value() []byte {
	first := s.Peek()
	begin := s.at
	switch first {
	case '{', '[':
		s.Items(func([]byte) bool { return true })
	case '"':
		s.require(s.string())
	case 't', 'f', 'n':
		s.require(s.word("true") || s.word("false") || s.word("null"))
	default:
		s.require(s.number())
	}
	if s.failed {
		return nil
	}
	return s.text[begin:s.at]
}

// Items iterates over the object or array that comes next, yielding each key with its quotes, or
// nil for an array element. The loop body may read the item's value with Value or Items; otherwise
// the value is skipped. If the loop ends early, only Err may be called afterwards.
func (s *Scanner) Items(yield func(quotedKey []byte) bool) {
	open := s.Peek()
	if !s.require((open == '{' || open == '[') && s.depth < maxDepth) {
		return
	}
	s.at++
	s.depth++
	end := open + 2 // '{'+2 is '}' and '['+2 is ']'
	for more := s.Peek() != end; more; more = s.token(',') {
		var key []byte
		if open == '{' {
			first := s.Peek()
			begin := s.at
			s.require(first == '"' && s.string())
			key = s.text[begin:s.at]
			s.require(s.token(':'))
		}
		s.Peek()
		begin := s.at
		if s.failed || !yield(key) {
			return
		}
		if s.at == begin {
			s.Value()
		}
	}
	s.require(s.token(end))
	s.depth--
}

// require returns ok. If ok is false, it records a syntax error and moves to the end of the text.
func (s *Scanner) require(ok bool) bool {
	if !ok {
		s.failed, s.at = true, len(s.text)
	}
	return ok
}

// token reads c if it is the next byte after white space, and reports whether it was.
func (s *Scanner) token(c byte) bool {
	if s.Peek() != c {
		return false
	}
	s.at++
	return true
}

// string reads a JSON string, starting at its opening quote, and reports whether it is valid.
func (s *Scanner) string() bool {
	s.at++
	for {
		s.at += plainPrefixLen(s.text[s.at:])
		if s.at < len(s.text) && s.text[s.at] == '"' {
			s.at++
			return true
		}
		if !s.oneOf(`\`) || !s.escape() {
			return false
		}
	}
}

// plainPrefixLen returns the number of bytes before the first quote, backslash or control character.
// Strings are most of the input, so it tests eight bytes at a time.
func plainPrefixLen(text []byte) int {
	const ones = 0x0101010101010101
	n := 0
	for ; n+8 <= len(text); n += 8 {
		// Each subtraction sets the high bit of the first ASCII byte that matches its test.
		w := binary.LittleEndian.Uint64(text[n:])
		quote, backslash, control := (w^'"'*ones)-ones, (w^'\\'*ones)-ones, w-' '*ones
		if found := (quote | backslash | control) &^ w & (0x80 * ones); found != 0 {
			return n + bits.TrailingZeros64(found)/8
		}
	}
	for n < len(text) && text[n] >= ' ' && text[n] != '"' && text[n] != '\\' {
		n++
	}
	return n
}

// escape reads the part of a string escape after the backslash, and reports whether it is valid.
func (s *Scanner) escape() bool {
	const hex = "0123456789abcdefABCDEF"
	return s.oneOf(`"\/bfnrt`) || s.oneOf("u") && s.oneOf(hex) && s.oneOf(hex) && s.oneOf(hex) && s.oneOf(hex)
}

// word reads w if the remaining text starts with it, and reports whether it does.
func (s *Scanner) word(w string) bool {
	if !bytes.HasPrefix(s.text[s.at:], []byte(w)) {
		return false
	}
	s.at += len(w)
	return true
}

func (s *Scanner) number() bool {
	s.oneOf("-")
	if !s.oneOf("0") && !s.digits() {
		return false
	}
	if s.oneOf(".") && !s.digits() {
		return false
	}
	if s.oneOf("eE") {
		s.oneOf("+-")
		return s.digits()
	}
	return true
}

// oneOf reads the next byte if it is in set, and reports whether it is.
func (s *Scanner) oneOf(set string) bool {
	if s.at == len(s.text) || strings.IndexByte(set, s.text[s.at]) < 0 {
		return false
	}
	s.at++
	return true
}

func (s *Scanner) digits() bool {
	begin := s.at
	for s.at < len(s.text) && '0' <= s.text[s.at] && s.text[s.at] <= '9' {
		s.at++
	}
	return s.at > begin
}
