package strictyaml_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/strictyaml"
)

func TestParseLongList(t *testing.T) {
	t.Parallel()
	// Ten items of two lines each exceed MaxDocumentBytes.
	padding := strings.Repeat("  - name: a\n    note: "+strings.Repeat("x", 7000)+"\n", 10)
	long := "spec:\n  items:\n" + padding
	for name, c := range map[string]struct {
		text string
		// want is the start of the error, or else the number of items and the name and line of the last one.
		want string
	}{
		"a last item":          {long + "  - name: z\n", "11 items, z on line 23"},
		"comments and blanks":  {"spec:\n  items: # all\n\n" + padding + "# note\n\n  -\n    name: z", "11 items, z on line 27"},
		"Windows line ends":    {strings.ReplaceAll(long+"  - name: z\n", "\n", "\r\n"), "11 items, z on line 23"},
		"a nested list":        {long + "  - name: z\n    more:\n    - 1\n", "11 items, z on line 23"},
		"an alias of an item":  {long + "  - &z {name: z}\n  - *z\n", "12 items, z on line 23"},
		"an error in an item":  {long + "  - name: z\n    name: y\n", "f:24: spec.items[10].name: duplicate field, first set on line 23"},
		"invalid YAML":         {long + "  - name: [z\n", "f:23: invalid YAML"},
		"an error in the rest": {long + "  other:\n", "f:23: spec.other: the value is missing"},
		"a second document":    {long + "---\na: 1\n", "f: expected one YAML document, found 2"},
		"another list":         {"spec:\n  others:\n" + padding, "f: the document is too long"},
		"another path":         {"status:\n  items:\n" + padding, "f: the document is too long"},
		"a long rest":          {long + "  others:\n" + padding, "f: the document is too long"},
		"a long item":          {long + "  - " + strings.Repeat("x", 70000), "f:23: the item is too long"},
		"too long":             {long + strings.Repeat("\n", strictyaml.MaxLongListBytes), "f: the document is too long"},
		"dense items":          {long + strings.Repeat("  - ["+strings.Repeat("1,", 25000)+"1]\n", 20), "f:26: the document is too large"},
		"a wide mapping":       {long + "  - {" + strings.Repeat("a: 1,", 13000) + "}\n", "f:23: the document is too large"},
		"long paths":           {long + "  - " + strings.Repeat("k", 30000) + ": [" + strings.Repeat("1,", 1000) + "1]\n", "f:23: the document is too large"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			doc, err := strictyaml.ParseLongList("f", []byte(c.text), "spec", "items")
			got := fmt.Sprint(err)
			if err == nil {
				var items []map[string]any
				list := doc.Root().Find("spec", "items")
				if err := list.Decode(&items); err != nil {
					t.Fatal(err)
				}
				last := len(items) - 1
				got = fmt.Sprintf("%d items, %s on line %d", len(items), items[last]["name"], list.Index(last).Find("name").Line())
			}
			if !strings.HasPrefix(got, c.want) {
				t.Errorf("got %.200s, want %s", got, c.want)
			}
		})
	}
}
