package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"debug/elf"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// The image must be readable through both the OCI index and Docker's manifest.json.
func TestTheImageIsFoundByOldAndNewEngines(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "image")
	if err := run([]string{"image", dir, "v1", layerFile(t, "a"), layerFile(t, "b")}); err != nil {
		t.Fatal(err)
	}
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		t.Fatal(err)
	}
	m, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	for i, ref := range []string{"localhost/reckon:v1", "localhost/reckon:latest"} {
		if got := m.Manifests[i].Annotations["io.containerd.image.name"]; got != ref {
			t.Errorf("the index names %s, want %s", got, ref)
		}
		img, err := tarball.Image(func() (io.ReadCloser, error) { return packed(t, dir), nil }, must(t, ref))
		if err != nil {
			t.Fatal(err)
		}
		id, err := img.ConfigName()
		if err != nil {
			t.Fatal(err)
		}
		same, err := index.Image(m.Manifests[i].Digest)
		if err != nil {
			t.Fatal(err)
		}
		if want, err := same.ConfigName(); err != nil || id != want {
			t.Errorf("%s is %s for docker load, and %s (%v) in the index", ref, id, want, err)
		}
		if layers, err := img.Layers(); err != nil || len(layers) != 2 {
			t.Errorf("%d layers, %v", len(layers), err)
		}
	}
}

func must(t *testing.T, ref string) *name.Tag {
	t.Helper()
	tag, err := name.NewTag(ref)
	if err != nil {
		t.Fatal(err)
	}
	return &tag
}

// layerFile writes a compressed tar archive with one file and returns its path.
func layerFile(t *testing.T, content string) string {
	t.Helper()
	var b bytes.Buffer
	zw := gzip.NewWriter(&b)
	tw := tar.NewWriter(zw)
	err := tw.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: content, Size: int64(len(content))})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(tw, content); err != nil {
		t.Fatal(err)
	}
	if err := tw.Close(); err != nil {
		t.Fatal(err)
	}
	if err := zw.Close(); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "layer.tar.gz")
	if err := os.WriteFile(file, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// packed returns a directory as a tar stream.
func packed(t *testing.T, dir string) io.ReadCloser {
	t.Helper()
	var b bytes.Buffer
	tw := tar.NewWriter(&b)
	if err := tw.AddFS(os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if err := tw.Close(); err != nil {
		t.Fatal(err)
	}
	return io.NopCloser(&b)
}

// The test binary serves as a program with module dependencies.
func TestLicencesNameEachModuleAndPrintEachTextOnce(t *testing.T) {
	t.Parallel()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if err := licences(&b, []string{program, program}); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{
		"github.com/google/go-containerregistry@v": 1,
		"\nGo\n": -1, // several times, for Go's licence and its patent grant
		"Redistribution and use in source and binary forms": -1,
		"Additional IP Rights Grant (Patents)":              1,
	} {
		if got := strings.Count(b.String(), text); got != want && (want >= 0 || got == 0) {
			t.Errorf("%q is there %d times", text, got)
		}
	}
}

func TestLicenceInReadme(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"in a file of its own": {map[string]string{"LICENSE": "MIT", "README.md": "License: see LICENSE"}, []string{"MIT"}},
		"in the readme":        {map[string]string{"README.md": "# License\nMIT", "main.go": "// no licence"}, []string{"# License\nMIT"}},
		"nowhere":              {map[string]string{"README.md": "A library"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for file, text := range c.files {
				if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := licencesIn(dir); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("%q, %v, want %q", got, err, c.want)
			}
		})
	}
}

// patchelf puts an empty segment with address 0 before all others.
func TestBuildInfoOfPatchedELF(t *testing.T) {
	t.Parallel()
	own, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(own)
	if err != nil {
		t.Fatal(err)
	}
	f, err := elf.NewFile(bytes.NewReader(raw))
	if err != nil {
		t.Skip(err)
	}
	i := slices.IndexFunc(f.Progs, func(p *elf.Prog) bool { return p.Vaddr == 0 && p.Filesz == 0 })
	if i < 0 {
		t.Skip("the linker made no such segment")
	}
	first, empty := raw[segments:][:segmentSize], raw[segments+i*segmentSize:][:segmentSize]
	kept := bytes.Clone(first)
	copy(first, empty)
	copy(empty, kept)
	program := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(program, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	if info, err := readBuildInfo(program); err != nil || len(info.Deps) == 0 {
		t.Errorf("%v, %v", info, err)
	}
}

func TestOnlyDynamicProgramsNeedLoader(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	if err := loaders(&b, []string{"/bin/sh", "/bin/sh"}); err != nil {
		t.Skip(err)
	}
	if !strings.HasPrefix(b.String(), "/lib") || strings.Count(b.String(), "\n") != 1 {
		t.Errorf("the shell's loader: %q", b.String())
	}
}

func TestNonProgramIsRejected(t *testing.T) {
	t.Parallel()
	if err := run([]string{"licences", "dist_test.go"}); err == nil {
		t.Error("no error")
	}
	if err := run([]string{"image"}); err == nil {
		t.Error("no error for missing arguments")
	}
}
