package process

import "strings"

// Environment variables that mark a process as Reckon's child. Clean-up uses them to find a process
// whose parent, state file and directory are all gone.
const (
	EnvCluster = "RECKON_CLUSTER" // name of the cluster
	EnvRoot    = "RECKON_ROOT"    // state directory that the cluster belongs to
	EnvOwner   = "RECKON_OWNER"   // identity of the program that started it
	EnvProcess = "RECKON_PROCESS" // the child's own name, from Spec.Name
)

// Mark identifies the cluster and the Reckon process that a child process belongs to. It is stored
// in the child's environment variables, so that clean-up can find the child after a crash.
type Mark struct {
	Cluster string
	Root    string
	Owner   Identity
	Name    string
}

// env returns the mark as KEY=value entries for a child's environment.
func (m Mark) env() []string {
	return []string{
		EnvCluster + "=" + m.Cluster,
		EnvRoot + "=" + m.Root,
		EnvOwner + "=" + m.Owner.String(),
		EnvProcess + "=" + m.Name,
	}
}

// parseMark reads the RECKON_* variables that identify a process as Reckon's child. It requires all
// four, because a user's shell might export one of them.
func parseMark(environ []string) (Mark, bool) {
	env := map[string]string{}
	for _, kv := range environ {
		key, value, _ := strings.Cut(kv, "=")
		env[key] = value
	}
	root, hasRoot := env[EnvRoot]
	name, hasName := env[EnvProcess]
	owner, err := ParseIdentity(env[EnvOwner])
	return Mark{Cluster: env[EnvCluster], Root: root, Owner: owner, Name: name}, env[EnvCluster] != "" && hasRoot && hasName && err == nil
}

// MarkedProcess is a running process whose environment variables show that Reckon started it.
type MarkedProcess struct {
	Identity Identity
	Mark     Mark
	Command  string // the program as named on the command line
}
