package moves

import (
	"context"
	"encoding/json"
	"maps"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/tree"
)

var versionPath = []string{"spec", "template", "metadata", "labels", recording.VersionLabel}

// Versions assigns version labels to pod templates. A simulation and a Target use the same rules,
// so that they agree on the labels. A copy is independent of the original. The zero value is at v1.
type Versions struct {
	// added counts the versions after v1.
	added int
	// declared is the key of the template in the workload's current manifest.
	declared string
	// byTemplate holds the last version of each template that a manifest has declared.
	byTemplate map[string]string
}

// Next returns a new version for a template that was changed outside the manifest.
func (v *Versions) Next() string {
	v.added++
	return "v" + strconv.Itoa(v.added+1)
}

// Update returns the version of an update move, which stands for a change to the manifest.
func (v *Versions) Update() string { return v.declare(v.declared, v.Next()) }

// CatchUp accounts for update moves until there are n versions.
func (v *Versions) CatchUp(n int) {
	for v.added+1 < n {
		v.Update()
	}
}

// IsZero reports whether v has not been used.
func (v *Versions) IsZero() bool { return v.byTemplate == nil }

// Start records the object that holds the pod template of v1.
func (v *Versions) Start(holder fields) { v.declare(templateKey(holder), "v1") }

// Apply returns the version of the pod template in an applied object. It is a new one, unless an
// earlier manifest had the same template.
func (v *Versions) Apply(holder fields) string {
	key := templateKey(holder)
	if known, ok := v.byTemplate[key]; ok {
		return v.declare(key, known)
	}
	return v.declare(key, v.Next())
}

func (v *Versions) declare(key, version string) string {
	all := map[string]string{}
	maps.Copy(all, v.byTemplate)
	all[key], v.declared, v.byTemplate = version, key, all
	return version
}

// templateKey returns a string that is equal for pod templates that differ only in the version label.
func templateKey(holder fields) string {
	template, _ := withoutEmpty(tree.MapAt(holder, "spec", "template")).(fields)
	unstructured.RemoveNestedField(template, versionPath[2:]...)
	text, _ := json.Marshal(withoutEmpty(template)) // the fields came from JSON
	return string(text)
}

// withoutEmpty returns a copy of value without null and empty objects, which encoding a Go type adds.
func withoutEmpty(value any) any {
	switch value := value.(type) {
	case fields:
		out := fields{}
		for key, field := range value {
			field = withoutEmpty(field)
			if field != nil {
				out[key] = field
			}
		}
		if len(out) == 0 {
			return nil
		}
		return out
	case []any:
		out := make([]any, len(value))
		for i, item := range value {
			out[i] = withoutEmpty(item)
		}
		return out
	}
	return value
}

// observeVersions accounts for the updates that were made without t, such as in the predicted part
// of a script. It returns the same objects as workloadAndTemplate.
func (t *Target) observeVersions(ctx context.Context) (w, holder *object, err error) {
	if w, holder, err = t.workloadAndTemplate(ctx); err != nil {
		return nil, nil, err
	}
	history, err := t.revisions(ctx, w)
	for _, r := range append(history, revision{template: tree.MapAt(holder.Object, "spec", "template")}) {
		n, _ := strconv.Atoi(strings.TrimPrefix(tree.StringAt(r.template, versionPath[2:]...), "v"))
		t.versions.CatchUp(n)
	}
	return w, holder, err
}
