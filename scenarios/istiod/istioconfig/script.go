package istioconfig

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// Names of the script's steps. Each unrelated change is a further step. Recordings store the names, also
// for the moment at the end of a step at which every proxy's configuration is current.
const (
	stepStart    = "start istiod"
	stepConnect  = "connect the proxies"
	stepValidate = "validate the resources"
)

// An unrelatedChange is a write that no proxy's configuration depends on.
type unrelatedChange struct {
	// title is a noun phrase for reports.
	step, title string
	// kind is the kind of object to annotate, or to create if isNew is set.
	kind  string
	isNew bool
}

var unrelatedChanges = []unrelatedChange{
	{"create a namespace", "a new namespace", "Namespace", true},
	{"create a ConfigMap", "a new ConfigMap", "ConfigMap", true},
	{"annotate a VirtualService", "an annotation on a VirtualService", "VirtualService", false},
	{"annotate a DestinationRule", "an annotation on a DestinationRule", "DestinationRule", false},
	{"annotate a Service", "an annotation on a Service", "Service", false},
	{"annotate a Pod", "an annotation on a Pod", "Pod", false},
}

// unrelatedName is the name of the objects that unrelated changes create.
const unrelatedName = "reckon-unrelated"

// script holds the state of one run.
type script struct {
	*Params
	st *driver.Driver
	// rejected holds the objects that the API server rejected, as keys of the form of meshspec.Object.String.
	rejected sync.Map
}

func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	if p.Inventory == nil {
		return upgrades.ErrNoInventory
	}
	s := &script{Params: p, st: st}
	type step struct {
		name string
		do   func(context.Context) error
	}
	for _, step := range []step{
		{upgrades.StepDeploy, func(ctx context.Context) error { return p.Inventory.Apply(ctx, s.create) }},
		{stepStart, func(ctx context.Context) error { return st.XDS.Start(ctx, p.istiodSettings()) }},
		{stepConnect, s.connect},
		{stepValidate, s.recordRejections},
	} {
		if err := s.runStep(ctx, step.name, step.do); err != nil {
			return err
		}
	}
	for _, change := range unrelatedChanges {
		if target := s.targetOf(change); target != nil {
			if err := s.runStep(ctx, change.step, func(ctx context.Context) error { return s.makeChange(ctx, change, target) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// runStep is like Driver.RunStep, but a timeout also ends the script, because each step needs the one before.
func (s *script) runStep(ctx context.Context, name string, do func(context.Context) error) error {
	var stepErr error
	if err := s.st.RunStep(ctx, name, func(ctx context.Context) error { stepErr = do(ctx); return stepErr }); err != nil {
		return err
	}
	if stepErr != nil {
		return fmt.Errorf("step %s: %w", name, stepErr)
	}
	return nil
}

// create creates an object. It records a rejection by the API server and continues.
func (s *script) create(ctx context.Context, o *unstructured.Unstructured) error {
	name := usermesh.Object{Content: o}.String()
	switch err := s.write(ctx, o); {
	case err == nil:
		return nil
	case apierrors.IsInvalid(err), apierrors.IsBadRequest(err), apierrors.IsForbidden(err), apierrors.IsNotFound(err),
		apierrors.IsRequestEntityTooLargeError(err), meta.IsNoMatchError(err):
		s.rejected.Store(name, true)
		s.st.Recorder.LogLineRecorder(upgrades.RejectionLogName)(name + ": " + strings.Join(strings.Fields(err.Error()), " "))
		return nil
	default:
		return err
	}
}

// write creates an object with its status. It updates one that the cluster already has, such as a namespace.
func (s *script) write(ctx context.Context, o *unstructured.Unstructured) error {
	status, hasStatus := o.Object["status"]
	err := s.st.Client.Create(ctx, o)
	if apierrors.IsAlreadyExists(err) {
		err = s.st.Client.Patch(ctx, o, client.Merge)
	}
	if err != nil || !hasStatus {
		return err
	}
	patch, err := json.Marshal(map[string]any{"status": status})
	if err != nil {
		return err
	}
	return s.st.Client.Status().Patch(ctx, o, client.RawPatch(types.MergePatchType, patch))
}

func (p *Params) istiodSettings() component.IstiodSettings {
	env := map[string]string{}
	maps.Copy(env, p.Inventory.Settings.Env)
	for _, variable := range p.Env {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	return component.IstiodSettings{HelmValues: p.Inventory.Settings.Values, MeshConfig: p.Inventory.Settings.MeshConfig,
		MeshNetworks: p.Inventory.Settings.MeshNetworks, Env: env}
}

// proxies returns each of the inventory's proxies in istiod's version and in each further version.
func (p *Params) proxies() []recording.XDSProxy {
	var out []recording.XDSProxy
	for _, version := range slices.Concat([]string{""}, p.ProxyVersions) {
		for _, proxy := range p.Inventory.Proxies {
			out = append(out, recording.XDSProxy{
				Name: proxyName(proxy.Name, version), Class: proxy.Name, Version: version, IsGateway: proxy.Type == usermesh.Gateway,
				Namespace: proxy.Namespace, Pod: proxy.Pod, Workload: proxy.Workload, IP: proxy.IP, ServiceAccount: proxy.ServiceAccount,
				Labels: proxy.Labels, Annotations: proxy.Annotations, Metadata: proxy.Metadata,
			})
		}
	}
	return out
}

// proxyName returns the recorded name of a workload's proxy. An empty version means istiod's own.
func proxyName(workload, version string) string {
	if version == "" {
		return workload
	}
	return workload + "@" + version
}

// connectionBatches returns the gateways, and then the sidecars. istiod gives a gateway the services
// that it has computed for the sidecars of its namespace, if one of them connected earlier
// (doGetSidecarScope in pilot/pkg/model/push_context.go). For a host that several namespaces define,
// these differ from the gateway's own, so an arbitrary order would show changes that do not exist.
func connectionBatches(proxies []recording.XDSProxy) [][]recording.XDSProxy {
	batches := lists.GroupBy(proxies, func(p recording.XDSProxy) bool { return p.IsGateway })
	if len(batches) > 0 && !batches[0][0].IsGateway {
		slices.Reverse(batches)
	}
	return batches
}

func (s *script) connect(ctx context.Context) error {
	for _, batch := range connectionBatches(s.proxies()) {
		if err := s.st.XDS.Connect(ctx, batch...); err != nil {
			return err
		}
	}
	return s.st.XDS.Sync(ctx, stepConnect)
}

// accepted returns the objects that the API server accepted.
func (s *script) accepted() []*unstructured.Unstructured {
	var out []*unstructured.Unstructured
	for _, o := range s.Inventory.Objects {
		if _, isRejected := s.rejected.Load(o.String()); !isRejected {
			out = append(out, o.Content)
		}
	}
	return out
}

func (s *script) recordRejections(ctx context.Context) error {
	return s.st.XDS.RecordRejections(ctx, s.accepted())
}

// targetOf returns the object that a change creates or annotates, or nil if the mesh has none of its kind.
func (s *script) targetOf(change unrelatedChange) *unstructured.Unstructured {
	if change.isNew {
		return upgrades.NewEmptyObject("v1", change.kind, s.st.Namespace, unrelatedName)
	}
	for _, o := range s.accepted() {
		if o.GetKind() == change.kind {
			return upgrades.NewEmptyObject(o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName())
		}
	}
	return nil
}

// makeChange makes a change, and waits until the proxies have received every push that it causes.
func (s *script) makeChange(ctx context.Context, change unrelatedChange, target *unstructured.Unstructured) (err error) {
	if change.isNew {
		err = s.st.Client.Create(ctx, target)
	} else {
		err = s.st.Client.Patch(ctx, target,
			client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"reckon.dev/unrelated":"true"}}}`)))
	}
	if err != nil {
		return err
	}
	return s.st.XDS.Sync(ctx, change.step, target)
}
