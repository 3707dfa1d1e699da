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

// A runner is an image with reckon and components in its cache.
const (
	// RunnerRepository is its name until somebody pushes it elsewhere.
	RunnerRepository = "localhost/reckon"
	runnerProgram    = "/usr/bin/reckon"
	runnerCache      = "/usr/lib/reckon"
)

// RunnerConfig runs reckon as an ordinary user on a root that may be read-only: clusters and
// temporary files go to one volume, results to the other, where a user's drills are
// mounted as well.
func RunnerConfig() v1.Config {
	return v1.Config{
		User:       "65532:65532",
		Env:        []string{image.Path},
		Entrypoint: []string{runnerProgram, "--cache=" + runnerCache, "--clusters=/tmp/clusters"},
		Cmd:        []string{"--help"},
		WorkingDir: "/work",
		Volumes:    map[string]struct{}{"/tmp": {}, "/work": {}},
	}
}

// RunnerRef names the runner of a version of reckon. Tags have no plus sign.
func RunnerRef(version string) string {
	return RunnerRepository + ":" + strings.ReplaceAll(version, "+", "-")
}

// WriteRunner writes one as docker save would. Each component is a layer, so that registries
// and nodes keep what does not change.
func WriteRunner(w io.Writer, ref, reckon string, artifacts []Artifact) error {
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
		if layers[i], err = t.Layer(filepath.Join(scratch, strconv.Itoa(i))); err != nil {
			return err
		}
	}
	img, err := image.New(RunnerConfig(), layers...)
	if err != nil {
		return err
	}
	return tarball.Write(tag, img, w)
}

func runnerTrees(reckon string, artifacts []Artifact) ([]*image.Tree, error) {
	var out []*image.Tree
	programs := []string{reckon}
	for _, a := range artifacts {
		t := image.NewTree()
		err := a.files(func(name, file string, _ fs.FileInfo) error { return t.File(path.Join(runnerCache, name), 0o755, file) })
		if err != nil {
			return nil, err
		}
		out = append(out, t)
		for _, b := range a.Binaries {
			programs = append(programs, b.Path)
		}
	}
	own := image.NewTree()
	for volume := range RunnerConfig().Volumes {
		own.Dir(volume, 0o777)
	}
	return append(out, own), errors.Join(own.Libraries("/", programs), own.File(runnerProgram, 0o755, reckon))
}
