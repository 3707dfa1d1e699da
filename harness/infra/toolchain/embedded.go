package toolchain

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
)

// own holds the sources of Reckon's helper programs for images. They are embedded so that they can
// be built without a checkout.
//
//go:embed own
var own embed.FS

// ignoreBuildTag starts embedded sources that import modules outside Reckon's go.mod. It hides them
// from Reckon's own build and is stripped when they are extracted.
const ignoreBuildTag = "//go:build ignore\n"

// embeddedSource compiles a program whose sources are embedded in Reckon. Its dependency versions
// come from a go.mod and go.sum under pins/.
type embeddedSource struct{ compilation }

// Identify returns a cache identity that is based on a hash of the embedded sources, go.mod and
// go.sum.
func (s *embeddedSource) Identify() (sourceIdentity, error) {
	sum, err := s.hash()
	return sourceIdentity{Version: s.version, Kind: FromReckon, Inputs: []string{sum}}, err
}

func (s *embeddedSource) hash() (string, error) {
	p, err := s.pin()
	if err != nil {
		return "", err
	}
	h := sha256.New()
	fmt.Fprintf(h, "%x %x\n", sha256.Sum256(p.mod), sha256.Sum256(p.sum))
	err = s.each(func(name string, text []byte) error {
		fmt.Fprintf(h, "%q %x\n", name, sha256.Sum256(text))
		return nil
	})
	return hex.EncodeToString(h.Sum(nil)), err
}

func (s *embeddedSource) pin() (pin, error) {
	if s.component.Pin != "" {
		return committedPin(s.component.Pin)
	}
	return pin{mod: []byte("module " + s.component.packages()[0] + "\n\ngo 1.26\n")}, nil
}

// Make extracts the embedded sources to work and compiles them into dir.
func (s *embeddedSource) Make(ctx context.Context, dir, work string) (Origin, error) {
	if err := s.findGo(ctx); err != nil {
		return Origin{}, err
	}
	p, err := s.pin()
	if err != nil {
		return Origin{}, err
	}
	if err := s.requireGo(ctx, p.mod); err != nil {
		return Origin{}, err
	}
	src := filepath.Join(work, "source")
	if err := p.write(src); err != nil {
		return Origin{}, err
	}
	err = s.each(func(name string, text []byte) error {
		return writeFile(bytes.NewReader(bytes.TrimPrefix(text, []byte(ignoreBuildTag))), filepath.Join(src, name), 0o644)
	})
	if err != nil {
		return Origin{}, err
	}
	sum, err := s.hash()
	if err != nil {
		return Origin{}, err
	}
	ldflags := s.component.ldflags("", "")
	origin := Origin{Kind: FromReckon, Module: s.component.Module, DirContentHash: sum,
		ModuleChecksum: p.moduleSum(s.component.Module, s.version), LinkerFlags: ldflags}
	return origin, s.compile(ctx, src, s.component.packages(), []string{"-ldflags=" + ldflags}, dir, work)
}

// each calls do for every source file, in lexical order.
func (s *embeddedSource) each(do func(name string, text []byte) error) error {
	files := s.component.Sources
	if files == nil {
		var err error
		if files, err = fs.Sub(own, path.Join("own", s.component.Name)); err != nil {
			return err
		}
	}
	return fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return do(name, text)
	})
}
