package statescript

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// EndpointURL stands for the address of a run's endpoint in objects and patches.
const EndpointURL = "http://scripted.invalid/"

// results maps the operands of the move analysis to the measured value. An error has none.
var results = map[string]string{"passes": "1", "fails": "0", "inconclusive": "0.5", "errors": ""}

func resultNames() []string { return slices.Sorted(maps.Keys(results)) }

// An endpoint answers measurements with the value that the script has set, in the formats of the web and
// the Prometheus provider. It evaluates no query. It also receives the calls of the scripted plugins.
type endpoint struct {
	url    string
	server *http.Server
	value  atomic.Value
	record func(line string)
}

func startEndpoint(record func(line string)) (*endpoint, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("starting the scripted endpoint: %w", err)
	}
	e := &endpoint{url: "http://" + listener.Addr().String() + "/", record: record}
	e.setResult("passes")
	e.server = &http.Server{Handler: e, ReadHeaderTimeout: time.Minute}
	go func() { _ = e.server.Serve(listener) }() // it ends with close
	return e, nil
}

func (e *endpoint) close() { _ = e.server.Close() }

func (e *endpoint) setResult(name string) { e.value.Store(results[name]) }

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
	e.record(strings.Join(strings.Fields(fmt.Sprint(r.URL.EscapedPath(), " ", r.Method, " ", arguments, " ",
		r.Header.Get("X-Scripted"), " ", string(body))), " "))
	value := e.value.Load().(string)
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
