// Package bounded reads files and streams up to a size limit.
package bounded

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// Size is a number of bytes.
type Size int64

// Units of Size.
const (
	KiB Size = 1 << 10
	MiB Size = 1 << 20
	GiB Size = 1 << 30
)

// String formats the size in the largest unit that divides it, such as "64 KiB".
func (s Size) String() string {
	switch {
	case s >= GiB && s%GiB == 0:
		return fmt.Sprintf("%d GiB", s/GiB)
	case s >= MiB && s%MiB == 0:
		return fmt.Sprintf("%d MiB", s/MiB)
	case s >= KiB && s%KiB == 0:
		return fmt.Sprintf("%d KiB", s/KiB)
	}
	return fmt.Sprintf("%d bytes", int64(s))
}

// Errors that the functions of this package wrap.
var (
	ErrTooLarge   = errors.New("larger than the limit")
	ErrNotRegular = errors.New("not a regular file")
)

// Open opens a regular file of at most limit bytes. It rejects named pipes and devices without
// opening them, because that can block.
func Open(path string, limit Size) (*os.File, error) {
	if info, err := os.Stat(path); err == nil {
		if !info.Mode().IsRegular() {
			return nil, fmt.Errorf("%s is %w", path, ErrNotRegular)
		}
		if Size(info.Size()) > limit {
			return nil, tooLarge(path, limit)
		}
	}
	return os.Open(path)
}

// ReadFile reads a regular file of at most limit bytes.
func ReadFile(path string, limit Size) ([]byte, error) {
	f, err := Open(path, limit)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadAll(f, path, limit)
}

// ReadFileOrPipe is ReadFile for a path from the command line, which may also be a pipe.
func ReadFileOrPipe(path string, limit Size) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadAll(f, path, limit)
}

// ReadAll reads at most limit bytes from r, which errors call name. A regular file that is too
// large is not read at all, and rejecting a stream takes no more memory than the limit.
func ReadAll(r io.Reader, name string, limit Size) ([]byte, error) {
	next := 4 * KiB
	if f, ok := r.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			if Size(info.Size()) > limit {
				return nil, tooLarge(name, limit)
			}
			next = Size(info.Size()) + 1 // the extra byte detects the end
		}
	}
	var chunks [][]byte
	for left := limit + 1; left > 0; next = min(2*next, 4*MiB) {
		chunk := make([]byte, min(next, left))
		n, err := fill(r, chunk)
		chunks, left = append(chunks, chunk[:n]), left-Size(n)
		switch {
		case err == nil || left == 0:
		case !errors.Is(err, io.EOF):
			return nil, err
		case len(chunks) == 1:
			return chunks[0], nil
		default:
			return bytes.Join(chunks, nil), nil
		}
	}
	return nil, tooLarge(name, limit)
}

// fill is io.ReadFull, except that it returns r's error unchanged. A decompressor reports
// truncated input as io.ErrUnexpectedEOF, which must not be mistaken for the end.
func fill(r io.Reader, buf []byte) (n int, err error) {
	for n < len(buf) && err == nil {
		var read int
		read, err = r.Read(buf[n:])
		n += read
	}
	return n, err
}

func tooLarge(name string, limit Size) error {
	return fmt.Errorf("%s is %w of %s", name, ErrTooLarge, limit)
}
