package rollouts

import (
	"reflect"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/util/lists"
)

// ReleaseGroup is a range of Argo Rollouts releases that behave the same, apart from the exceptions in
// releaseLine.patches.
type ReleaseGroup string

// The groups of Argo Rollouts releases with the same behaviour, oldest first.
const (
	Group17  ReleaseGroup = "1.7"
	Group180 ReleaseGroup = "1.8.0-1.8.2"
	Group183 ReleaseGroup = "1.8.3-1.8.5"
	Group19  ReleaseGroup = "1.9"
	Group110 ReleaseGroup = "1.10"
)

// releaseLine describes one group of Argo Rollouts releases and how it differs from the previous
// group. After you append one to releaseLines, TestEveryRuleIsRead fails until sources.tsv has a
// column for its tag.
type releaseLine struct {
	group ReleaseGroup
	// first is the oldest release. tag is the release that the rules' line numbers refer to.
	first, tag string
	// read lists the releases whose source was reviewed, directly or by comparison, and whose
	// differences from tag are all simulated.
	read []string
	// olderPatches describes what the releases before tag do, but the model does not. It follows "older releases".
	olderPatches string
	// olderPatchesNeedBlueGreen is set if that difference cannot affect a canary.
	olderPatchesNeedBlueGreen bool
	// change applies the differences from the previous group.
	change func(*ReleaseRules)
	// patches applies the differences between individual releases and tag.
	patches func(r *ReleaseRules, release string)
	// patchedIn lists the releases at which the result of patches changes, oldest first.
	patchedIn []string
}

var releaseLines = []releaseLine{{
	group: Group17, tag: "v1.7.2", read: []string{"v1.7.2"}, patchedIn: []string{"v1.7.2"},
	olderPatches: "size a blue-green Rollout's stable ReplicaSet by its active Service, so that scaling during a post-promotion " +
		"analysis can leave the update stuck",
	olderPatchesNeedBlueGreen: true,
	change: func(r *ReleaseRules) {
		r.SubsetGuard, r.WindowSkipsAnalysis, r.ScalingEventChecksAllSets = SubsetGuardNone, true, true
		r.ScalesPreviousCanary = true
	},
	patches: func(r *ReleaseRules, release string) {
		r.WindowSkipsAnalysis = release != "v1.7.0" && release != "v1.7.1"
	},
}, {
	group: Group180, first: "v1.8.0", tag: "v1.8.2", read: []string{"v1.8.2"}, patchedIn: []string{"v1.8.1", "v1.8.2"},
	change: func(r *ReleaseRules) {
		r.SubsetGuard, r.ScalingEventChecksAllSets, r.ScalesPreviousCanary = SubsetGuardErrorAny, false, false
		r.WaitsForStablePods, r.CreatesReplicaSetUpFront, r.EmptyCanaryRemovesRoutes, r.IgnoresPauseWhenCompleted = true, true, true, true
		r.InconclusiveHoldsAtPause = true
	},
	patches: func(r *ReleaseRules, release string) {
		r.WaitsForStablePods, r.InconclusiveHoldsAtPause = release != "v1.8.0", release != "v1.8.0" && release != "v1.8.1"
	},
}, {
	group: Group183, first: "v1.8.3", tag: "v1.8.3", read: []string{"v1.8.3", "v1.8.4", "v1.8.5"}, patchedIn: []string{"v1.8.4"},
	change:  func(r *ReleaseRules) { r.SubsetGuard, r.PatchesSoleUnlistedRoute = SubsetGuardSkip, true },
	patches: func(r *ReleaseRules, release string) { r.AnalysisSurvivesPodLoss = release != "v1.8.3" },
}, {
	group: Group19, first: "v1.9.0", tag: "v1.9.2", read: []string{"v1.9.0", "v1.9.1", "v1.9.2", "v1.9.3"},
	change: func(r *ReleaseRules) {
		r.SubsetGuard, r.StableCheckUsesMaxWeight, r.WritesWeightBeforeSubsets, r.SubsetReferenceKeepsPods = SubsetGuardErrorStableCanary,
			true, true, true
		r.AbortStepsWeightDown, r.SupportsProgressThreshold, r.PromotesWithSurplusPods, r.AnalysisSurvivesPodLoss = true, true, true, true
	},
}, {
	// In this group an abort can stall with dynamicStableScale and abortScaleDownDelaySeconds. A
	// later release may fix that: upstream's main branch shifts traffic back based on the stable
	// pods alone (utils/replicaset/canary.go, GetDesiredCanaryWeight, August 2026).
	group: Group110, first: "v1.10.0", tag: "v1.10.1", read: []string{"v1.10.0", "v1.10.1", "v1.10.2"},
	change: func(r *ReleaseRules) {
		r.MinPodsCappedToReplicas, r.AbortDelayAllowsSurplusPods, r.AbortDelaySyncsReplicas, r.FastRollback, r.NoDeadlineAbortIfCompleted = true,
			true, true, true, true
		r.ForgetsCancelledAnalysis = true
	},
}}

// Groups returns all groups of Argo Rollouts releases with the same behaviour, oldest first.
func Groups() []ReleaseGroup {
	return lists.Map(releaseLines, func(l releaseLine) ReleaseGroup { return l.group })
}

// ReleasesWithChangesAfter returns the releases after version that behave differently from their
// predecessors, oldest first.
func ReleasesWithChangesAfter(version string) (out []string) {
	rules, _ := RulesFor(version)
	for _, release := range releaseLines[rules.Group.index()].patchedIn {
		if semver.Compare(release, "v"+strings.TrimPrefix(version, "v")) > 0 {
			out = append(out, release)
		}
	}
	for _, l := range releaseLines[rules.Group.index()+1:] {
		out = append(append(out, l.first), l.patchedIn...)
	}
	return out
}

// DescribeStandIn returns a phrase for the rules that RulesFor substitutes for a release that is not
// known, such as "the nearest release line, 1.10".
func DescribeStandIn(version string) string {
	rules, _ := RulesFor(version)
	line, release := releaseLines[rules.Group.index()], "v"+strings.TrimPrefix(version, "v")
	text := "the nearest release line, " + string(line.group)
	if semver.MajorMinor(release) == semver.MajorMinor(line.tag) {
		text += ", whose model describes " + line.tag
	}
	if line.olderPatches != "" && semver.Compare(release, line.tag) < 0 {
		text += "; older releases " + line.olderPatches
	}
	return text
}

// StandInMatters reports whether it can affect a set of Rollouts that RulesFor substitutes rules for a
// release. The answer is no only for a patch release older than the one that its line's model describes.
func StandInMatters(version string, hasRollouts, hasBlueGreen bool) bool {
	rules, _ := RulesFor(version)
	line, release := releaseLines[rules.Group.index()], "v"+strings.TrimPrefix(version, "v")
	switch {
	case semver.MajorMinor(release) != semver.MajorMinor(line.tag) || semver.Compare(release, line.tag) >= 0:
		return true
	case line.olderPatchesNeedBlueGreen:
		return hasBlueGreen
	}
	return hasRollouts
}

// index returns the group's position in releaseLines. An unknown group maps to the newest.
func (g ReleaseGroup) index() (i int) {
	for i < len(releaseLines)-1 && releaseLines[i].group != g {
		i++
	}
	return i
}

// RulesForGroup returns the controller rules of a release group, or the newest rules if the group
// is unknown.
func RulesForGroup(group ReleaseGroup) (rules ReleaseRules) {
	for _, l := range releaseLines[:group.index()+1] {
		l.change(&rules)
		rules.Group = l.group
	}
	return rules
}

// IsInModelledLine reports whether the model has rules for a release with the same minor version.
func IsInModelledLine(release string) bool {
	return slices.ContainsFunc(releaseLines, func(l releaseLine) bool { return semver.MajorMinor(l.tag) == semver.MajorMinor(release) })
}

// RulesFor returns the rules of a release such as "v1.8.2". For a release whose source was not
// reviewed, it returns the nearest group and known is false. A non-release, such as a directory
// build, gets the newest group. A release candidate behaves like its release.
func RulesFor(version string) (rules ReleaseRules, known bool) {
	v := "v" + strings.TrimPrefix(version, "v")
	release, _, _ := strings.Cut(semver.Canonical(v), "-")
	i := len(releaseLines) - 1
	for release != "" && semver.Compare(release, releaseLines[i].first) < 0 {
		i--
	}
	rules = RulesForGroup(releaseLines[i].group)
	if releaseLines[i].patches != nil && release != "" {
		releaseLines[i].patches(&rules, release)
	}
	return rules, slices.Contains(releaseLines[i].read, v)
}

// BehaviourDifference identifies one controller behaviour that differs between two Argo Rollouts releases.
type BehaviourDifference struct {
	Rule  Rule
	field int
}

// BehaviourDifferences returns the behaviours in which a and b differ.
func BehaviourDifferences(a, b ReleaseRules) []BehaviourDifference {
	var out []BehaviourDifference
	left, right := reflect.ValueOf(a), reflect.ValueOf(b)
	for i := range left.NumField() {
		rule := left.Type().Field(i).Tag.Get("rule")
		if rule != "" && !left.Field(i).Equal(right.Field(i)) {
			out = append(out, BehaviourDifference{Rule(rule), i})
		}
	}
	return out
}

// WithBehavioursFrom returns a copy of r that takes the given behaviours from others.
func (r ReleaseRules) WithBehavioursFrom(others ReleaseRules, behaviours ...BehaviourDifference) ReleaseRules {
	to, from := reflect.ValueOf(&r).Elem(), reflect.ValueOf(others)
	for _, d := range behaviours {
		to.Field(d.field).Set(from.Field(d.field))
	}
	return r
}
