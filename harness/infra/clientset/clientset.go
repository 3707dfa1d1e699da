// Package clientset provides typed clients for only the API groups that Reckon uses. client-go's
// full clientset would enlarge the binary: text/template calls methods by name, so the linker keeps
// every method of every group.
package clientset

import (
	"errors"
	"net/http"

	"k8s.io/client-go/discovery"
	appsv1 "k8s.io/client-go/kubernetes/typed/apps/v1"
	authorizationv1 "k8s.io/client-go/kubernetes/typed/authorization/v1"
	coordinationv1 "k8s.io/client-go/kubernetes/typed/coordination/v1"
	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	policyv1 "k8s.io/client-go/kubernetes/typed/policy/v1"
	rbacv1 "k8s.io/client-go/kubernetes/typed/rbac/v1"
	"k8s.io/client-go/rest"
)

// Interface is the subset of kubernetes.Interface that Reckon uses. client-go's real and fake
// clientsets both implement it.
type Interface interface {
	Discovery() discovery.DiscoveryInterfaces
	AppsV1() appsv1.AppsV1Interface
	AuthorizationV1() authorizationv1.AuthorizationV1Interface
	CoordinationV1() coordinationv1.CoordinationV1Interface
	CoreV1() corev1.CoreV1Interface
	PolicyV1() policyv1.PolicyV1Interface
	RbacV1() rbacv1.RbacV1Interface
}

// Clientset implements Interface. Create one with NewForConfig.
type Clientset struct {
	discovery     *discovery.DiscoveryClient
	apps          *appsv1.AppsV1Client
	authorization *authorizationv1.AuthorizationV1Client
	coordination  *coordinationv1.CoordinationV1Client
	core          *corev1.CoreV1Client
	policy        *policyv1.PolicyV1Client
	rbac          *rbacv1.RbacV1Client
}

var _ Interface = (*Clientset)(nil)

// NewForConfig returns clients that share one HTTP client.
func NewForConfig(config *rest.Config) (*Clientset, error) {
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	return NewForConfigAndClient(config, client)
}

// NewForConfigAndClient returns clients that use the given HTTP client.
func NewForConfigAndClient(config *rest.Config, client *http.Client) (*Clientset, error) {
	c, errs := &Clientset{}, make([]error, 7)
	c.discovery, errs[0] = discovery.NewDiscoveryClientForConfigAndClient(config, client)
	c.apps, errs[1] = appsv1.NewForConfigAndClient(config, client)
	c.authorization, errs[2] = authorizationv1.NewForConfigAndClient(config, client)
	c.coordination, errs[3] = coordinationv1.NewForConfigAndClient(config, client)
	c.core, errs[4] = corev1.NewForConfigAndClient(config, client)
	c.policy, errs[5] = policyv1.NewForConfigAndClient(config, client)
	c.rbac, errs[6] = rbacv1.NewForConfigAndClient(config, client)
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return c, nil
}

func (c *Clientset) Discovery() discovery.DiscoveryInterfaces { return c.discovery }
func (c *Clientset) AppsV1() appsv1.AppsV1Interface           { return c.apps }
func (c *Clientset) AuthorizationV1() authorizationv1.AuthorizationV1Interface {
	return c.authorization
}
func (c *Clientset) CoordinationV1() coordinationv1.CoordinationV1Interface { return c.coordination }
func (c *Clientset) CoreV1() corev1.CoreV1Interface                         { return c.core }
func (c *Clientset) PolicyV1() policyv1.PolicyV1Interface                   { return c.policy }
func (c *Clientset) RbacV1() rbacv1.RbacV1Interface                         { return c.rbac }
