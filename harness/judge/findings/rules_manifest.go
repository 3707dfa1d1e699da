package findings

// manifestRules documents the rules about specs, references, pods and the built-in controllers.
var manifestRules = []Rule{
	{
		ID: "restart", Title: "A restart or update stops all pods",
		Explanation: "The update strategy lets the controller stop every pod before a new one is ready, so each update or " +
			"restart is an outage.",
		Remedy: "Use RollingUpdate with maxUnavailable: 0 and maxSurge: 1. If two pods must never run together, " +
			"accept the finding.",
	},
	{
		ID: "drain", Title: "A PodDisruptionBudget blocks node drains",
		Explanation: "The eviction API refuses to evict any pod of the workload, so kubectl drain and node upgrades wait " +
			"forever. Either the budget allows no disruption, or several budgets select the same pods.",
		Remedy: "Add a replica, use maxUnavailable: 1, or select the pods with only one PodDisruptionBudget.",
	},
	{
		ID: "apply", Title: "Applying the manifest undoes the autoscaler",
		Explanation: "The manifest sets spec.replicas although an autoscaler manages it. Each apply or sync resets the " +
			"count, and the remaining pods take all the load until the autoscaler reacts.",
		Remedy: "Remove spec.replicas when traffic is low: the first apply without it scales to 1 replica.",
	},
	{
		ID: "stop", Title: "The preStop hook uses the whole grace period",
		Explanation: "The grace period starts before the preStop hook. If the hook sleeps for all of it, the kubelet kills " +
			"the process 2 s after SIGTERM, and open requests fail.",
		Remedy: "Set terminationGracePeriodSeconds to the sleep plus the time that the process needs to exit.",
	},
	{
		ID: "selector-changed", Title: "A change edits the selector of an existing workload",
		Explanation: "With --against, Reckon compares spec.selector with the older state. The API server rejects a changed " +
			"selector of a Deployment, a StatefulSet or, since Argo Rollouts v1.9, a Rollout. Older releases accept it, " +
			"skip all steps, and leave the old ReplicaSet running. Kustomize's commonLabels also edits selectors.",
		Remedy: "Add new labels only to the pod template, or deploy the workload under a new name and delete the old " +
			"one afterwards.",
	},
	{
		ID: "unchecked", Title: "A workload or source could not be checked",
		Explanation: "A file, chart or overlay that may deploy a workload failed to render, or no rule could be evaluated " +
			"for a workload. Reckon does not report as safe what it has not examined.",
		Remedy: "Fix the error in the finding. If the source is not deployed, leave it out of the paths, or accept " +
			"the finding.",
	},
}
