package rollout

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/golden"
)

// TestPagesListAllMoves checks the table of moves in README.md. `make pages` rewrites it.
func TestPagesListAllMoves(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	const header = "| move | does | on an existing cluster |\n|---|---|---|\n"
	before, rest, _ := strings.Cut(string(page), header)
	_, after, _ := strings.Cut(rest, "\n\n")
	var rows strings.Builder
	for _, def := range moveTable {
		spellings := slices.Concat([]string{cmp.Or(def.example, def.name)}, def.aliases)
		allowed := "yes"
		if def.live == liveRefused {
			allowed = "no"
		}
		fmt.Fprintf(&rows, "| `%s` | %s | %s |\n", strings.Join(spellings, "`, `"), def.help, allowed)
	}
	golden.Check(t, "../README.md", []byte(before+header+rows.String()+"\n"+after))
}

func TestEveryMoveIsCompletelyDefined(t *testing.T) {
	t.Parallel()
	pattern := regexp.MustCompile(MovePattern())
	for _, def := range moveTable {
		if def.help == "" || def.isKeyword() == slices.Contains(mappingKeys, def.name) {
			t.Errorf("%s: needs help, and a mapping key if and only if it takes an argument", def.name)
		}
		if def.isMappingOnly() {
			continue
		}
		written := cmp.Or(def.example, def.name)
		for _, phrase := range slices.Concat([]string{written}, def.aliases) {
			var move ScriptMove
			err := cmp.Or(move.parse(phrase), move.check())
			if err != nil || move.definition() != def || move.String() != written || !pattern.MatchString(phrase) {
				t.Errorf("%q: parsed as %q, error %v, matches the schema: %t", phrase, move, err, pattern.MatchString(phrase))
			}
		}
	}
}
