package jsonscan

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// FuzzValid checks that Valid agrees with json.Valid.
func FuzzValid(f *testing.F) {
	for _, text := range []string{
		``, ` `, `{}`, ` [ ] `, `{"a":[1,-2.5e+3,{"b":null}],"c":"\u00e9\n\"","d":true,"e":false}`,
		`{`, `[`, `"`, `"\`, `"\u12"`, `"\x"`, "\"\n\"", "\"\x7f\xff\"", `{"a"}`, `{"a":}`, `{"a":1,}`, `{,}`,
		`[,]`, `[1,]`, `[1 2]`, `{1:2}`,
		`-`, `01`, `1.`, `.5`, `1e`, `1e+`, `+1`, `0`, `-0`, `0.0E-0`, `tru`, `nulll`, `{}{}`, `{}]`, `[}`,
		"\x00", "{}\x00", `{"a":1]`, "\ufeff{}",
		`{"t":12,"object":{"change":"added","rv":7,"body":{"metadata":{"labels":{"a":"b c!"}},"spec":[[],{}]}}}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if got, want := Valid(text), json.Valid(text); got != want {
			t.Fatalf("%q: %t, json.Valid says %t", text, got, want)
		}
	})
}

func TestNestingIsBoundedAsInEncodingJSON(t *testing.T) {
	for _, depth := range []int{maxDepth - 1, maxDepth, maxDepth + 1} {
		text := []byte(strings.Repeat(`[`, depth) + strings.Repeat(`]`, depth))
		if got, want := Valid(text), json.Valid(text); got != want {
			t.Errorf("depth %d: %t, json.Valid says %t", depth, got, want)
		}
	}
}

func TestItemsSkipsTheValuesThatAreNotRead(t *testing.T) {
	s := New([]byte(` { "a" : [1, {"b":2}] , "\u0062" : [ "}" , null ] , "c" : 3 } `))
	var got []string
	for key := range s.Items {
		got = append(got, string(Key(key)))
		if string(Key(key)) == "b" {
			for range s.Items {
				got = append(got, string(s.Value()))
			}
		}
	}
	if want := []string{"a", "b", `"}"`, "null", "c"}; s.Err() != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, s.Err(), want)
	}
}

func TestEveryByteIsValidatedAtEveryPositionOfAString(t *testing.T) {
	for at := 1; at < 20; at++ {
		for _, before := range []byte{'a', ' ', '!', '#', '\\', 0x7f, 0x80, 0xa2, 0xdc, 0xff} {
			for c := range 256 {
				text := []byte(`"` + strings.Repeat("a", 20) + `"`)
				text[at], text[at+1] = before, byte(c)
				if got, want := Valid(text), json.Valid(text); got != want {
					t.Fatalf("%q: got %t, want %t", text, got, want)
				}
			}
		}
	}
}
