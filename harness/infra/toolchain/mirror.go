package toolchain

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
)

// Mirror redirects downloads from Host to a Location with the same layout.
type Mirror struct {
	Host     string // the original host, such as dl.k8s.io
	Location string // https://mirror.example/k8s, or for images registry.example/quay
}

// mirrorLocation matches a host with an optional scheme, login, port and path. The default scheme
// is https.
var mirrorLocation = regexp.MustCompile(`^(https?://)?([^/@]+@)?([\w.-]+|\[[\w:]+\])(:\d+)?(/[^;]*)?$`)

// ParseMirrors parses HOST=LOCATION pairs separated by commas or spaces.
func ParseMirrors(s string) ([]Mirror, error) {
	var out []Mirror
	for f := range strings.FieldsFuncSeq(s, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' }) {
		host, at, ok := strings.Cut(f, "=")
		if !ok || host == "" || strings.Contains(host, "/") || !mirrorLocation.MatchString(at) {
			return nil, fmt.Errorf("invalid mirror %q, expected HOST=LOCATION, for example dl.k8s.io=https://mirror.example/k8s",
				redactLogin(f))
		}
		out = append(out, Mirror{host, strings.TrimSuffix(at, "/")})
	}
	return out, nil
}

// mirrored rewrites a URL or image reference to use its mirror, if it has one.
func (f *fetcher) mirrored(url string) string {
	scheme, rest, ok := strings.Cut(url, "://")
	if !ok {
		scheme, rest = "", url
	}
	host, rest, _ := strings.Cut(rest, "/")
	onDockerHub := scheme == "" && !strings.ContainsAny(host, ".:") && host != "localhost"
	for _, m := range f.mirrors {
		if onDockerHub && isDockerHub(m.Host) {
			return m.Location + "/" + url
		}
		if m.Host != host {
			continue
		}
		if scheme == "" || strings.Contains(m.Location, "://") {
			return m.Location + "/" + rest
		}
		return scheme + "://" + m.Location + "/" + rest
	}
	return url
}

// isDockerHub reports whether host is one of the names of the default registry.
func isDockerHub(host string) bool {
	registry, err := name.NewRegistry(host)
	return err == nil && registry.RegistryStr() == name.DefaultRegistry
}

// imageOf returns the image to download a release from. It returns the image's former location if
// only that one has a mirror configured, so that existing mirror settings keep working.
func (f *fetcher) imageOf(r *ReleaseLocation) string {
	if r.FormerImage != "" && f.mirrored(r.Image) == r.Image && f.mirrored(r.FormerImage) != r.FormerImage {
		return r.FormerImage
	}
	return r.Image
}

// login matches the USER:PASSWORD@ part of a URL, an image reference or a HOST=LOCATION mirror
// setting.
var login = regexp.MustCompile(`^([^/:=]*=)?(\w+://)?([^/]+)@`)

// redactLogin removes the credentials from an address, so that it is safe to print or store.
func redactLogin(at string) string { return login.ReplaceAllString(at, "$1$2") }
