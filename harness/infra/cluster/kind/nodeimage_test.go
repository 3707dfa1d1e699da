package kind

import (
	"context"
	"errors"
	"strings"
	"testing"

	"sigs.k8s.io/kind/pkg/apis/config/defaults"

	"reckon.dev/reckon/harness/infra/toolchain"
)

func TestPinnedImage(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{
		"":         defaults.Image,
		"v1.37.0":  defaults.Image, // fails when kind is upgraded and the table is not
		"v1.36.4":  "kindest/node:v1.36.4@sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed",
		"v1.34.11": "kindest/node:v1.34.11@sha256:44e222ee2132dab25ff87301682f89eb82c7880ea3a1bf543bfe9708fd08d67d",
		"v1.34.3":  "kindest/node:v1.34.3@sha256:08497ee19eace7b4b5348db5c6a1591d7752b164530a36f855cb0f2bdcbadd48",
		"v1.37.2":  "kindest/node:v1.37.2",
	} {
		if got := pinnedImage(version); got != want {
			t.Errorf("%q has %s, want %s", version, got, want)
		}
	}
}

// Shipped drills run on the default version, so it needs an image that can be pulled.
func TestDefaultKubernetesHasPublishedImage(t *testing.T) {
	t.Parallel()
	if image := pinnedImage(toolchain.ComponentByName("kubernetes").Default); !strings.Contains(image, "@sha256:") {
		t.Errorf("%s is not in the table of published images", image)
	}
}

func TestNodeImageFallbacks(t *testing.T) {
	const none = `case "$1" in image) exit 1 ;; pull) `
	for name, tt := range map[string]struct {
		engine, script, version string
		build                   bool
		want, says              string
		pulls                   int
	}{
		"by digest": {"docker", none + `: > there ;; esac`, "v1.36.4", false, pinnedImage("v1.36.4"), "", 1},
		"loaded from a file": {"docker", `case "$*" in image*sha256*) exit 1 ;; image*) echo sha256:1 ;; esac`,
			"v1.36.4", false, "kindest/node:v1.36.4", "", 0},
		"podman wants a digest only": {"podman", none + `: > there ;; esac`, "v1.36.4", false,
			"docker.io/kindest/node@sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed", "", 1},
		"the line hiccups": {"docker",
			none + `[ $(cat calls | sed -n '/ pull /p' | wc -l) -gt 1 ] || { echo "TLS handshake timeout" >&2; exit 1; } ;; esac`,
			"v1.36.4", false, pinnedImage("v1.36.4"), "", 2},
		"not published, built": {"docker", none + `echo "manifest unknown" >&2; exit 1 ;; esac`, "v1.37.2",
			true, "localhost/reckon/kind-node:v1", "", 1},
		"not published": {"docker", none + `echo "manifest unknown" >&2; exit 1 ;; esac`, "v1.37.2",
			false, "", "kindest/node:v1.37.2 is not in the local image store and cannot be pulled: docker pull: exit status 1: manifest unknown (kind publishes node images for Kubernetes v1.37.0, v1.36.4, ", 1},
		"a full disk": {"docker", none + `echo "no space left on device" >&2; exit 1 ;; esac`,
			"v1.36.4", false, "", "no space left on device", 1},
		"no registry": {"docker", none + `echo "no route to host" >&2; exit 1 ;; esac`, "v1.36.4",
			false, "", "no route to host", pullAttempts},
	} {
		t.Run(name, func(t *testing.T) {
			calls := withPrograms(t, map[string]string{tt.engine: tt.script})
			image := NodeImage{KubernetesVersion: tt.version}
			if tt.build {
				image.Build = func(context.Context) (ImageArchive, error) { return ImageArchive{Ref: tt.want, Path: "/dev/null"}, nil }
			}
			got, err := image.resolve(t.Context(), engine{name: tt.engine}, func(string) {})
			switch {
			case tt.says != "":
				if !errors.Is(err, ErrNoNodeImage) || !strings.Contains(err.Error(), tt.says) || strings.Contains(err.Error(), "\n") {
					t.Errorf("error %v, want %q in one line", err, tt.says)
				}
			case err != nil && !tt.build || got.ref != tt.want: // the fake engine does not load images
				t.Errorf("%+v, %v; want %s", got, err, tt.want)
			}
			if n := strings.Count(calls(), " pull "); n != tt.pulls {
				t.Errorf("%d pulls, want %d:\n%s", n, tt.pulls, calls())
			}
		})
	}
}
