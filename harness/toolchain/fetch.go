package toolchain

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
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

// Mirror is a place that serves what another host has, in the same layout.
type Mirror struct {
	Host string // dl.k8s.io
	At   string // https://mirror.example/k8s, or for images registry.example/quay
}

// place is a host with a path, if any; https unless it says otherwise.
var place = regexp.MustCompile(`^(https?://)?([^/@]+@)?([\w.-]+|\[[\w:]+\])(:\d+)?(/[^;]*)?$`)

// ParseMirrors reads HOST=PLACE, separated by commas or blanks.
func ParseMirrors(s string) ([]Mirror, error) {
	var out []Mirror
	for f := range strings.FieldsFuncSeq(s, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' }) {
		host, at, ok := strings.Cut(f, "=")
		if !ok || host == "" || strings.Contains(host, "/") || !place.MatchString(at) {
			return nil, fmt.Errorf("%q is no mirror: expected HOST=PLACE, as in dl.k8s.io=https://mirror.example/k8s", f)
		}
		out = append(out, Mirror{host, strings.TrimSuffix(at, "/")})
	}
	return out, nil
}

// mirrored is where an address is looked for: url with a scheme, or an image's name.
func (f *fetcher) mirrored(url string) string {
	scheme, rest, ok := strings.Cut(url, "://")
	if !ok {
		scheme, rest = "", url
	}
	host, rest, _ := strings.Cut(rest, "/")
	for _, m := range f.mirrors {
		if m.Host != host {
			continue
		}
		if scheme == "" || strings.Contains(m.At, "://") {
			return m.At + "/" + rest
		}
		return scheme + "://" + m.At + "/" + rest
	}
	return url
}

// file downloads url to an executable file and returns its SHA-256. Sums is the address of
// published digests, or empty.
func (f *fetcher) file(ctx context.Context, url, sums, to string) (digest string, err error) {
	known, err := f.known(url)
	if err != nil {
		return "", err
	}
	want := known
	if want == "" && sums != "" {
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
	if want != "" && digest != want {
		return "", fmt.Errorf("%w: %s has SHA-256 %s, expected %s", ErrChecksum, url, digest, want)
	}
	if known != "" {
		return digest, nil
	}
	return digest, f.remember(url, digest)
}

// get writes what an address serves.
func (f *fetcher) get(ctx context.Context, url string, to io.Writer) error {
	at := f.mirrored(url)
	f.meter.send(PhaseDownload, 0, 0, at)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at, nil)
	if err != nil {
		return err
	}
	resp, err := f.client.Do(req)
	if err != nil {
		return fmt.Errorf("%s cannot be had: %w", at, cmp.Or(errors.Unwrap(err), err)) // the outer one repeats the address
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
func (f *fetcher) published(ctx context.Context, url, name string) (string, error) {
	var text bytes.Buffer
	if err := f.get(ctx, url, &text); err != nil {
		return "", err
	}
	for line := range strings.Lines(text.String()) {
		fields := strings.Fields(line)
		if len(fields) == 0 || !sha256sum.MatchString(fields[0]) {
			continue
		}
		if len(fields) == 1 || strings.TrimPrefix(fields[1], "*") == name {
			return fields[0], nil
		}
	}
	return "", fmt.Errorf("%w: %s has no SHA-256 of %s", ErrChecksum, url, name)
}

// released are digests of what shipped drills name, one a line as sha256sum prints
// them, with the address in place of the file: "make digests" writes them.
//
//go:embed pins/releases.sha256
var released embed.FS

// digests is the file that keeps the digests of what was fetched.
func (c cache) digests() string { return filepath.Join(c.dir, "releases.sha256") }

// known is the digest that an address had before, or "".
func (f *fetcher) known(url string) (string, error) {
	pinned, err := released.ReadFile("pins/releases.sha256")
	if err != nil {
		return "", err
	}
	kept, err := os.ReadFile(f.cache.digests())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	for line := range bytes.Lines(append(append(pinned, '\n'), kept...)) {
		if digest, of, ok := strings.Cut(strings.TrimSpace(string(line)), "  "); ok && of == url {
			return digest, nil
		}
	}
	return "", nil
}

// remember keeps the digest of the first time, which later ones must have. A line is
// one write, so builders side by side do not mix theirs; the first of an address counts.
func (f *fetcher) remember(url, digest string) error {
	f.meter.say(PhaseTrusted, url+"@sha256:"+digest)
	kept, err := os.OpenFile(f.cache.digests(), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = kept.WriteString(digest + "  " + url + "\n")
	return errors.Join(err, kept.Close())
}
