# What releases of Argo Rollouts change, as the gate's cases show it. The pages in results/upgrades are generated from
# this file. A row labels one difference. It never excuses a broken guarantee.
#
#   releases      The first release with the change in each minor version that received it, oldest first.
#   pull          The pull request in argoproj/argo-rollouts. A row without one is unexplained.
#   unannounced   The release notes do not mention the change. They list the titles of the pull requests.
#   effect        changed or safer; "caution" if its only harm is more API requests, and `matters` says for whom;
#                 "less safe" if it `breaks` guarantees. The gate reports harm only where it has measured it.
#                 "in both versions" marks a problem that no release has fixed. Its release only limits where it is
#                 looked for, and its pull request is a proposed fix.
#   untested      Runs set a flag that hides the change. A note names the workloads that have its fields.
#   newField      The end of the path of a field that the old release drops. No generated case then has it.
#
# The precondition. "a or b" needs either.
#   needs         The fields that a case must set. "a." is any field below a.
#   when          Conditions of the workload before the step, or after it on the old version (states/conditions.go).
#   after         Conditions that must hold after the step.
#   moves         The kinds of moves.
#
# The difference. A pattern is [kind, field, direction], or [kind, field, old value, new value]. The direction is more,
# fewer, set or unset; "kept" if only the new version leaves the field as it was, and "updated" if only it changes the
# field. All else are regular expressions for the whole text. The field "" is an object's existence. A version is named
# by its role: canary, stable or earlier.
#   changes       The step must show one of these.
#   with          What the same decision changes in the same step. Its effects are added (states/aspects.go).

- id: istio-route-rewrites
  summary: >-
    With a header or mirror step, each reconcile of an idle or aborted Rollout updates its VirtualService and
    emits an event, although nothing changes. Before, it did so only to remove a route.
  matters: It matters if many Rollouts have such steps, or if you alert on their events.
  releases: [v1.10.0]
  pull: 4307
  unannounced: true
  effect: caution
  needs: [canary.trafficRouting.istio, canary.steps.setHeaderRoute or canary.steps.setMirrorRoute]
  changes:
  - [controller, event Updated VirtualService, set]
  - [API requests, Update virtualservices.*, more]

- id: analysis-status-cleared
  summary: >-
    An abort or a full promotion now clears the canary's AnalysisRuns from its status. The history limits can
    then delete a failed run, and a retry starts a new background analysis.
  releases: [v1.10.0]
  pull: 4787
  unannounced: true
  effect: changed
  needs: [canary.analysis or canary.steps.analysis]
  after: [aborted or promoted or invalid or rolling back or promoting fully]
  changes:
  - [Rollout, 'status\.canary\.current(Step|Background)AnalysisRunStatus\.name', unset]
  with:
  - [Rollout, 'status\.canary\.current(Step|Background)AnalysisRunStatus\..*', unset]
  - [AnalysisRun|Job|Pod, "", unset]

- id: analysis-history-trimmed
  summary: The history limits of AnalysisRuns now also apply during an abort, a full promotion and a fast rollback.
  releases: [v1.10.0]
  pull: 4787
  unannounced: true
  effect: changed
  needs: [metrics., analysis or revisionHistoryLimit]
  after: [aborted or rolling back or promoting fully]
  changes:
  - [AnalysisRun, "", unset]
  with:
  - [Job|Pod, "", unset]

- id: analysis-after-retry
  summary: >-
    A retry now starts a new analysis also while the aborted version waits for its scale-down. Before, the update
    went on without one.
  releases: [v1.10.0]
  pull: 4787
  unannounced: true
  effect: safer
  needs: [metrics.]
  when: [aborted, scale-down pending]
  moves: [retry]
  changes:
  - [AnalysisRun, "", set]
  with:
  - [Rollout, 'status\..*AnalysisRunStatus\..*', .*, .*]
  - [Job|Pod, "", set]

- id: plugin-ping-pong
  summary: A router plugin may now be used with pingPong. With other routers, only the error's text differs.
  releases: [v1.10.0]
  pull: 4740
  effect: changed
  after: [invalid, ping-pong]
  changes:
  - [Rollout, status.*message, .*the ALB and Istio traffic routers only, .*]
  with:
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.status', unset]

- id: blue-green-fast-rollback
  summary: >-
    A blue-green update now skips its pause and analyses only if it goes back to an older ReplicaSet. Before,
    any ReplicaSet that was waiting for its scale-down did, even after a failed analysis.
  releases: [v1.10.0]
  pull: 4787
  effect: safer
  needs: [blueGreen]
  when: [scale-down pending]
  moves: [roll back, retry, ready, wait, promote, resume, upgrade]
  changes:
  - [Rollout, status.blueGreen.activeSelector, canary, stable|earlier]

- id: deployment-scaled-down
  summary: >-
    With a post-promotion analysis, scaleDown: onsuccess now scales the referenced Deployment to 0. Before,
    it kept running.
  releases: [v1.10.0]
  pull: 4787
  unannounced: true
  effect: changed
  needs: [workloadRef, blueGreen.postPromotionAnalysis]
  when: [complete]
  changes:
  - [Deployment, spec.replicas, '[1-9].*', "0"]
  with:
  - [ReplicaSet, spec.replicas, fewer]
  - [ReplicaSet, 'metadata\.annotations\.rollout\.argoproj\.io/workload-generation', more]
  - [ReplicaSet, 'metadata\.annotations\.rollout\.argoproj\.io/revision-history', set]

- id: min-pods-capped
  summary: minPodsPerReplicaSet is now capped at the replicas. Before, a smaller Rollout ran that many pods.
  releases: [v1.10.0]
  pull: 4570
  effect: safer
  needs: [canary.minPodsPerReplicaSet]
  when: [minimum above replicas]
  changes:
  - [ReplicaSet, spec.replicas, fewer]
  - [controller, outcome of the move, the controller keeps reconciling, unset]
  with:
  - [ReplicaSet|controller, .*scale-down.*, set]
  - [Rollout, status.currentStepIndex, more]
  - [Rollout, status.stableRS, stable, canary]
  - [Rollout, 'status\.canary\.weights\..*', .*, .*]
  - [Service, 'spec\.selector\.rollouts-pod-template-hash|.*/managed-by-rollouts', .*, .*]
  # The scale-down counts as progress, and its reconcile runs no step. Both can decide a progress deadline.
  - [Rollout, 'status\.(abort|canary\.stepPluginStatuses.*\.executions)', .*, .*]

- id: traefik-api-group
  summary: >-
    The controller now looks for a TraefikService in the API group traefik.io. If yours is in
    traefik.containo.us, pass --traefik-api-group and --traefik-api-version.
  releases: [v1.10.0]
  pull: 4572
  untested: true
  effect: changed
  needs: [canary.trafficRouting.traefik]
  changes:
  - [TraefikService, 'spec\.weighted\..*\.weight', set]
  with:
  - [controller, outcome of the move, the controller's reconciles keep failing, unset]
  - [Rollout, 'status\.canary\.weights\..*', set]

- id: ephemeral-metadata-stays
  summary: >-
    If an edit removes all ephemeral metadata from a Rollout, the running pods now keep those labels and
    annotations. Before, they lost them.
  releases: [v1.10.0]
  pull: 4952
  unannounced: true
  effect: changed
  needs: &ephemeral
  - canary.canaryMetadata or canary.stableMetadata or blueGreen.previewMetadata or blueGreen.activeMetadata
  moves: [patch, revert]
  changes:
  - [ReplicaSet, 'metadata\.annotations\.rollout\.argoproj\.io/ephemeral-metadata', set]
  with:
  - [ReplicaSet|Pod, '(spec\.template\.)?metadata\.(labels|annotations)\..*', set]

- id: fewer-pod-lists
  summary: Without ephemeral metadata, a reconcile no longer lists the pods.
  releases: [v1.10.0]
  pull: 4952
  effect: safer
  changes:
  - [API requests, List pods, fewer]

- id: plugin-mirror-routes
  summary: A router plugin may now have a setMirrorRoute step. With other routers, only the error's text differs.
  releases: [v1.10.0]
  pull: 4643
  effect: changed
  needs: [canary.steps.setMirrorRoute]
  changes:
  - [Rollout, status.*message, .*supports Istio only, .*]
  - [controller, outcome of the move, the controller rejects the new Rollout as invalid, unset]
  with:
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.status', unset]

- id: deadline-abort-message
  summary: The status of a Rollout that progressDeadlineAbort has aborted now names the timeout.
  releases: [v1.10.0]
  pull: 4785
  unannounced: true
  effect: changed
  needs: [progressDeadlineAbort]
  when: [aborted]
  changes:
  - [Rollout, status.*message, .*aborted update to revision \d+, '.*aborted update to revision \d+: .*timed out.*']

- id: condition-error-message
  summary: If a metric's condition cannot be evaluated, the message now quotes the condition.
  releases: [v1.10.0]
  pull: 4680
  effect: changed
  needs: [metrics.]
  changes:
  - [AnalysisRun|Experiment|Rollout, status.*message, .+, .*could not evaluate (success|failure)Condition.*]

- id: missing-template-message
  summary: The message for an Experiment's missing AnalysisTemplate names the resource in the singular.
  releases: [v1.10.0]
  pull: 4745
  unannounced: true
  effect: changed
  needs: &experiments [canary.steps.experiment or Experiment]
  changes:
  - [Experiment|Rollout, status.*message, .*analysistemplates\.argoproj\.io.*, .*analysistemplate\.argoproj\.io.*]

- id: job-polling
  summary: The controller now polls an analysis Job, and labels its pods with analysisrun.argoproj.io/uid.
  releases: [v1.10.0]
  pull: 4692
  unannounced: true
  effect: changed
  needs: [metrics.provider.job]
  changes:
  - [Job|Pod, '.*labels\.analysisrun\.argoproj\.io/uid', set]
  - [AnalysisRun, '.*\.resumeAt', set]

- id: job-event-missing
  summary: >-
    An analysis that is terminated while its Job runs now ends as Inconclusive. Before, it ended as Successful, with
    that event.
  releases: [v1.10.0]
  effect: changed
  needs: [metrics.provider.job]
  when: [analyzing]
  changes:
  - [AnalysisRun, status.phase, Successful, Inconclusive]
  with:
  - [AnalysisRun, 'status\.(metricResults|runSummary).*', .*, .*]
  - [Rollout|Experiment, 'status\..*\.(status|phase)', Successful, Inconclusive]

- id: no-abort-after-promotion
  summary: >-
    A Rollout whose update has been promoted is no longer aborted at its progress deadline, and does not stay
    aborted.
  releases: [v1.10.0]
  pull: 4785
  unannounced: true
  effect: safer
  after: [promoted]
  changes:
  - [Rollout, status.abort, "true", unset]

- id: paused-condition
  summary: >-
    The condition Paused now follows a short pause, which it missed before, and a pause no longer renews the time
    of the latest progress.
  releases: [v1.10.0]
  pull: 4784
  unannounced: true
  effect: changed
  when: [paused]
  changes:
  - [Rollout, 'status\.conditions\[Paused\]\..*', set]
  - [Rollout, 'status\.conditions\[Paused\]\.status', "False", "True"]
  - [Rollout, 'status\.conditions\[Progressing\]\.lastUpdateTime', TIME, \d+ h ago]

- id: unavailable-while-paused
  summary: >-
    Scaling up now sets the condition Available to False, also while the Rollout is paused or waits for pods behind
    Istio.
  releases: [v1.10.0]
  effect: changed
  when: [pods unavailable or stable pods missing]
  moves: [scale]
  changes:
  - [Rollout, 'status\.conditions\[Available\]\.status', "True", "False"]
  with:
  - [Rollout, 'status\.(conditions\[(Available|Healthy|Progressing)\]\..*|HPAReplicas)', .*, .*]

- id: pod-lists
  summary: Each reconcile now lists the pods of the Rollout, also without ephemeral metadata.
  matters: It matters in namespaces with thousands of pods, and for a controller with hundreds of Rollouts.
  releases: [v1.9.0]
  pull: 4477
  unannounced: true
  effect: caution
  changes:
  - [API requests, List pods, more]

- id: max-traffic-weight
  summary: >-
    With a maxTrafficWeight above 100, the weights now move. Before, they stayed at their start. Correcting weights
    that the old version has left behind can interrupt the traffic.
  releases: [v1.9.0]
  pull: 4646
  effect: safer
  breaks: [to-nobody, overload]
  needs: [canary.trafficRouting.maxTrafficWeight]
  when: [maximum above 100]
  changes:
  - [controller, event (TrafficWeightUpdated|PatchingCanaryIngress), set]
  - [Rollout, &weights 'status\.canary\.weights\..*', updated]
  - [ReplicaSet, spec.replicas, updated]
  - [stable ReplicaSet, spec.replicas, "0", '[1-9].*']
  - [Rollout, 'status\.canary\.weights\.canary\.weight', '[1-9].*', "0"]
  - [API requests, Patch ingresses, more]
  with:
  - [earlier ReplicaSet, "", unset]
  - [Rollout, 'status\.canary\.weights\..*', .*, .*]
  - [ReplicaSet|controller, spec.replicas|.*scale-down.*, .*, .*]

- id: immutable-selector
  summary: The API server now refuses a change to the selector of a Rollout.
  releases: [v1.9.0]
  pull: 4084
  effect: safer
  moves: [patch, revert]
  changes:
  - [controller, outcome of the move, .*, "the API server refuses the move: Invalid"]
  with:
  - [Rollout, 'spec\.selector\..*', .*, .*]

- id: replica-progress-threshold
  summary: The new field replicaProgressThreshold lets a step end before all of its pods are available.
  releases: [v1.9.0]
  pull: 4341
  effect: changed
  newField: replicaProgressThreshold
  needs: [canary.replicaProgressThreshold]
  changes:
  - [Rollout, '.*\.replicaProgressThreshold\..*', set]

- id: experiment-labels
  summary: An Experiment now gets the labels of its Rollout, and its ReplicaSets those of their pods.
  releases: [v1.9.0]
  pull: 4118
  effect: changed
  needs: *experiments
  changes:
  - [Experiment|ReplicaSet, 'metadata\.labels\..*', set]
  - [Service, 'spec\.selector\.(app|reckon\.dev/version|role)', set]
  with:
  - [Service, 'spec\.selector\..*', set]

- id: experiment-scale-down-delay
  summary: An experiment step can now set scaleDownDelaySeconds.
  releases: [v1.9.0]
  pull: 4388
  effect: changed
  newField: experiment.scaleDownDelaySeconds
  needs: [canary.steps.experiment]
  changes:
  - [Rollout|Experiment, 'spec\.(.*experiment\.)?scaleDownDelaySeconds', set]

- id: additional-subsets
  summary: The new field additionalSubsetNames keeps the weights of further subsets in a VirtualService.
  releases: [v1.9.0]
  pull: 4332
  effect: changed
  newField: additionalSubsetNames
  needs: [canary.trafficRouting.istio]
  changes:
  - [Rollout, '.*\.additionalSubsetNames.*', set]

- id: step-hash
  summary: >-
    The hash of steps with an analysis or an Experiment differs. The upgrade, or the next apply of the unchanged
    manifest, therefore starts an update in progress again from its first step, and deploys an aborted version again.
  releases: [v1.9.0]
  pull: 4446
  unannounced: true
  effect: less safe
  breaks: [ignored-abort, upgrade-redeploys, overload, missing-percent, to-nobody]
  needs: [canary.steps.analysis or canary.steps.experiment]
  moves: [upgrade]
  changes:
  - [controller, new hash of the steps, set]

- id: anti-affinity-redeploy
  summary: >-
    The pod template hash differs, and with a preferred anti-affinity the controller no longer recognizes the current
    ReplicaSet. The upgrade therefore deploys the workload again, even if its update was aborted.
  releases: [v1.9.0]
  pull: 4497
  unannounced: true
  effect: less safe
  breaks: [ignored-abort, upgrade-redeploys, overload, missing-percent, to-nobody]
  needs: &antiAffinity [canary.antiAffinity or blueGreen.antiAffinity]
  when: [preferred anti-affinity]
  moves: [upgrade]
  changes:
  - [Rollout, status.currentPodHash, canary, earlier]

- id: anti-affinity-rewritten
  summary: >-
    The pod template hash differs, so the upgrade rewrites the required anti-affinity of a promoted ReplicaSet to
    exclude its own pods. Each pod that it creates afterwards needs a node without one.
  releases: [v1.9.0]
  pull: 4497
  unannounced: true
  effect: changed
  needs: *antiAffinity
  moves: [upgrade]
  changes:
  - [ReplicaSet, 'spec\.template\.spec\.affinity\.podAntiAffinity\..*\.values\[0\]', earlier|stable, canary]

- id: abort-messages
  summary: The message of an abort now says which analysis or Experiment has failed.
  releases: [v1.9.0]
  pull: 4175
  effect: changed
  when: [aborted]
  changes:
  - [Rollout, status.*message, .+, '.*analysis phase (is )?error/failed.*']

- id: invalid-values-as-json
  summary: The message about an invalid spec now shows the value as JSON, and no longer in Go syntax.
  releases: [v1.9.0]
  pull: 4497
  unannounced: true
  effect: changed
  when: [invalid]
  changes:
  - [Rollout, status.*message, '.*Invalid value: (\[\]|&)?(v1|v1alpha1|intstr)\..*', '.*Invalid value: [^v&].*']
  - [Rollout, status.*message, '.*Invalid value: "null".*', '.*Invalid value: null.*']

- id: istio-waits-for-pods
  summary: >-
    With Istio subsets or ping-pong, reconciles now fail while a stable or canary pod is missing. The weights and
    the status then stay as they were, even if that is Healthy or invalid.
  releases: [v1.9.0]
  pull: 4612
  unannounced: true
  effect: changed
  breaks: [overload]
  needs: [canary.trafficRouting.istio]
  when: [pods unavailable, subsets or ping-pong]
  changes:
  - [controller, outcome of the move, unset|.* keeps reconciling, the controller's reconciles keep failing]
  with:
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.status', set]

- id: abort-in-steps
  summary: >-
    With dynamicStableScale, an abort now scales the stable version up in steps, and no longer at once. Traffic can
    then stay on the aborted version (upstream issue 4898), or the controller keeps switching the canary Service.
  releases: [v1.9.0]
  pull: 4035
  effect: less safe
  breaks: [aborted-traffic, controller-loop]
  needs: [canary.dynamicStableScale]
  after: [aborted or going back to stable]
  changes:
  - [stable ReplicaSet, spec.replicas, fewer]
  - [canary ReplicaSet, spec.replicas, more]
  - [Rollout, 'status\.canary\.weights\.canary\.weight', more]
  - [controller, outcome of the move, unset, the controller keeps reconciling]
  with:
  - [Rollout, 'status\.canary\.weights\.stable\.weight', fewer]
  - [ReplicaSet|controller, .*scale-down.*, unset]

- id: promotes-with-extra-pods
  summary: An update now completes if the canary has more pods than the replicas. Before, it was stuck.
  releases: [v1.9.0]
  pull: 4619
  effect: safer
  needs: [canary.minPodsPerReplicaSet]
  when: [minimum above replicas]
  changes:
  - [Rollout, status.stableRS, stable, canary]

- id: loop-after-late-promotion
  summary: >-
    An update that was stuck with more pods than the replicas now completes. With scaleDownDelaySeconds of 0, the
    controller then keeps reconciling, as it does after any other update.
  releases: [v1.9.0]
  pull: 4619
  unannounced: true
  effect: less safe
  breaks: [controller-loop]
  needs: [canary.minPodsPerReplicaSet]
  after: [updating, minimum above replicas, no scale-down delay]
  changes:
  - [controller, outcome of the move, unset, the controller keeps reconciling]

- id: blue-green-analysis-continues
  summary: A blue-green analysis now continues if a new pod is lost. Before, it ended as successful.
  releases: [v1.8.4, v1.9.0]
  pull: 4604
  effect: safer
  needs: [blueGreen.prePromotionAnalysis or blueGreen.postPromotionAnalysis]
  when: [analyzing, pods unavailable]
  changes:
  - [AnalysisRun, spec.terminate, unset]
  with:
  - [AnalysisRun, 'status\..*', .*, .*]
  - [Rollout, 'status\.blueGreen\.p(re|ost)PromotionAnalysisRunStatus\..*', .*, .*]

- id: experiment-services-deleted
  summary: >-
    An Experiment's Service is now deleted only once its pods are gone, and the status then loses its name. A
    router that still has a weight for it gets a backend without a name.
  releases: [v1.9.0]
  pull: 4310
  effect: changed
  needs: *experiments
  changes:
  - [Experiment, 'status\.templateStatuses\[.*\]\.(serviceName|podTemplateHash)', unset]
  - [TrafficSplit, 'spec\.backends\[.*\]\.service', unset]
  with:
  - [Service, "", unset]
  - [Rollout, 'status\.canary\.weights\.additional.*', unset]

- id: workload-ref-invalid
  summary: >-
    A Rollout whose workloadRef cannot be resolved is now Degraded, with the reason in its status. Before, the
    controller kept failing or panicked.
  releases: [v1.9.0]
  pull: 4208
  unannounced: true
  effect: safer
  needs: [workloadRef]
  changes:
  - [Rollout, status.*message, .*, '.*invalid: (workload of type .*|deployments.apps .* not found|template must be empty.*)']
  - [controller, panic, .*nil pointer dereference, unset]
  with:
  - [controller, outcome of the move, the controller's reconciles keep failing, unset]
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.status', set]

- id: fewer-loops-after-abort
  summary: After some aborts, the controller no longer keeps reconciling.
  releases: [v1.9.0]
  effect: safer
  needs: [canary.trafficRouting.]
  when: [aborted or updating]
  changes:
  - [controller, outcome of the move, the controller keeps reconciling, unset]

- id: step-plugins
  summary: A canary step can now be a plugin.
  releases: [v1.8.0]
  pull: 3521
  effect: changed
  newField: steps.plugin
  needs: [canary.steps.plugin]
  changes:
  - [Rollout, 'spec\..*\.plugin\..*', set]
  - [controller, outcome of the move, the controller rejects the new Rollout as invalid, unset]

- id: range-queries
  summary: A Prometheus metric can now have a rangeQuery.
  releases: [v1.8.0]
  pull: 3704
  effect: changed
  newField: rangeQuery
  needs: [metrics.provider.prometheus]
  changes:
  - [AnalysisRun|AnalysisTemplate, '.*\.rangeQuery\..*', set]

- id: canary-ingress-annotations
  summary: The new field canaryIngressAnnotations adds annotations to NGINX's canary Ingress.
  releases: [v1.8.0]
  pull: 3671
  effect: changed
  newField: canaryIngressAnnotations
  needs: [canary.trafficRouting.nginx]
  changes:
  - [Rollout, '.*\.canaryIngressAnnotations\..*', set]

- id: consecutive-successes
  summary: An AnalysisRun now counts consecutive successes, and a metric can have a consecutiveSuccessLimit.
  releases: [v1.8.0]
  pull: 3970
  effect: changed
  newField: consecutiveSuccessLimit
  needs: [metrics.]
  changes:
  - [AnalysisRun|AnalysisTemplate, '.*\.consecutiveSuccess(Limit)?', set]

- id: max-traffic-weight-stuck
  summary: With a maxTrafficWeight above 100, most changes of the weights no longer happen, even after an abort.
  releases: [v1.8.1]
  pull: 3878
  unannounced: true
  effect: less safe
  breaks: [controller-loop, aborted-traffic, to-nobody, overload]
  needs: [canary.trafficRouting.maxTrafficWeight]
  when: [maximum above 100]
  changes:
  - [Rollout, *weights, kept]
  - [ReplicaSet, spec.replicas, kept]
  - [controller, event TrafficWeightUpdated, unset]
  - [controller, outcome of the move, unset, the controller keeps reconciling]
  - [API requests, Patch ingresses, fewer]
  with:
  - [Rollout, *weights, .*, .*]
  - [ReplicaSet|controller, spec.replicas|.*scale-down.*, .*, .*]

- id: routes-wait-for-stable-pods
  summary: >-
    The routes now change only while the stable version has enough available pods. A new Rollout gets them once its
    first pods are ready.
  releases: [v1.8.1]
  pull: 3878
  effect: changed
  breaks: [overload]
  needs: [canary.trafficRouting.]
  when: [stable pods missing]
  changes:
  - [Rollout, *weights, kept]
  - [controller, event (TrafficWeightUpdated|CanaryMappingWeightUpdate), unset]
  - [controller, outcome of the move, the controller's reconciles keep failing, unset]
  with:
  - [Rollout, *weights, .*, .*]
  - [ReplicaSet, spec.replicas, .*, .*]

- id: restart-ends-reconcile
  summary: An update no longer goes on in the reconcile that has restarted one of its pods.
  releases: [v1.8.3]
  pull: 4221
  effect: safer
  needs: [canary.]
  when: [restarting]
  changes:
  - [Rollout, status.currentStepIndex, fewer]
  - [ReplicaSet, spec.replicas, kept]

- id: status-after-scaling
  summary: >-
    The status now follows the scaling of a ReplicaSet. Before, it could stay outdated, and the next update did not
    always start.
  releases: [v1.8.0]
  effect: changed
  after: [outdated status]
  changes:
  - [Rollout, 'status\.(\w*[rR]eplicas|currentPodHash)', updated]
  with:
  - [Rollout, 'status\.(\w*[rR]eplicas|phase|message|conditions.*)', .*, .*]
  - [ReplicaSet, '.*/ephemeral-metadata|.*scale-down-deadline', updated]

- id: retry-after-failed-analysis
  summary: >-
    A retry during the scale-down delay can now start a new background analysis. Before, the failed one aborted the
    update again.
  releases: [v1.8.0]
  effect: changed
  needs: [canary.analysis]
  when: [aborted, scale-down pending]
  moves: [retry]
  changes:
  - [Rollout, status.canary.currentBackgroundAnalysisRunStatus.status, Failed, Running|Successful]
  with:
  - [Rollout, status.abort, "true", unset]

- id: no-stable-pod-between-updates
  summary: An update that replaces a paused one can now go on without briefly scaling the stable version up.
  releases: [v1.8.0]
  effect: changed
  needs: [canary.steps.pause]
  when: [paused, stable pods missing]
  moves: [update]
  changes:
  - [controller, created Pod of .*, unset]

- id: promoted-pause-condition
  summary: Pausing a promoted Rollout during a scale-down delay no longer changes its condition Progressing.
  releases: [v1.8.0]
  effect: changed
  when: [promoted, scale-down pending]
  moves: [pause]
  changes:
  - [Rollout, 'status\.conditions\[Progressing\]\.(reason|status)', kept]

- id: measurements-trimmed
  summary: measurementRetention now also trims the measurements of some metrics with arguments.
  releases: [v1.8.0]
  effect: changed
  needs: [metrics.]
  when: [analyzing]
  moves: [wait]
  changes:
  - [AnalysisRun, '.*\.measurements\[0\]\.startedAt', \d+ h ago, TIME]
  with:
  - [AnalysisRun, '.*\.measurements\[\d+\]\..*', .*, .*]

- id: no-patch-after-conflict
  summary: The controller no longer patches a ReplicaSet whose update has had a conflict.
  releases: [v1.8.0]
  effect: changed
  changes:
  - [API requests, Patch replicasets|Update replicasets with status 409, fewer]

- id: analysis-in-fast-rollback
  summary: A rollback during the scale-down delay can now start a pre-promotion analysis, and ends it at once.
  releases: [v1.8.0]
  effect: changed
  needs: [blueGreen.prePromotionAnalysis]
  when: [scale-down pending]
  moves: [roll back]
  changes:
  - [Rollout, status.blueGreen.prePromotionAnalysisRunStatus.message, unset, Run Terminated]
  with:
  - [Rollout, 'status\.blueGreen\.prePromotionAnalysisRunStatus\..*', set]
  - [AnalysisRun, "", set]
  - [scripted endpoint, /.*, .*, .*]

- id: plugin-experiment-weights
  summary: An experiment step may now have weights with a router plugin. With other routers, only the error's text differs.
  releases: [v1.8.0]
  effect: changed
  needs: [canary.steps.experiment]
  when: [invalid]
  changes:
  - [Rollout, status.*message, '.*weight is only available for TrafficRouting with SMI, ALB, and Istio.*', .*]
  with:
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.status', unset]

- id: subsets-wait-for-pods
  summary: A DestinationRule now selects a version only once its pods are available.
  releases: [v1.8.0]
  pull: 3602
  effect: safer
  needs: [canary.trafficRouting.istio]
  when: [pods unavailable, subsets]
  changes:
  - [DestinationRule, .*rollouts-pod-template-hash, canary, .*]
  - [DestinationRule, .*rollouts-pod-template-hash|.*/managed-by-rollouts, kept]
  - [controller, event UpdatedDestinationRule, unset]

- id: invalid-spec-backoff
  summary: The controller now retries an invalid Rollout with a backoff, and so notices a restored object sooner.
  releases: [v1.8.0]
  pull: 4005
  effect: changed
  when: [invalid]
  changes:
  - [controller, outcome of the move, unset|.* keeps reconciling, .* keep failing|.* rejects the new Rollout.*]
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.message', .*not found.*, unset]
  with:
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.status', unset]

- id: earlier-replicaset
  summary: >-
    The controller now creates the ReplicaSet of a new version at the start of a reconcile, before it acts
    on anything else.
  releases: [v1.8.0]
  pull: 3657
  unannounced: true
  effect: changed
  moves: [create, update, roll back, revert]
  changes:
  - [controller, event NewReplicaSetCreated, set]
  - [canary ReplicaSet, "", set]
  - [Rollout, 'status\.conditions\[Progressing\]\.reason', NewReplicaSetCreated, \(waits for pods\)]
  - [Rollout, status.updatedReplicas, set]
  with:
  - [Rollout, 'status\.(replicas|HPAReplicas|updatedReplicas)', more]

- id: ephemeral-metadata-order
  summary: >-
    Ephemeral metadata now goes to a ReplicaSet's template before it goes to the pods, and is removed from the
    template again.
  releases: [v1.8.0]
  pull: 3975
  effect: changed
  needs: *ephemeral
  changes:
  - [ReplicaSet, 'spec\.template\.metadata\.(labels|annotations)\.[^./]*', unset]
  with:
  - [ReplicaSet, status.fullyLabeledReplicas, more]

- id: managed-routes-removed
  summary: Header and mirror routes are now removed while the canary has no available pod.
  releases: [v1.8.0]
  pull: 3898
  effect: safer
  needs: [canary.steps.setHeaderRoute or canary.steps.setMirrorRoute]
  when: [no canary pod]
  changes:
  - [VirtualService, spec.http, unset]
  - [ApisixRoute, "", unset]
  - [Ingress, 'metadata\.annotations\..*/conditions\..*', unset]
  with:
  - [VirtualService, 'spec\.http\[.*', unset]
  - [Ingress, 'metadata\.annotations\..*(/actions\..*|managed-alb-annotations)|spec\.rules.*', .*, .*]

- id: foreign-annotations-kept
  summary: Annotations that others have added to NGINX's canary Ingress now stay. Before, they were removed.
  releases: [v1.8.0]
  pull: 3806
  effect: changed
  needs: [canary.trafficRouting.nginx]
  moves: [patch, resync]
  changes:
  - [Ingress, 'metadata\.annotations\.example\.com/.*', set]

- id: workload-ref-fails
  summary: >-
    A Rollout whose workloadRef cannot be resolved now makes each reconcile fail. Before, its status gave the reason.
  releases: [v1.8.0]
  effect: less safe
  breaks: [controller-error-loop, controller-panic]
  needs: [workloadRef]
  when: [invalid]
  changes:
  - [Rollout, status.*message, '.*invalid: (workload of type .*|deployments.apps .* not found|template must be empty.*)', .*]
  with:
  - [Rollout, 'status\.conditions\[InvalidSpec\]\.status', unset]

- id: no-loop-when-paused
  summary: Pausing a promoted Rollout after its progress deadline no longer makes the controller keep reconciling.
  releases: [v1.8.0]
  effect: safer
  when: [promoted]
  moves: [pause]
  changes:
  - [controller, outcome of the move, the controller keeps reconciling, unset]

- id: no-deadline-when-paused
  summary: The progress deadline no longer applies while a Rollout is paused.
  releases: [v1.8.0]
  pull: 3711
  effect: changed
  when: [paused]
  moves: [wait]
  changes:
  - [Rollout, 'status\.conditions\[Progressing\]\.lastUpdateTime', TIME, \d+ h ago]

- id: single-named-route
  summary: A VirtualService whose only route has a name now gets its weights, although the Rollout does not list it.
  releases: [v1.8.0]
  pull: 4055
  effect: safer
  needs: [canary.trafficRouting.istio]
  when: [no listed route]
  changes:
  - [controller, event Updated VirtualService, set]
  - [VirtualService, 'spec\.http\[.*\]\.route\[canary\]\.weight', more]
  with:
  - [VirtualService, 'spec\.http\[.*\]\.route\[stable\]\.weight', fewer]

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
  when: [scale-down pending]
  moves: [wait]
  changes: &loop
  - [guards, controller-loop, unset, the controller keeps reconciling]

- id: loop-without-scale-down-delay
  summary: With scaleDownDelaySeconds of 0, the controller keeps reconciling after an update.
  releases: [v1.7.0]
  effect: in both versions
  needs: [canary.scaleDownDelaySeconds or blueGreen.scaleDownDelaySeconds]
  when: [no scale-down delay]
  changes: *loop

- id: loop-after-abort
  summary: After an abort, the selector of the canary Service can keep changing until the canary is scaled down.
  releases: [v1.7.0]
  pull: 4442
  effect: in both versions
  needs: [canary.trafficRouting.]
  when: [updating or aborted]
  changes:
  - [guards, controller-loop, unset, .* rewrites its (Service|Ingress)]

- id: loop-after-inconclusive-analysis
  summary: After an inconclusive blue-green analysis, the status can keep changing.
  releases: [v1.7.0]
  effect: in both versions
  needs: [blueGreen.prePromotionAnalysis or blueGreen.postPromotionAnalysis]
  when: [updating]
  changes:
  - [guards, controller-loop, unset, .* rewrites its Rollout]

- id: inconclusive-skips-pause
  summary: If a background analysis is inconclusive when an update reaches a pause step, the update passes that pause.
  releases: [v1.7.0]
  effect: in both versions
  needs: [canary.analysis, canary.steps.pause]
  when: [paused]
  changes:
  - [guards, skipped-pause, unset, the update passes the pause .*]

- id: abort-keeps-traffic
  summary: With dynamicStableScale, an aborted version can keep part of the traffic (upstream issues 4841 and 4898).
  releases: [v1.9.0]
  effect: in both versions
  needs: [canary.dynamicStableScale]
  after: [aborted]
  changes:
  - [guards, aborted-traffic, unset, the .* version .*]

- id: nginx-without-stable-pods
  summary: >-
    At the maximum weight, dynamicStableScale scales the stable version to 0. NGINX then fails all requests, because
    the stable Service has no endpoint.
  releases: [v1.7.0]
  effect: in both versions
  needs: [canary.dynamicStableScale, canary.trafficRouting.nginx]
  when: [updating]
  changes:
  - [guards, to-nobody, unset, 100 % .*]

- id: experiment-pods-after-abort
  summary: After an abort, the pods of an Experiment get traffic until their scale-down, if a Service selects them.
  releases: [v1.7.0]
  effect: in both versions
  needs: [canary.steps.experiment]
  after: [aborted, no canary pod]
  changes:
  - [guards, aborted-traffic, unset, the aborted version keeps .*]

- id: alb-without-annotations
  summary: With managedRoutes, the controller panics on an ALB Ingress that has no annotations.
  releases: [v1.7.0]
  effect: in both versions
  needs: [canary.trafficRouting.alb, canary.trafficRouting.managedRoutes]
  changes:
  - [guards, controller-panic, unset, .*assignment to entry in nil map]
