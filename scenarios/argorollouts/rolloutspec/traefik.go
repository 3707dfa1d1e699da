package rolloutspec

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// TraefikFlags returns the flags that make the controller use the API group and version of the Rollout's
// TraefikService. It returns nil if there is none. s may be nil.
func TraefikFlags(s *userobjects.Set) []string {
	o := s.ManagedTraefikService()
	if o == nil {
		return nil
	}
	return []string{"--traefik-api-group=" + o.GroupVersionKind().Group, "--traefik-api-version=" + o.GetAPIVersion()}
}

// listTraefikFlags lists the flags as substitutions, because the user's own controller may not have them.
func listTraefikFlags(s *userobjects.Set) {
	for _, flag := range TraefikFlags(s) {
		s.Substitutions = append(s.Substitutions, judge.Substitution{Object: controllerObject, Field: flag, Applied: "passed",
			Reason: judge.DecidesNothing("Reckon passed flags that match the TraefikService; your controller must use the same API group")})
	}
}

// traefikAPIVersion returns the API version for a generated TraefikService.
func (g generator) traefikAPIVersion() string {
	if routes := g.set.OfKind(routelayout.KindIngressRoute); len(routes) > 0 {
		return routes[0].GetAPIVersion()
	}
	return manifest.TraefikGroup + "/v1alpha1"
}
