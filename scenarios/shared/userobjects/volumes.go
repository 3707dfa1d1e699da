package userobjects

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

const kindClaim = "PersistentVolumeClaim"

var (
	reasonVolumes   = scenario.RoutineReason("the run binds each claim to a simulated volume")
	reasonOtherNode = judge.DecidesNothing("a new version may land on another node than its ReadWriteOnce disk, so the run always puts it there")
)

// adaptClaims lets the run bind every claim, and marks the named ones as disks.
func (s *Set) adaptClaims(disks []string) {
	for _, o := range s.Objects {
		claims := Items(o, "spec.volumeClaimTemplates")
		for i := range claims {
			claims[i] += "."
		}
		if o.GetKind() == kindClaim {
			claims = []string{""}
		}
		for _, claim := range claims {
			s.Replace(o, claim+"spec.volumeName", nil, reasonVolumes)
		}
		if o.GetKind() == kindClaim && slices.Contains(disks, o.GetName()) {
			s.Replace(o, yamlpos.JoinPath([]string{"metadata", "annotations", driver.DiskAnnotation}), "true", reasonVolumes)
		}
	}
}

// exclusiveClaims reports whether the pods share a claim that is for one node, or for one pod.
func (s *Set) exclusiveClaims() (hasDisk, hasSinglePodClaim bool) {
	for _, name := range driver.ClaimNames(&corev1.Pod{Spec: *typedPodSpec(s.TemplateSource())}) {
		if claim := s.Find(kindClaim, name); claim != nil {
			hasDisk = hasDisk || claim.GetAnnotations()[driver.DiskAnnotation] != ""
			hasSinglePodClaim = hasSinglePodClaim || slices.Contains(tree.StringsAt(claim.Object, "spec", "accessModes"), string(corev1.ReadWriteOncePod))
		}
	}
	return hasDisk, hasSinglePodClaim
}

// separateVersions makes the scheduler prefer one node for each version. Without that, chance would decide
// whether a pod can attach its disk. The pods of the first version stay together, as they must on the
// user's cluster.
func (s *Set) separateVersions() {
	o := s.TemplateSource()
	prefer := func(kind, keys string, weight int) {
		field := podSpec + ".affinity." + kind + ".preferredDuringSchedulingIgnoredDuringExecution"
		s.Replace(o, field, []fields{{"weight": weight, "podAffinityTerm": fields{"topologyKey": corev1.LabelHostname,
			"labelSelector": fields{"matchLabels": s.PodLabels()}, keys: []string{recording.VersionLabel}}}}, reasonOtherNode)
	}
	prefer("podAffinity", "matchLabelKeys", 50)
	prefer("podAntiAffinity", "mismatchLabelKeys", 100)
}
