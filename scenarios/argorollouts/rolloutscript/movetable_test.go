package rolloutscript

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/scenarios/shared/moves"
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
		spellings := slices.Concat([]string{cmp.Or(def.Example, def.Name)}, def.Aliases)
		allowed := "yes"
		if def.live == moves.NotOnExistingCluster {
			allowed = "no"
		}
		fmt.Fprintf(&rows, "| `%s` | %s | %s |\n", strings.Join(spellings, "`, `"), def.Help, allowed)
	}
	golden.Check(t, "../README.md", []byte(before+header+rows.String()+"\n"+after))
}

func TestEveryMoveIsCompletelyDefined(t *testing.T) {
	t.Parallel()
	pattern := regexp.MustCompile(Grammar.Pattern())
	for _, def := range moveTable {
		if def.Help == "" || def.perform == nil && def.action == "" && def.Name != untilName {
			t.Errorf("%s: needs help, and a way to perform it without the model", def.Name)
		}
		if def.IsMappingOnly() {
			continue
		}
		written := cmp.Or(def.Example, def.Name)
		for _, phrase := range slices.Concat([]string{written}, def.Aliases) {
			move, err := Grammar.Parse(phrase)
			if err != nil || move.definition() != def || move.String() != written || !pattern.MatchString(phrase) {
				t.Errorf("%q: parsed as %q, error %v, matches the schema: %t", phrase, move, err, pattern.MatchString(phrase))
			}
		}
	}
}
