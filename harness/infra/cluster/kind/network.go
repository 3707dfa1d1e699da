package kind

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/util/filelock"
)

// networkLabel marks networks created by Reckon.
const networkLabel = "dev.reckon.network"

// networkName returns the name of the network shared by all clusters under root.
func networkName(root string) string {
	sum := sha256.Sum256([]byte(root))
	return fmt.Sprintf("reckon-%x", sum[:4])
}

// networkVariable maps an engine to the environment variable that overrides kind's network. nerdctl
// has none.
var networkVariable = map[string]string{
	"docker": "KIND_EXPERIMENTAL_DOCKER_NETWORK", "podman": "KIND_EXPERIMENTAL_PODMAN_NETWORK",
}

// networkEnvLock protects the environment variable that selects kind's network. Any number of
// clusters can be created concurrently, provided that they use the same network.
type networkEnvLock struct {
	mu    sync.Mutex
	free  sync.Cond
	name  string
	users int
}

var networkEnv = func() *networkEnvLock {
	g := &networkEnvLock{}
	g.free.L = &g.mu
	return g
}()

// enter sets the environment variable to the network's name, after waiting for all callers that use
// another network. Call leave when the nodes have been created.
func (g *networkEnvLock) enter(variable, name string) (leave func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.users > 0 && g.name != name {
		g.free.Wait()
	}
	if err := os.Setenv(variable, name); err != nil {
		return nil, err
	}
	g.name = name
	g.users++
	return sync.OnceFunc(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.users--
		g.free.Broadcast()
	}), nil
}

// networkLock returns the path of the lock file that protects the container network. Creating nodes
// takes a shared lock, and removing the network takes an exclusive one.
func networkLock(root string) string { return filepath.Join(root, ".network.lock") }

// useNetwork creates the network if needed and prevents its removal until release is called. Call
// release after the nodes have joined it.
func (e engine) useNetwork(ctx context.Context, root string) (release func(), err error) {
	variable := networkVariable[e.name]
	if variable == "" {
		return func() {}, nil
	}
	name := networkName(root)
	lock, err := filelock.LockShared(networkLock(root))
	if err != nil {
		return nil, err
	}
	leave, err := networkEnv.enter(variable, name)
	if err != nil {
		lock.Release()
		return nil, err
	}
	release = sync.OnceFunc(func() { leave(); lock.Release() })
	if err := e.makeNetwork(ctx, root, name); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

func (e engine) makeNetwork(ctx context.Context, root, name string) error {
	if _, err := e.run(ctx, "network", "inspect", name); err == nil {
		return nil
	}
	args := []string{"network", "create", "--driver", "bridge", "--label", networkLabel + "=" + root}
	if mtu := e.defaultMTU(ctx); mtu != "" {
		args = append(args, "--opt", mtuOption+"="+mtu)
	}
	_, err := e.run(ctx, append(args, name)...)
	if err != nil && strings.Contains(err.Error(), "already exists") { // another process created it first
		return nil
	}
	return err
}

// mtuOption is Docker's option for a bridge's MTU.
const mtuOption = "com.docker.network.driver.mtu"

// defaultMTU returns the MTU of Docker's default network, or "" if unset. New networks do not
// inherit it, and cloud or VPN hosts often allow less than 1500 bytes. kind does the same
// (pkg/cluster/internal/providers/docker/network.go).
func (e engine) defaultMTU(ctx context.Context) string {
	if e.name != "docker" {
		return ""
	}
	mtu, err := e.run(ctx, "network", "inspect", "bridge", "--format", fmt.Sprintf("{{index .Options %q}}", mtuOption))
	if _, bad := strconv.Atoi(mtu); err != nil || bad != nil {
		return ""
	}
	return mtu
}

// dropNetwork removes root's network if Reckon created it and no cluster uses it. It reports
// whether the network was removed.
func (e engine) dropNetwork(ctx context.Context, root string) (bool, error) {
	if _, err := os.Stat(root); errors.Is(err, os.ErrNotExist) {
		return false, nil // no cluster was ever created
	}
	lock, err := filelock.TryLock(networkLock(root))
	if lock == nil || err != nil { // a nil lock means that a cluster is being created
		return false, err
	}
	defer lock.Release()
	out, err := e.run(ctx, "network", "ls", "--quiet", "--filter", "label="+networkLabel+"="+root)
	if err != nil || out == "" {
		return false, err
	}
	if _, err := e.run(ctx, append([]string{"network", "rm"}, strings.Fields(out)...)...); err != nil {
		if isInUseOrNotFound(err) {
			return false, nil
		}
		return false, err
	}
	return true, nil
}

// isInUseOrNotFound reports whether removing a network failed because it is in use or missing. It
// matches the messages of docker, nerdctl and podman (pkg/domain/infra/abi/network.go, NetworkRm).
func isInUseOrNotFound(err error) bool {
	return mentionsAny(err, "active endpoints", "in use", "being used", "not found")
}
