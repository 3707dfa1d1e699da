package statescript

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"reckon.dev/reckon/harness/infra/component/argorollouts/scriptedplugin"
)

// EndpointURL stands for the address of a run's endpoint in objects and patches.
const EndpointURL = "http://" + scriptedplugin.EndpointHost + "/"

const resultPasses = "passes"

// results maps the operands of the move analysis to the measured value. An error has none.
var results = map[string]string{resultPasses: "1", "fails": "0", "inconclusive": "0.5", "errors": ""}

func resultNames() []string { return slices.Sorted(maps.Keys(results)) }

// An endpoint answers measurements with the value that the script has set, in the formats of the web and
// the Prometheus provider. It evaluates no query. It also receives the calls of the scripted plugins.
type endpoint struct {
	address string
	server  *http.Server
	record  func(line string)

	mu sync.Mutex
	// result is a key of results, and calls holds the arguments of the latest call of each kind.
	result string
	calls  map[string]string
}

func startEndpoint(record func(line string)) (*endpoint, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("starting the scripted endpoint: %w", err)
	}
	e := &endpoint{address: listener.Addr().String(), record: record, result: resultPasses}
	e.server = &http.Server{Handler: e, ReadHeaderTimeout: time.Minute}
	go func() { _ = e.server.Serve(listener) }() // it ends with close
	return e, nil
}

func (e *endpoint) close() { _ = e.server.Close() }

// state returns the result that the script has set, and the latest calls.
func (e *endpoint) state() (result string, calls map[string]string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.result, maps.Clone(e.calls)
}

func (e *endpoint) setState(result string, calls map[string]string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.result, e.calls = result, maps.Clone(calls)
}

// receive records a call, and returns the value to answer with.
func (e *endpoint) receive(path, arguments string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.calls == nil {
		e.calls = map[string]string{}
	}
	e.calls[path] = arguments
	e.record(path + " " + arguments)
	return results[e.result]
}

// maxCallBytes limits what is recorded of a request's body.
const maxCallBytes = 4096

func (e *endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	arguments := r.URL.RawQuery
	isQuery := strings.HasSuffix(r.URL.Path, "/api/v1/query")
	isRangeQuery := strings.HasSuffix(r.URL.Path, "/api/v1/query_range")
	if isQuery || isRangeQuery { // the other parameters are times
		arguments = r.FormValue("query")
	}
	body, _ := io.ReadAll(io.LimitReader(r.Body, maxCallBytes))
	words := strings.Fields(fmt.Sprintln(r.Method, arguments, r.Header.Get("X-Scripted"), string(body)))
	value := e.receive(r.URL.EscapedPath(), strings.Join(words, " "))
	w.Header().Set("Content-Type", "application/json")
	switch {
	case strings.HasPrefix(r.URL.Path, "/plugin/"):
	case value == "":
		w.WriteHeader(http.StatusInternalServerError)
	case isQuery:
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[{"value":[0,%q]}]}}`, value)
	case isRangeQuery:
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[{"values":[[0,%q]]}]}}`, value)
	default:
		fmt.Fprintf(w, `{"value":%s}`, value)
	}
}
