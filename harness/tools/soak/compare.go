package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// maxInconclusivePercent is the share of all runs that may stay without a conclusive result.
const maxInconclusivePercent = 2

// A runKey identifies a run by the fields of its plan.json.
type runKey struct {
	Name       string
	Repetition int
}

// A result holds the fields of a verdict.json that are compared. It is empty for a run without a verdict.
type result struct {
	Outcome, RepeatReason string
	Claims, Guards        []check
}

type check struct{ ID, Status string }

func (r result) isConclusive() bool { return r.Outcome == "pass" || r.Outcome == "fail" }

// verdict returns the outcome and the checks that broke.
func (r result) verdict() string {
	parts := []string{r.Outcome}
	for _, c := range slices.Concat(r.Claims, r.Guards) {
		if c.Status == "broken" {
			parts = append(parts, c.ID+" broken")
		}
	}
	return strings.Join(parts, ", ")
}

// readResults returns the last attempt at each run. The names of run directories start with their time.
func readResults(results fs.FS) (map[runKey]result, error) {
	plans, _ := fs.Glob(results, "runs/[0-9]*/plan.json")
	if len(plans) == 0 {
		return nil, errors.New("the drill started no run")
	}
	out := map[runKey]result{}
	for _, plan := range plans {
		var key runKey
		var r result
		if err := readJSON(results, plan, &key); err != nil {
			return nil, err
		}
		if err := readJSON(results, path.Join(path.Dir(plan), "verdict.json"), &r); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		out[key] = r
	}
	return out, nil
}

func readJSON[T any](dir fs.FS, file string, into *T) error {
	text, err := fs.ReadFile(dir, file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// A comparison counts the runs of both halves. details has a line for each changed or inconclusive one.
type comparison struct {
	runs, changed, inconclusive, repeated int
	details                               []string
}

// compare compares every run, idle or not, with the first conclusive idle run of its cell.
func compare(idle, loaded map[runKey]result) (c comparison) {
	all := maps.Clone(idle)
	maps.Copy(all, loaded)
	keys := slices.SortedFunc(maps.Keys(all), func(a, b runKey) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Repetition, b.Repetition))
	})
	expected := map[string]string{}
	for _, key := range keys {
		if r := idle[key]; r.isConclusive() && expected[key.Name] == "" {
			expected[key.Name] = r.verdict()
		}
	}
	for _, key := range keys {
		c.add(fmt.Sprintf("%s, idle run %d", key.Name, key.Repetition), idle[key], expected[key.Name])
		c.add(fmt.Sprintf("%s, run %d under load", key.Name, key.Repetition), loaded[key], expected[key.Name])
	}
	return c
}

func (c *comparison) add(name string, r result, expected string) {
	c.runs++
	if r.RepeatReason != "" {
		c.repeated++
	}
	switch {
	case !r.isConclusive():
		c.inconclusive++
		c.details = append(c.details, fmt.Sprintf("inconclusive  %s: %s\n", name, cmp.Or(r.Outcome, "no verdict")))
	case expected == "":
		c.inconclusive++
		c.details = append(c.details, fmt.Sprintf("inconclusive  %s: no idle result to compare with\n", name))
	case r.verdict() != expected:
		c.changed++
		c.details = append(c.details, fmt.Sprintf("changed       %s: %s; expected: %s\n", name, r.verdict(), expected))
	}
}

func (c comparison) passes() bool {
	return c.changed == 0 && 100*c.inconclusive <= maxInconclusivePercent*c.runs
}

func (c comparison) String() string {
	percent := func(n int) float64 { return 100 * float64(n) / float64(c.runs) }
	return strings.Join(c.details, "") + fmt.Sprintf(
		"%d runs, half of them under load: %d changed (%.1f %%, limit 0 %%), %d inconclusive (%.1f %%, limit %d %%), %d repeated alone\n",
		c.runs, c.changed, percent(c.changed), c.inconclusive, percent(c.inconclusive), maxInconclusivePercent, c.repeated)
}
