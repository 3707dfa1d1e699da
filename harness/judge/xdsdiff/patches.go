package xdsdiff

import (
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// patchIndex traces configuration to EnvoyFilters. istiod does not mark what a patch changed, so the
// index looks for the patch's content.
type patchIndex struct {
	inserted map[string][]insertion // by the name of the filter, route, cluster or listener
	merged   map[mergedField][]Source
}

// insertion is a patch that adds or replaces a named item.
type insertion struct {
	source  Source
	applyTo string
	values  []string // the scalar values in the patch
}

// mergedField is a field and its value in a MERGE patch.
type mergedField struct {
	inCluster    bool
	field, value string
}

func (x patchIndex) add(source Source, spec any) {
	for _, patch := range itemsOf(get(spec, "configPatches")) {
		applyTo, value := text(get(patch, "applyTo")), snakeCaseKeys(get(patch, "patch", "value"))
		switch operation := text(get(patch, "patch", "operation")); {
		case strings.HasPrefix(operation, "MERGE"):
			visit(value, func(field string, v any) {
				if field != "name" && field != typeKey {
					key := mergedField{applyTo == "CLUSTER", field, text(v)}
					x.merged[key] = append(x.merged[key], source)
				}
			})
		case operation == "REMOVE":
			filter := get(patch, "match", "listener", "filterChain", "filter")
			if sub := get(filter, "subFilter"); sub != nil {
				filter = sub
			}
			if name := byName(filter); name != "" {
				key := mergedField{field: "name", value: name}
				x.merged[key] = append(x.merged[key], source)
			}
		case byName(value) != "":
			x.inserted[byName(value)] = append(x.inserted[byName(value)], insertion{source, applyTo, scalars(value)})
		}
	}
}

// merges returns the EnvoyFilters that set a field to its old or new value, or that remove a filter.
func (x patchIndex) merges(f *finding, values ...any) []Source {
	if len(x.merged) == 0 || f.isWhole() || f.kind == Endpoints {
		return nil
	}
	var sources []Source
	lookUp := func(field string, v any) {
		sources = append(sources, x.merged[mergedField{f.kind == Cluster, field, text(v)}]...)
	}
	for _, v := range values {
		if listRuleFor(f.parent, f.field).isFilter {
			lookUp("name", get(v, "name"))
		}
		for _, item := range append([]any{v}, itemsOf(v)...) {
			if item != nil && f.field != "name" {
				lookUp(f.field, item)
			}
		}
	}
	return sources
}

// insertions returns the EnvoyFilters that add an item. Of several that use its name, it returns
// those whose content is most similar.
func (x patchIndex) insertions(kind Kind, item any) []Source {
	candidates := x.inserted[byName(item)]
	if len(candidates) == 0 {
		return nil
	}
	has := map[string]bool{}
	for _, value := range scalars(item) {
		has[value] = true
	}
	var sources []Source
	// Some values may be missing, because the wire format omits defaults.
	best := 0.6
	for _, c := range candidates {
		similarity := float64(lists.Count(c.values, func(v string) bool { return has[v] })) / float64(len(c.values))
		if (c.applyTo == "CLUSTER") != (kind == Cluster) || similarity < best {
			continue
		}
		if similarity > best {
			best, sources = similarity, nil
		}
		sources = append(sources, c.source)
	}
	return sources
}

// scalars returns the texts of all values in v that are not messages or lists.
func scalars(v any) []string {
	var out []string
	visit(v, func(_ string, value any) {
		if fieldsOf(value) == nil && itemsOf(value) == nil && !strings.HasSuffix(text(value), ".TypedStruct") {
			out = append(out, text(value))
		}
	})
	return out
}

var wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)

// snakeCaseKeys converts field names such as typedConfig, which patches may use, to typed_config.
// It leaves map keys that are type or filter names unchanged.
func snakeCaseKeys(v any) any {
	if items := itemsOf(v); items != nil {
		return lists.Map(items, snakeCaseKeys)
	}
	if fieldsOf(v) == nil {
		return v
	}
	out := object{}
	for name, child := range fieldsOf(v) {
		if !strings.Contains(name, ".") {
			name = strings.ToLower(wordStart.ReplaceAllString(name, "${1}_$2"))
		}
		out[name] = snakeCaseKeys(child)
	}
	return out
}
