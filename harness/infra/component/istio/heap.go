package istio

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/recording"
)

// heapPage runs a garbage collection and returns the heap profile as text (net/http/pprof/pprof.go,
// handler.ServeHTTP). istiod serves it on the metrics port, to localhost only
// (pilot/pkg/xds/debug.go:182 and :248, 1.31).
const heapPage = "/debug/pprof/heap?gc=1&debug=1"

// collections is how many garbage collections run before the live heap is read. Two are needed,
// because a sync.Pool is emptied only by the second.
const collections = 2

// CollectGarbage forces a garbage collection in the named replica and records its live heap size in
// bytes. The sample is labelled with at, which names the moment in the scenario.
func (p *ProcessSet) CollectGarbage(ctx context.Context, name, at string) error {
	p.mu.Lock()
	found, err := p.find([]string{name})
	p.mu.Unlock()
	if err != nil {
		return err
	}
	live := 0.0
	for range collections {
		if live, err = p.liveHeap(ctx, found[0].metrics); err != nil {
			return fmt.Errorf("reading the live heap size of %s: %w", name, err)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cfg.OnSample(recording.Sample{Series: recording.LiveHeapMetric, Labels: map[string]string{"replica": name, "at": at}, Value: live})
	return nil
}

func (p *ProcessSet) liveHeap(ctx context.Context, address string) (bytes float64, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+heapPage, nil)
	if err != nil {
		return 0, err
	}
	resp, err := p.http.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("GET %s: %s", heapPage, resp.Status)
	}
	return heapAlloc(resp.Body)
}

// heapAlloc parses runtime.MemStats.HeapAlloc from a heap profile. The value is read before the
// profile is built (runtime/pprof/pprof.go, writeHeapInternal).
func heapAlloc(profile io.Reader) (bytes float64, err error) {
	lines := bufio.NewScanner(profile)
	lines.Buffer(nil, 1<<20)
	bytes = -1
	for lines.Scan() { // read to the end so that the connection is reused
		if text, ok := strings.CutPrefix(lines.Text(), "# HeapAlloc = "); ok {
			if bytes, err = strconv.ParseFloat(text, 64); err != nil {
				return 0, fmt.Errorf("%q is not a valid byte count", lines.Text())
			}
		}
	}
	if err := lines.Err(); err != nil {
		return 0, err
	}
	if bytes < 0 {
		return 0, errors.New(`the heap profile has no "# HeapAlloc" line`)
	}
	return bytes, nil
}

// errHeapUnavailable explains why a pod's live heap cannot be read.
var errHeapUnavailable = errors.New(
	"the live heap size is available only with the embedded provider: istiod serves heap profiles only to localhost")

// CollectGarbage returns an error, because only istiod processes expose their heap.
func (d *ManagedDeployment) CollectGarbage(context.Context, string, string) error {
	return errHeapUnavailable
}
