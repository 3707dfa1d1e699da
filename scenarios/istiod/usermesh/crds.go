package usermesh

import (
	"fmt"
	"slices"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/manifest"
)

// A crdMinimum is the oldest CRD of a Gateway API kind that Istio reads since some release. istiod
// ignores the objects of an older CRD (pkg/config/schema/gatewayapi/minimumversions.go, 1.31).
type crdMinimum struct {
	kind, resource string
	// bundle is the version of the Gateway API, and istio the first minor version that requires it.
	bundle, istio string
	// merged is the time at which Istio's main branch got the requirement, as in a pseudo-version.
	merged string
	// wasCapped reports that earlier releases can ignore a CRD of that bundle, such as the default one
	// (MaximumCRDVersions, pkg/kube/kclient/crdwatcher.go, 1.29.5).
	wasCapped bool
}

var crdMinimums = []crdMinimum{
	{kind: "GRPCRoute", resource: "grpcroutes", bundle: "1.1", istio: "1.22", merged: "20240425144417"},
	{kind: "BackendTLSPolicy", resource: "backendtlspolicies", bundle: "1.4", istio: "1.28", merged: "20251001151806"},
	{kind: "TLSRoute", resource: "tlsroutes", bundle: "1.5", istio: "1.30", merged: "20260304200359", wasCapped: true},
	{kind: "TCPRoute", resource: "tcproutes", bundle: "1.6", istio: "1.31", merged: "20260704181517"},
}

func (m crdMinimum) isRequiredBy(istiod string) bool {
	if committed, err := module.PseudoVersionTime(istiod); err == nil {
		return committed.Format(module.PseudoVersionTimestampFormat) >= m.merged
	}
	return semver.Compare(semver.MajorMinor(istiod), "v"+m.istio) >= 0
}

// KindsNeedingCRDs returns the kinds of the Gateway API for which the version of the cluster's CRD decides
// how two versions of istiod compare. The default CRD could hide the loss of their objects, or invent one.
func KindsNeedingCRDs(oldIstiod, newIstiod string) []string {
	var out []string
	for _, m := range crdMinimums {
		before, after := m.isRequiredBy(oldIstiod), m.isRequiredBy(newIstiod)
		if before != after || m.wasCapped && !before {
			out = append(out, m.kind)
		}
	}
	return out
}

// CheckKindNeedingCRD returns an error unless [KindsNeedingCRDs] can return the kind.
func CheckKindNeedingCRD(kind string) error {
	var kinds []string
	for _, m := range crdMinimums {
		kinds = append(kinds, m.kind)
	}
	if !slices.Contains(kinds, kind) {
		return fmt.Errorf("unknown kind %q, expected one of %v", kind, kinds)
	}
	return nil
}

// whyCRDIsNeeded returns why an object of the Gateway API cannot be loaded with the default CRD, or "".
func (l *loader) whyCRDIsNeeded(o manifest.Object) string {
	i := slices.IndexFunc(crdMinimums, func(m crdMinimum) bool { return m.kind == o.GetKind() })
	if i < 0 || !slices.Contains(l.options.RequireCRDs, o.GetKind()) {
		return ""
	}
	m := crdMinimums[i]
	name := m.resource + "." + gatewayAPI
	if _, ok := l.byID[objectID{kindCRD, "", name}]; ok {
		return ""
	}
	rule := fmt.Sprintf("Istio %s ignores it if its CRD is older than Gateway API %s", m.istio, m.bundle)
	if m.wasCapped {
		rule += ", and earlier releases can ignore it otherwise"
	}
	return fmt.Sprintf("%s; add your cluster's CRD to the manifests: kubectl get crd %s -o yaml", rule, name)
}
