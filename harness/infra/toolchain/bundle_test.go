package toolchain

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func TestABundleIsAllThatAnotherMachineNeeds(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	a := b.build(Request{Component: "widget"})
	var bundle bytes.Buffer
	if err := ExportBundle(&bundle, []Artifact{a}); err != nil {
		t.Fatal(err)
	}
	whole := bundle.Bytes()
	other := &Builder{CacheDir: t.TempDir(), Components: b.builder.Components, GoCommand: filepath.Join(t.TempDir(), "go"),
		AllowedSources: b.builder.AllowedSources, Env: []string{"GOPROXY=off"}}
	got, err := other.ImportBundle(t.Context(), bytes.NewReader(whole))
	if err != nil || len(got) != 1 || got[0].CacheKey != a.CacheKey {
		t.Fatalf("%+v, %v", got, err)
	}
	again, err := other.Build(t.Context(), Request{Component: "widget"})
	if err != nil || again.Verify(t.Context()) != nil || again.AssetsDir == "" {
		t.Errorf("%+v, %v", again, err)
	}
	for name, bad := range map[string][]byte{"cut": whole[:len(whole)/2], "something else": []byte("hello"), "empty": nil} {
		fresh := &Builder{CacheDir: t.TempDir(), Components: b.builder.Components}
		if _, err := fresh.ImportBundle(t.Context(), bytes.NewReader(bad)); !errors.Is(err, ErrInvalidBundle) {
			t.Errorf("%s: error %v, want %v", name, err, ErrInvalidBundle)
		}
		if left, _ := filepath.Glob(filepath.Join(fresh.CacheDir, "bin", "*")); len(left) > 0 {
			t.Errorf("%s: left %v", name, left)
		}
	}
}

func TestBundlesWorkWithoutIPv6(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hasGo bool
		want  string // the error on the other machine
	}{
		"exported with Go":    {true, ""},
		"exported without Go": {false, "listens on ::1, which this machine does not have"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, p := newFixture(t), newPublisher(t)
			b.released(p, ReleaseLocation{FileURL: binary, Edits: []SourcePatch{{File: "widgetd", Old: "0.0.0.0:%d", New: "[00::1]:%d"}}})
			b.builder.Components[0].Edits = []SourcePatch{{File: "cmd/widget/main.go", Old: "println(gear", New: `println("edited", gear`}}
			b.builder.hasIPv6Loopback = func() bool { return true }
			p.files[binaryAt] = text(program)
			noGo := filepath.Join(t.TempDir(), "go")
			if !c.hasGo {
				b.builder.GoCommand = noGo
				b.builder.Env = append(b.builder.Env, "GOPROXY="+serve(t, http.FileServer(http.Dir(b.proxy))))
			}
			req := Request{Component: "widget"}
			b.build(req) // the downloaded variant in the cache must not be preferred
			a, err := b.builder.BuildPortable(t.Context(), req)
			if err != nil || a.NeedsIPv6() == c.hasGo {
				t.Fatalf("origin %+v, %v", a.Origin, err)
			}
			var bundle bytes.Buffer
			if err := ExportBundle(&bundle, []Artifact{a}); err != nil {
				t.Fatal(err)
			}
			other := *b.builder
			other.CacheDir, other.GoCommand, other.hasIPv6Loopback = t.TempDir(), noGo, func() bool { return false }
			if _, err := other.ImportBundle(t.Context(), &bundle); err != nil {
				t.Fatal(err)
			}
			if _, err := other.Build(t.Context(), req); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("error %v, want %q", err, c.want)
			}
		})
	}
}

// packedFile is a file of a test bundle. A size above that of the content is only declared.
type packedFile struct {
	name, content string
	size          int64
}

const testEntry = "bin/widget/v1.0.0-aaaaaaaaaaaa/"

// validBundle returns the files of a bundle. The manifest is the last one.
func validBundle() []packedFile {
	return []packedFile{
		{name: testEntry + "assets/crd.yaml", content: "crd"},
		{name: testEntry + "bin/widgetd", content: "program"},
		{name: testEntry + manifest,
			content: fmt.Sprintf(`{"component": "widget", "version": "v1.0.0", "key": %q, "assets": "assets", "size": 10,
			"binaries": [{"name": "widgetd", "path": "bin/widgetd", "sha256": %q, "size": 7}]}`, strings.Repeat("a", 64), sha("program"))},
	}
}

func packBundle(t testing.TB, files []packedFile) io.Reader {
	t.Helper()
	var plain bytes.Buffer
	w := tar.NewWriter(&plain)
	for _, f := range files {
		if err := w.WriteHeader(&tar.Header{Name: f.name, Mode: 0o755, Size: max(f.size, int64(len(f.content)))}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, f.content); err != nil {
			t.Fatal(err)
		}
	}
	_ = w.Close() // fails if a size was only declared
	z, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(z.EncodeAll(plain.Bytes(), nil))
}

func TestEditedBundlesAreRefused(t *testing.T) {
	t.Parallel()
	with := func(f packedFile) []packedFile { return append(validBundle(), f) }
	edited := func(old, text string) []packedFile {
		files := validBundle()
		files[2].content = strings.Replace(files[2].content, cmp.Or(old, files[2].content), text, 1)
		return files
	}
	for name, c := range map[string]struct {
		files []packedFile
		want  string
	}{
		"not edited":           {validBundle(), ""},
		"an unlisted file":     {with(packedFile{name: testEntry + "bin/extra"}), `manifest.json does not list "bin/extra"`},
		"an added asset":       {with(packedFile{name: testEntry + "assets/extra", content: "x"}), "have 11 bytes, but manifest.json lists 10"},
		"a removed asset":      {validBundle()[1:], "have 7 bytes"},
		"a duplicate":          {with(validBundle()[1]), "twice"},
		"a file outside":       {with(packedFile{name: "bin/a/b/../../../../x"}), "unexpected file"},
		"a huge file":          {with(packedFile{name: testEntry + "assets/huge", size: maxBundleSize}), "limit of 16 GiB"},
		"a huge manifest":      {edited("{", "{"+strings.Repeat(" ", maxManifestSize)), "limit of 1 MiB"},
		"no manifest":          {validBundle()[:2], "manifest.json is missing"},
		"an empty manifest":    {edited("", "{}"), "invalid component"},
		"a null manifest":      {edited("", "null"), "invalid component"},
		"a short key":          {edited(strings.Repeat("a", 64), "aa"), "invalid key"},
		"a path as version":    {edited("v1.0.0", "../v1.0.0"), "invalid version"},
		"another version":      {edited("v1.0.0", "v2.0.0"), "describes bin/widget/v2.0.0-"},
		"a program outside":    {edited("bin/widgetd", "../../../widgetd"), "not inside"},
		"assets outside":       {edited(`: "assets"`, `: ".."`), "not inside"},
		"a different checksum": {edited(sha("program"), sha("other")), "has SHA-256"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := &fixture{t: t, builder: &Builder{CacheDir: t.TempDir()}}
			_, err := b.builder.ImportBundle(t.Context(), packBundle(t, c.files))
			if errors.Is(err, ErrInvalidBundle) != (c.want != "") || (err == nil) != (c.want == "") ||
				!strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("error %v, want %q", err, c.want)
			}
			if added, _ := filepath.Glob(filepath.Join(b.builder.CacheDir, "bin", "*")); (len(added) == 0) != (c.want != "") {
				t.Errorf("the cache has %v", added)
			}
			b.noLeftovers()
		})
	}
}

func FuzzManifestStaysInTheCache(f *testing.F) {
	f.Add(validBundle()[2].content)
	f.Add("{}")
	f.Fuzz(func(t *testing.T, text string) {
		a, err := parseManifest([]byte(text))
		if err != nil {
			return
		}
		if dir := (cache{}).entryDir(a.Component, a.Version, a.CacheKey); !filepath.IsLocal(dir) || strings.Count(dir, "/") != 2 {
			t.Errorf("the entry's directory is %q", dir)
		}
	})
}
