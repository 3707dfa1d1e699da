package casegen

import (
	"cmp"
	"embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

//go:embed *.yaml
var tableFiles embed.FS

type manifest = statescript.Manifest

// A Table holds what the cases of one component are made of. argo-rollouts.yaml describes its format.
type Table struct {
	// CaseDuration is what a case adds to a gate on two idle cores, with both versions but without reruns.
	CaseDuration scenario.Duration `json:"caseDuration"`
	// DefaultBudget is the time that the cases take by default.
	DefaultBudget scenario.Duration `json:"defaultBudget"`
	// NeverExercised lists what no case exercises, whatever the seed.
	NeverExercised []string `json:"neverExercised"`
	// Anchors holds the values that rows share.
	Anchors  []manifest `json:"anchors"`
	Features []feature  `json:"features"`
	// Endings are appended to the script of every case that has their tags.
	Endings []option    `json:"endings"`
	Omitted []exclusion `json:"omitted"`
}

// An exclusion lists fields of the API that no case sets.
type exclusion struct {
	// Fields are a Go type of the API and a JSON name, such as "RolloutSpec.paused".
	Fields []string `json:"fields"`
	Reason string   `json:"reason"`
}

// A feature is one decision about a case.
type feature struct {
	Name  string   `json:"name"`
	Needs []string `json:"needs"`
	// Pick is the number of options that a case has. 0 means 1.
	Pick int `json:"pick"`
	// Unset is the weight of having no option.
	Unset   int      `json:"unset"`
	Options []option `json:"options"`
	// InterruptsAnyWorkload is set for the feature whose moves also interrupt the updates of a user's Rollouts.
	InterruptsAnyWorkload bool `json:"interruptsAnyWorkload"`
}

type option struct {
	Name string `json:"name"`
	// Weight is how often the option is chosen, relative to the others. 0 means 1.
	Weight int `json:"weight"`
	// Limit, if positive, is the maximum number of cases with the option.
	Limit int `json:"limit"`
	// Needs lists tags that earlier options must give, or with "!" must not give.
	Needs []string `json:"needs"`
	Gives []string `json:"gives"`
	// Kind is that of the workload. The first feature sets it, unless it is a Rollout.
	Kind string `json:"kind"`
	edit
	StaleReads bool               `json:"staleReads"`
	SMIVersion string             `json:"smiVersion"`
	Services   []string           `json:"services"`
	Steps      []manifest         `json:"steps"`
	Moves      statescript.Script `json:"moves"`
	// Edit is made before Moves. Temporary is too, and is reverted after them.
	Edit      *edit `json:"edit"`
	Temporary *edit `json:"temporary"`
	// When is empty for moves during an update.
	When moment `json:"when"`
}

// A moment is the place of an option's moves in a script.
type moment string

const (
	whenIdle moment = "idle"
	whenLast moment = "last"
)

// An edit holds JSON merge patches for parts of the workload, and for other objects.
type edit struct {
	Metadata  manifest   `json:"metadata"`
	Spec      manifest   `json:"spec"`
	Canary    manifest   `json:"canary"`
	BlueGreen manifest   `json:"blueGreen"`
	Routing   manifest   `json:"routing"`
	Objects   []manifest `json:"objects"`
}

// tables maps a component to a function that loads its table.
var tables = map[string]func() *Table{
	scenario.ArgoRollouts: loader("argo-rollouts.yaml"),
	scenario.Kubernetes:   loader("kubernetes.yaml"),
}

func loader(file string) func() *Table {
	return sync.OnceValue(func() (t *Table) {
		text, err := tableFiles.ReadFile(file)
		if err = cmp.Or(err, yaml.UnmarshalStrict(text, &t)); err != nil {
			panic(fmt.Sprintf("%s: %v", file, err)) // the file is embedded, and a test loads it
		}
		return t
	})
}

// TableOf returns the table of argo-rollouts or kubernetes. No other component has one.
func TableOf(component string) *Table { return tables[component]() }

// areMet reports whether the given tags satisfy needs. "a|b" needs either.
func areMet(needs, given []string) bool {
	return !slices.ContainsFunc(needs, func(need string) bool {
		tags, isNegated := strings.CutPrefix(need, "!")
		isGiven := slices.ContainsFunc(strings.Split(tags, "|"), func(tag string) bool {
			return slices.Contains(given, tag)
		})
		return isGiven == isNegated
	})
}

// workloadPatches returns the edit's patches for the workload.
func (e edit) workloadPatches() (out []manifest) {
	add := func(patch manifest, path ...string) {
		if patch == nil {
			return
		}
		for _, key := range slices.Backward(path) {
			patch = manifest{key: map[string]any(patch)}
		}
		out = append(out, patch)
	}
	add(e.Metadata, "metadata")
	add(e.Spec, "spec")
	add(e.Canary, "spec", "strategy", "canary")
	add(e.BlueGreen, "spec", "strategy", "blueGreen")
	add(e.Routing, "spec", "strategy", "canary", "trafficRouting")
	return out
}

// applyTo returns the objects with the edit. The workload is the first of them.
func (e edit) applyTo(objects []manifest) []manifest {
	for _, patch := range e.workloadPatches() {
		objects[0] = mergepatch.Apply(objects[0], patch)
	}
	for _, patch := range e.Objects {
		i := slices.IndexFunc(objects, func(m manifest) bool { return m.ID() == patch.ID() })
		if i < 0 {
			i = len(objects)
			objects = append(objects, nil)
		}
		objects[i] = mergepatch.Apply(objects[i], patch)
	}
	return objects
}

// moves returns a patch move for each of the edit's patches.
func (e edit) moves() (out statescript.Script) {
	for _, patch := range slices.Concat(e.workloadPatches(), e.Objects) {
		out = append(out, statescript.Move{Arguments: moves.Arguments{Patch: patch}})
	}
	return out
}
