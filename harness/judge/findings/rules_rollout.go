package findings

// rolloutRules documents the rules that simulate the Argo Rollouts controller.
var rolloutRules = []Rule{
	{
		ID: "update", Title: "An ordinary update harms traffic or never completes",
		Explanation: "Reckon simulates an update from the first step to the last, and promotes it at each manual pause. " +
			"The rule reports overloaded pods, traffic that reaches no ready pod, and an update that is never " +
			"promoted.",
		Remedy: "Change the step that the finding names, so that each version has enough pods for its share of the " +
			"traffic.",
	},
	{
		ID: "size", Title: "An update never reaches the desired number of pods",
		Explanation: "Reckon computes the size of both ReplicaSets at each step. The rule reports a step at which the pods " +
			"do not match the traffic, and a Rollout that never becomes Healthy because its pods never add up to " +
			"spec.replicas.",
		Remedy: "Change the field that the finding names. It is usually a setCanaryScale step or " +
			"minPodsPerReplicaSet.",
	},
	{
		ID: "late", Title: "Traffic shifts before the new pods are ready",
		Explanation: "Reckon simulates an update whose new pods are slow to become ready. The rule reports traffic that " +
			"moves to them too early.",
		Remedy: "Apply the fix in the finding, or upgrade Argo Rollouts if the finding names a release.",
	},
	{
		ID: "rollback", Title: "A rollback overloads the previous version",
		Explanation: "Reckon simulates a completed update and then a rollback. With spec.rollbackWindow the controller " +
			"skips the steps, and it can send traffic to the previous ReplicaSet before that has scaled up.",
		Remedy: "Remove spec.rollbackWindow, lower the last weight, or upgrade Argo Rollouts if the finding names a " +
			"release.",
	},
	{
		ID: "abort", Title: "An aborted update overloads the stable version or keeps traffic",
		Explanation: "Reckon aborts an update at its last weight below 100 %. The rule reports traffic that returns to the " +
			"stable version before its pods do, and traffic that stays on the aborted version.",
		Remedy: "Turn off dynamicStableScale, so that the stable version keeps its pods, or apply the fix in the " +
			"finding.",
	},
	{
		ID: "superseded", Title: "A second update during an update harms traffic",
		Explanation: "Reckon deploys a third version while an update is at its last weight below 100 %. The rule reports " +
			"overloaded pods and traffic that reaches no ready pod.",
		Remedy: "Turn off dynamicStableScale, or apply the fix in the finding.",
	},
	{
		ID: "undo", Title: "Reverting an unfinished update harms traffic",
		Explanation: "Reckon applies the previous pod template while an update is at its last weight below 100 %, as a Git " +
			"revert does. The rule reports overloaded pods and traffic that reaches no ready pod.",
		Remedy: "Turn off dynamicStableScale, or apply the fix in the finding.",
	},
	{
		ID: "promote-full", Title: "promote --full overloads the new version",
		Explanation: "Reckon skips the remaining steps of an update, as kubectl argo rollouts promote --full does. The " +
			"rule reports traffic that moves before the new version has enough ready pods.",
		Remedy: "Apply the fix in the finding, or upgrade Argo Rollouts if the finding names a release.",
	},
	{
		ID: "scaled", Title: "Scaling during an update harms traffic",
		Explanation: "Reckon raises the replica count by 50 % while an update is at its last weight below 100 %, as an " +
			"autoscaler does, and within its bounds. The rule reports overloaded pods and traffic that reaches no ready pod.",
		Remedy: "Apply the fix in the finding, or upgrade Argo Rollouts if the finding names a release.",
	},
	{
		ID: "update-and-scale", Title: "One sync that changes the pod template and replicas causes an outage",
		Explanation: "Reckon applies a new pod template and another replica count in one write, as a sync does when it " +
			"overwrites what an autoscaler set. The controller then scales the stable ReplicaSet down as far as " +
			"maxUnavailable allows, before any new pod is ready. The rule reports traffic that reaches no ready pod.",
		Remedy: "Lower maxUnavailable, so that it stays below every replica count that the Rollout may have.",
	},
	{
		ID: "blue-green-rollback", Title: "A blue-green rollback harms traffic or does not take effect",
		Explanation: "Reckon simulates a blue-green update and then a rollback. The rule reports an active Service that " +
			"selects too few ready pods, or that still selects the version that was rolled back.",
		Remedy: "Apply the fix in the finding, or upgrade Argo Rollouts if the finding names a release.",
	},
	{
		ID: "rollback-window", Title: "Adding rollbackWindow would make rollbacks unsafe",
		Explanation: "The Rollout has no spec.rollbackWindow and is not affected now. With that field, it would fail the " +
			"rule \"rollback\".",
		Remedy: "Nothing needs to change. Run the check again before you add spec.rollbackWindow.",
	},
	{
		ID: "analysis-retry", Title: "A retry after a failed analysis is aborted again",
		Explanation: "Reckon simulates an update whose analysis fails, and then a retry. Before v1.10, the controller can " +
			"keep the failed AnalysisRun and abort again without running a new one.",
		Remedy: "Upgrade Argo Rollouts to the release that the finding names, or deploy a new revision instead of retrying.",
	},
	{
		ID: "analysis-inconclusive", Title: "An inconclusive background analysis does not stop the promotion",
		Explanation: "Reckon makes the background analysis inconclusive during a pause step. Before v1.8.2, the controller " +
			"starts a new run and continues. Later releases pause, but still promote a canary that already has all its pods.",
		Remedy: "Upgrade Argo Rollouts if the finding names a release, or write the metrics so that they fail instead.",
	},
	{
		ID: "post-promotion", Title: "A failed post-promotion analysis harms traffic or does not undo the switch",
		Explanation: "Reckon simulates a blue-green update whose post-promotion analysis fails. The rule reports an active " +
			"Service that selects too few ready pods, or that still selects the failed version.",
		Remedy: "Run the analysis as prePromotionAnalysis, or upgrade Argo Rollouts if the finding names a release.",
	},
	{
		ID: "post-promotion-unready", Title: "An unready pod keeps a post-promotion analysis from undoing the switch",
		Explanation: "Reckon makes one new pod unready during the post-promotion analysis. Before v1.8.4, the controller " +
			"cancels the analysis and promotes. Later releases abort, but switch the active Service back only while all new pods are ready.",
		Remedy: "Run the analysis as prePromotionAnalysis too, and roll back if new pods fail after the switch.",
	},
	{
		ID: "search-overload", Title: "A sequence of actions overloads pods",
		Explanation: "With --deep, Reckon simulates sequences of updates, promotions, aborts and rollbacks. One of them " +
			"sends a version more traffic than its pods can serve.",
		Remedy: "Apply the fix in the finding, or avoid the sequence.",
	},
	{
		ID: "search-to-nobody", Title: "A sequence of actions sends traffic to no ready pod",
		Explanation: "With --deep, Reckon simulates sequences of updates, promotions, aborts and rollbacks. One of them " +
			"routes traffic to a version without ready pods.",
		Remedy: "Apply the fix in the finding, or avoid the sequence.",
	},
	{
		ID: "search-stuck", Title: "A sequence of actions leaves the Rollout stuck",
		Explanation: "With --deep, Reckon simulates sequences of updates, promotions, aborts and rollbacks. After one of " +
			"them, the Rollout never reaches the requested state.",
		Remedy: "Apply the fix in the finding, or avoid the sequence.",
	},
	{
		ID: "search-opposite", Title: "A command has the opposite effect",
		Explanation: "With --deep, Reckon simulates sequences of updates, promotions, aborts and rollbacks. In one of " +
			"them, a command has the opposite of its intended effect, such as an abort that ends in a promotion.",
		Remedy: "Apply the fix in the finding, or avoid the sequence.",
	},
}
