package xdsdiff

import "strings"

// Istio 1.30 translates each WasmPlugin to a TrafficExtension, which changes the name of its filter and of
// its configuration (pilot/pkg/model/extensions.go:352 and pilot/pkg/config/kube/extensions/translate.go:27, 1.30.2).
const (
	wasmPluginPrefix       = "extensions.istio.io/wasmplugin/"
	trafficExtensionPrefix = "extensions.istio.io/trafficextension/"
	translatedSuffix       = "~istio-translated-wasmplugin"
)

// untranslatedName returns the name that a translated WasmPlugin had before Istio 1.30. It returns any
// other name unchanged.
func untranslatedName(name string) string {
	name, isTranslated := strings.CutSuffix(name, translatedSuffix)
	if plugin, ok := strings.CutPrefix(name, trafficExtensionPrefix); ok && isTranslated {
		return wasmPluginPrefix + plugin
	}
	return name
}

// extension returns the WasmPlugin or TrafficExtension behind the name of a filter or its configuration.
func (t *tracer) extension(name string) []Source {
	name = untranslatedName(name)
	kind := "WasmPlugin"
	if strings.HasPrefix(name, trafficExtensionPrefix) {
		kind = "TrafficExtension"
	}
	namespace, object, _ := strings.Cut(typeName(name), ".")
	return t.existing(namespace, object, kind)
}
