// Package helm installs charts as releases that `helm list`, `helm upgrade` and `helm uninstall`
// can manage. Helm's libraries load and render the charts, and package incluster applies the
// objects. Helm's pkg/action is avoided because it links SQL drivers, a WASM runtime and an OCI
// client.
package helm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/engine"
	"helm.sh/helm/v4/pkg/release/common"
	release "helm.sh/helm/v4/pkg/release/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/component/incluster"
)

// Releases manages the Helm releases of one namespace. It ignores the user's Helm settings and
// kubeconfig.
type Releases struct {
	client    *incluster.Client
	namespace string
	engine    engine.Engine
}

// NewReleases returns a Releases for namespace. config is used by charts that call lookup.
func NewReleases(namespace string, client *incluster.Client, config *rest.Config) *Releases {
	return &Releases{client: client, namespace: namespace, engine: engine.New(config)}
}

// CheckNamesUnused returns an error if a release with any of the names exists.
func (h *Releases) CheckNamesUnused(ctx context.Context, names ...string) error {
	for _, name := range names {
		all, err := h.history(ctx, name)
		if err != nil {
			return releaseError(ctx, name, err)
		}
		if len(all) > 0 {
			return fmt.Errorf("namespace %s already has a Helm release %s (%s)", h.namespace, name, all[len(all)-1].Info.Status)
		}
	}
	return nil
}

// Install creates the first revision of a release, without waiting for readiness. It takes
// ownership of objects that already exist.
func (h *Releases) Install(ctx context.Context, name string, c *chart.Chart, values map[string]any) error {
	r := h.revision(name, c, values)
	r.Version, r.Info.FirstDeployed, r.Info.Status = 1, r.Info.LastDeployed, common.StatusPendingInstall
	return releaseError(ctx, name, h.deploy(ctx, r, nil))
}

// Upgrade creates the next revision of a release and deletes objects that are no longer in it. It
// does not reuse the previous values.
func (h *Releases) Upgrade(ctx context.Context, name string, c *chart.Chart, values map[string]any) error {
	all, err := h.history(ctx, name)
	if err != nil {
		return releaseError(ctx, name, err)
	}
	if len(all) == 0 {
		return fmt.Errorf("namespace %s has no Helm release %s to upgrade", h.namespace, name)
	}
	last := all[len(all)-1]
	if last.Info.Status.IsPending() {
		return fmt.Errorf("release %s: another operation is in progress (%s)", name, last.Info.Status)
	}
	before := last
	if i := slices.IndexFunc(all, func(r *release.Release) bool { return r.Info.Status == common.StatusDeployed }); i >= 0 {
		before = all[i]
	}
	r := h.revision(name, c, values)
	r.Version, r.Info.FirstDeployed, r.Info.Status = last.Version+1, before.Info.FirstDeployed, common.StatusPendingUpgrade
	r.Labels = last.Labels
	return releaseError(ctx, name, h.deploy(ctx, r, before))
}

func (h *Releases) revision(name string, c *chart.Chart, values map[string]any) *release.Release {
	return &release.Release{
		Name: name, Namespace: h.namespace, Chart: c, Config: values, ApplyMethod: string(release.ApplyMethodServerSideApply),
		Info: &release.Info{LastDeployed: time.Now()},
	}
}

// deploy renders and applies the release revision r. before is the revision that it supersedes, or
// nil for an installation. Like Helm, deploy stores r before it applies any object.
func (h *Releases) deploy(ctx context.Context, r, before *release.Release) error {
	caps, err := h.capabilities(ctx)
	if err != nil {
		return err
	}
	if err := Render(ctx, h.engine, caps, r); err != nil {
		return err
	}
	if err := h.create(ctx, r); err != nil {
		return err
	}
	if err := h.replace(ctx, r, before); err != nil {
		r.SetStatus(common.StatusFailed, err.Error())
		return errors.Join(err, h.update(ctx, r))
	}
	if before == nil {
		r.SetStatus(common.StatusDeployed, "Install complete")
		return h.update(ctx, r)
	}
	before.Info.Status = common.StatusSuperseded
	r.SetStatus(common.StatusDeployed, "Upgrade complete")
	return errors.Join(h.update(ctx, before), h.update(ctx, r))
}

// replace applies the objects of the new revision r, then deletes the objects of the previous
// revision that r no longer contains.
func (h *Releases) replace(ctx context.Context, r, before *release.Release) error {
	objects, err := h.objects(r)
	if err != nil {
		return err
	}
	if err := h.client.Apply(ctx, objects...); err != nil || before == nil {
		return err
	}
	old, err := h.objects(before)
	if err != nil {
		return err
	}
	return h.client.Delete(ctx, slices.DeleteFunc(old, func(o *unstructured.Unstructured) bool {
		return hasKeepPolicy(o) || slices.ContainsFunc(objects, func(other *unstructured.Unstructured) bool { return sameObject(o, other) })
	})...)
}

// Uninstall deletes a release's history and its objects, except those with the keep resource
// policy. A missing release is not an error.
func (h *Releases) Uninstall(ctx context.Context, name string) error {
	all, err := h.history(ctx, name)
	if err != nil || len(all) == 0 {
		return releaseError(ctx, name, err)
	}
	objects, err := h.objects(all[len(all)-1])
	if err != nil {
		return releaseError(ctx, name, err)
	}
	if err := h.client.Delete(ctx, slices.DeleteFunc(objects, hasKeepPolicy)...); err != nil {
		return releaseError(ctx, name, err)
	}
	return releaseError(ctx, name, h.deleteHistory(ctx, all))
}

// objects returns a revision's objects with Helm's ownership metadata (setMetadataVisitor,
// pkg/action/validate.go, v4.3.0).
func (h *Releases) objects(r *release.Release) ([]*unstructured.Unstructured, error) {
	out, err := incluster.DecodeManifests(strings.NewReader(r.Manifest))
	for _, o := range out {
		o.SetLabels(with(o.GetLabels(), "app.kubernetes.io/managed-by", "Helm"))
		o.SetAnnotations(with(with(o.GetAnnotations(), "meta.helm.sh/release-name", r.Name), "meta.helm.sh/release-namespace", r.Namespace))
	}
	return out, err
}

func with(in map[string]string, key, value string) map[string]string {
	if in == nil {
		in = map[string]string{}
	}
	in[key] = value
	return in
}

// hasKeepPolicy reports whether Helm keeps an object on uninstall (pkg/kube/resource_policy.go).
func hasKeepPolicy(o *unstructured.Unstructured) bool {
	return o.GetAnnotations()["helm.sh/resource-policy"] == "keep"
}

// sameObject reports whether a and b identify the same object, ignoring the API version.
func sameObject(a, b *unstructured.Unstructured) bool {
	return a.GroupVersionKind().GroupKind() == b.GroupVersionKind().GroupKind() && a.GetNamespace() == b.GetNamespace() &&
		a.GetName() == b.GetName()
}

// releaseError adds the release name to err and joins multi-line template errors into one line. If
// ctx has ended, it returns the cause instead.
func releaseError(ctx context.Context, name string, err error) error {
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("release %s: %s", name, strings.Join(strings.Fields(err.Error()), " "))
}
