# Canary updates, on one release of each group of versions that behaves differently. Cells named
# after an upstream issue reproduce its setup.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-catalogue-a
  summary: aborted, promoted, stuck and autoscaled canary updates
spec:
  cluster: {provider: embedded}
  releases: {argo-rollouts: [v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1]}
  scenarios:
  # Aborts.
  - name: canary-abort
    label: abort
    params: {quiet: 6s}
  - name: canary-abort
    label: one pod of v1 missing
    params: {stableMissing: 1, quiet: 6s}
  - name: canary-abort
    label: one pod of v1 missing by subsets
    params: {stableMissing: 1, routing: subsets, quiet: 6s}
  - name: canary-abort
    label: dynamic
    params: {dynamicStableScale: true, abortScaleDownDelaySeconds: -1, steps: [20, 50, 80, pause forever], quiet: 6s}
  - name: canary-abort
    label: issue 4898 dynamic with a delay
    params: {dynamicStableScale: true, steps: [20, 50, 80, pause forever], quiet: 6s}
  - name: canary-abort
    label: issue 4841 dynamic with least pods
    params: {dynamicStableScale: true, abortScaleDownDelaySeconds: -1, minPodsPerReplicaSet: 3, steps: [5, 50, pause forever], quiet: 6s}
  - name: canary-abort
    label: dynamic retried at once
    params: {dynamicStableScale: true, abortScaleDownDelaySeconds: -1, steps: [20, 50, 80, pause forever], retry: at-once, quiet: 6s}
  - name: canary-abort
    label: issue 4128 pods of v2 missing by subsets
    params: {canaryMissing: 3, routing: subsets, quiet: 6s}
  - name: canary-abort
    label: issue 3774 abort and retry and abort
    params: {retry: at-once, again: true, abortScaleDownDelaySeconds: 10, quiet: 6s}
  # A delay of 0 is documented to keep the canary. It does so with setCanaryScale in the first step,
  # but then the canary Service is updated endlessly (#3078).
  - name: canary-abort
    label: zero keeps nothing
    params: {abortScaleDownDelaySeconds: 0, quiet: 6s}
  - name: canary-abort
    label: issue 3078 zero keeps a first scale
    params: {abortScaleDownDelaySeconds: 0, steps: [{setCanaryScale: {replicas: 3}}, 30, pause forever], quiet: 6s}
  - name: canary-abort
    label: zero keeps no later scale
    params: {abortScaleDownDelaySeconds: 0, steps: [30, {setCanaryScale: {replicas: 5}}, pause forever], quiet: 6s}
  - name: canary-abort
    label: basic canary
    params: {routing: none, ramp: 1s, quiet: 6s}

  # Sizes.
  - name: canary-sizes
    label: issue 4570 one replica and two pods
    params: {replicas: 1, quiet: 6s}
  - name: canary-sizes
    label: two pods at least
    params: {quiet: 6s}
    matrix: {dynamicStableScale: [false, true]}
  - name: canary-sizes
    label: no replicas
    params: {replicas: 0, quiet: 6s}
    matrix: {routing: [services, none]}
  - name: canary-sizes
    label: setCanaryScale
    params: {quiet: 6s}
    matrix:
      steps:
      - [{setCanaryScale: {replicas: 1}}, pause forever, 40, pause forever]
      - [{setCanaryScale: {weight: 30}}, pause forever, 40, pause forever]
      - [{setCanaryScale: {replicas: 3}}, 40, pause forever, {setCanaryScale: {matchTrafficWeight: true}}, pause forever]
  - name: canary-sizes
    label: basic canary without a surge
    params: {routing: none, maxSurge: 0, maxUnavailable: 1, ramp: 1s, quiet: 6s}
  - name: canary-sizes
    label: basic canary with a surge only
    params: {routing: none, maxSurge: 3, maxUnavailable: 0, ramp: 1s, quiet: 6s}
  - name: canary-sizes
    label: issue 3284 maxSurge paces nothing routed
    params: {replicas: 20, maxSurge: 2, maxUnavailable: 0, steps: [50, pause forever], quiet: 6s}
  # At weight 100, v1 has no pods left, even if proxies still route to it.
  - name: canary-sizes
    label: issue 3681 no pod of v1 at weight 100
    params: {dynamicStableScale: true, steps: [100, pause forever], quiet: 6s}

  # Promotions.
  - name: canary-promote
    label: paused
    params: {when: paused, quiet: 6s}
    matrix: {command: [promote, promote-full, skip-step, skip-all]}
  - name: canary-promote
    label: while it scales
    params: {when: scaling, quiet: 6s}
    matrix: {command: [promote, promote-full, skip-all]}
  - name: canary-promote
    label: while it scales by subsets
    params: {when: scaling, routing: subsets, quiet: 6s}
  # The weight follows the pods one by one, as long as they start slower than reconciles.
  - name: canary-promote
    label: issue 1681 dynamic while it scales
    params: {when: scaling, dynamicStableScale: true, command: promote-full, ramp: 2s, quiet: 6s}
  - name: canary-promote
    label: before the first pod
    params: {when: no-pods, quiet: 6s}
    matrix: {command: [promote-full, skip-all]}
  - name: canary-promote
    label: aborted
    params: {when: aborted, quiet: 6s}
    matrix: {command: [promote, promote-full]}
  - name: canary-promote
    label: issue 4424 more pods than replicas
    params: {replicas: 1, dynamicStableScale: true, command: promote-full, steps: [{setCanaryScale: {replicas: 2}}, pause forever], quiet: 6s}

  # Pods that do not become ready.
  - name: canary-progress
    label: the deadline
    params: {quiet: 6s}
    matrix: {progressDeadlineAbort: [false, true]}
  - name: canary-progress
    label: issue 4626 the deadline by subsets
    params: {routing: subsets, progressDeadlineAbort: true, quiet: 6s}
  - name: canary-progress
    label: two pods are enough
    params: {threshold: pods, enough: 2, steps: [50], quiet: 6s}
  - name: canary-progress
    label: issue 4458 most pods are enough
    params: {threshold: percent, enough: 60, quiet: 6s}
  # Pods from before the last pause already meet the threshold, so the promotion follows.
  - name: canary-progress
    label: issue 4458 half of the pods at the end
    params: {threshold: percent, enough: 50, ready: 5, quiet: 6s}

  # A HorizontalPodAutoscaler scales the Rollout during the update.
  - name: canary-autoscaled
    label: at a pause
  - name: canary-autoscaled
    label: before the first pod
    params: {when: scaling}
  - name: canary-autoscaled
    label: at a pause by subsets
    params: {routing: subsets}
  - name: canary-autoscaled
    label: at a pause and dynamic
    params: {dynamicStableScale: true}
  - name: canary-autoscaled
    label: at the end
    params: {when: finishing}
  # A canary with under a tenth of the pods is within the autoscaler's tolerance, so the autoscaler
  # counts it as part of the replicas.
  - name: canary-autoscaled
    label: issue 4847 a canary pod is adopted
    params: {load: 1000, newLoad: 1000, steps: [10, pause forever, 50, pause forever]}
  - name: canary-autoscaled
    label: twenty to forty
    params: {replicas: 20, load: 1850, newLoad: 4000, maxReplicas: 80, when: scaling, steps: [5, pause forever, 10, pause forever]}
