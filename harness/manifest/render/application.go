package render

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// application holds the fields of an Argo CD Application that select what it deploys
// (https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/).
type application struct {
	Spec struct {
		Source      *source  `json:"source"`
		Sources     []source `json:"sources"`
		Destination struct {
			Namespace string `json:"namespace"`
		} `json:"destination"`
	} `json:"spec"`
}

type source struct {
	RepoURL string `json:"repoURL"`
	Path    string `json:"path"`
	Chart   string `json:"chart"`
	Ref     string `json:"ref"`
	Helm    struct {
		ReleaseName             string         `json:"releaseName"`
		Namespace               string         `json:"namespace"`
		ValueFiles              []string       `json:"valueFiles"`
		IgnoreMissingValueFiles bool           `json:"ignoreMissingValueFiles"`
		Values                  string         `json:"values"`
		ValuesObject            map[string]any `json:"valuesObject"`
		Parameters              []struct {
			Name        string `json:"name"`
			Value       string `json:"value"`
			ForceString bool   `json:"forceString"`
		} `json:"parameters"`
		FileParameters []any `json:"fileParameters"`
	} `json:"helm"`
	Plugin map[string]any `json:"plugin"`
}

// appSource is one entry of an Argo CD Application's sources, with the Application and the Git
// repository that contain it.
type appSource struct {
	manifest.Object
	source
	application
	repository
	// at is the path of the source in the Application.
	at []string
}

// isArgo reports whether an object has the given Argo kind.
func isArgo(o manifest.Object, kind string) bool {
	return o.GetKind() == kind && o.GroupVersionKind().Group == "argoproj.io"
}

// addObjects adds objects to the result. For each Argo CD Application among them, it instead queues
// the charts and manifests that the Application deploys.
func (p *planner) addObjects(objects []manifest.Object) {
	var all []manifest.Object
	for _, o := range objects {
		switch {
		case isArgo(o, "Application"):
			all = append(all, o)
		case isArgo(o, "ApplicationSet"):
			p.addUnavailable(o, "Reckon does not expand ApplicationSets; pass the output of argocd appset generate -o yaml")
		default:
			p.found.Objects = append(p.found.Objects, o)
		}
	}
	for _, o := range all {
		p.planApplication(o)
	}
}

// addProblem records an error in an object, at the line of a field.
func (p *planner) addProblem(o manifest.Object, text string, field ...string) {
	p.addUnrendered(o, causeInvalidSource, text, field...)
}

// addUnavailable records that an object deploys something that is not in the repository.
func (p *planner) addUnavailable(o manifest.Object, text string, field ...string) {
	p.addUnrendered(o, causeExternalSource, text, field...)
}

// remoteError is the error for a source in another repository.
type remoteError string

func (e remoteError) Error() string { return string(e) }

// planApplication queues the Helm releases that an Argo CD Application deploys, and reports the
// sources that cannot be rendered.
func (p *planner) planApplication(o manifest.Object) {
	var app application
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &app); err != nil {
		p.addProblem(o, oneLine(err), "spec")
		return
	}
	repository := p.charts.repositoryOf(o.File)
	all := []appSource{}
	for i, s := range app.Spec.Sources {
		all = append(all, appSource{o, s, app, repository, []string{"spec", "sources", fmt.Sprint(i)}})
	}
	if len(all) == 0 && app.Spec.Source != nil {
		all = append(all, appSource{o, *app.Spec.Source, app, repository, []string{"spec", "source"}})
	}
	for _, d := range all {
		field, err := p.planSource(d)
		if _, ok := errors.AsType[remoteError](err); ok {
			p.addUnavailable(o, err.Error(), slices.Concat(d.at, field)...)
		} else if err != nil {
			p.addProblem(o, err.Error(), slices.Concat(d.at, field)...)
		}
	}
}

// planSource queues the chart or reads the manifests of one source of an Argo CD Application. On
// failure it also returns the path of the field that caused the error.
func (p *planner) planSource(d appSource) (field []string, err error) {
	dir := p.charts.repo.Rel(path.Join(d.root, d.env(d.source.Path)))
	switch {
	case d.Ref != "" && d.source.Path == "" && d.Chart == "":
		return nil, nil // this source only provides values files
	case d.Chart != "":
		return []string{"chart"}, remoteError(fmt.Sprintf("chart %s from %s is not in this repository; pass the output of helm template",
			d.Chart, withoutCredentials(d.RepoURL)))
	case !d.matchesURL(d.RepoURL):
		return []string{"repoURL"}, remoteError(withoutCredentials(d.RepoURL) + " is another repository")
	case d.Plugin != nil:
		return []string{"plugin"}, remoteError("it uses a config management plugin, which Reckon does not run")
	}
	inside := d.contains(path.Join(d.root, d.env(d.source.Path)))
	if info, err := p.charts.repo.Stat(dir); inside && repofs.IsOutsideAllowedDirs(err) {
		return []string{"path"}, fileError(dir, err)
	} else if !inside || err != nil || !info.IsDir() {
		return []string{"path"}, fmt.Errorf("the repository has no directory %s", d.source.Path)
	}
	if !p.charts.isChart(dir) {
		return []string{"path"}, p.addManifests(dir, d)
	}
	l := p.charts.load(dir)
	p.taken[p.charts.repo.RealPath(dir)] = true
	if l.err != nil {
		return []string{"path"}, fmt.Errorf("the chart cannot be loaded: %s", oneLine(l.err))
	}
	r := &rendering{
		chart: l, charts: p.charts, file: d.File, line: d.Line, with: d.Location(),
		name:    d.String() + " of " + d.Location() + " " + yamlpos.JoinPath(d.at),
		release: cmp.Or(d.Helm.ReleaseName, d.GetName()), namespace: cmp.Or(d.Helm.Namespace, d.Spec.Destination.Namespace, p.Namespace),
	}
	if field, err := p.addAppValues(d, r); err != nil {
		return append([]string{"helm"}, field...), err
	}
	p.add(r)
	return nil, nil
}

// addManifests reads a directory of plain manifests unless it was read already, and sets the
// Application's destination namespace on its objects.
func (p *planner) addManifests(dir string, d appSource) error {
	within := func(o manifest.Object) bool { return dir == "." || strings.HasPrefix(o.File, dir+"/") }
	if !p.seen[dir] && !slices.ContainsFunc(p.found.Objects, within) {
		p.seen[dir] = true // an Application may deploy its own directory
		more, err := manifest.ReadPaths(p.charts.repo, dir)
		if err != nil {
			return err
		}
		p.found.Problems = append(p.found.Problems, more.Problems...)
		p.addObjects(more.Objects)
	}
	for _, o := range p.found.Objects {
		if within(o) && o.GetNamespace() == "" && d.Spec.Destination.Namespace != "" {
			o.SetNamespace(d.Spec.Destination.Namespace)
		}
	}
	return nil
}

// buildVariable matches the environment variables that Argo CD sets
// (https://argo-cd.readthedocs.io/en/stable/user-guide/build-environment/).
var buildVariable = regexp.MustCompile(`\$\{?(ARGOCD_APP_\w+)\}?`)

func (d appSource) env(text string) string {
	return buildVariable.ReplaceAllStringFunc(text, func(found string) string {
		switch buildVariable.FindStringSubmatch(found)[1] {
		case "ARGOCD_APP_NAME":
			return d.GetName()
		case "ARGOCD_APP_NAMESPACE":
			return d.Spec.Destination.Namespace
		case "ARGOCD_APP_SOURCE_PATH":
			return d.source.Path
		}
		return found
	})
}

// withoutCredentials removes the user and password from a URL.
func withoutCredentials(address string) string {
	scheme, rest, ok := strings.Cut(address, "://")
	if !ok {
		return address
	}
	if at := strings.LastIndex(strings.SplitN(rest, "/", 2)[0], "@"); at >= 0 {
		rest = rest[at+1:]
	}
	return scheme + "://" + rest
}
