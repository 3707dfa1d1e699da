package sourceref

import (
	"strings"
	"testing"
)

func TestTablesAreReadByRuleAndTag(t *testing.T) {
	table := MustParse[string]("rule\tv1\tv2\tfile\tnote\nsurge\t0\t12\tsync.go\trounds \"up\"\n")
	if got, want := table["surge"]["v2"], (Basis{"sync.go", 12, "v2", `rounds "up"`}); got != want {
		t.Errorf("got %#v, want %#v", got, want)
	}
	for _, absent := range []Basis{table["surge"]["v1"], table["surge"]["v3"], table["other"]["v2"]} {
		if absent.String() != "" {
			t.Errorf("a rule that is not there is cited as %s", absent)
		}
	}
}

func TestMalformedTablesAreRejected(t *testing.T) {
	const head = "rule\tv1\tfile\n"
	for tsv, want := range map[string]string{
		"":                                "empty",
		"rule\tv1\n":                      "expected the columns",
		head + "a\t1\n":                   "rule a has 2 columns, expected 3",
		head + "a\tx\tf.go\n":             "rule a in v1: expected a line number",
		head + "a\t1\tf.go\na\t2\tf.go\n": "rule a has two rows",
	} {
		if _, err := parse[string](tsv); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", tsv, err, want)
		}
	}
}
