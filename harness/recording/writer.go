package recording

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"sync"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/recording/jsonscan"
)

// Writer appends records to a recording. It is safe for concurrent use. After the first write
// error, such as a full disk, every call returns that error.
type Writer struct {
	mu      sync.Mutex
	zw      *zstd.Encoder
	hash    hash.Hash
	buf     bytes.Buffer
	enc     *json.Encoder // writes to buf
	records int64
	bytes   int64
	err     error
	closed  bool
}

// ErrClosed is returned by writes after Close.
var ErrClosed = errors.New("recording is closed")

// NewWriter starts a recording with its header. The caller owns w and closes
// it after Close. Errors are those of w.
func NewWriter(w io.Writer, h Header) (*Writer, error) {
	zw, err := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, fmt.Errorf("starting the recording: %w", err)
	}
	h.Format = Format
	rec := &Writer{zw: zw, hash: sha256.New()}
	rec.enc = json.NewEncoder(&rec.buf)
	rec.enc.SetEscapeHTML(false)
	if err := rec.write(struct {
		Header *Header `json:"header"`
	}{&h}); err != nil {
		return nil, fmt.Errorf("writing the recording's header: %w", err)
	}
	return rec, rec.Flush()
}

// Append writes one record.
func (w *Writer) Append(f Record) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = w.append(&f)
		if w.err == nil {
			w.records++
		}
	}
	return w.err
}

// Flush writes all buffered data to the underlying writer.
func (w *Writer) Flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = w.zw.Flush()
	}
	return w.err
}

// Err returns the first write error, or nil.
func (w *Writer) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if errors.Is(w.err, ErrClosed) {
		return nil
	}
	return w.err
}

// RecordCount returns the number of records written so far.
func (w *Writer) RecordCount() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.records
}

// Close writes the trailer and ends the compressed stream. After an earlier write error it returns
// that error and writes no trailer, so a recording that lost records never looks complete.
func (w *Writer) Close(endNS int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return ErrClosed
	}
	w.closed = true
	if w.err != nil {
		_ = w.zw.Close()
		return w.err
	}
	trailer := Trailer{RecordCount: w.records, Bytes: w.bytes, EndNS: endNS}
	trailer.Digest = finishDigest(w.hash, trailer)
	err := w.write(struct {
		Trailer Trailer `json:"trailer"`
	}{trailer})
	w.err = ErrClosed
	if cerr := w.zw.Close(); err == nil {
		err = cerr
	}
	return err
}

// finishDigest adds the trailer's fields to the hash of the lines and returns the digest.
func finishDigest(lines hash.Hash, t Trailer) string {
	fmt.Fprintf(lines, "%d facts, %d bytes, end %d", t.RecordCount, t.Bytes, t.EndNS)
	return "sha256:" + hex.EncodeToString(lines.Sum(nil))
}

// objectEnd ends the line of an object, after its body.
const objectEnd = "}}\n"

// append writes a record. Object bodies are most of a recording and encoding/json would copy them
// byte by byte, so append encodes a null body and splices the raw body in.
func (w *Writer) append(f *Record) error {
	if f.Object == nil || !isSingleLineJSON(f.Object.Body) {
		return w.write(f)
	}
	light, o := *f, *f.Object
	o.Body, light.Object = nil, &o
	w.buf.Reset()
	if err := w.enc.Encode(&light); err != nil {
		return err
	}
	head, ok := bytes.CutSuffix(w.buf.Bytes(), []byte("null"+objectEnd))
	if !ok { // the object is not the last field
		return w.write(f)
	}
	w.buf.Truncate(len(head))
	w.buf.Write(f.Object.Body)
	w.buf.WriteString(objectEnd)
	return w.put()
}

// isSingleLineJSON reports whether a body can be written unchanged. Checking here finds a corrupt
// body at write time instead of when the recording is read.
func isSingleLineJSON(body []byte) bool {
	return jsonscan.Valid(body) && bytes.IndexByte(body, '\n') < 0
}

// write writes a value as a line.
func (w *Writer) write(v any) error {
	w.buf.Reset()
	if err := w.enc.Encode(v); err != nil {
		return err
	}
	return w.put()
}

// put hashes and writes the buffered line.
func (w *Writer) put() error {
	w.hash.Write(w.buf.Bytes())
	w.bytes += int64(w.buf.Len())
	_, err := w.zw.Write(w.buf.Bytes())
	return err
}
