package changes

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// differenceOf parses a step in which v2 replaces v1. Its parts, which "; " separates, are "object|field|old|new",
// "when CONDITION", "move KIND", "breaks GUARANTEE SIZE [RUNS THAT SHOW IT]" and "repairs GUARANTEE".
func differenceOf(move, runs int, text string) states.Difference {
	d := states.Difference{Move: move, Phrase: "abort", Kind: recording.MoveAbort, Runs: runs, Stable: "v1",
		Current: "v2", RunsNeeded: states.ConfirmingRuns}
	for part := range strings.SplitSeq(text, "; ") {
		keyword, rest, _ := strings.Cut(part, " ")
		words := append(strings.Fields(rest), "1", strconv.Itoa(runs))
		breach := states.Breach{Guarantee: states.Guarantee(words[0]), Detail: "it does harm"}
		switch keyword {
		case "when":
			d.Conditions = append(d.Conditions, states.Condition(rest))
			d.LaterConditions = d.Conditions
		case "move":
			d.Kind = recording.MoveKind(rest)
		case "repairs":
			d.Repairs = append(d.Repairs, breach)
		case "breaks":
			breach.Size, _ = strconv.ParseFloat(words[1], 64)
			shown, _ := strconv.Atoi(append(strings.Fields(rest)[2:], strconv.Itoa(runs))[0])
			d.Harm = append(d.Harm, states.Harm{Breach: breach, Shown: shown, NewRuns: runs, OldRuns: runs})
		default:
			f := strings.Split(part, "|")
			d.Changes = append(d.Changes, states.Change{Object: f[0], Field: f[1], Old: f[2], New: f[3]})
		}
	}
	return d
}

// casesOf returns a case for each list of differences.
func casesOf(runs int, fields []string, all ...[]string) (out []Case) {
	for i, differences := range all {
		c := Case{Number: i + 1, Fields: fields}
		for j, text := range differences {
			c.Differences = append(c.Differences, differenceOf(j+1, runs, text))
		}
		out = append(out, c)
	}
	return out
}

func summarize(entries []Entry) string {
	return strings.Join(lists.Map(entries, func(e Entry) string {
		name, state := "unknown", "passes"
		if e.row != nil {
			name = e.row.ID
		}
		if e.Fails() {
			state = "fails"
		} else if e.IsUndecided() {
			state = "undecided"
		}
		return strings.Join(strings.Fields(fmt.Sprintln(name, e.Effect, e.Guarantee, state, e.Cases)), " ")
	}), ", ")
}

func between(old, new string) Options {
	return Options{Component: "argo-rollouts", OldRelease: old, NewRelease: new}
}

type of = []string

func TestGroup(t *testing.T) {
	t.Parallel()
	const (
		fewerPods = "ReplicaSet v1|spec.replicas|6|2; Pod of app-v1|count|6|2"
		morePods  = "ReplicaSet v1|spec.replicas|2|6; Pod of app-v1|count|2|6"
		capped    = fewerPods + "; when minimum above replicas"
		route     = "VirtualService app|spec.http[primary].route[canary].weight|10|20"
		weight    = "Rollout app|status.canary.weights.canary.weight|10|20"
		note      = "ReplicaSet v2|metadata.annotations.note|unset|new"
		message   = "Rollout app|status.message|a|b"
		fails     = "controller|outcome of the move|unset|" + recording.ControllerFails
		noAbort   = "Rollout app|status.abort|true|unset; move wait"
		all       = states.ConfirmingRuns
	)
	upgrade, fork := between("v1.9.2", "v1.10.1"), between("v1.10.1", "v1.10.1")
	minPods := of{"canary.minPodsPerReplicaSet"}
	for _, c := range []struct {
		name    string
		options Options
		cases   []Case
		want    string
	}{
		{"one run decides nothing", fork, casesOf(1, nil, of{route}), "unknown changed undecided [1]"},
		{"several do", fork, casesOf(all, nil, of{route}), "unknown changed fails [1]"},
		{"several cases do not", fork, casesOf(2, nil, of{route}, of{route}, of{route}, of{route}),
			"unknown changed undecided [1 2 3 4]"},
		{"a cause has its effects", fork, casesOf(all, nil, of{weight + "; " + route + "; " + message}, of{weight}),
			"unknown changed fails [1 2]"},
		{"an annotation hides no route", fork, casesOf(all, nil, of{note, note + "; " + route}),
			"unknown changed fails [1], unknown changed fails [1]"},
		{"what never occurs alone follows from it", fork, casesOf(all, nil, of{fewerPods, fewerPods + "; " + note}),
			"unknown changed fails [1]"},
		{"the direction separates them", fork, casesOf(all, nil, of{fewerPods}, of{morePods}),
			"unknown changed fails [2], unknown changed fails [1]"},
		{"a wording does not fail", fork, casesOf(all, nil, of{message}), "unknown reworded passes [1]"},
		{"harm", fork, casesOf(all, nil, of{route + "; breaks overload 2"}), "unknown less safe overload fails [1]"},
		{"a repair is still a change", fork, casesOf(all, nil, of{route + "; repairs overload"}),
			"unknown safer fails [1]"},
		{"unless the old version had no result", fork,
			casesOf(all, nil, of{"controller|panic|nil map|unset; repairs controller-panic"}),
			"unknown safer passes [1]"},
		{"harm never reads as a repair", fork, casesOf(all, nil, of{route + "; repairs stuck; breaks overload 2"}),
			"unknown less safe overload fails [1]"},
		{"rare harm is reported", fork, casesOf(all, nil, of{"breaks overload 2 1"}),
			"unknown intermittent overload passes [1]"},
		{"a rare panic fails", fork, casesOf(all, nil, of{"breaks controller-panic 1 1"}),
			"unknown less safe controller-panic fails [1]"},
		{"a known change needs no rerun", upgrade, casesOf(1, minPods, of{capped}), "min-pods-capped safer passes [1]"},
		{"it excuses no outage", upgrade, casesOf(all, minPods, of{capped + "; breaks to-nobody 100"}),
			"unknown less safe to-nobody fails [1], min-pods-capped safer passes [1]"},
		{"nor a later step", upgrade, casesOf(all, minPods, of{capped, route}),
			"unknown changed fails [1], min-pods-capped safer passes [1]"},
		{"a downgrade undoes it", between("v1.10.1", "v1.9.2"),
			casesOf(1, minPods, of{morePods + "; when minimum above replicas"}), "min-pods-capped changed passes [1]"},
		{"an update that is not aborted", upgrade,
			casesOf(all, of{"progressDeadlineAbort"}, of{noAbort + "; when updating; breaks missed-deadline 1"}),
			"unknown less safe missed-deadline fails [1]"},
		{"reconciles that fail without a reason", between("v1.7.2", "v1.8.3"),
			casesOf(all, nil, of{fails + "; breaks controller-error-loop 1"}),
			"unknown less safe controller-error-loop fails [1]"},
		{"known harm fails", between("v1.8.3", "v1.9.2"), casesOf(1, of{"canary.dynamicStableScale"},
			of{fewerPods + "; when aborted; breaks aborted-traffic 50"}),
			"abort-in-steps less safe aborted-traffic fails [1]"},
		{"known requests pass", between("v1.8.3", "v1.9.2"), casesOf(1, nil, of{"API requests|List pods|1|300"}),
			"pod-lists caution passes [1]"},
		{"others do not", upgrade, casesOf(all, nil, of{"API requests|List pods|1|300"}),
			"unknown less safe fails [1]"},
		{"a backport counts", between("v1.8.3", "v1.8.5"), casesOf(1, of{"blueGreen.prePromotionAnalysis"},
			of{"AnalysisRun a|spec.terminate|true|unset; when analyzing; when pods unavailable"}),
			"blue-green-analysis-continues safer passes [1]"},
	} {
		if got, _ := Group(c.cases, c.options); summarize(got) != c.want {
			t.Errorf("%s: got %q, want %q", c.name, summarize(got), c.want)
		}
	}
}

func TestAnAcceptanceCoversOnlyWhatWasReviewed(t *testing.T) {
	t.Parallel()
	const (
		change   = "ReplicaSet v2|spec.replicas|2|1"
		reviewed = change + "; breaks overload 1.6"
		// earlierID is what earlier releases called the change.
		earlierID = "replicaset-replicas-3ae170"
	)
	gate := between("v1.10.0", "v1.10.1")
	first, _ := Group(casesOf(states.ConfirmingRuns, nil, of{reviewed}), gate)
	for _, c := range []struct {
		name, id, difference, newRelease string
		passes                           bool
	}{
		{"the same in another version of the workload", first[0].ID,
			"ReplicaSet v3|spec.replicas|5|4; breaks overload 1.8", "v1.10.1", true},
		{"more harm", first[0].ID, change + "; breaks overload 5", "v1.10.1", false},
		{"other harm", first[0].ID, reviewed + "; breaks to-nobody 100", "v1.10.1", false},
		{"another field", first[0].ID, reviewed + "; ReplicaSet v1||present|absent", "v1.10.1", false},
		{"another upgrade", first[0].ID, reviewed, "v1.10.2", false},
		{"an earlier id", earlierID, change, "v1.10.2", true},
		{"an earlier id and a broken guarantee", earlierID + "-less-safe", reviewed, "v1.10.1", false},
	} {
		gate.NewRelease, gate.Accept = c.newRelease, map[string]string{"--accept": c.id + ": reviewed"}
		got, notes := Group(casesOf(states.ConfirmingRuns, nil, of{c.difference}), gate)
		if got[0].Fails() == c.passes || (len(notes) == 0) != c.passes {
			t.Errorf("%s: got %s and the notes %q", c.name, summarize(got), notes)
		}
	}
}

func TestAnEntrySaysWhyItMatters(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"ReplicaSet v2|spec.replicas|2|1; breaks overload 2; when paused": "" +
			`It does harm. the move "abort", from a state in which the workload is paused`,
		"Rollout app|status.HPAReplicas|2|1; ReplicaSet v2|spec.replicas|2|1; move upgrade": "" +
			"The versions are scaled differently: ReplicaSet v2 has spec.replicas 1 instead of 2; " +
			"Rollout app has status.HPAReplicas 1 instead of 2. the upgrade itself",
		"Rollout app|status.message|a b c d e|a b c d f": "A message is worded differently: " +
			`Rollout app has status.message "... c d f" instead of "... c d e". the move "abort"`,
	} {
		entries, _ := Group(casesOf(1, nil, of{text}), Options{})
		if got := entries[0].Summary + " " + entries[0].Trigger; got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
