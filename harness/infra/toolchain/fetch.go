package toolchain

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// fetcher gets files and images of releases. What it gets is held against the
// digest that this program carries, else against that of the first time, else
// against the one that is published beside it.
type fetcher struct {
	cache   cache
	mirrors []Mirror
	client  *http.Client
	meter   *meter
	// platform selects the image from a multi-platform index.
	platform v1.Platform
	// retry repeats a download after transient failures.
	retry func(ctx context.Context, download func() error) error
}

func (s *workshop) fetcher(m *meter) *fetcher {
	client := &http.Client{Transport: wary{cmp.Or(s.builder.Patience, 20*time.Second)}}
	return &fetcher{
		cache: s.cache, mirrors: s.mirrors, client: client, meter: m,
		platform: v1.Platform{OS: runtime.GOOS, Architecture: runtime.GOARCH},
		retry:    func(ctx context.Context, download func() error) error { return s.retry(ctx, m, download) },
	}
}

// file downloads url to an executable file, hands that to use, and returns its SHA-256. Sums is
// the address of published digests, or empty. A first digest is kept only of what could be used:
// where none is published, that of an error page would refuse the real file ever after.
func (f *fetcher) file(ctx context.Context, url, sums, to string, use func(file string) error) (digest string, err error) {
	known, err := f.known(url)
	if err != nil {
		return "", err
	}
	want := known
	if want.digest == "" && sums != "" {
		if want, err = f.published(ctx, sums, path.Base(url)); err != nil {
			return "", err
		}
	}
	err = f.retry(ctx, func() (err error) {
		digest, err = f.save(ctx, url, to)
		return err
	})
	if err != nil {
		return "", err
	}
	at := public(f.mirrored(url))
	if err := want.check(at, digest); err != nil {
		return "", err
	}
	if err := use(to); err != nil {
		return "", fmt.Errorf("%s: %w", at, err)
	}
	if known.digest != "" {
		return digest, nil
	}
	f.announce(url, digest)
	return digest, f.remember(url, digest)
}

// save downloads url to an executable file, replacing its content, and returns its SHA-256.
func (f *fetcher) save(ctx context.Context, url, to string) (digest string, err error) {
	out, err := os.OpenFile(to, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o755)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	err = f.get(ctx, url, maxDownloadSize, io.MultiWriter(out, h))
	return hex.EncodeToString(h.Sum(nil)), errors.Join(err, out.Close())
}

// read downloads a small text file.
func (f *fetcher) read(ctx context.Context, url string) ([]byte, error) {
	var text bytes.Buffer
	err := f.retry(ctx, func() error {
		text.Reset()
		return f.get(ctx, url, maxTextSize, &text)
	})
	return text.Bytes(), err
}

// Limits of downloads, in bytes.
const (
	maxDownloadSize = 2 << 30 // a program or an archive; the largest has about 150 MB
	maxTextSize     = 1 << 20 // a list of checksums, or a module's version info
)

// expectation is a SHA-256, and who says so. The zero value expects nothing.
type expectation struct{ digest, by string }

func (e expectation) check(at, digest string) error {
	if e.digest == "" || e.digest == digest {
		return nil
	}
	return fmt.Errorf("%w: %s has SHA-256 %s, expected %s as %s has it", ErrChecksum, at, digest, e.digest, e.by)
}

// get writes what an address serves.
func (f *fetcher) get(ctx context.Context, url string, limit int64, to io.Writer) error {
	url = f.mirrored(url)
	at := public(url)
	f.meter.send(PhaseDownload, 0, 0, at)
	unreached := func(err error) error {
		return fmt.Errorf("%s cannot be had: %w", at, cmp.Or(errors.Unwrap(err), err)) // the outer one repeats the address
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return unreached(err)
	}
	resp, err := f.client.Do(req)
	if err != nil {
		return unreached(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return newStatusError(at, resp)
	}
	n, err := io.Copy(to, io.LimitReader(resp.Body, limit+1))
	if err != nil {
		return fmt.Errorf("%s: %w", at, err)
	}
	if n > limit {
		return fmt.Errorf("%s is larger than the limit of %d MiB", at, limit>>20)
	}
	return nil
}

var sha256sum = regexp.MustCompile(`^[0-9a-f]{64}$`)

// published reads the digest of a file from an address: the digest alone, or the
// line of the file's name.
func (f *fetcher) published(ctx context.Context, url, name string) (expectation, error) {
	text, err := f.read(ctx, url)
	if err != nil {
		return expectation{}, err
	}
	at := public(f.mirrored(url))
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || !sha256sum.MatchString(fields[0]) {
			continue
		}
		if len(fields) == 1 || strings.TrimPrefix(fields[1], "*") == name {
			return expectation{fields[0], at}, nil
		}
	}
	return expectation{}, fmt.Errorf("%w: %s has no SHA-256 of %s", ErrChecksum, at, name)
}

// released are digests of what shipped drills name, one a line as sha256sum prints
// them, with the address in place of the file: "make digests" writes them.
//
//go:embed pins/releases.sha256
var released string

// digests is the file that keeps the digests of what was fetched.
func (c cache) digests() string { return filepath.Join(c.dir, "releases.sha256") }

// known is the digest that an address had before, if any.
func (f *fetcher) known(url string) (expectation, error) {
	kept, err := os.ReadFile(f.cache.digests())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return expectation{}, err
	}
	for _, list := range []struct{ lines, by string }{{released, "this reckon"}, {string(kept), f.cache.digests()}} {
		for line := range strings.Lines(list.lines) {
			if digest, of, ok := strings.Cut(strings.TrimSpace(line), "  "); ok && of == public(url) {
				return expectation{digest, list.by}, nil
			}
		}
	}
	return expectation{}, nil
}

// announce reports a digest that is trusted on first use.
func (f *fetcher) announce(url, digest string) {
	f.meter.say(PhaseTrusted, public(url)+"@sha256:"+digest)
}

// remember keeps the digest of the first time, which later ones must have. A line is
// one write, so builders side by side do not mix theirs; the first of an address counts.
func (f *fetcher) remember(url, digest string) error {
	kept, err := os.OpenFile(f.cache.digests(), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = kept.WriteString(digest + "  " + public(url) + "\n")
	return errors.Join(err, kept.Close())
}
