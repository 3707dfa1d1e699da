//lint:file-ignore SA1019 Users' kustomizations still have the deprecated fields.

package render

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/resid"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/kustomize"
	"reckon.dev/reckon/harness/util/sandbox"
	"reckon.dev/reckon/harness/util/tree"
)

// Limits of Kustomize builds. docs/limits.md lists them.
const (
	maxKustomizeInput  = 32 << 20  // one file
	maxKustomizeInputs = 512 << 20 // all files together
	kustomizeTimeout   = 20 * time.Second
	// maxExceededBuilds is how many builds may exceed a limit before no more are started. Any number
	// of overlays can include one base that never finishes.
	maxExceededBuilds = 5
)

// buildRunner runs the Kustomize builds of one command.
type buildRunner struct {
	*kustomize.Builder
	timeout  time.Duration
	exceeded atomic.Int32
}

func (b *buildRunner) run(job kustomize.Job) ([]kustomize.Resource, error) {
	if b.exceeded.Load() >= maxExceededBuilds {
		return nil, fmt.Errorf("it was skipped, because %d other builds exceeded a limit", maxExceededBuilds)
	}
	out, err := b.Build(job, cmp.Or(b.timeout, kustomizeTimeout))
	if limit, ok := errors.AsType[*sandbox.LimitError](err); ok {
		b.exceeded.Add(1)
		if limit.CPUTimeExceeded {
			err = withTimeoutHint(err)
		}
	}
	return out, err
}

// overlay is a planned Kustomize build.
type overlay struct {
	request kustomizeRequest
	loader  *kustomizeLoader
	root    *kustomization
	// all is the closure of root.
	all      []*kustomization
	releases map[*kustomization][]overlayRelease
	// appliedPatches returns the patches that were applied to each object of the build, in order.
	appliedPatches func() [][]patchDocument

	// failure is the error of the build. unusedEdits are the patches and other edits that may be
	// meant for a missing part.
	failure     error
	unusedEdits []string
}

func (l *kustomizeLoader) newOverlay(req kustomizeRequest) *overlay {
	o := &overlay{request: req, loader: l, root: l.loadEdited(req)}
	o.all, o.releases = o.root.closure(), releasesOf(o.root, l.replaced)
	o.appliedPatches = sync.OnceValue(func() [][]patchDocument {
		b, _ := o.build(markPatches) // without the marks, fields are traced to their bases
		return b.applied
	})
	return o
}

func (o *overlay) identity() identity { return o.request.identity }

// isSuperseded reports whether a root turned out to be deployed by an Application or a Flux
// Kustomization, whose build replaces this one.
func (o *overlay) isSuperseded() bool { return o.request.declaredBy == nil && o.root.deployed }

func (o *overlay) withFiles(files replacedFiles) (unit, error) {
	req, err := o.request.withFiles(files)
	if err != nil {
		return nil, err
	}
	l := newKustomizeLoader(o.loader.charts, o.loader.builds, o.loader.absolute)
	l.replaced = files
	l.values = func(name string) (*values, error) {
		in, err := l.read(l.charts.repo.AbsPath(name))
		if err != nil {
			return nil, err
		}
		return readValues(&file{name: name}, in.text, 1)
	}
	return l.newOverlay(req), nil
}

func (o *overlay) missing() (out []*missingPart) {
	for _, k := range o.all {
		out = append(out, k.missing...)
	}
	return out
}

func (o *overlay) loadError() error {
	for _, k := range slices.Backward(o.all) {
		if k.err != nil {
			return k.err
		}
		if k.isEmpty && !o.toleratesEmpty(k) {
			return &templateError{k.locate().String(), errEmptyKustomization.Error()}
		}
	}
	return nil
}

// toleratesEmpty reports whether a kustomization without fields can be built. Flux and Argo CD add fields
// to the one that they deploy.
func (o *overlay) toleratesEmpty(k *kustomization) bool {
	return k == o.root && o.request.declaredBy != nil
}

// buildMode tells how a build differs from the kustomizations as they are written.
type buildMode int

const (
	asWritten buildMode = iota
	// markPatches records which patches apply to which objects. It also tolerates patches, replica
	// counts and generators for objects that do not exist, because a missing part may define them.
	markPatches
	// skipReplacements is like markPatches, and also leaves out replacements and variables.
	skipReplacements
)

// buildResult is the output of a build.
type buildResult struct {
	resources []kustomize.Resource
	// objects are the parsed resources. An entry is empty if its resource is not a valid object.
	objects []manifest.Object
	// bases maps the files that Kustomize read to the objects in them.
	bases map[string]baseFile
	// applied has the patches that were applied to each resource, and unused the others. Both are
	// empty unless patches were marked.
	applied [][]patchDocument
	unused  []patchDocument
}

func (o *overlay) objects() ([]output, error) {
	if err := o.loadError(); err != nil {
		return nil, err
	}
	missing, mode := o.missing(), asWritten
	partial := partialReason(missing)
	if partial != "" {
		mode = markPatches
	}
	b, err := o.build(mode)
	if _, exceeded := errors.AsType[*sandbox.LimitError](err); err != nil && !exceeded && len(missing) > 0 {
		b, err = o.build(skipReplacements)
	}
	if err != nil {
		return nil, err
	}
	if applied := b.applied; applied != nil {
		o.appliedPatches = func() [][]patchDocument { return applied }
		o.recordUnusedEdits(b.unused)
	}
	var out output
	for i, built := range b.objects {
		if built.Unstructured == nil {
			continue
		}
		from := &builtObject{overlay: o, index: i}
		object := from.findBase(built, b.resources[i].File, b.bases)
		object.PartialReason, object.DroppedByPatch = partial, from.containerLoss(object)
		out.objects, out.built = append(out.objects, object), append(out.built, from)
	}
	return []output{out}, nil
}

// collectBuilt records the result of a build and returns its objects.
func (s *Result) collectBuilt(o *overlay, made []output, err error) (out []manifest.Object) {
	o.failure = err
	for _, one := range made {
		for i, object := range one.objects {
			o.identity().mark(&object)
			out, s.built[object.Unstructured] = append(out, object), one.built[i]
		}
	}
	return out
}

func (o *overlay) recordUnusedEdits(patches []patchDocument) {
	for _, d := range patches {
		o.unusedEdits = append(o.unusedEdits, jsonText([]any{d.of.Target, d.content}))
	}
	for _, k := range o.all {
		for _, r := range k.spec.Replicas {
			o.unusedEdits = append(o.unusedEdits, jsonText(r))
		}
	}
}

// build runs Kustomize.
func (o *overlay) build(mode buildMode) (buildResult, error) {
	b := buildResult{bases: map[string]baseFile{}}
	job := kustomize.Job{Dir: o.root.path, Files: map[string][]byte{}, Manifests: map[string]bool{}}
	var marked []patchDocument
	for _, k := range o.all {
		spec := k.specFor(mode, &marked)
		for _, in := range k.inputs {
			if path.Dir(in.path) != k.path || in.name != k.file {
				job.Files[in.path] = in.text
			}
		}
		for _, in := range k.manifests {
			job.Manifests[in.path], b.bases[in.path] = false, baseFile{objects: in.objects, from: in}
		}
		if err := o.addChartOutputs(k, &spec, &job, b.bases); err != nil {
			return b, err
		}
		job.SetsSchema = job.SetsSchema || len(spec.OpenAPI) > 0
		job.Files[path.Join(k.path, konfig.DefaultKustomizationFileName())] = []byte(jsonText(spec))
	}
	var err error
	if b.resources, err = o.loader.builds.run(job); err != nil {
		return b, o.shorten(err)
	}
	for _, r := range b.resources {
		object, err := o.parse(r)
		if err != nil {
			return buildResult{}, err
		}
		b.objects = append(b.objects, object)
	}
	if mode != asWritten {
		b.readMarks(marked)
	}
	return b, nil
}

// specFor returns the kustomization that Kustomize gets. It appends the patches that it marks to marked.
func (k *kustomization) specFor(mode buildMode, marked *[]patchDocument) types.Kustomization {
	spec := k.spec
	spec.MetaData = &types.ObjectMeta{Name: "reckon"} // Kustomize rejects a file from which everything was removed
	if mode == asWritten {
		for _, p := range k.patches {
			p.addTo(&spec)
		}
		return spec
	}
	for _, p := range k.patches {
		p.addMarkedTo(&spec, len(*marked))
		*marked = append(*marked, p.documents()...)
	}
	for _, r := range spec.Replicas {
		scalable := resid.ResId{Gvk: resid.Gvk{Kind: "Deployment|StatefulSet|ReplicaSet|Rollout"}, Name: regexp.QuoteMeta(r.Name)}
		spec.PatchesJson6902 = append(spec.PatchesJson6902,
			types.Patch{Target: &types.Selector{ResId: scalable}, Patch: addOperation("/spec/replicas", r.Count)})
	}
	spec.Replicas = nil
	if mode == skipReplacements {
		spec.Replacements, spec.Vars = nil, nil
		spec.ConfigMapGenerator = slices.DeleteFunc(slices.Clone(spec.ConfigMapGenerator),
			func(g types.ConfigMapArgs) bool { return changesExisting(g.Behavior) })
		spec.SecretGenerator = slices.DeleteFunc(slices.Clone(spec.SecretGenerator),
			func(g types.SecretArgs) bool { return changesExisting(g.Behavior) })
	}
	return spec
}

func changesExisting(behavior string) bool { return behavior == "merge" || behavior == "replace" }

// addChartOutputs renders the charts of a kustomization and adds their output to its resources.
func (o *overlay) addChartOutputs(k *kustomization, spec *types.Kustomization, job *kustomize.Job, bases map[string]baseFile) error {
	for _, r := range o.releases[k] {
		outputs, err := r.outputs()
		if err != nil {
			return err
		}
		for _, one := range outputs {
			if one.err != nil {
				return one.err
			}
			if len(one.objects) == 0 {
				continue
			}
			name := path.Join(k.path, fmt.Sprintf("%schart-%d.yaml", generatedPrefix, len(job.Manifests)))
			job.Files[name], job.Manifests[name] = []byte(one.text+"\n"), true // helm template ends each file with a newline
			spec.Resources = append(slices.Clip(spec.Resources), k.reference(name))
			bases[name] = baseFile{objects: func() []manifest.Object { return one.objects }, release: r.rendering, template: one.template}
		}
	}
	return nil
}

var errInvalidOutput = errors.New("its output is not valid")

// parse parses a built resource. The result is empty for one that Reckon has no use for, such as an
// object without a name.
func (o *overlay) parse(r kustomize.Resource) (manifest.Object, error) {
	text := r.JSON
	if o.request.postBuild != nil {
		var err error
		if text, err = yaml.JSONToYAML(text); err == nil {
			text, err = o.request.postBuild(text)
		}
		if err != nil {
			return manifest.Object{}, err
		}
		// JSON is parsed in full, as without a post-build step. Parse reports invalid YAML.
		if converted, err := yaml.YAMLToJSON(text); err == nil {
			text = converted
		}
	}
	found := manifest.Parse(o.root.file, text)
	if len(found.Objects) == 1 {
		return found.Objects[0], nil
	}
	if len(found.Problems) > 0 && found.Problems[0].MayHideWorkload() {
		return manifest.Object{}, fmt.Errorf("%w: %s", errInvalidOutput, found.Problems[0].Text)
	}
	return manifest.Object{}, nil
}

// readMarks finds out from the annotations of the objects which patches were applied, and removes
// those annotations.
func (b *buildResult) readMarks(marked []patchDocument) {
	b.applied = make([][]patchDocument, len(b.objects))
	used := make([]bool, len(marked))
	for i, object := range b.objects {
		if object.Unstructured == nil {
			continue
		}
		annotations := tree.MapAt(object.Object, "metadata", "annotations")
		for n, d := range marked {
			if annotations[patchMark+strconv.Itoa(n)] != nil {
				b.applied[i], used[n] = append(b.applied[i], d), true
			}
		}
		maps.DeleteFunc(annotations, func(name string, _ any) bool { return strings.HasPrefix(name, patchMark) })
		if len(annotations) == 0 {
			delete(tree.MapAt(object.Object, "metadata"), "annotations")
		}
	}
	for n, d := range marked {
		if !used[n] {
			b.unused = append(b.unused, d)
		}
	}
}

// accumulationPrefix matches what Kustomize puts before an error for each level of bases.
var accumulationPrefix = regexp.MustCompile(`^.*recursed accumulation of path '([^']*)': `)

// shorten reduces an error of Kustomize to its cause, and locates it in the innermost kustomization.
func (o *overlay) shorten(err error) error {
	if _, exceeded := errors.AsType[*sandbox.LimitError](err); exceeded {
		return err
	}
	text, in := oneLine(err), o.root
	if found := accumulationPrefix.FindStringSubmatch(text); found != nil {
		text, in = text[len(found[0]):], cmp.Or(o.loader.kustomizations[found[1]], in)
	}
	text = relevantAccumulationError(strings.TrimPrefix(text, "accumulating resources: "))
	if !o.loader.absolute {
		text = strings.ReplaceAll(text, o.loader.charts.repo.AbsPath(".")+"/", "")
	}
	const maxLength = 500
	return &templateError{in.locate().String(), fmt.Sprintf("%.*s", maxLength, text)}
}
