package reckontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/e2e-framework/pkg/env"
	"sigs.k8s.io/e2e-framework/pkg/envconf"
	"sigs.k8s.io/e2e-framework/support"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/toolchain"
)

// InstallArgoRollouts returns a function that installs Argo Rollouts into a running cluster. version is
// a release such as "v1.9.2", a source directory with the release that it is based on, such as
// "../argo-rollouts@v1.9.2", or "" for Reckon's default. Drills that get the returned context test the
// same version.
//
// On every provider, the controller is a local process that watches all namespaces. For Istio traffic
// routing, install istiod first. The function fails if the cluster already has the Rollout CRD.
func InstallArgoRollouts(cluster support.E2EClusterProvider, version string) env.Func {
	return argoRollouts.install(cluster, version)
}

// UninstallArgoRollouts returns a function that removes what [InstallArgoRollouts] added, including the
// CRDs and with them all Rollouts. It does nothing if its context has no such installation.
func UninstallArgoRollouts(cluster support.E2EClusterProvider) env.Func {
	return argoRollouts.uninstall(cluster)
}

// InstallIstiod is like [InstallArgoRollouts] for istiod. If the provider can load images, as kind can,
// it installs Istio's Helm charts. Otherwise istiod is a local process that serves xDS, without its
// certificate authority and webhooks.
func InstallIstiod(cluster support.E2EClusterProvider, version string) env.Func {
	return istiod.install(cluster, version)
}

// UninstallIstiod is like [UninstallArgoRollouts] for istiod.
func UninstallIstiod(cluster support.E2EClusterProvider) env.Func { return istiod.uninstall(cluster) }

// IstiodAddress returns the plaintext xDS address of the istiod that [InstallIstiod] added to the
// cluster, or "" if ctx has no such installation. The address of an istiod in pods works only inside
// the cluster.
func IstiodAddress(ctx context.Context, cluster support.E2EClusterProvider) string {
	if in := istiod.installationIn(ctx, cluster); in != nil {
		return in.address
	}
	return ""
}

// controller describes how to install one controller.
type controller struct {
	name, namespace string
	// mainCRD exists in every installation. The names of all CRDs end in crdSuffix.
	mainCRD, crdSuffix string
	// prefersPods is true if the controller runs in pods where the provider can load images.
	prefersPods bool
	start       func(*installation, context.Context) error
}

// installation is a controller in one cluster.
type installation struct {
	*machine
	controller *controller
	cluster    support.E2EClusterProvider
	version    string
	// loader is set if the controller runs in pods.
	loader   support.E2EClusterProviderWithImageLoader
	artifact toolchain.Artifact
	config   *rest.Config
	objects  metadata.Interface
	address  string
	// undo lists the steps of the removal, last one first.
	undo []func(context.Context) error
}

// installationsKey is the context key of a []*installation, oldest first.
type installationsKey struct{}

func installationsIn(ctx context.Context) []*installation {
	all, _ := ctx.Value(installationsKey{}).([]*installation)
	return slices.Clone(all)
}

func (c *controller) installationIn(ctx context.Context, cluster support.E2EClusterProvider) *installation {
	for _, in := range installationsIn(ctx) {
		if in.controller == c && in.cluster == cluster {
			return in
		}
	}
	return nil
}

// changeTimeout only catches a hung installation or removal. It does not apply to builds.
const changeTimeout = 10 * time.Minute

func (c *controller) install(cluster support.E2EClusterProvider, version string) env.Func {
	return func(ctx context.Context, _ *envconf.Config) (context.Context, error) {
		in := &installation{controller: c, cluster: cluster, version: cmp.Or(version, defaultVersion(c.name))}
		if err := newResolver(ctx).Replace(c.name, &in.version); err != nil {
			return ctx, err
		}
		if err := in.add(ctx); err != nil {
			return ctx, errors.Join(fmt.Errorf("installing %s %s: %w", c.name, in.version, err), in.remove(ctx))
		}
		return context.WithValue(ctx, installationsKey{}, append(installationsIn(ctx), in)), nil
	}
}

func (c *controller) uninstall(cluster support.E2EClusterProvider) env.Func {
	return func(ctx context.Context, _ *envconf.Config) (context.Context, error) {
		in := c.installationIn(ctx, cluster)
		if in == nil {
			return ctx, nil
		}
		rest := slices.DeleteFunc(installationsIn(ctx), func(other *installation) bool { return other == in })
		return context.WithValue(ctx, installationsKey{}, rest), in.remove(ctx)
	}
}

var (
	crds       = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}
	namespaces = schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}
)

func (in *installation) add(ctx context.Context) (err error) {
	if in.config, err = restConfigOf(in.cluster); err != nil {
		return err
	}
	if in.objects, err = metadata.NewForConfig(in.config); err != nil {
		return err
	}
	if in.machine, err = newMachine(os.Stderr); err != nil {
		return err
	}
	if in.controller.prefersPods {
		in.loader, _ = in.cluster.(support.E2EClusterProviderWithImageLoader)
	}
	if in.artifact, err = in.build(ctx, in.controller.name, in.version, in.loader != nil); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if _, err := in.objects.Resource(crds).Get(ctx, in.controller.mainCRD, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		return cmp.Or(err, fmt.Errorf("the cluster already has the CRD %s; remove the existing installation first", in.controller.mainCRD))
	}
	if err := in.removeLaterIfNew(ctx, namespaces, func(name string) bool { return name == in.controller.namespace }); err != nil {
		return err
	}
	if err := in.removeLaterIfNew(ctx, crds, func(name string) bool { return strings.HasSuffix(name, in.controller.crdSuffix) }); err != nil {
		return err
	}
	return in.controller.start(in, ctx)
}

// removeLaterIfNew adds a removal step that deletes the matching objects that do not exist yet.
func (in *installation) removeLaterIfNew(ctx context.Context, resource schema.GroupVersionResource, matches func(name string) bool) error {
	client := in.objects.Resource(resource)
	before, err := client.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	in.undo = append(in.undo, func(ctx context.Context) error {
		return deleteAndWait(ctx, client, func(o metav1.PartialObjectMetadata) bool {
			return matches(o.Name) && !slices.ContainsFunc(before.Items, func(old metav1.PartialObjectMetadata) bool { return old.UID == o.UID })
		})
	})
	return nil
}

// remove runs the removal steps, even if ctx has ended.
func (in *installation) remove(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), changeTimeout)
	defer cancel()
	var errs []error
	for _, step := range slices.Backward(in.undo) {
		errs = append(errs, step(ctx))
	}
	in.undo = nil
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("removing %s: %w", in.controller.name, err)
	}
	return nil
}

// restConfigOf returns a client configuration without rate limiting for a running cluster. It does not
// use envconf.Config, which falls back to the user's own kubeconfig.
func restConfigOf(cluster support.E2EClusterProvider) (*rest.Config, error) {
	if cluster == nil || cluster.KubernetesRestConfig() == nil {
		return nil, errNotCreated
	}
	config := rest.CopyConfig(cluster.KubernetesRestConfig())
	config.QPS = -1
	return config, nil
}

// deleteAndWait deletes the matching objects in all namespaces, and waits until they are gone.
func deleteAndWait(ctx context.Context, client metadata.Getter, matches func(metav1.PartialObjectMetadata) bool) error {
	var left []string
	err := poll.Until(ctx, 250*time.Millisecond, func(ctx context.Context) (bool, error) {
		list, err := client.List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err
		}
		left = nil
		for _, o := range list.Items {
			if !matches(o) {
				continue
			}
			left = append(left, o.Name)
			if o.DeletionTimestamp != nil {
				continue
			}
			if err := client.Namespace(o.Namespace).Delete(ctx, o.Name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
				return false, err
			}
		}
		return len(left) == 0, nil
	})
	if err != nil && len(left) > 0 {
		return fmt.Errorf("deleting %s: %w", strings.Join(left, ", "), err)
	}
	return err
}
