package rolloutspec

import (
	"slices"

	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// uncoveredPaths are the fields that can change what the controller does in any script, and that the
// model does not cover.
var uncoveredPaths = []string{
	"spec.minReadySeconds", "spec.restartAt",
	canaryPath + ".scaleDownDelayRevisionLimit",
	routingPath + ".istio.destinationRule.additionalSubsetNames",
}

// uncoveredFields returns the paths of the fields in s that the model does not cover.
func uncoveredFields(s *userobjects.Set) (out []string) {
	ro := s.Workload()
	isSet := func(path string) bool {
		value := userobjects.Get(ro, path)
		return value != nil && value != false && (value != int64(0) || path != "spec.minReadySeconds")
	}
	paths := slices.Clone(uncoveredPaths)
	if isSet(canaryPath+".stableService") || isSet(canaryPath+".canaryService") { // the model has Services or subsets
		paths = append(paths, routingPath+".istio.destinationRule")
	}
	for _, path := range paths {
		if isSet(path) {
			out = append(out, path)
		}
	}
	if source := s.TemplateSource(); source != ro && userobjects.Get(source, "spec.replicas") != int64(0) {
		out = append(out, "spec.replicas of "+userobjects.Title(source))
	}
	return out
}
