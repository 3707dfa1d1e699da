# Public reports of what controllers do, and the cells of drills that show it. Versions
# are as the reports say them. results/track-record.md is made of this and of the
# committed recordings: `make track-record`.
issues:
# Argo Rollouts
- url: https://github.com/argoproj/argo-rollouts/issues/3941
  about: a rollback inside rollbackWindow skips to the last weight and sends all traffic to the first pod that is available
  bad: open since November 2024, no release is said to be without it
  good: none known (fix proposed in argoproj/argo-rollouts#4852)
  runs:
  - drill: rollback-versions
    cell: rollback-window[argo-rollouts=v1.7.2,routing=services]
    shows: [exposure, overload]
  - drill: rollback-versions
    cell: rollback-window[argo-rollouts=v1.8.2,routing=services]
    shows: [exposure, overload]
  - drill: rollback-versions
    cell: rollback-window[argo-rollouts=v1.10.1,routing=subsets]
    shows: [exposure, overload]
  - drill: rollback-requests
    cell: rollback-window[the incident,argo-rollouts=v1.8.2]
    shows: [exposure, overload, errors]
- url: https://github.com/argoproj/argo-rollouts/issues/4696
  about: an upgrade of the controller gives untouched Rollouts a new revision with the same pod template
  bad: the upgrade from v1.8.3 to v1.9.0
  good: no release is named (fix proposed in argoproj/argo-rollouts#4755)
  source: not all Rollouts. Every hash changes, but a ReplicaSet with an equal template is found again (utils/replicaset/replicaset.go:68, v1.9.2); a new revision comes where templates differ, by preferred anti-affinity or an edit
  runs:
  - drill: rollouts-noop
    cell: upgrade-noop[1.8 to 1.9 and back]
    shows: [fleet under v1.9.2, drill/canary-paused, drill/edited, drill/preferred, disturbed]
  - drill: rollouts-noop
    cell: upgrade-noop[1.9 to 1.10]
    shows: [fleet under v1.10.1, disturbed]
- url: https://github.com/argoproj/argo-rollouts/issues/3724
  about: a preview that loses a pod has its prePromotionAnalysis ended, which counts as a success, and is promoted
  bad: up to v1.8.3
  good: v1.8.4 and v1.9.0
  runs:
  - drill: rollouts-reports
    cell: rollout[3724 a preview loses its pod,argo-rollouts=v1.7.2]
    shows: [analysis-2, active, abort]
  - drill: rollouts-reports
    cell: rollout[3724 a preview loses its pod,argo-rollouts=v1.8.3]
    shows: [analysis-2, active, abort]
  - drill: rollouts-reports
    cell: rollout[3724 a preview loses its pod,argo-rollouts=v1.9.2]
    shows: [analysis-2, active, abort]
- url: https://github.com/argoproj/argo-rollouts/issues/5006
  about: in the first update after pingPong is switched on the stable Service selects the canary too, which gets 33 % at a weight of 20
  bad: no release is named
  good: none known (fix proposed in argoproj/argo-rollouts#4994)
  runs:
  - drill: rollouts-reports
    cell: rollout[5006 ping-pong,argo-rollouts=v1.7.2]
    shows: [stable-to, overload]
  - drill: rollouts-reports
    cell: rollout[5006 ping-pong,argo-rollouts=v1.10.1]
    shows: [stable-to, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/4607
  about: idle stable pods dilute the mean, so that an autoscaler does not answer to a canary that is overloaded
  bad: no release is named
  good: none known
  runs:
  - drill: rollouts-reports
    cell: rollout[4607 a diluted average,argo-rollouts=v1.9.2]
    shows: [desired, usage]
- url: https://github.com/argoproj/argo-rollouts/issues/3910
  about: steps mix pauses without an end and pauses of a bare number, which is seconds
  bad: no fault; asked of v1.7.2
  good: all
  runs:
  - drill: rollouts-reports
    cell: rollout[3910 pauses,argo-rollouts=v1.7.2]
    shows: [steps, paused]
- url: https://github.com/argoproj/argo-rollouts/issues/4709
  about: the name of a VirtualService is cut at its first dot, and what follows is taken for its namespace
  bad: up to v1.9
  good: v1.10
  source: the fix cuts at the last dot, so that name.namespace.svc.cluster.local, which resolves up to v1.9, does not any more (utils/istio/istio.go:40, v1.10.1)
  runs:
  - drill: rollouts-reports
    cell: upgrade-noop[4709 names]
    shows: [fleet under v1.10.1, shop/long]
- url: https://github.com/argoproj/argo-rollouts/issues/4841
  about: an abort with dynamicStableScale and minPodsPerReplicaSet leaves the weight and the canary where they are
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
  about: an abort with dynamicStableScale and a set abortScaleDownDelaySeconds waits for itself
  bad: v1.9.0 and later
  good: no release is named (fixed in argoproj/argo-rollouts#4900)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4898 dynamic with a delay,argo-rollouts=v1.8.3]
    shows: [weights, canary-sizes, stable-sizes, final-weight]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4898 dynamic with a delay,argo-rollouts=v1.9.2]
    shows: [weights, canary-sizes, stable-sizes, final-weight]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 4898 dynamic with a delay,argo-rollouts=v1.10.1]
    shows: [weights, canary-sizes, stable-sizes, final-weight]
- url: https://github.com/argoproj/argo-rollouts/issues/4775
  about: a new revision pushed during a canary points the DestinationRule at a ReplicaSet without pods
  bad: v1.9.0
  good: none known (fix proposed in argoproj/argo-rollouts#4838)
  source: both. A ReplicaSet of no pods is not waited for (rollout/trafficrouting/istio/istio.go:362, v1.9.2), but from v1.9 on the weight is 0 before the subset moves (rollout/trafficrouting.go:298, v1.9.2); what is left is for proxies that have not heard of it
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
  about: a rollback with dynamicStableScale sends all traffic to a stable ReplicaSet that has been scaled down
  bad: v1.4.1
  good: the 1.4, 1.5 and 1.6 lines since argoproj/argo-rollouts#3077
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
  about: a third revision with dynamicStableScale sends all traffic to the one stable pod that is left
  bad: the 1.6 line
  good: the 1.8 line since argoproj/argo-rollouts#3878
  source: the stable pod is spared from v1.8.1 on (rollout/trafficrouting.go:266, v1.8.2); the canary Service still moves to the third version with its first pod (rollout/service.go:323, v1.8.2), which then has the weight of three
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
  about: an abort does nothing while pods of the canary are not available, with subsets of a DestinationRule
  bad: 'v1.8.1, said to be since v1.7.3 (argoproj/argo-rollouts#4319: v1.8.2)'
  good: v1.7.1; no release is named (argoproj/argo-rollouts#4299)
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
  about: with subsets of a DestinationRule the progress deadline never aborts a canary whose pods do not become available
  bad: open since February 2026, after argoproj/argo-rollouts#4612
  good: none known (fixes proposed in argoproj/argo-rollouts#4823 and argoproj/argo-rollouts#4962)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4626 the deadline by subsets,argo-rollouts=v1.7.2]
    shows: [abort-events, final-phase]
  - drill: rollouts-catalogue-a
    cell: canary-progress[issue 4626 the deadline by subsets,argo-rollouts=v1.8.2]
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
  about: a rollback inside rollbackWindow while a canary is paused gives the last weight to pods that the first step asks for
  bad: before its merge of February 2026
  good: no release is named
  source: 'the order is mended from v1.9 on, first the subset and then the weight (rollout/trafficrouting/istio/istio.go:380, v1.9.2), the overload is not: a rollback in the window still gets the last weight with as many pods as the first step asks for (rollout/trafficrouting.go:252, v1.9.2)'
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[4612,argo-rollouts=v1.8.3]
    shows: [weights, to-nobody, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[4612,argo-rollouts=v1.9.2]
    shows: [weights, to-nobody, overload]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[4612,argo-rollouts=v1.10.1]
    shows: [weights, to-nobody, overload]
- url: https://github.com/argoproj/argo-rollouts/issues/4534
  about: a third revision during a canary takes the pods of the second at once, without scaleDownDelaySeconds
  bad: open since November 2025, no release is named
  good: none known (fix proposed in argoproj/argo-rollouts#4645)
  runs:
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third,argo-rollouts=v1.8.2,routing=services]
    shows: [weights, canary-to, size-v2]
  - drill: rollouts-catalogue-b
    cell: canary-superseded[third,argo-rollouts=v1.10.1,routing=services]
    shows: [weights, canary-to, size-v2]
- url: https://github.com/argoproj/argo-rollouts/issues/4390
  about: with a stable pod missing, a third revision leaves the canary subset with the second while its pods go
  bad: August 2025, no release is named
  good: closed, no release is named
  source: v1.8.3 to v1.8.5 do it, where the DestinationRule is skipped without an error (rollout/trafficrouting/istio/istio.go:332, v1.8.3); in v1.8.2 and from v1.9 on the pass ends there, before any pod goes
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
  about: with replicaProgressThreshold the steps go on, and the promotion at the end waits for every pod
  bad: reported of a commit before v1.9.0
  good: none known
  source: no release does so. v1.8 does not have the field, and v1.9 asks for the threshold at the promotion as well (rollout/sync.go:952, v1.9.2)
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
  about: promote --full with dynamicStableScale and more canary pods than replicas gives the canary a weight above 100
  bad: open since August 2025, no release is named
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
  bad: December 2021, no release is named
  good: since argoproj/argo-rollouts#1683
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
  about: minPodsPerReplicaSet above replicas keeps an update from ever ending
  bad: v1.8.3
  good: no release is named (fixed in argoproj/argo-rollouts#4570)
  source: v1.9 promotes with more pods than replicas (rollout/sync.go:951, v1.9.2), v1.10 has no more (utils/replicaset/canary.go:357, v1.10.1)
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
  about: maxSurge paces nothing where traffic is routed, so that half of the pods start at once
  bad: 'all versions, by design (argoproj/argo-rollouts#3397: v1.6.5)'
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
  about: with dynamicStableScale the stable pods go as soon as the weight 100 is written, before proxies know of it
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
  about: after an abort and a retry the next abort takes the canary at once, without abortScaleDownDelaySeconds
  bad: v1.7.1
  good: closed as a duplicate, no release is named
  source: v1.7.2 has it no more. v1.7.1 filled the annotation of the deadline from the labels when it settled a conflict, that is with nothing (rollout/controller.go:990)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 3774 abort and retry and abort,argo-rollouts=v1.7.2]
    shows: [abort-status, canary-sizes, abort-delay-again]
  - drill: rollouts-catalogue-a
    cell: canary-abort[issue 3774 abort and retry and abort,argo-rollouts=v1.10.1]
    shows: [abort-status, canary-sizes, abort-delay-again]
- url: https://github.com/argoproj/argo-rollouts/issues/3078
  about: the selector of the canary Service goes to and fro after an abort
  bad: open since October 2023, no release is named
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
  about: abortScaleDownDelaySeconds of 0 is said to keep the canary, and takes it at once
  bad: v1.1.1
  good: none (expected without setCanaryScale, by a maintainer)
  source: 'setCanaryScale keeps it in the first step only: an abort goes back to that step (rollout/canary.go:407, v1.8.2)'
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
  bad: open since January 2024; v1.3.3, without the window, is good
  good: none known
  source: 'v1.10 does it no more: such a rollback is fast (rollout/sync.go:954, v1.10.1)'
  runs:
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.7.2]
    shows: [active, stable, promotions]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.8.3]
    shows: [active, stable, promotions]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.9.2]
    shows: [active, stable, promotions]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304,argo-rollouts=v1.10.1]
    shows: [active, stable, promotions]
  - drill: rollouts-catalogue-b
    cell: blue-green[3304 with promote --full,argo-rollouts=v1.9.2]
    shows: [active, promotions]
- url: https://github.com/argoproj/argo-rollouts/issues/2939
  about: a rollback inside rollbackWindow to pods that are still up walks the steps, and scales those pods
  bad: v1.5.1
  good: the 1.6 line since argoproj/argo-rollouts#2953
  runs:
  - drill: rollback-controls
    cell: rollback-window[old ReplicaSet running,argo-rollouts=v1.8.2]
    shows: [weights, canary-sizes]
- url: https://github.com/argoproj/argo-rollouts/issues/4552
  about: replicas changed during a blue-green update resize the active ReplicaSet before anything is promoted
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
  about: a VirtualService with one route that has a name is not written where the Rollout lists no routes
  bad: October 2024, no release is named
  good: no release is named (fixed in argoproj/argo-rollouts#4055; v1.9.0 by argoproj/argo-rollouts#4741, which calls v1.8.3 and v1.8.4 bad)
  source: v1.8.3 is good (rollout/trafficrouting/istio/istio.go:915, v1.8.3); v1.8.2 lacks the lines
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
  about: of several routes with names none is written where the Rollout lists no routes, and nothing says so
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
  about: a setHeaderRoute before any pod of the canary is there comes to nothing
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
  about: a managed route is gone for good when the canary's pods are restarted at a later pause
  bad: May 2026, no release is named
  good: closed as a duplicate of argoproj/argo-rollouts#4561, no release is named
  source: 'it has another cause than the one that it was closed for: managed routes are removed while no pod of the canary is available (rollout/trafficrouting.go:217, v1.8.2), and made by their own step only'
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
  about: a setHeaderRoute step is over without its route while a stable pod is missing
  bad: open since December 2025, since argoproj/argo-rollouts#3878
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
  about: a third revision during a canary leaves the second's managed route leading to a Service without pods
  bad: no release is named
  good: since argoproj/argo-rollouts#3898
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
# Kubernetes
- url: https://github.com/argoproj/argo-rollouts/issues/4847
  about: an autoscaler of an external metric takes the pods of a canary for a part of the size
  bad: open since July 2026, no release is said to be without it
  good: none known (fix proposed in argoproj/argo-rollouts#4868)
  runs:
  - drill: rollouts-catalogue-a
    cell: canary-autoscaled[issue 4847 a canary pod is adopted,argo-rollouts=v1.7.2]
    shows: [replicas, excess]
  - drill: rollouts-catalogue-a
    cell: canary-autoscaled[issue 4847 a canary pod is adopted,argo-rollouts=v1.10.1]
    shows: [replicas, excess]
- url: https://github.com/kubernetes/kubernetes/pull/22516
  about: maxSurge and a percentage of maxUnavailable that both round to 0 mean one pod at a time, which is all of one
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
  about: a budget of one available pod over a Deployment of one keeps a drain waiting for ever, as an eviction surges nothing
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
  about: pods that are not ready cannot be evicted where their budget is spent, unless the budget says AlwaysAllow
  bad: all versions by default
  good: AlwaysAllow, beta since 1.27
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
  about: pods that are terminating count for nothing, so that more exist during an update than replicas and maxSurge
  bad: all versions by default
  good: none
  runs:
  - drill: deployments
    kubernetes: v1.37.2
    cell: rolling-update[lingering,kubernetes=v1.37.2]
    shows: [ceiling, existing, done-early]
- url: https://github.com/kubernetes/kubernetes/issues/72775
  about: an autoscaler takes the surge of an update for load and keeps it
  bad: up to 1.18 for sure
  good: unknown (fixes kubernetes/kubernetes#85027 and kubernetes/kubernetes#89465)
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
  about: with Parallel pod management a StatefulSet's broken pod of an older revision is never replaced
  bad: v1.35.0 to v1.35.3
  good: before; off from v1.35.4 and in 1.36; on again in 1.37 with a fix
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
  about: requests are lost when pods end, as the end of a pod and the news of it go their ways at the same time
  bad: all versions, by design
  good: none (a preStop sleep spares them)
  runs:
  - drill: shutdown
    cell: single-replica-restart[exit at once]
    shows: [lost, errors]
  - drill: shutdown
    cell: single-replica-restart[preStop sleep]
    shows: [lost, errors]
- url: https://github.com/kubernetes/kubernetes/issues/134773
  about: an upgrade of the control plane replaces the pods of StatefulSets that nobody touched
  bad: from v1.33 or older to v1.34.0 or v1.34.1
  good: v1.34.2
  source: revisions are compared byte by byte (pkg/controller/history/controller_history.go:135, v1.34.1), and the template's creationTimestamp is no longer written as null. DaemonSets get a new revision too, also from v1.34.2 on, and keep their pods
  runs:
  - drill: kubernetes-upgrade
    cell: kubernetes-upgrade[1.33.4 to 1.34.0]
    shows: [StatefulSets under kube-controller-manager v1.34.0, DaemonSets under kube-controller-manager v1.34.0, disturbed]
  - drill: kubernetes-upgrade
    cell: kubernetes-upgrade[1.33.4 to 1.34.3]
    shows: [StatefulSets under kube-controller-manager v1.34.3, DaemonSets under kube-controller-manager v1.34.3, disturbed]
- url: https://github.com/kubernetes/kubernetes/issues/66385
  about: each apply of a manifest with replicas takes away what the autoscaler has added
  bad: all versions, by design
  good: none; a manifest without the field, whose first apply leaves one pod
  source: without spec.behavior the autoscaler at most doubles at each look, so it comes back by 6 and 12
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
  about: two StatefulSets under one budget are updated together, and both pods go at the same time
  bad: all versions, by design
  good: none
  source: a budget binds evictions and no controller; pods that an update takes count against it
  runs:
  - drill: applies
    cell: shared-budget[one pod each]
    shows: [floor, answer, short]
# Istio
- url: https://github.com/istio/istio/issues/34106
  about: connections to the control plane are closed again and again, which is taken for a fault
  bad: all versions, by design
  good: none needed
  source: istiod ends each connection at 0.9 to 1.1 of its age. Of 30 minutes that is 27 to 33, as the times in the report are
  runs:
  - drill: istiod
    cell: istiod-scale-out[three to six]
    shows: [lives]
- url: https://github.com/istio/istio/issues/57064
  about: a proxy goes on holding a connection to a replica that went away without a word, and gets no updates
  bad: no version is named
  good: no release is named
  source: keepalive of the stream notices after 10 to 40 s, as these proxies show. They are Reckon's, and a fault of pilot-agent would not show in them
  runs:
  - drill: istiod-ways
    cell: istiod-mass-eviction[hung]
    shows: [outage, last-outage, without-control-plane]
- url: https://github.com/istio/istio/issues/11181
  about: a new replica of the control plane gets its share of connections only when old ones reach their age
  bad: all versions, by design
  good: none
  runs:
  - drill: istiod
    cell: istiod-scale-out[three to six]
    shows: [spread, even-again]
- url: https://github.com/istio/istio/issues/35263
  about: proxies that reconnect all at once are served by a rate limit, the last of them late
  bad: before the limit; a default of 100 a second is said to be too much
  good: a limit of 25 a second, the default since istio/istio#37094
  runs:
  - drill: istiod-incident
    cell: istiod-mass-eviction[the usual limit]
    shows: [outage, last-outage, without-control-plane]
  - drill: istiod-incident
    cell: istiod-mass-eviction[two a second]
    shows: [outage, last-outage, without-control-plane]
