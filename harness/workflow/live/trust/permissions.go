package trust

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/clientset"
)

// Permission is a set of RBAC verbs on one resource in a namespace.
type Permission struct {
	Namespace string
	// Resource includes the group and any subresource: "rollouts.argoproj.io/status".
	Resource string
	Verbs    []string
	// ResourceNames restricts the permission to these objects. Nil means all objects.
	ResourceNames []string
}

// parts splits Resource into the API group and the resource name used in a Role.
func (r Permission) parts() (group, resource string) {
	full, sub, nested := strings.Cut(r.Resource, "/")
	resource, group, _ = strings.Cut(full, ".")
	if nested {
		resource += "/" + sub
	}
	return group, resource
}

func (r Permission) String() string {
	name := ""
	if len(r.ResourceNames) > 0 {
		name = " " + strings.Join(r.ResourceNames, ", ")
	}
	return fmt.Sprintf("%s %s%s in %s", strings.Join(r.Verbs, ", "), r.Resource, name, r.Namespace)
}

// PermissionError returns a *RefusalError that lists missing permissions.
func (a *Access) PermissionError(permissions []Permission) error {
	var out []string
	for _, r := range permissions {
		out = append(out, r.String())
	}
	return Refuse("the context %s has no RBAC permission to %s; -o role prints the RBAC objects to apply",
		a.Context, strings.Join(out, "; "))
}

// MissingPermissions returns the permissions that the context does not have, using
// SelfSubjectAccessReviews.
func (a *Access) MissingPermissions(ctx context.Context, permissions []Permission) ([]Permission, error) {
	kube, err := clientset.NewForConfig(a.RESTConfig())
	if err != nil {
		return nil, err
	}
	missing, errs := make([]Permission, len(permissions)), make([]error, len(permissions))
	var all sync.WaitGroup
	for i, r := range permissions {
		all.Go(func() { missing[i], errs[i] = deniedVerbs(ctx, kube, r) })
	}
	all.Wait()
	if err := cmp.Or(errs...); err != nil {
		return nil, fmt.Errorf("checking the RBAC permissions of context %s: %w", a.Context, err)
	}
	return slices.DeleteFunc(missing, func(r Permission) bool { return len(r.Verbs) == 0 }), nil
}

// deniedVerbs returns r with only the verbs that the server denies.
func deniedVerbs(ctx context.Context, kube clientset.Interface, r Permission) (Permission, error) {
	group, resource := r.parts()
	resource, sub, _ := strings.Cut(resource, "/")
	names := r.ResourceNames
	if names == nil {
		names = []string{""}
	}
	out := Permission{Namespace: r.Namespace, Resource: r.Resource, ResourceNames: r.ResourceNames}
	for _, verb := range r.Verbs {
		for _, name := range names {
			review := &authorizationv1.SelfSubjectAccessReview{}
			review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
				Namespace: r.Namespace, Verb: verb, Group: group, Resource: resource, Subresource: sub, Name: name,
			}
			response, err := kube.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
			if err != nil {
				return out, err
			}
			if !response.Status.Allowed && !slices.Contains(out.Verbs, verb) {
				out.Verbs = append(out.Verbs, verb)
			}
		}
	}
	return out, nil
}
