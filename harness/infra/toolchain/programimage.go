package toolchain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"reckon.dev/reckon/harness/infra/toolchain/image"
)

// ImageSpec describes an image that contains only a component's statically linked programs.
type ImageSpec struct {
	// Repository is the image name without a tag. It defaults to localhost/reckon/<component>. The
	// image is loaded into nodes, so pods must not pull it.
	Repository string
	// Programs maps paths in the image to program names. Empty means all programs in
	// /usr/local/bin.
	Programs map[string]string
	// Entrypoint defaults to the component's first program.
	Entrypoint []string
	// User is the numeric user and group. Empty means root.
	User string
}

// imageFormat must be incremented when the same inputs produce a different image.
const imageFormat = 1

// complete returns the image spec with its empty fields set to the defaults for an artifact.
func (s ImageSpec) complete(a Artifact) ImageSpec {
	s.Repository = cmp.Or(s.Repository, "localhost/reckon/"+a.Component)
	if len(s.Programs) == 0 {
		s.Programs = map[string]string{}
		for _, b := range a.Binaries {
			s.Programs["usr/local/bin/"+b.Name] = b.Name
		}
	}
	if len(s.Entrypoint) == 0 && len(a.Binaries) > 0 {
		s.Entrypoint = []string{"/usr/local/bin/" + a.Binaries[0].Name}
	}
	return s
}

// BuildImage returns an OCI archive of an artifact's programs, building it unless it is cached. The
// programs and spec determine its digest and tag.
func (b *Builder) BuildImage(ctx context.Context, a Artifact, spec ImageSpec) (Image, error) {
	s, err := b.newSession()
	if err != nil {
		return Image{}, err
	}
	spec = spec.complete(a)
	raw, err := json.Marshal(struct {
		Format   int
		Spec     ImageSpec
		Programs []Binary
		Platform string
	}{imageFormat, spec, digestsOf(a), a.Platform})
	if err != nil {
		return Image{}, err
	}
	sum := sha256.Sum256(raw)
	tag := fileName(a.Version) + "-" + hex.EncodeToString(sum[:6])
	entry := filepath.Join(s.cache.dir, "images", a.Component, tag)
	if img, err := loadImage(entry); err == nil {
		return img, nil
	}
	l, err := s.cache.lock(ctx, a.Component+"-image", a.Version, newProgressReporter(b.Progress, a.Component, a.Version))
	if err != nil {
		return Image{}, err
	}
	defer l.Release()
	if img, err := loadImage(entry); !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrCachedBinaryDamaged) {
		return img, err
	}
	err = s.cache.inTemp(a.Component+"-image", a.Version, func(dir, work string) error {
		if err := writeProgramImage(a, spec, tag, dir, work); err != nil {
			return err
		}
		return replaceDir(dir, entry)
	})
	if err != nil {
		return Image{}, err
	}
	return loadImage(entry)
}

// digestsOf returns an artifact's binaries without their local paths.
func digestsOf(a Artifact) []Binary {
	out := slices.Clone(a.Binaries)
	for i := range out {
		out[i].Path = ""
	}
	return out
}

// programImage returns an image that has the artifact's programs on top of the base layers. It
// writes their layer to layerFile, which must exist for as long as the image is used.
func programImage(a Artifact, spec ImageSpec, layerFile string, base ...v1.Layer) (v1.Image, error) {
	tree := image.NewFileTree()
	for path, program := range spec.Programs {
		from, err := a.BinaryPath(program)
		if err != nil {
			return nil, err
		}
		if err := tree.AddFile(path, 0o755, from); err != nil {
			return nil, err
		}
	}
	tree.AddDir("tmp", 0o777)
	layer, err := tree.WriteLayer(layerFile)
	if err != nil {
		return nil, err
	}
	return image.New(v1.Config{Env: []string{image.PathEnv}, Entrypoint: spec.Entrypoint, User: spec.User}, append(base, layer)...)
}

func writeProgramImage(a Artifact, spec ImageSpec, tag, dir, work string) error {
	img, err := programImage(a, spec, filepath.Join(work, "layer.tar"))
	if err != nil {
		return err
	}
	ref := spec.Repository + ":" + tag
	if err := image.WriteOCIArchive(filepath.Join(dir, imageArchive), ref, img); err != nil {
		return err
	}
	about, err := describeImage(ref, imageArchive, dir, img)
	if err != nil {
		return err
	}
	return writeJSON(filepath.Join(dir, imageInfoFile), about)
}

// Files of a cached image.
const (
	imageArchive  = "image.tar"
	imageInfoFile = "image.json"
)

// describeImage returns the metadata of the archive at rel under dir.
func describeImage(ref, rel, dir string, img v1.Image) (Image, error) {
	digest, err := img.Digest()
	if err != nil {
		return Image{}, err
	}
	id, err := img.ConfigName()
	if err != nil {
		return Image{}, err
	}
	info, err := os.Stat(filepath.Join(dir, rel))
	if err != nil {
		return Image{}, err
	}
	return Image{Ref: ref, Path: rel, Digest: digest.String(), ID: id.String(), Size: info.Size()}, nil
}

// loadImage reads a cached image. It returns ErrCachedBinaryDamaged if the image is incomplete.
func loadImage(dir string) (Image, error) {
	raw, err := os.ReadFile(filepath.Join(dir, imageInfoFile))
	if err != nil {
		return Image{}, err
	}
	var img Image
	if err := json.Unmarshal(raw, &img); err != nil {
		return Image{}, fmt.Errorf("%w: %w", ErrCachedBinaryDamaged, err)
	}
	err = img.locate(dir)
	return img, err
}
