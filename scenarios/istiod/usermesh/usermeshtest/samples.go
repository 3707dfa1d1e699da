// Package usermeshtest gives tests the sample configurations in Istio's Go module.
package usermeshtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/toolchain"
)

// Samples lists files that Istio's tasks apply together.
var Samples = map[string][]string{
	"bookinfo": {"bookinfo/platform/kube/bookinfo.yaml", "bookinfo/networking/bookinfo-gateway.yaml",
		"bookinfo/networking/destination-rule-all-mtls.yaml", "bookinfo/networking/virtual-service-reviews-jason-v2-v3.yaml",
		"bookinfo/networking/virtual-service-ratings-test-delay.yaml", "bookinfo/networking/egress-rule-google-apis.yaml"},
	"gateway-api": {"bookinfo/platform/kube/bookinfo.yaml", "bookinfo/platform/kube/bookinfo-versions.yaml",
		"bookinfo/gateway-api/bookinfo-gateway.yaml", "bookinfo/gateway-api/route-reviews-90-10.yaml",
		"tcp-echo/tcp-echo-services.yaml", "tcp-echo/gateway-api/tcp-echo-all-v1.yaml"},
	"others": {"httpbin/httpbin.yaml", "httpbin/httpbin-gateway.yaml", "curl/curl.yaml", "extauthz/ext-authz.yaml", "external/github.yaml",
		"external/pypi.yaml", "multicluster/expose-services.yaml",
		"bookinfo/demo-profile-no-gateways.yaml", "bookinfo/platform/kube/bookinfo.yaml"},
}

// SamplesDir returns the samples of the default istiod. It skips the test unless they are in the module
// cache, where compiling istiod puts them.
func SamplesDir(t testing.TB) string {
	t.Helper()
	cache, err := exec.CommandContext(t.Context(), "go", "env", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	istiod := toolchain.ComponentByName("istiod")
	dir := filepath.Join(strings.TrimSpace(string(cache)), istiod.Module+"@"+istiod.Default, "samples")
	if _, err := os.Stat(dir); err != nil {
		t.Skipf("Istio's sources are not in the module cache; run: go mod download %s@%s", istiod.Module, istiod.Default)
	}
	return dir
}

// Sample copies the files of one of the Samples into a new directory, and returns it.
func Sample(t testing.TB, name string) string {
	t.Helper()
	from, to := SamplesDir(t), t.TempDir()
	for _, file := range Samples[name] {
		text, err := os.ReadFile(filepath.Join(from, file))
		if err == nil {
			err = os.WriteFile(filepath.Join(to, strings.ReplaceAll(file, "/", "_")), text, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return to
}
