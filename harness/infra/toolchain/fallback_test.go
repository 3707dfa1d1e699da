package toolchain

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// withUnreachableReleases gives the widget a release on a closed loopback port, and sets no sources.
func (b *fixture) withUnreachableReleases(r ReleaseLocation, hasConda bool) *Component {
	// A socket that is bound but does not listen refuses connections, and no other test can take its port.
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { _ = syscall.Close(fd) })
	bindErr := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})
	bound, err := syscall.Getsockname(fd)
	if err := errors.Join(bindErr, err); err != nil {
		b.t.Fatal(err)
	}
	closed := (&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: bound.(*syscall.SockaddrInet4).Port}).String()

	c := widget()
	c.Assets, c.Release, c.CompileTime = nil, &r, time.Minute
	c.CondaPackages, c.CondaVersion = map[string][]string{"widget-server": {"widgetd"}}, c.Default
	b.builder.Components, b.builder.AllowedSources = []Component{c}, nil
	b.builder.Mirrors = []Mirror{{"dl.example", "http://" + closed}, {"images.example", "http://" + closed}}
	tools := b.t.TempDir()
	b.builder.Env = append(b.builder.Env, "RECKON_SOURCE=", "RECKON_FROM=", "PATH="+tools)
	if hasConda {
		script := strings.Replace(client, "\n", "\nPATH=/usr/bin:/bin\n", 1)
		if err := os.WriteFile(filepath.Join(tools, "micromamba"), []byte(script), 0o755); err != nil {
			b.t.Fatal(err)
		}
	}
	return &b.builder.Components[0]
}

func TestOtherSourcesTakeOverWithoutAnySetting(t *testing.T) {
	t.Parallel()
	file, image := ReleaseLocation{FileURL: binary}, ReleaseLocation{Image: "images.example/widget:{version}", ProgramPath: "bin/{program}"}
	for name, c := range map[string]struct {
		release  ReleaseLocation
		hasConda bool
		want     string
		forecast Forecast
	}{
		"a file with micromamba":    {file, true, FromConda, Forecast{TriesRelease: true}},
		"an image with micromamba":  {image, true, FromConda, Forecast{TriesRelease: true}},
		"a file without micromamba": {file, false, FromModule, Forecast{TriesRelease: true, CompileTime: time.Minute}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, req := newFixture(t), Request{Component: "widget"}
			b.withUnreachableReleases(c.release, c.hasConda)
			if got := b.builder.Forecast(req); got != c.forecast {
				t.Errorf("forecast %+v, want %+v", got, c.forecast)
			}
			if got, retries := b.build(req).Origin.Kind, b.events.count(PhaseRetry); got != c.want || retries != 1 {
				t.Errorf("got it from %s after %d retries, want %s after 1", got, retries, c.want)
			}
			b.noLeftovers()
		})
	}
}

func TestTheFailedDownloadLeadsIfNothingCanBeCompiled(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	b.withUnreachableReleases(ReleaseLocation{FileURL: binary}, false).ModuleRefusal = "it has no module"
	_, err := b.builder.Build(t.Context(), Request{Component: "widget"})
	if !errors.Is(err, syscall.ECONNREFUSED) || !strings.HasPrefix(err.Error(), "widget v1.0.0: cannot download ") ||
		!strings.Contains(err.Error(), "RECKON_MIRRORS") || !strings.Contains(err.Error(), ErrNoConda.Error()) {
		t.Errorf("got %v", err)
	}
}
