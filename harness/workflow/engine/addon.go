package engine

import (
	"context"
	"errors"
	"fmt"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/scenario"
)

// RolloutsAddon installs Argo Rollouts into a cluster that is kept for manual experiments.
type RolloutsAddon struct {
	Builder *toolchain.Builder
	Clock   clock.Clock
	// ClustersDir is the state directory of embedded clusters. Cleanup uses it to find the controller's
	// process.
	ClustersDir string
	// Artifacts holds the built components. It must include the Argo Rollouts controller.
	Artifacts Artifacts
}

// Install applies the CRDs and starts the controller. The controller outlives this process and
// stops with the cluster.
func (r RolloutsAddon) Install(ctx context.Context, c cluster.Cluster) error {
	artifact, ok := r.Artifacts[scenario.ArgoRollouts]
	if !ok {
		return errors.New("the Argo Rollouts controller was not built")
	}
	var err error
	if loader, pods := c.(cluster.ImageLoader); pods {
		err = r.inPod(ctx, c, loader, artifact)
	} else {
		err = r.asProcess(ctx, c, artifact)
	}
	if err != nil {
		return fmt.Errorf("argo-rollouts %s: %w", artifact.Version, err)
	}
	return nil
}

func (r RolloutsAddon) asProcess(ctx context.Context, c cluster.Cluster, artifact toolchain.Artifact) error {
	host, ok := c.(cluster.ProcessHost)
	if !ok {
		return fmt.Errorf("provider %s cannot run controllers as processes", c.Provider())
	}
	binary, err := artifact.BinaryPath("rollouts-controller")
	if err != nil {
		return err
	}
	if err := argorollouts.InstallCRDs(ctx, c.RESTConfig(), artifact.AssetsDir); err != nil {
		return err
	}
	ports, err := host.ReservePorts(2)
	if err != nil {
		return err
	}
	owner, err := process.CurrentIdentity()
	if err != nil {
		return err
	}
	sup := process.NewSupervisor(process.Options{Mark: process.Mark{Cluster: c.Name(), ClustersDir: r.ClustersDir, Owner: owner}})
	_, err = argorollouts.Start(ctx, sup, argorollouts.Config{
		Binary: binary, Version: artifact.Version, Kubeconfig: c.Kubeconfig(), LogDir: host.LogDir(),
		HealthPort: ports[0], MetricsPort: ports[1],
		Clock: r.Clock, Detached: true,
	})
	return errors.Join(err, sup.Close(context.WithoutCancel(ctx)))
}

// inPod runs the Argo Rollouts controller as a Deployment that watches the default namespace. The
// upstream manifests grant it permissions in only one namespace.
func (r RolloutsAddon) inPod(ctx context.Context, c cluster.Cluster, loader cluster.ImageLoader, artifact toolchain.Artifact) error {
	image, err := r.Builder.BuildImage(ctx, artifact, toolchain.ImageSpec{User: argorollouts.RunAsUser})
	if err != nil {
		return err
	}
	if err := loader.LoadImages(ctx, image.Path); err != nil {
		return err
	}
	if err := argorollouts.InstallCRDs(ctx, c.RESTConfig(), artifact.AssetsDir); err != nil {
		return err
	}
	deployed, err := argorollouts.Deploy(ctx, argorollouts.DeployConfig{
		REST: c.RESTConfig(), Namespace: argorollouts.Namespace, WatchNamespace: "default", Image: image.Ref,
		ManifestsDir: artifact.AssetsDir, Version: artifact.Version,
	})
	if err != nil {
		return err
	}
	deployed.StopWatching()
	return nil
}
