// Package usercases turns a user's Rollouts into test cases of the gate. Rollouts that differ only in names and
// pod templates share a case.
package usercases

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// A Rollout is one of the user's Rollouts.
type Rollout struct {
	// Name has the namespace, and the source if another Rollout has the same name.
	Name string
	// Fields lists the optional fields that its manifests set, as casegen.FieldsOf names them.
	Fields []string
	// Case is an index into Selection.Cases. It is only valid if Err is nil.
	Case int
	// Err is the reason if the Rollout cannot run.
	Err error
}

// A Selection holds the Rollouts that a reference selects, and their cases.
type Selection struct {
	Rollouts []Rollout
	Cases    []statescript.Params
	// Unread describes the sources that may hold further Rollouts.
	Unread []string
}

// Load reads the Rollouts of a reference as in --rollout, which may also select all in a path. The seed
// decides their scripts.
func Load(reference string, seed int64, validator rolloutproblem.Validator) (Selection, error) {
	files, rollouts, unread, err := read(reference)
	if err != nil {
		return Selection{}, err
	}
	out := Selection{Unread: unread}
	namesakes, caseByShape := lists.IndexBy(rollouts, manifest.Object.QualifiedName), map[string]int{}
	for _, ro := range rollouts {
		written := lists.Map(append(files.ObjectsDeployedWith(ro), ro), func(o manifest.Object) statescript.Manifest {
			return toManifest(o.Unstructured)
		})
		entry := Rollout{Name: ro.QualifiedName(), Fields: casegen.FieldsOf(statescript.Params{Objects: written})}
		if others := namesakes[entry.Name]; len(others) > 1 {
			entry.Name += " (" + distinctSource(ro, others) + ")"
		}
		params := adapt(files, ro)
		shape := shapeOf(params.Objects)
		problems := validator.Spec(files, ro)
		if ro.InvalidReason != "" || len(problems.Rejections)+len(problems.Panics) > 0 {
			shape += entry.Name // the fault may be in its pod template, so it cannot stand for others
		}
		params.Script = casegen.TableOf(scenario.ArgoRollouts).ScriptFor(params, randomFor(seed, shape))
		entry.Err = params.Check()
		if _, exists := caseByShape[shape]; !exists && entry.Err == nil {
			caseByShape[shape] = len(out.Cases)
			out.Cases = append(out.Cases, params)
		}
		entry.Case = caseByShape[shape]
		out.Rollouts = append(out.Rollouts, entry)
	}
	return out, nil
}

func read(reference string) (files *manifest.Set, rollouts []manifest.Object, unread []string, err error) {
	ref, err := render.ParseWorkloadReference(reference, "")
	if err != nil {
		return nil, nil, nil, err
	}
	if ref.Name != "" {
		found, err := new(render.Loader).LoadWorkload(statescript.KindRollout, reference, "")
		if err != nil {
			return nil, nil, nil, err
		}
		return found.Manifests, []manifest.Object{found.Object}, nil, nil
	}
	files, err = ref.Render()
	if err == nil && files == nil {
		files, err = manifest.Read(ref.Paths[0], "")
	}
	if err != nil {
		return nil, nil, nil, err
	}
	rollouts = slices.Concat(files.Rollouts, files.DuplicateRollouts)
	if len(rollouts) == 0 {
		return nil, nil, nil, fmt.Errorf("the manifests in %s contain no Rollout", ref.Paths[0])
	}
	mayHideRollouts := func(u manifest.UnrenderedSource) bool {
		return u.Risk == manifest.RiskBroken || u.Risk == manifest.RiskExternal
	}
	unread = lists.Map(lists.Filter(files.Unrendered, mayHideRollouts), manifest.UnrenderedSource.String)
	return files, rollouts, unread, nil
}

// distinctSource returns the first words of a Rollout's source that tell it apart from its namesakes.
func distinctSource(ro manifest.Object, namesakes []manifest.Object) string {
	wordsOf := func(o manifest.Object) []string {
		return strings.Fields(strings.ReplaceAll(cmp.Or(o.RenderingID, o.Location()), "/", " "))
	}
	own := wordsOf(ro)
	first, last := len(own)-1, 0
	for _, other := range namesakes {
		if words := wordsOf(other); !slices.Equal(own, words) {
			shared := min(lists.CommonPrefixLength(own, words), len(own)-1)
			first, last = min(first, shared), max(last, shared)
		}
	}
	if first > last { // one source has them all
		return ro.Location()
	}
	return strings.Join(own[first:last+1], "/")
}

// randomFor gives each shape its own numbers, so that a new Rollout does not change the scripts of the others.
func randomFor(seed int64, shape string) *rand.Rand {
	hash := fnv.New64a()
	hash.Write([]byte(shape))
	return rand.New(rand.NewPCG(uint64(seed), hash.Sum64()))
}

// toManifest returns a copy of an object, with the types that a plan gives its values.
func toManifest(o *unstructured.Unstructured) (out statescript.Manifest) {
	text, _ := json.Marshal(o.Object) // it was decoded from a manifest
	_ = json.Unmarshal(text, &out)
	replaceNulls(out)
	delete(out, "apiVersion")
	delete(out, "status")
	delete(tree.MapAt(out, "metadata"), "namespace")
	return out
}

// replaceNulls treats null as the API server does, because a drill rejects it.
func replaceNulls(o map[string]any) {
	for value := range tree.All(o) {
		members, _ := value.(map[string]any)
		maps.DeleteFunc(members, func(_ string, member any) bool { return member == nil })
		items, _ := value.([]any)
		for i := range items {
			if items[i] == nil {
				items[i] = map[string]any{}
			}
		}
	}
}
