# Public bug reports and the drill cells that reproduce them. `bad` and `good` are the affected
# and unaffected versions according to the report. `make track-record` generates
# results/track-record.md from this file and the committed recordings. The page opens with the ten
# runs that are `featured`.
issues:
# Argo Rollouts
- url: https://github.com/argoproj/argo-rollouts/issues/3941
  about: a rollback inside rollbackWindow skips to the last weight and sends all traffic to the first available pod
  bad: all known releases (open since November 2024)
  good: none known (fix proposed in argoproj/argo-rollouts#4852)
  runs:
  - drill: rollback-versions
    cell: rollback-window[argo-rollouts=v1.7.2,routing=services]
    shows: [exposure, overload]
  - drill: rollback-versions
    cell: rollback-window[argo-rollouts=v1.8.2,routing=services]
    featured: true
    shows: [exposure, overload]
  - drill: rollback-versions
    cell: rollback-window[argo-rollouts=v1.10.1,routing=subsets]
    shows: [exposure, overload]
  - drill: rollback-requests
    cell: rollback-window[the incident,argo-rollouts=v1.8.2]
    shows: [exposure, overload, errors]
- url: https://github.com/argoproj/argo-rollouts/issues/4696
  about: a controller upgrade creates a new revision for Rollouts whose pod template did not change
  bad: the upgrade from v1.8.3 to v1.9.0
  good: no fixed release is specified (fix proposed in argoproj/argo-rollouts#4755)
  source: only some Rollouts are affected. Every template hash changes, but the controller still finds a ReplicaSet with an equal template (utils/replicaset/replicaset.go:68, v1.9.2). It creates a new revision only if the templates differ, because of preferred anti-affinity or an edited ReplicaSet
  runs:
  - drill: rollouts-noop
    cell: upgrade-noop[1.8 to 1.9 and back]
    featured: true
    shows: [fleet under v1.9.2, drill/canary-paused, drill/edited, drill/preferred, disturbed]
  - drill: rollouts-noop
    cell: upgrade-noop[1.9 to 1.10]
    shows: [fleet under v1.10.1, disturbed]
- url: https://github.com/argoproj/argo-rollouts/issues/3724
  about: if a blue-green preview loses a pod, its prePromotionAnalysis is terminated and counts as successful, so the preview is promoted
  bad: up to v1.8.3
  good: v1.8.4 and v1.9.0
  runs:
  - drill: rollouts-reports
    cell: rollout[3724 a preview loses its pod,argo-rollouts=v1.7.2]
    shows: [analysis-2, active, abort]
  - drill: rollouts-reports
    cell: rollout[3724 a preview loses its pod,argo-rollouts=v1.8.3]
    featured: true
    shows: [analysis-2, active, abort]
  - drill: rollouts-reports
    cell: rollout[3724 a preview loses its pod,argo-rollouts=v1.9.2]
    shows: [analysis-2, active, abort]
- url: https://github.com/argoproj/argo-rollouts/issues/5006
  about: in the first update after pingPong is enabled, the stable Service also selects canary pods, so the canary gets 33 % of traffic at a weight of 20
  bad: version not specified
  good: none known (fix proposed in argoproj/argo-rollouts#4994)
  runs:
  - drill: rollouts-reports
    cell: rollout[5006 ping-pong,argo-rollouts=v1.7.2]
    shows: [stable-to, overload]
  - drill: rollouts-reports
    cell: rollout[5006 ping-pong,argo-rollouts=v1.10.1]
    shows: [stable-to, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/4607
  about: idle stable pods lower the average utilization, so the HPA does not react to an overloaded canary
  bad: version not specified
  good: none known
  runs:
  - drill: rollouts-reports
    cell: rollout[4607 a diluted average,argo-rollouts=v1.9.2]
    shows: [desired, usage]
- url: https://github.com/argoproj/argo-rollouts/issues/3910
  about: canary steps mix indefinite pauses with pauses whose duration has no unit, which means seconds
  bad: none (a usage question about v1.7.2, not a bug)
  good: all
  runs:
  - drill: rollouts-reports
    cell: rollout[3910 pauses,argo-rollouts=v1.7.2]
    shows: [steps, paused]
- url: https://github.com/argoproj/argo-rollouts/issues/4709
  about: the controller splits a VirtualService name at its first dot and treats the next part as the namespace
  bad: up to v1.9
  good: v1.10
  source: the fix splits at the last dot instead. As a result, name.namespace.svc.cluster.local works up to v1.9 but not in v1.10 (utils/istio/istio.go:40, v1.10.1)
  runs:
  - drill: rollouts-reports
    cell: upgrade-noop[4709 names]
    shows: [fleet under v1.10.1, shop/long]
- url: https://github.com/argoproj/argo-rollouts/issues/4841
  about: with dynamicStableScale and minPodsPerReplicaSet, an abort neither lowers the canary weight nor scales the canary down
  bad: v1.9.0
  good: v1.8.3
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4841 dynamic with least pods,argo-rollouts=v1.8.3]
    shows: [weights, canary-sizes, final-weight]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4841 dynamic with least pods,argo-rollouts=v1.9.2]
    shows: [weights, canary-sizes, final-weight]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4841 dynamic with least pods,argo-rollouts=v1.10.1]
    shows: [weights, canary-sizes, final-weight]
- url: https://github.com/argoproj/argo-rollouts/issues/4898
  about: with dynamicStableScale and an explicit abortScaleDownDelaySeconds, an abort deadlocks and the canary keeps traffic
  bad: v1.9.0 and later
  good: no fixed release is specified (fixed in argoproj/argo-rollouts#4900)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4898 dynamic with a delay,argo-rollouts=v1.8.3]
    shows: [weights, canary-sizes, stable-sizes, final-weight]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4898 dynamic with a delay,argo-rollouts=v1.9.2]
    featured: true
    shows: [weights, canary-sizes, stable-sizes, final-weight]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4898 dynamic with a delay,argo-rollouts=v1.10.1]
    shows: [weights, canary-sizes, stable-sizes, final-weight]
- url: https://github.com/argoproj/argo-rollouts/issues/4775
  about: a new revision during a canary points the DestinationRule at a ReplicaSet that has no pods
  bad: v1.9.0
  good: none known (fix proposed in argoproj/argo-rollouts#4838)
  source: the controller does not wait for a ReplicaSet with zero replicas (rollout/trafficrouting/istio/istio.go:362, v1.9.2). Since v1.9, however, it sets the weight to 0 before it switches the subset (rollout/trafficrouting.go:298, v1.9.2), so only proxies with an outdated weight are affected
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third,argo-rollouts=v1.8.3,routing=subsets]
    shows: [canary-to, to-nobody]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third,argo-rollouts=v1.9.2,routing=subsets]
    shows: [canary-to, to-nobody]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third,argo-rollouts=v1.10.1,routing=subsets]
    shows: [canary-to, to-nobody]
- url: https://github.com/argoproj/argo-rollouts/issues/3020
  about: with dynamicStableScale, a rollback sends all traffic to a stable ReplicaSet that has been scaled down
  bad: v1.4.1
  good: 1.4.x, 1.5.x and 1.6.x releases that include argoproj/argo-rollouts#3077
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[3020,argo-rollouts=v1.7.2]
    shows: [weights, size-v1, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[3020,argo-rollouts=v1.9.2]
    shows: [weights, size-v1, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[3020,argo-rollouts=v1.10.1]
    shows: [weights, size-v1, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/3372
  about: with dynamicStableScale, a third revision during a canary sends all traffic to the one remaining stable pod
  bad: 1.6.x
  good: 1.8.x releases that include argoproj/argo-rollouts#3878
  source: since v1.8.1 the stable pod is protected (rollout/trafficrouting.go:266, v1.8.2). The canary Service still switches to the third revision as soon as its first pod is available (rollout/service.go:323, v1.8.2), so that pod gets the traffic of three
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[3372,argo-rollouts=v1.7.2]
    shows: [weights, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[3372,argo-rollouts=v1.8.2]
    shows: [weights, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[3372,argo-rollouts=v1.9.2]
    shows: [weights, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[3372,argo-rollouts=v1.10.1]
    shows: [weights, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/4128
  about: with DestinationRule subsets, an abort has no effect while canary pods are unavailable
  bad: v1.8.1, reportedly since v1.7.3 (argoproj/argo-rollouts#4319 reports v1.8.2)
  good: v1.7.1; no fixed release is specified (argoproj/argo-rollouts#4299)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4128 pods of v2 missing by subsets,argo-rollouts=v1.7.2]
    shows: [abort-weights, overload]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4128 pods of v2 missing by subsets,argo-rollouts=v1.8.2]
    shows: [v2-becomes-ready-again-weights, overload]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4128 pods of v2 missing by subsets,argo-rollouts=v1.8.3]
    shows: [abort-weights, overload]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4128 pods of v2 missing by subsets,argo-rollouts=v1.10.1]
    shows: [abort-weights, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/4626
  about: with DestinationRule subsets, the progress deadline never aborts a canary whose pods stay unavailable
  bad: builds after argoproj/argo-rollouts#4612 (open since February 2026)
  good: none known (fixes proposed in argoproj/argo-rollouts#4823 and argoproj/argo-rollouts#4962)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4626 the deadline by subsets,argo-rollouts=v1.7.2]
    shows: [abort-events, final-phase]
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4626 the deadline by subsets,argo-rollouts=v1.8.2]
    featured: true
    shows: [abort-events, final-phase]
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4626 the deadline by subsets,argo-rollouts=v1.8.3]
    shows: [abort-events, final-phase]
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4626 the deadline by subsets,argo-rollouts=v1.9.2]
    shows: [abort-events, final-phase]
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4626 the deadline by subsets,argo-rollouts=v1.10.1]
    shows: [abort-events, final-phase]
- url: https://github.com/argoproj/argo-rollouts/pull/4612
  about: a rollback inside rollbackWindow during a paused canary applies the last step's weight with only the first step's pod count
  bad: builds before this pull request was merged in February 2026
  good: version not specified
  source: "v1.9 fixes the order and switches the subset before the weight (rollout/trafficrouting/istio/istio.go:380, v1.9.2). The overload remains: the rollback still gets the last step's weight with the first step's pod count (rollout/trafficrouting.go:252, v1.9.2)"
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[4612,argo-rollouts=v1.8.3]
    shows: [weights, to-nobody, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[4612,argo-rollouts=v1.9.2]
    featured: true
    shows: [weights, to-nobody, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[4612,argo-rollouts=v1.10.1]
    shows: [weights, to-nobody, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/4534
  about: a third revision during a canary scales down the second revision immediately, ignoring scaleDownDelaySeconds
  bad: version not specified (open since November 2025)
  good: none known (fix proposed in argoproj/argo-rollouts#4645)
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third,argo-rollouts=v1.8.2,routing=services]
    shows: [weights, canary-to, size-v2]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third,argo-rollouts=v1.10.1,routing=services]
    shows: [weights, canary-to, size-v2]
- url: https://github.com/argoproj/argo-rollouts/issues/4390
  about: if a stable pod is missing, a third revision leaves the canary subset pointing at the second revision while that revision is scaled down
  bad: version not specified (reported in August 2025)
  good: version not specified (the issue is closed)
  source: v1.8.3 to v1.8.5 are affected, because they skip the DestinationRule update without an error (rollout/trafficrouting/istio/istio.go:332, v1.8.3). In v1.8.2 and since v1.9, the reconcile stops there, before any pod is removed
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third with a stable pod missing,argo-rollouts=v1.8.2,routing=subsets]
    shows: [weights, canary-to, to-nobody]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third with a stable pod missing,argo-rollouts=v1.8.3,routing=subsets]
    shows: [weights, canary-to, to-nobody]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third with a stable pod missing,argo-rollouts=v1.9.2,routing=subsets]
    shows: [weights, canary-to, to-nobody]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third with a stable pod missing,argo-rollouts=v1.10.1,routing=subsets]
    shows: [weights, canary-to, to-nobody]
- url: https://github.com/argoproj/argo-rollouts/issues/4458
  about: with replicaProgressThreshold, the steps proceed but the final promotion waits for every pod
  bad: a development build before v1.9.0
  good: none known
  source: no release is affected. v1.8 does not have the field, and v1.9 also applies the threshold to the promotion (rollout/sync.go:952, v1.9.2)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4458 half of the pods at the end,argo-rollouts=v1.8.3]
    shows: [weights, the-others-become-ready-weights, missing]
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4458 half of the pods at the end,argo-rollouts=v1.9.2]
    shows: [weights, promote-past-the-pause-weights, missing]
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4458 half of the pods at the end,argo-rollouts=v1.10.1]
    shows: [weights, promote-past-the-pause-weights, missing]
  - drill: rollouts-catalogue-a
    cell: canary-progress[two pods are enough,argo-rollouts=v1.9.2]
    shows: [promotion, missing]
- url: https://github.com/argoproj/argo-rollouts/issues/4424
  about: with dynamicStableScale and more canary pods than replicas, promote --full sets a canary weight above 100
  bad: version not specified (open since August 2025)
  good: none known (fix proposed in argoproj/argo-rollouts#4425)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-promote[issue 4424 more pods than replicas,argo-rollouts=v1.8.2]
    shows: [weights, promotion]
  - drill: rollouts-catalogue-a
    cell: canary-promote[issue 4424 more pods than replicas,argo-rollouts=v1.10.1]
    shows: [weights, promotion]
- url: https://github.com/argoproj/argo-rollouts/issues/1681
  about: promote --full sends all traffic to a ReplicaSet whose pods are not ready
  bad: version not specified (reported in December 2021)
  good: releases that include argoproj/argo-rollouts#1683
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-promote[issue 1681 dynamic while it scales,argo-rollouts=v1.7.2]
    shows: [weights, stable-sizes, overload]
  - drill: rollouts-catalogue-a
    cell: canary-promote[issue 1681 dynamic while it scales,argo-rollouts=v1.10.1]
    shows: [weights, stable-sizes, overload]
  - drill: rollouts-catalogue-a
    cell: canary-promote[while it scales,argo-rollouts=v1.10.1,command=promote-full]
    shows: [weights, stable-sizes, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/4566
  about: if minPodsPerReplicaSet is greater than replicas, an update never finishes
  bad: v1.8.3
  good: no fixed release is specified (fixed in argoproj/argo-rollouts#4570)
  source: v1.9 promotes even with more pods than replicas (rollout/sync.go:951, v1.9.2). v1.10 caps the pod count at replicas (utils/replicaset/canary.go:357, v1.10.1)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 4570 one replica and two pods,argo-rollouts=v1.7.2]
    shows: [canary-sizes, final-phase, promotion]
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 4570 one replica and two pods,argo-rollouts=v1.8.3]
    shows: [canary-sizes, final-phase, promotion]
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 4570 one replica and two pods,argo-rollouts=v1.9.2]
    shows: [canary-sizes, final-phase, promotion]
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 4570 one replica and two pods,argo-rollouts=v1.10.1]
    shows: [canary-sizes, final-phase, promotion]
- url: https://github.com/argoproj/argo-rollouts/issues/3284
  about: maxSurge is ignored with traffic routing, so half of the pods start at the same time
  bad: all versions, by design (argoproj/argo-rollouts#3397 reports v1.6.5)
  good: none
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 3284 maxSurge paces nothing routed,argo-rollouts=v1.7.2]
    shows: [update-to-v2-v2, canary-sizes]
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 3284 maxSurge paces nothing routed,argo-rollouts=v1.10.1]
    shows: [update-to-v2-v2, canary-sizes]
  - drill: rollouts-catalogue-a
    cell: canary-sizes[basic canary with a surge only,argo-rollouts=v1.10.1]
    shows: [update-to-v2-v2, canary-sizes]
- url: https://github.com/argoproj/argo-rollouts/issues/3681
  about: with dynamicStableScale, stable pods are removed as soon as the weight is set to 100, before the proxies receive the change
  bad: all versions, by design
  good: none known (argoproj/argo-rollouts#4854 proposes a delay)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 3681 no pod of v1 at weight 100,argo-rollouts=v1.7.2]
    shows: [v2-becomes-ready-weights, v2-becomes-ready-v1]
  - drill: rollouts-catalogue-a
    cell: canary-sizes[issue 3681 no pod of v1 at weight 100,argo-rollouts=v1.10.1]
    shows: [v2-becomes-ready-weights, v2-becomes-ready-v1]
- url: https://github.com/argoproj/argo-rollouts/issues/3774
  about: after an abort and a retry, the next abort scales down the canary immediately, ignoring abortScaleDownDelaySeconds
  bad: v1.7.1
  good: version not specified (closed as a duplicate)
  source: v1.7.2 is not affected. When v1.7.1 resolved an update conflict, it copied the deadline annotation from the labels, so the value was empty (rollout/controller.go:990)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 3774 abort and retry and abort,argo-rollouts=v1.7.2]
    shows: [abort-status, canary-sizes, abort-delay-again]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 3774 abort and retry and abort,argo-rollouts=v1.10.1]
    shows: [abort-status, canary-sizes, abort-delay-again]
- url: https://github.com/argoproj/argo-rollouts/issues/3078
  about: the canary Service's selector flaps after an abort
  bad: version not specified (open since October 2023)
  good: none known (fix proposed in argoproj/argo-rollouts#4442)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[abort,argo-rollouts=v1.7.2]
    shows: [abort-switches]
  - drill: rollouts-catalogue-a
    cell: canary-abort[abort,argo-rollouts=v1.10.1]
    shows: [abort-switches]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 3078 zero keeps a first scale,argo-rollouts=v1.8.2]
    shows: [abort-switches, restless]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 3078 zero keeps a first scale,argo-rollouts=v1.10.1]
    shows: [abort-switches, restless]
  - drill: rollouts-catalogue-a
    cell: canary-abort[zero keeps nothing,argo-rollouts=v1.10.1]
    shows: [switches, unwritten]
- url: https://github.com/argoproj/argo-rollouts/issues/1841
  about: abortScaleDownDelaySeconds of 0 is documented to keep the canary pods, but they are removed immediately
  bad: v1.1.1
  good: none (a maintainer states that this is expected without setCanaryScale)
  source: setCanaryScale keeps the pods only if it is the first step, because an abort resets the Rollout to that step (rollout/canary.go:407, v1.8.2)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[zero keeps nothing,argo-rollouts=v1.8.2]
    shows: [canary-sizes]
  - drill: rollouts-catalogue-a
    cell: canary-abort[zero keeps nothing,argo-rollouts=v1.10.1]
    shows: [canary-sizes]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 3078 zero keeps a first scale,argo-rollouts=v1.10.1]
    shows: [canary-sizes]
  - drill: rollouts-catalogue-a
    cell: canary-abort[zero keeps no later scale,argo-rollouts=v1.10.1]
    shows: [canary-sizes]
- url: https://github.com/argoproj/argo-rollouts/issues/3304
  about: a blue-green rollback inside rollbackWindow never becomes active
  bad: open since January 2024 (v1.3.3, which has no rollbackWindow, is not affected)
  good: none known
  source: v1.10 is not affected, because it fast-tracks such a rollback (rollout/sync.go:954, v1.10.1)
  runs:
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.7.2]
    shows: [active, stable, promotions]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.8.3]
    shows: [active, stable, promotions]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.9.2]
    featured: true
    shows: [active, stable, promotions, stuck]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.10.1]
    shows: [active, stable, promotions, stuck]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304 with promote --full,argo-rollouts=v1.9.2]
    shows: [active, promotions]
- url: https://github.com/argoproj/argo-rollouts/issues/2939
  about: a rollback inside rollbackWindow to a ReplicaSet that is still running goes through all steps and rescales that ReplicaSet
  bad: v1.5.1
  good: 1.6.x releases that include argoproj/argo-rollouts#2953
  runs:
  - drill: rollback-controls
    cell: rollback-window[old ReplicaSet running,argo-rollouts=v1.8.2]
    shows: [weights, canary-sizes]
- url: https://github.com/argoproj/argo-rollouts/issues/4552
  about: changing replicas during a blue-green update resizes the active ReplicaSet before the promotion
  bad: v1.8.1 and later
  good: none known
  runs:
  - drill: rollouts-catalogue-b
    cell: blue-green[4552,argo-rollouts=v1.7.2]
    shows: [active, size-v1, size-v2, missing]
  - drill: rollouts-catalogue-b
    cell: blue-green[4552,argo-rollouts=v1.8.2]
    shows: [active, size-v1, size-v2, missing]
  - drill: rollouts-catalogue-b
    cell: blue-green[4552,argo-rollouts=v1.10.1]
    shows: [active, size-v1, size-v2, missing]
- url: https://github.com/argoproj/argo-rollouts/issues/3884
  about: if the Rollout lists no routes, the controller does not update a VirtualService whose only route has a name
  bad: version not specified (reported in October 2024)
  good: v1.9.0 according to argoproj/argo-rollouts#4741, which lists v1.8.3 and v1.8.4 as affected (fixed in argoproj/argo-rollouts#4055)
  source: v1.8.3 already has the fix (rollout/trafficrouting/istio/istio.go:915, v1.8.3), and v1.8.2 does not
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055,argo-rollouts=v1.7.2]
    shows: [weights]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055,argo-rollouts=v1.8.2]
    shows: [weights]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055,argo-rollouts=v1.8.3]
    shows: [weights]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055,argo-rollouts=v1.9.2]
    shows: [weights]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055,argo-rollouts=v1.10.1]
    shows: [weights]
- url: https://github.com/argoproj/argo-rollouts/issues/4741
  about: if the Rollout lists no routes and the VirtualService has several named routes, the controller updates none of them and reports no error
  bad: v1.9.0
  good: none known
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055 with a managed route,argo-rollouts=v1.8.3]
    shows: [weights, promotions]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055 with a managed route,argo-rollouts=v1.9.2]
    shows: [weights, promotions]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4055 with a managed route,argo-rollouts=v1.10.1]
    shows: [weights, promotions]
- url: https://github.com/argoproj/argo-rollouts/issues/4486
  about: a setHeaderRoute step has no effect if it runs before any canary pod exists
  bad: v1.8.3
  good: v1.7.2
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-routing[managed route,argo-rollouts=v1.7.2,header=first]
    shows: [header, header-at-pause]
  - drill: rollouts-catalogue-b
    cell: canary-routing[managed route,argo-rollouts=v1.8.3,header=first]
    shows: [header, header-at-pause]
  - drill: rollouts-catalogue-b
    cell: canary-routing[managed route,argo-rollouts=v1.9.2,header=first]
    shows: [header, header-at-pause]
  - drill: rollouts-catalogue-b
    cell: canary-routing[managed route,argo-rollouts=v1.10.1,header=first]
    shows: [header, header-at-pause]
- url: https://github.com/argoproj/argo-rollouts/issues/4716
  about: a managed route is permanently removed if the canary pods restart during a later pause
  bad: version not specified (reported in May 2026)
  good: version not specified (closed as a duplicate of argoproj/argo-rollouts#4561)
  source: the cause differs from that of argoproj/argo-rollouts#4561. The controller removes managed routes while no canary pod is available (rollout/trafficrouting.go:217, v1.8.2), and only the route's own step creates it
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-routing[4716,argo-rollouts=v1.7.2]
    shows: [header, header-at-pause]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4716,argo-rollouts=v1.8.2]
    shows: [header, header-at-pause]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4716,argo-rollouts=v1.10.1]
    shows: [header, header-at-pause]
- url: https://github.com/argoproj/argo-rollouts/issues/4561
  about: while a stable pod is missing, a setHeaderRoute step completes without creating its route
  bad: releases that include argoproj/argo-rollouts#3878 (open since December 2025)
  good: none known (fixes proposed in argoproj/argo-rollouts#4562 and argoproj/argo-rollouts#4697)
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-routing[4561,argo-rollouts=v1.7.2]
    shows: [header, header-at-pause, steps]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4561,argo-rollouts=v1.8.2]
    shows: [header, header-at-pause, steps]
  - drill: rollouts-catalogue-b
    cell: canary-routing[4561,argo-rollouts=v1.10.1]
    shows: [header, header-at-pause, steps]
- url: https://github.com/argoproj/argo-rollouts/issues/3617
  about: a third revision during a canary leaves the second revision's managed route pointing at a Service without pods
  bad: version not specified
  good: releases that include argoproj/argo-rollouts#3898
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-routing[3617,argo-rollouts=v1.7.2]
    shows: [header, canary-to]
  - drill: rollouts-catalogue-b
    cell: canary-routing[3617,argo-rollouts=v1.8.2]
    shows: [header, canary-to]
  - drill: rollouts-catalogue-b
    cell: canary-routing[3617,argo-rollouts=v1.10.1]
    shows: [header, canary-to]
- url: https://github.com/argoproj/argo-rollouts/issues/4847
  about: an HPA with an external metric counts the extra canary pods as part of the Rollout's size
  bad: all known releases (open since July 2026)
  good: none known (fix proposed in argoproj/argo-rollouts#4868)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-autoscaled[issue 4847 a canary pod is adopted,argo-rollouts=v1.7.2]
    shows: [replicas, excess]
  - drill: rollouts-catalogue-a
    cell: canary-autoscaled[issue 4847 a canary pod is adopted,argo-rollouts=v1.10.1]
    shows: [replicas, excess]
- url: https://github.com/argoproj/argo-rollouts/issues/4261
  about: a Rollout with spec.paused does not scale until it is resumed
  bad: open; v1.7 to v1.10 have the same code
  good: none known (fix proposed in argoproj/argo-rollouts#5019)
  runs:
  - drill: rollouts-reports
    cell: rollout[4261 scaled while paused,argo-rollouts=v1.8.2]
    shows: [size-v1, missing, stuck]
- url: https://github.com/argoproj/argo-rollouts/issues/4890
  about: a weighted Experiment leaves route destinations with a weight and an empty host, so their traffic is lost
  bad: open since July 2026
  good: none known
  runs:
  - drill: rollouts-reports
    cell: rollout[4890 a weighted experiment,argo-rollouts=v1.8.2]
    shows: [experiment-pods, overload, to-nobody]
- url: https://github.com/argoproj/argo-rollouts/issues/2824
  about: after a failed prePromotionAnalysis, a retry starts no new analysis and is aborted again
  bad: v0.9.3 to v1.5.0, including duplicate reports
  good: none known
  runs:
  - drill: rollouts-reports
    cell: rollout[2824 retry,argo-rollouts=v1.8.2]
    shows: [abort, active, stuck]
  - drill: rollouts-reports
    cell: rollout[2824 retry,argo-rollouts=v1.10.1]
    shows: [abort, active, stuck]
- url: https://github.com/argoproj/argo-rollouts/issues/1760
  about: without trafficRouting, the stable Service selects only the old pods, which get all traffic while they are scaled down
  bad: v1.1.0 (open)
  good: none known
  runs:
  - drill: rollouts-reports
    cell: rollout[1760 no router,argo-rollouts=v1.8.2]
    shows: [size-v1, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/3565
  about: one apply that changes both the image and the replicas scales the stable version to zero and back
  bad: v1.6.5 (open)
  good: none known
  runs:
  - drill: rollouts-reports
    cell: rollout[3565 image and replicas,argo-rollouts=v1.8.2]
    featured: true
    shows: [size-v1, to-nobody]
- url: https://github.com/argoproj/argo-rollouts/issues/3850
  about: a canary is promoted although its background analysis was inconclusive
  bad: up to v1.8.1
  good: v1.8.2
  runs:
  - drill: rollouts-reports
    cell: rollout[3850 inconclusive,argo-rollouts=v1.7.2]
    shows: [stable, ignored-analysis]
  - drill: rollouts-reports
    cell: rollout[3850 inconclusive,argo-rollouts=v1.8.2]
    shows: [stable, ignored-analysis]
- url: https://github.com/argoproj/argo-rollouts/issues/4463
  about: a changed selector skips the canary steps and leaves the old pods running
  bad: up to v1.8
  good: v1.9.0, where the API server refuses the change
  runs:
  - drill: rollouts-reports
    cell: rollout[4463 a new selector,argo-rollouts=v1.8.2]
    shows: [stuck]
  - drill: rollouts-reports
    cell: rollout[4463 a new selector,argo-rollouts=v1.9.2]
    shows: [stuck]
- url: https://github.com/argoproj/argo-rollouts/issues/4832
  about: the controller panics on a Rollout with antiAffinity whose template has an Exists term on the pod template hash
  bad: up to v1.9
  good: v1.10
  runs:
  - drill: rollouts-reports
    cell: upgrade-noop[4832 anti-affinity]
    featured: true
    shows: [controller-panic]
# Kubernetes
- url: https://github.com/kubernetes/kubernetes/pull/22516
  about: if maxSurge and a percentage maxUnavailable both round to 0, one pod may be unavailable, which is an outage for a single replica
  bad: all versions, by design
  good: none
  runs:
  - drill: deployments
    kubernetes: v1.37.2
    cell: rolling-update[edges,kubernetes=v1.37.2,replicas=1]
    shows: [ceiling, sizes-v1, sizes-v2]
  - drill: single-replica-restart
    kubernetes: v1.37.2
    cell: single-replica-restart[1 percent unavailable,kubernetes=v1.37.2]
    shows: [gap]
- url: https://github.com/kubernetes/kubernetes/issues/66811
  about: a PodDisruptionBudget with minAvailable 1 on a single-replica Deployment blocks a drain forever, because an eviction creates no surge pod
  bad: all versions, by design
  good: none
  runs:
  - drill: evictions
    kubernetes: v1.34.2
    cell: eviction[one pod that must be available,kubernetes=v1.34.2]
    shows: [answers, no-surge, gap]
  - drill: evictions
    kubernetes: v1.37.2
    cell: eviction[one pod that must be available,kubernetes=v1.37.2]
    shows: [answers, no-surge, gap]
  - drill: evictions
    kubernetes: v1.37.2
    cell: eviction[one pod without a budget,kubernetes=v1.37.2]
    shows: [answers, outage, gap]
- url: https://github.com/kubernetes/kubernetes/issues/72320
  about: unready pods cannot be evicted once their PodDisruptionBudget is exhausted, unless unhealthyPodEvictionPolicy is AlwaysAllow
  bad: all versions by default
  good: clusters that use AlwaysAllow (beta since 1.27)
  runs:
  - drill: evictions
    kubernetes: v1.37.2
    cell: eviction[crash loop with IfHealthyBudget,kubernetes=v1.37.2]
    shows: [answers, cause]
  - drill: evictions
    kubernetes: v1.37.2
    cell: eviction[crash loop with AlwaysAllow,kubernetes=v1.37.2]
    shows: [answers]
- url: https://github.com/kubernetes/kubernetes/issues/95498
  about: a Deployment does not count terminating pods, so more than replicas + maxSurge pods can exist during an update
  bad: all versions by default
  good: none
  runs:
  - drill: deployments
    kubernetes: v1.37.2
    cell: rolling-update[lingering,kubernetes=v1.37.2]
    shows: [ceiling, existing, done-early]
- url: https://github.com/kubernetes/kubernetes/issues/72775
  about: an HPA counts the surge pods of a rolling update as load and keeps the higher replica count
  bad: at least up to 1.18
  good: "unknown (fixes: kubernetes/kubernetes#85027 and kubernetes/kubernetes#89465)"
  runs:
  - drill: autoscaled-update
    kubernetes: v1.34.2
    cell: autoscaled-update[below the target,kubernetes=v1.34.2]
    shows: [replicas, excess]
  - drill: autoscaled-update
    kubernetes: v1.37.2
    cell: autoscaled-update[below the target,kubernetes=v1.37.2]
    shows: [replicas, excess]
  - drill: autoscaled-update
    kubernetes: v1.37.2
    cell: autoscaled-update[at the target,kubernetes=v1.37.2]
    shows: [replicas, excess]
- url: https://github.com/kubernetes/kubernetes/issues/137409
  about: with Parallel pod management, a StatefulSet never replaces a broken pod of an older revision
  bad: v1.35.0 to v1.35.3
  good: releases before v1.35.0; v1.35.4 and later 1.35 releases and 1.36, which disable the feature; 1.37, which enables it with a fix
  runs:
  - drill: statefulsets
    kubernetes: v1.34.2
    cell: statefulset-partition[stuck and Parallel,kubernetes=v1.34.2]
    shows: [stuck-pod, rollback-pod, final-completed]
  - drill: statefulsets
    kubernetes: v1.35.0
    cell: statefulset-partition[stuck and Parallel,kubernetes=v1.35.0]
    shows: [stuck-pod, rollback-pod, final-completed]
  - drill: statefulsets
    kubernetes: v1.37.2
    cell: statefulset-partition[stuck and Parallel,kubernetes=v1.37.2]
    shows: [stuck-pod, rollback-pod, final-completed]
- url: https://github.com/kubernetes/kubernetes/issues/86280
  about: requests fail when pods terminate, because the pod's shutdown and its removal from the endpoints run concurrently
  bad: all versions, by design
  good: none (a preStop sleep avoids the failures)
  runs:
  - drill: shutdown
    cell: single-replica-restart[exit at once]
    shows: [lost, errors]
  - drill: shutdown
    cell: single-replica-restart[preStop sleep]
    shows: [lost, errors]
- url: https://github.com/kubernetes/kubernetes/issues/134773
  about: a control plane upgrade restarts the pods of StatefulSets that did not change
  bad: upgrades from v1.33 or older to v1.34.0 or v1.34.1
  good: v1.34.2
  source: revisions are compared byte by byte (pkg/controller/history/controller_history.go:135, v1.34.1), and the template's creationTimestamp is no longer serialized as null. DaemonSets also get a new revision, even in v1.34.2 and later, but keep their pods
  runs:
  - drill: kubernetes-upgrade
    cell: kubernetes-upgrade[1.33.4 to 1.34.0]
    featured: true
    shows: [StatefulSets under kube-controller-manager v1.34.0, DaemonSets under kube-controller-manager v1.34.0, disturbed]
  - drill: kubernetes-upgrade
    cell: kubernetes-upgrade[1.33.4 to 1.34.3]
    shows: [StatefulSets under kube-controller-manager v1.34.3, DaemonSets under kube-controller-manager v1.34.3, disturbed]
- url: https://github.com/kubernetes/kubernetes/issues/66385
  about: applying a manifest that sets replicas removes the pods that the HPA added
  bad: all versions, by design
  good: none (omit replicas from the manifest, but the first apply without it scales to one pod)
  source: without spec.behavior, the HPA at most doubles the replicas in each sync, so it recovers through 6 and 12 replicas
  runs:
  - drill: applies
    cell: autoscaled-apply[field=kept]
    shows: [replicas, overload]
  - drill: applies
    cell: autoscaled-apply[field=removed]
    shows: [replicas, overload]
  - drill: applies
    cell: autoscaled-apply[field=absent]
    shows: [replicas, overload]
- url: https://github.com/kubernetes/kubernetes/issues/89820
  about: two StatefulSets that share a PodDisruptionBudget are updated together, and both lose a pod at the same time
  bad: all versions, by design
  good: none
  source: a PodDisruptionBudget limits evictions, not controllers. Pods that an update removes still count against it
  runs:
  - drill: applies
    cell: shared-budget[one pod each]
    shows: [floor, answer, short]
# Istio
- url: https://github.com/istio/istio/issues/34106
  about: proxy connections to istiod close periodically, which looks like a fault
  bad: all versions, by design
  good: not applicable
  source: istiod closes each connection after 0.9 to 1.1 times the maximum connection age. For 30 minutes that is 27 to 33 minutes, which matches the report
  runs:
  - drill: istiod
    cell: istiod-scale-out[three to six]
    shows: [lives]
- url: https://github.com/istio/istio/issues/57064
  about: a proxy keeps its connection to an istiod replica that disappeared without closing it, and receives no updates
  bad: version not specified
  good: version not specified
  source: the stream's keepalive detects the dead replica after 10 to 40 s. The recorded proxies are simulated, so they would not show a bug in pilot-agent
  runs:
  - drill: istiod-ways
    cell: istiod-mass-eviction[hung]
    shows: [outage, last-outage, without-control-plane]
- url: https://github.com/istio/istio/issues/11181
  about: a new istiod replica gets its share of connections only when existing connections reach their maximum age
  bad: all versions, by design
  good: none
  runs:
  - drill: istiod
    cell: istiod-scale-out[three to six]
    shows: [spread, even-again]
- url: https://github.com/istio/istio/issues/35263
  about: when many proxies reconnect at the same time, istiod's rate limit delays the last ones
  bad: releases with a default limit of 100 requests per second, which is reported as too high, or with no limit
  good: releases with a default limit of 25 requests per second (since istio/istio#37094)
  runs:
  - drill: istiod-incident
    cell: istiod-mass-eviction[the usual limit]
    shows: [outage, last-outage, without-control-plane]
  - drill: istiod-incident
    cell: istiod-mass-eviction[two a second]
    shows: [outage, last-outage, without-control-plane]
