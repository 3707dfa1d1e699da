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

// fetcher downloads release files and images. It verifies each against the first available digest:
// one embedded in Reckon, one stored at the first download, or one published upstream.
type fetcher struct {
	cache   cache
	mirrors []Mirror
	client  *http.Client
	meter   *progressReporter
	// platform selects the image from a multi-platform index.
	platform v1.Platform
	// retry repeats a download after transient failures.
	retry func(ctx context.Context, download func() error) error
}

func (s *session) fetcher(m *progressReporter) *fetcher {
	client := &http.Client{Transport: guardedTransport{cmp.Or(s.builder.IdleTimeout, 20*time.Second)}}
	return &fetcher{
		cache: s.cache, mirrors: s.mirrors, client: client, meter: m,
		platform: v1.Platform{OS: runtime.GOOS, Architecture: runtime.GOARCH},
		retry:    func(ctx context.Context, download func() error) error { return s.retry(ctx, m, download) },
	}
}

// file downloads url to the executable file to, calls use on it, and returns its SHA-256. sums is
// the URL of published digests, or empty. A new digest is stored only if use succeeds. Otherwise
// the digest of an error page would block the real file forever.
func (f *fetcher) file(ctx context.Context, url, sums, to string, use func(file string) error) (digest string, err error) {
	known, err := f.knownDigest(url)
	if err != nil {
		return "", err
	}
	want := known
	if want.digest == "" && sums != "" {
		if want, err = f.publishedDigest(ctx, sums, path.Base(url)); err != nil {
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
	at := redactLogin(f.mirrored(url))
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

// Size limits of downloads, in bytes.
const (
	maxDownloadSize = 2 << 30 // a program or an archive; the largest has about 150 MB
	maxTextSize     = 1 << 20 // a list of checksums, or a module's version info
)

// expectedDigest is a SHA-256 and where it came from. The zero value accepts any digest.
type expectedDigest struct{ digest, source string }

func (e expectedDigest) check(at, digest string) error {
	if e.digest == "" || e.digest == digest {
		return nil
	}
	return fmt.Errorf("%w: %s has SHA-256 %s, expected %s (from %s)", ErrChecksumMismatch, at, digest, e.digest, e.source)
}

// get downloads url to the writer to, and fails if the body exceeds limit bytes.
func (f *fetcher) get(ctx context.Context, url string, limit int64, to io.Writer) error {
	url = f.mirrored(url)
	at := redactLogin(url)
	f.meter.send(PhaseDownload, 0, 0, at)
	unreached := func(err error) error {
		return fmt.Errorf("cannot download %s: %w", at, cmp.Or(errors.Unwrap(err), err)) // the outer error repeats the URL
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

// publishedDigest downloads the digest of the named file. url holds either a bare digest or
// sha256sum output.
func (f *fetcher) publishedDigest(ctx context.Context, url, name string) (expectedDigest, error) {
	text, err := f.read(ctx, url)
	if err != nil {
		return expectedDigest{}, err
	}
	at := redactLogin(f.mirrored(url))
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || !sha256sum.MatchString(fields[0]) {
			continue
		}
		if len(fields) == 1 || strings.TrimPrefix(fields[1], "*") == name {
			return expectedDigest{fields[0], at}, nil
		}
	}
	return expectedDigest{}, fmt.Errorf("%w: %s lists no SHA-256 for %s", ErrChecksumMismatch, at, name)
}

// pinnedDigests lists the digests of the releases that the shipped drills use, in sha256sum format
// with URLs as file names. "make digests" generates it.
//
//go:embed pins/releases.sha256
var pinnedDigests string

// digests returns the path of the file that stores the digests of earlier downloads.
func (c cache) digests() string { return filepath.Join(c.dir, "releases.sha256") }

// knownDigest returns the pinned or previously stored digest of url, if any.
func (f *fetcher) knownDigest(url string) (expectedDigest, error) {
	kept, err := os.ReadFile(f.cache.digests())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return expectedDigest{}, err
	}
	for _, list := range []struct{ lines, by string }{{pinnedDigests, "Reckon's built-in checksums"}, {string(kept), f.cache.digests()}} {
		for line := range strings.Lines(list.lines) {
			if digest, of, ok := strings.Cut(strings.TrimSpace(line), "  "); ok && of == redactLogin(url) {
				return expectedDigest{digest, list.by}, nil
			}
		}
	}
	return expectedDigest{}, nil
}

// announce tells the user that a download had no known checksum, so its digest is trusted on first
// use.
func (f *fetcher) announce(url, digest string) {
	f.meter.message(PhaseTrustOnFirstUse, redactLogin(url)+"@sha256:"+digest)
}

// remember stores the digest that later downloads of url must match. Each line is one write, so
// concurrent builders do not interleave. The first line for a URL wins.
func (f *fetcher) remember(url, digest string) error {
	kept, err := os.OpenFile(f.cache.digests(), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = kept.WriteString(digest + "  " + redactLogin(url) + "\n")
	return errors.Join(err, kept.Close())
}
