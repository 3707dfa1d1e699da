package helm

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/component/incluster"
)

// server is a minimal API server that stores Secrets and ConfigMaps by path. An apply replaces the
// whole object, because there is only one field manager.
type server struct {
	mu      sync.Mutex
	objects map[string]*unstructured.Unstructured
	refuse  string // a path for which writes fail
}

// releases starts the server and returns the Releases of the namespace "drill".
func (s *server) releases(t *testing.T) *Releases {
	t.Helper()
	s.objects = map[string]*unstructured.Unstructured{}
	at := httptest.NewServer(s)
	t.Cleanup(at.Close)
	config := &rest.Config{Host: at.URL, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}
	client, err := incluster.New(config)
	if err != nil {
		t.Fatal(err)
	}
	return NewReleases("drill", client, config)
}

// names lists the objects of a resource as namespace/name.
func (s *server) names(resource string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []string
	for at := range s.objects {
		if parts := strings.Split(at, "/"); parts[5] == resource {
			out = append(out, parts[6])
		}
	}
	slices.Sort(out)
	return out
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch r.URL.Path {
	case "/version":
		respond(w, http.StatusOK, map[string]any{"major": "1", "minor": "37", "gitVersion": "v1.37.2"})
	case "/api":
		respond(w, http.StatusOK, map[string]any{"kind": "APIVersions", "versions": []string{"v1"}})
	case "/apis":
		respond(w, http.StatusOK, map[string]any{"kind": "APIGroupList", "apiVersion": "v1", "groups": []any{}})
	case "/api/v1":
		respond(w, http.StatusOK, map[string]any{"kind": "APIResourceList", "groupVersion": "v1", "resources": []any{
			map[string]any{"name": "configmaps", "kind": "ConfigMap", "namespaced": true, "verbs": []string{"patch", "delete"}},
			map[string]any{"name": "secrets", "kind": "Secret", "namespaced": true, "verbs": []string{"list"}},
		}})
	default:
		s.object(w, r)
	}
}

func (s *server) object(w http.ResponseWriter, r *http.Request) {
	at, body := r.URL.Path, &unstructured.Unstructured{}
	if r.Method == http.MethodPost || r.Method == http.MethodPut || r.Method == http.MethodPatch {
		if err := json.NewDecoder(r.Body).Decode(&body.Object); err != nil {
			fail(w, http.StatusBadRequest, err.Error())
			return
		}
	}
	if r.Method == http.MethodPost {
		at = path.Join(at, body.GetName())
	}
	there := s.objects[at]
	switch {
	case r.Method == http.MethodGet:
		s.list(w, r)
	case at == s.refuse:
		fail(w, http.StatusForbidden, "not\nallowed")
	case r.Method == http.MethodPost && there != nil:
		fail(w, http.StatusConflict, "AlreadyExists")
	case there == nil && (r.Method == http.MethodPut || r.Method == http.MethodDelete):
		fail(w, http.StatusNotFound, "NotFound")
	case r.Method == http.MethodDelete:
		delete(s.objects, at)
		respond(w, http.StatusOK, map[string]any{"kind": "Status", "apiVersion": "v1", "status": "Success"})
	default:
		s.objects[at] = body
		respond(w, http.StatusOK, body.Object)
	}
}

func (s *server) list(w http.ResponseWriter, r *http.Request) {
	selector, err := labels.Parse(r.URL.Query().Get("labelSelector"))
	if err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	items := []any{}
	for at, o := range s.objects {
		if path.Dir(at) == r.URL.Path && selector.Matches(labels.Set(o.GetLabels())) {
			items = append(items, o.Object)
		}
	}
	respond(w, http.StatusOK, map[string]any{"kind": "SecretList", "apiVersion": "v1", "items": items})
}

func fail(w http.ResponseWriter, code int, why string) {
	respond(w, code, map[string]any{"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": why,
		"message": fmt.Sprint(code, ": ", why), "code": code})
}

func respond(w http.ResponseWriter, code int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body)
}
