package requestmetrics

import (
	"net/http"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// CountRequests adds real requests that have just finished; see Config.CountsRequests. It ignores them
// while the load has no requests.
func (e *Exporter) CountRequests(requests []recording.PodRequests) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.simulation.advanceTo(e.now())
	e.simulation.count(requests)
}

// rememberPaths stores the flow that carries most of each pod's requests. A response can arrive after
// its flow has ended, so the earlier flows of other pods are kept.
func (s *simulation) rememberPaths() {
	busiest := map[string]float64{}
	for _, f := range s.flows {
		if f.Percent > busiest[f.Pod] {
			busiest[f.Pod], s.paths[f.Pod] = f.Percent, f
		}
	}
}

func (s *simulation) count(requests []recording.PodRequests) {
	if s.load.RequestsPerSecond == 0 {
		return
	}
	for _, r := range requests {
		path, isKnown := s.paths[r.Pod]
		status := http.StatusOK
		switch {
		case r.Pod == "": // path is empty unless a destination has had no ready endpoint
			status = http.StatusServiceUnavailable
		case !isKnown: // a late response from before the last jump of the clock
			continue
		case r.Failed:
			status = http.StatusInternalServerError
		}
		for fam, t := range s.talliesOf(path, status) {
			for _, b := range r.Latency {
				t.addExactly(fam, float64(b.Count), time.Duration(b.LowMicroseconds)*time.Microsecond)
			}
		}
	}
}

// addExactly counts n requests that all took the same time.
func (t *tally) addExactly(fam *family, n float64, latency time.Duration) {
	value := float64(latency) / float64(fam.unit)
	t.count += n
	t.sum += n * value
	t.fillBuckets(fam, func(bound float64) float64 {
		if value > bound {
			return 0
		}
		return n
	})
}
