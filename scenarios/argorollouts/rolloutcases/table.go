package rolloutcases

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutstates"
	"reckon.dev/reckon/scenarios/shared/moves"
)

//go:embed features.yaml
var featuresYAML []byte

type manifest = rolloutstates.Manifest

// A table is the content of features.yaml, which describes its format.
type table struct {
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
	edit
	StaleReads bool                 `json:"staleReads"`
	SMIVersion string               `json:"smiVersion"`
	Services   []string             `json:"services"`
	Steps      []manifest           `json:"steps"`
	Moves      rolloutstates.Script `json:"moves"`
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

// An edit holds JSON merge patches for parts of the Rollout, and for other objects.
type edit struct {
	Metadata  manifest   `json:"metadata"`
	Spec      manifest   `json:"spec"`
	Canary    manifest   `json:"canary"`
	BlueGreen manifest   `json:"blueGreen"`
	Routing   manifest   `json:"routing"`
	Objects   []manifest `json:"objects"`
}

var loadTable = sync.OnceValue(func() (t table) {
	if err := yaml.UnmarshalStrict(featuresYAML, &t); err != nil {
		panic(fmt.Sprintf("features.yaml: %v", err)) // the file is embedded, and a test loads it
	}
	return t
})

// NeverExercised lists what no case exercises, whatever the seed.
func NeverExercised() []string {
	return []string{"metric providers other than web, Prometheus and Job", "AWS target group verification",
		"notifications", "leader election", "API faults (see --chaos)"}
}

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

// rolloutPatches returns the edit's patches for the Rollout.
func (e edit) rolloutPatches() (out []manifest) {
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

// applyTo returns the objects with the edit. The Rollout is the first of them.
func (e edit) applyTo(objects []manifest) []manifest {
	for _, patch := range e.rolloutPatches() {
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
func (e edit) moves() (out rolloutstates.Script) {
	for _, patch := range slices.Concat(e.rolloutPatches(), e.Objects) {
		out = append(out, rolloutstates.Move{Arguments: moves.Arguments{Patch: patch}})
	}
	return out
}
