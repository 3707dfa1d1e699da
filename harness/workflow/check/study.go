package check

import (
	"errors"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
)

// study is what a situation does to Rollouts of one specimen, by their sizes.
type study struct {
	situation *Situation
	// harms and heals are those of the sizes that are harmed; nil: no edit is known.
	harms map[int][]findings.Harm
	heals map[int]*edited
	// asked has the sizes that got an answer, each with the size that was asked about in its place.
	asked map[int]int
	// refused are why the scenario does not take some sizes.
	refused map[int]error
	// safeTo is up to which size, counted from one pod, nothing is harmed.
	safeTo int
}

// study asks about all sizes, least first, and where some are harmed, what heals them.
func (a *asker) study(s *Situation, of *specimen, sizes []int) study {
	out := study{situation: s, harms: map[int][]findings.Harm{}, asked: map[int]int{}, refused: map[int]error{}}
	var harmed []int
	for _, n := range sizes {
		switch found := a.ask(s, of, n); {
		case errors.Is(found.refused, errNotThere):
		case found.refused != nil:
			out.refused[n] = found.refused
		case len(found.harms) > 0:
			out.harms[n], out.asked[n], harmed = found.harms, found.replicas, append(harmed, n)
		default:
			out.asked[n] = found.replicas
		}
	}
	if len(harmed) > 0 {
		for n := 1; n < harmed[0]; n++ {
			found := a.ask(s, of, n)
			if len(found.harms) > 0 {
				break
			} else if found.refused == nil {
				out.safeTo = n
			}
		}
		if s.Behind == "" {
			out.heals = a.heal(s, of, harmed)
		}
	}
	return out
}

// safe says that the scenario takes the question, and that nothing is harmed.
func (a *asker) safe(s *Situation, of *specimen, replicas int) bool {
	found := a.ask(s, of, replicas)
	return found.refused == nil && len(found.harms) == 0
}

// heal finds for each harmed size the first edit after which the situation harms nothing,
// and no other one harms what it did not harm before; or else the first two.
func (a *asker) heal(s *Situation, of *specimen, harmed []int) map[int]*edited {
	out := map[int]*edited{}
	try := func(e edited) {
		var healed []int
		for _, n := range harmed {
			if !a.safe(s, e.specimen, n) {
				break // nor does it heal larger ones, most likely
			}
			healed = append(healed, n)
		}
		if len(healed) == 0 || a.worsens(of, e.specimen, healed[0]) || a.worsens(of, e.specimen, healed[len(healed)-1]) {
			return
		}
		for _, n := range healed {
			out[n] = &e
		}
		harmed = harmed[len(healed):]
	}
	all := edits(of, harmed[0])
	for i := 0; i < len(all) && len(harmed) > 0; i++ {
		try(all[i])
	}
	for i := 0; i < len(all) && len(harmed) > 0; i++ {
		for _, e := range edits(all[i].specimen, harmed[0]) {
			if e.Field != all[i].Field && len(harmed) > 0 {
				try(all[i].and(e))
			}
		}
	}
	return out
}

// worsens says whether an edit does harm in any situation.
func (a *asker) worsens(of, then *specimen, replicas int) bool {
	return slices.ContainsFunc(Situations, func(s Situation) bool {
		return s.Behind == "" && a.ask(&s, then, replicas).worse(a.ask(&s, of, replicas))
	})
}
