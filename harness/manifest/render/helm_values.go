package render

import (
	"bytes"
	"fmt"

	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// values is one source of Helm values: a file, or a part of an Application.
type values struct {
	from    *file
	content map[string]any
	// set, if not nil, modifies the values merged so far, as --set does.
	set func(into map[string]any) error
	// find returns the position of a path.
	find finder
	// partOf, if not nil, is the built HelmRelease whose spec.values these are. A patch may have set them.
	partOf *manifest.Object
	// isWholeFile is set if the file holds nothing but these values.
	isWholeFile bool
	// encrypted describes the part of the values that is encrypted, or is empty.
	encrypted string
	// reread, if not nil, returns the values after their file was replaced.
	reread func(replacedFiles) (*values, error)
}

// readValues parses values as Helm does. The text starts at the given line of its file.
func readValues(from *file, text []byte, line int) (*values, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	content, err := loader.LoadValues(bytes.NewReader(text))
	if err != nil {
		return nil, fileError(from.name, explainValuesError(err, text, line))
	}
	v := &values{from: from, content: content, find: textFinder(text, line)}
	v.maskEncrypted()
	return v, nil
}

// readEmbeddedValues parses values that are the text of a field in a manifest.
func readEmbeddedValues(name string, field yamlpos.Position, text string) (*values, error) {
	v, err := readValues(&file{name: name}, []byte(text), field.Line+1)
	if err == nil && !field.IsBlockScalar {
		v.find = v.find.onLine(field.Line)
	}
	return v, err
}

// mergeValues merges sources as Helm does: maps key by key, and otherwise the last value wins.
func mergeValues(all []*values) (map[string]any, error) {
	out := map[string]any{}
	for _, v := range all {
		out = loader.MergeMaps(out, v.content)
		if v.set == nil {
			continue
		}
		out = cloneValue(out).(map[string]any)
		if err := v.set(out); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// values reads a values file, with caching.
func (p *planner) values(name string) (*values, error) {
	real := p.charts.repo.RealPath(name)
	if there := p.files[real]; there != nil {
		return there, nil
	}
	text, err := p.charts.repo.ReadFile(name, maxValuesSize)
	if err != nil {
		return nil, fmt.Errorf("values file %s: %w", name, err)
	}
	v, err := readValues(&file{name: name}, text, 1)
	if err != nil {
		p.files[real] = nil // for the account of inputs
		return nil, fmt.Errorf("values file %s", oneLine(err))
	}
	v.isWholeFile = true
	p.charts.releaseValues.Store(real, true)
	v.reread = func(files replacedFiles) (*values, error) {
		if v.encrypted != "" {
			return nil, fmt.Errorf("%s is encrypted, so a diff would damage it", name)
		}
		return readValues(v.from, files[name], 1)
	}
	p.files[real] = v
	return v, nil
}
