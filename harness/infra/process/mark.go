package process

import "strings"

// Environment variables that mark a process as Reckon's child. Clean-up uses them to find a process
// whose parent, state file and directory are all gone.
const (
	EnvClusterName   = "RECKON_CLUSTER" // name of the cluster
	EnvClustersDir   = "RECKON_ROOT"    // state directory that the cluster belongs to
	EnvOwnerIdentity = "RECKON_OWNER"   // identity of the program that started it
	EnvProcessName   = "RECKON_PROCESS" // the child's own name, from Spec.Name
)

// Mark identifies the cluster and the Reckon process that a child process belongs to. It is stored
// in the child's environment variables, so that clean-up can find the child after a crash.
type Mark struct {
	Cluster     string
	ClustersDir string
	Owner       Identity
	ProcessName string
}

// env returns the mark as KEY=value entries for a child's environment.
func (m Mark) env() []string {
	return []string{
		EnvClusterName + "=" + m.Cluster,
		EnvClustersDir + "=" + m.ClustersDir,
		EnvOwnerIdentity + "=" + m.Owner.String(),
		EnvProcessName + "=" + m.ProcessName,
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
	root, hasRoot := env[EnvClustersDir]
	name, hasName := env[EnvProcessName]
	owner, err := ParseIdentity(env[EnvOwnerIdentity])
	m := Mark{Cluster: env[EnvClusterName], ClustersDir: root, Owner: owner, ProcessName: name}
	return m, m.Cluster != "" && hasRoot && hasName && err == nil
}

// MarkedProcess is a running process whose environment variables show that Reckon started it.
type MarkedProcess struct {
	Identity Identity
	Mark     Mark
	Command  string // the program as named on the command line
}
