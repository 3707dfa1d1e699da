package plan

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// suppliedPlugin is a traffic router plugin from --plugin or from the drill.
type suppliedPlugin struct {
	rolloutspec.Plugin
	path string
	at   location
}

// suppliedPlugins are sorted by name.
type suppliedPlugins []suppliedPlugin

// parsePlugins reads the drill's plugins and those of --plugin, which replace one with the same name.
func parsePlugins(d *drills.Drill, flags []string, on cluster.Capabilities) (out suppliedPlugins, err error) {
	byName := map[string]suppliedPlugin{}
	for name, path := range d.Spec.Plugins {
		node := d.YAMLNodeAt("spec", "plugins", name)
		if path != "" && !filepath.IsAbs(path) {
			path = filepath.Join(node.Dir(), path)
		}
		byName[name] = suppliedPlugin{path: path, at: location{node: node}}
	}
	for _, flag := range flags {
		at := location{flag: "--plugin " + flag}
		name, path, ok := strings.Cut(flag, "=")
		if !ok {
			return nil, at.wrap(errors.New("expected NAME=PATH, such as argoproj-labs/gatewayAPI=./gatewayapi-plugin"))
		}
		if byName[name].at.flag != "" {
			return nil, at.wrap(fmt.Errorf("%s is given twice", name))
		}
		byName[name] = suppliedPlugin{path: path, at: at}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		p := byName[name]
		p.Name = name
		if err := p.check(on); err != nil {
			return nil, p.at.wrap(err)
		}
		if p.SHA256, err = argorollouts.PluginChecksum(p.path); err != nil {
			return nil, p.at.wrap(err)
		}
		out = append(out, p)
	}
	return out, nil
}

func (p suppliedPlugin) check(on cluster.Capabilities) error {
	switch {
	case p.path == "":
		return errors.New("the path of the plugin's program is missing")
	case on.Has(cluster.CapabilityKubelet):
		return errors.New("plugins run only on the embedded cluster, where the controller is a local process; use --provider embedded")
	}
	return argorollouts.CheckPluginName(p.Name)
}

// offerTo lets the manifests that params will load keep the plugins.
func (all suppliedPlugins) offerTo(params any) {
	if holder, ok := params.(rolloutspec.ManifestHolder); ok && len(all) > 0 {
		holder.Source().Plugins = lists.Map(all, func(p suppliedPlugin) rolloutspec.Plugin { return p.Plugin })
	}
}

// keepUsed removes the plugins from params that its loaded manifests do not use, and returns the paths of
// the others.
func (all suppliedPlugins) keepUsed(params any) (pathByName map[string]string) {
	holder, ok := params.(rolloutspec.ManifestHolder)
	if !ok || len(all) == 0 {
		return nil
	}
	used, source := rolloutspec.UsedPlugins(params), holder.Source()
	source.Plugins, pathByName = nil, map[string]string{}
	for _, p := range all {
		if slices.Contains(used, p.Name) {
			source.Plugins = append(source.Plugins, p.Plugin)
			pathByName[p.Name] = p.path
		}
	}
	return pathByName
}

// checkUsed returns an error for a plugin that no cell uses, because a mistyped name would otherwise test
// NGINX in its place.
func (all suppliedPlugins) checkUsed(cells []Cell) error {
	for _, p := range all {
		if len(cells) == 0 || slices.ContainsFunc(cells, func(c Cell) bool { return c.PluginPaths[p.Name] != "" }) {
			continue
		}
		var written []string
		for _, c := range cells {
			_, params, _ := c.LoadScenario() // planning has validated the cell
			written = append(written, rolloutspec.OmittedPlugins(params)...)
		}
		hint := ""
		written = lists.Unique(written)
		if len(written) > 0 {
			hint = "; expected one of " + strings.Join(written, ", ")
		}
		return p.at.wrap(fmt.Errorf("no Rollout under test has %q in trafficRouting.plugins%s", p.Name,
			cmp.Or(hint, "; pass the manifest of one with --rollout, and without --context")))
	}
	return nil
}
