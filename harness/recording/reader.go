package recording

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/recording/jsonscan"
)

// Errors for recordings that are invalid and must not be evaluated.
var (
	ErrFormat = errors.New("not a Reckon recording: expected format " + Format)
	// ErrTruncated means that the file ends without a trailer.
	ErrTruncated = errors.New("the recording is truncated: its trailer is missing")
	// ErrEdited means that the trailer's counts or digest do not match the content.
	ErrEdited = errors.New("the recording was modified: its checksum does not match")
)

// maxLine is the maximum line length in bytes. etcd limits an API object to 1.5 MiB.
const maxLine = 16 << 20

// MaxParamsBytes is the largest Header.Params that can be read. The header is one line.
const MaxParamsBytes = maxLine - 1<<20

// A small compressed file can expand without bound, so the reader limits what it decompresses.
const (
	maxBytes   = 8 << 30
	maxRecords = 20_000_000
)

// ErrTooLarge is returned for a recording that exceeds the reader's limits.
var ErrTooLarge = fmt.Errorf("the recording exceeds the limit of %d records or %d GiB uncompressed", maxRecords, maxBytes>>30)

// unknownFormatError reports a recording that another version of reckon wrote.
type unknownFormatError struct{ format string }

func (e *unknownFormatError) Error() string {
	if strings.HasPrefix(e.format, formatPrefix) {
		return fmt.Sprintf("the recording has format %q, but this version of Reckon reads only %s; upgrade Reckon", e.format, Format)
	}
	return ErrFormat.Error()
}

func (*unknownFormatError) Unwrap() error { return ErrFormat }

// formatPrefix is the common prefix of all format versions.
const formatPrefix = "reckon/recording/v"

// Reader reads a recording one record at a time and holds only one line in memory.
type Reader struct {
	Header  Header
	trailer *Trailer

	zr      *zstd.Decoder
	lines   *bufio.Reader
	long    []byte
	hash    hash.Hash
	records int64
	bytes   int64
}

// NewReader reads the header. It returns ErrFormat for anything that is not a
// recording of this format. Close releases the decompressor.
func NewReader(r io.Reader) (*Reader, error) {
	zr, err := zstd.NewReader(r, decoderOptions...)
	if err != nil {
		return nil, fmt.Errorf("%w: %v", ErrFormat, err)
	}
	rd, err := openReader(zr)
	if err != nil {
		zr.Close()
	}
	return rd, err
}

var decoderOptions = []zstd.DOption{zstd.WithDecoderMaxMemory(256 << 20), zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true)}

// decompressors pools zstd decoders for ReadHeader. Allocating a decoder is 90 % of the cost of
// reading a header.
var decompressors = sync.Pool{New: func() any {
	zr, err := zstd.NewReader(nil, decoderOptions...)
	if err != nil {
		panic(err) // the options are fixed
	}
	return zr
}}

// ReadHeader reads only the header. It returns the same errors as NewReader.
func ReadHeader(r io.Reader) (Header, error) {
	zr := decompressors.Get().(*zstd.Decoder)
	defer func() {
		if zr.Reset(nil) == nil {
			decompressors.Put(zr)
		}
	}()
	if err := zr.Reset(r); err != nil {
		return Header{}, fmt.Errorf("%w: %v", ErrFormat, err)
	}
	rd, err := openReader(zr)
	if err != nil {
		return Header{}, err
	}
	return rd.Header, nil
}

func openReader(zr *zstd.Decoder) (*Reader, error) {
	rd := &Reader{zr: zr, lines: bufio.NewReaderSize(zr, 256<<10), hash: sha256.New()}
	text, err := rd.next()
	if err != nil {
		return nil, fmt.Errorf("%w: %v", ErrFormat, err)
	}
	var l line
	if err := json.Unmarshal(text, &l); err != nil || l.Header == nil || l.Header.Format != Format {
		if err == nil && l.Header != nil {
			return nil, &unknownFormatError{l.Header.Format}
		}
		return nil, ErrFormat
	}
	rd.hashLine(text)
	rd.Header = *l.Header
	return rd, nil
}

// Close releases the decompressor. It does not close the underlying reader.
func (r *Reader) Close() { r.zr.Close() }

// Next returns the next record. It returns io.EOF after it has verified the trailer, ErrTruncated
// if the trailer is missing, and ErrEdited if the content was modified.
func (r *Reader) Next() (Record, error) {
	text, err := r.next()
	switch {
	case errors.Is(err, io.EOF):
		return Record{}, ErrTruncated
	case err != nil:
		return Record{}, fmt.Errorf("%w: after %d records: %v", ErrTruncated, r.records, err)
	}
	var l line
	if !r.parseObjectLine(text, &l) {
		l = line{}
		if err := json.Unmarshal(text, &l); err != nil {
			return Record{}, fmt.Errorf("%w: record %d: %v", ErrEdited, r.records+1, err)
		}
	}
	if l.Trailer != nil {
		return Record{}, r.verifyTrailer(*l.Trailer)
	}
	r.hashLine(text)
	r.records++
	if r.records > maxRecords || r.bytes > maxBytes {
		return Record{}, ErrTooLarge
	}
	return l.Record, nil
}

// Trailer returns the trailer once Next has returned io.EOF, nil before.
func (r *Reader) Trailer() *Trailer { return r.trailer }

func (r *Reader) verifyTrailer(t Trailer) error {
	want := Trailer{RecordCount: r.records, Bytes: r.bytes, EndNS: t.EndNS}
	want.Digest = finishDigest(r.hash, want)
	if t != want {
		return fmt.Errorf("%w (%d of %d records read)", ErrEdited, r.records, t.RecordCount)
	}
	if _, err := r.lines.ReadByte(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: unexpected data after the trailer", ErrEdited)
	}
	r.trailer = &t
	return io.EOF
}

// parseObjectLine is the fast path for an object record in the layout that Writer produces, with
// the body last. It returns false for any other line. Bodies are most of a recording; this scans
// them once, where encoding/json scans them three times.
func (r *Reader) parseObjectLine(text []byte, l *line) bool {
	head, body, ok := bytes.Cut(text, []byte(`,"body":`))
	if !ok {
		return false
	}
	if body, ok = bytes.CutSuffix(body, []byte(objectEnd)); !ok || !jsonscan.Valid(body) {
		return false
	}
	h := cursor{rest: head}
	var o Object
	l.ReceivedNS = int64(h.number(`{"t":`))
	o.Change = WatchEventType(h.text(`,"object":{"change":"`))
	o.Resource = h.text(`,"resource":"`)
	if bytes.HasPrefix(h.rest, []byte(`,"namespace"`)) {
		o.Namespace = h.text(`,"namespace":"`)
	}
	o.Name = h.text(`,"name":"`)
	o.ResourceVersion = h.number(`,"rv":`)
	o.Body = bytes.Clone(bytes.TrimSpace(body))
	l.Object = &o
	return !h.failed && len(h.rest) == 0
}

// cursor parses text with a fixed layout and sets failed on any mismatch.
type cursor struct {
	rest   []byte
	failed bool
}

func (c *cursor) skip(form string) {
	rest, ok := bytes.CutPrefix(c.rest, []byte(form))
	c.rest, c.failed = rest, c.failed || !ok
}

// text skips the prefix form, which ends with the opening quote, and reads an ASCII string without
// escapes.
func (c *cursor) text(form string) string {
	c.skip(form)
	for i, b := range c.rest {
		switch {
		case b == '"':
			text := string(c.rest[:i])
			c.rest = c.rest[i+1:]
			return text
		case b < ' ' || b == '\\' || b >= utf8.RuneSelf:
			c.failed = true
			return ""
		}
	}
	c.failed = true
	return ""
}

// number skips the prefix form and reads a non-negative integer.
func (c *cursor) number(form string) uint64 {
	c.skip(form)
	end := 0
	for end < len(c.rest) && '0' <= c.rest[end] && c.rest[end] <= '9' {
		end++
	}
	n, err := strconv.ParseUint(string(c.rest[:end]), 10, 63)
	c.failed = c.failed || err != nil || end > 1 && c.rest[0] == '0'
	c.rest = c.rest[end:]
	return n
}

func (r *Reader) hashLine(text []byte) {
	r.hash.Write(text)
	r.bytes += int64(len(text))
}

// next returns one line with its newline; the bytes are valid until the next call.
func (r *Reader) next() ([]byte, error) {
	text, err := r.lines.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) {
		if err != nil && len(text) > 0 {
			return nil, io.ErrUnexpectedEOF
		}
		return text, err
	}
	r.long = append(r.long[:0], text...)
	for errors.Is(err, bufio.ErrBufferFull) {
		if len(r.long) > maxLine {
			return nil, fmt.Errorf("a line is longer than %d bytes", maxLine)
		}
		text, err = r.lines.ReadSlice('\n')
		r.long = append(r.long, text...)
	}
	if err != nil || !bytes.HasSuffix(r.long, []byte("\n")) {
		return nil, io.ErrUnexpectedEOF
	}
	return r.long, nil
}
