package embedded

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"reckon.dev/reckon/harness/infra/cluster"
)

// layout provides the paths in a cluster's directory.
//
//	<root>/<name>/cluster.json   cluster state and process list
//	              kubeconfig     administrator access for users and controllers
//	              pki/           certificates, keys, kubeconfigs of components
//	              config/        configuration files of components
//	              etcd/          temporary data
//	              logs/*.log
type layout struct{ dir string }

func (l layout) state() string                 { return filepath.Join(l.dir, cluster.StateFile) }
func (l layout) kubeconfig() string            { return filepath.Join(l.dir, "kubeconfig") }
func (l layout) pki(file string) string        { return filepath.Join(l.dir, "pki", file) }
func (l layout) config(file string) string     { return filepath.Join(l.dir, "config", file) }
func (l layout) etcdData() string              { return filepath.Join(l.dir, "etcd") }
func (l layout) logs() string                  { return filepath.Join(l.dir, "logs") }
func (l layout) log(component string) string   { return filepath.Join(l.logs(), component+".log") }
func (l layout) cert(name string) string       { return l.pki(name + ".crt") }
func (l layout) key(name string) string        { return l.pki(name + ".key") }
func (l layout) componentConf(n string) string { return l.pki(n + ".kubeconfig") }
func clusterDir(root, name string) string      { return filepath.Join(root, name) }

// These start the names of the temporary directories of clusters that are being created or removed.
// List ignores such directories, and Clean removes abandoned ones.
const (
	creatingPrefix = ".reckon-new-"
	removingPrefix = ".reckon-gone-"
)

func isScratch(entry os.DirEntry) bool {
	return entry.IsDir() && (strings.HasPrefix(entry.Name(), creatingPrefix) || strings.HasPrefix(entry.Name(), removingPrefix))
}

// makeDirs creates the subdirectories with mode 0700, because they contain private keys.
func (l layout) makeDirs() error {
	for _, dir := range []string{"pki", "config", "etcd", "logs"} {
		if err := os.Mkdir(filepath.Join(l.dir, dir), 0o700); err != nil {
			return explainDiskError(err)
		}
	}
	return nil
}

// writeFile writes a file with mode 0600.
func writeFile(path string, data []byte) error {
	return explainDiskError(os.WriteFile(path, data, 0o600))
}

// explainDiskError adds a readable explanation to ENOSPC and EDQUOT.
func explainDiskError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC):
		return fmt.Errorf("the disk that holds the cluster is full: %w", err)
	case errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("the current user's disk quota is exceeded: %w", err)
	}
	return err
}

// removeTree renames a directory before deleting it, so that a partly removed cluster is never
// listed.
func removeTree(dir string) error {
	gone, err := os.MkdirTemp(filepath.Dir(dir), removingPrefix+"*")
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		// On a full disk, creating a directory can fail while removing one still works.
		return os.RemoveAll(dir)
	}
	err = os.Rename(dir, filepath.Join(gone, "cluster"))
	if errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, os.RemoveAll(gone))
}
