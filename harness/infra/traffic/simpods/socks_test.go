package simpods

import (
	"bytes"
	"io"
	"strings"
	"testing"
)

const greeting = "\x05\x01\x00"

var handshakes = map[string]struct {
	in, replies string
	want        target
}{
	"IPv4":            {greeting + "\x05\x01\x00\x01\xf0\x00\x00\x01\x1f\x90", "\x05\x00", target{"240.0.0.1", 8080}},
	"IPv6":            {greeting + "\x05\x01\x00\x04" + strings.Repeat("\x00", 15) + "\x01\x00\x50", "\x05\x00", target{"::1", 80}},
	"name":            {"\x05\x02\x02\x00\x05\x01\x00\x03\x06a.test\x01\xbb", "\x05\x00", target{"a.test", 443}},
	"password only":   {in: "\x05\x01\x02", replies: "\x05\xff"},
	"BIND":            {in: greeting + "\x05\x02\x00\x01\xf0\x00\x00\x01\x00\x50", replies: "\x05\x00\x05\x07\x00\x01\x00\x00\x00\x00\x00\x00"},
	"unknown address": {in: greeting + "\x05\x01\x00\x09", replies: "\x05\x00"},
	"truncated":       {in: greeting + "\x05\x01\x00\x03\xffa", replies: "\x05\x00"},
	"HTTP":            {in: "CONNECT a.test:443 HTTP/1.1\r\n\r\n"},
}

// shake runs a handshake, and returns the server's replies and the input that it left unread.
func shake(in string) (to target, replies string, unread int, err error) {
	input, output := strings.NewReader(in), &bytes.Buffer{}
	to, err = readConnect(struct {
		io.Reader
		io.Writer
	}{input, output})
	return to, output.String(), input.Len(), err
}

func TestReadConnect(t *testing.T) {
	for name, c := range handshakes {
		got, replies, _, err := shake(c.in)
		if got != c.want || replies != c.replies || (err == nil) != (c.want != target{}) {
			t.Errorf("%s: got %v, replies %q, error %v; want %v, replies %q", name, got, replies, err, c.want, c.replies)
		}
	}
}

// A handshake either fails, or is accepted without consuming any of the request that follows it.
func FuzzReadConnect(f *testing.F) {
	for _, c := range handshakes {
		f.Add(c.in)
	}
	f.Fuzz(func(t *testing.T, in string) {
		to, replies, unread, err := shake(in)
		if err != nil {
			return
		}
		const request = "GET /"
		again, _, left, err := shake(in[:len(in)-unread] + request)
		if replies != "\x05\x00" || err != nil || again != to || left != len(request) {
			t.Errorf("%v with replies %q, and then %v, %v with %d bytes left", to, replies, again, err, left)
		}
	})
}
