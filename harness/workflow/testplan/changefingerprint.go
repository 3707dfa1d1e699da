package testplan

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// startsUpdate reports whether the change edits the pod template.
func (c change) startsUpdate() bool {
	was, now := c.old.manifests.Graph().PodsOf(c.old.Object), c.now.manifests.Graph().PodsOf(c.now.Object)
	return !was.HaveSameTemplate(now)
}

func (c change) changesStrategy() bool {
	return !reflect.DeepEqual(c.old.spec("strategy"), c.now.spec("strategy")) ||
		!reflect.DeepEqual(c.old.spec("updateStrategy"), c.now.spec("updateStrategy"))
}

// addressFields hold the ports, hosts and paths of Services, routes, containers and probes.
var addressFields = []string{"ports", "port", "servicePort", "host", "hosts", "hostnames", "path", "match", "matches"}

// editedAddresses returns the titles of the objects in which the change edits a port, host or path of requests.
func (c change) editedAddresses() []string {
	if c.old == nil {
		return nil
	}
	was, now := c.old.addresses(), c.now.addresses()
	return lists.Filter(sets.List(sets.KeySet(was).Union(sets.KeySet(now))), func(title string) bool {
		return was[title] != now[title]
	})
}

// addresses returns the values of the addressFields as text, by the title of their object.
func (w *testedWorkload) addresses() map[string]string {
	out := map[string]string{}
	for _, o := range append(w.manifests.ObjectsDeployedWith(w.Object), w.Object) {
		scope := tree.Field(o.Object, "spec", "template", "spec", "containers")
		if o.GetKind() == "Service" || routelayout.OfKind(o.GetKind()).ServiceKey != "" {
			scope = o.Object["spec"]
		}
		var values []string
		for node := range tree.All(scope) {
			fields, _ := node.(map[string]any)
			for _, name := range addressFields {
				if value := fields[name]; value != nil {
					values = append(values, fmt.Sprint(name, value))
				}
			}
		}
		slices.Sort(values)
		out[o.GetKind()+" "+o.GetName()] = strings.Join(values, "\n")
	}
	return out
}

// resizesClaim reports whether the change edits the size of one of the workload's claims.
func (c change) resizesClaim() bool {
	size := func(claim map[string]any) string {
		return tree.StringAt(claim, "spec", "resources", "requests", "storage")
	}
	old := c.old.renderedObjects()
	for name, o := range c.now.renderedObjects() {
		if o["kind"] == "PersistentVolumeClaim" && old[name] != nil && size(old[name]) != size(o) {
			return true
		}
	}
	return false
}

// changesOnlyImages reports whether the two sides differ in images, and in nothing else.
func (c change) changesOnlyImages() bool {
	return !c.changesVersion() && len(c.added) == 0 && (len(c.fields) > 0 || c.mapsNewImage) &&
		lists.Count(c.fields, isImage) == len(c.fields)
}

// stepFingerprint covers what the fingerprints of the two sides leave out: how the change gets from one to the other.
func (c change) stepFingerprint() [sha256.Size]byte {
	parts := []any{c.changesOnlyImages(), c.startsUpdate(), len(c.editedAddresses()),
		len(c.fields) == 0, sets.List(c.questionsOfFields()), manifest.SyncPolicyOf(c.now.Object)}
	for _, sides := range [][2]*testedWorkload{{c.old, c.now}, {c.now, c.old}} {
		other := sides[1].renderedObjects()
		for _, o := range sides[0].manifests.ObjectsDeployedWith(sides[0].Object) {
			parts = append(parts, o.GetKind(), other[o.String()] == nil, manifest.SyncPolicyOf(o))
		}
	}
	text, _ := json.Marshal(parts) // they are strings, booleans and structs of booleans
	return sha256.Sum256(text)
}
