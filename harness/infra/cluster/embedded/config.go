package embedded

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cluster"
)

const (
	providerName = cluster.ProviderEmbedded
	fidelity     = "real etcd, apiserver, controller manager, scheduler and controllers; nodes and pods simulated by kwok, readiness scripted"
	defaultNodes = 2
)

// Binaries holds the paths of the cluster's component binaries.
type Binaries struct {
	Etcd              string
	APIServer         string
	ControllerManager string
	Scheduler         string
	Kwok              string
}

// byComponent maps process names to binaries.
func (b Binaries) byComponent() map[string]string {
	return map[string]string{
		etcdName:              b.Etcd,
		apiServerName:         b.APIServer,
		controllerManagerName: b.ControllerManager,
		schedulerName:         b.Scheduler,
		kwokName:              b.Kwok,
	}
}

// BinariesIn returns the paths of the five binaries in dir, under their standard names.
func BinariesIn(dir string) Binaries {
	return Binaries{
		Etcd:              filepath.Join(dir, etcdName),
		APIServer:         filepath.Join(dir, apiServerName),
		ControllerManager: filepath.Join(dir, controllerManagerName),
		Scheduler:         filepath.Join(dir, schedulerName),
		Kwok:              filepath.Join(dir, kwokName),
	}
}

// Config specifies the cluster to create.
type Config struct {
	cluster.Options

	// ClustersDir is the directory that holds all clusters of a user. Required.
	ClustersDir string
	// Binaries holds the paths of the control plane programs. Every path is required.
	Binaries Binaries
	// Versions maps components to versions for the cluster's metadata. A version that the running
	// component reports takes precedence.
	Versions map[string]string
	// Digests maps components to binary digests for the cluster's metadata. Missing digests are
	// computed, which reads several hundred megabytes.
	Digests map[string]string
	// OnProgress, if set, is called with a description of each step.
	OnProgress func(step string)
	// Clock supplies certificate and state timestamps. Nil means the real clock.
	Clock clock.PassiveClock
}

// complete applies defaults and validates the configuration.
func (c Config) complete() (Config, error) {
	if c.ClustersDir == "" {
		return c, errors.New("embedded cluster: no root directory given")
	}
	root, err := filepath.Abs(c.ClustersDir)
	if err != nil {
		return c, fmt.Errorf("embedded cluster: %w", err)
	}
	c.ClustersDir = root
	if c.Name == "" {
		c.Name = randomName()
	}
	if err := cluster.CheckName(c.Name); err != nil {
		return c, fmt.Errorf("embedded cluster: %w", err)
	}
	switch {
	case c.Nodes == 0:
		c.Nodes = defaultNodes
	case c.Nodes < 0 || c.Nodes > MaxNodes:
		return c, fmt.Errorf("embedded cluster: %d nodes; 1 to %d can be simulated", c.Nodes, MaxNodes)
	}
	if c.OnProgress == nil {
		c.OnProgress = func(string) {}
	}
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	return c, c.Binaries.check()
}

func randomName() string {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails (crypto/rand, since Go 1.24)
	return "reckon-" + hex.EncodeToString(b[:])
}

// check returns an error that names each missing or non-executable binary.
func (b Binaries) check() error {
	var errs []error
	for _, name := range componentNames() {
		path := b.byComponent()[name]
		info, err := os.Stat(path)
		switch {
		case path == "":
			errs = append(errs, fmt.Errorf("embedded cluster: no binary of %s given", name))
		case err != nil:
			errs = append(errs, fmt.Errorf("embedded cluster: binary of %s: %w", name, err))
		case info.IsDir() || info.Mode()&0o111 == 0:
			errs = append(errs, fmt.Errorf("embedded cluster: binary of %s: %s is not an executable file", name, path))
		}
	}
	return errors.Join(errs...)
}
