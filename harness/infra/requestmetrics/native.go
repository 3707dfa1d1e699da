package requestmetrics

import (
	"encoding/binary"
	"math"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// Bucket i of a native histogram ends at 2^(i/8), as with the Go client's usual growth factor of 1.1. The
// range covers 0.1 ms to 17 min, in seconds and in milliseconds.
const nativeSchema, firstNativeBucket, lastNativeBucket = 3, -14 * 8, 20 * 8

var nativeBuckets = sync.OnceValue(func() (bounds []float64) {
	for i := firstNativeBucket; i <= lastNativeBucket; i++ {
		bounds = append(bounds, math.Exp2(float64(i)/(1<<nativeSchema)))
	}
	return bounds
})

// addHistogram adds a tally as the sample of a native histogram:
//
//	Histogram  { double count = 2; double sum = 3; sint32 schema = 4; repeated BucketSpan positive_spans = 11;
//	             repeated double positive_counts = 13; int64 milliseconds = 15 }
//	BucketSpan { sint32 offset = 1; uint32 length = 2 }
func (b *batch) addHistogram(s *series, at time.Duration, t *tally) {
	if len(s.samples) == 0 {
		*b = append(*b, s)
	}
	span := appendVarint(appendVarint(nil, 1, protowire.EncodeZigZag(firstNativeBucket)), 2, uint64(len(t.buckets)))
	counts, _ := binary.Append(nil, binary.LittleEndian, t.buckets) // it fails only for types without a fixed size
	sample := appendDouble(appendDouble(nil, 2, t.count), 3, t.sum)
	sample = appendVarint(sample, 4, protowire.EncodeZigZag(nativeSchema))
	sample = appendField(appendField(sample, 11, span), 13, counts)
	s.samples = appendField(s.samples, 4, appendVarint(sample, 15, uint64(epoch.Add(at).UnixMilli())))
}
