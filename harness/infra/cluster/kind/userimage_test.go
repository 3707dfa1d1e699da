package kind

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"

	"reckon.dev/reckon/harness/infra/cluster"
)

func TestInvalidImageReferenceNeverReachesTheEngine(t *testing.T) {
	for _, ref := range []string{"", "-q", "--help", "two words", "${IMAGE}", "app@sha256:short"} {
		_, err := engine{"not-installed"}.obtainImage(t.Context(), ref)
		expectImageError(t, err, "not a valid image reference")
	}
}

func expectImageError(t *testing.T, err error, reason string) {
	t.Helper()
	got, ok := errors.AsType[*cluster.ImageError](err)
	if !ok || !strings.Contains(strings.ToLower(got.Reason), reason) || strings.Contains(got.Reason, "\n") {
		t.Errorf("got %v, want an ImageError with %q", err, reason)
	}
}

// must returns value. The images of these tests are in memory or in their own files.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// serveRegistry serves images by tag and digest on loopback, to the user "user" with the password "secret".
func serveRegistry(t *testing.T, images map[string]v1.Image) (host string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "user" || password != "secret" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		wanted := path.Base(r.URL.Path)
		for tag, img := range images {
			layer := must(img.Layers())[0]
			switch wanted {
			case "v2":
			case tag, must(img.Digest()).String():
				w.Header().Set("Content-Type", string(must(img.MediaType())))
				_, _ = w.Write(must(img.RawManifest()))
			case must(img.ConfigName()).String():
				_, _ = w.Write(must(img.RawConfigFile()))
			case must(layer.Digest()).String():
				content := must(layer.Compressed())
				_, _ = io.Copy(w, content)
				content.Close()
			default:
				continue
			}
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}`)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// testUserImages pulls and loads a variant of hello that no node has, and returns its name for pods.
func testUserImages(t *testing.T, c *Cluster, hello v1.Image) string {
	config := must(hello.ConfigFile()).DeepCopy()
	config.Author = c.Name()
	native := must(mutate.ConfigFile(hello, config.DeepCopy()))
	config.Architecture = "s390x"
	host := serveRegistry(t, map[string]v1.Image{"native": native, "foreign": must(mutate.ConfigFile(hello, config))})
	repository := host + "/shop"
	t.Cleanup(func() {
		if _, err := c.engine.run(context.WithoutCancel(t.Context()), "rmi", repository+":native", repository+":foreign"); err != nil {
			t.Error(err)
		}
	})
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	_, err := c.LoadUserImage(t.Context(), repository+":native")
	expectImageError(t, err, "auth")
	credentials := fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, host, base64.StdEncoding.EncodeToString([]byte("user:secret")))
	if err := os.WriteFile(filepath.Join(dir, "config.json"), []byte(credentials), 0o600); err != nil {
		t.Fatal(err)
	}
	for ref, reason := range map[string]string{
		repository + ":missing": "manifest unknown", repository + ":foreign": "built for linux/s390x",
		"sha256:" + strings.Repeat("0", 64): "no such image",
	} {
		_, err := c.LoadUserImage(t.Context(), ref)
		expectImageError(t, err, reason)
	}
	digest := "@" + must(native.Digest()).String()
	refs := []string{repository + ":native", repository + digest, repository + ":native" + digest}
	names := make([]string, len(refs))
	var loads sync.WaitGroup
	for i, ref := range refs {
		loads.Go(func() {
			var err error
			names[i], err = c.LoadUserImage(t.Context(), ref)
			if err != nil {
				t.Error(err)
			}
		})
	}
	loads.Wait()
	if names[0] == "" || names[1] != names[0] || names[2] != names[0] {
		t.Fatalf("%q have the names %q, want the same", refs, names)
	}
	// A second import would bring the image back to this node, which runs no pod of the test.
	ctr := []string{"exec", c.Name() + "-control-plane", "ctr", "--namespace=k8s.io", "images"}
	must(c.engine.run(t.Context(), append(ctr, "rm", names[0])...))
	if byID, err := c.LoadUserImage(t.Context(), must(c.engine.imageID(t.Context(), refs[0]))); err != nil || byID != names[0] {
		t.Errorf("by ID: got %q, %v, want %q", byID, err, names[0])
	}
	if strings.Contains(must(c.engine.run(t.Context(), append(ctr, "ls", "--quiet")...)), names[0]) {
		t.Error("the image was imported twice")
	}
	return names[0]
}
