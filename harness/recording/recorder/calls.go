package recorder

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/recording"
)

// maxCallBody is the largest request body that is recorded, in bytes.
const maxCallBody = 64 << 10

// RecordCalls wraps a client's transport (see rest.Config.Wrap) to record every write: verb,
// plural.group[/subresource], namespace/name (only the name for cluster-scoped resources), body,
// response and duration. A body that is not JSON or exceeds 64 KiB is replaced by its size. Reads
// are not recorded.
func (r *Recorder) RecordCalls(base http.RoundTripper) http.RoundTripper {
	return &callRecorder{r: r, base: base, prefix: ServerPath(r.cfg.REST)}
}

type callRecorder struct {
	r      *Recorder
	base   http.RoundTripper
	prefix string
}

// RoundTrip implements http.RoundTripper.
func (c *callRecorder) RoundTrip(req *http.Request) (*http.Response, error) {
	if writeVerbs[req.Method] == "" {
		return c.base.RoundTrip(req)
	}
	req, body, err := readRequest(req)
	if err != nil {
		return nil, err
	}
	begin := c.r.now()
	resp, err := c.base.RoundTrip(req)
	var answer []byte
	if err == nil && resp.StatusCode != http.StatusSwitchingProtocols {
		answer, err = readResponse(resp)
	}
	call := newPendingCall(req, c.prefix, body)
	call.DurationNS = int64(c.r.now() - begin)
	call.setResponse(resp, answer, err)
	c.r.RecordCall(call.APICall)
	if err != nil {
		return nil, err
	}
	return resp, nil
}

// writeVerbs maps each HTTP method that modifies objects to its Kubernetes API verb.
var writeVerbs = map[string]string{
	http.MethodPost: "create", http.MethodPut: "update", http.MethodPatch: "patch", http.MethodDelete: "delete",
}

// readRequest reads the body and returns a request that can send it.
func readRequest(req *http.Request) (*http.Request, []byte, error) {
	if req.Body == nil || req.Body == http.NoBody {
		return req, nil, nil
	}
	body, err := io.ReadAll(req.Body)
	_ = req.Body.Close()
	if err != nil {
		return nil, nil, err
	}
	clone := req.Clone(req.Context())
	clone.Body = io.NopCloser(bytes.NewReader(body))
	clone.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	clone.ContentLength = int64(len(body))
	return clone, body, nil
}

// readResponse reads the response body and restores it for the client.
func readResponse(resp *http.Response) ([]byte, error) {
	body, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return body, err
}

// pendingCall is an API call record that is still being filled in.
type pendingCall struct{ recording.APICall }

func newPendingCall(req *http.Request, prefix string, body []byte) pendingCall {
	c := pendingCall{recording.APICall{Body: callBody(body)}}
	c.Verb, c.Resource, c.Name = DescribeWrite(req, prefix)
	if parsePath(strings.TrimPrefix(req.URL.Path, prefix)).name == "" && len(body) > 0 {
		c.Name = strings.TrimPrefix(c.Name+nameIn(body), "/")
	}
	return c
}

// ServerPath returns the path in a server's address, without a trailing slash. Proxies such as
// Rancher and Portainer serve a cluster below a path, which may itself contain "/api/".
func ServerPath(config *rest.Config) string {
	if config == nil {
		return ""
	}
	address, _, err := rest.DefaultServerUrlFor(config)
	if err != nil { // no client can be built from such an address
		return ""
	}
	return strings.TrimSuffix(path.Join("/", address.Path), "/")
}

// DescribeWrite returns a write request's verb, plural.group[/subresource] and namespace/name. The
// name is empty if it appears only in the body. prefix is the result of ServerPath.
func DescribeWrite(req *http.Request, prefix string) (verb, resource, name string) {
	target := parsePath(strings.TrimPrefix(req.URL.Path, prefix))
	verb = writeVerbs[req.Method]
	if verb == "delete" && target.name == "" {
		verb = "deletecollection"
	}
	return verb, target.resource, strings.TrimPrefix(target.namespace+"/"+target.name, "/")
}

// setResponse stores the server's response or the transport error.
func (c *pendingCall) setResponse(resp *http.Response, body []byte, err error) {
	if err != nil {
		c.Error = err.Error()
		return
	}
	c.HTTPStatusCode = resp.StatusCode
	failed := isFailure(body)
	if failed {
		c.FailureStatus = callBody(body)
	}
	if failed || resp.StatusCode >= http.StatusBadRequest {
		c.Error = statusError(resp.StatusCode, body).Error()
		return
	}
	if id, err := identify(body); err == nil {
		c.ResourceVersion = id.version
		if strings.HasSuffix(c.Name, "/") || c.Name == "" { // generateName
			c.Name += string(id.name)
		}
	}
}

// isFailure reports whether body is a Status object with status Failure.
func isFailure(body []byte) bool {
	var st metav1.Status
	return json.Unmarshal(body, &st) == nil && st.Kind == "Status" && st.Status == metav1.StatusFailure
}

type target struct{ resource, namespace, name string }

// parsePath parses an API path such as /api/v1/namespaces/ns/pods/name/status, under any prefix.
func parsePath(path string) target {
	parts := strings.Split(strings.Trim(path, "/"), "/")
	for i, p := range parts {
		if p == "api" && len(parts) > i+2 {
			return resourceTarget("", parts[i+2:])
		}
		if p == "apis" && len(parts) > i+3 {
			return resourceTarget(parts[i+1], parts[i+3:])
		}
	}
	return target{resource: path}
}

func resourceTarget(group string, parts []string) (t target) {
	if parts[0] == "namespaces" && len(parts) > 2 && parts[2] != "status" && parts[2] != "finalize" {
		t.namespace, parts = parts[1], parts[2:]
	}
	t.resource = parts[0]
	if group != "" {
		t.resource += "." + group
	}
	if len(parts) > 1 {
		t.name = parts[1]
	}
	if len(parts) > 2 {
		t.resource += "/" + strings.Join(parts[2:], "/")
	}
	return t
}

func nameIn(body []byte) string {
	var o struct {
		Metadata struct {
			Name string `json:"name"`
		} `json:"metadata"`
	}
	_ = json.Unmarshal(body, &o) // a body that is not JSON has no name
	return o.Metadata.Name
}

func callBody(body []byte) json.RawMessage {
	switch {
	case len(body) == 0:
		return nil
	case len(body) > maxCallBody, !json.Valid(body):
		return sizePlaceholder(body)
	}
	if trimmed, err := TrimObject(nil, body); err == nil {
		return trimmed
	}
	return sizePlaceholder(body)
}

func sizePlaceholder(body []byte) json.RawMessage {
	return json.RawMessage(fmt.Sprintf("%q", fmt.Sprintf("%d bytes", len(body))))
}

// validBody replaces a body that is not JSON with its size, to keep the recording valid.
func validBody(body json.RawMessage) json.RawMessage {
	if len(body) == 0 || json.Valid(body) {
		return body
	}
	return sizePlaceholder(body)
}
