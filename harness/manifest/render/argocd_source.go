package render

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// source holds the fields of an Application's source that select what it deploys
// (https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/).
type source struct {
	RepoURL        string           `json:"repoURL"`
	TargetRevision string           `json:"-"` // RawRevision as text
	Path           string           `json:"path"`
	Chart          string           `json:"chart"`
	Ref            string           `json:"ref"`
	Helm           helmOptions      `json:"helm"`
	Kustomize      kustomizeOptions `json:"kustomize"`
	Directory      directoryOptions `json:"directory"`
	Plugin         map[string]any   `json:"plugin"`
	// RawRevision may be a number, because YAML reads a version such as 1.2 as one.
	RawRevision any `json:"targetRevision"`

	// These fields are valid, but Reckon has no use for them.
	DisplayName any `json:"name"`
	TagPrefix   any `json:"tagPrefix"`
}

type helmOptions struct {
	ReleaseName             string         `json:"releaseName"`
	Namespace               string         `json:"namespace"`
	KubeVersion             string         `json:"kubeVersion"`
	APIVersions             []string       `json:"apiVersions"`
	ValueFiles              []string       `json:"valueFiles"`
	IgnoreMissingValueFiles bool           `json:"ignoreMissingValueFiles"`
	Values                  string         `json:"values"`
	ValuesObject            map[string]any `json:"valuesObject"`
	Parameters              []struct {
		Name        string `json:"name"`
		Value       string `json:"value"`
		ForceString bool   `json:"forceString"`
	} `json:"parameters"`
	FileParameters []struct {
		Name string `json:"name"`
		Path string `json:"path"`
	} `json:"fileParameters"`

	// These fields are valid, but Reckon has no use for them.
	Version              any `json:"version"`
	PassCredentials      any `json:"passCredentials"`
	SkipCRDs             any `json:"skipCrds"`
	SkipTests            any `json:"skipTests"`
	SkipSchemaValidation any `json:"skipSchemaValidation"`
}

// appSource is one source of an Application.
type appSource struct {
	manifest.Object // the Application
	source
	app *application
	// siblings are all sources of the Application, and index is the position of this one.
	siblings []*appSource
	index    int
	// at is the path of the source in the Application.
	at                   []string
	destinationNamespace string
	// layers define the source: first the Application, and then the files that override it.
	layers []sourceLayer

	// repository and dir are set once the source is located.
	repository
	dir string
}

// A sourceLayer is a text that sets fields of a source.
type sourceLayer struct {
	file    string
	content map[string]any
	// find returns the position of a path in content.
	find finder
}

// decodeSources returns the sources of o, which is a version of the Application app.
func decodeSources(app *application, o manifest.Object) ([]*appSource, error) {
	spec := tree.MapAt(o.Object, "spec")
	var out []*appSource
	find := lazyFinder(o.FieldPositionFunc)
	add := func(content any, at ...string) {
		fields, _ := content.(map[string]any) // decode rejects other types
		out = append(out, &appSource{Object: o, app: app, index: len(out), at: at,
			destinationNamespace: tree.StringAt(spec, "destination", "namespace"),
			layers:               []sourceLayer{{o.File, fields, find.below(at...)}}})
	}
	for i, content := range tree.ListAt(spec, "sources") {
		add(content, "spec", "sources", fmt.Sprint(i))
	}
	if dry := tree.MapAt(spec, "sourceHydrator", "drySource"); dry != nil {
		add(dry, "spec", "sourceHydrator", "drySource")
	} else if len(out) == 0 && spec["source"] != nil {
		add(spec["source"], "spec", "source")
	}
	for _, d := range out {
		d.siblings = out
		if err := d.decode(); err != nil {
			return nil, fmt.Errorf("%s: %w", yamlpos.JoinPath(d.at), err)
		}
	}
	return out, nil
}

// decode sets the fields of the source from its layers. Overrides cannot move the source.
func (d *appSource) decode() error {
	own := d.layers[0].content
	if own == nil {
		return errors.New("expected a mapping with repoURL")
	}
	merged := own
	for _, layer := range d.layers[1:] {
		patch := maps.Clone(layer.content)
		for _, fixed := range []string{"repoURL", "path", "chart", "ref"} {
			delete(patch, fixed)
		}
		merged = mergepatch.Apply(merged, patch)
	}
	text, err := json.Marshal(merged)
	if err != nil {
		return err
	}
	d.source = source{}
	if revision := own["targetRevision"]; revision != nil { // an override file does not change it
		d.TargetRevision = fmt.Sprint(revision)
	}
	// Like the API server, this decoder ignores a key with the wrong case.
	return strictyaml.ExplainTypeError(utiljson.Unmarshal(text, &d.source))
}

// maxOverrideSize limits an .argocd-source.yaml file, which is parsed outside the sandbox.
const maxOverrideSize = bounded.MiB

// applyOverrides merges the files in the source's directory that override its parameters
// (https://argo-cd.readthedocs.io/en/stable/user-guide/parameters/#store-overrides-in-git).
func (d *appSource) applyOverrides(repo *repofs.FS, replaced replacedFiles) error {
	names := []string{".argocd-source.yaml", ".argocd-source-" + d.GetName() + ".yaml",
		".argocd-source-" + d.GetNamespace() + "_" + d.GetName() + ".yaml"} // outside Argo CD's own namespace
	for _, name := range names {
		if strings.Contains(name, "/") {
			continue
		}
		name = path.Join(d.dir, name)
		text, err := repo.ReadFile(name, maxOverrideSize)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if changed, ok := replaced[name]; ok {
			text = changed
		}
		layer := sourceLayer{file: name, find: textFinder(text, 1)}
		if err == nil {
			err = yaml.Unmarshal(text, &layer.content)
			respellForceString(layer.content)
		}
		d.layers = append(d.layers, layer)
		if err == nil {
			err = d.decode()
		}
		if err != nil {
			return fileError(name, err)
		}
	}
	return nil
}

// respellForceString corrects the key that Argo CD Image Updater writes to override files. Argo CD
// ignores the case of keys in them.
func respellForceString(override map[string]any) {
	for _, parameter := range tree.MapsAt(override, "helm", "parameters") {
		if value, ok := parameter["forcestring"]; ok {
			parameter["forceString"] = value
			delete(parameter, "forcestring")
		}
	}
}

// withFiles returns the source as it is after files were replaced.
func (d *appSource) withFiles(repo *repofs.FS, files replacedFiles) (*appSource, error) {
	o, err := d.app.reload(files)
	if err != nil {
		return nil, err
	}
	all, err := decodeSources(d.app, o)
	if err != nil {
		return nil, err
	} else if len(all) != len(d.siblings) {
		return nil, errors.New("the change adds or removes a source")
	}
	out := all[d.index]
	out.repository, out.dir = d.repository, d.dir
	return out, out.applyOverrides(repo, files)
}

// layerOf returns the last layer that sets a field, or else the Application.
func (d *appSource) layerOf(field ...string) sourceLayer {
	field = field[:min(len(field), 2)] // as deep as the lists, which a layer replaces as a whole
	for _, layer := range slices.Backward(d.layers[1:]) {
		if n := len(field) - 1; n >= 0 && tree.MapAt(layer.content, field[:n]...)[field[n]] != nil {
			return layer
		}
	}
	return d.layers[0]
}

// location returns the file and line of a field of the source.
func (d *appSource) location(field ...string) string {
	layer := d.layerOf(field...)
	if layer.file == d.File { // not an override file
		if at, ok := d.app.templateOrigin(slices.Concat(d.at, field)); ok {
			return fmt.Sprintf("%s:%d", at.File, at.Line)
		}
	}
	return fmt.Sprintf("%s:%d", layer.file, layer.find(field...).Line)
}

// deploysOtherRevision reports whether the source is in a checkout that may be at another revision.
func (d *appSource) deploysOtherRevision() bool { return d.root != "" && !d.isAt(d.TargetRevision) }

// buildVariable matches the environment variables that Argo CD sets
// (https://argo-cd.readthedocs.io/en/stable/user-guide/build-environment/).
var buildVariable = regexp.MustCompile(`\$(?:(ARGOCD_APP_\w+)|\{(ARGOCD_APP_\w+)\})`)

// placeholderRevision stands for the deployed commit, so that renderings of two commits are equal.
const placeholderRevision = "abcdefabcdefabcdefabcdefabcdefabcdefabcd"

// env substitutes the build environment in a text.
func (d *appSource) env(text string) string {
	return buildVariable.ReplaceAllStringFunc(text, func(found string) string {
		switch strings.TrimPrefix(strings.Trim(found, "${}"), "ARGOCD_APP_") {
		case "NAME":
			return d.GetName()
		case "NAMESPACE":
			return d.destinationNamespace
		case "PROJECT_NAME":
			return tree.StringAt(d.Object.Object, "spec", "project")
		case "SOURCE_PATH":
			return d.Path
		case "SOURCE_REPO_URL":
			return withoutCredentials(d.RepoURL)
		case "SOURCE_TARGET_REVISION":
			return d.TargetRevision
		case "REVISION":
			return placeholderRevision
		case "REVISION_SHORT":
			return placeholderRevision[:7]
		case "REVISION_SHORT_8":
			return placeholderRevision[:8]
		}
		return found
	})
}
