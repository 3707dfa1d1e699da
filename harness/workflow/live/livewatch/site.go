// Package livewatch records changes to Rollouts on the user's own cluster, infers the moves that
// were made, and judges them like a scripted run.
package livewatch

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/live/trust"
)

// Site is one namespace of the user's own cluster, together with verified access to that cluster.
type Site struct {
	Access    *trust.Access
	Namespace string
	Clock     clock.WithTicker
	// Controller is set if the Argo Rollouts Deployment is also watched.
	Controller *Controller
}

// watchedResource is a resource to record in a namespace.
type watchedResource struct {
	schema.GroupVersionResource
	namespace string
	// required is true if nothing can be judged without the resource.
	required bool
}

var (
	replicaSets = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "replicasets"}
	pods        = schema.GroupVersionResource{Version: "v1", Resource: "pods"}
	deployments = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}
)

// resources lists the resources that describe Rollouts and, if an upgrade is watched, their
// controller.
func (s Site) resources() []watchedResource {
	out := []watchedResource{{v1alpha1.RolloutGVR, s.Namespace, true}, {replicaSets, s.Namespace, true}}
	for _, gvr := range []schema.GroupVersionResource{
		deployments,
		{Version: "v1", Resource: "services"},
		{Group: "networking.istio.io", Version: "v1alpha3", Resource: "virtualservices"},
		{Group: "networking.istio.io", Version: "v1alpha3", Resource: "destinationrules"},
		{Group: "argoproj.io", Version: "v1alpha1", Resource: "analysisruns"},
	} {
		out = append(out, watchedResource{gvr, s.Namespace, false})
	}
	if s.Controller != nil {
		out = append(out, watchedResource{pods, s.Namespace, true})
		if s.Controller.Namespace != s.Namespace {
			out = append(out, watchedResource{deployments, s.Controller.Namespace, true})
		}
	}
	return out
}

var reading = []string{"get", "list", "watch"}

func (n watchedResource) permission() trust.Permission {
	return trust.Permission{Namespace: n.namespace, Resource: n.GroupResource().String(), Verbs: reading}
}

// WatchPermissions returns the RBAC permissions needed to watch the site's namespace.
func (s Site) WatchPermissions() []trust.Permission { return permissionsFor(s.resources()) }

func permissionsFor(resources []watchedResource) []trust.Permission {
	return lists.Map(resources, watchedResource.permission)
}

// optional returns the resources that are recorded only if RBAC allows it. They make results more
// exact, but no command requires them.
func (s Site) optional() []watchedResource {
	if s.Controller != nil { // An upgrade requires pods, and does not measure traffic.
		return nil
	}
	return []watchedResource{
		{pods, s.Namespace, false},
		{schema.GroupVersionResource{Group: "discovery.k8s.io", Version: "v1", Resource: "endpointslices"}, s.Namespace, false},
		{schema.GroupVersionResource{Group: "networking.k8s.io", Version: "v1", Resource: "ingresses"}, s.Namespace, false},
	}
}

// OptionalPermissions returns RBAC permissions that make results more exact but are not required.
// Generated Roles include them, but a Role from an earlier release may not.
func (s Site) OptionalPermissions() []trust.Permission { return permissionsFor(s.optional()) }

// recordableResources returns the resources that can be recorded, and the reason for skipping each
// of the others.
func (s Site) recordableResources(ctx context.Context) ([]recorder.Resource, map[string]string, error) {
	missing, err := s.Access.MissingPermissions(ctx, append(s.WatchPermissions(), s.OptionalPermissions()...))
	if err != nil {
		return nil, nil, err
	}
	isMissing := func(n watchedResource) bool {
		return slices.ContainsFunc(missing, func(r trust.Permission) bool {
			return r.Resource == n.GroupResource().String() && r.Namespace == n.namespace
		})
	}
	if slices.ContainsFunc(s.resources(), func(n watchedResource) bool { return n.required && isMissing(n) }) {
		return nil, nil, s.Access.PermissionError(missing)
	}
	kube, err := clientset.NewForConfig(s.Access.RESTConfig())
	if err != nil {
		return nil, nil, err
	}
	var out []recorder.Resource
	unseen := map[string]string{}
	for _, n := range append(s.resources(), s.optional()...) {
		name := n.GroupResource().String()
		served, err := kube.Discovery().ServerResourcesForGroupVersion(n.GroupVersion().String())
		there := err == nil && slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool { return r.Name == n.Resource })
		switch {
		case err != nil && !apierrors.IsNotFound(err):
			return nil, nil, fmt.Errorf("discovering the API resources of %s: %w", s.Access.Context, err)
		case !there && n.required:
			return nil, nil, fmt.Errorf("%s has no %s: Argo Rollouts is not installed there", s.Access.Context, name)
		case !there:
			unseen[name] = "the cluster has no " + name
		case isMissing(n):
			unseen[name] = "no RBAC permission to watch " + name
		default:
			r := recorder.Resource{GVR: n.GroupVersionResource, Namespace: n.namespace}
			if n.Resource != "pods" {
				r.Trim = recorder.TrimUserObject
			}
			out = append(out, r)
		}
	}
	return out, unseen, nil
}

// serverInfo holds an API server's version and clock offset.
type serverInfo struct {
	version string
	// clockOffset is the server's time minus the local time. It is 0 if it is too small to measure.
	clockOffset time.Duration
}

// dateTransport saves the Date header of each response.
type dateTransport struct {
	http.RoundTripper
	at *time.Time
}

func (d dateTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := d.RoundTripper.RoundTrip(req)
	if err == nil {
		*d.at, _ = http.ParseTime(resp.Header.Get("Date")) // on error, assume no offset
	}
	return resp, err
}

// queryServer returns the server's version and clock offset. Timestamps in objects use the server's
// clock.
func (s Site) queryServer(ctx context.Context) (serverInfo, error) {
	var at time.Time
	config := s.Access.RESTConfig()
	config.Wrap(func(base http.RoundTripper) http.RoundTripper { return dateTransport{base, &at} })
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return serverInfo{}, err
	}
	version, err := kube.Discovery().ServerVersion()
	if err != nil {
		return serverInfo{}, fmt.Errorf("reading the Kubernetes version of %s: %w", s.Access.Context, err)
	}
	out := serverInfo{version: version.GitVersion}
	const exact = 2 * time.Second // the Date header has whole seconds
	if ahead := at.Sub(s.Clock.Now()); !at.IsZero() && ahead.Abs() >= exact {
		out.clockOffset = ahead
	}
	return out, ctx.Err()
}
