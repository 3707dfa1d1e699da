// Package results embeds baseline recordings, so that `reckon gate` and `reckon bisect` can use
// them outside a checkout of the repository.
package results

import (
	"embed"
	"io/fs"
	"path"
	"path/filepath"
)

// BaselinesDir is the repository's directory of recordings. It has one subdirectory per drill and,
// below that, one per run.
const BaselinesDir = "results/baselines"

// embedded holds the recordings of the default gate drills and of Kubernetes' own controllers
// (6 MB of 44 MB). Embedding all of them would more than double the compressed binary.
//
//go:embed baselines/rollback-versions/*/recording.jsonl.zst
//go:embed baselines/rollback-controls/*/recording.jsonl.zst
//go:embed baselines/deployments/*/recording.jsonl.zst
//go:embed baselines/single-replica-restart/*/recording.jsonl.zst
//go:embed baselines/revisions/*/recording.jsonl.zst
//go:embed baselines/statefulsets/*/recording.jsonl.zst
//go:embed baselines/evictions/*/recording.jsonl.zst
var embedded embed.FS

// OpenEmbedded opens an embedded file by its path in the repository.
func OpenEmbedded(name string) (fs.File, error) {
	below, err := filepath.Rel(path.Dir(BaselinesDir), name)
	if err != nil {
		return nil, err
	}
	return embedded.Open(filepath.ToSlash(below))
}

// EmbeddedRunDirs returns the repository paths of the embedded run directories.
func EmbeddedRunDirs() []string {
	recordings, err := fs.Glob(embedded, path.Base(BaselinesDir)+"/*/*/*")
	if err != nil {
		panic(err) // the pattern is a constant
	}
	out := make([]string, len(recordings))
	for i, file := range recordings {
		out[i] = path.Join(path.Dir(BaselinesDir), path.Dir(file))
	}
	return out
}
