package toolchain

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"reckon.dev/reckon/harness/infra/toolchain/image"
)

// The runner image contains the reckon binary and a prefilled component cache.
const (
	// RunnerRepository is the runner image's default local name.
	RunnerRepository = "localhost/reckon"
	runnerProgram    = "/usr/bin/reckon"
	runnerCache      = "/usr/lib/reckon"
)

// RunnerImageConfig returns the runner image's configuration. It runs as a non-root user and supports a
// read-only root file system: clusters and temporary files use /tmp, and results and the user's
// drills use /work.
func RunnerImageConfig() v1.Config {
	return v1.Config{
		User:       "65532:65532",
		Env:        []string{image.PathEnv},
		Entrypoint: []string{runnerProgram, "--cache=" + runnerCache, "--clusters=/tmp/clusters"},
		Cmd:        []string{"--help"},
		WorkingDir: "/work",
		Volumes:    map[string]struct{}{"/tmp": {}, "/work": {}},
	}
}

// RunnerImageRef returns the runner image reference for a Reckon version. It replaces "+", which is
// invalid in tags.
func RunnerImageRef(version string) string {
	return RunnerRepository + ":" + strings.ReplaceAll(version, "+", "-")
}

// WriteRunnerImage writes a runner image in `docker save` format. Each component is a separate layer, so
// that registries and nodes can reuse unchanged ones.
func WriteRunnerImage(w io.Writer, ref, reckon string, artifacts []Artifact) error {
	tag, err := name.NewTag(ref)
	if err != nil {
		return err
	}
	trees, err := runnerTrees(reckon, artifacts)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "reckon-image")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	layers := make([]v1.Layer, len(trees))
	for i, t := range trees {
		if layers[i], err = t.WriteLayer(filepath.Join(scratch, strconv.Itoa(i))); err != nil {
			return err
		}
	}
	img, err := image.New(RunnerImageConfig(), layers...)
	if err != nil {
		return err
	}
	return tarball.Write(tag, img, w)
}

func runnerTrees(reckon string, artifacts []Artifact) ([]*image.FileTree, error) {
	var out []*image.FileTree
	programs := []string{reckon}
	for _, a := range artifacts {
		t := image.NewFileTree()
		err := a.files(func(name, file string, _ fs.FileInfo) error {
			return t.AddFile(path.Join(runnerCache, name), 0o755, file)
		})
		if err != nil {
			return nil, err
		}
		out = append(out, t)
		for _, b := range a.Binaries {
			programs = append(programs, b.Path)
		}
	}
	own := image.NewFileTree()
	for volume := range RunnerImageConfig().Volumes {
		own.AddDir(volume, 0o777)
	}
	return append(out, own), errors.Join(own.AddLibraries("/", programs), own.AddFile(runnerProgram, 0o755, reckon))
}
