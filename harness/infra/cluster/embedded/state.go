package embedded

import (
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
)

// state is the content of cluster.json. Other processes use it to list, stop and clean up the
// cluster.
type state struct {
	cluster.State
	Ports     map[string]int    `json:"ports"`
	Versions  map[string]string `json:"versions,omitempty"`
	Digests   map[string]string `json:"digests,omitempty"`
	Processes []processState    `json:"processes"`
}

// write atomically replaces the cluster's state file.
func (s *state) write(l layout) error { return explainDiskError(cluster.WriteState(l.dir, s)) }

type processState struct {
	Name     string           `json:"name"`
	Identity process.Identity `json:"identity"`
	Path     string           `json:"path"`
	Log      string           `json:"log"`
}

// running returns the names of the cluster's processes that are alive.
func (s *state) running() []string {
	var names []string
	for _, p := range s.Processes {
		if p.Identity.Alive() {
			names = append(names, p.Name)
		}
	}
	return names
}

// abandoned reports whether the owner exited without removing the cluster. A ready detached cluster
// needs no owner, and is abandoned only if etcd or the API server has exited.
func (s *state) abandoned() bool {
	if s.Owner.Alive() || s.IsInOtherNamespace() {
		return false
	}
	alive := s.running()
	return s.IsAbandoned() || !slices.Contains(alive, etcdName) || !slices.Contains(alive, apiServerName)
}
