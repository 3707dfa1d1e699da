package usermesh

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/tree"
)

// SettingsError is an error in Options.SettingsFile.
type SettingsError struct{ error }

func (e SettingsError) Unwrap() error { return e.error }

// A fieldType describes the values that a field of the mesh config accepts.
type fieldType struct {
	expected string
	accepts  func(value any) bool
}

var (
	mappingType  = fieldType{"a mapping", func(value any) bool { _, ok := value.(fields); return ok }}
	listType     = fieldType{"a list", func(value any) bool { _, ok := value.([]any); return ok }}
	durationType = fieldType{"a duration such as 10s", func(value any) bool {
		text, _ := value.(string)
		_, err := time.ParseDuration(text)
		return err == nil
	}}
)

// enumType accepts the names, and leaves the numbers of an enum to istiod.
func enumType(names ...string) fieldType {
	return fieldType{"one of " + strings.Join(names, ", "), func(value any) bool {
		text, isText := value.(string)
		return !isText || slices.Contains(names, text)
	}}
}

// meshFieldTypes lists commonly set fields whose type is the same in all releases. Only istiod knows
// the others, so mistakes in those show when it starts.
var meshFieldTypes = []struct {
	path string
	fieldType
}{
	{"defaultConfig", mappingType}, {"defaultConfig.proxyMetadata", mappingType}, {"defaultProviders", mappingType},
	{"outboundTrafficPolicy", mappingType}, {"localityLbSetting", mappingType}, {"tcpKeepalive", mappingType},
	{"extensionProviders", listType}, {"discoverySelectors", listType}, {"trustDomainAliases", listType},
	{"defaultServiceExportTo", listType}, {"defaultVirtualServiceExportTo", listType}, {"defaultDestinationRuleExportTo", listType},
	{"connectTimeout", durationType}, {"protocolDetectionTimeout", durationType}, {"dnsRefreshRate", durationType},
	{"defaultConfig.drainDuration", durationType}, {"defaultConfig.terminationDrainDuration", durationType},
	{"accessLogEncoding", enumType("TEXT", "JSON")},
	{"outboundTrafficPolicy.mode", enumType("ALLOW_ANY", "REGISTRY_ONLY", "ALLOW_ANY_DYNAMIC_DNS")},
}

// Validate returns an error for a value in the mesh config that no istiod accepts.
func (s Settings) Validate() error {
	if value := s.Values["meshConfig"]; value != nil && !mappingType.accepts(value) {
		return fmt.Errorf("meshConfig is %v; expected %s", value, mappingType.expected)
	}
	for _, field := range meshFieldTypes {
		for _, config := range []fields{s.MeshConfig, tree.MapAt(s.Values, "meshConfig")} {
			value := tree.Field(config, strings.Split(field.path, ".")...)
			if value == nil {
				continue
			}
			if !field.accepts(value) {
				return fmt.Errorf("%s of the mesh config is %v; expected %s", field.path, value, field.expected)
			}
			break // the explicit mesh config takes precedence
		}
	}
	return nil
}

// CheckValueName returns an error unless the Helm value with the given name, such as
// meshConfig.trustDomain, can change what istiod sends.
func CheckValueName(name string) error {
	key, _, _ := strings.Cut(name, ".")
	known := append([]string{"pilot", "revision"}, valueKeys...)
	if slices.Contains(known, key) {
		return nil
	}
	hint := suggest.DidYouMean(key, known)
	if slices.Contains(meshConfigKeys, key) {
		hint = fmt.Sprintf(", did you mean %q?", "meshConfig."+name)
	}
	return fmt.Errorf("%q would have no effect; expected an environment variable in upper case, or a Helm value below %s%s",
		name, strings.Join(known, ", "), hint)
}
