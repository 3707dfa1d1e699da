package protofield

import "testing"

func TestBytesAt(t *testing.T) {
	for name, c := range map[string]struct {
		message, want string
		isInvalid     bool
	}{
		"nested":              {message: "\x08\x01\x12\x03\x0a\x01a", want: "a"},
		"unset":               {message: "\x08\x01"},
		"repeated":            {message: "\x12\x06\x0a\x01a\x0a\x01b", want: "b"},
		"after fixed numbers": {message: "\x0d1234\x0912345678\x12\x03\x0a\x01a", want: "a"},
		"truncated":           {message: "\x12\x03\x0a\x02a", isInvalid: true},
		"group":               {message: "\x0b\x0c", isInvalid: true},
	} {
		if got, err := BytesAt([]byte(c.message), 2, 1); string(got) != c.want || (err != nil) != c.isInvalid {
			t.Errorf("%s: got %q and error %v, want %q", name, got, err, c.want)
		}
	}
}
