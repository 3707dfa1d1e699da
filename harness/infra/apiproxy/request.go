package apiproxy

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording"
)

// request is an API request for a resource.
type request struct {
	*http.Request
	verb, namespace, resource, name, subresource string
	// objectPath is the URL path without the subresource.
	objectPath string
	// isConditional reports that the request carries a resourceVersion, so it can fail with a conflict.
	isConditional bool
}

var verbsByMethod = map[string]string{
	http.MethodGet: "get", http.MethodPost: "create", http.MethodPut: "update", http.MethodPatch: "patch", http.MethodDelete: "delete",
}

// parseRequest parses /api/VERSION/... and /apis/GROUP/VERSION/... For other paths, such as those of
// discovery, the resource is empty.
func parseRequest(in *http.Request) *request {
	r := &request{Request: in, verb: verbsByMethod[in.Method]}
	parts := strings.Split(strings.Trim(in.URL.Path, "/"), "/")
	prefix := map[string]int{"api": 2, "apis": 3}[parts[0]]
	if prefix == 0 || len(parts) <= prefix {
		return r
	}
	parts = parts[prefix:]
	if len(parts) > 2 && parts[0] == "namespaces" {
		r.namespace, parts = parts[1], parts[2:]
	}
	parts = append(parts, "", "")
	r.resource, r.name, r.subresource = parts[0], parts[1], parts[2]
	r.objectPath = strings.TrimSuffix(in.URL.Path, "/"+r.subresource)
	if watch := in.URL.Query().Get("watch"); r.verb == "get" && (watch == "true" || watch == "1") {
		r.verb = "watch"
	} else if r.verb == "get" && r.name == "" {
		r.verb = "list"
	}
	return r
}

func (r *request) isWrite() bool { return slices.Contains(writeVerbs, r.verb) }

func (r *request) write() recording.ControllerWrite {
	return recording.ControllerWrite{Verb: r.verb, Resource: strings.TrimSuffix(r.resource+"/"+r.subresource, "/"), Name: r.name}
}

// kind returns the verb and the resource, such as "patch rollouts/status".
func (r *request) kind() string { return r.verb + " " + r.write().Resource }

func (r *request) String() string { return strings.TrimSpace(r.kind() + " " + r.name) }

// inspectBody reads the name and the precondition from the body, and leaves the body readable.
func (r *request) inspectBody() error {
	if r.Body == nil || r.verb == "delete" {
		return nil
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	object := decodeMetadata(body)
	r.name = cmp.Or(r.name, object.Name)
	r.isConditional = r.verb != "create" && (object.ResourceVersion != "" || setsResourceVersion(body))
	return nil
}
