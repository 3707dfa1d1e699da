package traffic

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// ErrInvalidOutput means that a client's output cannot be trusted: lines are missing, counts do not
// add up, or clocks disagree. Other errors of OutputReader.Read come from the io.Reader, and
// reading can resume after them.
var ErrInvalidOutput = errors.New("the traffic client's output is invalid or incomplete")

// Defaults of OutputReaderConfig.
const (
	// defaultMaxClockSkew is the tolerated difference between the client's clock and Reckon's. It
	// allows for reading one machine's clock at different moments; more indicates a different
	// clock.
	defaultMaxClockSkew = 20 * time.Millisecond
	// defaultMaxDelay is how late a line of the client's output may arrive. It allows for a busy
	// kubelet, which forwards the logs.
	defaultMaxDelay = 5 * time.Second
)

// maxLosslessReconnect is the longest interruption of the xDS stream in which no weight change
// counts as missed, if istiod closed the stream at its maximum connection age. istiod debounces
// changes for 100 ms and includes missed ones in the first response.
const maxLosslessReconnect = time.Second

// maxLine is the maximum length of a line of the client's output, in bytes. The report of an
// interval with a hundred pods and many failure causes has about 10 kB.
const maxLine = 1 << 20

// OutputReaderConfig specifies the client to read and the recording's clock.
type OutputReaderConfig struct {
	// Client is the name that the client must report. Lines that are not JSON are recorded as log
	// lines of the component "traffic-<client>".
	Client string
	// RecordingStart is the time at which the recording started.
	RecordingStart time.Time
	// Now returns the current time on the recording's clock. Like the recording's start time, the
	// result should have a monotonic reading.
	Now func() time.Time
	// MaxClockSkew is how far the client's clock may be ahead of Reckon's. 0 means 20 ms.
	MaxClockSkew time.Duration
	// MaxDelay is how late the results of an interval may arrive, after the timeout of its last
	// request. 0 means 5 s. It is not enforced for the first MaxDelay of a Read, while the log's
	// backlog is read.
	MaxDelay time.Duration
}

// OutputReader validates the output lines of one client and converts them to records. Only Started
// and ProxyEventCounts are safe for concurrent use.
type OutputReader struct {
	cfg     OutputReaderConfig
	emit    func(recording.Record)
	started chan struct{}

	next   int64         // number of the next line
	hello  *StartMessage // nil until received
	ended  *Summary
	seq    int64 // sequence number of the next reporting interval
	edgeNS int64 // Unix time at which the next reporting interval must start
	totals Summary
	up     bool
	down   *StreamEvent  // the last disconnect, while the stream is down
	fleet  *proxyTracker // nil for a load client
	began  time.Time
}

// NewOutputReader returns a reader that calls emit from the goroutine that calls Read.
func NewOutputReader(cfg OutputReaderConfig, emit func(recording.Record)) *OutputReader {
	cfg.MaxClockSkew = cmp.Or(cfg.MaxClockSkew, defaultMaxClockSkew)
	cfg.MaxDelay = cmp.Or(cfg.MaxDelay, defaultMaxDelay)
	return &OutputReader{cfg: cfg, emit: emit, started: make(chan struct{})}
}

// Started returns a channel that is closed when the client has reported that it started.
func (t *OutputReader) Started() <-chan struct{} { return t.started }

// Ended reports whether the client's final summary line has been read.
func (t *OutputReader) Ended() bool { return t.ended != nil }

// UnsteadyReason returns Summary.UnsteadyReason. Call it only if Ended is true.
func (t *OutputReader) UnsteadyReason() string { return t.ended.UnsteadyReason }

// StartMessage returns the client's startup message, or nil if it has not been read yet.
func (t *OutputReader) StartMessage() *StartMessage { return t.hello }

// Read processes lines until EOF, which is not an error. It can be called again with a reopened
// log: lines already read are skipped, and a partial last line is expected to be sent again.
func (t *OutputReader) Read(r io.Reader) error {
	t.began = t.cfg.Now()
	lines := bufio.NewReaderSize(r, 64<<10)
	last := int64(-1) // number of the last line of this reader
	for {
		raw, err := readLine(lines)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if !strings.HasPrefix(raw, "{") {
			t.send(recording.Record{Log: &recording.Log{Component: "traffic-" + t.cfg.Client, Line: raw}})
			continue
		}
		if last, err = t.line([]byte(raw), last); err != nil {
			return err
		}
	}
}

// Close records any interruption of the xDS stream or of the output that has not ended. It returns
// an error if the client's final summary line is missing.
func (t *OutputReader) Close() error {
	if t.down != nil {
		t.gap(t.cfg.Now().Sub(t.cfg.RecordingStart).Nanoseconds(), "the xDS stream was still disconnected when the client's output ended",
			false)
	}
	if t.ended == nil {
		t.emitFleetGap()
		return invalidOutput("the client's end message is missing; the last line received is number %d", t.next-1)
	}
	return nil
}

// readLine returns the next line without its terminator. A partial line is discarded.
func readLine(r *bufio.Reader) (string, error) {
	var line []byte
	for {
		part, err := r.ReadSlice('\n')
		line = append(line, part...)
		switch {
		case len(line) > maxLine:
			return "", invalidOutput("a line is longer than %d bytes", maxLine)
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case err != nil:
			return "", err
		}
		return strings.TrimRight(string(line), "\r\n"), nil
	}
}

// line processes one JSON line and returns its number.
func (t *OutputReader) line(raw []byte, last int64) (int64, error) {
	l, err := decode(raw)
	if err != nil {
		return last, invalidOutput("cannot parse the line after number %d: %v: %.120s", t.next-1, err, raw)
	}
	switch {
	case last >= 0 && l.LineNumber != last+1:
		return last, invalidOutput("line %d follows line %d", l.LineNumber, last)
	case l.LineNumber < 0 || l.LineNumber > t.next:
		return last, invalidOutput("lines %d to %d are missing", t.next, l.LineNumber-1)
	case l.LineNumber < t.next:
		return l.LineNumber, t.checkNotRestarted(l)
	case t.ended != nil:
		return last, invalidOutput("line %d follows the client's end message", l.LineNumber)
	}
	if err := t.handleLine(l); err != nil {
		return last, fmt.Errorf("line %d: %w", l.LineNumber, err)
	}
	t.next++
	return l.LineNumber, nil
}

// checkNotRestarted rejects a repeated line that comes from a new client process.
func (t *OutputReader) checkNotRestarted(l OutputLine) error {
	if l.Hello != nil && t.hello != nil && *l.Hello != *t.hello {
		return invalidOutput("the client restarted: its process changed from %d to %d", t.hello.PID, l.Hello.PID)
	}
	return nil
}

func (t *OutputReader) handleLine(l OutputLine) error {
	switch {
	case l.Hello != nil:
		return t.handleHello(l.Hello)
	case l.Bin != nil:
		return t.bin(l.Bin)
	case l.Weights != nil:
		return t.weights(l.Weights)
	case l.Stream != nil:
		return t.stream(l.Stream)
	case l.Connections != nil:
		return t.connections(l.Connections)
	case l.Application != nil:
		l.Application.AtNS = t.offset(l.Application.AtNS)
		t.send(recording.Record{Application: l.Application})
		return nil
	}
	return t.end(l.Summary)
}

func (t *OutputReader) handleHello(h *StartMessage) error {
	switch {
	case t.hello != nil:
		return invalidOutput("the client sent its hello message twice")
	case h.Client != t.cfg.Client:
		return invalidOutput("the client name is %q, expected %q", h.Client, t.cfg.Client)
	case h.ProxySettings == (SimulatedProxySettings{}) && h.Settings.RequestsPerSecond <= 0:
		return invalidOutput("invalid rate of %g requests per second", h.Settings.RequestsPerSecond)
	case h.Settings.TimeoutNS < 0:
		return invalidOutput("invalid request timeout of %d ns", h.Settings.TimeoutNS)
	}
	t.hello, t.edgeNS = h, h.StartNS
	if h.ProxySettings != (SimulatedProxySettings{}) {
		t.fleet = newProxyTracker()
	}
	close(t.started)
	return nil
}

func (t *OutputReader) bin(b *RequestInterval) error {
	if err := t.checkBin(b); err != nil {
		return err
	}
	t.seq++
	t.edgeNS = b.ToNS
	t.totals.AddInterval(b)
	t.send(recording.Record{Traffic: &recording.Traffic{
		Client: t.cfg.Client, Seq: b.Seq, FromNS: t.offset(b.FromNS), ToNS: t.offset(b.ToNS), ScheduledRequests: b.ScheduledRequests,
		Responses: b.Responses, Failures: b.Failures, MaxSendDelayNS: b.MaxSendDelayNS, Latency: b.Latency, ByPod: b.ByPod,
	}})
	return nil
}

// checkBin rejects the results of a reporting interval if they do not follow the previous interval,
// have inconsistent counts, or arrived too early or too late.
func (t *OutputReader) checkBin(b *RequestInterval) error {
	switch {
	case t.hello == nil:
		return invalidOutput("request counts arrived before the client's hello message")
	case t.fleet != nil:
		return invalidOutput("request counts arrived from the proxy simulator, which sends no requests")
	case b.Seq != t.seq:
		return invalidOutput("interval %d follows interval %d", b.Seq, t.seq-1)
	case b.FromNS != t.edgeNS:
		return invalidOutput("interval %d starts %v after the previous one ended", b.Seq, time.Duration(b.FromNS-t.edgeNS))
	case b.ToNS <= b.FromNS:
		return invalidOutput("interval %d has the invalid duration %v", b.Seq, time.Duration(b.ToNS-b.FromNS))
	case b.MaxSendDelayNS < 0:
		return invalidOutput("interval %d was sent %v earlier than scheduled", b.Seq, time.Duration(-b.MaxSendDelayNS))
	}
	if err := checkCounts(b); err != nil {
		return err
	}
	if !t.onSchedule(b) {
		return invalidOutput("interval %d has %d scheduled requests in %v, which does not match the rate of %g per second",
			b.Seq, b.ScheduledRequests,
			time.Duration(b.ToNS-b.FromNS), t.hello.Settings.RequestsPerSecond)
	}
	return t.checkAge(fmt.Sprintf("interval %d",
		b.Seq), b.ToNS, time.Duration(t.hello.Settings.TimeoutNS+b.MaxSendDelayNS)+t.cfg.MaxDelay)
}

// onSchedule reports whether an interval's request count matches the configured rate, within one
// for rounding. A lower count would mean unmeasured requests.
func (t *OutputReader) onSchedule(b *RequestInterval) bool {
	want := t.hello.Settings.RequestsPerSecond * time.Duration(b.ToNS-b.FromNS).Seconds()
	return math.Abs(float64(b.ScheduledRequests)-want) <= 1
}

func checkCounts(b *RequestInterval) error {
	var slow int64
	least := int64(1)
	for _, x := range b.Responses {
		least = min(least, x.Count)
	}
	for _, x := range b.Failures {
		least = min(least, x.Count)
	}
	for _, x := range b.Latency {
		least, slow = min(least, x.Count), slow+x.Count
	}
	answered, failed := b.Counts()
	switch {
	case least < 1:
		return invalidOutput("interval %d has the invalid count %d", b.Seq, least)
	case answered+failed != b.ScheduledRequests:
		return invalidOutput("interval %d: %d requests were scheduled, but %d succeeded and %d failed",
			b.Seq, b.ScheduledRequests, answered, failed)
	case slow != answered:
		return invalidOutput("interval %d: %d requests succeeded, but %d have a latency", b.Seq, answered, slow)
	}
	return nil
}

// checkAge returns an error if an interval that ended at toNS arrived too early, or more than limit
// late.
func (t *OutputReader) checkAge(what string, toNS int64, limit time.Duration) error {
	now := t.cfg.Now()
	age := now.Sub(t.cfg.RecordingStart) - time.Duration(t.offset(toNS))
	if age < -t.cfg.MaxClockSkew {
		return invalidOutput("%s was received %v before it ended: the clocks are out of sync", what, -age)
	}
	if age > limit && now.Sub(t.began) > t.cfg.MaxDelay {
		return invalidOutput("%s was received %v after it ended (limit: %v): the clocks are out of sync, or the log stream is delayed",
			what, age, limit)
	}
	return nil
}

func (t *OutputReader) weights(w *RouteWeights) error {
	if !t.up && w.Proxy == "" {
		return invalidOutput("weights for route %q arrived while the xDS stream was disconnected", w.Route)
	}
	for _, target := range slices.Sorted(maps.Keys(w.PercentByTarget)) {
		labels := map[string]string{"route": w.Route, "target": target}
		if w.Proxy != "" {
			labels["proxy"] = w.Proxy
		}
		t.send(recording.Record{Sample: &recording.Sample{
			Series: recording.DeliveredWeightMetric, Labels: labels,
			Value: w.PercentByTarget[target], AtNS: t.offset(w.AtNS),
		}})
	}
	return nil
}

func (t *OutputReader) stream(s *StreamEvent) error {
	if s.Connected == t.up {
		return invalidOutput("the xDS stream reported connected=%t twice in a row", s.Connected)
	}
	t.up = s.Connected
	switch {
	case !s.Connected:
		t.down = s
	case t.down != nil:
		away := time.Duration(s.AtNS - t.down.AtNS)
		lossless := s.SameWeights && t.down.MaxAgeReached && away < maxLosslessReconnect
		weights := "different weights"
		if s.SameWeights {
			weights = "the same weights"
		}
		t.gap(t.offset(s.AtNS), fmt.Sprintf("the xDS stream reconnected after %v with %s", away, weights), lossless)
	}
	return nil
}

// gap records the period in which the xDS stream was down, so that weights in it count as unknown
// unless lossless is set.
func (t *OutputReader) gap(toNS int64, how string, lossless bool) {
	t.send(recording.Record{Gap: &recording.Gap{
		Resource: recording.XDSStreamGapResource, FromNS: t.offset(t.down.AtNS), ToNS: toNS, Lossless: lossless,
		Reason: t.down.Reason + "; " + how,
	}})
	t.down = nil
}

func (t *OutputReader) end(e *Summary) error {
	want := t.totals
	want.AtNS, want.ProxyTotals, want.UnsteadyReason = e.AtNS, t.ProxyEventCounts(), e.UnsteadyReason
	if *e != want {
		return invalidOutput("the client's totals %+v differ from the sum of its lines %+v", *e, want)
	}
	if t.fleet != nil {
		if err := t.fleet.checkAllStopped(); err != nil {
			return err
		}
	}
	if t.down != nil {
		t.gap(t.offset(e.AtNS), "the xDS stream was still disconnected when the client exited", false)
	}
	t.ended = e
	return nil
}

// offset converts a Unix time to the time since the start of the recording, both in nanoseconds.
func (t *OutputReader) offset(unixNS int64) int64 { return unixNS - t.cfg.RecordingStart.UnixNano() }

func (t *OutputReader) send(f recording.Record) {
	f.ReceivedNS = t.cfg.Now().Sub(t.cfg.RecordingStart).Nanoseconds()
	t.emit(f)
}

func invalidOutput(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalidOutput, fmt.Sprintf(format, args...))
}
