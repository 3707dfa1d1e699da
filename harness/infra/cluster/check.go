package cluster

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
)

// validName matches a cluster name. It allows 40 characters, because node and process names add a
// suffix and a host name is limited to 63 (RFC 1123).
var validName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$`)

// CheckName returns an error if name is not a valid cluster name.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("invalid name %q: use 1 to 40 lowercase letters, digits and dashes, with no dash at either end", name)
	}
	return nil
}

// RandomName returns a valid cluster name such as "reckon-1a2b3c4d".
func RandomName() string {
	var b [4]byte
	_, _ = rand.Read(b[:]) // crypto/rand never fails since Go 1.24
	return fmt.Sprintf("reckon-%x", b)
}

// ResolveRootAndName validates the parent directory and the name of a new cluster. It makes the
// directory absolute and replaces an empty name with a random one.
func ResolveRootAndName(root, name string) (absRoot, clusterName string, err error) {
	if root == "" {
		return "", "", errors.New("the cluster's root directory is not set")
	}
	name = cmp.Or(name, RandomName())
	root, err = filepath.Abs(root)
	return root, name, cmp.Or(err, CheckName(name))
}

// MaxWorkers is the maximum number of worker nodes in a kind cluster. All nodes are containers on
// one machine. Each runs a kubelet, containerd and kube-proxy, and uses about 300 MB and 20,000
// inotify watches.
const MaxWorkers = 7

// CheckWorkers returns an error unless n is between 0 and MaxWorkers.
func CheckWorkers(n int) error {
	if n < 0 || n > MaxWorkers {
		return fmt.Errorf(
			"invalid worker count %d, expected 0 to %d: every node is a container on this machine and uses about 300 MB of memory",
			n, MaxWorkers)
	}
	return nil
}

// CheckNodeImage returns an error unless want is empty, "auto", "build" or an image reference. It
// rejects a leading dash, which the container engine would parse as a flag.
func CheckNodeImage(want string) error {
	if want == "" || want == "auto" || want == "build" {
		return nil
	}
	if _, err := name.ParseReference(want); err != nil || strings.HasPrefix(want, "-") {
		return fmt.Errorf("invalid node image %q, expected auto, build, or an image reference such as kindest/node:v1.34.2", want)
	}
	return nil
}
