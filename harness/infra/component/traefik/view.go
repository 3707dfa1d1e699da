package traefik

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"reckon.dev/reckon/harness/util/tree"
)

// view serves the part of the Kubernetes API that Traefik's providers use: lists, watches and status
// updates. Every resource exists, and is empty unless replace filled it.
type view struct {
	token string

	mu      sync.Mutex
	entries map[viewKey]viewEntry
	version int
	// changed is closed and replaced on each change.
	changed chan struct{}
}

type viewKey struct{ resource, name string }

// viewEntry is the last state of an object. A deleted object stays, so that every watch reports it.
type viewEntry struct {
	object    fields
	status    json.RawMessage
	version   int
	isDeleted bool
}

func newView() *view {
	return &view{token: rand.Text(), entries: map[viewKey]viewEntry{}, version: 1, changed: make(chan struct{})}
}

// replace makes objects the content of the view.
func (v *view) replace(objects []fields) {
	v.mu.Lock()
	defer v.mu.Unlock()
	gone := maps.Clone(v.entries)
	for _, o := range objects {
		key := viewKey{resourceOf(tree.StringAt(o, "kind")), tree.StringAt(o, "metadata", "name")}
		delete(gone, key)
		if old := v.entries[key]; old.isDeleted || !reflect.DeepEqual(old.object, o) {
			v.store(key, viewEntry{object: o, status: old.status})
		}
	}
	for key, old := range gone {
		if !old.isDeleted {
			v.store(key, viewEntry{object: old.object, isDeleted: true})
		}
	}
}

func resourceOf(kind string) string {
	if kind == "Gateway" { // the guess would be "gatewaies"
		return "gateways"
	}
	plural, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: kind})
	return plural.Resource
}

// store must be called with mu held.
func (v *view) store(key viewKey, e viewEntry) {
	v.version++
	e.version = v.version
	v.entries[key] = e
	close(v.changed)
	v.changed = make(chan struct{})
}

// since returns a resource's entries that are newer than a version, oldest first. It also returns the
// current version, and a channel that is closed on the next change.
func (v *view) since(resource string, version int) (out []viewEntry, current int, changed <-chan struct{}) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for key, e := range v.entries {
		if key.resource == resource && e.version > version {
			out = append(out, e)
		}
	}
	slices.SortFunc(out, func(a, b viewEntry) int { return cmp.Compare(a.version, b.version) })
	return out, v.version, v.changed
}

func (e viewEntry) served() fields {
	out, metadata := maps.Clone(e.object), maps.Clone(tree.MapAt(e.object, "metadata"))
	metadata["resourceVersion"] = strconv.Itoa(e.version)
	out["metadata"] = metadata
	if e.status != nil {
		out["status"] = e.status
	}
	return out
}

func (v *view) handler() http.Handler {
	mux := http.NewServeMux()
	for _, group := range []string{"/api/v1", "/apis/{group}/{version}"} {
		for _, scope := range []string{"", "/namespaces/{namespace}"} {
			mux.HandleFunc("GET "+group+scope+"/{resource}", v.serveRead)
			mux.HandleFunc("PUT "+group+scope+"/{resource}/{name}/status", v.serveStatusUpdate)
		}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+v.token {
			http.Error(w, "invalid token", http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		mux.ServeHTTP(w, r)
	})
}

func (v *view) serveRead(w http.ResponseWriter, r *http.Request) {
	switch query := r.URL.Query(); {
	case query.Has("sendInitialEvents"):
		http.Error(w, "list first, then watch", http.StatusBadRequest) // clients fall back to that
	case query.Get("watch") == "true":
		version, _ := strconv.Atoi(query.Get("resourceVersion"))
		v.serveWatch(w, r, version)
	default:
		entries, version, _ := v.since(r.PathValue("resource"), 0)
		items := []fields{}
		for _, e := range entries {
			if !e.isDeleted {
				items = append(items, e.served())
			}
		}
		_ = json.NewEncoder(w).Encode(fields{"metadata": fields{"resourceVersion": strconv.Itoa(version)}, "items": items})
	}
}

func (v *view) serveWatch(w http.ResponseWriter, r *http.Request, version int) {
	for {
		entries, current, changed := v.since(r.PathValue("resource"), version)
		version = current
		for _, e := range entries {
			event := watch.Modified // an informer adds an object that it does not know
			if e.isDeleted {
				event = watch.Deleted
			}
			_ = json.NewEncoder(w).Encode(fields{"type": event, "object": e.served()}) // Flush reports a closed connection
		}
		if http.NewResponseController(w).Flush() != nil {
			return
		}
		select {
		case <-changed:
		case <-r.Context().Done():
			return
		}
	}
}

// serveStatusUpdate stores a status in the view only. Otherwise the Gateway API provider would write it again on every
// change, and its client's rate limit would delay the routes.
func (v *view) serveStatusUpdate(w http.ResponseWriter, r *http.Request) {
	var update struct{ Status json.RawMessage }
	if err := json.NewDecoder(r.Body).Decode(&update); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	key := viewKey{r.PathValue("resource"), r.PathValue("name")}
	e, exists := v.entries[key]
	if !exists || e.isDeleted {
		http.NotFound(w, r)
		return
	}
	e.status = update.Status
	v.store(key, e)
	_ = json.NewEncoder(w).Encode(v.entries[key].served())
}
