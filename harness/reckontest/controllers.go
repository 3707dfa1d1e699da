package reckontest

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cluster/embedded"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/component/istio"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/resolve"
)

var (
	argoRollouts = &controller{
		name: scenario.ArgoRollouts, namespace: argorollouts.Namespace,
		mainCRD: "rollouts.argoproj.io", crdSuffix: ".argoproj.io", start: (*installation).startRollouts,
	}
	istiod = &controller{
		name: scenario.Istiod, namespace: istio.Namespace,
		mainCRD: "virtualservices.networking.istio.io", crdSuffix: ".istio.io", prefersPods: true, start: (*installation).startIstiod,
	}
)

func (in *installation) startRollouts(ctx context.Context) error {
	binary, err := in.artifact.BinaryPath("rollouts-controller")
	if err != nil {
		return err
	}
	if err := argorollouts.InstallCRDs(ctx, in.config, in.artifact.AssetsDir, argorollouts.WithoutIstioCRDs); err != nil {
		return err
	}
	supervisor, logDir, err := in.processHost()
	if err != nil {
		return err
	}
	ports, err := in.reservePorts(2)
	if err != nil {
		return err
	}
	started, err := argorollouts.Start(ctx, supervisor, argorollouts.Config{
		Binary: binary, Version: cmp.Or(in.artifact.Origin.BaseRelease, in.artifact.Version),
		Kubeconfig: in.cluster.GetKubeconfig(), LogDir: logDir,
		HealthPort: ports[0], MetricsPort: ports[1], Clock: clock.RealClock{},
	})
	if err != nil {
		return err
	}
	in.undo = append(in.undo, started.Process.Kill)
	go func() {
		<-started.Process.Done()
		in.reportCrash(started.Process.Err())
	}()
	return nil
}

func (in *installation) startIstiod(ctx context.Context) error {
	if in.loader != nil {
		return in.deployIstiod(ctx)
	}
	if err := istio.InstallCRDs(ctx, in.config, in.artifact.AssetsDir); err != nil {
		return err
	}
	supervisor, logDir, err := in.processHost()
	if err != nil {
		return err
	}
	addresses := make(chan string, 1)
	replicas := istio.NewProcessSet(istio.ProcessConfig{
		Supervisor: supervisor, ReservePorts: in.reservePorts, LogDir: logDir, Kubeconfig: in.cluster.GetKubeconfig(),
		Clock:            clock.RealClock{},
		BinaryForVersion: func(context.Context, string) (string, error) { return in.artifact.BinaryPath("pilot-discovery") },
		Observer: istio.Observer{
			Elapsed: func() time.Duration { return 0 }, OnEvent: func(recording.Replica) {}, AbortRun: in.reportCrash,
			OnStart: func(context.Context, string, incluster.Endpoint, int) {},
			OnReadyReplicasChange: func(ready []istio.Endpoint) {
				if len(ready) > 0 && len(addresses) == 0 {
					addresses <- ready[0].Address
				}
			},
		},
	})
	err = replicas.Deploy(ctx, component.IstiodSpec{Replicas: 1, DefaultGOMAXPROCS: true})
	in.undo = append(in.undo, replicas.Close)
	if err == nil {
		in.address = <-addresses
	}
	return err
}

// deployIstiod installs Istio's Helm charts.
func (in *installation) deployIstiod(ctx context.Context) error {
	image, err := in.builder.BuildImage(ctx, in.artifact, toolchain.ImageSpec{User: istio.RunAsUser})
	if err != nil {
		return err
	}
	if err := in.loader.LoadImageArchive(ctx, image.Path); err != nil {
		return err
	}
	installed, err := istio.Install(ctx, istio.Config{REST: in.config, ChartsDir: in.artifact.AssetsDir, Image: image.Ref})
	if err != nil {
		return err
	}
	in.address = istio.XDSAddress(istio.Namespace)
	// istiod copies its root certificate into every namespace, so that is deleted after istiod is gone.
	in.undo = slices.Insert(append(in.undo, installed.Uninstall), 0, func(ctx context.Context) error {
		return deleteAndWait(ctx, in.objects.Resource(schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}),
			func(o metav1.PartialObjectMetadata) bool {
				return o.Name == "istio-ca-root-cert" || o.Name == "istio-ca-crl"
			})
	})
	return nil
}

// reportCrash prints why a controller exited, because a test that waits for it would only time out.
func (in *installation) reportCrash(err error) {
	if err != nil {
		in.printer.Printf("%s %s: %v", in.controller.name, in.version, err)
	}
}

// processHost returns the supervisor and the log directory for a controller that is a local process.
func (in *installation) processHost() (*process.Supervisor, string, error) {
	if p, ok := in.cluster.(*embeddedProvider); ok {
		return p.cluster.Supervisor(), p.cluster.LogDir(), nil
	}
	owner, err := process.CurrentIdentity()
	if err != nil {
		return nil, "", err
	}
	name := filepath.Base(in.cluster.GetKubectlContext())
	logDir, err := filepath.Abs(filepath.Join(resolve.DefaultResultsDir, "logs", name))
	if err != nil {
		return nil, "", err
	}
	supervisor := process.NewSupervisor(process.Options{Mark: process.Mark{Cluster: name, ClustersDir: in.clustersDir, Owner: owner}})
	in.undo = append(in.undo, supervisor.Close)
	return supervisor, logDir, os.MkdirAll(logDir, 0o755)
}

func (in *installation) reservePorts(n int) ([]int, error) {
	ports, release, err := embedded.ReservePorts(n)
	in.undo = append(in.undo, func(context.Context) error { release(); return nil })
	return ports, err
}
