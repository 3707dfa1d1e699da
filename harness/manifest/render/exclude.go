package render

import (
	"slices"

	"reckon.dev/reckon/harness/manifest"
)

// RootFilesOf returns the files from which the rendering of an object starts: its plain manifest, the
// kustomization of its overlay, or its chart's Chart.yaml and the values files of its release.
func (s *Result) RootFilesOf(o manifest.Object) []string {
	u := s.units[o.RenderingID]
	out := []string{rootFile(o, u)}
	if r, isRelease := u.(*rendering); isRelease {
		for _, v := range r.values {
			out = append(out, v.from.name)
		}
	}
	return out
}

// dropExcluded removes what comes from excluded paths although the search has skipped them, as when an
// Application names one. An overlay that is not excluded keeps the objects of an excluded base.
func (s *Result) dropExcluded(found *manifest.ParseResult, isExcluded manifest.Exclusion) {
	if isExcluded == nil {
		return
	}
	found.Objects = slices.DeleteFunc(found.Objects, func(o manifest.Object) bool {
		return slices.ContainsFunc(s.RootFilesOf(o), isExcluded)
	})
	found.Problems = slices.DeleteFunc(found.Problems, func(p manifest.Problem) bool { return isExcluded(p.File()) })
	found.Unrendered = slices.DeleteFunc(found.Unrendered, func(u manifest.UnrenderedSource) bool {
		// A broken file may also be the reason why an overlay that is not excluded fails to build.
		return isExcluded(u.File()) && (u.FailedBuildDir == "" || isExcluded(u.FailedBuildDir))
	})
}

// CutExclusions splits "PATH?exclude=PATTERN&..." into the path and the patterns. It is for parameters that take
// no other option of a WorkloadReference, and returns any other text as the path.
func CutExclusions(text string) (path string, patterns []string) {
	ref, err := ParseWorkloadReference(text, "")
	only := WorkloadReference{Paths: ref.Paths[:1], Options: Options{Exclude: ref.Options.Exclude}}
	if err != nil || only.String() != text {
		return text, nil
	}
	return ref.Paths[0], ref.Options.Exclude
}
