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
	"sync"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// source holds the fields of an Application's source that select what it deploys
// (https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/).
type source struct {
	RepoURL        string           `json:"repoURL"`
	TargetRevision string           `json:"-"` // see decode
	Path           string           `json:"path"`
	Chart          string           `json:"chart"`
	Ref            string           `json:"ref"`
	Helm           helmOptions      `json:"helm"`
	Kustomize      kustomizeOptions `json:"kustomize"`
	Directory      directoryOptions `json:"directory"`
	Plugin         map[string]any   `json:"plugin"`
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
	find func(path ...string) yamlpos.Position
}

// finder returns a function that finds positions below a field.
func (l sourceLayer) finder(field ...string) func(path ...string) yamlpos.Position {
	return func(path ...string) yamlpos.Position {
		found := l.find(slices.Concat(field, path)...)
		found.MatchedDepth = max(0, found.MatchedDepth-len(field))
		return found
	}
}

// decodeSources returns the sources of o, which is a version of the Application app.
func decodeSources(app *application, o manifest.Object) ([]*appSource, error) {
	spec := manifest.MapAt(o.Object, "spec")
	var out []*appSource
	whole := sourceLayer{find: lazyFinder(o.FieldPositionFunc)}
	add := func(content any, at ...string) {
		fields, _ := content.(map[string]any) // decode rejects a missing repoURL
		out = append(out, &appSource{Object: o, app: app, index: len(out), at: at,
			destinationNamespace: manifest.StringAt(spec, "destination", "namespace"),
			layers:               []sourceLayer{{o.File, fields, whole.finder(at...)}}})
	}
	several, _ := spec["sources"].([]any)
	for i, content := range several {
		add(content, "spec", "sources", fmt.Sprint(i))
	}
	if dry := manifest.MapAt(spec, "sourceHydrator", "drySource"); dry != nil {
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

// lazyFinder defers the parsing of a text until a position in it is needed.
func lazyFinder(parse func() func(...string) yamlpos.Position) func(...string) yamlpos.Position {
	find := sync.OnceValue(parse)
	return func(path ...string) yamlpos.Position { return find()(path...) }
}

// textFinder returns a function that finds positions in a valid YAML text.
func textFinder(text []byte) func(...string) yamlpos.Position {
	return lazyFinder(func() func(...string) yamlpos.Position {
		parsed, _ := yamlpos.Parse(text, 1) // the caller has parsed it
		return parsed.Find
	})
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
	if revision := own["targetRevision"]; revision != nil { // YAML reads a version such as 1.2 as a number
		d.TargetRevision = fmt.Sprint(revision)
	}
	return strictyaml.ExplainTypeError(json.Unmarshal(text, &d.source))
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
		layer := sourceLayer{file: name, find: textFinder(text)}
		if err == nil {
			err = yaml.Unmarshal(text, &layer.content)
		}
		if d.layers = append(d.layers, layer); err == nil {
			err = d.decode()
		}
		if err != nil {
			return fileError(name, err)
		}
	}
	return nil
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
		if n := len(field) - 1; n >= 0 && manifest.MapAt(layer.content, field[:n]...)[field[n]] != nil {
			return layer
		}
	}
	return d.layers[0]
}

// location returns the file and line of a field of the source.
func (d *appSource) location(field ...string) string {
	layer := d.layerOf(field...)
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
			return manifest.StringAt(d.Object.Object, "spec", "project")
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
