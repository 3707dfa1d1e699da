package render

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
)

// A WorkloadReference names one workload among everything that "reckon check" can render. It is the
// value of --rollout, --deployment and --statefulset:
//
//	PATH[?OPTION=VALUE&...][#[KIND:][NAMESPACE/]NAME[@SOURCE]]
//
// The options are those of check. SOURCE tells apart workloads with the same name.
type WorkloadReference struct {
	Paths   []string
	Options Options
	// Name is "name" or "namespace/name", and may start with a kind, as in "StatefulSet:shop/db". Source is a result of SourceOf. Both are optional.
	Name, Source string
}

// referenceOptions are the options of a WorkloadReference. Each has the name of a flag of check, except
// "path", which adds a path, and "at", which is Options.At.
var referenceOptions = []string{"path", "values", "exclude", "release", "namespace", "repo", "allow-dir", "at"}

// SourceOf returns the overlay, Application or release that deploys an object, or else its file.
func SourceOf(o manifest.Object) string { return cmp.Or(o.DeployedAs, o.File) }

// ParseWorkloadReference parses a reference. Relative paths in it are resolved against dir.
func ParseWorkloadReference(text, dir string) (WorkloadReference, error) {
	var r WorkloadReference
	resolve := func(path string) string { return manifest.ResolveRelativePath(dir, path) }
	path, selector := cutAfterPath(text, "#", resolve)
	r.Name, r.Source, _ = strings.Cut(selector, "@")
	path, query := cutAfterPath(path, "?", resolve)
	r.Paths = []string{resolve(path)}
	for option := range strings.FieldsFuncSeq(query, func(c rune) bool { return c == '&' }) {
		name, escaped, _ := strings.Cut(option, "=")
		value, err := url.PathUnescape(escaped)
		if err != nil || value == "" {
			return r, fmt.Errorf("invalid option %q: expected NAME=VALUE, with %%25 for %%, %%26 for & and %%23 for #", option)
		}
		switch name {
		case "path":
			r.Paths = append(r.Paths, resolve(value))
		case "values":
			r.Options.ValuesFiles = append(r.Options.ValuesFiles, resolve(value))
		case "exclude":
			r.Options.Exclude = append(r.Options.Exclude, manifest.ResolveRelativePath(manifest.QuotePattern(dir), value))
		case "release":
			r.Options.ReleaseName = value
		case "namespace":
			r.Options.Namespace = value
		case "at":
			r.Options.At = value
		case "allow-dir":
			r.Options.AllowDirs = append(r.Options.AllowDirs, resolve(value))
		case "repo":
			if at := strings.LastIndex(value, "="); at >= 0 {
				value = value[:at+1] + resolve(value[at+1:])
			}
			if err := r.Options.RepoMap.Set(value); err != nil {
				return r, fmt.Errorf("option repo: %w", err)
			}
		default:
			return r, fmt.Errorf("unknown option %q%s; expected one of %s", name, suggest.DidYouMean(name, referenceOptions),
				strings.Join(referenceOptions, ", "))
		}
	}
	if r.Options.At != "" && dir != "" { // the paths are relative to the other state of dir
		other, err := ParseWorkloadReference(text, "")
		other.Options.BaseDir = dir
		return other, err
	}
	return r, nil
}

// cutAfterPath splits text at the first separator. A separator that is part of an existing file's name
// does not count.
func cutAfterPath(text, separator string, resolve func(string) string) (before, after string) {
	for end := len(text); end >= 0; end = strings.LastIndex(text[:end], separator) {
		if _, err := os.Stat(resolve(text[:end])); err == nil {
			return text[:end], strings.TrimPrefix(text[end:], separator)
		}
	}
	before, after, _ = strings.Cut(text, separator)
	return before, after
}

var optionEscaper = strings.NewReplacer("%", "%25", "&", "%26", "#", "%23")

// query returns the options as "NAME=VALUE&...".
func (r WorkloadReference) query() string {
	var out []string
	add := func(name string, values ...string) {
		for _, value := range values {
			if value != "" {
				out = append(out, name+"="+optionEscaper.Replace(value))
			}
		}
	}
	add("path", r.Paths[1:]...)
	add("values", r.Options.ValuesFiles...)
	add("exclude", r.Options.Exclude...)
	add("release", r.Options.ReleaseName)
	add("namespace", r.Options.Namespace)
	add("repo", lists.Map(r.Options.RepoMap, RepoMapping.String)...)
	add("allow-dir", r.Options.AllowDirs...)
	add("at", r.Options.At)
	return strings.Join(out, "&")
}

// String returns the reference in the form that ParseWorkloadReference reads.
func (r WorkloadReference) String() string {
	out := r.Paths[0]
	if query := r.query(); query != "" {
		out += "?" + query
	}
	if r.Name+r.Source != "" {
		out += "#" + r.Name
	}
	if r.Source != "" {
		out += "@" + r.Source
	}
	return out
}

// Render returns the objects as "reckon check" sees them. It returns nil if the reference has no options
// and its path holds only plain manifests, which manifest.Read loads in full.
func (r WorkloadReference) Render() (*manifest.Set, error) {
	plain := r.query() == "" && r.Source == "" && !strings.Contains(r.Name, ":")
	if info, err := os.Stat(r.Paths[0]); plain && (err != nil || !info.IsDir() && !info.Mode().IsRegular()) {
		return nil, nil // a pipe can be read only once
	}
	result, err := Read(context.Background(), r.Paths, r.Options)
	if err != nil {
		if plain {
			return nil, nil // manifest.Read reports the problem in terms of the wanted kind
		}
		return nil, err
	}
	defer result.Close()
	all := workloadsOf(result.Objects)
	deployed := slices.ContainsFunc(all, func(o manifest.Object) bool { return o.RenderingID != "" || o.Application != nil })
	if deployed {
		return result.Objects, nil
	}
	var needsRendering, hasBrokenSource, hasBrokenFile bool
	for _, u := range result.Objects.Unrendered {
		if isFailedBuildOf(u, r.Paths[0]) { // its files lack the patches
			return nil, errors.New(u.String())
		}
		isBroken, isFile := u.Risk == manifest.RiskBroken || u.Risk == manifest.RiskUndeployed, u.Name == ""
		needsRendering = needsRendering || !isFile
		hasBrokenSource, hasBrokenFile = hasBrokenSource || isBroken && !isFile, hasBrokenFile || isBroken && isFile
	}
	// manifest.Read reports broken files, but does not know that an Application or a chart is broken.
	if plain && (!needsRendering || len(all) > 0 && (hasBrokenFile || !hasBrokenSource)) {
		return nil, nil
	}
	return result.Objects, nil
}

// isFailedBuildOf reports whether a source is the kustomization in dir, and cannot be built.
func isFailedBuildOf(u manifest.UnrenderedSource, dir string) bool {
	if u.FailedBuildDir == "" {
		return false
	}
	a, errA := os.Stat(u.FailedBuildDir)
	b, errB := os.Stat(dir)
	return errA == nil && errB == nil && os.SameFile(a, b)
}

// UnrenderedNotes returns a note if sources that may deploy a workload's autoscaler or
// PodDisruptionBudget were not rendered. Those for other namespaces do not count.
func UnrenderedNotes(set *manifest.Set, workload manifest.Object) []string {
	missing := lists.Filter(set.Unrendered, func(u manifest.UnrenderedSource) bool {
		isElsewhere := u.Namespace != "" && u.Namespace != workload.GetNamespace()
		return u.Risk != manifest.RiskNone && !isElsewhere
	})
	if len(missing) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("sources that were not rendered and may affect the result: %d, such as %s", len(missing), missing[0])}
}

func workloadsOf(set *manifest.Set) []manifest.Object {
	return slices.Concat(set.Rollouts, set.DuplicateRollouts, set.Workloads)
}

// Select returns the one object of a kind that the reference names.
func (r WorkloadReference) Select(objects []manifest.Object, kind string) (manifest.Object, error) {
	const maxNames = 5
	if other, name, ok := strings.Cut(r.Name, ":"); ok {
		kind, r.Name = other, name
	}
	objects = lists.Filter(objects, func(o manifest.Object) bool { return o.GetKind() == kind })
	found := lists.Filter(objects, func(o manifest.Object) bool {
		named := r.Name == "" || r.Name == o.GetName() || r.Name == cmp.Or(o.GetNamespace(), "default")+"/"+o.GetName()
		return named && (r.Source == "" || r.Source == SourceOf(o))
	})
	path := r.Paths[0]
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(objects) == 0:
		return manifest.Object{}, fmt.Errorf("%s contains no %s", path, kind)
	case len(found) == 0:
		names, wanted := selectors(objects), strings.TrimSuffix(r.Name+"@"+r.Source, "@")
		return manifest.Object{}, fmt.Errorf("%s has no %s %s%s; it contains %s", path, kind, wanted,
			suggest.DidYouMean(wanted, names), suggest.List(names, maxNames))
	}
	names := selectors(found)
	r.Name, r.Source, _ = strings.Cut(names[0], "@")
	return manifest.Object{}, fmt.Errorf("%s has %d %ss (%s); select one, as in %s", path, len(found), kind,
		suggest.List(names, maxNames), r)
}

// selectors returns for each object the text after "#" that selects it.
func selectors(objects []manifest.Object) []string {
	count := map[string]int{}
	for _, o := range objects {
		count[o.String()]++
	}
	return lists.Map(objects, func(o manifest.Object) string {
		name := strings.TrimPrefix(o.String(), o.GetKind()+" ")
		if count[o.String()] > 1 {
			name += "@" + SourceOf(o)
		}
		return name
	})
}

// SelectRendered is Select for a result of Render. If nothing matches, the error names a source that was
// not rendered, because that may be the one that deploys the workload.
func (r WorkloadReference) SelectRendered(set *manifest.Set, kind string) (manifest.Object, error) {
	o, err := r.Select(workloadsOf(set), kind)
	if named := func(o manifest.Object) bool { return strings.HasSuffix(o.String(), r.Name) }; err != nil &&
		len(set.Unrendered) > 0 && !slices.ContainsFunc(workloadsOf(set), named) {
		err = fmt.Errorf("%w; not rendered: %s", err, set.Unrendered[0])
	}
	return o, err
}
