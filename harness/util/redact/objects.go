package redact

import (
	"encoding/base64"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/tree"
)

var (
	// reference matches what Argo Rollouts or Envoy resolves inside a value, such as {{args.name}} or %REQ(host)%.
	reference = regexp.MustCompile(`\{\{\s*(args|templates)\.[\w.-]+\s*\}\}|%[A-Z_]{3,}(\([\w:?.-]*\))?%`)
	// wildcardOrSwitch matches the values of headers that a router treats specially, or that only select a route.
	wildcardOrSwitch = regexp.MustCompile(`^(\.?[*+]|[01]|true|false|yes|no|always|never)$`)
	hostHeader       = regexp.MustCompile(`(?i)^(host|:?authority)$`)
	// entrySyntax matches the fields of an entry in a list of headers that are not its value.
	entrySyntax = regexp.MustCompile(`^(name|key|type|append_?[aA]ction)$`)
	// urlQuery matches the value of a parameter in a URL.
	urlQuery = regexp.MustCompile(`([?&][^=&]+=)([^&]+)`)
)

// Object replaces the values in an object of any kind, in place. What was valid stays valid, and a value of the
// wrong type keeps that type, so that an API server or a controller treats the result like the original.
func Object(o map[string]any) {
	DropManifestCopies(o)
	if kind := o["kind"]; kind == "ConfigMap" || kind == "Secret" {
		replaceData(o)
	}
	FindLists(tree.Node{Value: o}, func(path []string, items []any) {
		if text := encode(items); !strings.Contains(text, "sleep") || !sleepCommand.MatchString(text) {
			replaceItems(path[len(path)-1], items, nil, replaceAll)
		}
	})
	Requests(o)
}

// Requests replaces the values that routes, metric providers and plugins send or expect below root, in place.
func Requests(root any) {
	for node := range tree.All(root) {
		parent, _ := node.(fields)
		for _, field := range headerFields {
			replaceHeaders(parent[field], "", false)
		}
		if plugin := tree.MapAt(parent, "plugin"); plugin["config"] != nil { // of a canary step
			plugin["config"] = replaceAll(plugin["config"])
		}
		if provider := tree.MapAt(parent, "provider"); provider != nil {
			replaceInProvider(provider)
		}
	}
}

func replaceData(o fields) {
	for _, field := range DataFields {
		data := tree.MapAt(o, field)
		for key, value := range data {
			if o["kind"] == "Secret" {
				value = NoValue // even a short digest helps to guess a password
			}
			data[key] = Placeholder(value)
			if field == "binaryData" || field == "data" && o["kind"] == "Secret" {
				data[key] = base64.StdEncoding.EncodeToString([]byte(Placeholder(value)))
			}
		}
	}
}

func replaceInProvider(provider fields) {
	for node := range tree.All(provider) {
		m, _ := node.(fields)
		for key, value := range m {
			address, isText := value.(string)
			switch {
			case slices.Contains(providerFields, key), key == "plugin":
				m[key] = replaceAll(value)
			case isText && (key == "url" || key == "address"):
				m[key] = urlQuery.ReplaceAllStringFunc(replaceLogins(address), func(parameter string) string {
					name, value, _ := strings.Cut(parameter, "=")
					return name + "=" + replaceText(value)
				})
			}
		}
	}
}

// Headers finds the fields below n that set or match request headers, and calls set with a redacted copy of each.
func Headers(n tree.Node, set func(path []string, value any)) {
	if !slices.Contains(headerFields, keyOf(n)) {
		for _, child := range n.Children() {
			Headers(child, set)
		}
		return
	}
	var copied any
	_ = json.Unmarshal([]byte(encode(n.Value)), &copied) // encode wrote this JSON
	if encode(replaceHeaders(copied, "", false)) != encode(n.Value) {
		set(n.Path, copied)
	}
}

// IsHeaderField reports whether a path such as "spec.http[0].headers" leads to a field that Headers finds.
func IsHeaderField(path string) bool {
	return slices.Contains(headerFields, path[strings.LastIndexByte(path, '.')+1:])
}

// Header returns what takes the place of a request header's value. Equal values stay equal, so that a header that
// one route sets still matches another route.
func Header(name, value string) string {
	if hostHeader.MatchString(name) || wildcardOrSwitch.MatchString(value) {
		return value
	}
	return replaceText(value)
}

// replaceHeaders replaces the values below one of the headerFields. header is the name of the header that they
// belong to, if that is known, and isEntry is set below a list.
func replaceHeaders(value any, header string, isEntry bool) any {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			named, _ := item.(fields)
			replaceHeaders(item, tree.StringAt(named, "name"), true)
		}
	case fields:
		for key, below := range v {
			text, isText := below.(string)
			switch {
			case isEntry && entrySyntax.MatchString(key), key == "response" && !isText:
			case !isText:
				replaceHeaders(below, key, isEntry)
			case key == "regex" && !isRegexp(text):
				v[key] = "(" + NoValue // as invalid as before
			case !hostHeader.MatchString(header):
				v[key] = Header(key, text)
			}
		}
	}
	return value
}

func isRegexp(text string) bool {
	_, err := regexp.Compile(text)
	return err == nil || wildcardOrSwitch.MatchString(text)
}

// replaceAll replaces each string and number below a value.
func replaceAll(value any) any {
	switch v := value.(type) {
	case string:
		return replaceText(v)
	case int64, float64, json.Number:
		return int64(0)
	case []any:
		for i, item := range v {
			v[i] = replaceAll(item)
		}
	case fields:
		for key, below := range v {
			v[key] = replaceAll(below)
		}
	}
	return value
}

// replaceText returns a placeholder and the references in text, which fail if they cannot be resolved.
func replaceText(text string) string {
	if reference.ReplaceAllString(text, "") == "" || IsRedacted(text) {
		return text
	}
	return Placeholder(text) + strings.Join(reference.FindAllString(text, -1), "")
}

// IsRedacted reports whether text is a placeholder, with any references that the value had.
func IsRedacted(text string) bool { return IsPlaceholder(reference.ReplaceAllString(text, "")) }
