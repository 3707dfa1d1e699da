package chaos

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/apiproxy"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/plan"
)

// A fault is a kind of fault that acts at one write.
type fault struct {
	name string
	// move is the move without the write. KIND stands for the written resource.
	move string
	// appliesTo is nil if the fault applies to every write.
	appliesTo func(chaos.Write) bool
}

var faults = []fault{
	{name: "crash", move: "crash after"},
	// Only a request that carries a resourceVersion can conflict.
	{name: "conflict", move: "conflict at", appliesTo: func(w chaos.Write) bool { return w.Verb == "update" }},
	{name: "error", move: "error at"},
	{name: "lost-response", move: "lost response at"},
	// Argo Rollouts evicts pods without watching them.
	{name: "lagging-watch", move: "lagging watch on KIND after", appliesTo: func(w chaos.Write) bool { return w.Resource != "pods/eviction" }},
}

// FaultNames returns the values of --faults.
func FaultNames() []string { return lists.Map(faults, func(f fault) string { return f.name }) }

// selectFaults returns the named faults in the order of the table, or all if names is empty.
func selectFaults(names []string) ([]fault, error) {
	for _, name := range names {
		if known := FaultNames(); !slices.Contains(known, name) {
			return nil, fmt.Errorf("--faults: unknown fault %q%s; expected one of %s", name, suggest.DidYouMean(name, known),
				strings.Join(known, ", "))
		}
	}
	return lists.Filter(faults, func(f fault) bool { return len(names) == 0 || slices.Contains(names, f.name) }), nil
}

func pointName(w chaos.Write) string { return fmt.Sprintf("move %d, %s", w.Move, w.ID()) }

// caseName returns the name of a case's first cell, such as "crash at move 1, update replicasets 2".
func caseName(c chaos.Case) string { return c.Fault + " at " + pointName(c.Point) }

// faultMove returns the move that injects the case's fault.
func faultMove(c chaos.Case) (string, error) {
	selected, err := selectFaults([]string{c.Fault})
	if err != nil {
		return "", err
	}
	kind, _, _ := strings.Cut(c.Point.Resource, "/")
	return strings.Replace(selected[0].move, "KIND", kind, 1) + " " + c.Point.ID(), nil
}

// maxRepeatedWrites is how many writes of a move get cases if they all make the same change.
const maxRepeatedWrites = 2

// injectionPoints returns the writes that every undisturbed run made, without the later rounds of a
// reconcile loop. A fault at any other write would take effect only by chance.
func injectionPoints(undisturbed []chaos.Run) []chaos.Write {
	repeats := map[string]int{}
	return lists.Filter(undisturbed[0].Writes, func(w chaos.Write) bool {
		repeats[w.String()]++
		if repeats[w.String()] > maxRepeatedWrites {
			return false
		}
		_, err := apiproxy.ParseWrite(w.ID())
		return err == nil && !slices.ContainsFunc(undisturbed, func(r chaos.Run) bool {
			return !slices.ContainsFunc(r.Writes, func(other chaos.Write) bool { return pointName(other) == pointName(w) })
		})
	})
}

// deriveCases returns a case for each write and each fault that applies to it. They are ordered in
// rounds: a round visits every write once, in an order that the seed fixes, and the faults take turns.
// Every prefix therefore covers writes and faults evenly.
func deriveCases(points []chaos.Write, faults []fault, seed int64) []chaos.Case {
	rank := func(name string) uint64 { return hash(fmt.Sprint(seed, " ", name)) }
	points, faults = slices.Clone(points), slices.Clone(faults)
	slices.SortFunc(points, func(a, b chaos.Write) int { return cmp.Compare(rank(pointName(a)), rank(pointName(b))) })
	slices.SortFunc(faults, func(a, b fault) int { return cmp.Compare(rank(a.name), rank(b.name)) })
	left := lists.Map(points, func(w chaos.Write) []fault {
		return lists.Filter(faults, func(f fault) bool { return f.appliesTo == nil || f.appliesTo(w) })
	})
	cases, used := []chaos.Case{}, map[string]int{}
	for range faults {
		for i, w := range points {
			if len(left[i]) == 0 {
				continue
			}
			next := slices.MinFunc(left[i], func(a, b fault) int { return used[a.name] - used[b.name] }).name
			left[i] = slices.DeleteFunc(left[i], func(f fault) bool { return f.name == next })
			used[next]++
			cases = append(cases, chaos.Case{Fault: next, Point: w, Result: chaos.NotRun})
		}
	}
	return cases
}

// shardOf returns the shard that runs a case. It depends only on the case's name, so shards never
// overlap, even if their undisturbed runs differ.
func shardOf(c chaos.Case, total int) plan.Shard {
	return plan.Shard{Number: int(hash(caseName(c))%uint64(total)) + 1, Total: total}
}

func hash(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:])
}
