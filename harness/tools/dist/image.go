package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/infra/toolchain/image"
)

// writeImage writes an OCI image layout to a new directory. files are the layers, as compressed tar
// archives.
func writeImage(dir, tag string, files []string) error {
	layers := make([]v1.Layer, len(files))
	for i, file := range files {
		var err error
		if layers[i], err = tarball.LayerFromFile(file); err != nil {
			return err
		}
	}
	img, err := image.New(toolchain.RunnerImageConfig(), layers...)
	if err != nil {
		return err
	}
	to, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	refs := []string{toolchain.RunnerImageRef(tag), toolchain.RunnerImageRef("latest")}
	for _, ref := range refs {
		err := to.AppendImage(img, layout.WithPlatform(v1.Platform{OS: "linux", Architecture: runtime.GOARCH}),
			layout.WithAnnotations(map[string]string{
				"org.opencontainers.image.ref.name": ref, // read by podman and skopeo
				"io.containerd.image.name":          ref, // read by containerd and Docker's containerd image store
			}))
		if err != nil {
			return err
		}
	}
	return writeDockerManifest(dir, img, refs)
}

// writeDockerManifest adds manifest.json, which `docker load` needs before version 25. It refers to
// the same blobs as the OCI layout.
func writeDockerManifest(dir string, img v1.Image, refs []string) error {
	m, err := img.Manifest()
	if err != nil {
		return err
	}
	about := tarball.Descriptor{Config: blob(m.Config.Digest), RepoTags: refs}
	for _, l := range m.Layers {
		about.Layers = append(about.Layers, blob(l.Digest))
	}
	raw, err := json.Marshal(tarball.Manifest{about})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "manifest.json"), raw, 0o644)
}

func blob(h v1.Hash) string { return filepath.Join("blobs", h.Algorithm, h.Hex) }
