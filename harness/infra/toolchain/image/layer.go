package image

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// layer is an uncompressed tar file on disk, so its digest equals its diff ID.
type layer struct {
	path   string
	digest v1.Hash
	size   int64
}

var _ v1.Layer = (*layer)(nil)

func (l *layer) Digest() (v1.Hash, error)             { return l.digest, nil }
func (l *layer) DiffID() (v1.Hash, error)             { return l.digest, nil }
func (l *layer) Compressed() (io.ReadCloser, error)   { return os.Open(l.path) }
func (l *layer) Uncompressed() (io.ReadCloser, error) { return os.Open(l.path) }
func (l *layer) Size() (int64, error)                 { return l.size, nil }
func (l *layer) MediaType() (types.MediaType, error)  { return types.OCIUncompressedLayer, nil }

// WriteLayer writes the tree to file and returns it as a layer. The file must exist for as long as
// the layer is used.
func (t *FileTree) WriteLayer(file string) (v1.Layer, error) {
	f, err := os.Create(file)
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	buffer := bufio.NewWriterSize(f, 1<<20)
	err = cmp.Or(t.write(io.MultiWriter(buffer, sum)), buffer.Flush())
	size, seekErr := f.Seek(0, io.SeekCurrent)
	if err := cmp.Or(err, seekErr, f.Close()); err != nil {
		return nil, err
	}
	digest := v1.Hash{Algorithm: "sha256", Hex: hex.EncodeToString(sum.Sum(nil))}
	return &layer{path: file, digest: digest, size: size}, nil
}

// OpenLayer returns the layer in a file written by FileTree.WriteLayer.
func OpenLayer(file string) (v1.Layer, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	digest, size, err := v1.SHA256(f)
	if err != nil {
		return nil, err
	}
	return &layer{path: file, digest: digest, size: size}, nil
}
