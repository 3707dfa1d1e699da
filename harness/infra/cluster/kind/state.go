package kind

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster"
)

// layout provides the paths in a cluster's directory.
//
//	<root>/<name>/cluster.json   cluster state
//	              kubeconfig     administrator access
//	              mark/          mounted into every node to identify it as Reckon's
//	<root>/.logs/<name>/         logs of a cluster that failed to start
type layout struct{ dir string }

func (l layout) kubeconfig() string { return filepath.Join(l.dir, "kubeconfig") }
func (l layout) mark() string       { return filepath.Join(l.dir, "mark") }

// isMark reports whether a node's mounted directory identifies the node as part of this cluster.
func (l layout) isMark(dir string) bool { return dir == l.mark() }

func layoutOf(root, name string) layout { return layout{filepath.Join(root, name)} }

func logDir(root, name string) string { return filepath.Join(root, ".logs", name) }

// markedName extracts the cluster name from a marker directory of the form <root>/<name>/mark. It
// returns false for any other path.
func markedName(root, mark string) (string, bool) {
	rest, ok := strings.CutPrefix(mark, root+string(filepath.Separator))
	if !ok {
		return "", false
	}
	name, ok := strings.CutSuffix(rest, string(filepath.Separator)+"mark")
	return name, ok && cluster.CheckName(name) == nil
}

// state is the content of cluster.json. Other processes use it to list and clean up the cluster.
type state struct {
	cluster.State
	Image string `json:"image"`
}

// createDir atomically creates the cluster's directory, or returns ErrNameTaken.
func (s *state) createDir(root string) error {
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(root, ".new-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	if err := os.Mkdir(layout{temp}.mark(), 0o700); err != nil {
		return err
	}
	if err := cluster.WriteState(temp, s); err != nil {
		return err
	}
	err = os.Rename(temp, layoutOf(root, s.Name).dir)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%w: cluster %s already exists in %s", ErrNameTaken, s.Name, root)
	}
	return err
}
