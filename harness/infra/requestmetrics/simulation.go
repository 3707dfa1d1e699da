package requestmetrics

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/scrape"
)

// latencySigma is the standard deviation of the logarithm of the latency.
const latencySigma = 0.25

// simulation turns flows and a load into samples. It reads no clock and uses no randomness.
type simulation struct {
	namespace string
	families  []*family
	states    *stateExporter
	load      Load
	flows     []recording.RequestFlow
	// pods holds the pods that exist.
	pods         map[string]scrape.Pod
	scrapeConfig scrape.Config
	// tick divides every scrape interval.
	tick time.Duration
	// exported holds the encoded labels of the series of all tallies.
	exported map[string]bool
	// isCounting is true while real requests are counted, and none are generated. paths holds the flow of
	// those requests for each pod.
	isCounting bool
	paths      map[string]recording.RequestFlow
	// now is the time up to which requests have been generated.
	now time.Duration
	// due holds the requests that are not counted yet. Counters are whole numbers, so fractions of requests
	// and of each version's errors carry over, and a small rate adds up instead of being rounded away.
	due       map[string]*dueRequests
	dueErrors map[string]float64
	tallies   map[tallyKey]*tally
	batch     batch
}

type dueRequests struct {
	flow  recording.RequestFlow
	count float64
}

type tallyKey struct {
	family      *family
	pod, labels string
}

// tally holds the values of the series of a family that share a label set.
type tally struct {
	labels     labels
	count, sum float64
	buckets    []float64 // cumulative, unless the histogram is native
	// series is nil until the first scrape. It is keyed by the encoded labels, and was built for pod.
	series map[string]scrapedSeries
	pod    scrape.Pod
}

func newSimulation(c Config, load Load) *simulation {
	_, tick := c.Scrape.Intervals()
	return &simulation{namespace: c.Namespace, families: c.families(), load: load, due: map[string]*dueRequests{},
		dueErrors: map[string]float64{}, tallies: map[tallyKey]*tally{},
		scrapeConfig: c.Scrape, tick: tick, exported: map[string]bool{},
		states: newStateExporter(c), isCounting: c.CountsRequests, paths: map[string]recording.RequestFlow{}}
}

func (s *simulation) setFlows(flows []recording.RequestFlow) {
	s.flows, s.pods = flows, map[string]scrape.Pod{}
	for _, f := range flows {
		if f.Pod != "" {
			s.pods[f.Pod] = podOf(s.namespace, f)
		}
	}
	if s.isCounting {
		s.rememberPaths()
	}
}

func (s *simulation) setLoad(load Load) {
	s.countRequests() // with the behavior under which they arrived
	s.load = load
}

// advanceTo generates the requests until t, and a sample of each series at every multiple of its interval.
func (s *simulation) advanceTo(t time.Duration) {
	for s.now < t {
		scrapeAt := s.now.Truncate(s.tick) + s.tick
		next := min(t, scrapeAt)
		for _, f := range s.flows {
			rate := s.load.RequestsPerSecond
			if f.IsPreview {
				rate = s.load.PreviewRequestsPerSecond
			}
			if n := rate * f.Percent / 100 * (next - s.now).Seconds(); n > 0 && !s.isCounting {
				key := fmt.Sprintf("%q %q %q", f.Pod, f.Service, f.Ingress)
				if s.due[key] == nil {
					s.due[key] = &dueRequests{}
				}
				s.due[key].flow = f
				s.due[key].count += n
			}
		}
		s.now = next
		if next == scrapeAt {
			s.countRequests()
			s.scrape()
		}
	}
}

// takeWhole removes the nearest whole number from due and returns it.
func takeWhole(due *float64) float64 {
	const epsilon = 1e-6 // the result must not depend on how the sum was divided
	n := math.Floor(*due + 0.5 + epsilon)
	*due -= n
	return n
}

func (s *simulation) countRequests() {
	for _, key := range slices.Sorted(maps.Keys(s.due)) {
		f, n := s.due[key].flow, takeWhole(&s.due[key].count)
		if f.Pod == "" {
			s.observe(f, http.StatusServiceUnavailable, n, 0)
			continue
		}
		version := f.PodLabels[recording.VersionLabel]
		b, ok := s.load.ByVersion[version]
		if !ok {
			b = s.load.Default
		}
		dueErrors := s.dueErrors[version] + n*b.ErrorRate
		failed := takeWhole(&dueErrors)
		s.dueErrors[version] = dueErrors
		s.observe(f, http.StatusOK, n-failed, b.Latency)
		s.observe(f, http.StatusInternalServerError, failed, b.Latency)
		if _, exists := s.pods[f.Pod]; !exists {
			delete(s.due, key)
		}
	}
}

// observe counts n requests. As in real exporters, a series does not exist before its first request.
func (s *simulation) observe(f recording.RequestFlow, status int, n float64, latency time.Duration) {
	if n <= 0 {
		return
	}
	for fam, t := range s.talliesOf(f, status) {
		median := float64(latency) / float64(fam.unit)
		t.count += n
		t.sum += n * median * math.Exp(latencySigma*latencySigma/2)
		t.fillBuckets(fam, func(bound float64) float64 {
			return n * math.Erfc(math.Log(median/bound)/(latencySigma*math.Sqrt2)) / 2
		})
	}
}

// fillBuckets adds requests, of which upTo(bound) took at most that long.
func (t *tally) fillBuckets(fam *family, upTo func(bound float64) float64) {
	var lower float64
	for i, bound := range fam.buckets {
		n := upTo(bound)
		t.buckets[i] += max(0, n-lower)
		if fam.isNative {
			lower = n
		}
	}
}

// talliesOf returns the tally of each family that sees a flow's requests, and creates those that are missing.
func (s *simulation) talliesOf(f recording.RequestFlow, status int) map[*family]*tally {
	out := map[*family]*tally{}
	for _, fam := range s.families {
		l := fam.labels(f)
		if l == nil || fam.needsFixedHost && !IsFixedHost(f.Ingress.Host) {
			continue
		}
		if fam.statusLabel != "" {
			l[fam.statusLabel] = fam.statusFormat.Format(status)
		}
		if _, isNew := s.load.ByVersion[f.PodLabels[recording.VersionLabel]]; isNew {
			maps.Copy(l, fam.newVersionLabels)
		}
		outcome := Successes
		if status >= http.StatusInternalServerError {
			outcome = Errors
			maps.Copy(l, fam.errorLabels)
		}
		// A counter of one outcome starts at 0, unless it has labels that depend on the outcome.
		isCounted := fam.counts == "" || fam.counts == outcome
		if !isCounted && (fam.statusLabel != "" || len(fam.errorLabels) > 0) {
			continue
		}
		key := tallyKey{family: fam, labels: string(encodeLabels(l))}
		if fam.isInPod {
			key.pod = f.Pod
		}
		t := s.tallies[key]
		if t == nil {
			t = &tally{labels: l, buckets: make([]float64, len(fam.buckets))}
			s.tallies[key] = t
		}
		if isCounted {
			out[fam] = t
		}
	}
	return out
}

// values returns the current values in the order of family.newSeries.
func (t *tally) values(f *family) (out []float64) {
	if f.counter != "" {
		out = append(out, t.count)
	}
	if f.histogram != "" {
		out = slices.Concat(out, []float64{t.count, t.sum}, lists.Map(f.quantiles, t.quantile), lists.Map(t.buckets, math.Round), []float64{t.count})
	}
	return out
}

// quantile returns a quantile of the log-normal distribution that has the mean of the tally.
func (t *tally) quantile(q float64) float64 {
	const highest = 0.9999 // stands for the maximum
	median := t.sum / t.count / math.Exp(latencySigma*latencySigma/2)
	return median * math.Exp(latencySigma*math.Sqrt2*math.Erfinv(2*min(q, highest)-1))
}

// percentByVersion returns the share of the production traffic that each version receives.
func (s *simulation) percentByVersion() map[string]float64 {
	out := map[string]float64{}
	for _, f := range s.flows {
		if f.Pod != "" && f.Percent > 0 && !f.IsPreview {
			out[f.PodLabels[recording.VersionLabel]] += f.Percent
		}
	}
	for version, percent := range out {
		out[version] = math.Round(percent*1e6) / 1e6
	}
	return out
}
