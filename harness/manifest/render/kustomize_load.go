//lint:file-ignore SA1019 Users' kustomizations still have the deprecated fields.

package render

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/kustomize"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// kustomizeLoader reads kustomizations and every file that they name, each once. Kustomize itself
// then sees only those files, and no reference to another repository.
type kustomizeLoader struct {
	charts   *chartCache
	builds   *buildRunner
	replaced replacedFiles
	// values reads a values file of a chart.
	values func(name string) (*values, error)
	// absolute makes file names absolute, because the user gave an absolute path.
	absolute bool

	kustomizations map[string]*kustomization // by real path
	inputs         map[string]*input         // by path
	size           int                       // of all inputs, in bytes
}

// input is a file that a kustomization reads.
type input struct {
	// name is for people. path is absolute, and real is the same without symbolic links.
	name, path, real string
	text             []byte
	objects          func() []manifest.Object
	// readers is the number of builds that use the file.
	readers int
}

// kustomization is a kustomization file whose references are resolved.
type kustomization struct {
	// dir and file are names for people. path is the real path of dir.
	dir, file, path string
	// spec refers only to inputs and to other kustomizations. Patches and charts are kept apart.
	spec types.Kustomization
	// find returns the position of a field in the file. fromEdits overrides it for the entries that a
	// request added, by their path.
	find      finder
	fromEdits map[string]sourcePosition

	// inputs has all files that it reads. manifests are those among them that are resources.
	inputs, manifests []*input
	// bases are its resources and components, in order. pluginDirs hold configurations of plugins.
	bases, pluginDirs []*kustomization
	patches           []*patch
	charts            []*chartUse
	missing           []*missingPart
	// err is the first reason why it cannot be built.
	err error
	// hasPlaceholders is set if the file is not valid and looks like a template.
	hasPlaceholders bool
	// isEmpty is set if the file has at most an apiVersion and a kind.
	isEmpty bool

	// included is set if another kustomization in the repository includes it, and deployed if an
	// Application or a Flux Kustomization does.
	included, deployed bool
	readers            int
}

var errEmptyKustomization = errors.New("the kustomization is empty; Kustomize needs at least one field, such as resources: []")

// locate returns where a field of the kustomization is written.
func (k *kustomization) locate(field ...string) sourcePosition {
	if at, ok := k.fromEdits[yamlpos.JoinPath(field)]; ok {
		return at
	}
	return sourcePosition{k.file, k.find(field...)}
}

func (k *kustomization) fail(at sourcePosition, err error) {
	if k.err == nil {
		k.err = &templateError{at.String(), oneLine(err)}
	}
}

// name returns the name for people of an absolute path.
func (l *kustomizeLoader) name(abs string) string {
	if l.absolute {
		return abs
	}
	return l.charts.repo.Rel(abs)
}

// read returns the file at an absolute path.
func (l *kustomizeLoader) read(abs string) (*input, error) {
	if there := l.inputs[abs]; there != nil {
		return there, nil
	}
	in := &input{name: l.name(abs), path: abs, real: l.charts.repo.RealPath(abs)}
	var replaced bool
	in.text, replaced = l.replaced[in.name]
	if !replaced {
		var err error
		if in.text, err = l.charts.repo.ReadFile(abs, maxKustomizeInput); err != nil {
			return nil, fileError(in.name, err)
		}
	}
	if l.size+len(in.text) > maxKustomizeInputs {
		return nil, fmt.Errorf("the files of all kustomizations are larger than the limit of %d MiB", maxKustomizeInputs>>20)
	}
	l.size += len(in.text)
	in.objects = sync.OnceValue(func() []manifest.Object { return manifest.Parse(in.name, in.text).Objects })
	l.inputs[abs] = in
	return in, nil
}

// kustomizationFile returns the path of a directory's kustomization file, or "".
func (l *kustomizeLoader) kustomizationFile(dir string) string {
	for _, name := range konfig.RecognizedKustomizationFileNames() {
		if info, err := l.charts.repo.Stat(path.Join(dir, name)); err == nil && !info.IsDir() {
			return path.Join(dir, name)
		}
	}
	return ""
}

// load returns the kustomization in a directory. In a cycle it returns one that is still being
// loaded; Kustomize reports the cycle.
func (l *kustomizeLoader) load(dir string) *kustomization {
	real := l.charts.repo.RealPath(dir)
	k := l.kustomizations[real]
	if k == nil {
		k = l.parse(real)
		l.kustomizations[real] = k
		l.resolve(k)
	}
	return k
}

// parse reads the kustomization file of a directory, given its real path. Without one, the
// result is empty and its file is the directory.
func (l *kustomizeLoader) parse(dir string) *kustomization {
	k := l.empty(dir)
	file := l.kustomizationFile(dir)
	if file == "" {
		return k
	}
	k.file = l.name(file)
	in, err := l.read(file)
	if err == nil && len(in.text) > maxValuesSize {
		err = fmt.Errorf("the file is larger than the limit of %d MiB", maxValuesSize>>20)
	}
	if err != nil {
		k.fail(k.locate(), err)
		return k
	}
	if err := k.spec.Unmarshal(in.text); err != nil {
		k.hasPlaceholders = bytes.Contains(in.text, []byte("{{")) || bytes.Contains(in.text, []byte("{%"))
		k.failToParse(err, in.text)
		return k
	}
	for _, name := range konfig.RecognizedKustomizationFileNames() {
		if other := path.Join(dir, name); other != file {
			if _, err := l.read(other); err == nil {
				k.fail(k.locate(), fmt.Errorf("the directory also has %s, and Kustomize accepts only one kustomization file", name))
			}
		}
	}
	k.inputs, k.find = []*input{in}, textFinder(in.text, 1)
	k.isEmpty = k.spec.CheckEmpty() != nil
	if k.isEmpty && k.spec.Kind == "" {
		k.fail(k.locate(), errEmptyKustomization)
	} else if wrong := k.spec.EnforceFields(); len(wrong) > 0 {
		k.fail(k.locate("kind"), errors.New(wrong[0]))
	}
	return k
}

func (l *kustomizeLoader) empty(dir string) *kustomization {
	return &kustomization{dir: l.name(dir), file: l.name(dir), path: dir, fromEdits: map[string]sourcePosition{},
		find: func(...string) yamlpos.Position { return yamlpos.Position{Line: 1} }}
}

// resolve reads what a kustomization refers to, and removes what is not available offline.
func (l *kustomizeLoader) resolve(k *kustomization) {
	s := &k.spec
	s.Resources = slices.Concat(l.resolveBases(k, "resources", s.Resources), l.resolveBases(k, "bases", s.Bases))
	s.Components, s.Bases = l.resolveBases(k, "components", s.Components), nil
	s.FixKustomization()
	s.Configurations, s.Crds = l.resolveFiles(k, "configurations", s.Configurations), l.resolveFiles(k, "crds", s.Crds)
	if file, ok := s.OpenAPI["path"]; ok {
		s.OpenAPI["path"], _ = l.resolveFile(k, file, "openapi", "path")
		if s.OpenAPI["path"] == "" {
			s.OpenAPI = nil
		}
	}
	var replacements []types.ReplacementField
	for i, r := range s.Replacements {
		if r.Path != "" {
			r.Path, _ = l.resolveFile(k, r.Path, "replacements", strconv.Itoa(i))
			if r.Path == "" {
				continue
			}
		}
		replacements = append(replacements, r)
	}
	s.Replacements = replacements
	for i := range s.ConfigMapGenerator {
		l.resolveGeneratorFiles(k, &s.ConfigMapGenerator[i].KvPairSources, "configMapGenerator", strconv.Itoa(i))
	}
	for i := range s.SecretGenerator {
		l.resolveGeneratorFiles(k, &s.SecretGenerator[i].KvPairSources, "secretGenerator", strconv.Itoa(i))
	}
	l.resolvePatches(k)
	for i, c := range s.HelmCharts {
		locate := func(field ...string) sourcePosition {
			return k.locate(slices.Concat([]string{"helmCharts", strconv.Itoa(i)}, field)...)
		}
		l.resolveChart(k, c, *cmp.Or(s.HelmGlobals, &types.HelmGlobals{}), locate, true)
	}
	s.Generators, s.Transformers = l.resolvePlugins(k, "generators", s.Generators), l.resolvePlugins(k, "transformers", s.Transformers)
	s.HelmCharts, s.Validators = nil, nil // validators change nothing
}

// target returns the absolute path that a reference leads to. It returns "" and records a missing
// part if that is in a repository without a local checkout.
func (l *kustomizeLoader) target(k *kustomization, ref string, field ...string) string {
	if !remoteAddress.MatchString(ref) {
		return k.abs(ref)
	}
	if dir, ok := l.charts.mappedDir(ref, ""); ok {
		return l.charts.repo.AbsPath(dir)
	}
	isResource := field[0] == "resources" || field[0] == "bases"
	k.missing = append(k.missing, remotePart(k.locate(field...), withoutCredentials(ref), !isResource))
	return ""
}

// reference returns how a kustomization refers to an absolute path. The result never looks like a
// Git address.
func (k *kustomization) reference(abs string) string {
	rel, _ := filepath.Rel(k.path, abs) // both are absolute
	return "./" + rel
}

// resolveBases resolves a list of manifests and directories.
func (l *kustomizeLoader) resolveBases(k *kustomization, list string, refs []string) (out []string) {
	for i, ref := range refs {
		field := []string{list, strconv.Itoa(i)}
		if ref == "" {
			k.fail(k.locate(field...), fmt.Errorf("an item of %s is empty, expected a file or directory", list))
			continue
		}
		abs := l.target(k, ref, field...)
		if abs == "" {
			continue
		}
		if base := l.loadIfDir(k, abs, field); base != nil {
			k.bases, out = append(k.bases, base), append(out, k.reference(base.path))
		} else if in, err := l.read(abs); err != nil {
			k.fail(k.locate(field...), err)
		} else if isUTF16(in.text) && len(in.objects()) > 1 {
			k.fail(k.locate(field...), fmt.Errorf("%s is in UTF-16, so Kustomize drops all but its first document; save it as UTF-8", in.name))
		} else {
			k.inputs, k.manifests, out = append(k.inputs, in), append(k.manifests, in), append(out, k.reference(abs))
		}
	}
	return out
}

// loadIfDir returns the kustomization at a path, or nil if the path is not a directory.
func (l *kustomizeLoader) loadIfDir(k *kustomization, abs string, field []string) *kustomization {
	if l.inputs[abs] != nil {
		return nil
	}
	if info, err := l.charts.repo.Stat(abs); err != nil || !info.IsDir() {
		return nil
	}
	base := l.load(abs)
	if base.file == base.dir {
		k.fail(k.locate(field...), fmt.Errorf("%s has no kustomization.yaml", base.dir))
	}
	return base
}

// resolveFile reads a file that is not a resource, and returns the reference to use for it. That is
// empty if the file is not available.
func (l *kustomizeLoader) resolveFile(k *kustomization, ref string, field ...string) (string, *input) {
	if text, ok := kustomize.WellKnownFile(ref); ok {
		in := &input{name: ref, path: path.Join(k.path, generatedPrefix+strings.Join(field, "-")), text: text}
		k.inputs = append(k.inputs, in)
		return k.reference(in.path), in
	}
	abs := l.target(k, ref, field...)
	if abs == "" {
		return "", nil
	}
	in, err := l.read(abs)
	if err != nil {
		k.fail(k.locate(field...), err)
		return "", nil
	}
	k.inputs = append(k.inputs, in)
	return k.reference(abs), in
}

// generatedPrefix starts the names of files that exist only in memory.
const generatedPrefix = ".reckon-"

func (l *kustomizeLoader) resolveFiles(k *kustomization, list string, refs []string) (out []string) {
	for i, ref := range refs {
		ref, _ = l.resolveFile(k, ref, list, strconv.Itoa(i))
		if ref != "" {
			out = append(out, ref)
		}
	}
	return out
}

// resolveGeneratorFiles reads the files of a generated ConfigMap or Secret. It leaves out those that
// are remote or do not exist: secrets are often kept out of Git, and no workload is among them.
func (l *kustomizeLoader) resolveGeneratorFiles(k *kustomization, sources *types.KvPairSources, field ...string) {
	unavailable := func(source string) bool {
		ref := source
		if key, file, ok := strings.Cut(source, "="); ok && !strings.Contains(key, "/") {
			ref = file
		}
		if !remoteAddress.MatchString(ref) {
			if _, err := l.read(k.abs(ref)); !errors.Is(err, fs.ErrNotExist) {
				l.resolveFile(k, ref, field...)
				return false
			}
		}
		k.missing = append(k.missing, generatorFilePart(k.locate(field...), withoutCredentials(ref)))
		return true
	}
	sources.FileSources = slices.DeleteFunc(sources.FileSources, unavailable)
	sources.EnvSources, sources.EnvSource = slices.DeleteFunc(sources.EnvSources, unavailable), ""
}

// abs returns the absolute path of a local reference.
func (k *kustomization) abs(ref string) string {
	if path.IsAbs(ref) {
		return path.Clean(ref)
	}
	return path.Join(k.path, ref)
}

// parseDocuments returns the non-empty documents of a patch or a plugin configuration.
func parseDocuments(text []byte) ([]any, error) {
	if len(text) > maxValuesSize {
		return nil, fmt.Errorf("the file is larger than the limit of %d MiB", maxValuesSize>>20)
	}
	var out []any
	for d := utilyaml.NewYAMLToJSONDecoder(bytes.NewReader(text)); ; {
		var document any
		if err := d.Decode(&document); errors.Is(err, io.EOF) {
			return out, nil
		} else if err != nil {
			return nil, err
		} else if document != nil {
			out = append(out, document)
		}
	}
}

// closure returns a kustomization and all that it includes, each once, in the order in which
// Kustomize applies them.
func (k *kustomization) closure() []*kustomization {
	var out []*kustomization
	seen := map[*kustomization]bool{}
	var visit func(*kustomization)
	visit = func(k *kustomization) {
		if !seen[k] {
			seen[k] = true
			for _, base := range slices.Concat(k.bases, k.pluginDirs) {
				visit(base)
			}
			out = append(out, k)
		}
	}
	visit(k)
	return out
}

// mayDeployWorkload reports whether the kustomization itself has a chart or mentions a workload.
func (k *kustomization) mayDeployWorkload() bool {
	return len(k.charts) > 0 ||
		slices.ContainsFunc(k.manifests, func(in *input) bool { return manifest.MentionsWorkload(in.text) })
}
