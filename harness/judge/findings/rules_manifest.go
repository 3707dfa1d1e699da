package findings

// manifestRules documents the rules about specs, references, pods and the built-in controllers.
var manifestRules = []Rule{
	{
		ID: "invalid-spec", Title: "The API server or Argo Rollouts rejects the spec",
		Explanation: "The API server or the controller's own validation rejects the Rollout. The controller marks it " +
			"Degraded with the reason InvalidSpec, and neither creates nor updates pods. Fields with a placeholder such as " +
			"${TAG} are assumed to be valid. A missing image is a warning, because a pipeline may set it. " +
			"The rule also reports a field of the wrong type in a Deployment or StatefulSet.",
		Remedy: "Correct the field that the finding names. Reckon evaluates the other rules once the spec is valid.",
	},
	{
		ID: "broken-reference", Title: "The Rollout refers to something that is not deployed",
		Explanation: "A Service, Ingress, VirtualService route, subset, AnalysisTemplate, argument or workloadRef does not " +
			"exist or does not fit the Rollout. It is an error if the object is deployed with the Rollout under a similar name " +
			"or with the wrong content. It is a warning if the object may come from another source or from the cluster.",
		Remedy: "Correct the name, or deploy the object. Kustomize's namePrefix and nameSuffix update a Rollout's references " +
			"only if the kustomization lists Argo Rollouts' transformer configuration under configurations.",
	},
	{
		ID: "analysis-condition", Title: "A condition of an analysis cannot be evaluated",
		Explanation: "The controller's evaluator rejects a successCondition or failureCondition for every result. Each measurement is " +
			"an error, and the update is aborted once consecutiveErrorLimit is exceeded. For Prometheus, Reckon derives the type of " +
			"result from the query. For other providers it checks only syntax and names. Dry-run metrics are skipped.",
		Remedy: "Correct the condition. A Prometheus query returns a list, so compare result[0]. If the query is wrapped in scalar(), " +
			"compare result.",
	},
	{
		ID: "analysis-empty", Title: "An analysis ends in an error when its query returns no series",
		Explanation: "A Prometheus query returns no series until a matching request has been counted, and result[0] is then an error. " +
			"The controller retries every 10 s, and aborts a healthy update once consecutiveErrorLimit is exceeded. A query that " +
			"always returns a value, such as one that ends in \"or vector(0)\", is not reported.",
		Remedy: "Test len(result) in the condition, and decide whether no data passes or fails. Set initialDelay to wait for data.",
	},
	{
		ID: "analysis-nan", Title: "An analysis fails when there is no traffic",
		Explanation: "Without requests, a ratio of request rates or a histogram quantile is NaN, and comparisons with NaN are false. " +
			"The measurement fails, and a healthy update is aborted once failureLimit is exceeded. Conditions that call isNaN, " +
			"or that also fail on an empty result, are taken to be deliberate and are not reported.",
		Remedy: "Test isNaN(result[0]) in the condition. To pause the update instead, write both a successCondition and a " +
			"failureCondition: NaN meets neither, so the measurement is inconclusive.",
	},
	{
		ID: "autoscaler-target", Title: "An autoscaler misses its workload, or competes for it",
		Explanation: "The scaleTargetRef of a HorizontalPodAutoscaler or ScaledObject has the wrong kind, API group or name, " +
			"so the workload keeps a fixed size. This often follows the conversion of a Deployment to a Rollout. " +
			"The rule also reports several autoscalers with the same target, all of which Kubernetes disables (AmbiguousSelector).",
		Remedy: "Set scaleTargetRef to the workload's apiVersion, kind and name, and remove the workload's spec.replicas. " +
			"Keep one autoscaler for each workload.",
	},
	{
		ID: "controller-panic", Title: "The spec makes the controller panic",
		Explanation: "The strategy has antiAffinity, and the pod template has an anti-affinity term of the same type that " +
			"the controller cannot handle: one on the label rollouts-pod-template-hash without values (before v1.10.0), or one " +
			"without a labelSelector. Every reconcile of the Rollout panics.",
		Remedy: "Remove the strategy's antiAffinity or the term.",
	},
	{
		ID: "dropped-containers", Title: "A Kustomize patch replaces the containers",
		Explanation: "Kustomize has no schema for Rollouts, so a strategic merge patch replaces the whole list of containers. " +
			"Whatever the patch does not repeat is lost. A lost container or image is an error, and other lost fields are a warning.",
		Remedy: "Use a JSON patch (op and path), or add Argo Rollouts' schema to the kustomization under openapi.",
	},
	{
		ID: "restart", Title: "A restart or update stops all pods",
		Explanation: "The update strategy lets the controller stop every pod before a new one is ready, so each update or " +
			"restart is an outage. Recreate, and maxSurge: 0 with maxUnavailable: 100%, ask for that and are info.",
		Remedy: "Use RollingUpdate with maxUnavailable: 0 and maxSurge: 1. If two pods must never run together, " +
			"use Recreate.",
	},
	{
		ID: "drain", Title: "A PodDisruptionBudget blocks node drains",
		Explanation: "The eviction API refuses to evict any pod of the workload, so kubectl drain and node upgrades wait " +
			"forever. Either the budget allows no disruption, or several budgets select the same pods. A workload with an " +
			"autoscaler is checked at its minimum.",
		Remedy: "Add a replica or raise the autoscaler's minimum, use maxUnavailable: 1, or select the pods with only one PodDisruptionBudget.",
	},
	{
		ID: "drain-spread", Title: "A strict topology spread blocks node drains",
		Explanation: "A cordoned node still counts for a spread over kubernetes.io/hostname with DoNotSchedule. As it empties, the other " +
			"nodes exceed maxSkew, so replacements stay Pending and the PodDisruptionBudget refuses further evictions. It is a " +
			"warning, because enough nodes prevent it, and so does a node that is added during the drain. The finding gives the " +
			"largest number of nodes on which it happens.",
		Remedy: "Set nodeTaintsPolicy: Honor in the constraint, or use whenUnsatisfiable: ScheduleAnyway.",
	},
	{
		ID: "apply", Title: "Applying the manifest undoes the autoscaler",
		Explanation: "The manifest sets spec.replicas although an autoscaler manages it. Each apply or sync resets the " +
			"count, and the remaining pods take all the load until the autoscaler reacts.",
		Remedy: "With Argo CD, list /spec/replicas under ignoreDifferences, in the Application or in argocd-cm, and add the sync " +
			"option RespectIgnoreDifferences=true. With a Flux Kustomization, list it under spec.ignore. Otherwise remove " +
			"spec.replicas as the rule replicas-removed describes: the first apply without it scales to 1 replica.",
	},
	{
		ID: "self-heal", Title: "Argo CD or Flux resets a Rollout's weights or selectors",
		Explanation: "Argo Rollouts writes weights and routes into your route objects, and a pod template hash into Service selectors " +
			"and DestinationRule subsets. It is an error if Argo CD's selfHeal, a Flux Kustomization or a HelmRelease's drift " +
			"detection reverts them, because the two controllers then fight during every update. The hash counts only if Git sets " +
			"it, or with server-side apply, which owns a selector as a whole. It is a warning if only an automatic sync of another " +
			"commit reverts them.",
		Remedy: "With Argo CD, list the fields under ignoreDifferences and add the sync option RespectIgnoreDifferences=true. If " +
			"argocd-cm already ignores them, pass it as another path. With Flux, list them under spec.ignore or " +
			"spec.driftDetection.ignore, or annotate the objects with kustomize.toolkit.fluxcd.io/ssa: IfNotPresent.",
	},
	{
		ID: "stop", Title: "A pod does not stop cleanly",
		Explanation: "The grace period starts before the preStop hook. If the hook sleeps for all of it, the kubelet kills " +
			"the process 2 s after SIGTERM, and open requests fail. That is a warning if the hook does more than sleep. " +
			"The rule also finds an Istio or Cloud SQL proxy that exits while the application is still in its preStop sleep.",
		Remedy: "Set terminationGracePeriodSeconds to the sleep plus the time that the process needs to exit. " +
			"Give a proxy the same sleep, or make it a native sidecar.",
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
		ID: "replicas-removed", Title: "A change removes spec.replicas from a running workload",
		Explanation: "With --against, Reckon reports a workload that had spec.replicas and no longer has it. The apply deletes the " +
			"field, so the workload falls to the default of 1 replica until its autoscaler reacts. With server-side apply it is a " +
			"warning, because the field stays if the autoscaler wrote it last. It is not reported if Argo CD or Flux keeps the live " +
			"value, or if spec.replicas was 1.",
		Remedy: "Let Argo CD or Flux ignore /spec/replicas, as for the rule apply. With kubectl apply, first delete the field with " +
			"kubectl apply edit-last-applied. With server-side apply, first apply only that field with another --field-manager. " +
			"Reckon cannot see these two steps, so then accept the finding with the comment # reckon.dev/accept: replicas-removed: REASON.",
	},
	{
		ID: "unchecked", Title: "A workload or source could not be checked",
		Explanation: "A file, chart or overlay that may deploy a workload failed to render, or no rule could be evaluated " +
			"for a workload. Reckon does not report as safe what it has not examined.",
		Remedy: "Fix the error in the finding. If the source is not deployed, leave it out of the paths, or accept " +
			"the finding.",
	},
}
