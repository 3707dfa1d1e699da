package engine

import (
	"cmp"
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/traefik"
	"reckon.dev/reckon/harness/infra/traffic/simpods"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

func init() {
	register(controller{
		name:              scenario.Traefik,
		resources:         func(*run) []recorder.Resource { return nil },
		installForProcess: func(*processRuntime, context.Context) error { return nil },
		startProcess:      (*processRuntime).prepareTraefik,
		installForPods: func(*podRuntime, context.Context, cluster.Cluster) error {
			return errors.New("running Traefik needs an embedded cluster; use --provider embedded")
		},
	})
}

// prepareTraefik gives the script a sender of requests. Traefik starts with the first request, when the
// workload's route exists, and serves this run alone.
func (s *processRuntime) prepareTraefik(ctx context.Context, fail context.CancelCauseFunc, rec *recorder.Recorder) (controllerHooks, error) {
	var proxy *traefik.Proxy
	sender := s.run.newLocalSender(ctx, fail, rec, func(ctx context.Context, load driver.TrafficConfig, pods *simpods.Server) (localEntry, error) {
		var err error
		if proxy, err = s.startTraefik(ctx, load, pods); err != nil {
			return localEntry{}, err
		}
		return localEntry{URL: proxy.URL(), Delay: routers.Of(routers.Traefik).Delay}, nil
	})
	end := func() {
		sender.close()
		if proxy == nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		_ = proxy.Close(ctx) // the cluster's teardown removes or reports what remains
	}
	return controllerHooks{configureDriver: func(st *driver.Driver) { st.Traffic = sender }, end: end}, nil
}

func (s *processRuntime) startTraefik(ctx context.Context, load driver.TrafficConfig, pods *simpods.Server) (*traefik.Proxy, error) {
	r := s.run
	host, err := s.host()
	if err != nil {
		return nil, err
	}
	config := r.cluster.RESTConfig()
	config.QPS = -1
	client, clientErr := dynamic.NewForConfig(config)
	binary, binaryErr := r.parts.BinaryPath(scenario.Traefik, "traefik")
	ports, portsErr := host.ReservePorts(1)
	if err := cmp.Or(clientErr, binaryErr, portsErr); err != nil {
		return nil, err
	}
	r.progressf("starting Traefik %s", r.cell.Versions[scenario.Traefik])
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return traefik.Start(ctx, traefik.Config{
		Supervisor: host.Supervisor(), Binary: binary, TempDir: host.TempDir(), LogDir: r.dir.FilePath(LogDir), Port: ports[0],
		SOCKSAddress: pods.Address(), AddressOf: pods.AddressOf,
		Client: client, Namespace: r.namespace, Workload: load.Workload, EntryService: load.Service, DropsEmptyServices: load.DropsEmptyServices,
		CustomResources: lists.Map(r.customRoutes(), func(c userobjects.CustomResource) schema.GroupVersionResource { return c.GroupVersionResource }),
		OnFailure:       func(err error) { s.fail(&componentFault{scenario.Traefik, err}) },
	})
}
