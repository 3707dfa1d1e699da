package bounded_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"reckon.dev/reckon/harness/util/bounded"
)

func TestLimitIsInclusive(t *testing.T) {
	t.Parallel()
	const limit = 20 * bounded.KiB
	for _, size := range []bounded.Size{0, 1, 4 * bounded.KiB, limit, limit + 1, 3 * limit} {
		text, path := strings.Repeat("x", int(size)), filepath.Join(t.TempDir(), "f")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		for name, read := range map[string]func() ([]byte, error){
			"ReadFile": func() ([]byte, error) { return bounded.ReadFile(path, limit) },
			"ReadPath": func() ([]byte, error) { return bounded.ReadFileOrPipe(path, limit) },
			"ReadAll": func() ([]byte, error) {
				return bounded.ReadAll(iotest.DataErrReader(strings.NewReader(text)), path, limit)
			},
		} {
			got, err := read()
			if size <= limit && (err != nil || string(got) != text) {
				t.Errorf("%s of %s: got %d bytes, %v", name, size, len(got), err)
			}
			if size > limit && (!errors.Is(err, bounded.ErrTooLarge) || err.Error() != path+" is larger than the limit of 20 KiB") {
				t.Errorf("%s of %s: got %v", name, size, err)
			}
		}
	}
}

func TestErrorsKeepTheirCause(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]error{
		filepath.Join(t.TempDir(), "missing"): fs.ErrNotExist,
		t.TempDir():                           bounded.ErrNotRegular,
		os.DevNull:                            bounded.ErrNotRegular,
	} {
		if _, err := bounded.ReadFile(path, bounded.KiB); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", path, err, want)
		}
	}
	if _, err := bounded.ReadAll(iotest.ErrReader(io.ErrUnexpectedEOF), "f", bounded.KiB); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("truncated stream: got %v", err)
	}
}
