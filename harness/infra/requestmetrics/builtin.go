package requestmetrics

import (
	"regexp"
	"slices"
)

var otherBuiltIn = regexp.MustCompile(`^(up|kube_(pod|replicaset)_\w+|traefik_\w+|request_total|response_total|response_latency_ms_(bucket|sum|count))$`)

// IsBuiltIn reports whether the exporter has series of this name without a declaration.
func IsBuiltIn(name string) bool {
	return otherBuiltIn.MatchString(name) ||
		slices.ContainsFunc(Config{}.families(), func(f *family) bool { return slices.Contains(f.names(), name) })
}
