package embedded

import (
	"encoding/json"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
)

// state is the content of cluster.json. Other processes use it to list, stop and clean up the
// cluster.
type state struct {
	Name       string            `json:"name"`
	Phase      string            `json:"phase"`
	Created    time.Time         `json:"created"`
	Owner      process.Identity  `json:"owner"`
	Detached   bool              `json:"detached"`
	Nodes      int               `json:"nodes"`
	Server     string            `json:"server"`
	Kubeconfig string            `json:"kubeconfig"`
	Ports      map[string]int    `json:"ports"`
	Versions   map[string]string `json:"versions,omitempty"`
	Digests    map[string]string `json:"digests,omitempty"`
	Labels     map[string]string `json:"labels,omitempty"`
	Processes  []processState    `json:"processes"`
}

type processState struct {
	Name     string           `json:"name"`
	Identity process.Identity `json:"identity"`
	Path     string           `json:"path"`
	Log      string           `json:"log"`
}

func (s *state) write(l layout) error {
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return replaceFile(l.state(), append(data, '\n'))
}

// running counts the processes that are alive.
func (s *state) running() int {
	n := 0
	for _, p := range s.Processes {
		if p.Identity.Alive() {
			n++
		}
	}
	return n
}

// abandoned reports whether the owner exited without removing the cluster. A ready detached cluster
// needs no owner, and is abandoned only if etcd or the API server has exited.
func (s *state) abandoned() bool {
	if s.Owner.Alive() {
		return false
	}
	if !s.Detached || s.Phase != cluster.PhaseReady {
		return true
	}
	alive := map[string]bool{}
	for _, p := range s.Processes {
		alive[p.Name] = alive[p.Name] || p.Identity.Alive()
	}
	return !alive[etcdName] || !alive[apiServerName]
}
