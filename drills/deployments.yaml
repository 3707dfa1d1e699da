# Deployment behavior, in one shared cluster: maxSurge and maxUnavailable at each size, updates
# that are scaled, replaced or stalled midway, scaling alone, a single-pod restart, revisions,
# StatefulSet partitions and evictions. The last four also have their own drills with more
# cells.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: deployments
  summary: Deployment updates, scaling, restarts, revisions and evictions
spec:
  cluster: {provider: embedded}
  parallel: 8
  scenarios:
  # Long cells come first, so that parallel runs finish at about the same time.
  - {name: stalled-update, label: none ready}
  - name: stalled-update
    label: some ready
    params: {ready: 3}
  - name: stalled-update
    label: no surge
    params: {replicas: 4, maxSurge: 0, maxUnavailable: 2}
  - name: statefulset-partition
    label: stuck
    params: {partition: 0, stuck: 2}
  - {name: statefulset-partition, label: partition}
  # Without its feature gate (Kubernetes v1.34), maxUnavailable is dropped.
  - name: statefulset-partition
    label: maxUnavailable 2
    params: {maxUnavailable: 2, partition: 1}
  - name: single-replica-restart
    label: flapping
    params: {minReadySeconds: 4, flap: true}
  - name: revisions
    label: undo
    matrix: {revisionHistoryLimit: [10, 1]}
  - name: revisions
    label: undo to a revision that is gone
    params: {act: undo-to, toRevision: 1, revisionHistoryLimit: 1}
  - name: revisions
    label: adopt
    params: {act: adopt}
  - name: revisions
    label: delete
    params: {act: delete, linger: 1s}
    matrix: {propagation: [foreground, background]}
  - name: revisions
    label: delete and orphan
    params: {act: delete, propagation: orphan}
  - name: eviction
    label: drain
    params: {how: drain}
  - name: eviction
    label: one pod that must be available
    params: {replicas: 1, limit: 1, evictions: 8}
  - name: eviction
    label: one pod without a budget
    params: {replicas: 1, budget: none, evictions: 1, startup: 2s}
  - name: eviction
    label: crash loop with AlwaysAllow
    params: {replicas: 3, unready: 2, unhealthyPodEvictionPolicy: AlwaysAllow, evictions: 3, replacement: never}
  - {name: single-replica-restart, label: defaults}
  - name: single-replica-restart
    label: no surge
    params: {maxSurge: 0, maxUnavailable: 1}
  - name: single-replica-restart
    label: Recreate and lingering
    params: {strategy: Recreate, linger: 3s}
  - name: single-replica-restart
    label: a budget beside it
    params: {budget: true}
  - name: rolling-update
    label: fences
    matrix: {replicas: [10, 1, 2, 3, 4]}
  - name: rolling-update
    label: edges
    params: {maxSurge: 0, maxUnavailable: 1%}
    matrix: {replicas: [0, 1, 5]}
  - name: rolling-update
    label: surge only
    params: {maxUnavailable: 0}
    matrix: {replicas: [6], maxSurge: [1, 100%]}
  - name: rolling-update
    label: everything at once
    params: {replicas: 6, maxSurge: 0, maxUnavailable: 100%}
  - name: rolling-update
    label: sized
    params: {replicas: 7, maxSurge: 30%}
    matrix: {readiness: [start-up, one-by-one]}
  - name: rolling-update
    label: minReadySeconds
    params: {replicas: 3, minReadySeconds: 2}
  - name: rolling-update
    label: lingering
    params: {replicas: 15, linger: 8s}
  - name: rolling-update
    label: Recreate
    params: {replicas: 4, strategy: Recreate}
    matrix: {linger: [0s, 2s]}
  - name: rolling-update
    label: scaled up
    params: {replicas: 10, meanwhile: scale, held: 3, scaleTo: 20}
  - name: rolling-update
    label: scaled down
    params: {replicas: 10, meanwhile: scale, held: 3, scaleTo: 4}
  - name: rolling-update
    label: scaled to nothing
    params: {replicas: 10, meanwhile: scale, held: 3, scaleTo: 0}
  - name: rolling-update
    label: rollover
    params: {replicas: 10, meanwhile: rollover}
    matrix: {held: [0, 3]}
  - name: scaling
    label: to nothing and back
  - name: scaling
    label: up and down
    params: {replicas: 1, sizes: [12, 3, 0, 2]}
