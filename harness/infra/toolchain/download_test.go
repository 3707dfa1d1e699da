package toolchain

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

var widgetImage = ReleaseLocation{Image: "images.example/org/widget:{version}", ProgramPath: "bin/{program}"}

// downloadOnly publishes the widget on p and disables all other sources.
func (b *fixture) downloadOnly(p *publisher, r ReleaseLocation) {
	b.released(p, r)
	b.builder.AllowedSources = []string{FromRelease}
}

// serve starts a loopback server and returns its URL.
func serve(t *testing.T, h http.Handler) string {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.URL
}

// flaky serves the first n requests whose path contains part with fail, and all others with next.
func flaky(n int32, part string, fail http.HandlerFunc, next http.Handler) http.HandlerFunc {
	var seen atomic.Int32
	return func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, part) && seen.Add(1) <= n {
			fail(w, r)
			return
		}
		next.ServeHTTP(w, r)
	}
}

func (p *publisher) proxy(t *testing.T) http.Handler {
	t.Helper()
	target, err := url.Parse(p.url)
	if err != nil {
		t.Fatal(err)
	}
	return httputil.NewSingleHostReverseProxy(target)
}

func withStatus(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
}

func TestTransientFailuresAreRetried(t *testing.T) {
	t.Parallel()
	cut := func(w http.ResponseWriter, _ *http.Request) { startResponse(w); panic(http.ErrAbortHandler) }
	for name, c := range map[string]struct {
		fail     http.HandlerFunc
		failures int32
		retries  int
		succeeds bool
	}{
		"502 twice":      {withStatus(http.StatusBadGateway), 2, 2, true},
		"429 once":       {withStatus(http.StatusTooManyRequests), 1, 1, true},
		"cut off once":   {cut, 1, 1, true},
		"503 every time": {withStatus(http.StatusServiceUnavailable), 100, maxRetries, false},
		"404":            {http.NotFound, 100, 0, false},
	} {
		for what, part := range map[string]string{"file": "/bin/linux/", "manifest": "/manifests/", "layer": "/blobs/", "module": ".zip"} {
			t.Run(name+"/"+what, func(t *testing.T) {
				t.Parallel()
				b, p := newFixture(t), newPublisher(t)
				p.push(t, "org/widget:v1.0.0")
				p.files[binaryAt] = text(program)
				if what == "manifest" || what == "layer" {
					b.downloadOnly(p, widgetImage)
				} else {
					b.downloadOnly(p, ReleaseLocation{FileURL: binary})
				}
				mirror := serve(t, flaky(c.failures, part, c.fail, p.proxy(t)))
				b.builder.Mirrors = []Mirror{{"dl.example", mirror}, {"images.example", mirror}}
				modules := serve(t, flaky(c.failures, part, c.fail, http.FileServer(http.Dir(b.proxy))))
				b.builder.Env = append(b.builder.Env, "GOPROXY="+modules)

				a, err := b.builder.Build(t.Context(), Request{Component: "widget"})
				if got := b.events.count(PhaseRetry); (err == nil) != c.succeeds || got != c.retries {
					t.Fatalf("%d retries, want %d; error %v", got, c.retries, err)
				}
				if c.succeeds && a.Binaries[0].SHA256 != sha(program) {
					t.Errorf("the program is damaged: %+v", a.Binaries)
				}
				b.noLeftovers()
			})
		}
	}
}

func TestRetryWaits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		retryAfter string
		want       []string
	}{
		"doubles":             {"", []string{"1ms", "2ms", "4ms"}},
		"follows Retry-After": {"7", []string{"7s"}},
		"caps Retry-After":    {"3600", []string{"1m0s"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var waits []string
			m := newProgressReporter(progressFunc(func(e BuildEvent) {
				_, wait, _ := strings.Cut(e.CurrentItem, "retrying in ")
				waits = append(waits, wait)
				if len(waits) == len(c.want) {
					cancel()
				}
			}), "widget", "v1.0.0")
			s := &session{builder: &Builder{InitialRetryDelay: time.Millisecond}}
			err := s.retry(ctx, m, func() error {
				return newStatusError("file",
					&http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {c.retryAfter}}})
			})
			if err == nil || !slices.Equal(waits, c.want) {
				t.Errorf("waits %v, want %v; error %v", waits, c.want, err)
			}
		})
	}
}

// Not parallel: the keychain reads the process's environment.
func TestPublicImageIsPulledDespiteBrokenLogin(t *testing.T) {
	expired := base64.StdEncoding.EncodeToString([]byte("me:expired"))
	for name, config := range map[string]string{
		"missing credential helper": `{"credsStore": "reckon-test-missing", "comment": %q}`,
		"expired login":             `{"auths": {%q: {"auth": "` + expired + `"}}}`,
	} {
		t.Run(name, func(t *testing.T) {
			b, p := newFixture(t), newPublisher(t)
			p.push(t, "org/widget:v1.0.0")
			b.downloadOnly(p, widgetImage)
			registry := p.proxy(t)
			mirror := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Authorization") != "" {
					w.WriteHeader(http.StatusUnauthorized)
					return
				}
				registry.ServeHTTP(w, r)
			}))
			b.builder.Mirrors[1].Location = mirror
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{"config.json": fmt.Sprintf(config, strings.TrimPrefix(mirror, "http://"))})
			t.Setenv("DOCKER_CONFIG", dir)
			b.build(Request{Component: "widget"})
		})
	}
}

// pushIndex publishes the image v1.0.0 for amd64 and arm64 under the tag "multi".
func (p *publisher) pushIndex(t *testing.T) {
	t.Helper()
	p.push(t, "org/widget:v1.0.0")
	repository, err := name.NewRepository(p.host() + "/org/widget")
	if err != nil {
		t.Fatal(err)
	}
	base, err := remote.Image(repository.Tag("v1.0.0"))
	if err != nil {
		t.Fatal(err)
	}
	var index v1.ImageIndex = empty.Index
	for _, arch := range []string{"amd64", "arm64"} {
		config, err := base.ConfigFile()
		if err != nil {
			t.Fatal(err)
		}
		config.Architecture = arch
		img, err := mutate.ConfigFile(base, config)
		if err != nil {
			t.Fatal(err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: img, Descriptor: v1.Descriptor{Platform: config.Platform()}})
	}
	if err := remote.WriteIndex(repository.Tag("multi"), index); err != nil {
		t.Fatal(err)
	}
}

func TestImageDigestsAreKeptPerArchitecture(t *testing.T) {
	t.Parallel()
	p := newPublisher(t)
	p.pushIndex(t)
	s := &session{cache: cache{t.TempDir()}, mirrors: []Mirror{{"images.example", p.url}}, builder: &Builder{}}
	pull := func(tag, arch string) (string, error) {
		f := s.fetcher(newProgressReporter(nil, "widget", ""))
		f.platform = v1.Platform{OS: "linux", Architecture: arch}
		return f.fromImage(t.Context(), "images.example/org/widget:"+tag, "bin/widgetd", filepath.Join(t.TempDir(), "widgetd"))
	}
	amd, errAMD := pull("multi", "amd64")
	arm, errARM := pull("multi", "arm64")
	if err := errors.Join(errAMD, errARM); err != nil || amd == arm {
		t.Fatalf("digests %s and %s, %v", amd, arm, err)
	}
	if _, err := pull("v1.0.0", "riscv64"); err == nil || !strings.Contains(err.Error(), "this machine is riscv64") {
		t.Errorf("an image of another architecture: %v", err)
	}
	// Earlier versions stored the digest without the platform.
	for _, key := range []string{"multi#linux/arm64", "multi"} {
		writeFiles(t, s.cache.dir, map[string]string{"releases.sha256": amd + "  images.example/org/widget:" + key + "\n"})
		if _, err := pull("multi", "arm64"); !errors.Is(err, ErrChecksumMismatch) {
			t.Errorf("a wrong digest stored as %s: %v", key, err)
		}
	}
}

func TestIstiodComesFromDockerHubOrItsMirror(t *testing.T) {
	t.Parallel()
	release := istiod().Release
	ref, err := reference(strings.ReplaceAll(release.Image, "{number}", "1.31.4"))
	if err != nil || ref.Name() != name.DefaultRegistry+"/istio/pilot:1.31.4" {
		t.Errorf("the image is %v, %v", ref, err)
	}
	former, _, _ := strings.Cut(release.FormerImage, "/")
	for want, mirrors := range map[string][]Mirror{
		"istio/pilot:{number}":                    {{"images.example", "mirror.example"}},
		"mirror.example/hub/istio/pilot:{number}": {{former, "old.example"}, {name.DefaultRegistry, "mirror.example/hub"}},
		"mirror.example/mesh/pilot:{number}":      {{"istio", "mirror.example/mesh"}},
		"old.example/release/pilot:{number}":      {{former, "old.example"}},
	} {
		f := &fetcher{mirrors: mirrors}
		if got := f.mirrored(f.imageOf(release)); got != want {
			t.Errorf("with %v: %s, want %s", mirrors, got, want)
		}
	}
	f := &fetcher{mirrors: []Mirror{{name.DefaultRegistry, "mirror.example"}}}
	if got := f.mirrored(f.imageOf(&widgetImage)); got != widgetImage.Image {
		t.Errorf("a Docker Hub mirror redirects another registry's image to %q", got)
	}
}

func TestModuleProxies(t *testing.T) {
	defer func(stamped string) { defaultModuleProxy = stamped }(defaultModuleProxy)
	defaultModuleProxy = "https://default.example,direct"
	for goproxy, want := range map[string][]string{
		"":                                     {"https://default.example"},
		"https://a.example/,b.example|direct":  {"https://a.example", "https://b.example"},
		"https://a.example,off,http://example": {"https://a.example"},
		"off":                                  nil,
		"direct":                               nil,
	} {
		if got := moduleProxies(goproxy); !slices.Equal(got, want) {
			t.Errorf("GOPROXY=%s: %v, want %v", goproxy, got, want)
		}
	}
}

func TestWithoutGoATagIsResolvedByTheFirstProxyThatHasIt(t *testing.T) {
	t.Parallel()
	b, p := newFixture(t), newPublisher(t)
	b.downloadOnly(p, ReleaseLocation{FileURL: binary, ModuleVersionQuery: "{number}"})
	b.builder.GoCommand = filepath.Join(t.TempDir(), "go")
	p.files[binaryAt] = text(program)
	const pseudo = "v0.0.0-20260102030405-abcdefabcdef"
	b.publish(pseudo, widgetFiles("1.24"))
	writeFiles(t, b.proxy, map[string]string{widgetModule + "/@v/1.0.0.info": `{"Version": "` + pseudo + `"}`})

	b.builder.Env = append(b.builder.Env, "GOPROXY=off")
	if _, err := b.builder.Build(t.Context(), Request{Component: "widget"}); !errors.Is(err, ErrNoGo) ||
		!strings.Contains(err.Error(), "GOPROXY=off") {
		t.Errorf("without a proxy: %v", err)
	}
	b.builder.Env = append(b.builder.Env, "GOPROXY="+p.url+"|"+serve(t, http.FileServer(http.Dir(b.proxy))))
	wantManifests(t, b.build(Request{Component: "widget"}))
}

func wantManifests(t *testing.T, a Artifact) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(a.AssetsDir, "crds", "widget.yaml")); err != nil ||
		!strings.HasPrefix(a.Origin.ModuleChecksum, "h1:") {
		t.Errorf("%v; origin %+v", err, a.Origin)
	}
}

func TestDownloadDoesNotNeedTheModulesGoVersion(t *testing.T) {
	t.Parallel()
	b, p := newFixture(t), newPublisher(t)
	b.downloadOnly(p, ReleaseLocation{FileURL: binary})
	p.files[strings.Replace(binaryAt, "v1.0.0", "v1.1.0", 1)] = text(program)
	// The cache may be inside a module that requires a newer Go, too.
	writeFiles(t, filepath.Dir(b.builder.CacheDir), map[string]string{"go.mod": "module above\n\ngo 1.999\n"})
	wantManifests(t, b.build(Request{Component: "widget", Version: "v1.1.0"}))
	if versions, err := b.builder.AvailableVersions(t.Context(), "widget"); err != nil || !slices.Contains(versions, "v1.1.0") {
		t.Errorf("available: %v, %v", versions, err)
	}
}
