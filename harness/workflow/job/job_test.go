package job

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

// logOf returns the log lines of a pod with two runs.
func logOf(t testing.TB) []string {
	var text strings.Builder
	w := &FrameWriter{Log: &text}
	for _, f := range []Frame{{Cell: "a"}, {Cell: "a", Recording: []byte("one")}, {Cell: "b"},
		{Cell: "b", Recording: []byte("two")}, {IsLast: true}} {
		if err := w.Write(f); err != nil {
			t.Fatal(err)
		}
	}
	return strings.Split(strings.TrimSpace(text.String()), "\n")
}

func TestReaderReportsLogDamage(t *testing.T) {
	log := logOf(t)
	for name, c := range map[string]struct {
		lines       []string
		got, damage string
	}{
		"whole":             {log, "onetwo", ""},
		"read again":        {slices.Concat(log[:3], []string{"a warning"}, log), "onetwo", ""},
		"cut within a line": {slices.Concat(log[:3], []string{log[3][:100]}), "one", "is truncated after line 3"},
		"rotated":           {slices.Concat([]string{log[1][90:]}, log[2:]), "two", "is missing its first lines, probably because of log rotation"},
		"altered": {slices.Concat(log[:1], []string{strings.Replace(log[1], `"a"`, `"b"`, 1)}, log[2:]),
			"two", "has 1 missing or damaged lines out of 5"},
		"empty": {nil, "", "is empty or unavailable"},
	} {
		r, got := reader{}, ""
		for _, line := range c.lines {
			if f, ok := r.read(line); ok {
				got += string(f.Recording)
			}
		}
		if got != c.got || r.damage() != c.damage {
			t.Errorf("%s: %q from a log that %s, want %q from one that %s", name, got, r.damage(), c.got, c.damage)
		}
	}
}

func FuzzReaderRejectsAlteredFrames(f *testing.F) {
	log := logOf(f)
	f.Add(log[1])
	f.Fuzz(func(t *testing.T, line string) {
		if _, ok := new(reader).read(line); ok && !slices.Contains(log, line) {
			t.Errorf("%q is taken", line)
		}
	})
}

func TestWorkOrderHasEachRunOnce(t *testing.T) {
	d, err := drills.Find("rollouts-catalogue-b")
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, plan.Overrides{Repetitions: 3}, rolloutproblem.Validator{})
	if err != nil {
		t.Fatal(err)
	}
	var left []campaign.PendingRun
	for _, c := range plan.GroupByCluster(p.Cells) {
		left = append(left, campaign.PendingRun{Cell: c, Repetition: 1}, campaign.PendingRun{Cell: c, Repetition: 3})
	}
	for _, pods := range []int{1, 40, 400} {
		shards, err := SplitIntoShards(left, pods)
		if err != nil || len(shards) != min(pods, len(p.Cells)) {
			t.Fatalf("%d shards of %d: %v", len(shards), pods, err)
		}
		args, err := WorkOrder{RunsByShard: shards}.EncodeAsArgs()
		if err != nil {
			t.Fatal(err)
		}
		read, err := ParseWorkOrder(args)
		got, _ := json.Marshal(slices.Concat(read.RunsByShard...))
		if want, _ := json.Marshal(left); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%d pods get other runs than are left: %v", pods, err)
		}
	}
}

func TestPodsSelectNodesThatCanRunTheImage(t *testing.T) {
	for arch, want := range map[string]map[string]string{
		"arm64": {"kubernetes.io/os": "linux", "kubernetes.io/arch": "arm64"},
		"":      {"kubernetes.io/os": "linux"},
	} {
		m, err := (&Job{JobSpec: campaign.JobSpec{Arch: arch}}).manifest(WorkOrder{Parallel: 1}, false)
		if err != nil {
			t.Fatal(err)
		}
		if got := m.Spec.Template.Spec.NodeSelector; !reflect.DeepEqual(got, want) {
			t.Errorf("architecture %q: node selector %v, want %v", arch, got, want)
		}
	}
}

func TestCheckRunnable(t *testing.T) {
	for want, c := range map[string]plan.Cell{
		"no container engine":   {Provider: "kind"},
		"manifests from ./shop": {Provider: "embedded", Params: json.RawMessage(`{"fleet": "./shop"}`)},
		"built from ../fork": {Provider: "embedded", Versions: map[string]string{"argo-rollouts": "v1.8.2"},
			UpgradeVersions: map[string][]string{"argo-rollouts": {"../fork@v1.9.2"}}},
	} {
		if err := CheckRunnableInPod(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	stored := plan.Cell{Provider: "embedded", Params: json.RawMessage(`{"fleet": "./shop#web", "inventory": {"stored": {"rollouts": []}}}`)}
	if err := CheckRunnableInPod(stored); err != nil {
		t.Errorf("a run whose manifests are in its plan: %v", err)
	}
}

func TestAJobCarriesTheRunsThatFit(t *testing.T) {
	runsOf := func(cells, paramBytes int) (out []campaign.PendingRun) {
		for i := range cells {
			noise := make([]byte, paramBytes)
			_, _ = rand.Read(noise)
			params, _ := json.Marshal(noise)
			out = append(out, campaign.PendingRun{Cell: plan.Cell{Name: fmt.Sprint("cell ", i), Params: params}, Repetition: 1})
		}
		return out
	}
	for name, c := range map[string]struct {
		runs []campaign.PendingRun
		rest int
		err  string
	}{
		"all":                 {runs: runsOf(8, 100)},
		"half of large cells": {runs: runsOf(8, 100_000), rest: 4},
		"not even one":        {runs: runsOf(1, 600_000), err: "cell 0 is too large for a Job"},
	} {
		order, rest, err := WorkOrder{}.Fill(c.runs, 3)
		if got := fmt.Sprint(err); (err != nil) != (c.err != "") || !strings.Contains(got, c.err) {
			t.Errorf("%s: error %v, want %q", name, err, c.err)
		}
		if len(rest) != c.rest || !reflect.DeepEqual(append(slices.Concat(order.RunsByShard...), rest...), c.runs) {
			t.Errorf("%s: %d runs are left, want %d and the others in the order", name, len(rest), c.rest)
		}
	}
}
