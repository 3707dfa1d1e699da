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
	"strings"
	"time"
)

// fetcher gets files and images of releases. What it gets is held against the
// digest that this program carries, else against that of the first time, else
// against the one that is published beside it.
type fetcher struct {
	cache   cache
	mirrors []Mirror
	client  *http.Client
	meter   *meter
}

func (s *workshop) fetcher(m *meter) *fetcher {
	client := &http.Client{Transport: wary{cmp.Or(s.builder.Patience, 20*time.Second)}}
	return &fetcher{cache: s.cache, mirrors: s.mirrors, client: client, meter: m}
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
	out, err := os.OpenFile(to, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o755)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	err = f.get(ctx, url, io.MultiWriter(out, h))
	if err = errors.Join(err, out.Close()); err != nil {
		return "", err
	}
	digest = hex.EncodeToString(h.Sum(nil))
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
	return digest, f.remember(url, digest)
}

// expectation is a SHA-256, and who says so. The zero value expects nothing.
type expectation struct{ digest, by string }

func (e expectation) check(at, digest string) error {
	if e.digest == "" || e.digest == digest {
		return nil
	}
	return fmt.Errorf("%w: %s has SHA-256 %s, expected %s as %s has it", ErrChecksum, at, digest, e.digest, e.by)
}

// get writes what an address serves.
func (f *fetcher) get(ctx context.Context, url string, to io.Writer) error {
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
		return fmt.Errorf("%s answers %s", at, resp.Status)
	}
	if _, err := io.Copy(to, resp.Body); err != nil {
		return fmt.Errorf("%s: %w", at, err)
	}
	return nil
}

var sha256sum = regexp.MustCompile(`^[0-9a-f]{64}$`)

// published reads the digest of a file from an address: the digest alone, or the
// line of the file's name.
func (f *fetcher) published(ctx context.Context, url, name string) (expectation, error) {
	var text bytes.Buffer
	if err := f.get(ctx, url, &text); err != nil {
		return expectation{}, err
	}
	at := public(f.mirrored(url))
	for line := range strings.Lines(text.String()) {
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

// remember keeps the digest of the first time, which later ones must have. A line is
// one write, so builders side by side do not mix theirs; the first of an address counts.
func (f *fetcher) remember(url, digest string) error {
	url = public(url)
	f.meter.say(PhaseTrusted, url+"@sha256:"+digest)
	kept, err := os.OpenFile(f.cache.digests(), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = kept.WriteString(digest + "  " + url + "\n")
	return errors.Join(err, kept.Close())
}
