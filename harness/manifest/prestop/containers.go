package prestop

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// sidecarNames are parts of the names of common helper containers.
var sidecarNames = []string{"istio-proxy", "linkerd-proxy", "sql-proxy", "sidecar", "exporter", "vault-agent"}

// IsSidecar reports whether a container's name marks it as a helper of the application.
func IsSidecar(c corev1.Container) bool {
	return slices.ContainsFunc(sidecarNames, func(name string) bool { return strings.Contains(c.Name, name) })
}

// ServingContainer returns the index of the container that most likely serves requests: the first
// with a port or a readiness probe, or else the first. It skips sidecars if it can.
func ServingContainer(pod corev1.PodSpec) int {
	if i := slices.IndexFunc(pod.Containers, func(c corev1.Container) bool {
		return !IsSidecar(c) && (len(c.Ports) > 0 || c.ReadinessProbe != nil)
	}); i >= 0 {
		return i
	}
	return max(0, slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return !IsSidecar(c) }))
}
