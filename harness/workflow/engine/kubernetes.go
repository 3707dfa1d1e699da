package engine

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// kubernetesUpgrader lets a scenario's script replace a Kubernetes control plane component, such as
// kube-apiserver, with another version.
type kubernetesUpgrader struct {
	run     *run
	cluster cluster.ComponentReplacer
}

var _ driver.Kubernetes = (*kubernetesUpgrader)(nil)

// newKubernetes returns the driver that upgrades Kubernetes, or nil if the scenario does not
// upgrade Kubernetes.
func (r *run) newKubernetes() (driver.Kubernetes, error) {
	if !r.upgrades(scenario.Kubernetes) {
		return nil, nil
	}
	c, ok := r.cluster.(cluster.ComponentReplacer)
	if !ok {
		return nil, fmt.Errorf("provider %s cannot replace control plane components", r.cell.Provider)
	}
	return &kubernetesUpgrader{r, c}, nil
}

func (k *kubernetesUpgrader) Replace(ctx context.Context, part, version string) error {
	binary, err := k.run.parts.BinaryPath(artifactKey(k.run.cell, scenario.Kubernetes, version), part)
	if err != nil {
		return err
	}
	return k.cluster.ReplaceComponent(ctx, part, binary)
}
