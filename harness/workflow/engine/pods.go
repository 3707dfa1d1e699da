package engine

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/component/istio"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// podRuntime runs components as pods. Cluster-wide components are installed once. Each run gets its
// own controller, which watches only the run's namespace.
type podRuntime struct {
	run    *run
	client *incluster.Client
	images map[string]toolchain.Image // by component
	mesh   *controlPlane              // nil unless the script controls istiod

	watching context.Context // canceled by end
	stop     context.CancelFunc
	logs     sync.WaitGroup
}

var _ componentRuntime = (*podRuntime)(nil)

// userOf returns the user ID for a component's pod, or false if it does not run as a pod.
func userOf(component string) (string, bool) {
	users := map[string]string{scenario.ArgoRollouts: argorollouts.User, scenario.Istiod: istio.User, trafficProgram: "65532"}
	user, ok := users[component]
	return user, ok
}

// clusterSetupTimeout is much longer than installing Istio takes on a busy machine.
const clusterSetupTimeout = 4 * time.Minute

// setUpCluster loads the images and installs Istio and the CRDs.
func (s *podRuntime) setUpCluster(ctx context.Context, c cluster.Cluster) error {
	ctx, cancel := context.WithTimeoutCause(ctx, clusterSetupTimeout, fmt.Errorf("not equipped within %s", clusterSetupTimeout))
	defer cancel()
	loader, ok := c.(cluster.ImageLoader)
	if !ok {
		return fmt.Errorf("provider %s cannot run images", c.Provider())
	}
	if err := s.load(ctx); err != nil {
		return err
	}
	var archives []string
	for _, img := range s.images {
		archives = append(archives, img.Path)
	}
	s.run.progressf("loading %d images", len(archives))
	if err := loader.LoadImages(ctx, archives...); err != nil {
		return err
	}
	if err := s.installIstio(ctx, c); err != nil {
		return err
	}
	if !s.run.has(scenario.ArgoRollouts) {
		return nil
	}
	return argorollouts.Install(ctx, c.RESTConfig(), s.run.parts[scenario.ArgoRollouts].Assets, argorollouts.WithoutIstio())
}

func (s *podRuntime) installIstio(ctx context.Context, c cluster.Cluster) error {
	if !s.run.has(scenario.Istiod) {
		return nil
	}
	s.run.progressf("installing Istio %s", s.run.cell.Versions[scenario.Istiod])
	_, err := istio.Install(ctx, istio.Config{
		REST: c.RESTConfig(), Assets: s.run.parts[scenario.Istiod].Assets, Image: s.images[scenario.Istiod].Ref,
	})
	return err
}

// load resolves the images of the cell's components once per run. Both setUpCluster and install
// need them.
func (s *podRuntime) load(ctx context.Context) error {
	if s.images != nil {
		return nil
	}
	images := map[string]toolchain.Image{}
	for part, artifact := range s.run.parts {
		user, ok := userOf(artifact.Component)
		if !ok {
			continue
		}
		var err error
		if images[part], err = s.run.engine.Builder.Image(ctx, artifact, toolchain.ImageSpec{User: user}); err != nil {
			return fmt.Errorf("the image of %s: %w", part, err)
		}
	}
	s.images = images
	return nil
}

func (s *podRuntime) install(ctx context.Context) (err error) {
	if err := s.load(ctx); err != nil {
		return err
	}
	s.client, err = incluster.New(s.run.cluster.RESTConfig())
	return err
}

// start begins monitoring istiod and starts the run's controller.
func (s *podRuntime) start(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error {
	s.watching, s.stop = context.WithCancel(ctx)
	if err := s.istiod(fail, rec); err != nil {
		return &componentFault{istio.Name, err}
	}
	if !s.run.has(scenario.ArgoRollouts) {
		return nil
	}
	if err := s.controller(ctx, fail, rec); err != nil {
		return &componentFault{argorollouts.Name, err}
	}
	return nil
}

// istiod hands control of istiod to the script if the scenario needs it. Otherwise it only monitors
// istiod.
func (s *podRuntime) istiod(fail context.CancelCauseFunc, rec *recorder.Recorder) (err error) {
	if s.run.scriptsIstiod() {
		s.mesh, err = s.controlPlane(fail, rec)
		return err
	}
	return s.watchIstiod(rec)
}

// controlPlane returns a controlPlane for the installed istiod, with proxies in pods.
func (s *podRuntime) controlPlane(fail context.CancelCauseFunc, rec *recorder.Recorder) (*controlPlane, error) {
	r := s.run
	config := r.cluster.RESTConfig()
	config.QPS = -1
	config.Wrap(rec.RecordCalls)
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	installed, err := istio.Installed(istio.Config{REST: r.cluster.RESTConfig()})
	if err != nil {
		return nil, err
	}
	if err := s.sampleThrottling(rec); err != nil {
		return nil, err
	}
	all := r.newProxies(s.watching, fail, rec)
	all.fleet = &fleetPods{proxies: all, client: s.client, image: s.images[trafficProgram].Ref, follow: func(of incluster.Container) {
		s.follow(fail, rec, kubeproxy.Component, of, func(line string) bool {
			_, ok := kubeproxy.Parse(line, r.base)
			return ok
		})
	}}
	pulse := newPushMonitor(r.engine.Clock)
	held, err := istio.ControlDeployment(s.watching, installed, istio.DeploymentConfig{
		Kube: kube, Chart: s.chart, Metrics: installed.Metrics, Clock: r.engine.Clock,
		Observer: r.observer(fail, rec, pulse, func([]istio.Endpoint) {}),
	})
	if err != nil {
		return nil, err
	}
	return &controlPlane{proxies: all, pushMonitor: pulse, istiods: held}, nil
}

// throttleInterval is half the interval at which kubelets read cgroups (10 s,
// pkg/kubelet/cadvisor/cadvisor_linux.go, v1.37.2).
const throttleInterval = 5 * time.Second

// sampleThrottling samples the total and throttled CFS periods (cpu.stat) of istiod's containers
// from each kubelet.
func (s *podRuntime) sampleThrottling(rec *recorder.Recorder) error {
	nodes, err := s.client.Kube.CoreV1().Nodes().List(s.watching, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, node := range nodes.Items {
		recordCPUCount(rec, int(node.Status.Capacity.Cpu().Value())) // all nodes share one host
		at := s.client.NodeEndpoint(node.Name, "metrics/cadvisor")
		go rec.RunSampler(s.watching, recorder.MetricsSampler("cgroups/"+node.Name, throttleInterval, recorder.MetricsEndpoint{
			URL: at.URL, HTTP: at.HTTP, Prefixes: []string{"container_cpu_cfs_", recording.CPUUsageSeconds},
			RequiredLabels: map[string]string{"namespace": istio.Namespace},
			Labels:         map[string]string{"node": node.Name},
		}))
	}
	return nil
}

// chart sets the charts and image of an istiod version in c. The image is on every node.
func (s *podRuntime) chart(_ context.Context, version string, c *istio.Config) error {
	part, err := s.run.istiodPart(version)
	if err != nil {
		return err
	}
	c.Assets, c.Image = s.run.parts[part].Assets, s.images[part].Ref
	return nil
}

// watchIstiod records why an istiod pod ends. That does not fail the run: clients keep their
// routes, and missed updates appear as a gap in the traffic records.
func (s *podRuntime) watchIstiod(rec *recorder.Recorder) error {
	if !s.run.has(scenario.Istiod) {
		return nil
	}
	pods, err := s.client.Kube.CoreV1().Pods(istio.Namespace).List(s.watching, metav1.ListOptions{LabelSelector: istio.Selector})
	if err != nil {
		return err
	}
	if len(pods.Items) == 0 {
		return errors.New("no istiod is there")
	}
	logf := rec.LogLine(istio.Name)
	for i := range pods.Items {
		watch := s.client.WatchPod(s.watching, &pods.Items[i])
		context.AfterFunc(s.watching, watch.Stop)
		s.logs.Go(func() {
			<-watch.Done()
			if err := watch.Err(); err != nil {
				logf(err.Error())
			}
		})
	}
	return nil
}

// controllers returns the controller's namespace. It is separate from the recorded workload
// namespace.
func (s *podRuntime) controllers() string { return s.run.namespace + "-controller" }

func (s *podRuntime) controller(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error {
	r := s.run
	r.progressf("starting Argo Rollouts %s", r.cell.Versions[scenario.ArgoRollouts])
	startCtx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	deployed, err := argorollouts.Deploy(startCtx, argorollouts.DeployConfig{
		REST: r.cluster.RESTConfig(), Namespace: s.controllers(), WatchNamespace: r.namespace, Image: s.images[scenario.ArgoRollouts].Ref,
		Assets: r.parts[scenario.ArgoRollouts].Assets, Version: r.parts.versions(r.cell)[scenario.ArgoRollouts],
	})
	if err != nil {
		return err
	}
	context.AfterFunc(s.watching, deployed.StopWatching)
	go watchPart(s.watching, fail, argorollouts.Name, deployed)
	s.follow(fail, rec, argorollouts.Name, deployed.Log, func(string) bool { return true })
	rec.AddSampler(rolloutsMetrics(recorder.MetricsEndpoint{URL: deployed.Metrics.URL, HTTP: deployed.Metrics.HTTP}))
	return nil
}

// follow copies a container's log to a file until end is called, and records the lines for which
// worth returns true.
func (s *podRuntime) follow(fail context.CancelCauseFunc, rec *recorder.Recorder, component string,
	of incluster.Container, worth func(line string) bool) {
	line := rec.LogLine(component)
	file, err := os.Create(filepath.Join(s.run.dir.File(LogDir), component+".log"))
	if err != nil {
		file = nil // the recording reports a full disk
	}
	s.logs.Go(func() {
		defer file.Close()
		err := s.client.FollowLog(s.watching, of, func(text string) {
			if worth(text) {
				line(text)
			}
			_, _ = fmt.Fprintln(file, text)
		})
		if err != nil && s.watching.Err() == nil {
			fail(&componentFault{"log of " + component, err})
		}
	})
}

func (s *podRuntime) end() {
	if s.stop != nil {
		s.stop()
	}
	if s.mesh != nil {
		_ = s.mesh.close(context.Background()) // errors can no longer be reported
	}
	s.logs.Wait()
}

// configureDriver gives the script the workload image, the control plane and a load generator.
func (s *podRuntime) configureDriver(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder, st *driver.Driver) {
	st.Image = s.images[trafficProgram].Ref
	if s.mesh != nil {
		st.ControlPlane = s.mesh
	}
	st.Traffic = &trafficSender{run: s.run, client: s.client, image: st.Image, rec: rec, ctx: ctx, fail: fail}
}

// cleanUp deletes the run's namespaces and waits until they are gone, so that terminating pods do
// not slow down the next run.
func (s *podRuntime) cleanUp(ctx context.Context) error {
	if s.client == nil {
		return nil
	}
	names := []string{s.run.namespace, s.controllers()}
	namespaces := s.client.Kube.CoreV1().Namespaces()
	for _, name := range names {
		if err := namespaces.Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("removing namespace %s: %w", name, err)
		}
	}
	for _, name := range names {
		err := wait.PollUntilContextCancel(ctx, deletionPollInterval, true, func(ctx context.Context) (bool, error) {
			_, err := namespaces.Get(ctx, name, metav1.GetOptions{})
			return apierrors.IsNotFound(err), nil
		})
		if err != nil {
			return fmt.Errorf("namespace %s is not gone: %w", name, err)
		}
	}
	return nil
}

// deletionPollInterval is how often cleanUp checks whether a namespace is gone.
const deletionPollInterval = 200 * time.Millisecond
