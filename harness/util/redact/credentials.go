package redact

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/util/tree"
)

var (
	// sensitiveName matches the names of headers, variables and fields that usually hold a credential.
	sensitiveName = regexp.MustCompile(`(?i)(authorization|passw(or)?d|secret|token|cookie|(api|access|private|license|secret)[-_]?key)$`)
	// Fields with these names refer to a credential, or are enums.
	referenceName = regexp.MustCompile(`^(imagePullSecret|privateKey|httpCookie)$`)
	urlUserInfo   = regexp.MustCompile(`(://)[^/@\s:]+:[^/@\s]+@`)
	bearerToken   = regexp.MustCompile(`\b(Bearer|Basic) [\w.~+/=-]{16,}`)
	// flagValue matches switches, numbers, durations and lists of words, but no address or path.
	flagValue = regexp.MustCompile(`^([\w,-]{0,64}|[\d.]{1,6}[a-z]{0,2})$`)
	// symmetricKey matches the secret of a symmetric JSON Web Key.
	symmetricKey = regexp.MustCompile(`("k"\s*:\s*")[^"]+`)
)

// valueFields hold the value of a header, a matcher or one of Envoy's data sources.
var valueFields = []string{"value", "exact", "inline_string", "inlineString"}

// MeshConfig replaces the strings that look like credentials in an object or the settings of a service mesh, in
// place, and reports whether it found any. Other values stay, because they decide what the proxies get.
func MeshConfig(content map[string]any) (found bool) {
	replace := func(m fields, key string) {
		if text, ok := m[key].(string); ok && text != "" && !strings.HasPrefix(text, "%") { // %REQ(...)% is a command
			m[key], found = Placeholder(text), true
		}
	}
	for node := range tree.All(content) {
		m, _ := node.(fields)
		name := cmp.Or(tree.StringAt(m, "name"), tree.StringAt(m, "key"))
		for _, holder := range []fields{m, tree.MapAt(m, "string_match")} {
			for _, field := range valueFields {
				if sensitiveName.MatchString(name) {
					replace(holder, field)
				}
			}
		}
		for _, variable := range tree.MapsAt(m, "vmConfig", "env") {
			replace(variable, "value")
		}
		for key, value := range m {
			if sensitiveName.MatchString(key) {
				for _, field := range valueFields {
					replace(tree.MapAt(m, key), field)
				}
				if !referenceName.MatchString(key) {
					replace(m, key)
					continue
				}
			}
			if text, ok := value.(string); ok {
				m[key] = replaceLogins(text)
				if m[key] != text {
					found = true
				}
			}
		}
	}
	return found
}

// replaceLogins replaces the credentials that can be recognized inside a URL, a script or a key set.
func replaceLogins(text string) string {
	for _, rule := range []struct {
		pattern *regexp.Regexp
		format  string
	}{{urlUserInfo, "%s%s@"}, {bearerToken, "%s %s"}, {symmetricKey, "%s%s"}} {
		text = rule.pattern.ReplaceAllStringFunc(text, func(match string) string {
			return fmt.Sprintf(rule.format, rule.pattern.FindStringSubmatch(match)[1], Placeholder(match))
		})
	}
	return text
}

// MeshConfigText is like MeshConfig for an annotation that holds YAML.
func MeshConfigText(text string) string {
	var content fields
	if yaml.Unmarshal([]byte(text), &content) != nil {
		return Placeholder(text) // still not a mapping
	}
	if !MeshConfig(content) {
		return text
	}
	out, _ := yaml.Marshal(content) // it was read from YAML
	return string(out)
}

// IsFeatureFlag reports whether a variable of a controller only selects its behavior, so that a run may keep it.
func IsFeatureFlag(name, value string) bool {
	return value == "true" || value == "false" || flagValue.MatchString(value) && !sensitiveName.MatchString(name)
}
