package traffic

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/recording"
)

// testBase is t = 0 of the recording; the client starts one second later.
var testBase = time.Unix(1_800_000_000, 0)

const ms = int64(time.Millisecond)

func at(offsetMS int64) int64 { return testBase.UnixNano() + offsetMS*ms }

// outputBuilder builds the output of a client that sends ten requests per 100 ms bin.
type outputBuilder struct {
	lines []OutputLine
}

func (s *outputBuilder) add(l OutputLine) *outputBuilder {
	l.LineNumber = int64(len(s.lines))
	s.lines = append(s.lines, l)
	return s
}

func (s *outputBuilder) hello() *outputBuilder {
	return s.add(OutputLine{Hello: &StartMessage{Client: "grpc", PID: 7, StartNS: at(1000),
		Settings: LoadSettings{Transport: "grpc", RequestsPerSecond: 100, TimeoutNS: 1000 * ms, BinWidthNS: 100 * ms}}})
}

func (s *outputBuilder) bin(seq int64, change ...func(*RequestInterval)) *outputBuilder {
	b := &RequestInterval{Seq: seq, FromNS: at(1000 + 100*seq), ToNS: at(1100 + 100*seq), ScheduledRequests: 10,
		Responses: []recording.PodResponses{{Version: "v1", Pod: "a", Count: 6}, {Version: "v2", Pod: "b", Count: 1}},
		Failures:  []recording.Failure{{Cause: recording.CauseRefused, FirstError: "no", Count: 3}},
		Latency:   []recording.Bucket{{LowMicroseconds: 100, Count: 7}}}
	for _, f := range change {
		f(b)
	}
	return s.add(OutputLine{Bin: b})
}

func (s *outputBuilder) stream(x StreamEvent) *outputBuilder { return s.add(OutputLine{Stream: &x}) }

func (s *outputBuilder) weights(atMS int64, percent map[string]float64) *outputBuilder {
	return s.add(OutputLine{Weights: &RouteWeights{AtNS: at(atMS), Route: "primary", PercentByTarget: percent}})
}

func (s *outputBuilder) end(bins int64) *outputBuilder {
	return s.add(OutputLine{Summary: &Summary{AtNS: at(1000 + 100*bins), Bins: bins, ScheduledRequests: 10 * bins,
		Succeeded: 7 * bins, Failed: 3 * bins}})
}

// log returns the output starting at line number from.
func (s *outputBuilder) log(from int) string {
	var out bytes.Buffer
	for _, l := range s.lines[from:] {
		raw, err := json.Marshal(l)
		if err != nil {
			panic(err)
		}
		out.Write(append(raw, '\n'))
	}
	return out.String()
}

// readerRig is an OutputReader with a fake clock, set as an offset from the base.
type readerRig struct {
	*OutputReader
	nowMS int64
	facts []recording.Record
}

func newReaderRig(nowMS int64) *readerRig {
	r := &readerRig{nowMS: nowMS}
	r.OutputReader = NewOutputReader(OutputReaderConfig{Client: "grpc", RecordingStart: testBase, Now: func() time.Time {
		return testBase.Add(time.Duration(r.nowMS * ms))
	}},
		func(f recording.Record) { r.facts = append(r.facts, f) })
	return r
}

func (r *readerRig) read(t *testing.T, text string) {
	t.Helper()
	if err := r.Read(strings.NewReader(text)); err != nil {
		t.Error(err)
	}
}

func TestLoadOutputBecomesRecords(t *testing.T) {
	t.Parallel()
	s := new(outputBuilder).stream(StreamEvent{AtNS: at(900), Connected: true}).weights(900,
		map[string]float64{"stable": 95, "canary": 5}).hello().bin(0).bin(1).end(2)
	r := newReaderRig(1300)
	r.read(t, s.log(0))
	if err := r.Close(); err != nil || !r.Ended() || r.StartMessage().PID != 7 {
		t.Errorf("%v, ended %t", err, r.Ended())
	}
	<-r.Started()
	const now = 1300 * int64(time.Millisecond)
	traffic := func(seq int64) recording.Record {
		return recording.Record{ReceivedNS: now, Traffic: &recording.Traffic{
			Client: "grpc", Seq: seq, FromNS: (1000 + 100*seq) * ms, ToNS: (1100 + 100*seq) * ms, ScheduledRequests: 10,
			Responses: []recording.PodResponses{{Version: "v1", Pod: "a", Count: 6}, {Version: "v2", Pod: "b", Count: 1}},
			Failures:  []recording.Failure{{Cause: recording.CauseRefused, FirstError: "no", Count: 3}},
			Latency:   []recording.Bucket{{LowMicroseconds: 100, Count: 7}},
		}}
	}
	sample := func(target string, percent float64) recording.Record {
		return recording.Record{ReceivedNS: now, Sample: &recording.Sample{
			Series: recording.DeliveredWeightMetric, Labels: map[string]string{"route": "primary", "target": target},
			Value: percent, AtNS: 900 * ms,
		}}
	}
	if diff := cmp.Diff([]recording.Record{sample("canary", 5), sample("stable", 95), traffic(0), traffic(1)}, r.facts); diff != "" {
		t.Error(diff)
	}
}

func TestLoadLogCanBeResumed(t *testing.T) {
	t.Parallel()
	s := new(outputBuilder).hello().bin(0).bin(1).bin(2).end(3)
	whole := s.log(0)
	for from := range s.lines {
		for cut := range len(whole) {
			if strings.Count(whole[:cut], "\n") < from {
				continue // lines would be missing, which another test covers
			}
			r := newReaderRig(1400)
			r.read(t, whole[:cut])
			r.read(t, s.log(from))
			if err := r.Close(); err != nil || len(r.facts) != 3 {
				t.Fatalf("cut at %d, resumed from line %d: %v, %d facts", cut, from, err, len(r.facts))
			}
		}
	}
}

func TestNonJSONLinesAreRecordedAsLogs(t *testing.T) {
	t.Parallel()
	r := newReaderRig(1400)
	s := new(outputBuilder).hello()
	r.read(t, "2026/11/29 ERROR: [xds]\r\n"+s.log(0)+"\n")
	if len(r.facts) != 2 || *r.facts[0].Log != (recording.Log{Component: "traffic-grpc", Line: "2026/11/29 ERROR: [xds]"}) {
		t.Errorf("%+v", r.facts)
	}
}

func TestInvalidLoadOutputIsRejected(t *testing.T) {
	t.Parallel()
	bin := func(change func(*RequestInterval)) string { return new(outputBuilder).hello().bin(0, change).log(0) }
	good := new(outputBuilder).hello().bin(0).bin(1).end(2)
	for _, tt := range []struct{ name, text, want string }{
		{"a line is missing", good.log(0)[:strings.Index(good.log(0), "\n")+1] + good.log(2), "line 2 follows line 0"},
		{"the beginning is missing", good.log(1), "lines 0 to 0 are missing"},
		{"a line comes twice", new(outputBuilder).hello().bin(0).log(0) + new(outputBuilder).hello().bin(0).log(1),
			"line 1 follows line 1"},
		{"a bin is missing", new(outputBuilder).hello().bin(1).log(0), "interval 1 follows interval -1"},
		{"a hole between bins", bin(func(b *RequestInterval) { b.FromNS += ms }), "starts 1ms after the previous one ended"},
		{"a bin without length", bin(func(b *RequestInterval) { b.ToNS = b.FromNS }), "interval 0 has the invalid duration 0s"},
		{"a request without an end", bin(func(b *RequestInterval) { b.ScheduledRequests++ }),
			"11 requests were scheduled, but 7 succeeded and 3 failed"},
		{"fewer requests than the schedule has", bin(func(b *RequestInterval) {
			b.ScheduledRequests, b.Responses, b.Failures, b.Latency = 0, nil, nil, nil
		}), "0 scheduled requests in 100ms, which does not match the rate of 100"},
		{"no schedule", strings.Replace(good.log(0), `"rate":100`, `"rate":0`, 1), "invalid rate of 0 requests per second"},
		{"an answer without latency", bin(func(b *RequestInterval) { b.Latency[0].Count = 6 }),
			"7 requests succeeded, but 6 have a latency"},
		{"a negative count", bin(func(b *RequestInterval) { b.Failures[0].Count = -3; b.ScheduledRequests = 4 }), "invalid count -3"},
		{"sent earlier than scheduled", bin(func(b *RequestInterval) { b.MaxSendDelayNS = -ms }), "sent 1ms earlier than scheduled"},
		{"bins before hello", new(outputBuilder).bin(0).log(0), "before the client's hello"},
		{"hello twice", new(outputBuilder).hello().hello().log(0), "hello message twice"},
		{"another client", strings.Replace(good.log(0), `"client":"grpc"`, `"client":"http"`, 1), `the client name is "http", expected "grpc"`},
		{"other totals", new(outputBuilder).hello().bin(0).end(2).log(0), "the client's totals"},
		{"more after the end", new(outputBuilder).hello().bin(0).end(1).bin(1).log(0), "line 3 follows the client's end message"},
		{"weights without a stream", new(outputBuilder).weights(900, nil).log(0), "stream was disconnected"},
		{"a stream that comes twice", new(outputBuilder).stream(StreamEvent{Connected: true}).stream(StreamEvent{Connected: true}).log(0),
			"twice"},
		{"an unknown field", `{"n":0,"hullo":{}}` + "\n", "unknown field"},
		{"nothing", `{"n":0}` + "\n", "0 messages, expected one"},
		{"two values", `{"n":0,"end":{}} {}` + "\n", "the line has more than one JSON value"},
		{"half a line", `{"n":0,` + "\n", "unexpected EOF"},
		{"a line without end", strings.Repeat("x", maxLine+1), "a line is longer than"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			err := newReaderRig(1400).Read(strings.NewReader(tt.text))
			if !errors.Is(err, ErrInvalidOutput) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
		})
	}
}

func TestRestartedClientIsRejected(t *testing.T) {
	t.Parallel()
	r := newReaderRig(1400)
	s := new(outputBuilder).hello().bin(0)
	r.read(t, s.log(0))
	other := strings.Replace(s.log(0), `"pid":7`, `"pid":8`, 1)
	if err := r.Read(strings.NewReader(other)); !errors.Is(err, ErrInvalidOutput) ||
		!strings.Contains(err.Error(), "its process changed from 7 to 8") {
		t.Errorf("error %v", err)
	}
}

func TestLoadClockSkewIsDetected(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name         string
		began, nowMS int64
		want         string
	}{
		{"at once", 1000, 1100, ""},
		{"within what clocks of one machine differ", 1000, 1085, ""},
		{"before it ended", 1000, 1079, "received 21ms before it ended"},
		{"after the time limit of a request and the delay of a log", 1000, 1100 + 6000, ""},
		{"too late", 1000, 1100 + 6001, "received 6.001s after it ended (limit: 6s"},
		{"from the past of a log", 60_000, 65_000, ""},
		{"long after the past of a log", 60_000, 65_001, "(limit: 6s)"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r := newReaderRig(tt.began)
			s := new(outputBuilder).hello().bin(0)
			lines := strings.SplitAfter(s.log(0), "\n")
			// The clock moves between the lines.
			err := r.Read(io.MultiReader(strings.NewReader(lines[0]), onRead(func() { r.nowMS = tt.nowMS }), strings.NewReader(lines[1])))
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
		})
	}
}

// onRead is an empty reader that calls a function when read.
type onRead func()

func (f onRead) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestGapsOfTheStreamAreLosslessOnlyIfNothingCanHaveBeenMissed(t *testing.T) {
	t.Parallel()
	planned, broke := StreamEvent{AtNS: at(2000), MaxAgeReached: true, Reason: "max_age"}, StreamEvent{AtNS: at(2000), Reason: "EOF"}
	for _, tt := range []struct {
		name     string
		down     StreamEvent
		backMS   int64
		same     bool
		lossless bool
		reason   string
	}{
		{"a planned end, soon back, same weights", planned, 2052, true, true, "max_age; the xDS stream reconnected after 52ms with the same weights"},
		{"different weights", planned, 2052, false, false, "max_age; the xDS stream reconnected after 52ms with different weights"},
		{"a second later", planned, 3000, true, false, "max_age; the xDS stream reconnected after 1s with the same weights"},
		{"no planned end", broke, 2010, true, false, "EOF; the xDS stream reconnected after 10ms with the same weights"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r := newReaderRig(3500)
			r.read(t, new(outputBuilder).stream(StreamEvent{AtNS: at(0),
				Connected: true}).stream(tt.down).stream(StreamEvent{AtNS: at(tt.backMS),
				Connected: true, SameWeights: tt.same}).log(0))
			want := &recording.Gap{Resource: recording.XDSStreamGapResource, FromNS: 2000 * ms, ToNS: tt.backMS * ms,
				Lossless: tt.lossless, Reason: tt.reason}
			if len(r.facts) != 1 || cmp.Diff(want, r.facts[0].Gap) != "" {
				t.Errorf("%+v", r.facts)
			}
		})
	}
}

func TestLostStreamLeavesAGapUntilTheEnd(t *testing.T) {
	t.Parallel()
	s := new(outputBuilder).hello().stream(StreamEvent{Connected: true}).bin(0).stream(StreamEvent{AtNS: at(1050), Reason: "EOF"})
	r := newReaderRig(1700)
	r.read(t, s.log(0))
	if err := r.Close(); !errors.Is(err, ErrInvalidOutput) || !strings.Contains(err.Error(), "end message is missing") {
		t.Errorf("error %v", err)
	}
	last := r.facts[len(r.facts)-1].Gap
	if want := (recording.Gap{Resource: recording.XDSStreamGapResource, FromNS: 1050 * ms, ToNS: 1700 * ms,
		Reason: "EOF; the xDS stream was still disconnected when the client's output ended"}); last == nil || *last != want {
		t.Errorf("%+v", last)
	}
	r = newReaderRig(1700)
	r.read(t, s.end(1).log(0))
	if last := r.facts[len(r.facts)-1].Gap; last == nil || last.ToNS != 1100*ms || last.Lossless {
		t.Errorf("%+v", last)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}

func TestReadErrorIsNotInvalidOutput(t *testing.T) {
	t.Parallel()
	why := errors.New("connection lost")
	if err := newReaderRig(0).Read(iotest.ErrReader(why)); !errors.Is(err, why) || errors.Is(err, ErrInvalidOutput) {
		t.Errorf("error %v", err)
	}
}

// FuzzOutputReader checks that any input yields only consistent records.
func FuzzOutputReader(f *testing.F) {
	s := new(outputBuilder).stream(StreamEvent{AtNS: at(0), Connected: true}).weights(900, map[string]float64{"stable": 95}).hello().bin(0).
		stream(StreamEvent{AtNS: at(1100)}).stream(StreamEvent{AtNS: at(1150), Connected: true}).bin(1).end(2)
	f.Add(s.log(0), s.log(3))
	f.Add(fullLifecycle().log(0), fullLifecycle().log(2))
	f.Add(new(outputBuilder).add(OutputLine{Application: &recording.ApplicationEvent{Pod: &recording.PodResponse{IP: "a"}}}).log(0),
		`{"n":1,"application":{}}`+"\n")
	f.Add("x\n{\n", "{}\n")
	f.Add(`{"n":0,"hello":{"client":"grpc","startNS":9223372036854775807}}`+"\n", `{"n":1,"bin":{"toNS":-9223372036854775808}}`+"\n")
	f.Fuzz(func(t *testing.T, first, second string) {
		r := newReaderRig(1400)
		for _, text := range []string{first, second} {
			if err := r.Read(strings.NewReader(text)); err != nil && !errors.Is(err, ErrInvalidOutput) {
				t.Errorf("error %v of another kind", err)
			}
		}
		_ = r.Close()
		if err := errors.Join(checkTrafficRecords(r.facts), checkConnectionRecords(r.facts)); err != nil {
			t.Error(err)
		}
	})
}

// checkTrafficRecords checks that bins are contiguous and their counts add up.
func checkTrafficRecords(facts []recording.Record) error {
	var last *recording.Traffic
	for _, f := range facts {
		b := f.Traffic
		if b == nil {
			continue
		}
		answered, failed := RequestInterval{Responses: b.Responses, Failures: b.Failures}.Counts()
		switch {
		case last == nil && b.Seq != 0, last != nil && (b.Seq != last.Seq+1 || b.FromNS != last.ToNS):
			return fmt.Errorf("%+v after %+v", b, last)
		case answered+failed != b.ScheduledRequests:
			return fmt.Errorf("%+v does not add up", b)
		}
		last = b
	}
	return nil
}
