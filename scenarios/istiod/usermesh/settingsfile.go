package usermesh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
)

const settingsFormats = "istiod's Helm values, a MeshConfig, an IstioOperator, the istio ConfigMap, " +
	"or the Application or HelmRelease that installs istiod"

// readSettingsFile reads a file in any of the settingsFormats.
func (l *loader) readSettingsFile(ctx context.Context, file string) (Settings, error) {
	text, err := bounded.ReadFile(manifest.ResolveRelativePath(l.options.Render.BaseDir, file), manifest.MaxFileSize)
	if err != nil {
		return Settings{}, err
	}
	if found := manifest.Parse(file, text); len(found.Objects) > 0 {
		return l.readSettingsObjects(ctx, file)
	}
	var content fields
	if text, err = strictyaml.ToUTF8(text); err == nil {
		content, err = parseMapping(text)
	}
	if err != nil {
		return Settings{}, fmt.Errorf("%s: %w", file, err)
	}
	has := func(keys ...[]string) bool {
		return slices.ContainsFunc(slices.Concat(keys...), func(key string) bool { return content[key] != nil })
	}
	switch isValues, isMeshConfig := has(valueKeys, otherValueKeys), has(meshConfigKeys); {
	case isValues && isMeshConfig:
		return Settings{}, fmt.Errorf("%s mixes Helm values with fields of the mesh config; move those below meshConfig", file)
	case isValues:
		return l.fromValues(content, file), nil
	case isMeshConfig:
		return Settings{MeshConfig: content, Sources: []string{file}}, nil
	}
	hint := ""
	for _, key := range slices.Sorted(maps.Keys(content)) {
		hint = cmp.Or(hint, suggest.DidYouMean(key, slices.Concat(valueKeys, meshConfigKeys)))
	}
	return Settings{}, fmt.Errorf("%s: expected %s%s", file, settingsFormats, hint)
}

// readSettingsObjects reads a file of manifests that install istiod.
func (l *loader) readSettingsObjects(ctx context.Context, file string) (Settings, error) {
	o := l.options.Render
	o.ValuesFiles = nil
	found, err := render.ReadMesh(ctx, []string{file}, o)
	if err != nil {
		return Settings{}, err
	}
	other := newLoader(found, Options{})
	s, err := other.findSettings(found.IstioReleases)
	if err == nil && len(s.Sources) == 0 {
		if err = fmt.Errorf("%s: expected %s", file, settingsFormats); len(other.NotLoaded) > 0 {
			err = errors.New(other.NotLoaded[0].String())
		}
	}
	l.Notes, l.NotLoaded = append(l.Notes, other.Notes...), append(l.NotLoaded, other.NotLoaded...)
	l.injectsByDefault = other.injectsByDefault
	return s, err
}
