package istiodthrottle

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/e2e-framework/klient/decoder"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/manifests"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// finalWait is how long the script waits for the last push.
const finalWait = 2 * time.Second

// runScript starts one istiod with a CPU limit, connects all proxies at once, waits, and then
// changes a ServiceEntry repeatedly.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	cp := st.ControlPlane
	err := st.Steps(ctx, []driver.Step{
		{Name: connections.StepDeploy, Do: func(ctx context.Context) error { return cp.Deploy(ctx, p.istiod()) }},
		{Name: StepCreateServices, Do: func(ctx context.Context) error { return p.write(ctx, st) }},
		{Name: connections.StepConnectProxies, Do: func(ctx context.Context) error {
			return cp.Connect(ctx, driver.ProxyConfig{Proxies: p.Connections, StartTogether: true})
		}},
		{Name: StepQuietPeriod, Do: func(ctx context.Context) error { return st.Sleep(ctx, p.QuietPeriod.AsTimeDuration()) }},
		{Name: StepPush, Do: func(ctx context.Context) error { return p.push(ctx, st) }},
		{Name: StepIdleAfterPushes, Do: func(ctx context.Context) error { return st.Sleep(ctx, finalWait) }},
	})
	if err != nil {
		return err
	}
	return cp.Disconnect(ctx)
}

// write creates the ServiceEntries.
func (p *Params) write(ctx context.Context, st *driver.Driver) error {
	for i := range p.Services {
		service, err := newService(st.Namespace, i)
		if err != nil {
			return err
		}
		if err := st.Client.Create(ctx, service); err != nil {
			return fmt.Errorf("creating ServiceEntry %s: %w", service.GetName(), err)
		}
	}
	return nil
}

// changes returns the number of ServiceEntry changes in the push step.
func (p *Params) changes() int {
	return int(p.PushDuration.AsTimeDuration() / p.PushInterval.AsTimeDuration())
}

// push changes the first ServiceEntry on a fixed schedule, regardless of how long each change
// takes.
func (p *Params) push(ctx context.Context, st *driver.Driver) error {
	service, err := newService(st.Namespace, 0)
	if err != nil {
		return err
	}
	begin := st.Clock.Now()
	until := func(d time.Duration) error { return st.Sleep(ctx, d-st.Clock.Since(begin)) }
	for i := range p.changes() {
		if err := until(time.Duration(i) * p.PushInterval.AsTimeDuration()); err != nil {
			return err
		}
		if err := change(ctx, st.Client, service, i); err != nil {
			return err
		}
	}
	return until(p.PushDuration.AsTimeDuration())
}

// change toggles a ServiceEntry's port, which changes every proxy's clusters, endpoints and
// listeners.
func change(ctx context.Context, c client.Client, service *unstructured.Unstructured, i int) error {
	const first = 9001
	patch, err := json.Marshal(map[string]any{"spec": map[string]any{"ports": []any{
		map[string]any{"number": first + i%2, "name": "tcp", "protocol": "TCP"},
	}}})
	if err != nil {
		return err
	}
	if err := c.Patch(ctx, service.DeepCopy(), client.RawPatch(types.MergePatchType, patch)); err != nil {
		return fmt.Errorf("changing ServiceEntry %s: %w", service.GetName(), err)
	}
	return nil
}

// newService returns a ServiceEntry with a unique address from Istio's auto-allocation range.
func newService(namespace string, i int) (*unstructured.Unstructured, error) {
	file, err := manifests.Files.Open("istiod/service.yaml")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	out := &unstructured.Unstructured{}
	if err := decoder.Decode(file, out, decoder.MutateNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("reading the ServiceEntry manifest: %w", err)
	}
	out.SetName(fmt.Sprintf("service-%d", i))
	for field, value := range map[string]string{
		"hosts":     fmt.Sprintf("service-%d.drill.test", i),
		"addresses": fmt.Sprintf("240.240.%d.%d", i/250, i%250+1),
	} {
		if err := unstructured.SetNestedStringSlice(out.Object, []string{value}, "spec", field); err != nil {
			return nil, err
		}
	}
	return out, nil
}
