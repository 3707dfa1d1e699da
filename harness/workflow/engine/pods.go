package engine

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// podRuntime runs components as pods. Cluster-wide components are installed once. Each run gets its
// own controller, which watches only the run's namespace.
type podRuntime struct {
	run     *run
	client  *incluster.Client
	images  map[string]toolchain.Image // by component
	started startedControllers
	// local runs the controllers that are local processes. It is nil if there are none.
	local *processRuntime

	watching context.Context // canceled by end
	stop     context.CancelFunc
	logs     sync.WaitGroup
}

var _ componentRuntime = (*podRuntime)(nil)

// userOf returns the user ID for a component's pod, or false if it does not run as a pod.
func userOf(component string) (string, bool) {
	for _, c := range registry {
		if c.name == component {
			return c.user, true
		}
	}
	return "65532", component == trafficProgram
}

// clusterSetupTimeout limits loading images and installing controllers into a new cluster. It is much
// longer than installing Istio takes on a busy machine.
const clusterSetupTimeout = 4 * time.Minute

// setUpCluster loads the images and installs the controllers' cluster-wide parts.
func (s *podRuntime) setUpCluster(ctx context.Context, c cluster.Cluster) error {
	ctx, cancel := context.WithTimeoutCause(ctx, clusterSetupTimeout,
		poll.TimeoutErrorf("cluster setup did not finish within %s", clusterSetupTimeout))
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
	for _, each := range s.run.controllers() {
		if err := each.installForPods(s, ctx, c); err != nil {
			return err
		}
	}
	if s.run.cell.RunsRealImages {
		return s.proveIsolation(ctx, c)
	}
	return nil
}

// load builds the container images of the cell's components, or takes them from the cache, and stores
// them in s.images. Later calls do nothing.
func (s *podRuntime) load(ctx context.Context) error {
	if s.images != nil {
		return nil
	}
	images := map[string]toolchain.Image{}
	for part, artifact := range s.run.parts {
		user, ok := userOf(artifact.Component)
		if !ok || !runsInPods(s.run.cell, artifact.Component) {
			continue
		}
		var err error
		if images[part], err = s.run.engine.Builder.BuildImage(ctx, artifact, toolchain.ImageSpec{User: user}); err != nil {
			return fmt.Errorf("building the image of %s: %w", part, err)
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

func (s *podRuntime) start(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) error {
	s.watching, s.stop = context.WithCancel(ctx)
	if s.run.cell.RunsRealImages {
		s.provideVolumes(fail)
		s.logs.Go(s.followApplicationLogs)
	}
	return s.started.startAll(s.run.controllers(), func(c controller) (controllerHooks, error) {
		if runsInPods(s.run.cell, c.name) {
			return c.startPods(s, ctx, fail, rec)
		}
		if s.local == nil {
			host, err := newLocalHost(s.run)
			if err != nil {
				return controllerHooks{}, err
			}
			s.local = &processRuntime{run: s.run, ownHost: host, fail: fail}
		}
		return c.startProcess(s.local, ctx, fail, rec)
	})
}

// controllerNamespace returns the namespace for the run's own controllers. It is separate from the
// recorded workload namespace.
func (s *podRuntime) controllerNamespace() string { return s.run.namespace + "-controller" }

// follow copies a container's log to a file in the run directory until the run ends. Lines for which
// worth returns true are also added to the recording.
func (s *podRuntime) follow(fail context.CancelCauseFunc, rec *recorder.Recorder, component string,
	of incluster.Container, worth func(line string) bool) {
	line := rec.LogLineRecorder(component)
	file, err := os.Create(filepath.Join(s.run.dir.FilePath(LogDir), component+".log"))
	if err != nil {
		file = nil // Continue without the file. If the disk is full, writing the recording fails too and reports it.
	}
	s.logs.Go(func() {
		defer file.Close()
		err := s.client.FollowLog(s.watching, of, func(text string) {
			if worth(text) {
				line(text)
			}
			_, _ = fmt.Fprintln(file, rec.RedactLine(text))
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
	s.started.end()
	if s.local != nil {
		s.local.ownHost.close()
	}
	s.logs.Wait()
}

// configureDriver gives the script the workload image, the controllers and a load generator.
func (s *podRuntime) configureDriver(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder, st *driver.Driver) {
	st.TestAppImage = s.images[trafficProgram].Ref
	s.started.configureDriver(st)
	st.Traffic = &trafficSender{run: s.run, driver: st, client: s.client, image: st.TestAppImage, rec: rec, ctx: ctx, fail: fail}
}

// cleanUp deletes the run's namespaces and waits until they are gone, so that terminating pods do
// not slow down the next run.
func (s *podRuntime) cleanUp(ctx context.Context) error {
	if s.client == nil {
		return nil
	}
	names := []string{s.run.namespace, s.controllerNamespace()}
	namespaces := s.client.Kube.CoreV1().Namespaces()
	for _, name := range names {
		if err := namespaces.Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("removing namespace %s: %w", name, err)
		}
	}
	if s.run.cell.RunsRealImages {
		return s.killPods(ctx, s.run.namespace)
	}
	for _, name := range names {
		err := wait.PollUntilContextCancel(ctx, deletionPollInterval, true, func(ctx context.Context) (bool, error) {
			_, err := namespaces.Get(ctx, name, metav1.GetOptions{})
			return apierrors.IsNotFound(err), nil
		})
		if err != nil {
			return fmt.Errorf("namespace %s still exists: %w", name, err)
		}
	}
	return nil
}

// deletionPollInterval is how often cleanUp checks whether a namespace is gone.
const deletionPollInterval = 200 * time.Millisecond
