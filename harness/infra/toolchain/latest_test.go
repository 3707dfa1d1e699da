package toolchain

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The test is not parallel, because a fork elsewhere would keep the conda client open for writing.
func TestLatestRelease(t *testing.T) {
	const list = "/" + widgetModule + "/@v/list"
	p := newPublisher(t)
	p.files[list] = text("v1.9.2\nv1.10.1 2026-01-02T03:04:05Z\nv1.9.10\nv1.11.0-rc1\nv2.0.0+incompatible\n")
	p.files["/garbled"+list] = text("v1.9.2\nService down\n")
	p.files["/empty"+list] = text("")
	p.files["/page"+list] = text("<html>Log in</html>")
	p.files["/broken"+list] = withStatus(http.StatusBadGateway)
	p.files["/stable.txt"], p.files["/stable-1.9.txt"] = text("v1.12.1\n"), text("v1.9.11")
	for _, tag := range []string{"1.9.3", "1.12.0", "1.13.0-distroless", "1.14", "latest"} {
		p.push(t, "widget:"+tag)
	}
	closed := httptest.NewServer(nil)
	closed.Close()
	image := &ReleaseLocation{Image: "images.example/widget:{number}"}
	files := &ReleaseLocation{FileURL: binary, LatestURL: "https://dl.example/stable{-line}.txt"}
	tagless := &ReleaseLocation{Image: image.Image, ModuleVersionQuery: "{number}"}

	for name, c := range map[string]struct {
		sources, line, goproxy, conda string
		release                       *ReleaseLocation
		want, wantErr                 string
	}{
		"module":                 {sources: "module", want: "v1.10.1"},
		"line":                   {sources: "module", line: "v1.9", want: "v1.9.10"},
		"only pre-releases":      {sources: "module", line: "v1.11", wantErr: "no matching release in source module; the newest release is v1.10.1"},
		"second proxy":           {sources: "module", goproxy: p.url + "/none," + p.url, want: "v1.10.1"},
		"failing first proxy":    {sources: "module", goproxy: p.url + "/broken," + p.url, wantErr: "HTTP 502"},
		"optional first proxy":   {sources: "module", goproxy: p.url + "/broken|" + p.url, want: "v1.10.1"},
		"unreachable proxy":      {sources: "module", goproxy: closed.URL, wantErr: "cannot download " + closed.URL + list},
		"garbled list":           {sources: "module", goproxy: p.url + "/garbled", wantErr: "is not a list of versions"},
		"empty list":             {sources: "module", goproxy: p.url + "/empty", wantErr: "is not a list of versions"},
		"login page":             {sources: "module", goproxy: p.url + "/page", wantErr: "a web page"},
		"no proxy":               {sources: "module", goproxy: "off", wantErr: "GOPROXY=off"},
		"image tags":             {sources: "release", release: image, want: "v1.12.0"},
		"newest of all sources":  {sources: "release,module", release: image, line: "v1.9", want: "v1.9.10"},
		"one source fails":       {sources: "release,module", release: image, goproxy: closed.URL, wantErr: "source module"},
		"tags are not modules":   {sources: "release,module", release: tagless, line: "v1.9", want: "v1.9.3"},
		"download host":          {sources: "release", release: files, want: "v1.12.1"},
		"line on download host":  {sources: "release", release: files, line: "v1.9", want: "v1.9.11"},
		"unknown line":           {sources: "release", release: files, line: "v1.99", wantErr: "no matching release"},
		"host without a list":    {sources: "release", release: &ReleaseLocation{FileURL: binary}, want: "v1.10.1"},
		"mamba":                  {sources: "conda-forge", conda: `{"result":{"pkgs":[{"version":"1.2.3"},{"version":"1.3.0rc1"}]}}`, want: "v1.2.3"},
		"conda":                  {sources: "conda-forge", conda: `{"widget-server":[{"version":"1.2.4"}]}`, want: "v1.2.4"},
		"conda fails":            {sources: "conda-forge,module", conda: "offline", wantErr: "found no package widget-server: offline"},
		"conda is not installed": {sources: "conda-forge,module", want: "v1.10.1"},
	} {
		t.Run(name, func(t *testing.T) {
			b, w, tools := newFixture(t).builder, widget(), t.TempDir()
			w.Release, w.CondaPackages = c.release, map[string][]string{"widget-server": {"widgetd"}}
			b.Components, b.AllowedSources = []Component{w}, strings.Split(c.sources, ",")
			b.Mirrors = []Mirror{{"dl.example", p.url}, {"images.example", p.host()}}
			b.Env = append(b.Env, "PATH="+tools, "GOPROXY="+cmp.Or(c.goproxy, p.url))
			if c.conda != "" {
				if err := os.WriteFile(filepath.Join(tools, "conda"), []byte("#!/bin/sh\necho '"+c.conda+"'"), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			got, err := b.LatestRelease(t.Context(), "widget", c.line)
			if got != c.want || err != nil && (c.wantErr == "" || !strings.Contains(err.Error(), c.wantErr)) {
				t.Errorf("got %q, %v; want %q, %q", got, err, c.want, c.wantErr)
			}
		})
	}
}
