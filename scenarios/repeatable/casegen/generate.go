// Package casegen generates the test cases of an upgrade gate: small workloads that combine the fields of the API,
// each with a long script. One table for each component holds all that it knows of the API.
package casegen

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// Generate returns the first n cases of a seed. Each case takes the options, and pairs of options, that
// the earlier ones have used least, so the first cases add the most. No case has a field whose path ends with one of
// omitted, such as "experiment.dryRun".
func (t *Table) Generate(seed int64, n int, omitted ...string) []statescript.Params {
	g := generator{Table: t, random: rand.New(rand.NewPCG(uint64(seed), 0)), uses: map[[2]string]int{}}
	out := make([]statescript.Params, n)
	for i := range out {
		chosen := g.choose()
		out[i].Objects = objectsOf(chosen)
		out[i].Script = g.scriptOf(chosen, out[i].Objects[0])
		for _, c := range chosen {
			out[i].SMIVersion += c.SMIVersion
			out[i].StaleReads = out[i].StaleReads || c.StaleReads
			if c.Name != unsetName && !c.hasAnyOf(omitted) {
				out[i].Features = append(out[i].Features, c.id)
			}
		}
		out[i] = withoutFields(out[i], omitted)
	}
	return out
}

// AllFeatures returns every value that a case can have in Params.Features.
func (t *Table) AllFeatures() (out []string) {
	for _, f := range t.Features {
		out = append(out, lists.Map(f.Options, f.idOf)...)
	}
	return out
}

func (f feature) idOf(o option) string { return f.Name + ": " + o.Name }

// A choice is an option that a case has.
type choice struct {
	option
	id string
}

const unsetName = "unset"

type generator struct {
	*Table
	random *rand.Rand
	// uses counts the cases that have two options. An option alone is paired with itself.
	uses map[[2]string]int
}

func (g *generator) choose() (chosen []choice) {
	var tags []string
	for _, f := range g.Features {
		options := f.Options
		if f.Unset > 0 {
			options = append(slices.Clone(options), option{Name: unsetName, Weight: f.Unset})
		}
		choices := lists.Map(options, func(o option) choice { return choice{o, f.idOf(o)} })
		for range max(f.Pick, 1) {
			candidates := lists.Filter(choices, func(c choice) bool {
				return g.isAvailable(c, chosen) && areMet(f.Needs, tags) && areMet(c.Needs, tags)
			})
			if len(candidates) == 0 {
				break
			}
			c := g.leastUsed(candidates, chosen)
			chosen = append(chosen, c)
			tags = append(tags, c.Gives...)
			for _, other := range chosen {
				g.uses[[2]string{other.id, c.id}]++
			}
		}
	}
	return chosen
}

// isAvailable reports whether a case does not have the option yet, and its limit allows another case.
func (g *generator) isAvailable(c choice, chosen []choice) bool {
	isTaken := c.Name != unsetName && slices.ContainsFunc(chosen, func(other choice) bool { return other.id == c.id })
	return !isTaken && (c.Limit == 0 || g.uses[[2]string{c.id, c.id}] < c.Limit)
}

// unusedFactor favors the options that no case has yet, so that a default gate has every strategy.
const unusedFactor = 0.4

// leastUsed returns the candidate that is furthest behind its weight, alone and beside the chosen options.
func (g *generator) leastUsed(candidates, chosen []choice) choice {
	scores := map[string]float64{}
	for _, c := range candidates {
		uses := float64(g.uses[[2]string{c.id, c.id}]) + g.random.Float64()
		if uses < 1 {
			uses *= unusedFactor
		}
		for i, other := range chosen {
			share := 2 / float64(len(chosen))
			if i == 0 { // the strategy decides most about what an option does
				share = 2
			}
			uses += share * float64(g.uses[[2]string{other.id, c.id}])
		}
		scores[c.id] = uses / float64(max(c.Weight, 1))
	}
	return slices.MinFunc(candidates, func(a, b choice) int { return cmp.Compare(scores[a.id], scores[b.id]) })
}

func objectsOf(chosen []choice) []manifest {
	objects := []manifest{statescript.SampleWorkload(cmp.Or(chosen[0].Kind, statescript.KindRollout))}
	var steps []any
	for _, c := range chosen {
		objects = edit{Objects: lists.Map(c.Services, service)}.applyTo(objects)
		objects = c.edit.applyTo(objects)
		for _, step := range c.Steps {
			steps = append(steps, map[string]any(step))
		}
	}
	if len(steps) > 0 {
		objects = edit{Canary: manifest{"steps": steps}}.applyTo(objects)
	}
	return objects
}

func service(name string) manifest {
	type fields = map[string]any
	return manifest{"kind": "Service", "metadata": fields{"name": name},
		"spec": fields{"selector": fields{"app": "app"}, "ports": []any{fields{"port": 80.0, "targetPort": 8080.0}}}}
}

func phrases(text string) statescript.Script {
	script, err := statescript.ParseScript(strings.Split(text, ", ")...)
	if err != nil {
		panic(err) // the phrases are constants
	}
	return script
}

func proceed(times int) statescript.Script { return slices.Repeat(phrases("proceed"), times) }

// movesPerUpdate is the number of options whose moves interrupt one update.
const movesPerUpdate = 3

func replicasOf(workload manifest) int {
	replicas, _ := tree.Get(map[string]any(workload), "spec", "replicas").(float64)
	return max(int(replicas), 1)
}

// updateLength estimates the number of times that the move proceed has something to do in an update.
func updateLength(workload manifest) int {
	return replicasOf(workload) + len(tree.ListAt(workload, stepsPath...))/2 + 2
}

// scriptOf returns the ordinary life of a workload, and then updates, each of which the moves of some options
// interrupt at random points. The move proceed costs nothing once an update is over.
func (g *generator) scriptOf(chosen []choice, workload manifest) statescript.Script {
	length := updateLength(workload)
	byMoment := lists.IndexBy(lists.Filter(chosen, choice.hasMoves), func(c choice) moment { return c.When })
	during := byMoment[""]
	g.random.Shuffle(len(during), func(i, j int) { during[i], during[j] = during[j], during[i] })

	script := ordinaryLife(workload)
	idle := byMoment[whenIdle]
	for interruptions := range slices.Chunk(during, movesPerUpdate) {
		script = slices.Concat(script, phrases("update"))
		for _, c := range interruptions {
			script = slices.Concat(script, proceed(g.random.IntN(length/len(interruptions)+2)), c.script())
		}
		script = append(script, proceed(2*length)...)
		if len(idle) > 0 {
			script = slices.Concat(script, idle[0].script(), proceed(length))
			idle = idle[1:]
		}
	}
	for _, c := range slices.Concat(idle, byMoment[whenLast]) {
		script = append(script, c.script()...)
	}
	tags := slices.Concat(lists.Map(chosen, func(c choice) []string { return c.Gives })...)
	for _, ending := range g.Endings {
		if areMet(ending.Needs, tags) {
			script = slices.Concat(script, ending.Moves, proceed(length))
		}
	}
	return script
}

func (c choice) hasMoves() bool { return len(c.Moves) > 0 || c.Edit != nil || c.Temporary != nil }

// script returns the option's moves. The controller does not watch all that it reads, so a resync
// follows each change of another object.
func (c choice) script() (out statescript.Script) {
	e := cmp.Or(c.Edit, c.Temporary, &edit{})
	var resync statescript.Script
	if len(e.Objects) > 0 {
		resync = phrases("resync")
	}
	out = slices.Concat(e.moves(), resync, c.Moves)
	if c.Temporary != nil {
		out = slices.Concat(out, slices.Repeat(phrases("revert"), len(e.moves())), resync)
	}
	return out
}
