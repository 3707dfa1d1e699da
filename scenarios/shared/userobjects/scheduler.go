package userobjects

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
)

const required = ".requiredDuringSchedulingIgnoredDuringExecution"

// HasRequiredAntiAffinity reports whether some of the workload's pods must run on different nodes.
func (s *Set) HasRequiredAntiAffinity() bool {
	return Get(s.Workload(), "spec.strategy.canary.antiAffinity"+required) != nil ||
		Get(s.Workload(), "spec.strategy.blueGreen.antiAffinity"+required) != nil ||
		len(Items(s.TemplateSource(), podSpec+".affinity.podAntiAffinity"+required)) > 0
}

// UseScheduler lets the scheduler place the pods, on a cluster with enough nodes in several zones.
// Collect binds pods with strict constraints to one node, which would defeat any fault of a node. It
// returns an error for a constraint that such a cluster cannot satisfy either.
func (s *Set) UseScheduler() error {
	const field = podSpec + ".nodeName"
	o := s.TemplateSource()
	if Get(o, field) != nodePlaceholder {
		return nil
	}
	if why := cmp.Or(unknownTopology(o), exceededCapacity(o, 1)); why != "" {
		return fmt.Errorf("moves on nodes need the scheduler, but the test cluster cannot satisfy %s of %s; "+
			"remove that from a copy of the manifest, or use the move evict", why, Title(o))
	}
	s.Replace(o, podSpec+".affinity.podAffinity"+required, nil, reasonPodAffinity)
	hasDisk, hasSinglePodClaim := s.exclusiveClaims()
	if hasDisk {
		s.separateVersions()
	}
	s.MayBlockPods = s.MayBlockPods || hasDisk || hasSinglePodClaim
	s.Replace(o, field, nil, reasonOtherNodes)
	if i := s.indexOf(o, field); i >= 0 && s.Substitutions[i].Original == "" {
		s.Substitutions = slices.Delete(s.Substitutions, i, i+1)
	}
	return nil
}

// unknownTopology names a strict spread constraint whose label the test cluster's nodes do not have.
func unknownTopology(o *unstructured.Unstructured) string {
	for _, constraint := range Items(o, podSpec+".topologySpreadConstraints") {
		key := Get(o, constraint+".topologyKey")
		if Get(o, constraint+".whenUnsatisfiable") == string(corev1.DoNotSchedule) &&
			key != corev1.LabelHostname && key != corev1.LabelTopologyZone {
			return fmt.Sprintf("the topologyKey %v", key)
		}
	}
	return ""
}

var reasonPodAffinity = scenario.Deciding(judge.AspectPlacement, "the pods that it refers to may not run on the test cluster",
	"the required podAffinity of {object} was left out")()
