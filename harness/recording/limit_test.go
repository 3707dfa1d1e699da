package recording

import (
	"bytes"
	"errors"
	"testing"
)

func TestReaderStopsAtItsLimits(t *testing.T) {
	t.Parallel()
	var file bytes.Buffer
	w, err := NewWriter(&file, Header{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Append(Record{Sample: &Sample{Series: "s"}}), w.Close(1)); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		facts, bytes int64 // already read
		want         error
	}{
		"last record":      {facts: maxRecords - 1},
		"too many records": {facts: maxRecords, want: ErrTooLarge},
		"too many bytes":   {bytes: maxBytes, want: ErrTooLarge},
	} {
		r, err := NewReader(bytes.NewReader(file.Bytes()))
		if err != nil {
			t.Fatal(err)
		}
		r.records, r.bytes = c.facts, c.bytes
		if _, err := r.Next(); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		r.Close()
	}
}
