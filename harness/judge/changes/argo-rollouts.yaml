# What releases of Argo Rollouts change, as the gate's generated cases show it. The pages in results/upgrades
# are generated from this file.
#
#   releases      The first release with the change in each minor version that received it, oldest first.
#   pull          The pull request in argoproj/argo-rollouts. A row without one is unexplained.
#   unannounced   The release notes do not mention the change. They list the titles of the pull requests.
#   effect        less safe, changed or safer. The gate reports "less safe" only for harm that it has measured.
#                 "in both versions" marks a problem that no release has fixed. Its old value is "unset", its
#                 release only limits where it is looked for, and its pull request is a proposed fix.
#   newField      The old release drops the field, so harm counts only in the user's own Rollouts.
#   needs         The fields that a case must set. "a or b" needs either, and "a." any field below a.
#   changes       Patterns of [object, field, old value, new value], one of which a difference must have.
#                 Each is a regular expression for the whole text. The field "" is an object's existence.
#   move          A regular expression for the move of that difference, such as "9: abort".
#   also          Patterns for what follows from the change, in the same or a later move.
#   diverges      Whatever else that move changes follows from it, too.

- id: istio-route-rewrites
  summary: >-
    With a header or mirror step, each reconcile of an idle or aborted Rollout updates its VirtualService and
    emits an event, although nothing changes. Before, it did so only to remove a route.
  releases: [v1.10.0]
  pull: 4307
  unannounced: true
  effect: less safe
  needs: [canary.trafficRouting.istio, canary.steps.setHeaderRoute or canary.steps.setMirrorRoute]
  changes:
  - [controller, event Updated VirtualService]
  - [API requests, Update virtualservices.*]

- id: analysis-status-cleared
  summary: >-
    An abort or a full promotion now clears the canary's AnalysisRuns from its status. The history limits can
    then delete a failed run, and a retry starts a new background analysis.
  releases: [v1.10.0]
  pull: 4787
  unannounced: true
  effect: changed
  needs: [canary.analysis or canary.steps.analysis]
  changes:
  - [Rollout .*, 'status\.canary\.current(Step|Background)AnalysisRunStatus\..*', .*, unset]
  also:
  - [Rollout .*, 'status\.canary\.current(Step|Background)AnalysisRunStatus\..*']
  - [AnalysisRun .*]
  - [controller, event (AnalysisRun|Metric).*]
  - [scripted endpoint]

- id: blue-green-fast-rollback
  summary: >-
    A blue-green update now skips its pause and analyses only if it goes back to an older ReplicaSet. Before,
    any ReplicaSet that was waiting for its scale-down did, even after a failed analysis.
  releases: [v1.10.0]
  pull: 4787
  effect: safer
  needs: [blueGreen]
  move: '\d+: (roll back.*|retry|.*ready.*)'
  changes:
  - [Rollout .*, status.blueGreen.activeSelector]
  diverges: true

- id: deployment-scaled-down
  summary: >-
    With a post-promotion analysis, scaleDown: onsuccess now scales the referenced Deployment to 0. Before,
    it kept running.
  releases: [v1.10.0]
  pull: 4787
  unannounced: true
  effect: changed
  needs: [workloadRef, blueGreen.postPromotionAnalysis]
  changes:
  - [Deployment .*, spec.replicas, .*, "0"]
  diverges: true

- id: min-pods-capped
  summary: minPodsPerReplicaSet is now capped at the replicas. Before, a smaller Rollout ran that many pods.
  releases: [v1.10.0]
  pull: 4570
  effect: safer
  needs: [canary.minPodsPerReplicaSet]
  changes:
  - [ReplicaSet .*, spec.replicas]
  also:
  - [controller, outcome of the move, the controller keeps reconciling]
  diverges: true

- id: traefik-api-group
  summary: >-
    The controller now looks for a TraefikService in the API group traefik.io. If yours is in
    traefik.containo.us, pass --traefik-api-group and --traefik-api-version.
  releases: [v1.10.0]
  pull: 4572
  effect: changed
  needs: [canary.trafficRouting.traefik]
  changes:
  - [TraefikService .*, 'spec\.weighted\..*', unset]
  diverges: true

- id: ephemeral-metadata-stays
  summary: >-
    If an edit removes all ephemeral metadata from a Rollout, the running pods now keep those labels and
    annotations. Before, they lost them.
  releases: [v1.10.0]
  pull: 4952
  unannounced: true
  effect: changed
  needs:
  - canary.canaryMetadata or canary.stableMetadata or blueGreen.previewMetadata or blueGreen.activeMetadata
  changes:
  - [ReplicaSet .*, metadata.annotations.rollout.argoproj.io/ephemeral-metadata, unset]
  also:
  - [(ReplicaSet|Pod) .*, '(spec\.template\.)?metadata\.(labels|annotations)\..*']

- id: fewer-pod-lists
  summary: Without ephemeral metadata, a reconcile no longer lists the pods.
  releases: [v1.10.0]
  pull: 4952
  effect: safer
  changes:
  - [API requests, List pods]

- id: plugin-mirror-routes
  summary: A router plugin may now have a setMirrorRoute step. With other routers, only the error's text differs.
  releases: [v1.10.0]
  pull: 4643
  effect: changed
  needs: [canary.steps.setMirrorRoute]
  changes:
  - [Rollout .*, status.*message, .*supports Istio only]
  - [controller, outcome of the move, the controller rejects the new Rollout as invalid]

- id: deadline-abort-message
  summary: The status of a Rollout that progressDeadlineAbort has aborted now names the timeout.
  releases: [v1.10.0]
  pull: 4785
  unannounced: true
  effect: changed
  needs: [progressDeadlineAbort]
  changes:
  - [Rollout .*, status.*message, .*aborted update to revision \d+, .*has timed out progressing\.]

- id: condition-error-message
  summary: If a metric's condition cannot be evaluated, the message now quotes the condition.
  releases: [v1.10.0]
  pull: 4680
  effect: changed
  changes:
  - [.*, status.*message, .*, .*could not evaluate (success|failure)Condition.*]

- id: missing-template-message
  summary: The message for an Experiment's missing AnalysisTemplate names the resource in the singular.
  releases: [v1.10.0]
  pull: 4745
  unannounced: true
  effect: changed
  changes:
  - [.*, status.*message, .*analysistemplates\.argoproj\.io.*, .*analysistemplate\.argoproj\.io.*]

- id: job-polling
  summary: The controller now polls an analysis Job, and labels its pods with analysisrun.argoproj.io/uid.
  releases: [v1.10.0]
  pull: 4692
  unannounced: true
  effect: changed
  needs: [metrics.provider.job]
  changes:
  - [(Job|Pod) .*, .*labels.analysisrun.argoproj.io/uid, unset]
  - [AnalysisRun .*, .*\.resumeAt, unset]

- id: job-event-missing
  summary: After some aborts, an analysis with a Job no longer gets the event AnalysisRunSuccessful.
  releases: [v1.10.0]
  effect: changed
  needs: [metrics.provider.job]
  changes:
  - [controller, event AnalysisRunSuccessful, present, unset]

- id: no-abort-after-promotion
  summary: progressDeadlineAbort no longer aborts a Rollout whose update has been promoted.
  releases: [v1.10.0]
  pull: 4785
  unannounced: true
  effect: safer
  needs: [progressDeadlineAbort]
  move: '.*wait.*'
  changes:
  - [Rollout .*, status.abort, "true", unset]
  diverges: true

- id: paused-condition
  summary: The condition Paused now follows a short pause, which it missed before.
  releases: [v1.10.0]
  pull: 4784
  unannounced: true
  effect: changed
  changes:
  - [Rollout .*, 'status\.conditions\[Paused\]\..*', unset]
  - [Rollout .*, 'status\.conditions\[Paused\]\.status', "False", "True"]

- id: unavailable-while-paused
  summary: Scaling up a paused Rollout now sets its condition Available to False.
  releases: [v1.10.0]
  effect: changed
  move: '\d+: scale .*'
  changes:
  - [Rollout .*, 'status\.conditions\[Available\]\.status', "True", "False"]
  also:
  - [Rollout .*, 'status\.conditions\[Available\]\..*']

- id: pod-lists
  summary: Each reconcile now lists the pods of the Rollout, also without ephemeral metadata.
  releases: [v1.9.0]
  pull: 4477
  unannounced: true
  effect: less safe
  changes:
  - [API requests, List pods]

- id: max-traffic-weight
  summary: With a maxTrafficWeight above 100, the weights now move. Before, they stayed at their start.
  releases: [v1.9.0]
  pull: 4646
  effect: safer
  needs: [canary.trafficRouting.maxTrafficWeight]
  changes:
  - [Rollout .*, 'status\.canary\.weights\..*']
  diverges: true

- id: immutable-selector
  summary: The API server now refuses a change to the selector of a Rollout.
  releases: [v1.9.0]
  pull: 4084
  effect: safer
  move: '\d+: (patch spec\.selector.*|revert)'
  changes:
  - [controller, outcome of the move, .*, the API server refuses the move.*]
  diverges: true
  also:
  - [controller, outcome of the move, unset, there is nothing to do]

- id: replica-progress-threshold
  summary: The new field replicaProgressThreshold lets a step end before all of its pods are available.
  releases: [v1.9.0]
  pull: 4341
  effect: changed
  needs: [canary.replicaProgressThreshold]
  changes:
  - [Rollout .*, '.*\.replicaProgressThreshold\..*', unset]
  newField: true
  also: [[.*]]

- id: experiment-labels
  summary: An Experiment now gets the labels of its Rollout, and its ReplicaSets those of their pods.
  releases: [v1.9.0]
  pull: 4118
  effect: changed
  needs: [canary.steps.experiment or Experiment]
  changes:
  - [(Experiment|ReplicaSet) .*, 'metadata\.labels\..*', unset]
  also:
  - [Service .*, 'spec\.selector\..*', unset]

- id: experiment-scale-down-delay
  summary: An experiment step can now set scaleDownDelaySeconds.
  releases: [v1.9.0]
  pull: 4388
  effect: changed
  needs: [canary.steps.experiment]
  changes:
  - [(Rollout|Experiment) .*, 'spec\.(.*experiment\.)?scaleDownDelaySeconds', unset]
  newField: true
  also: [[.*]]

- id: additional-subsets
  summary: The new field additionalSubsetNames keeps the weights of further subsets in a VirtualService.
  releases: [v1.9.0]
  pull: 4332
  effect: changed
  needs: [canary.trafficRouting.istio]
  changes:
  - [Rollout .*, '.*\.additionalSubsetNames.*', unset]
  newField: true
  also: [[.*]]

- id: step-hash
  summary: The hash of steps with an analysis or an Experiment differs, because empty metadata is left out.
  releases: [v1.9.0]
  pull: 4446
  unannounced: true
  effect: changed
  needs: [canary.steps.analysis or canary.steps.experiment]
  changes:
  - [Rollout .*, status.currentStepHash]

- id: abort-messages
  summary: The message of an abort now says which analysis or Experiment has failed.
  releases: [v1.9.0]
  pull: 4175
  effect: changed
  changes:
  - [Rollout .*, status.*message, .*, '.*analysis phase (is )?error/failed.*']

- id: invalid-values-as-json
  summary: The message about an invalid spec now shows the value as JSON, and no longer in Go syntax.
  releases: [v1.9.0]
  pull: 4497
  unannounced: true
  effect: changed
  changes:
  - [Rollout .*, status.*message, '.*Invalid value: (\[\]|&)?(v1|v1alpha1|intstr)\..*', '.*Invalid value: .*']
  - [Rollout .*, status.*message, '.*Invalid value: "null".*', '.*Invalid value: null.*']

- id: istio-waits-for-pods
  summary: >-
    With Istio subsets or ping-pong, reconciles now fail while a stable or canary pod is missing. The weights and
    the status then stay as they were, even if that is Healthy.
  releases: [v1.9.0]
  pull: 4612
  unannounced: true
  effect: changed
  needs: [canary.trafficRouting.istio]
  changes:
  - [controller, outcome of the move, unset, the controller's reconciles keep failing]
  - [controller, event UpdatedDestinationRule]
  diverges: true
  also:
  - [Rollout .*, 'status\..*']
  - [controller, event .*]

- id: abort-in-steps
  summary: With dynamicStableScale, an abort now scales the stable version up in steps. Before, it did so at once.
  releases: [v1.9.0]
  pull: 4035
  effect: changed
  needs: [canary.dynamicStableScale]
  move: '.*(abort|roll back|wait|ready).*'
  changes:
  - [ReplicaSet .*, spec.replicas]
  diverges: true

- id: promotes-with-extra-pods
  summary: An update now completes if the canary has more pods than the replicas. Before, it was stuck.
  releases: [v1.9.0]
  pull: 4619
  effect: safer
  needs: [canary.minPodsPerReplicaSet]
  changes:
  - [Rollout .*, status.stableRS]
  diverges: true

- id: blue-green-analysis-continues
  summary: A blue-green analysis now continues if a new pod is lost. Before, it ended as successful.
  releases: [v1.9.0]
  pull: 4604
  effect: safer
  needs: [blueGreen.prePromotionAnalysis or blueGreen.postPromotionAnalysis]
  changes:
  - [AnalysisRun .*-(pre|post).*, spec.terminate, "true", unset]
  diverges: true

- id: experiment-services-deleted
  summary: >-
    An Experiment's Service is now deleted only once its pods are gone, and the status then loses its name. A
    router that still has a weight for it gets a backend without a name.
  releases: [v1.9.0]
  pull: 4310
  effect: changed
  needs: [canary.steps.experiment or Experiment]
  changes:
  - [Experiment .*, 'status\.templateStatuses\[.*\]\.(serviceName|podTemplateHash)']
  - [TrafficSplit .*, 'spec\.backends\[.*\]\.service', .*, unset]
  also:
  - [Service .*, ""]
  - [(TrafficSplit|VirtualService|Ingress) .*]
  - [Rollout .*, 'status\.canary\.weights\.additional.*']
  - [guards]

- id: workload-ref-invalid
  summary: A Rollout whose workloadRef cannot be resolved is now Degraded, with the reason in its status.
  releases: [v1.9.0]
  pull: 4208
  unannounced: true
  effect: safer
  needs: [workloadRef]
  changes:
  - [Rollout .*, status.*message, .*, '.*(workload of type .* is not supported|deployments.apps .* not found)']
  diverges: true

- id: fewer-loops-after-abort
  summary: After some aborts, the controller no longer keeps reconciling.
  releases: [v1.9.0]
  effect: safer
  needs: [canary.trafficRouting.]
  changes:
  - [controller, outcome of the move, the controller keeps reconciling]

- id: step-plugins
  summary: A canary step can now be a plugin.
  releases: [v1.8.0]
  pull: 3521
  effect: changed
  needs: [canary.steps.plugin]
  changes:
  - [Rollout .*, 'spec\..*\.plugin\..*', unset]
  - [Rollout .*, status.*message, .*, '.*setCanaryScale, plugin or pause']
  - [controller, outcome of the move]
  newField: true
  also: [[.*]]

- id: range-queries
  summary: A Prometheus metric can now have a rangeQuery.
  releases: [v1.8.0]
  pull: 3704
  effect: changed
  needs: [metrics.provider.prometheus]
  changes:
  - [AnalysisRun .*, '.*\.rangeQuery\..*', unset]
  newField: true
  also:
  - [AnalysisRun .*]
  - [scripted endpoint]

- id: consecutive-successes
  summary: An AnalysisRun now counts consecutive successes, and a metric can have a consecutiveSuccessLimit.
  releases: [v1.8.0]
  pull: 3970
  effect: changed
  changes:
  - [AnalysisRun .*, '.*\.consecutiveSuccess(Limit)?', unset]

- id: routes-wait-for-stable-pods
  summary: >-
    The weights now change only while the stable version has enough available pods. A new Rollout gets its routes
    once its first pods are ready, and with a maxTrafficWeight above 100 the weights never move.
  releases: [v1.8.1]
  pull: 3878
  effect: changed
  needs: [canary.trafficRouting.]
  changes:
  - [Rollout .*, 'status\.canary\.weights\.(stable|canary)\.weight', .*, unset]
  - [Ingress .*, .*canary-weight, "0", "1000"]
  diverges: true

- id: subsets-wait-for-pods
  summary: A DestinationRule now selects a version only once its pods are available.
  releases: [v1.8.0]
  pull: 3602
  effect: safer
  needs: [canary.trafficRouting.istio]
  changes:
  - [DestinationRule .*, .*rollouts-pod-template-hash]
  - [controller, event UpdatedDestinationRule]

- id: invalid-spec-backoff
  summary: The controller now retries an invalid Rollout with a backoff, and so notices a restored object sooner.
  releases: [v1.8.0]
  pull: 4005
  effect: changed
  changes:
  - [controller, outcome of the move, .*, the controller('s reconciles keep failing| rejects the new Rollout.*)]
  - [Rollout .*, 'status\.conditions\[InvalidSpec\]\.status', "True", unset]
  diverges: true

- id: earlier-replicaset
  summary: >-
    The controller now creates the ReplicaSet of a new version at the start of a reconcile, before it acts
    on anything else.
  releases: [v1.8.0]
  pull: 3657
  unannounced: true
  effect: changed
  changes:
  - [controller, event NewReplicaSetCreated]
  - [ReplicaSet .*, "", absent, present]
  diverges: true

- id: ephemeral-metadata-order
  summary: Ephemeral metadata now goes to a ReplicaSet's template before it goes to the pods.
  releases: [v1.8.0]
  pull: 3975
  effect: changed
  needs:
  - canary.canaryMetadata or canary.stableMetadata or blueGreen.previewMetadata or blueGreen.activeMetadata
  changes:
  - [(ReplicaSet|Pod) .*, '(spec\.template\.)?metadata\.(labels|annotations)\.[^./]*']

- id: managed-routes-removed
  summary: Header and mirror routes are now removed while the canary has no available pod.
  releases: [v1.8.0]
  pull: 3898
  effect: safer
  needs: [canary.steps.setHeaderRoute or canary.steps.setMirrorRoute]
  changes:
  - [VirtualService .*, spec.http, .*, unset]
  - [ApisixRoute .*, "", present, absent]
  diverges: true

- id: alb-annotations-panic
  summary: Setting a weight on an ALB Ingress that has no annotations no longer makes the controller panic.
  releases: [v1.8.0]
  pull: 3853
  effect: safer
  needs: [canary.trafficRouting.alb]
  changes:
  - [controller, panic, .*assignment to entry in nil map, unset]

- id: traefik-abort-panic
  summary: With Traefik, an abort that made the controller panic no longer does.
  releases: [v1.8.0]
  effect: safer
  needs: [canary.trafficRouting.traefik]
  changes:
  - [controller, panic, .*nil pointer dereference, unset]

- id: loop-after-deadline
  summary: If the progress deadline passes during a scale-down delay, the controller keeps reconciling.
  releases: [v1.7.0]
  pull: 4972
  effect: in both versions
  needs: [progressDeadlineSeconds, canary.scaleDownDelaySeconds]
  move: '.*wait.*'
  changes: &loop
  - [controller, outcome of the move, unset, the controller keeps reconciling]

- id: loop-without-scale-down-delay
  summary: With scaleDownDelaySeconds of 0, the controller keeps reconciling after an update.
  releases: [v1.7.0]
  effect: in both versions
  needs: [canary.scaleDownDelaySeconds or blueGreen.scaleDownDelaySeconds]
  changes: *loop

- id: loop-after-abort
  summary: After an abort, the selector of the canary Service can keep changing until the canary is scaled down.
  releases: [v1.7.0]
  pull: 4442
  effect: in both versions
  needs: [canary.trafficRouting.]
  changes:
  - [controller, outcome of the move, unset, .* rewrites its Service]

- id: loop-after-inconclusive-analysis
  summary: After an inconclusive blue-green analysis, the status can keep changing.
  releases: [v1.7.0]
  effect: in both versions
  needs: [blueGreen.prePromotionAnalysis or blueGreen.postPromotionAnalysis]
  changes:
  - [controller, outcome of the move, unset, .* rewrites its Rollout]

- id: alb-without-annotations
  summary: With managedRoutes, the controller panics on an ALB Ingress that has no annotations.
  releases: [v1.7.0]
  effect: in both versions
  needs: [canary.trafficRouting.alb, canary.trafficRouting.managedRoutes]
  changes:
  - [controller, panic, unset, .*assignment to entry in nil map]
