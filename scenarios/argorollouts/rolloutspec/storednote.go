package rolloutspec

import (
	"strings"

	"reckon.dev/reckon/harness/scenario"
)

// Stored format: plans and recordings hold the notes of a UserRollout as these sentences. To reword one,
// set its Shown.
var (
	noteNotSimulated    = scenario.RegisterText(scenario.StoredText{Stored: "%s is not simulated"})
	noteAvailableAtOnce = scenario.RegisterText(scenario.StoredText{
		Stored: "%s is not simulated: simulated pods are available as soon as they are ready"})
	noteAnalysisSucceeds = scenario.RegisterText(scenario.StoredText{
		Stored: "%s is not simulated: the analysis is assumed to succeed"})
	noteAnyNode = scenario.RegisterText(scenario.StoredText{
		Stored: "%s is not simulated: simulated pods can run on any node"})
	noteRoutesSucceed = scenario.RegisterText(scenario.StoredText{
		Stored: "%s is not simulated: header and mirror route steps are assumed to succeed"})
	noteServicesSeparate = scenario.RegisterText(scenario.StoredText{
		Stored: "%s is not simulated: canaryService and stableService already separate the versions"})
	noteNoMeasurements = scenario.RegisterText(scenario.StoredText{
		Stored: "%s takes no measurements: it succeeds unless the script has \"analysis fails\""})
	noteInstantRouter = scenario.RegisterText(scenario.StoredText{
		Stored: "%s is simulated as a router that applies each weight at once"})
	noteNoPreviewService = scenario.RegisterText(scenario.StoredText{
		Stored: "%s is not set, so the predicted preview Service does not exist"})
	noteHistoryLimit = scenario.RegisterText(scenario.StoredText{
		Stored: "spec.revisionHistoryLimit (%s) is not simulated: the prediction keeps every ReplicaSet"})
	noteOnlyRolloutPods = scenario.RegisterText(scenario.StoredText{
		Stored: "the prediction counts only the Rollout's pods, not those of Deployment %s"})
	noteWeightFromStatus = scenario.RegisterText(scenario.StoredText{
		Stored: "the canary weight is read from the Rollout's status, because there is no VirtualService"})
	noteStableServiceEntry = scenario.RegisterText(scenario.StoredText{
		Stored: "all traffic enters through Service %s; without trafficRouting, the controller pins it to the stable " +
			"pods while it scales them down"})
	noteAllPodsEntry = scenario.RegisterText(scenario.StoredText{
		Stored: "traffic is assumed to reach all pods, because the manifests do not show that it enters through " +
			"Service %s, which selects only the stable pods"})
	noteAssumesNoPanic = scenario.RegisterText(scenario.StoredText{
		Stored: "%v. This result assumes that it does not",
		Shown:  "%v. This result assumes that the controller does not panic"})
	noteBrokenRoute = scenario.RegisterText(scenario.StoredText{
		Stored: "the Rollout's route may not work on your cluster: %v"})
	noteNoRollbackWindow = scenario.RegisterText(scenario.StoredText{
		Stored: "spec.rollbackWindow is not set, so a rollback runs every canary step"})
	noteIgnoredFields      = scenario.RegisterText(scenario.StoredText{Stored: "the prediction ignores %v"})
	noteClampedDelay       = scenario.RegisterText(scenario.StoredText{Stored: "the test sets %s to %s instead of %s"})
	noteAutoscaledReplicas = scenario.RegisterText(scenario.StoredText{
		Stored: "the test uses %s replicas, the maximum of %v; the autoscaler itself is not simulated"})
	noteDefaultReplicas = scenario.RegisterText(scenario.StoredText{
		Stored: "spec.replicas is not set, so the test uses 1 replica"})
)

// A StoredNote holds the facts in one of the Notes or ReplacementNotes of a UserRollout.
type StoredNote struct {
	// IsAboutPause reports that the note is about spec.paused, and IsAboutAnalysis that it is about the
	// background, pre-promotion or post-promotion analysis.
	IsAboutPause, IsAboutAnalysis bool
	// Autoscaler is the kind and name of the autoscaler that the replica count comes from, and MaxReplicas
	// is its maximum. Both are empty in any other note.
	Autoscaler, MaxReplicas string
}

// ParseStoredNote returns the facts in a note.
func ParseStoredNote(note string) StoredNote {
	if args, ok := noteAutoscaledReplicas.Parse(note); ok {
		return StoredNote{MaxReplicas: args[0], Autoscaler: args[1]}
	}
	// A note on a replaced field starts with its path.
	switch field, _, _ := strings.Cut(note, " "); field {
	case "spec.paused":
		return StoredNote{IsAboutPause: true}
	case canaryPath + ".analysis", blueGreenPath + ".prePromotionAnalysis", blueGreenPath + ".postPromotionAnalysis":
		return StoredNote{IsAboutAnalysis: true}
	}
	return StoredNote{}
}

// Reasons of substitutions that only rename or relocate something. They are part of a plan's hash.
var (
	reasonOwnPrometheus           = scenario.RoutineReason("the queries go to the run's own Prometheus")
	reasonVirtualServiceNamespace = scenario.RoutineReason("the VirtualService is created in the run's namespace")
	reasonNoInstanceID            = scenario.RoutineReason("the test cluster has one controller, without an instance ID")
	reasonClusterTemplate         = scenario.RoutineReason("runs share the cluster, so each ClusterAnalysisTemplate becomes an AnalysisTemplate")
)
