package toolchain

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
)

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
			return nil, fmt.Errorf("%q is no mirror: expected HOST=PLACE, as in dl.k8s.io=https://mirror.example/k8s", public(f))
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
	onDockerHub := scheme == "" && !strings.ContainsAny(host, ".:") && host != "localhost"
	for _, m := range f.mirrors {
		if onDockerHub && isDockerHub(m.Host) {
			return m.At + "/" + url
		}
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

// isDockerHub reports whether host is one of the names of the default registry.
func isDockerHub(host string) bool {
	registry, err := name.NewRegistry(host)
	return err == nil && registry.RegistryStr() == name.DefaultRegistry
}

// imageOf returns the release's image. The former one is used if only that has a mirror, so that
// existing mirror settings keep working.
func (f *fetcher) imageOf(r *Release) string {
	if r.FormerImage != "" && f.mirrored(r.Image) == r.Image && f.mirrored(r.FormerImage) != r.FormerImage {
		return r.FormerImage
	}
	return r.Image
}

// login finds USER:PASSWORD@ before a host, also where that follows HOST=.
var login = regexp.MustCompile(`^([^/:=]*=)?(\w+://)?([^/]+)@`)

// public is an address without its login, as it is printed and kept: logs of CI are read by many.
func public(at string) string { return login.ReplaceAllString(at, "$1$2") }
