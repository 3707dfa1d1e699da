package render

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
)

// This file completes the account of all inputs. Package manifest gives each document a state by its
// content, and rendering shows which further files are used, and which are not deployed.

var (
	causeEmptyFile    = cause{manifest.RiskNone, "the file is empty", ""}
	causeUnidentified = cause{manifest.RiskNone, "the document may be a damaged manifest, but names no Kubernetes kind", ""}
	causeRejected     = cause{manifest.RiskBroken, "the API server rejects the object", "Correct the field."}
	causeDefect       = cause{manifest.RiskNone, "an object is not read in full", ""}
)

// usedFiles holds the real paths of the files and charts that some units read.
type usedFiles struct {
	p             *planner
	files, charts map[string]bool
}

func (p *planner) newUsedFiles() usedFiles {
	return usedFiles{p, map[string]bool{}, map[string]bool{}}
}

func (f usedFiles) addUnit(u unit) {
	repo := f.p.charts.repo
	switch u := u.(type) {
	case *directory:
		for _, name := range u.files {
			f.files[repo.RealPath(name)] = true
		}
	case *rendering:
		f.addChart(u.chart)
		for _, v := range u.values {
			f.files[repo.AbsPath(v.from.name)] = true
		}
	case *overlay:
		for _, k := range u.all {
			f.files[path.Join(k.path, path.Base(k.file))] = true // not among the inputs if it is invalid
			for _, in := range k.inputs {
				f.files[in.real] = true
			}
			for _, use := range k.charts {
				f.addUnit(use.release)
			}
		}
	}
}

func (f usedFiles) addChart(l *loadedChart) {
	dir := f.p.charts.repo.AbsPath(l.dir)
	if f.charts[dir] {
		return
	}
	f.charts[dir] = true
	for _, dependency := range l.used {
		f.addChart(f.p.charts.load(dependency))
	}
}

// account gives each input its final state.
func (p *planner) account(set *manifest.Set, units map[string]unit) {
	used := p.newUsedFiles()
	for _, u := range units {
		used.addUnit(u)
	}
	failures := map[string]manifest.UnrenderedSource{}
	for _, u := range slices.Backward(set.Unrendered) {
		if u.Risk == manifest.RiskBroken || u.Risk == manifest.RiskUndeployed {
			failures[u.File()] = u
		}
	}
	tools := map[string]manifest.Tool{}
	for tool, files := range p.found.ToolFiles {
		for _, file := range files {
			tools[file] = tool
		}
	}
	for i := range set.Inputs {
		in := &set.Inputs[i]
		failure, failed := failures[in.File]
		values, isValues := p.files[in.RealPath]
		switch {
		case in.Kind != "":
			p.accountForObject(in, used)
		case failed && (in.Line == 0 || in.State == manifest.InputUnreadable || used.files[in.RealPath]):
			in.State, in.Reason = manifest.InputUnreadable, cmp.Or(failure.Detail, failure.Cause)
		case used.isChartFile(*in):
			in.State, in.Reason = manifest.InputUsed, "part of a Helm chart"
		case isValues && values == nil:
			in.State, in.Reason = manifest.InputUnreadable, "it is not valid as Helm values"
		case isValues:
			in.State, in.Reason = manifest.InputUsed, "Helm values"
		case p.kustomize.inputs[in.RealPath] != nil:
			in.State, in.Reason = manifest.InputUsed, "part of a kustomization"
		case tools[in.File] != "":
			in.State, in.Reason = manifest.InputUnreadable, "Reckon does not run "+string(tools[in.File])
		case in.Chart != "" && used.charts[p.charts.repo.AbsPath(in.Chart)]:
			in.Reason = "no release uses the values file"
		case p.argo.claimed[in.RealPath]: // an Application deploys the file as a manifest
			in.IsUnidentified = true
		}
	}
	slices.SortStableFunc(set.Inputs, func(a, b manifest.Input) int { return strings.Compare(a.File, b.File) })
}

// accountForObject corrects the state of an object that is not deployed, or whose data cannot be parsed.
func (p *planner) accountForObject(in *manifest.Input, used usedFiles) {
	if !used.files[in.RealPath] && p.isUnlisted(in.RealPath) {
		in.State, in.Reason = manifest.InputIrrelevant, causeUnlistedFile.text
	} else if reason := p.flux.unparsable[in.Location()]; reason != "" {
		in.State, in.Reason = manifest.InputUnreadable, reason
	}
}

// isChartFile reports whether an input is a file that every release of a used chart reads.
func (f usedFiles) isChartFile(in manifest.Input) bool {
	if in.Chart == "" || !f.charts[f.p.charts.repo.AbsPath(in.Chart)] {
		return false
	}
	name := path.Base(in.File)
	return path.Dir(in.File) != in.Chart || name == chartFile || name == valuesFile
}

// isUnlisted reports whether a file that no build reads lies beside a valid kustomization, so that
// nothing deploys it.
func (p *planner) isUnlisted(realPath string) bool {
	return p.isUnlistedIn(path.Dir(realPath), realPath) && p.kustomize.inputs[realPath] == nil
}

// isUnlistedIn reports whether a directory has a valid kustomization, and the user did not name a
// file. The directory is a parameter because a symbolic link and its target may lie in different ones.
func (p *planner) isUnlistedIn(realDir, realPath string) bool {
	k := p.kustomize.kustomizations[realDir]
	return k != nil && k.file != k.dir && k.err == nil && !p.kustomize.named[realPath]
}

// suspectInputs returns the value of manifest.Set.Suspects. Call it after account.
func (s *Result) suspectInputs(set *manifest.Set, objects []manifest.Object) []manifest.UnrenderedSource {
	var out []manifest.UnrenderedSource
	for _, in := range set.Inputs {
		switch {
		case in.IsEmpty && in.State != manifest.InputUnreadable:
			out = append(out, causeEmptyFile.at(in.Location(), "", ""))
		case in.IsUnidentified && in.State == manifest.InputIrrelevant:
			out = append(out, causeUnidentified.at(in.Location(), "", in.Reason))
		}
	}
	for _, o := range objects {
		if defect := manifest.Defect(o); defect != "" {
			name := o.GetKind() + " " + o.GetName()
			if o.DeployedAs != "" && !o.IsPlainManifest { // a patch may be the cause
				name += " (" + o.DeployedAs + ")"
			}
			at := s.FieldOrigin(o, "kind")
			out = append(out, causeDefect.at(manifest.Input{File: at.File, Line: at.Line}.Location(), name, defect))
		}
	}
	return out
}

// rejectedObjects returns the objects that the API server rejects, apart from workloads, which have a rule for that.
func (s *Result) rejectedObjects(objects []manifest.Object) (out []manifest.UnrenderedSource) {
	seen := map[[2]string]bool{} // several objects may be rendered from one line
	for _, o := range objects {
		if o.GroupVersionKind().Group == "apps" {
			continue
		}
		if field, reason := manifest.RejectedField(o); reason != "" {
			at := s.FieldOrigin(o, field)
			u := causeRejected.at(manifest.Input{File: at.File, Line: at.Line}.Location(), o.GetKind()+" "+o.GetName(), field+": "+reason)
			u.Digest = manifest.DigestOf(u.Name, u.Detail)
			if o.HasOnlyChartDefaults { // the chart may leave the value to its users
				u.Risk = manifest.RiskNone
			}
			if key := [2]string{u.Location, field}; !seen[key] {
				seen[key], out = true, append(out, u)
			}
		}
	}
	return out
}

// plannedApplications returns the Applications that have a rendered source, which no result holds.
func (p *planner) plannedApplications() []manifest.Object {
	var out []manifest.Object
	for _, name := range slices.Sorted(maps.Keys(p.argo.sources)) {
		out = append(out, p.argo.sources[name].app.Object)
	}
	return out
}
