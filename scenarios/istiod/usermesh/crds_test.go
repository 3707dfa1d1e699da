package usermesh

import (
	"slices"
	"strings"
	"testing"
)

func TestKindsNeedingCRDs(t *testing.T) {
	t.Parallel()
	const april, august = "v0.0.0-20260423205519-b01690e6db7d", "v0.0.0-20260827124520-eed52ebb66ad"
	for versions, want := range map[[2]string]string{
		{"v1.29.5", "v1.30.2"}:      "TLSRoute",
		{"v1.30.2", "v1.29.5"}:      "TLSRoute",
		{"v1.29.5", "v1.29.5"}:      "TLSRoute", // both would ignore the default CRD
		{"v1.27.9", "v1.31.0"}:      "BackendTLSPolicy TLSRoute TCPRoute",
		{"v1.30.2", "v1.31.0-rc.0"}: "TCPRoute",
		{"v1.30.1", "v1.30.2"}:      "",
		{april, august}:             "TCPRoute",
		{"v1.31.0", august}:         "",
	} {
		if got := strings.Join(KindsNeedingCRDs(versions[0], versions[1]), " "); got != want {
			t.Errorf("%v: got %q, want %q", versions, got, want)
		}
	}
	if CheckKindNeedingCRD("TLSRoute") != nil || CheckKindNeedingCRD("tlsroute") == nil {
		t.Error("expected only the exact name of a kind to be valid")
	}
}

func TestRoutesAreNotLoadedWithoutARequiredCRD(t *testing.T) {
	t.Parallel()
	mesh := app("shop", "db") + doc(gatewayAPI, "TLSRoute", "name: db, namespace: shop", "spec: {}") +
		doc(gatewayAPI, "TCPRoute", "name: db, namespace: shop", "spec: {}")
	crd := func(resource string) string {
		return doc("apiextensions.k8s.io", "CustomResourceDefinition", "name: "+resource+"."+gatewayAPI, "spec: {}")
	}
	for name, c := range map[string]struct {
		text     string
		required []string
		isLoaded bool
	}{
		"not required": {mesh, nil, true},
		"missing":      {mesh, []string{"TLSRoute"}, false},
		"another CRD":  {mesh + crd("tcproutes"), []string{"TLSRoute"}, false},
		"given":        {mesh + crd("tlsroutes"), []string{"TLSRoute"}, true},
	} {
		inv, err := Parse("mesh.yaml", []byte(c.text), Options{RequireCRDs: c.required})
		if err != nil {
			t.Fatal(err)
		}
		kinds := inv.GatewayAPIKinds()
		isRequested := strings.Contains(asJSON(inv.NotLoaded), "kubectl get crd tlsroutes.gateway.networking.k8s.io")
		if slices.Contains(kinds, "TLSRoute") != c.isLoaded || isRequested == c.isLoaded || !slices.Contains(kinds, "TCPRoute") {
			t.Errorf("%s: loaded %v, not loaded %v", name, kinds, inv.NotLoaded)
		}
	}
}
