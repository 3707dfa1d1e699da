// Package appset expands Argo CD ApplicationSets into Applications without a cluster or network
// (https://argo-cd.readthedocs.io/en/stable/operator-manual/applicationset/).
//
// Templates are programs and generators multiply, so the expansion runs in a sandbox. The sandbox
// reads no files: it returns the Git queries that it needs, and is called again with their results.
package appset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/util/sandbox"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/tree"
)

// Limits of one ApplicationSet. docs/limits.md lists them.
const (
	maxParameterSets = 10_000
	maxGitQueries    = 10_000
	maxOutputSize    = 64 << 20
	maxErrorText     = 500
	cpuLimit         = 10 * time.Second
)

// Inputs are what generators read.
type Inputs struct {
	Clusters []Cluster
	// Namespace is that of the ApplicationSet, or empty if that is unknown.
	Namespace string
	// OpenRepository returns the checkout of a Git repository, or nil if there is none.
	OpenRepository func(url string) *Repository
}

// Result holds the Applications of an ApplicationSet, and the reasons why others are missing.
type Result struct {
	Applications []Application
	Failures     []Failure
}

// An Application is a generated Argo CD Application.
type Application struct {
	JSON []byte
	// AssumesCluster reports that it was generated for the local cluster, which no Secret describes,
	// or for a Secret in another namespace. The real clusters may have other names and labels.
	AssumesCluster bool
}

// A Failure is the reason why a generator, or the template for one of its parameter sets, gave no
// Application.
type Failure struct {
	// Generator is an index into spec.generators.
	Generator int
	Reason    Reason
	Detail    string
}

func (f *Failure) Error() string { return f.Detail }

// Reason classifies failures.
type Reason int

const (
	// Invalid is for an error that the ApplicationSet controller would report too.
	Invalid Reason = iota
	// NeedsRepository is for a Git generator whose repository has no checkout.
	NeedsRepository
	// NeedsClusters is for a generator or template that depends on clusters without a known Secret.
	NeedsClusters
	// NeedsNetwork is for a generator that queries a service, such as pullRequest.
	NeedsNetwork
)

const sandboxName = "appset"

func init() { sandbox.Serve(sandboxName, expand) }

// job is the request to the sandbox.
type job struct {
	Spec      []byte // JSON
	Clusters  []Cluster
	Namespace string
	// Git has the results of the queries so far, by gitQuery.key.
	Git map[string]gitResult
}

// response is the reply of the sandbox. Result is incomplete if there are Queries.
type response struct {
	Result  Result
	Queries []gitQuery
}

// An Expander expands ApplicationSets. It starts a child process on first use.
type Expander struct{ pool *sandbox.Pool[job, response] }

// NewExpander returns an Expander. The caller must close it, or cancel ctx.
func NewExpander(ctx context.Context) *Expander {
	return &Expander{sandbox.NewPool[job, response](ctx, sandboxName)}
}

// Close ends the child processes.
func (e *Expander) Close() { e.pool.Close() }

// Expand generates the Applications for the spec of an ApplicationSet. The error is for a malformed
// spec or an exceeded limit.
func (e *Expander) Expand(spec map[string]any, in Inputs) (Result, error) {
	text, err := json.Marshal(spec)
	if err != nil {
		return Result{}, err
	}
	j := job{Spec: text, Clusters: in.Clusters, Namespace: in.Namespace, Git: map[string]gitResult{}}
	budget := maxGitFilesSize
	for { // each level of nested generators takes at most one round
		r, _, err := e.pool.Call(j, cpuLimit)
		if err != nil || len(r.Queries) == 0 {
			return r.Result, err
		}
		if len(j.Git)+len(r.Queries) > maxGitQueries {
			return Result{}, fmt.Errorf("it has more than the limit of %d Git generators", maxGitQueries)
		}
		for _, q := range r.Queries {
			j.Git[q.key()] = q.run(in.OpenRepository(q.RepoURL), &budget)
		}
	}
}

// spec holds the fields of an ApplicationSet that determine its Applications.
type spec struct {
	GoTemplate        bool             `json:"goTemplate"`
	GoTemplateOptions []string         `json:"goTemplateOptions"`
	Generators        []map[string]any `json:"generators"`
	Template          map[string]any   `json:"template"`
	TemplatePatch     string           `json:"templatePatch"`
}

// expansion is the state of one call of the sandbox.
type expansion struct {
	job
	spec
	response
	*templater
	queried    map[string]bool
	names      map[string]bool // of the Applications so far
	outputSize int
}

func expand(j job) (response, error) {
	x := &expansion{job: j, queried: map[string]bool{}, names: map[string]bool{}}
	err := strictyaml.ExplainTypeError(json.Unmarshal(j.Spec, &x.spec))
	if err == nil {
		x.templater, err = newTemplater(x.GoTemplate, x.GoTemplateOptions)
	}
	if err != nil {
		return response{}, err
	}
	for i, fields := range x.Generators {
		if len(fields) == 0 {
			continue // Argo CD skips it; operators that copy an ApplicationSet fill it in
		}
		sets, err := x.generate(fields, nil, 0)
		if len(x.Queries) > 0 {
			continue
		}
		if err != nil {
			x.fail(i, err)
		}
		template := overlay(x.Template, templateOf(fields))
		for _, set := range sets {
			if err := x.addApplication(template, set); err != nil {
				x.fail(i, set.explain(err))
			}
			if x.outputSize > maxOutputSize || len(x.Result.Applications) > maxParameterSets {
				return response{}, fmt.Errorf("it generates more than the limit of %d Applications or %d MiB",
					maxParameterSets, maxOutputSize>>20)
			}
		}
	}
	return x.response, nil
}

// fail records the first failure of a generator. Its other parameter sets usually fail alike.
func (x *expansion) fail(generator int, err error) {
	if n := len(x.Result.Failures); n > 0 && x.Result.Failures[n-1].Generator == generator {
		return
	}
	failure := Failure{Generator: generator, Detail: fmt.Sprintf("%.*s", maxErrorText, err)}
	if known, ok := errors.AsType[*Failure](err); ok {
		failure.Reason = known.Reason
	}
	x.Result.Failures = append(x.Result.Failures, failure)
}

func (x *expansion) addApplication(template map[string]any, set parameterSet) error {
	app, err := x.renderApplication(template, x.TemplatePatch, set.values)
	if err != nil {
		return err
	}
	name := tree.StringAt(app, "metadata", "name")
	if name == "" {
		return errors.New("the template gives an Application without a name")
	} else if x.names[name] {
		return fmt.Errorf("two Applications are named %s", name)
	}
	x.names[name] = true
	app["apiVersion"], app["kind"] = "argoproj.io/v1alpha1", "Application"
	text, err := json.Marshal(app)
	if err != nil {
		return err
	}
	x.outputSize += len(text)
	x.Result.Applications = append(x.Result.Applications, Application{text, set.assumesCluster})
	return nil
}
