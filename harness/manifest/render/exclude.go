package render

import (
	"slices"

	"reckon.dev/reckon/harness/manifest"
)

// dropExcluded removes what comes from excluded paths although the search has skipped them, as when an
// Application names one. An overlay that is not excluded keeps the objects of an excluded base.
func (s *Result) dropExcluded(found *manifest.ParseResult, isExcluded manifest.Exclusion) {
	if isExcluded == nil {
		return
	}
	found.Objects = slices.DeleteFunc(found.Objects, func(o manifest.Object) bool {
		u := s.units[o.RenderingID]
		r, isRelease := u.(*rendering)
		return isExcluded(rootFile(o, u)) || isRelease && slices.ContainsFunc(r.values, func(v *values) bool { return isExcluded(v.from.name) })
	})
	found.Problems = slices.DeleteFunc(found.Problems, func(p manifest.Problem) bool { return isExcluded(p.File()) })
	found.Unrendered = slices.DeleteFunc(found.Unrendered, func(u manifest.UnrenderedSource) bool {
		// A broken file may also be the reason why an overlay that is not excluded fails to build.
		return isExcluded(u.File()) && (u.FailedBuildDir == "" || isExcluded(u.FailedBuildDir))
	})
}
