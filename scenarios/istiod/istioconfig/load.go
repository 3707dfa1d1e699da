package istioconfig

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"helm.sh/helm/v4/pkg/strvals"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
)

// loadRevision loads the manifests from p.Revision. The settings come from there too if it has their file.
func (p *Params) loadRevision(ctx context.Context, manifests string, o usermesh.Options) (*usermesh.Inventory, error) {
	if p.ManifestPath == "" || p.ManifestPath == manifest.StdinPath || filepath.IsAbs(p.ManifestPath) {
		return nil, errors.New("the manifests must be given as a relative path, so that they can be found in both revisions")
	}
	o.Render.BaseDir = p.Revision
	has := func(path string) bool {
		_, err := os.Stat(filepath.Join(p.Revision, path))
		return err == nil && filepath.IsLocal(path)
	}
	if info, err := os.Stat(p.Revision); err != nil || !info.IsDir() {
		snapshot, err := render.Checkout(ctx, "", p.Revision)
		if err != nil {
			return nil, err
		}
		defer snapshot.Remove()
		o.Render.BaseDir, has = snapshot.Dir, snapshot.Has
	}
	if !has(manifests) {
		return nil, fmt.Errorf("%s does not exist in %s, so there is nothing to compare it with", manifests, p.Revision)
	}
	if o.SettingsFile != "" && !has(o.SettingsFile) {
		var err error
		if o.SettingsFile, err = filepath.Abs(o.SettingsFile); err != nil {
			return nil, err
		}
	}
	return usermesh.Load(ctx, []string{manifests}, o)
}

// applyHelmValues adds p.HelmValues to istiod's settings.
func (p *Params) applyHelmValues() error {
	s := &p.Inventory.Settings
	for _, assignment := range p.HelmValues {
		if s.Values == nil {
			s.Values = map[string]any{}
		}
		err := strvals.ParseInto(assignment, s.Values)
		// An explicit mesh config takes precedence over the chart's, so it needs the value too.
		if field, ok := strings.CutPrefix(assignment, "meshConfig."); ok && err == nil && s.MeshConfig != nil {
			err = strvals.ParseInto(field, s.MeshConfig)
		}
		if err != nil || !strings.Contains(assignment, "=") {
			return scenario.NewFieldError("helmValues", "%q is not a valid setting, expected NAME=VALUE as in helm --set", assignment)
		}
		name, _, _ := strings.Cut(assignment, "=")
		if err := cmp.Or(usermesh.CheckValueName(name), s.Validate()); err != nil {
			return scenario.NewFieldError("helmValues", "%v", err)
		}
	}
	return nil
}

// loadFiles reads the manifests and the settings, and stores their inventory in p.
func (p *Params) loadFiles(dir func(param string) string) (err error) {
	p.ManifestPath = manifest.ResolveDrillPath(dir("fleet"), p.ManifestPath)
	p.SettingsPath = manifest.ResolveDrillPath(dir("settings"), p.SettingsPath)
	options := usermesh.Options{SettingsFile: p.SettingsPath, FullProxies: p.FullProxies, RequireCRDs: p.RequireCRDs}
	manifests, excluded := render.CutExclusions(p.ManifestPath)
	options.Render.Exclude = excluded
	for _, file := range p.ValuesFiles {
		options.Render.ValuesFiles = append(options.Render.ValuesFiles, manifest.ResolveDrillPath(dir("values"), file))
	}
	if len(p.ValuesFiles) > 0 && p.ManifestPath == "" {
		return scenario.NewFieldError("values", "these files are for the charts among your manifests, but none were given; "+
			"pass istiod's own values with --mesh-config, or the parameter settings")
	}
	field := "fleet"
	switch {
	case p.Revision != "":
		field = "revision"
		p.Inventory, err = p.loadRevision(context.Background(), manifests, options)
	case p.ManifestPath == "":
		p.Inventory, err = usermesh.Parse("sample-mesh.yaml", SampleMesh(p.SampleServices), options)
	default:
		p.Inventory, err = usermesh.Load(context.Background(), []string{manifests}, options)
	}
	if _, ok := errors.AsType[usermesh.SettingsError](err); ok {
		field = "settings"
	}
	if err != nil {
		return scenario.NewFieldError(field, "%v", err)
	}
	p.CRDs = p.Inventory.CRDs
	if err := p.applyHelmValues(); err != nil {
		return err
	}
	return p.checkSize()
}

// checkSize rejects an inventory with which the recording could not be read.
func (p *Params) checkSize() error {
	text, err := json.Marshal(p)
	if err == nil && len(text) > recording.MaxParamsBytes {
		return scenario.NewFieldError("fleet", "the mesh's %d objects take %d MiB, and the limit is %d MiB; pass fewer namespaces at a time",
			len(p.Inventory.Objects), len(text)>>20, recording.MaxParamsBytes>>20)
	}
	return err
}
