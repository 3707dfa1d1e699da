# Configuration of results/catalogue.md, which `make track-record` generates from the drills and
# the committed recordings. Each recording that differs from its prediction, and no other, needs
# an entry under disagreements:
#
#   disagreements:
#   - drill: rollback-versions
#     cells: ["rollback-window[argo-rollouts=v1.8.2,routing=subsets]"]
#     of: [exposure]
#     why: what the controller does, and what the model leaves out
#     source: rollout/trafficrouting.go:266 (v1.8.2)
component: argo-rollouts
drills: [rollback-versions, rollback-controls, rollouts-catalogue-a, rollouts-catalogue-b, rollouts-noop]
# The claims to show for each scenario.
tells:
  rollback-window: [weights, exposure, canary-sizes]
  rollback-window-abort: [weights, abort-status, exposure]
  canary-abort: [weights, canary-sizes, stable-sizes]
  canary-sizes: [weights, canary-sizes, stable-sizes]
  canary-promote: [weights, exposure, canary-sizes]
  canary-autoscaled: [weights, replicas, early]
  canary-progress: [weights, canary-sizes, final-phase]
  blue-green: [active, size-v1, size-v2, paused]
  canary-superseded: [weights, canary-to, size-v1]
  canary-steps-edited: [weights, steps, size-v2]
  canary-routing: [weights, header, header-at-pause]
  upgrade-noop: [fleet under v1.9.2, fleet under v1.8.3 again, fleet under v1.10.1, fleet under v1.8.3]
disagreements:
- drill: rollouts-catalogue-a
  cells: ["canary-progress[issue 4458 most pods are enough,argo-rollouts=v1.10.1]"]
  of: [missing]
  why: with a threshold of 60 %, the controller scales down v1 as soon as the sixth v2 pod is available. The model expects the remaining v2 pods to be available first, but in this run they followed 0.3 to 1.6 s after v1 was gone
  source: utils/replicaset/canary.go:36 and :67 (v1.10.1)
# Cases to cover. A row is DRILL/CELL, with the version removed from the cell's name.
situations:
- what: controller upgrade with idle Rollouts, where pod template hashes change
  rows:
  - 'rollouts-noop/upgrade-noop[1.8 to 1.9 and back]'
  - 'rollouts-noop/upgrade-noop[1.9 to 1.10]'
  - 'rollouts-noop/upgrade-noop[1.9 to 1.8]'
- what: controller upgrade with Rollouts that use antiAffinity
  rows:
  - 'rollouts-noop/upgrade-noop[1.8 to 1.9 and back]'
  - 'rollouts-noop/upgrade-noop[1.9 to 1.10]'
  - 'rollouts-noop/upgrade-noop[1.9 to 1.8]'
- what: rollback inside rollbackWindow, routed by Services
  rows:
  - 'rollback-versions/rollback-window[routing=services]'
- what: rollback inside rollbackWindow, routed by subsets
  rows:
  - 'rollback-versions/rollback-window[routing=subsets]'
- what: rollback inside rollbackWindow while a stable pod is missing, routed by subsets
  lacks: no scenario removes pods from the revision that a rollback replaces
- what: rollback inside rollbackWindow while a canary is paused
  rows:
  - 'rollouts-catalogue-b/canary-superseded[4612]'
- what: abort during a rollback inside rollbackWindow
  rows:
  - 'rollback-controls/rollback-window-abort[abort]'
  lacks: versions other than v1.8.2 (the rollouts-upgrade drill runs it on any version)
- what: abort while one stable pod is missing, routed by Services or subsets
  rows:
  - 'rollouts-catalogue-a/canary-abort[one pod of v1 missing]'
  - 'rollouts-catalogue-a/canary-abort[one pod of v1 missing by subsets]'
- what: abort with dynamicStableScale and a scale-down delay
  rows:
  - 'rollouts-catalogue-a/canary-abort[issue 4898 dynamic with a delay]'
  - 'rollouts-catalogue-a/canary-abort[issue 4841 dynamic with least pods]'
- what: one replica with minPodsPerReplicaSet of 2
  rows:
  - 'rollouts-catalogue-a/canary-sizes[issue 4570 one replica and two pods]'
- what: abort and replica change while the controller is down
  lacks: no scenario stops the controller during an abort
- what: controller upgrade during a canary with an inline analysis
  rows:
  - 'rollouts-noop/upgrade-noop[1.8 to 1.9 and back]'
  - 'rollouts-noop/upgrade-noop[1.9 to 1.8]'
  lacks: canaries that are scaling during the upgrade (the sample canaries are paused)
- what: rollback inside rollbackWindow without a final setWeight step (the fix for the rollback incident)
  rows:
  - 'rollback-controls/rollback-window[steps=[5,"pause"]]'
  lacks: the same with missing stable pods
- what: abort of a canary with missing pods, routed by subsets
  rows:
  - 'rollouts-catalogue-a/canary-abort[issue 4128 pods of v2 missing by subsets]'
- what: third revision during a canary, with dynamicStableScale
  rows:
  - 'rollouts-catalogue-b/canary-superseded[3372]'
- what: third revision during a canary, routed by subsets (order of the subset and weight updates)
  rows:
  - 'rollouts-catalogue-b/canary-superseded[third,routing=subsets]'
  - 'rollouts-catalogue-b/canary-superseded[third with a stable pod missing,routing=subsets]'
- what: step that completes without effect because a stable pod is missing
  rows:
  - 'rollouts-catalogue-b/canary-routing[4561]'
  - 'rollouts-catalogue-b/canary-superseded[degraded from the beginning,routing=services]'
  lacks: an analysis that then runs without traffic
- what: replica change during a canary
  rows:
  - 'rollouts-catalogue-b/canary-steps-edited[replicas,newReplicas=16]'
  - 'rollouts-catalogue-b/canary-steps-edited[replicas,newReplicas=4]'
  - 'rollouts-catalogue-a/canary-autoscaled[at a pause]'
  - 'rollouts-catalogue-a/canary-autoscaled[before the first pod]'
  - 'rollouts-catalogue-a/canary-autoscaled[at a pause by subsets]'
  - 'rollouts-catalogue-a/canary-autoscaled[at a pause and dynamic]'
  - 'rollouts-catalogue-a/canary-autoscaled[at the end]'
- what: HPA that counts extra canary pods as part of the Rollout's size
  rows:
  - 'rollouts-catalogue-a/canary-autoscaled[issue 4847 a canary pod is adopted]'
  - 'rollouts-catalogue-a/canary-autoscaled[twenty to forty]'
- what: rollback to a revision that was never promoted
  rows:
  - 'rollouts-catalogue-b/canary-superseded[the second after the third,rollbackWindow=3]'
  - 'rollouts-catalogue-b/canary-superseded[the second after the third,rollbackWindow=0]'
  lacks: a background analysis, which v1.7.1 runs in this case
- what: promote --full of a rollback before its first pod is ready
  rows:
  - 'rollback-controls/rollback-window-abort[promote --full]'
  - 'rollouts-catalogue-a/canary-promote[before the first pod,command=promote-full]'
- what: rollback inside rollbackWindow with dynamicStableScale
  rows:
  - 'rollback-controls/rollback-window[dynamicStableScale]'
  lacks: steps whose last weight is below 100
- what: stable revision applied again during a canary, with dynamicStableScale
  rows:
  - 'rollouts-catalogue-b/canary-superseded[3020]'
- what: weight sequence of an abort with dynamicStableScale
  rows:
  - 'rollouts-catalogue-a/canary-abort[dynamic]'
  - 'rollouts-catalogue-a/canary-abort[dynamic retried at once]'
- what: flapping selector of the canary Service after an abort
  rows:
  - 'rollouts-catalogue-a/canary-abort[abort]'
  - 'rollouts-catalogue-a/canary-abort[issue 3078 zero keeps a first scale]'
  - 'rollouts-catalogue-a/canary-abort[zero keeps nothing]'
- what: abortScaleDownDelaySeconds of 0, with setCanaryScale as the first step, as a later step, or absent
  rows:
  - 'rollouts-catalogue-a/canary-abort[zero keeps nothing]'
  - 'rollouts-catalogue-a/canary-abort[issue 3078 zero keeps a first scale]'
  - 'rollouts-catalogue-a/canary-abort[zero keeps no later scale]'
- what: blue-green rollback inside rollbackWindow without a manual promotion
  rows:
  - 'rollouts-catalogue-b/blue-green[3304]'
  - 'rollouts-catalogue-b/blue-green[3304 with promote --full]'
- what: blue-green revision that returns before its scale-down delay ends
  rows:
  - 'rollouts-catalogue-b/blue-green[forward again]'
  - 'rollouts-catalogue-b/blue-green[rolled back early]'
  - 'rollouts-catalogue-b/blue-green[retried]'
- what: blue-green rollback inside rollbackWindow with a prePromotionAnalysis
  lacks: no scenario on this page runs an analysis
- what: steps and promotion with replicaProgressThreshold
  rows:
  - 'rollouts-catalogue-a/canary-progress[two pods are enough]'
  - 'rollouts-catalogue-a/canary-progress[issue 4458 most pods are enough]'
  - 'rollouts-catalogue-a/canary-progress[issue 4458 half of the pods at the end]'
- what: VirtualService whose only route has a name
  rows:
  - 'rollouts-catalogue-b/canary-routing[4055]'
  - 'rollouts-catalogue-b/canary-routing[4055 with a managed route]'
- what: rollback to a revision just inside or just outside rollbackWindow
  rows:
  - 'rollouts-catalogue-b/canary-superseded[the first after the third,rollbackWindow=1]'
  - 'rollouts-catalogue-b/canary-superseded[the first after the third,rollbackWindow=2]'
  lacks: two ReplicaSets created in the same second
- what: zero replicas
  rows:
  - 'rollouts-catalogue-a/canary-sizes[no replicas,routing=services]'
  - 'rollouts-catalogue-a/canary-sizes[no replicas,routing=none]'
  - 'rollouts-catalogue-b/canary-steps-edited[no replicas]'
  lacks: an abort with dynamicStableScale at 0 replicas, where v1.7 and v1.8 divide by zero
- what: steps edited during a canary
  rows:
  - 'rollouts-catalogue-b/canary-steps-edited[a smaller weight,routing=services]'
  - 'rollouts-catalogue-b/canary-steps-edited[a smaller weight,routing=subsets]'
  - 'rollouts-catalogue-b/canary-steps-edited[a larger weight]'
  - 'rollouts-catalogue-b/canary-steps-edited[longer]'
  - 'rollouts-catalogue-b/canary-steps-edited[none]'
  lacks: an edit during a rollback inside rollbackWindow
- what: route updates during the initial deployment
  lacks: drills start after the first revision is healthy
- what: the controller's API requests
  lacks: the controller's requests are not recorded
- what: promote --full while spec.paused is true
  lacks: no scenario sets spec.paused
- what: promote --full with dynamicStableScale and more canary pods than replicas
  rows:
  - 'rollouts-catalogue-a/canary-promote[issue 4424 more pods than replicas]'
  lacks: the same state reached by lowering spec.replicas
- what: promote while a step is still scaling
  rows:
  - 'rollouts-catalogue-a/canary-promote[while it scales,command=promote]'
  - 'rollouts-catalogue-a/canary-promote[while it scales,command=skip-all]'
  - 'rollouts-catalogue-a/canary-promote[while it scales by subsets]'
