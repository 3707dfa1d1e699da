package rules

import (
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/tree"
)

const surgeNodesRuleID, surgeVolumeRuleID findings.RuleID = "surge-nodes", "surge-volume"

// releaseQuestions are the questions whose runs start new pods beside old ones.
var releaseQuestions = []scorecard.Question{scorecard.QuestionUpdate, scorecard.QuestionRollback, scorecard.QuestionAbort,
	scorecard.QuestionBrokenRelease}

func init() {
	register(Rule{ID: surgeNodesRuleID, Harm: findings.HarmNoRelease, Kinds: surgingKinds, IsAboutNodes: true,
		Explains: releaseQuestions, checkWorkload: (*reportBuilder).checkSurgeNodes},
		Rule{ID: surgeVolumeRuleID, Harm: findings.HarmNoRelease, Kinds: surgingKinds, IsAboutNodes: true,
			Explains: releaseQuestions, checkWorkload: (*reportBuilder).checkSurgeVolume})
}

// exclusion is a part of a pod spec that allows only one pod on each node, or in each domain of a topology.
type exclusion struct {
	cause, field, topologyKey string
	isHostPort                bool
	// doubt is a sentence, with a leading space, if an update may find room all the same.
	doubt string
}

// checkSurgeNodes reports an update whose additional pods need nodes of their own.
func (w *reportBuilder) checkSurgeNodes(_ *manifest.Set, o podOwner) []Finding {
	e, isExclusive := o.exclusion()
	if !isExclusive {
		return nil
	}
	nodes := w.nodesFor(o)
	for i, s := range o.surges() {
		needed, severity := s.replicas+s.extraPods, findings.SeverityWarning
		var outcome string
		switch {
		case s.extraPods == 0:
			continue
		case nodes > 0 && nodes < needed:
			outcome = fmt.Sprintf("It never finishes on %s.", plural.Count(nodes, "node"))
			if i == 0 && e.doubt == "" {
				severity = findings.SeverityError
			}
		case e.topologyKey != corev1.LabelHostname:
			outcome = fmt.Sprintf("It never finishes if the nodes have fewer than %d values of that label.", needed)
		case nodes > 0 || needed == 2 && !e.isHostPort: // a user who keeps pods apart has a second node
			continue
		default:
			outcome = fmt.Sprintf("It never finishes if fewer than %d nodes can run them and none is added.", needed)
		}
		out := Finding{Object: o.Object, Proposed: s.replaceFixes(o), Finding: findings.Finding{
			Rule: surgeNodesRuleID, TriggerEvent: updateEvent, Severity: severity, Replicas: s.replicas,
			Summary:    fmt.Sprintf("%s, but %s. %s%s", s.describe(o), e.cause, outcome, e.doubt),
			Violations: []findings.Violation{{BadOutcome: "new pods stay Pending"}},
		}}
		if s.replicas == 1 {
			out.Proposed = s.recreateFixes(o)
		}
		w.locate(&out.Finding, o.templateSource, e.field)
		return []Finding{out}
	}
	return nil
}

// nodesFor returns the number of nodes on which a workload's pods can run, or 0 if that is unknown.
func (w *reportBuilder) nodesFor(o podOwner) int {
	if o.PodSpec.NodeName != "" || o.PodSpec.NodeSelector[corev1.LabelHostname] != "" {
		return 1
	}
	return w.assumptions(o.Object).Nodes
}

func (o podOwner) exclusion() (exclusion, bool) {
	for i, c := range o.PodSpec.Containers {
		for k, p := range c.Ports {
			if o.PodSpec.HostNetwork {
				p.HostPort = p.ContainerPort
			}
			if p.HostPort > 0 {
				return exclusion{cause: fmt.Sprintf("host port %d allows one pod per node", p.HostPort), topologyKey: corev1.LabelHostname,
					field: fmt.Sprintf("spec.template.spec.containers[%d].ports[%d]", i, k), isHostPort: true}, true
			}
		}
	}
	anti := ptr.Deref(ptr.Deref(o.PodSpec.Affinity, corev1.Affinity{}).PodAntiAffinity, corev1.PodAntiAffinity{})
	for i, term := range anti.RequiredDuringSchedulingIgnoredDuringExecution {
		if !o.selectsOtherVersions(term) {
			continue
		}
		const terms = "spec.template.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"
		e := exclusion{cause: "required anti-affinity allows one pod per " + term.TopologyKey,
			topologyKey: term.TopologyKey, field: fmt.Sprintf("%s[%d]", terms, i)}
		switch {
		case slices.Contains(term.MismatchLabelKeys, o.hashLabel()):
			e.cause = "required anti-affinity allows one version per " + term.TopologyKey
			e.doubt = " This assumes that no two old pods run together."
		case slices.ContainsFunc(term.MatchLabelKeys, o.templateLabels.Has):
			e.doubt = " This assumes that the update does not change a label in matchLabelKeys."
		}
		return e, true
	}
	return exclusion{}, false
}

// hashLabel returns the label whose value the controller changes with each version.
func (o podOwner) hashLabel() string {
	if o.GetKind() == "Rollout" {
		return v1alpha1.DefaultRolloutUniqueLabelKey
	}
	return appsv1.DefaultDeploymentUniqueLabelKey
}

// selectsOtherVersions reports whether a term selects the workload's pods of the previous version. The API server
// ignores a label key that the pod does not have (pkg/registry/core/pod/strategy.go:884, v1.37.2).
func (o podOwner) selectsOtherVersions(term corev1.PodAffinityTerm) bool {
	selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
	isInNamespace := slices.Contains(term.Namespaces, o.GetNamespace()) ||
		len(term.Namespaces) == 0 && (term.NamespaceSelector == nil || term.NamespaceSelector.Size() == 0)
	sparesOldPods := slices.Contains(term.MatchLabelKeys, o.hashLabel()) ||
		slices.ContainsFunc(term.MismatchLabelKeys, o.templateLabels.Has)
	return err == nil && selector.Matches(o.templateLabels) && isInNamespace && !sparesOldPods
}

// checkSurgeVolume reports an update whose new pod needs a volume that an old pod holds.
func (w *reportBuilder) checkSurgeVolume(f *manifest.Set, o podOwner) []Finding {
	for i, volume := range o.PodSpec.Volumes {
		if volume.PersistentVolumeClaim == nil {
			continue
		}
		claim, modes := o.claimOf(f, volume)
		s, isForOnePod := o.surges()[0], slices.Equal(modes, []string{string(corev1.ReadWriteOncePod)})
		if !s.overlaps && (!isForOnePod || s.replicas == 1) {
			continue
		}
		severity, outcome := findings.SeverityWarning, ""
		switch {
		case isForOnePod:
			outcome = "An update never finishes: the new pod cannot use the ReadWriteOncePod claim"
			if claim.IsCertain {
				severity = findings.SeverityError
			}
		case w.nodesFor(o) != 1 && slices.Contains(f.ContestedDisks(o.Object), volume.PersistentVolumeClaim.ClaimName):
			outcome = "If the volume is a disk and a new pod lands on another node, an update never finishes: that node cannot attach the ReadWriteOnce claim"
		default:
			continue
		}
		out := Finding{Object: o.Object, Related: []manifest.Object{claim.Object}, Proposed: s.recreateFixes(o),
			Finding: findings.Finding{
				Rule: surgeVolumeRuleID, TriggerEvent: updateEvent, Severity: severity, Replicas: s.replicas,
				Summary:    fmt.Sprintf("%s %s, and the old pod keeps it until the new one is ready.", outcome, claim.GetName()),
				Violations: []findings.Violation{{BadOutcome: "the new pod never starts"}},
			}}
		if isForOnePod && s.replicas > 1 {
			out.Summary = fmt.Sprintf("Only 1 of %d pods can start, because they share the ReadWriteOncePod claim %s.", s.replicas, claim.GetName())
			out.Proposed = []Fix{{Description: "run 1 replica, or use a StatefulSet with a claim for each pod"}}
		}
		w.locate(&out.Finding, o.templateSource, fmt.Sprintf("spec.template.spec.volumes[%d]", i))
		return []Finding{out}
	}
	return nil
}

// claimOf returns the claim of a volume and its access modes. There are none if the files do not have it.
func (o podOwner) claimOf(f *manifest.Set, volume corev1.Volume) (_ manifest.Neighbor, modes []string) {
	claim, exists := f.Neighbor(o.Object, manifest.Reference{Kind: "PersistentVolumeClaim", Namespace: o.GetNamespace(),
		Name: volume.PersistentVolumeClaim.ClaimName})
	if exists {
		modes = tree.StringsAt(claim.Object.Object, "spec", "accessModes")
	}
	return claim, modes
}

// mayHaveExclusiveClaim reports whether the pods mount a claim that is not known to be for several nodes.
func (o podOwner) mayHaveExclusiveClaim(f *manifest.Set) bool {
	return slices.ContainsFunc(o.PodSpec.Volumes, func(volume corev1.Volume) bool {
		if volume.PersistentVolumeClaim == nil {
			return false
		}
		_, modes := o.claimOf(f, volume)
		return !slices.Contains(modes, string(corev1.ReadWriteMany)) && !slices.Contains(modes, string(corev1.ReadOnlyMany))
	})
}
