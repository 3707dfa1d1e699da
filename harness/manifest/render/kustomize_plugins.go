package render

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/util/tree"
)

// resolvePlugins resolves the generators or transformers of a kustomization. It keeps Kustomize's
// built-in plugins, treats the Helm generator like helmCharts, and records the others as missing.
func (l *kustomizeLoader) resolvePlugins(k *kustomization, list string, entries []string) (out []string) {
	for i, entry := range entries {
		field := []string{list, strconv.Itoa(i)}
		text, locate := []byte(entry), func(...string) sourcePosition { return k.locate(field...) }
		if !isInline(entry) {
			if dir := l.loadIfDir(k, k.abs(entry), field); dir != nil {
				k.pluginDirs, out = append(k.pluginDirs, dir), append(out, k.reference(dir.path))
				l.readFilesOfPluginDir(k, dir)
				continue
			}
			_, in := l.resolveFile(k, entry, field...)
			if in == nil {
				continue
			}
			find := textFinder(in.text, 1)
			text, locate = in.text, func(field ...string) sourcePosition { return sourcePosition{in.name, find(field...)} }
		}
		configs, err := parseDocuments(text)
		if err != nil {
			k.fail(locate(), err)
		}
		for _, config := range configs {
			if inline := l.resolvePlugin(k, config, locate); inline != "" {
				out = append(out, inline)
			}
		}
	}
	return out
}

// isInline reports whether an entry that may be a file name is YAML text instead.
func isInline(entry string) bool {
	return strings.Contains(entry, "\n") || strings.HasPrefix(entry, "{")
}

// resolvePlugin returns the configuration of a plugin as text, or "" if Kustomize must not run it.
func (l *kustomizeLoader) resolvePlugin(k *kustomization, config any, locate func(...string) sourcePosition) string {
	fields, _ := config.(map[string]any)
	text, _ := json.Marshal(config) // it was decoded from JSON
	switch kind := tree.StringAt(fields, "kind"); {
	case fields["apiVersion"] != konfig.BuiltinPluginApiVersion:
		k.missing = append(k.missing, pluginPart(locate(), kind, text))
	case kind == "HelmChartInflationGenerator":
		var args struct {
			types.HelmGlobals
			types.HelmChart
		}
		if err := json.Unmarshal(text, &args); err != nil {
			k.fail(locate(), err)
		}
		l.resolveChart(k, args.HelmChart, args.HelmGlobals, locate, false)
	default:
		l.readPluginFiles(k, fields)
		return string(text)
	}
	return ""
}

func (l *kustomizeLoader) readFilesOfPluginDir(k, dir *kustomization) {
	for _, below := range dir.closure() {
		for _, in := range below.manifests {
			configs, _ := parseDocuments(in.text) // Kustomize reports the error
			for _, config := range configs {
				fields, _ := config.(map[string]any)
				l.readPluginFiles(k, fields)
			}
		}
	}
}

// readPluginFiles reads the files that a built-in plugin names. Kustomize reports those that are
// missing.
func (l *kustomizeLoader) readPluginFiles(k *kustomization, config map[string]any) {
	refs := []any{config["path"], config["targetFilePath"]}
	for _, list := range []string{"paths", "files", "envs"} {
		refs = slices.Concat(refs, tree.ListAt(config, list))
	}
	for _, replacement := range tree.MapsAt(config, "replacements") {
		refs = append(refs, replacement["path"])
	}
	for _, ref := range refs {
		if name, _ := ref.(string); name != "" {
			if in, err := l.read(k.abs(name[strings.Index(name, "=")+1:])); err == nil {
				k.inputs = append(k.inputs, in)
			}
		}
	}
}
