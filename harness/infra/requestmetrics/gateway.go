package requestmetrics

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
)

const (
	instantPath = "/api/v1/query"
	rangePath   = "/api/v1/query_range"
	// maxRecordedValues limits recording.Query.Values.
	maxRecordedValues = 100
)

var errDown = errors.New("the scenario made Prometheus unreachable")

func (e *Exporter) newGateway(ctx context.Context) *http.Server {
	mux := http.NewServeMux()
	for _, pattern := range []string{"GET " + instantPath, "POST " + instantPath, "GET " + rangePath, "POST " + rangePath} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { e.serveQuery(ctx, w, r) })
	}
	server := &http.Server{Handler: mux}
	// A client repeats a request that fails on a reused connection, which would be recorded as two queries.
	server.SetKeepAlivesEnabled(false)
	return server
}

// serveQuery forwards a query. ctx is that of the exporter: if a client that gives up could cancel a write,
// Prometheus would reject the samples that are sent again.
func (e *Exporter) serveQuery(ctx context.Context, w http.ResponseWriter, r *http.Request) {
	arrival := time.Now()
	if err := r.ParseForm(); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	q := recording.Query{Text: r.Form.Get("query"), IsRange: r.URL.Path == rangePath}
	var body []byte
	err := e.prepare(ctx, &q)
	if err == nil {
		setTimes(r.Form, q.IsRange, arrival, epoch.Add(time.Duration(q.SimulatedNS)))
		q.HTTPStatusCode, body, err = e.forward(r.Context(), r.URL.Path, r.Form)
	}
	if err != nil {
		q.Error = err.Error()
		e.record(q)
		resetConnection(w)
		return
	}
	q.Values, q.Error = parseResponse(body)
	e.record(q)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(q.HTTPStatusCode)
	_, _ = w.Write(body)
}

// prepare sets the query's time, and writes all samples until then.
func (e *Exporter) prepare(ctx context.Context, q *recording.Query) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	err := e.catchUp(ctx)
	q.SimulatedNS, q.PercentByVersion = int64(e.simulation.now), e.simulation.percentByVersion()
	q.MixesVersions = e.simulation.mixesVersions(q.Text, e.config.Rules)
	switch {
	case err != nil:
		return err
	case e.isDown:
		return errDown
	}
	return e.write(ctx)
}

func (e *Exporter) record(q recording.Query) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.isClosed {
		return
	}
	if q.HTTPStatusCode == http.StatusOK && !slices.Contains(e.queries, q.Text) {
		e.queries = append(e.queries, q.Text)
	}
	e.config.Record(recording.Record{Query: &q})
}

// setTimes moves a query to the simulated clock. The bounds of a range keep their distance from the
// present, but never lie in the simulated future. Invalid bounds are left for Prometheus to reject.
func setTimes(form url.Values, isRange bool, wall, simulated time.Time) {
	set := func(key string, t time.Time) { form.Set(key, t.Truncate(time.Millisecond).Format(time.RFC3339Nano)) }
	if !isRange {
		set("time", simulated)
		return
	}
	for _, key := range []string{"start", "end"} {
		if t, err := parseTime(form.Get(key)); err == nil {
			set(key, simulated.Add(min(t.Sub(wall), 0)))
		}
	}
}

// parseTime parses the two formats of Prometheus' API: Unix seconds and RFC 3339.
func parseTime(text string) (time.Time, error) {
	if seconds, err := strconv.ParseFloat(text, 64); err == nil {
		return time.UnixMicro(int64(seconds * 1e6)), nil
	}
	return time.Parse(time.RFC3339Nano, text)
}

func (e *Exporter) forward(ctx context.Context, path string, form url.Values) (status int, body []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.config.PrometheusURL+path, strings.NewReader(form.Encode()))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := e.client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err != nil {
		return 0, nil, err
	}
	return response.StatusCode, body, nil
}

// resetConnection gives the client a network error instead of an HTTP response.
func resetConnection(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}

// parseResponse returns the numbers in a response of Prometheus, or its error message.
func parseResponse(body []byte) (values []string, message string) {
	var response struct {
		Error string
		Data  struct{ Result json.RawMessage }
	}
	if err := json.Unmarshal(body, &response); err != nil {
		return nil, fmt.Sprintf("invalid response %.100q", body)
	}
	type sample [2]any // a time and a value
	var list []struct {
		Value  *sample
		Values []sample
	}
	var samples []sample
	var scalar sample
	if json.Unmarshal(response.Data.Result, &list) == nil {
		for _, s := range list {
			samples = append(samples, s.Values...)
			if s.Value != nil {
				samples = append(samples, *s.Value)
			}
		}
	} else if json.Unmarshal(response.Data.Result, &scalar) == nil {
		samples = append(samples, scalar)
	}
	for _, s := range samples[:min(len(samples), maxRecordedValues)] {
		values = append(values, fmt.Sprint(s[1]))
	}
	return values, response.Error
}
