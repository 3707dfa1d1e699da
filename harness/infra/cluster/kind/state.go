package kind

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
)

// layout provides the paths in a cluster's directory.
//
//	<root>/<name>/cluster.json   cluster state
//	              kubeconfig     administrator access
//	              mark/          mounted into every node to identify it as Reckon's
//	<root>/.logs/<name>/         logs of a cluster that failed to start
type layout struct{ dir string }

func (l layout) state() string      { return filepath.Join(l.dir, cluster.StateFile) }
func (l layout) kubeconfig() string { return filepath.Join(l.dir, "kubeconfig") }
func (l layout) mark() string       { return filepath.Join(l.dir, "mark") }

func layoutOf(root, name string) layout { return layout{filepath.Join(root, name)} }

func logDir(root, name string) string { return filepath.Join(root, ".logs", name) }

// markedName returns the name of the cluster that a mark belongs to, and whether it is under root.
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
	Name       string            `json:"name"`
	Phase      string            `json:"phase"`
	Created    time.Time         `json:"created"`
	Owner      process.Identity  `json:"owner"`
	Detached   bool              `json:"detached"`
	Nodes      int               `json:"nodes"`
	Image      string            `json:"image"`
	Server     string            `json:"server"`
	Kubeconfig string            `json:"kubeconfig"`
	Labels     map[string]string `json:"labels,omitempty"`
}

// abandoned reports whether the owner exited without removing or detaching the cluster.
func (s *state) abandoned() bool {
	return !s.Owner.Alive() && (!s.Detached || s.Phase != cluster.PhaseReady)
}

// write atomically replaces the state file.
func (s *state) write(l layout) error {
	raw, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(l.state()+".next", append(raw, '\n'), 0o600); err != nil {
		return err
	}
	return os.Rename(l.state()+".next", l.state())
}

// createDir atomically creates the cluster's directory, or returns ErrNameTaken.
func (s *state) createDir(root string) error {
	l := layoutOf(root, s.Name)
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(root, ".new-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	if err := os.Chmod(temp, 0o700); err != nil {
		return err
	}
	if err := os.Mkdir(layout{temp}.mark(), 0o700); err != nil {
		return err
	}
	if err := s.write(layout{temp}); err != nil {
		return err
	}
	if err := os.Rename(temp, l.dir); err != nil {
		if errors.Is(err, os.ErrExist) {
			return fmt.Errorf("%w: there is a cluster %s in %s already", ErrNameTaken, s.Name, root)
		}
		return err
	}
	return nil
}
