# What releases of Argo Rollouts change, as the gate's generated cases show it. The pages in results/upgrades
# are generated from this file.
#
#   releases      The first release with the change in each minor version that received it, oldest first.
#   pull          The pull request in argoproj/argo-rollouts. A row without one is unexplained.
#   unannounced   The release notes do not mention the change. They list the titles of the pull requests.
#   effect        less safe, changed or safer. The gate reports "less safe" only for harm that it has measured.
#   needs         The fields that a case must set. "a or b" needs either.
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
  summary: After a short pause, a Rollout can now have the condition Paused where it had none.
  releases: [v1.10.0]
  pull: 4784
  unannounced: true
  effect: changed
  changes:
  - [Rollout .*, 'status\.conditions\[Paused\]\..*', unset]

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
  - [Rollout .*, status.currentStepIndex|status.stableRS]
  diverges: true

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
  also:
  - [Rollout .*, status.currentStepHash]
  - [ReplicaSet .*, metadata.annotations.scale-down-deadline]

- id: additional-subsets
  summary: The new field additionalSubsetNames keeps the weights of further subsets in a VirtualService.
  releases: [v1.9.0]
  pull: 4332
  effect: changed
  needs: [canary.trafficRouting.istio]
  changes:
  - [Rollout .*, '.*\.additionalSubsetNames.*', unset]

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
  - [Rollout .*, status.*message, '.*Invalid value: (\[\]|&)?v1(alpha1)?\..*', '.*Invalid value: .*']
