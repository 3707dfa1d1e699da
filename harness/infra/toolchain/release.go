package toolchain

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/mod/module"
)

// ReleaseLocation locates a component's upstream binaries, published as files or in an image. Its strings
// may contain {version}, {number} (the version without "v"), {arch} and {program}.
type ReleaseLocation struct {
	FileURL            string        // URL of a binary, or of a .tar.gz that contains it
	Image              string        // reference of an image that contains the binary
	ProgramPath        string        // the program's path in the archive or image
	ChecksumsURL       string        // URL of the SHA-256 or a sha256sum list; may contain {file}; empty if unpublished
	ModuleVersionQuery string        // the version's name in the module proxy, if different; may hold {number}
	Edits              []SourcePatch // binary equivalents of Component.Edits; Old and New have equal length

	// LatestURL is a file that names the newest release. {-line} is empty, or a minor version such as "-1.34".
	LatestURL string
	// FormerImage is where the image used to be published. It is only fetched from a mirror.
	FormerImage string
}

// hasVersion reports whether upstream binaries can exist for version. Pseudo-versions have none.
func (r *ReleaseLocation) hasVersion(version string) bool {
	return r != nil && !module.IsPseudoVersion(version)
}

// releaseSource downloads upstream binaries. It takes the manifests from the Go module, the only
// location that has them for every version.
type releaseSource struct{ compilation }

// Identify returns the cache identity of a download, which depends on the version and the binary
// patches. Checksums ensure that a release's files never change.
func (s *releaseSource) Identify() (sourceIdentity, error) {
	return sourceIdentity{Version: s.version, Kind: FromRelease, Inputs: []string{fmt.Sprint(s.edits())}}, nil
}

// edits returns the binary patches to apply, or nil if the request skips edits.
func (s *releaseSource) edits() []SourcePatch {
	if len(s.component.Edits) == 0 {
		return nil
	}
	return s.component.Release.Edits
}

// Make downloads and patches the component's binaries, and adds assets such as CRDs from its Go
// module.
func (s *releaseSource) Make(ctx context.Context, dir, work string) (Origin, error) {
	f := s.session.fetcher(s.meter)
	origin := Origin{Kind: FromRelease, Edits: s.edits()}
	seen := map[string]string{} // digests by URL
	for _, p := range s.component.Programs {
		to := filepath.Join(dir, "bin", p.Name)
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return Origin{}, err
		}
		from, digest, err := s.program(ctx, f, p.Name, to, work, seen)
		if err != nil {
			return Origin{}, err
		}
		if _, again := seen[from]; !again {
			seen[from] = digest
			origin.Downloads = append(origin.Downloads, from+"@sha256:"+digest)
		}
	}
	if err := s.patch(filepath.Join(dir, "bin")); err != nil {
		return Origin{}, err
	}
	sum, err := s.moduleAssets(ctx, f, dir, work)
	if err != nil {
		return Origin{}, err
	}
	if sum != "" {
		origin.Module, origin.ModuleChecksum = s.component.Module, sum
	}
	return origin, nil
}

// patch applies the edits to the downloaded binaries.
func (s *releaseSource) patch(bin string) error {
	for _, e := range s.edits() {
		file := filepath.Join(bin, e.File)
		program, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if n := bytes.Count(program, []byte(e.Old)); n != 1 || len(e.Old) != len(e.New) {
			return fmt.Errorf("cannot patch %s %s: it contains %q %d times, expected once (the patch %s)",
				e.File, s.version, e.Old, n, e.Reason)
		}
		if err := os.WriteFile(file, bytes.Replace(program, []byte(e.Old), []byte(e.New), 1), 0o755); err != nil {
			return err
		}
	}
	return nil
}

// program downloads one binary to the path to, and returns the URL and digest of its source.
func (s *releaseSource) program(ctx context.Context, f *fetcher, name, to, work string,
	seen map[string]string) (from, digest string, err error) {
	r := s.component.Release
	in := s.fill(r.ProgramPath, name)
	if r.Image != "" {
		ref := s.fill(f.imageOf(r), name)
		digest, err = f.fromImage(ctx, ref, in, to)
		return ref, digest, err
	}
	url := s.fill(r.FileURL, name)
	if in == "" {
		use := isProgram
		if r.ChecksumsURL != "" { // the published digest already verifies it
			use = func(string) error { return nil }
		}
		digest, err = f.file(ctx, url, s.sums(url, name), to, use)
		return url, digest, err
	}
	archive := filepath.Join(work, path.Base(url))
	unpack := func(archive string) error { return fromArchive(archive, in, to) }
	digest = seen[url]
	if digest != "" {
		return url, digest, unpack(archive)
	}
	digest, err = f.file(ctx, url, s.sums(url, name), archive, unpack)
	return url, digest, err
}

// isProgram returns an error if file is not a complete executable, such as an error page or a
// truncated download. kwok publishes no digest that would detect this.
func isProgram(file string) error {
	data, err := os.ReadFile(file)
	if err != nil || bytes.HasPrefix(data, []byte("#!")) {
		return err
	}
	// This reads the section table and names, which linkers put at the end of the file.
	f, err := elf.NewFile(bytes.NewReader(data))
	size := uint64(len(data))
	if err != nil || slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Off+p.Filesz > size }) {
		return fmt.Errorf("the download (%d bytes) is not a complete executable; it starts with %q", size, data[:min(size, 24)])
	}
	return nil
}

func (s *releaseSource) sums(url, program string) string {
	return strings.ReplaceAll(s.fill(s.component.Release.ChecksumsURL, program), "{file}", url)
}

func (s *releaseSource) fill(text, program string) string {
	return strings.NewReplacer("{version}", s.version, "{number}", strings.TrimPrefix(s.version, "v"),
		"{arch}", runtime.GOARCH, "{program}", program).Replace(text)
}

// fromArchive extracts one file from a .tar.gz.
func fromArchive(archive, name, to string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	found, err := fromTar(z, name, to)
	if err == nil && !found {
		err = fmt.Errorf("the archive does not contain %s", name)
	}
	return err
}

// fromTar extracts the named file from a tar stream as an executable, and reports whether it was
// found.
func fromTar(r io.Reader, name, to string) (bool, error) {
	for t := tar.NewReader(r); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if path.Clean("/"+h.Name) != "/"+name || h.Typeflag != tar.TypeReg {
			continue
		}
		return true, writeFile(t, to, 0o755)
	}
}
