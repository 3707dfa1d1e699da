package main

import (
	"fmt"
	"testing"
	"testing/fstest"
)

func TestCompare(t *testing.T) {
	t.Parallel()
	const safe, unsafe = `{"outcome":"pass"}`, `{"outcome":"pass","guards":[{"id":"stuck","status":"broken"}]}`
	read := func(attempts ...string) map[runKey]result {
		dir := fstest.MapFS{}
		for i, verdict := range attempts {
			dir[fmt.Sprintf("runs/%d/plan.json", i)] = &fstest.MapFile{Data: []byte(`{"name":"a","repetition":1}`)}
			if verdict != "" {
				dir[fmt.Sprintf("runs/%d/verdict.json", i)] = &fstest.MapFile{Data: []byte(verdict)}
			}
		}
		out, err := readResults(dir)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	for name, c := range map[string]struct {
		idle                            string
		loaded                          []string
		changed, inconclusive, repeated int
	}{
		"the same":       {unsafe, []string{unsafe}, 0, 0, 0},
		"another guard":  {safe, []string{unsafe}, 1, 0, 0},
		"mispredicted":   {safe, []string{`{"outcome":"fail"}`}, 1, 0, 0},
		"invalid":        {safe, []string{`{"outcome":"invalid"}`}, 0, 1, 0},
		"no verdict":     {safe, []string{""}, 0, 1, 0},
		"no idle result": {"", []string{safe}, 0, 2, 0},
		"repeated":       {safe, []string{`{"outcome":"invalid"}`, `{"outcome":"pass","repeatReason":"busy"}`}, 0, 0, 1},
	} {
		got := compare(read(c.idle), read(c.loaded...))
		if got.runs != 2 || got.changed != c.changed || got.inconclusive != c.inconclusive || got.repeated != c.repeated ||
			got.passes() != (c.changed+c.inconclusive == 0) {
			t.Errorf("%s: %s", name, got)
		}
	}
	if !(comparison{runs: 100, inconclusive: 2}).passes() || (comparison{runs: 100, inconclusive: 3}).passes() {
		t.Error("the limit is not 2 %")
	}
}
