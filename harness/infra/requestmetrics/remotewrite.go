package requestmetrics

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/klauspost/compress/snappy"
	"google.golang.org/protobuf/encoding/protowire"
)

// epoch is the time in Prometheus at which the simulated clock starts. It is long past, because
// Prometheus rejects samples from the future, and fixed, so that queries that use the time are repeatable.
var epoch = time.Date(2025, time.January, 6, 12, 0, 0, 0, time.UTC)

// staleMarker is the NaN with which Prometheus ends a series.
var staleMarker = math.Float64frombits(0x7ff0000000000002)

// series holds the encoded fields of a TimeSeries message of remote write 1.0:
//
//	WriteRequest { repeated TimeSeries = 1 }
//	TimeSeries   { repeated Label = 1; repeated Sample = 2; repeated Histogram = 4 }
//	Label        { string name = 1; string value = 2 }
//	Sample       { double value = 1; int64 milliseconds = 2 }
type series struct{ labels, samples []byte }

// batch lists the series that have unwritten samples.
type batch []*series

func appendField(b []byte, number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), value)
}

// encodeLabels encodes the non-empty labels, sorted by name as the protocol requires.
func encodeLabels(l labels) (out []byte) {
	var label []byte
	for _, name := range slices.Sorted(maps.Keys(l)) {
		if l[name] != "" {
			label = appendField(appendField(label[:0], 1, []byte(name)), 2, []byte(l[name]))
			out = appendField(out, 1, label)
		}
	}
	return out
}

func (b *batch) add(s *series, at time.Duration, value float64) {
	if len(s.samples) == 0 {
		*b = append(*b, s)
	}
	sample := appendDouble(make([]byte, 0, 20), 1, value)
	s.samples = appendField(s.samples, 2, appendVarint(sample, 2, uint64(epoch.Add(at).UnixMilli())))
}

func appendDouble(b []byte, number protowire.Number, value float64) []byte {
	return protowire.AppendFixed64(protowire.AppendTag(b, number, protowire.Fixed64Type), math.Float64bits(value))
}

func appendVarint(b []byte, number protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), value)
}

// errRejected means that Prometheus responded to a write with an error, so samples are lost.
var errRejected = errors.New("the samples were rejected")

// write sends the samples to Prometheus. If that fails, they remain in the batch.
func (b *batch) write(ctx context.Context, client *http.Client, baseURL string) error {
	if len(*b) == 0 {
		return nil
	}
	var message []byte
	for _, s := range *b {
		message = appendField(message, 1, slices.Concat(s.labels, s.samples))
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, baseURL+"/api/v1/write", bytes.NewReader(snappy.Encode(nil, message)))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/x-protobuf")
	request.Header.Set("Content-Encoding", "snappy")
	request.Header.Set("X-Prometheus-Remote-Write-Version", "0.1.0")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 1000))
		return fmt.Errorf("%w: %s: %s", errRejected, response.Status, bytes.TrimSpace(text))
	}
	for _, s := range *b {
		s.samples = s.samples[:0]
	}
	*b = nil
	return nil
}
