package settingsfile

import (
	"encoding/json"
	"math"
	"regexp"

	"golang.org/x/net/http/httpguts"

	"reckon.dev/reckon/harness/util/strictyaml"
)

// A Request replaces parts of the request that a run with real images sends through a workload's Service.
type Request struct {
	Path    string  `json:"path,omitempty" jsonschema:"the path and query; the default is that of the readiness probe, or /"`
	Port    *int    `json:"port,omitempty" jsonschema:"a port of the workload's Service"`
	Method  string  `json:"method,omitempty" jsonschema:"the HTTP method; the default is GET"`
	Headers Headers `json:"headers,omitempty" jsonschema:"HTTP headers, in addition to those of the readiness probe"`
}

// Headers holds HTTP headers by name.
type Headers map[string]string

// MarshalJSON encodes only the names, because reports quote changed settings and the values may be credentials.
func (h Headers) MarshalJSON() ([]byte, error) { return json.Marshal(sortedKeys(h)) }

var (
	methods     = []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}
	requestPath = regexp.MustCompile(`^/([!"$&-~]|%[0-9a-fA-F]{2})*$`)
)

// Check validates a request that was decoded from at.
func (r *Request) Check(at strictyaml.Node) error {
	if field := at.Find("path"); !field.IsZero() && !requestPath.MatchString(r.Path) {
		return field.Errorf("expected a URL-encoded path that starts with /, such as /api/ping, got %q", r.Path)
	}
	if r.Port != nil && (*r.Port < 1 || *r.Port > math.MaxUint16) {
		return at.Find("port").Errorf("expected a port from 1 to 65535, got %d", *r.Port)
	}
	for _, name := range sortedKeys(r.Headers) {
		if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(r.Headers[name]) {
			return at.Find("headers", name).Errorf("expected a header name without spaces or colons, and a value on one line")
		}
	}
	if field := at.Find("method"); !field.IsZero() {
		return checkOneOf(field, "method", r.Method, methods)
	}
	return nil
}
