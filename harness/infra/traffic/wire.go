// Package traffic defines the output of Reckon's traffic clients. A load client reports its
// requests, and a fleet of simulated proxies reports its connections to istiod. Clients write JSON
// lines, and OutputReader turns them into records of a recording.
//
// This package does no network I/O. The clients are in load and xdsfleet, the server is in echo,
// and reckon-traffic is the binary that contains them all.
package traffic

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"reckon.dev/reckon/harness/recording"
)

// OutputLine is one line of JSON that a client writes to its standard output. Exactly
// one of the pointers is set. All instants are nanoseconds since the Unix epoch.
type OutputLine struct {
	// LineNumber numbers the lines consecutively from 0.
	LineNumber int64            `json:"n"`
	Hello      *StartMessage    `json:"hello,omitempty"`
	Bin        *RequestInterval `json:"bin,omitempty"`
	Weights    *RouteWeights    `json:"weights,omitempty"`
	Stream     *StreamEvent     `json:"stream,omitempty"`
	// Connections holds a batch of connection events. Only simulated proxies write it.
	Connections *ConnectionBatch `json:"connections,omitempty"`
	// Application is an observation about a user's application.
	Application *recording.ApplicationEvent `json:"application,omitempty"`
	Summary     *Summary                    `json:"end,omitempty"`
}

// StartMessage is the message that a traffic client writes once, when it has its routes and connections
// and starts sending. Stream, Weights and Application lines may precede it.
type StartMessage struct {
	// Client is the client's name, such as "grpc" or "http".
	Client string `json:"client"`
	PID    int    `json:"pid"`
	// StartNS is when the first request is scheduled or the first proxy starts. The first interval
	// begins here.
	StartNS  int64        `json:"startNS"`
	Settings LoadSettings `json:"settings,omitzero"`
	// ProxySettings is set if the client is a fleet of proxies, which send no requests.
	ProxySettings SimulatedProxySettings `json:"fleet,omitzero"`
}

// LoadSettings is the configuration of a load client.
type LoadSettings struct {
	// Transport is "grpc", "http" or "application".
	Transport string `json:"transport"`
	// Target is a host and port, or a URL.
	Target string `json:"target"`
	// RequestsPerSecond is the constant rate at which requests are sent.
	RequestsPerSecond float64 `json:"rate"`
	// TimeoutNS is the time limit for a response, measured from sending.
	TimeoutNS int64 `json:"timeoutNS"`
	// BinWidthNS is the length of each interval for which request results are reported, in nanoseconds.
	BinWidthNS int64 `json:"binNS"`
	// MaxInFlight is the maximum number of concurrent requests.
	MaxInFlight int `json:"maxInFlight"`
	// KeepAlive is true if HTTP connections are reused.
	KeepAlive bool `json:"keepAlive,omitempty"`
}

// RequestInterval holds the results of the requests scheduled in one reporting interval, [FromNS, ToNS). It is
// written after all of them have finished and after the previous interval. The fields match those
// of recording.Traffic.
type RequestInterval struct {
	Seq               int64                    `json:"seq"`
	FromNS            int64                    `json:"fromNS"`
	ToNS              int64                    `json:"toNS"`
	ScheduledRequests int64                    `json:"due"`
	Responses         []recording.PodResponses `json:"answers,omitempty"`
	Failures          []recording.Failure      `json:"failures,omitempty"`
	MaxSendDelayNS    int64                    `json:"lateNS,omitempty"`
	Latency           []recording.Bucket       `json:"latency,omitempty"`
	ByPod             []recording.PodRequests  `json:"byPod,omitempty"`
}

// Counts returns the number of successful and failed requests.
func (b RequestInterval) Counts() (answered, failed int64) {
	for _, a := range b.Responses {
		answered += a.Count
	}
	for _, f := range b.Failures {
		failed += f.Count
	}
	return answered, failed
}

// RouteWeights holds a route's weights as delivered by istiod, in percent by target. It is written on
// every change. A target removed from the route has weight 0.
type RouteWeights struct {
	AtNS            int64              `json:"atNS"`
	Route           string             `json:"route"`
	PercentByTarget map[string]float64 `json:"percent"`
	// Proxy is set if a simulated proxy received the weights. Route is then "VIRTUALSERVICE/ROUTE".
	Proxy string `json:"proxy,omitempty"`
}

// StreamEvent reports that the xDS stream from istiod connected or disconnected.
type StreamEvent struct {
	AtNS int64 `json:"atNS"`
	// Connected is true if the stream's first response arrived, and false if the stream ended.
	Connected bool `json:"up"`
	// SameWeights is true if a new xDS stream's first response had the same route weights as the
	// previous stream.
	SameWeights bool `json:"same,omitempty"`
	// MaxAgeReached is true if istiod closed the connection because of its maximum age.
	MaxAgeReached bool `json:"planned,omitempty"`
	// Reason is the error that ended the stream.
	Reason string `json:"reason,omitempty"`
}

// Summary is a client's last line. It holds the totals of all requests or connection events.
type Summary struct {
	AtNS              int64            `json:"atNS"`
	Bins              int64            `json:"bins"`
	ScheduledRequests int64            `json:"due"`
	Succeeded         int64            `json:"answered"`
	Failed            int64            `json:"failed"`
	ProxyTotals       ProxyEventCounts `json:"fleet,omitzero"`
	// UnsteadyReason is set if the client was stopped before an application reached a steady state.
	UnsteadyReason string `json:"unsteady,omitempty"`
}

// AddInterval adds the requests of one reporting interval to the totals.
func (s *Summary) AddInterval(b *RequestInterval) {
	answered, failed := b.Counts()
	s.Bins++
	s.ScheduledRequests += b.ScheduledRequests
	s.Succeeded += answered
	s.Failed += failed
}

// Encoder numbers and writes lines. It is not safe for concurrent use.
type Encoder struct {
	w io.Writer
	n int64
}

// NewEncoder returns an Encoder that writes to w.
func NewEncoder(w io.Writer) *Encoder { return &Encoder{w: w} }

// Encode gives the line its number and writes it, in one Write.
func (e *Encoder) Encode(l OutputLine) error {
	l.LineNumber = e.n
	raw, err := json.Marshal(l)
	if err != nil {
		return err
	}
	if _, err := e.w.Write(append(raw, '\n')); err != nil {
		return fmt.Errorf("writing line %d: %w", l.LineNumber, err)
	}
	e.n++
	return nil
}

// decode parses one line of a client's output and checks that it holds exactly one message.
func decode(raw []byte) (OutputLine, error) {
	var l OutputLine
	if err := UnmarshalStrict(raw, &l); err != nil {
		return OutputLine{}, err
	}
	set, e := 0, cmp.Or(l.Application, &recording.ApplicationEvent{})
	for _, is := range []bool{l.Hello != nil, l.Bin != nil, l.Weights != nil, l.Stream != nil, l.Connections != nil,
		e.Steady != nil, e.Pod != nil, e.Resent != nil, l.Summary != nil} {
		if is {
			set++
		}
	}
	if set != 1 {
		return OutputLine{}, fmt.Errorf("the line has %d messages, expected one", set)
	}
	return l, nil
}

// UnmarshalStrict decodes a line that holds one JSON value and rejects unknown fields. Both ends of
// the stream are the same version of Reckon, so an unknown field is a bug.
func UnmarshalStrict(line []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return err
	}
	if d.InputOffset() != int64(len(bytes.TrimRight(line, " \r"))) {
		return errors.New("the line has more than one JSON value")
	}
	return nil
}
