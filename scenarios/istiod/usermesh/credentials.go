package usermesh

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

var (
	// sensitiveName matches the names of headers, variables and fields that usually hold a credential.
	sensitiveName = regexp.MustCompile(`(?i)(authorization|passw(or)?d|secret|token|cookie|(api|access|private|license|secret)[-_]?key)$`)
	// Fields with these names refer to a credential, or are enums.
	referenceName = regexp.MustCompile(`^(imagePullSecret|privateKey|httpCookie)$`)
	urlUserInfo   = regexp.MustCompile(`(://)[^/@\s:]+:[^/@\s]+@`)
	bearerToken   = regexp.MustCompile(`\b(Bearer|Basic) [\w.~+/=-]{16,}`)
	// symmetricKey matches the secret of a symmetric JSON Web Key.
	symmetricKey = regexp.MustCompile(`("k"\s*:\s*")[^"]+`)
)

// valueFields hold the value of a header, a matcher or one of Envoy's data sources.
var valueFields = []string{"value", "exact", "inline_string", "inlineString"}

// redact replaces the strings that look like credentials by digests, and reports whether it found any.
// Equal values stay equal, so that a header still matches and a changed value is still a change.
func redact(content fields) (found bool) {
	replace := func(m fields, key string) {
		if text, ok := m[key].(string); ok && text != "" && !strings.HasPrefix(text, "%") { // %REQ(...)% is a command
			m[key], found = userobjects.Placeholder(text), true
		}
	}
	walk(content, func(m fields) {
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
				m[key] = redactText(text)
				if m[key] != text {
					found = true
				}
			}
		}
	})
	return found
}

// redactText replaces the credentials that can be recognized inside a URL, a script or a key set.
func redactText(text string) string {
	for _, rule := range []struct {
		pattern *regexp.Regexp
		format  string
	}{{urlUserInfo, "%s%s@"}, {bearerToken, "%s %s"}, {symmetricKey, "%s%s"}} {
		text = rule.pattern.ReplaceAllStringFunc(text, func(match string) string {
			return fmt.Sprintf(rule.format, rule.pattern.FindStringSubmatch(match)[1], userobjects.Placeholder(match))
		})
	}
	return text
}

// redactYAML is like redact for an annotation that holds YAML.
func redactYAML(text string) string {
	var content fields
	if yaml.Unmarshal([]byte(text), &content) != nil {
		return userobjects.Placeholder(text) // still not a mapping
	}
	if !redact(content) {
		return text
	}
	out, _ := yaml.Marshal(content) // it was read from YAML
	return string(out)
}

// replaceKeySets gives each JWT rule an inline key set, because istiod would download it from the
// issuer. The key's id is the address, so that a changed address is still a change.
func replaceKeySets(spec fields) (found bool) {
	for _, rule := range tree.MapsAt(spec, "jwtRules") {
		if rule["jwks"] != nil {
			continue
		}
		address := cmp.Or(tree.StringAt(rule, "jwksUri"), tree.StringAt(rule, "jwks_uri"), tree.StringAt(rule, "issuer"))
		address, _, _ = strings.Cut(address, "?")
		delete(rule, "jwksUri")
		delete(rule, "jwks_uri")
		rule["jwks"], found = fmt.Sprintf(`{"keys":[{"kty":"RSA","kid":%q,"e":"AQAB","n":"AQAB"}]}`, address), true
	}
	return found
}
