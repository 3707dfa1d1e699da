package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/process"
)

// StateFile is the file in a cluster's directory that other processes use to list and clean up the
// cluster. It holds a State and any provider-specific fields.
const StateFile = "cluster.json"

// A cluster's state file reports one of these phases.
const (
	PhaseCreating = "creating"
	PhaseReady    = "ready"
)

// State holds the fields of a cluster's state file that all providers share.
type State struct {
	Name       string            `json:"name"`
	Phase      string            `json:"phase"`
	Created    time.Time         `json:"created"`
	Owner      process.Identity  `json:"owner"` // the process that created the cluster
	Detached   bool              `json:"detached"`
	Nodes      int               `json:"nodes"`
	Server     string            `json:"server"`
	Kubeconfig string            `json:"kubeconfig"`
	Labels     map[string]string `json:"labels,omitempty"`
	// PIDNamespace is the namespace in which Owner.PID is valid. Older releases did not store it.
	PIDNamespace string `json:"pidNamespace,omitempty"`
}

// NewState returns the state of a cluster that this process is starting to create.
func NewState(opts Options, kubeconfig string) (State, error) {
	owner, err := process.CurrentIdentity()
	return State{
		Name: opts.Name, Phase: PhaseCreating, Created: time.Now().UTC(), Owner: owner, Detached: opts.Detached,
		Nodes: opts.Nodes, Kubeconfig: kubeconfig, Labels: opts.Labels, PIDNamespace: pidNamespace(),
	}, err
}

// IsAbandoned reports whether the process that created the cluster exited without removing it. A
// cluster that is detached and ready is meant to outlive that process, so it is not abandoned.
func (s State) IsAbandoned() bool {
	return !s.IsInOtherNamespace() && !s.Owner.Alive() && (!s.Detached || s.Phase != PhaseReady)
}

// IsInOtherNamespace reports whether the cluster was created since the last boot in another PID
// namespace, such as a container that shares the cache. Its processes look dead from here.
func (s State) IsInOtherNamespace() bool {
	return s.PIDNamespace != "" && s.PIDNamespace != pidNamespace() && s.isOfThisBoot()
}

// HasCrashed reports whether the cluster is certainly abandoned. A cluster of another boot is not,
// because it may be running on another machine that shares the cache.
func (s State) HasCrashed() bool { return s.PIDNamespace != "" && s.isOfThisBoot() && s.IsAbandoned() }

func (s State) isOfThisBoot() bool {
	self, err := process.CurrentIdentity()
	return err == nil && s.Owner.BootID == self.BootID
}

// pidNamespace identifies this process's PID namespace. It returns "" if that is unknown.
func pidNamespace() string {
	name, _ := os.Readlink("/proc/self/ns/pid")
	return name
}

// Summary returns the cluster's entry for Provider.List. running and total count its processes or
// node containers.
func (s State) Summary(provider string, running, total int) Summary {
	return Summary{
		Name: s.Name, Provider: provider, Phase: s.Phase, Server: s.Server, Kubeconfig: s.Kubeconfig, Created: s.Created,
		Detached: s.Detached, OwnerAlive: s.Owner.Alive(), RunningCount: running, TotalCount: total, Labels: s.Labels,
		InOtherNamespace: s.IsInOtherNamespace(),
	}
}

// WriteState atomically replaces the state file of the cluster in dir.
func WriteState(dir string, state any) error {
	data, err := json.MarshalIndent(state, "", "  ")
	if err != nil {
		return err
	}
	path := filepath.Join(dir, StateFile)
	if err := os.WriteFile(path+".next", append(data, '\n'), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".next", path)
}

// ReadState reads the state file of the cluster in dir.
func ReadState[S any](dir string) (*S, error) {
	path := filepath.Join(dir, StateFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := new(S)
	if err := json.Unmarshal(data, s); err != nil {
		return nil, fmt.Errorf("%s is damaged: %w; if the cluster is no longer in use, delete that directory and run `reckon clean`", path, err)
	}
	return s, nil
}

// providerState is a State, or a struct that embeds one.
type providerState interface{ describes(name string) bool }

// describes reports whether Reckon wrote the state for the cluster of that name. Another program's
// file and a renamed copy do not count.
func (s State) describes(name string) bool {
	return s.Name == name && (s.Phase == PhaseCreating || s.Phase == PhaseReady)
}

// ReadStates reads the state of every cluster under root. It skips directories that have no valid
// cluster name, or no state file that describes them. It returns an error for corrupt files along
// with the states it could read.
func ReadStates[S providerState](root string) (map[string]*S, error) {
	entries, err := os.ReadDir(root)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	out := map[string]*S{}
	var errs []error
	for _, entry := range entries {
		if !entry.IsDir() || CheckName(entry.Name()) != nil {
			continue
		}
		switch s, err := ReadState[S](filepath.Join(root, entry.Name())); {
		case err == nil && (*s).describes(entry.Name()):
			out[entry.Name()] = s
		case err != nil && !errors.Is(err, os.ErrNotExist):
			errs = append(errs, err)
		}
	}
	return out, errors.Join(errs...)
}

// SortByAge sorts clusters, oldest first.
func SortByAge(clusters []Summary) {
	slices.SortFunc(clusters, func(a, b Summary) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name)) })
}
