package statescript

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/scenario/driver"
)

func checkParams(text string) error {
	p := defaultParams()
	if err := json.Unmarshal([]byte(text), p); err != nil {
		return err
	}
	return p.checkForRollout(nil)
}

func TestInvalidParameters(t *testing.T) {
	t.Parallel()
	withProvider := func(provider string) string {
		return `{"script": ["create", {"patch": {"kind": "AnalysisRun", "metadata": {"name": "a"},
			"spec": {"metrics": [{"name": "m", "provider": ` + provider + `}]}}}]}`
	}
	const rollout = `{"kind": "Rollout", "metadata": {"name": "a"}}`
	for text, want := range map[string]string{
		`{}`:                                      "<nil>",
		`{"objects": []}`:                         "found 0 Rollouts",
		`{"objects": [{"kind": "Rollout"}]}`:      "metadata.name is missing",
		`{"objects": [` + rollout + `, {}]}`:      "unknown kind",
		`{"script": []}`:                          "the script is empty",
		`{"script": ["update"]}`:                  "as the first move",
		`{"script": ["create", "create"]}`:        "as the first move",
		`{"script": ["create", "wait 5s"]}`:       "whole hours",
		`{"script": ["create", "abort at once"]}`: "remove the suffix",
		`{"script": ["create", "delete Job/a"]}`:  "no such object",
		`{"smiVersion": "v9"}`:                    "unknown version",
		withProvider(`{"web": {"url": "http://scripted.invalid/a"}}`):           "<nil>",
		withProvider(`{"web": {"url": "http://scripted.invalid.example.com"}}`): "must start with",
		withProvider(`{"prometheus": {"address": "{{args.address}}"}}`):         "must start with",
		withProvider(`{"datadog": {}}`):                                         "would contact another system",
	} {
		if got := fmt.Sprint(checkParams(text)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestInvalidParametersWithoutARollout(t *testing.T) {
	t.Parallel()
	const set = `{"kind": "StatefulSet", "metadata": {"name": "a"}}`
	for text, want := range map[string]string{
		`{"script": ["create", "evict 2", "orphan", "revert"]}`: "<nil>",
		`{"objects": []}`:                         "found 0 Deployments and StatefulSets",
		`{"objects": [` + set + `, ` + set + `]}`: "found 2 Deployments and StatefulSets",
		`{"script": ["create", "abort"]}`:         "needs a Rollout",
		`{"objects": [` + set + `, {"kind": "Rollout", "metadata": {"name": "a"}}]}`: "use the scenario rollout-states",
	} {
		p := defaultWorkloadParams()
		if got := fmt.Sprint(cmp.Or(json.Unmarshal([]byte(text), p), p.check(nil))); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestWhenAGuardShouldHold(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]bool{
		"create, ready all, update":                true,
		"create, ready all, lose 1 stable, update": false,
		"create, ready all, scale 0, scale 2":      false,
	} {
		p := defaultParams()
		p.Script, _ = ParseScript(strings.Split(script, ", ")...)
		if got := p.IsControllerAtFault(states.ReadyPods); got != want {
			t.Errorf("%s: got %t", script, got)
		}
	}
}

func FuzzMovesAreWrittenAsTheyAreRead(f *testing.F) {
	for _, phrase := range []string{"ready all", "roll back to 1", "delete Service/a", "lose 50% stable", "wait 2h"} {
		f.Add(phrase)
	}
	f.Fuzz(func(t *testing.T, phrase string) {
		script, err := ParseScript(phrase)
		if err != nil {
			return
		}
		if again, err := ParseScript(script.Phrases()...); err != nil || again[0].String() != script[0].String() {
			t.Errorf("%q is written as %q, which is read as %v, %v", phrase, script[0], again, err)
		}
	})
}

func TestWhenAReconcileIsDue(t *testing.T) {
	t.Parallel()
	// In a log, a digit starts a reconcile of that version of the Rollout, and "x" makes it fail. Each takes
	// a second. The Rollout is at version 2.
	for _, c := range []struct {
		log                string
		changedAt          time.Duration
		isDue, keepFailing bool
	}{
		{log: ""},
		{log: "12"},
		{log: "1", isDue: true},
		{log: "2x", isDue: true},
		{log: "2x2"},
		{log: "2x2x2x22x", isDue: true},
		{log: "2x2x2x2x", keepFailing: true},
		{log: "2x2x2x2x", changedAt: time.Minute, isDue: true, keepFailing: true},
	} {
		var r reconciles
		for i, letter := range c.log {
			line := fmt.Sprintf(`{"msg":%s,"resourceVersion":"%c"}`, reconcileStarts, letter)
			if letter == 'x' {
				line = reconcileFailed
			}
			r.add(line, time.Duration(i)*time.Second)
		}
		if r.isDue("2", c.changedAt) != c.isDue || r.keepFailing() != c.keepFailing {
			t.Errorf("%+v: got %+v", c, r)
		}
	}
}

func TestWhenAControllerLoops(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reconciles, changes int
		want                bool
	}{{10, 0, false}, {100, 1, false}, {100, 0, true}, {300, 1, true}} {
		var i idleness
		i.observe(driver.Activity{Reconciles: c.reconciles, Finished: c.reconciles}, objectsVersion{count: c.changes})
		if i.isLooping() != c.want {
			t.Errorf("%+v: got %+v", c, i)
		}
	}
}
