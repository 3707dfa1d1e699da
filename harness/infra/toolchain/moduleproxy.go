package toolchain

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/sumdb/dirhash"
)

// defaultModuleProxy is what the go command uses when GOPROXY is not set. The Makefile copies it
// from the Go distribution that builds Reckon.
var defaultModuleProxy string

// moduleProxies returns the proxies of a GOPROXY value, in order. As in Go, the list ends at
// "off" and "direct".
func moduleProxies(goproxy string) []string {
	var out []string
	for entry := range strings.FieldsFuncSeq(cmp.Or(goproxy, defaultModuleProxy), func(r rune) bool { return r == ',' || r == '|' }) {
		entry = strings.TrimSuffix(strings.TrimSpace(entry), "/")
		if entry == "off" || entry == "direct" {
			break
		}
		if !strings.Contains(entry, "://") {
			entry = "https://" + entry
		}
		out = append(out, entry)
	}
	return out
}

// moduleByProxy downloads the module's archive without the go command, from the first proxy that
// has it. It returns the archive's path and checksum.
func (s *releaseSource) moduleByProxy(ctx context.Context, f *fetcher, query, work string) (archive, sum string, err error) {
	goproxy := lookup(s.session.env, "GOPROXY")
	err = fmt.Errorf("%w, and GOPROXY=%s lists no module proxy; set GOPROXY to a proxy URL, or import a bundle",
		ErrNoGo, redactLogin(goproxy))
	archive = filepath.Join(work, "module.zip")
	for _, proxy := range moduleProxies(goproxy) {
		if sum, err = s.downloadModule(ctx, f, proxy, query, archive); err == nil || ctx.Err() != nil {
			break
		}
	}
	return archive, sum, err
}

func (s *releaseSource) downloadModule(ctx context.Context, f *fetcher, proxy, query, archive string) (sum string, err error) {
	path, err := module.EscapePath(s.component.Module)
	if err != nil {
		return "", err
	}
	base := proxy + "/" + path + "/@v/"
	version, err := resolveVersion(ctx, f, base, query)
	if err != nil {
		return "", err
	}
	escaped, err := module.EscapeVersion(version)
	if err != nil {
		return "", err
	}
	_, err = f.file(ctx, base+escaped+".zip", "", archive, func(archive string) (err error) {
		sum, err = s.moduleSum(archive, version)
		return err
	})
	return sum, err
}

// resolveVersion returns the canonical version for a query such as Istio's tag "1.31.4". Proxies
// serve archives only by canonical version.
func resolveVersion(ctx context.Context, f *fetcher, base, query string) (string, error) {
	if module.CanonicalVersion(query) == query {
		return query, nil
	}
	escaped, err := module.EscapeVersion(query)
	if err != nil {
		return "", err
	}
	url := base + escaped + ".info"
	text, err := f.read(ctx, url)
	if err != nil {
		return "", err
	}
	var info struct{ Version string }
	if err := json.Unmarshal(text, &info); err != nil || info.Version == "" || module.CanonicalVersion(info.Version) != info.Version {
		return "", fmt.Errorf("%s does not name a module version: %.80q", redactLogin(url), bytes.TrimSpace(text))
	}
	return info.Version, nil
}

// moduleSum returns the checksum of a module's archive. For the default version it must equal the
// pinned one.
func (s *releaseSource) moduleSum(archive, version string) (string, error) {
	sum, err := dirhash.HashZip(archive, dirhash.Hash1)
	if err != nil || s.component.Pin == "" || version != s.component.Default {
		return sum, err
	}
	p, err := committedPin(s.component.Pin)
	if err != nil {
		return "", err
	}
	if want := p.moduleSum(s.component.Module, version); sum != want {
		return "", fmt.Errorf("%w: it is %s, expected %s", ErrChecksumMismatch, sum, want)
	}
	return sum, nil
}
