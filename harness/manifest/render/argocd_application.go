package render

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/appset"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

var (
	causeRemoteChart      = cause{manifest.RiskExternal, "the chart is in another repository", repoMapRemedy}
	causeRemoteRepository = cause{manifest.RiskExternal, "the source is in another repository", repoMapRemedy}
	causeRemoteValues     = cause{manifest.RiskExternal, "a values file is in another repository", repoMapRemedy}
	causePlugin           = cause{manifest.RiskExternal, "the Application uses a config management plugin",
		"Run the plugin and pipe the output to: reckon check -"}
	causeParentDefaults = cause{manifest.RiskExternal, "the Application is not valid with the default values of the chart that creates it",
		"Pass the values that you install that chart with as --values."}
	causeOtherRevision = cause{manifest.RiskExternal, "the Application deploys another Git revision",
		"Check out that revision and check it there."}
	causeAssumedRevision = cause{manifest.RiskNone, "rendered from this checkout, but the Application deploys another Git revision",
		"Check out that revision to check what is deployed now."}
	causeUncheckedRollout = cause{manifest.RiskNone, "the chart's Rollout is not checked, because no Application of the chart is rendered", ""}
	causeNoSource         = cause{manifest.RiskNone, "the Application names no source", "Add the source, unless the object is a patch."}
	causeUnknownField     = cause{manifest.RiskNone, "the Application's source has an unknown field", "Correct or remove the field."}
)

// argoState is what the planner knows about Argo CD's objects.
type argoState struct {
	expander    *appset.Expander
	renderAgain func(manifest.Object, replacedFiles) ([]manifest.Object, error)
	// written is the value of Result.Applications.
	written []manifest.Object
	// pendingSets are the ApplicationSets that are not expanded yet.
	pendingSets []manifest.Object
	clusters    []appset.Cluster
	// settings is nil unless the files configure Argo CD.
	settings *manifest.ArgoCDSettings
	// repositories caches repositoryOf by directory.
	repositories map[string]repository
	checkouts    *checkoutCache
	// planned holds the Applications and ApplicationSets so far. An app of apps finds them repeatedly.
	planned map[string]bool
	// labels counts the uses of each value for Object.DeployedAs.
	labels map[string]int
	// sources are all queued sources, by the name of their unit.
	sources map[string]*appSource
	// withDefaults holds the names of the releases that have only a chart's defaults, or
	// incomplete values from such a release.
	withDefaults map[string]bool
	// claimed holds the absolute paths of the manifests that Applications deploy.
	claimed map[string]bool
	// fileNames maps the absolute paths of the manifests that were found to their names.
	fileNames map[string]string
	// templates are the sources that have placeholders, and failedCharts the charts of invalid sources.
	templates    []templateSource
	failedCharts []*loadedChart
	// deployedSize and deployedEntries count what the Applications of plain manifests have read.
	deployedSize    bounded.Size
	deployedEntries int
}

func newArgoState(found *manifest.ParseResult, repo *repofs.FS) argoState {
	a := argoState{repositories: map[string]repository{}, planned: map[string]bool{}, withDefaults: map[string]bool{},
		checkouts: &checkoutCache{byRoot: map[string]*appset.Repository{}},
		labels:    map[string]int{}, sources: map[string]*appSource{}, claimed: map[string]bool{}, fileNames: map[string]string{}}
	for _, o := range found.Objects {
		a.fileNames[repo.AbsPath(o.File)] = o.File
	}
	return a
}

func argoKey(o manifest.Object) string {
	return manifest.DigestOf(o.GetKind(), o.GetName(), o.Location(), o.Object["spec"])
}

// noteNamesakes finds the new Applications that share a name, so that each gets a longer label.
func (a *argoState) noteNamesakes(all []manifest.Object) {
	first := map[string]string{}
	for _, o := range all {
		key := argoKey(o)
		if a.planned[key] {
			continue
		}
		first[o.String()] = cmp.Or(first[o.String()], key)
		if first[o.String()] != key {
			a.labels[o.String()]++
		}
	}
}

// isNew reports whether an Application or ApplicationSet is seen for the first time.
func (a *argoState) isNew(o manifest.Object) bool {
	key := argoKey(o)
	seen := a.planned[key]
	a.planned[key] = true
	return !seen
}

// label returns a unique value for Object.DeployedAs. Environments often reuse an Application's name.
func (a *argoState) label(o manifest.Object) string {
	label := o.String()
	a.labels[label]++
	if a.labels[label] > 1 {
		parent := o.DeployedAs
		if parent == "" || o.IsPlainManifest {
			parent = o.File
		}
		label += " in " + parent
		a.labels[label]++
		if a.labels[label] > 1 {
			label += fmt.Sprintf(" (%d)", a.labels[label])
		}
	}
	return label
}

// application is an Argo CD Application that is being planned.
type application struct {
	manifest.Object
	// reload returns the object as it is after files were replaced.
	reload func(replacedFiles) (manifest.Object, error)
	// assumesCluster is set if it was generated for a cluster that Argo CD may not have in this form.
	assumesCluster bool
	// set is the ApplicationSet that generated it, and createdBy the release whose output has it or
	// that set. Both may be nil.
	set       *manifest.Object
	createdBy *rendering

	label string
	// missing describes a source that is not rendered, or is empty.
	missing string
}

// isArgo reports whether an object has the given Argo kind.
func isArgo(o manifest.Object, kind string) bool {
	return o.GetKind() == kind && o.GroupVersionKind().Group == "argoproj.io"
}

// addObjects adds objects to the result. For each Argo CD Application among them, it instead queues
// the charts and manifests that the Application deploys.
func (p *planner) addObjects(objects []manifest.Object) {
	var all []manifest.Object
	for _, o := range p.withoutBootstrapReleases(objects) {
		p.observe(o)
		switch {
		case isArgo(o, "Application"):
			all, p.argo.written = append(all, o), append(p.argo.written, o)
		case isArgo(o, "ApplicationSet"):
			p.argo.pendingSets, p.argo.written = append(p.argo.pendingSets, o), append(p.argo.written, o)
		default:
			p.found.Objects = append(p.found.Objects, o)
		}
	}
	p.argo.noteNamesakes(all)
	for _, o := range all {
		p.planApplication(&application{Object: o, reload: p.reloader(o)})
	}
}

// observe collects what an object tells about clusters, Argo CD's settings and the controller's version.
func (p *planner) observe(o manifest.Object) {
	p.findPinInObject(o)
	p.findTraefikInObject(o)
	p.findArgoCDInObject(o)
	p.flux.observeInstallation(o)
	if c, ok := appset.ClusterOf(o.Unstructured); ok {
		others := slices.DeleteFunc(p.argo.clusters, func(known appset.Cluster) bool { return known.Name == c.Name })
		p.argo.clusters = append(others, c) // an overlay comes after its base
	}
}

// planApplication queues what an Application deploys, and reports the sources that cannot be rendered.
func (p *planner) planApplication(app *application) {
	if !p.argo.isNew(app.Object) {
		return
	}
	app.createdBy = p.releases[app.RenderingID]
	sources, err := decodeSources(app, app.Object)
	if err != nil {
		p.addUnrendered(app.Object, causeInvalidSource, oneLine(err), "spec")
		return
	}
	if len(sources) == 0 {
		p.reportMissingSource(app, "it has neither spec.source nor spec.sources", "spec")
		return
	}
	app.label = p.argo.label(app.Object)
	for _, d := range sources {
		p.noteUnknownFields(d, d.layers[0])
		if _, ok := d.layers[0].content["repoURL"]; !ok {
			app.missing = cmp.Or(app.missing, "a source of "+d.String())
			p.reportMissingSource(app, yamlpos.JoinPath(d.at)+" has no repoURL", d.at...)
			continue
		}
		p.findPinInSource(d)
		p.findTraefikInSource(d)
		p.findArgoCDInSource(d)
		if d.Ref != "" && d.Path == "" && d.Chart == "" {
			continue // this source only provides values files
		}
		if err := p.planSource(d); err != nil {
			if t, ok := p.asTemplate(d, err); ok {
				p.argo.templates = append(p.argo.templates, t)
			} else if !p.addIstioSource(d, err) {
				p.reportSource(d, err)
			}
			continue
		}
		p.argo.sources[d.identity(p).name] = d
		if d.deploysOtherRevision() {
			p.report(causeAssumedRevision.at(d.location("targetRevision"), d.String(), "targetRevision is "+d.TargetRevision))
		}
	}
}

// reportMissingSource reports an Application that does not say what it deploys. It is only a note if
// the object may be incomplete on purpose: a patch, or the output of guessed values.
func (p *planner) reportMissingSource(app *application, detail string, field ...string) {
	spec, why := tree.MapAt(app.Object.Object, "spec"), causeNoSource
	if spec["project"] != nil && spec["destination"] != nil && !app.assumesCluster && !p.argo.withDefaults[app.RenderingID] {
		why = causeInvalidSource
	}
	p.addUnrendered(app.Object, why, detail, field...)
}

// noteUnknownFields reports the keys in a layer of a source that Argo CD does not know. The source is
// still rendered, because Argo CD deploys it without them.
func (p *planner) noteUnknownFields(d *appSource, layer sourceLayer) {
	for _, w := range manifest.UnknownFields(layer.content, reflect.TypeFor[source](), nil) {
		field := yamlpos.SplitPath(w.Field)
		at := sourcePosition{layer.file, layer.find(field...)}.String()
		if layer.file == d.File && d.app.createdBy != nil {
			at = d.location(field...)
		}
		p.report(causeUnknownField.at(at, d.String(), w.Text))
	}
}

// UnknownSourceFields returns the fields that Argo CD does not know in the sources of an Application.
func UnknownSourceFields(o manifest.Object) (out []manifest.FieldWarning) {
	if o.GetKind() == "Application" && o.GroupVersionKind().Group == "argoproj.io" && !o.IsExported() {
		for _, n := range tree.SelectInLists(o.Object, "spec.source", "spec.sources.*") {
			out = append(out, manifest.UnknownFields(n.Value, reflect.TypeFor[source](), n.Path)...)
		}
	}
	return out
}

// reportSource records that a source is not rendered.
func (p *planner) reportSource(d *appSource, err error) {
	e, known := errors.AsType[*sourceError](err)
	if !known {
		e = &sourceError{cause: causeInvalidSource, detail: oneLine(err)}
	}
	// The source may well be valid in the place that it is really deployed from.
	if e.cause == causeInvalidSource && d.deploysOtherRevision() {
		e = &sourceError{causeOtherRevision,
			fmt.Sprintf("it deploys revision %s; in this checkout, %s", d.TargetRevision, e.detail), e.field}
	} else if e.cause == causeInvalidSource && d.app.assumesCluster {
		e = &sourceError{causeUnknownClusters, "for an assumed cluster: " + e.detail, e.field}
	} else if e.cause == causeInvalidSource && p.lacksParentValues(d) {
		e = &sourceError{causeParentDefaults, e.detail, e.field}
	}
	d.app.missing = cmp.Or(d.app.missing, "a source of "+d.String())
	source := e.at(d.location(e.field...), d.String(), e.detail, d.layers[0].content, d.destinationNamespace, p.readableValues(d))
	source.Namespace = d.destinationNamespace
	if e.cause == causeRemoteChart {
		source.Chart = cmp.Or(d.Chart, path.Base(d.RepoURL))
	} else if d.dir != "" && p.charts.isChart(d.dir) {
		source.ChartDir = d.dir
	}
	p.report(source)
}

// planSource queues the chart, kustomization or manifests of one source.
func (p *planner) planSource(d *appSource) error {
	if err := p.locateSource(d); err != nil {
		_, conflict := d.explicitType() // Argo CD refuses it wherever the source is
		return cmp.Or(conflict, p.unparsableValues(d), err)
	}
	if err := d.applyOverrides(p.charts.repo, nil); err != nil {
		return err
	}
	for _, override := range d.layers[1:] {
		p.noteUnknownFields(d, override)
	}
	switch selected, err := p.typeOf(d); {
	case err != nil:
		return err
	case selected == typePlugin:
		return &sourceError{causePlugin, "it uses a config management plugin, which Reckon does not run", []string{"plugin"}}
	case selected == typeKustomize:
		return p.planAppKustomization(d)
	case selected == typeHelm:
		return p.planAppChart(d)
	}
	return p.planDirectory(d)
}

// locateSource finds the repository and the directory of a source.
func (p *planner) locateSource(d *appSource) error {
	address := withoutCredentials(d.RepoURL)
	if d.Chart != "" || strings.HasPrefix(d.RepoURL, "oci://") {
		dir, ok := p.charts.mappedDir(d.RepoURL, d.Chart)
		if !ok {
			return &sourceError{causeRemoteChart, fmt.Sprintf("chart %s from %s is not in this repository",
				cmp.Or(d.Chart, path.Base(address)), address), []string{"chart"}}
		}
		d.repository = (repository{root: dir, mapped: true})
		if d.Chart != "" {
			d.dir = dir
			if !p.charts.isChart(dir) {
				return atField(fmt.Errorf("--repo maps chart %s to %s, which has no %s", d.Chart, dir, chartFile), "chart")
			}
			return nil
		}
	} else if found, ok := p.openRepository(d.Object, d.RepoURL); ok {
		d.repository = found
	} else {
		return &sourceError{causeRemoteRepository, address + " is another repository", []string{"repoURL"}}
	}
	name := path.Join(d.root, d.env(d.Path))
	d.dir = p.charts.repo.Rel(name)
	info, err := p.charts.repo.Stat(d.dir)
	switch {
	case d.contains(name) && repofs.IsOutsideAllowedDirs(err):
		return atField(fileError(d.dir, err), "path")
	case d.contains(name) && err == nil && info.IsDir():
		return nil
	case d.contains(name) && !d.mapped && len(d.names) == 0:
		return &sourceError{causeRemoteRepository,
			fmt.Sprintf("there is no directory %s here, and no Git remote shows that this is %s", d.Path, address), []string{"path"}}
	}
	return atField(fmt.Errorf("the repository has no directory %s", d.Path), "path")
}

// openRepository returns the checkout of a Git repository that an object refers to.
func (p *planner) openRepository(from manifest.Object, address string) (repository, bool) {
	if dir, ok := p.charts.mappedDir(address, ""); ok {
		return repository{root: dir, mapped: true}, true
	}
	own, cached := p.argo.repositories[path.Dir(from.File)]
	if !cached {
		own = p.charts.repositoryOf(from.File)
		p.argo.repositories[path.Dir(from.File)] = own
	}
	return own, own.matchesURL(address)
}

func (d *appSource) identity(p *planner) identity {
	return identity{name: d.app.label + " of " + d.Location() + " " + yamlpos.JoinPath(d.at), deployedAs: d.app.label,
		application: &d.app.Object, namespace: cmp.Or(d.destinationNamespace, p.Namespace)}
}

// planAppChart queues the Helm release of a source. An invalid source also keeps the chart from being
// checked with its defaults, unless the source is only a template or the result of guessed values.
func (p *planner) planAppChart(d *appSource) error {
	l := p.charts.load(d.dir)
	err := p.planAppRelease(d, l)
	if _, isTemplate := p.asTemplate(d, err); isTemplate || err != nil && p.lacksParentValues(d) {
		return err
	}
	p.claimChart(d.dir)
	if err != nil && l.err == nil {
		p.argo.failedCharts = append(p.argo.failedCharts, l)
	}
	return err
}

// reportUncheckedRollouts notes the Rollouts of the charts that only sources with an error deploy.
func (p *planner) reportUncheckedRollouts() {
	for _, l := range lists.Unique(p.argo.failedCharts) {
		for _, f := range allTemplates(l.chart) {
			if at := rolloutKind.FindIndex(f.Data); at != nil && !l.rendered.Load() {
				location := fmt.Sprintf("%s:%d", p.charts.files[f].name, 1+bytes.Count(f.Data[:at[0]], []byte("\n")))
				p.report(causeUncheckedRollout.at(location, l.title(), ""))
				break
			}
		}
	}
}

func (p *planner) planAppRelease(d *appSource, l *loadedChart) error {
	if l.err != nil {
		return atField(fmt.Errorf("the chart cannot be loaded: %w", l.err), "path")
	}
	for _, dependency := range l.used {
		p.claimChart(dependency)
	}
	id := d.identity(p)
	r := &rendering{
		chart: l, charts: p.charts, file: d.File, line: d.Line, with: d.Location(), declaredBy: d,
		name: id.name, deployedAs: id.deployedAs, application: id.application,
		release: cmp.Or(d.Helm.ReleaseName, d.GetName()), namespace: cmp.Or(d.Helm.Namespace, id.namespace),
		lacksParentValues: p.lacksParentValues(d),
		cluster:           clusterAPIs{KubeVersion: d.Helm.KubeVersion, APIVersions: d.Helm.APIVersions},
	}
	if _, err := r.cluster.capabilities(); err != nil {
		return atField(err, "helm", "kubeVersion")
	}
	if err := p.addAppValues(d, r); err != nil {
		return err
	}
	p.noteHelm3Difference(d, l)
	p.add(r)
	return nil
}

// finishApplications removes the objects that Applications supersede: plain manifests that an
// Application deploys, and objects that a later source of the same Application defines again
// (https://argo-cd.readthedocs.io/en/stable/user-guide/multiple_sources/).
func (p *planner) finishApplications() {
	p.reportTemplates()
	p.reportUncheckedRollouts()
	p.dropExportedCopies()
	type objectKey struct {
		app         *application
		group, name string
	}
	keyOf := func(d *appSource, o manifest.Object) objectKey {
		return objectKey{d.app, o.GroupVersionKind().Group, o.String()}
	}
	last := map[objectKey]int{}
	for i, o := range p.found.Objects {
		if d := p.argo.sources[o.RenderingID]; d != nil && len(d.siblings) > 1 {
			last[keyOf(d, o)] = max(last[keyOf(d, o)], d.index)
			p.found.Objects[i].PartialReason = cmp.Or(o.PartialReason, d.app.missing)
		}
	}
	p.found.Objects = slices.DeleteFunc(p.found.Objects, func(o manifest.Object) bool {
		if d := p.argo.sources[o.RenderingID]; d != nil {
			return len(d.siblings) > 1 && d.index < last[keyOf(d, o)]
		}
		return o.RenderingID == "" && p.argo.claimed[p.charts.repo.AbsPath(o.File)]
	})
}

// dropExportedCopies removes the objects of an Application that was exported from a cluster, if the
// repository declares that Application with the same directory, or if an earlier export has the same spec.
func (p *planner) dropExportedCopies() {
	type sourceKey struct{ app, dir string }
	declared := map[sourceKey]bool{}
	var exports []string
	for name, d := range p.argo.sources {
		if d.app.GetUID() == "" {
			declared[sourceKey{d.app.String(), d.dir}] = true
		} else if file := d.app.File; d.app.RenderingID == "" && file != manifest.StdinName &&
			!p.kustomize.named[p.charts.repo.RealPath(file)] && !p.argo.claimed[p.charts.repo.AbsPath(file)] {
			exports = append(exports, name)
		}
	}
	slices.Sort(exports)
	isCopy, seen := map[string]bool{}, map[string]bool{}
	for _, name := range exports {
		d := p.argo.sources[name]
		digest := manifest.DigestOf(d.app.String(), d.app.Object.Object["spec"], d.index)
		isCopy[name] = seen[digest] || declared[sourceKey{d.app.String(), d.dir}]
		seen[digest] = true
	}
	p.found.Objects = slices.DeleteFunc(p.found.Objects, func(o manifest.Object) bool { return isCopy[o.RenderingID] })
}
