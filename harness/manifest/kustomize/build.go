// Package kustomize runs Kustomize on files in memory. Builds run in a sandbox, because bases and
// YAML aliases can expand without bound. They use no network and start no program.
package kustomize

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/openapi"
	"sigs.k8s.io/kustomize/kyaml/yaml"

	"reckon.dev/reckon/harness/util/sandbox"
)

const sandboxName = "kustomize"

// Limits of one build. docs/limits.md lists them.
const (
	maxOutput    = 64 << 20
	maxErrorText = 16 << 10
)

func init() {
	var a annotator
	sandbox.Serve(sandboxName, func(job Job) ([]Resource, error) { return build(job, &a) })
}

// A Job is a directory to build, with every file that the build may read.
type Job struct {
	// Dir and the keys of Files are clean absolute paths.
	Dir   string
	Files map[string][]byte
	// Manifests has the files that are resources. The value is true for the output of helmCharts, on
	// which Kustomize sets no namespace.
	Manifests map[string]bool
	// SetsSchema must be true if any of the kustomizations has an openapi field.
	SetsSchema bool
}

// A Resource is a built object.
type Resource struct {
	// JSON is the object. A CustomResourceDefinition has no spec.
	JSON []byte
	// File is the key in Job.Files of the manifest that defines the object. It is empty for a
	// generated object, and where the file cannot be tracked.
	File string
}

// A Builder runs jobs. It is safe for concurrent use.
type Builder struct {
	// Kustomize keeps its OpenAPI schema in a global variable, and parsing the built-in one takes as
	// long as 30 builds. Jobs that replace it therefore have their own processes.
	builtinSchema, customSchema *sandbox.Pool[Job, []Resource]
}

// NewBuilder returns a Builder whose child processes end when ctx is done or it is closed.
func NewBuilder(ctx context.Context) *Builder {
	return &Builder{sandbox.NewPool[Job, []Resource](ctx, sandboxName), sandbox.NewPool[Job, []Resource](ctx, sandboxName)}
}

// Close ends the child processes.
func (b *Builder) Close() {
	b.builtinSchema.Close()
	b.customSchema.Close()
}

// Build runs a job within a limit of CPU time.
func (b *Builder) Build(job Job, limit time.Duration) ([]Resource, error) {
	pool := b.builtinSchema
	if job.SetsSchema {
		pool = b.customSchema
	}
	out, _, err := pool.Call(job, limit)
	return out, err
}

// offline is an HTTP transport that refuses every request.
type offline struct{}

func (offline) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("files are not downloaded")
}

// build runs in the child process.
func build(job Job, a *annotator) (out []Resource, err error) {
	// No option keeps Kustomize from fetching a URL. It cannot find git, because a child has no PATH.
	http.DefaultTransport = offline{}
	// Kustomize prints deprecation warnings. The runtime still reports a crash on descriptor 2.
	stderr := os.Stderr
	os.Stderr = nil
	defer func() {
		os.Stderr = stderr
		if failure := recover(); failure != nil {
			err = fmt.Errorf("the build crashed (%v); look for an empty list item or an invalid openapi schema", failure)
			openapi.ResetOpenAPI()
		}
		if err != nil && len(err.Error()) > maxErrorText {
			err = fmt.Errorf("%.*s (truncated)", maxErrorText, err)
		}
	}()
	if job.SetsSchema {
		openapi.ResetOpenAPI()
	}
	for name, isChartOutput := range job.Manifests {
		job.Files[name] = a.annotated(name, job.Files[name], isChartOutput)
	}
	options := krusty.MakeDefaultOptions()
	options.LoadRestrictions = types.LoadRestrictionsNone // the caller has confined the files
	built, err := krusty.MakeKustomizer(options).Run(newFileSystem(job.Files), job.Dir)
	if err != nil {
		return nil, err
	}
	size := 0
	for _, r := range built.Resources() {
		one, err := export(r)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", r.GetKind(), r.GetName(), err)
		}
		size += len(one.JSON)
		if size > maxOutput {
			return nil, fmt.Errorf("its output is larger than the limit of %d MiB", maxOutput>>20)
		}
		out = append(out, one)
	}
	return out, nil
}

func export(r *resource.Resource) (out Resource, err error) {
	annotations := r.GetAnnotations()
	out.File = annotations[fileAnnotation]
	delete(annotations, fileAnnotation)
	if err := r.SetAnnotations(annotations); err != nil {
		return out, err
	}
	if r.GetKind() == "CustomResourceDefinition" {
		if err := r.PipeE(yaml.Clear("spec")); err != nil {
			return out, err
		}
	}
	out.JSON, err = r.MarshalJSON()
	return out, err
}
