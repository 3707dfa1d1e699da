package istio

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/util/text"
)

// DeploymentConfig configures a ManagedDeployment.
type DeploymentConfig struct {
	// Kube is the client that scales, restarts and evicts istiod's pods.
	Kube clientset.Interface
	// PrepareVersion fills in c.ChartsDir and c.Image for an istiod version and loads the image
	// into the nodes. An empty version means the version that the run is testing.
	PrepareVersion func(ctx context.Context, version string, c *Config) error
	// MetricsEndpoint returns a pod's metrics endpoint.
	MetricsEndpoint func(pod string) incluster.Endpoint
	Clock           clock.Clock
	Observer
}

// ManagedDeployment lets a scenario scale, restart and evict the pods of an installed istiod.
type ManagedDeployment struct {
	istio *Istio
	cfg   DeploymentConfig
	stop  context.CancelFunc
	watch chan struct{} // closed when the informer has stopped

	mu            sync.Mutex
	spec          *component.IstiodSpec // nil before Deploy
	pods          []*pod                // existing pods, oldest first
	removalMethod map[string]string
	changed       chan struct{}
	err           error
}

// NewManagedDeployment starts watching an installed istiod and returns a handle to control it. The
// caller must call Close.
func NewManagedDeployment(ctx context.Context, i *Istio, cfg DeploymentConfig) (*ManagedDeployment, error) {
	d := &ManagedDeployment{istio: i, cfg: cfg, watch: make(chan struct{}), removalMethod: map[string]string{},
		changed: make(chan struct{})}
	ctx, d.stop = context.WithCancel(ctx)
	if err := d.observe(ctx); err != nil {
		d.stop()
		return nil, err
	}
	return d, nil
}

// Close stops watching istiod's pods, so that no further lifecycle events are reported.
func (d *ManagedDeployment) Close(context.Context) error {
	d.stop()
	<-d.watch
	return nil
}

// Deploy updates istiod to spec, like `helm upgrade`. It waits until all new replicas are Ready and
// no old one remains.
func (d *ManagedDeployment) Deploy(ctx context.Context, spec component.IstiodSpec) error {
	c, err := d.setDesired(ctx, spec, nil)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, deployTimeout,
		poll.TimeoutErrorf("the istiod rollout did not finish within %s", deployTimeout))
	defer cancel()
	if err := d.istio.Upgrade(ctx, c); err != nil {
		return err
	}
	return d.AwaitReady(ctx, spec.Replicas, deployTimeout) // wait for the informer to catch up
}

// deployTimeout limits the rollout in Deploy.
const deployTimeout = 3 * time.Minute

// setDesired validates and stores the desired spec and returns the matching chart configuration.
func (d *ManagedDeployment) setDesired(ctx context.Context, spec component.IstiodSpec, values map[string]any) (Config, error) {
	if err := checkSpec(spec); err != nil {
		return Config{}, err
	}
	c := chartConfig(spec)
	c.HelmValues = values
	if err := d.cfg.PrepareVersion(ctx, spec.Version, &c); err != nil {
		return Config{}, err
	}
	switch sets := chartSetsGOMAXPROCS(c.ChartsDir); {
	case sets && spec.DefaultGOMAXPROCS:
		return Config{}, errors.New(
			"the istiod chart always sets GOMAXPROCS up to Istio 1.31; for Go's default, use the embedded provider or a newer Istio")
	case !sets && !spec.DefaultGOMAXPROCS:
		c.Env[gomaxprocsEnv] = strconv.Itoa(cpus(spec))
	}
	d.mu.Lock()
	d.spec = &spec
	d.mu.Unlock()
	return c, nil
}

const gomaxprocsEnv = "GOMAXPROCS"

// chartSetsGOMAXPROCS reports whether the chart derives GOMAXPROCS from the CPU limit, as it does
// up to Istio 1.31. Later charts leave it to the Go runtime, whose minimum is 2. A missing chart is
// reported later, when it is loaded.
func chartSetsGOMAXPROCS(assets string) bool {
	template, err := os.ReadFile(filepath.Join(assets, "manifests", "charts", "istio-control", "istio-discovery",
		"templates", "deployment.yaml"))
	return err != nil || bytes.Contains(template, []byte(gomaxprocsEnv))
}

// debugAuthEnv is the variable that must be false for istiod to report its identity to proxies
// without a certificate (pilot/pkg/xds/statusgen.go:84, 1.31).
const debugAuthEnv = "ENABLE_DEBUG_ENDPOINT_AUTH"

// chartConfig converts spec to a chart configuration.
func chartConfig(spec component.IstiodSpec) Config {
	c := Config{Replicas: spec.Replicas, MaxConnectionAge: spec.MaxConnectionAge, Args: spec.Args,
		Env: map[string]string{debugAuthEnv: "false"}}
	limit := resource.NewQuantity(int64(cpus(spec)), resource.DecimalSI)
	if spec.CPULimitMillicores > 0 {
		limit = resource.NewMilliQuantity(int64(spec.CPULimitMillicores), resource.DecimalSI)
	}
	c.Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: *limit}
	if spec.MemoryLimitBytes > 0 {
		c.Resources.Limits[corev1.ResourceMemory] = *resource.NewQuantity(spec.MemoryLimitBytes, resource.BinarySI)
	}
	if spec.MaxStreamsPerSecond > 0 {
		c.Env[requestLimit] = text.Decimal(spec.MaxStreamsPerSecond)
	}
	return c
}

// Restart starts a rolling update. It upgrades the release if spec changes the pod template, and
// otherwise does what `kubectl rollout restart` does.
func (d *ManagedDeployment) Restart(ctx context.Context, spec component.IstiodSpec, maxSurge int) error {
	if maxSurge < 1 {
		return fmt.Errorf("invalid surge %d, expected 1 or more: a new replica must be Ready before an old one stops", maxSurge)
	}
	d.mu.Lock()
	before := d.spec
	d.mu.Unlock()
	if before == nil {
		return errors.New("istiod is not deployed yet")
	}
	c, err := d.setDesired(ctx, spec, rolling(maxSurge))
	if err != nil {
		return err
	}
	if !sameTemplate(*before, spec) {
		return d.istio.StartUpgrade(ctx, c)
	}
	return d.patch(ctx, map[string]any{"spec": map[string]any{
		"replicas": spec.Replicas,
		"strategy": map[string]any{"rollingUpdate": map[string]any{"maxSurge": maxSurge, "maxUnavailable": 0}},
		"template": map[string]any{"metadata": map[string]any{"annotations": map[string]any{
			// kubectl sets the same annotation (polymorphichelpers/objectrestarter.go, v0.37.2).
			"kubectl.kubernetes.io/restartedAt": d.cfg.Clock.Now().Format(time.RFC3339),
		}}},
	}})
}

// rolling returns chart values that set maxSurge, and maxUnavailable to 0. The chart's default
// maxUnavailable is 25 % (values.yaml, 1.31).
func rolling(maxSurge int) map[string]any {
	return map[string]any{"rollingMaxSurge": maxSurge, "rollingMaxUnavailable": 0}
}

// sameTemplate reports whether two specs produce the same pod template.
func sameTemplate(a, b component.IstiodSpec) bool {
	return a.Version == b.Version && a.MaxConnectionAge == b.MaxConnectionAge && a.MaxStreamsPerSecond == b.MaxStreamsPerSecond &&
		a.MemoryLimitBytes == b.MemoryLimitBytes &&
		cpus(a) == cpus(b) && a.CPULimitMillicores == b.CPULimitMillicores && slices.Equal(a.Args, b.Args)
}

// Scale changes the number of replicas.
func (d *ManagedDeployment) Scale(ctx context.Context, replicas int) error {
	d.mu.Lock()
	if d.spec != nil {
		d.spec.Replicas = replicas
	}
	d.mu.Unlock()
	return d.patch(ctx, map[string]any{"spec": map[string]any{"replicas": replicas}}, "scale")
}

// patch sends a merge patch to istiod's Deployment, or to its subresource if one is given.
func (d *ManagedDeployment) patch(ctx context.Context, patch map[string]any, subresource ...string) error {
	body, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	_, err = d.cfg.Kube.AppsV1().Deployments(d.istio.Namespace()).Patch(ctx, deployment, types.MergePatchType,
		body, metav1.PatchOptions{FieldManager: fieldManager}, subresource...)
	if err != nil {
		return fmt.Errorf("patching the istiod Deployment: %w", err)
	}
	return nil
}

// fieldManager is the field manager name for the patches that scenarios send to istiod's
// Deployment.
const fieldManager = "reckon-script"

// Evict removes the named pods concurrently and returns those whose eviction a PodDisruptionBudget
// refused. While the PDB's status is out of date, client-go retries every ten seconds, up to ten
// times (rest/request.go, v0.37.2).
func (d *ManagedDeployment) Evict(ctx context.Context, names []string, how component.Eviction) (refused []string, err error) {
	end, ok := map[string]func(context.Context, string) error{"eviction": d.evictPod, "delete": d.deletePod,
		"force": d.forcePod}[how.Method]
	if !ok {
		return nil, fmt.Errorf("unknown pod eviction method %q, expected eviction, delete or force", how.Method)
	}
	if there := d.Replicas(); slices.ContainsFunc(names, func(n string) bool { return !slices.Contains(there, n) }) {
		return nil, fmt.Errorf("cannot evict %s: the only istiod replicas are %s", strings.Join(names, ", "), strings.Join(there, ", "))
	}
	d.setRemovalMethod(how.Method, names...)
	results := make([]error, len(names))
	var requests sync.WaitGroup
	for i, name := range names {
		requests.Go(func() { results[i] = end(ctx, name) })
	}
	requests.Wait()
	var errs []error
	for i, result := range results {
		switch {
		case apierrors.IsTooManyRequests(result):
			refused = append(refused, names[i])
		case result != nil && !apierrors.IsNotFound(result):
			errs = append(errs, fmt.Errorf("evicting %s: %w", names[i], result))
		default:
			d.markTerminating(names[i])
		}
	}
	d.setRemovalMethod("", refused...)
	return refused, errors.Join(errs...)
}

// setRemovalMethod stores how the named pods are about to be removed ("eviction", "delete" or
// "force"), so that their lifecycle events can report it.
func (d *ManagedDeployment) setRemovalMethod(how string, names ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range names {
		d.removalMethod[name] = how
	}
}

// markTerminating marks a pod as terminating before the informer reports it.
func (d *ManagedDeployment) markTerminating(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.pods {
		if p.name == name {
			p.terminating = true
		}
	}
}

func (d *ManagedDeployment) evictPod(ctx context.Context, name string) error {
	return d.cfg.Kube.PolicyV1().Evictions(d.istio.Namespace()).Evict(ctx,
		&policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: d.istio.Namespace()}})
}

func (d *ManagedDeployment) deletePod(ctx context.Context, name string) error {
	return d.cfg.Kube.CoreV1().Pods(d.istio.Namespace()).Delete(ctx, name, metav1.DeleteOptions{})
}

func (d *ManagedDeployment) forcePod(ctx context.Context, name string) error {
	return d.cfg.Kube.CoreV1().Pods(d.istio.Namespace()).Delete(ctx, name, metav1.DeleteOptions{GracePeriodSeconds: new(int64)})
}

// Replicas returns the names of the non-terminating pods, oldest first.
func (d *ManagedDeployment) Replicas() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var out []string
	for _, p := range d.pods {
		if !p.terminating {
			out = append(out, p.name)
		}
	}
	return out
}

// AwaitReady waits until there are exactly replicas pods, all Ready, and no rollout is in progress.
func (d *ManagedDeployment) AwaitReady(ctx context.Context, replicas int, limit time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, component.ErrStateNotReached)
	defer cancel()
	for {
		there, ready, changed, err := d.count()
		if err != nil {
			return err
		}
		if there == replicas && ready == replicas {
			// A recent change may be visible in the Deployment but not yet in its pods.
			if done, err := d.istio.Client.IsRolledOut(ctx, d.istio.Namespace(), deployment); err == nil && done {
				return nil
			}
		}
		select {
		case <-changed:
		case <-d.cfg.Clock.After(statusInterval):
		case <-ctx.Done():
			if err := context.Cause(ctx); !errors.Is(err, component.ErrStateNotReached) {
				return err
			}
			return fmt.Errorf("waiting for %d Ready istiod replicas: %w within %s (%d exist, %d are Ready)",
				replicas, component.ErrStateNotReached, limit, there, ready)
		}
	}
}

// statusInterval is how often the Deployment's status is polled.
const statusInterval = 200 * time.Millisecond

// count returns the number of non-terminating pods and how many of them are Ready.
func (d *ManagedDeployment) count() (there, ready int, changed <-chan struct{}, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.pods {
		if p.terminating {
			continue
		}
		there++
		if p.ready {
			ready++
		}
	}
	return there, ready, d.changed, d.err
}
