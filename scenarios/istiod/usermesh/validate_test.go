package usermesh_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/scenarios/istiod/usermesh"
)

func TestInvalidMeshConfig(t *testing.T) {
	t.Parallel()
	const mesh = "{apiVersion: networking.istio.io/v1, kind: Sidecar, metadata: {name: default, namespace: shop}, spec: {}}"
	for text, want := range map[string]string{
		"{connectTimeout: 1m, outboundTrafficPolicy: {mode: REGISTRY_ONLY}, defaultConfig: null}": "<nil>",
		"outboundTrafficPolicy: {mode: REGISTRY}":                                                 "mode of the mesh config is REGISTRY; expected one of ALLOW_ANY",
		"outboundTrafficPolicy: REGISTRY_ONLY":                                                    "expected a mapping",
		"meshConfig: {connectTimeout: 10}":                                                        "settings.yaml: connectTimeout of the mesh config is 10; expected a duration",
		"meshConfig: hello":                                                                       "meshConfig is hello; expected a mapping",
		"discoverySelectors: {matchLabels: {a: b}}":                                               "expected a list",
	} {
		file := filepath.Join(t.TempDir(), "settings.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := usermesh.Parse("mesh.yaml", []byte(mesh), usermesh.Options{SettingsFile: file})
		if _, ok := errors.AsType[usermesh.SettingsError](err); ok != (err != nil) || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
