package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// StateFile is the file in a cluster's directory that other processes use to list and clean up the
// cluster. Each provider defines its content.
const StateFile = "cluster.json"

// Phases of a cluster.
const (
	PhaseCreating = "creating"
	PhaseReady    = "ready"
)

// ReadState reads the state file of the cluster in dir.
func ReadState[State any](dir string) (*State, error) {
	path := filepath.Join(dir, StateFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := new(State)
	if err := json.Unmarshal(data, s); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return s, nil
}

// ReadStates reads the state of every cluster under root. It skips directories that have no state
// file or no valid cluster name. It returns an error for corrupt files along with the states it
// could read.
func ReadStates[State any](root string) (map[string]*State, error) {
	entries, err := os.ReadDir(root)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	out := map[string]*State{}
	var errs []error
	for _, entry := range entries {
		if !entry.IsDir() || CheckName(entry.Name()) != nil {
			continue
		}
		switch s, err := ReadState[State](filepath.Join(root, entry.Name())); {
		case err == nil:
			out[entry.Name()] = s
		case !errors.Is(err, os.ErrNotExist):
			errs = append(errs, err)
		}
	}
	return out, errors.Join(errs...)
}

// SortByAge sorts clusters, oldest first.
func SortByAge(clusters []Summary) {
	slices.SortFunc(clusters, func(a, b Summary) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name)) })
}
