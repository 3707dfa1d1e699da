# The nightly regression suite: the rollback and its recovery options on the newest release of
# each Argo Rollouts minor version, and Deployments on the oldest and newest tested Kubernetes.
# Pods are simulated, so any machine can run it. The drill fails if a controller does not behave
# as predicted. Exceeded safety limits are only reported, because several cells are known to be
# unsafe.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: nightly
  summary: rollbacks and Deployments across supported versions
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollback-window
    matrix:
      argo-rollouts: [v1.7.2, v1.8.3, v1.9.2, v1.10.1]
      routing: [services, subsets]
  - name: rollback-window-abort
    label: abort
    params: {escape: abort, atWeight: 100}
    matrix: {argo-rollouts: [v1.8.3, v1.9.2, v1.10.1]}
  - name: rollback-window-abort
    label: promote --full
    params: {escape: promote-full}
    matrix: {argo-rollouts: [v1.8.3, v1.9.2, v1.10.1]}
  # Control cases, which are safe on every release.
  - name: rollback-window
    label: no window
    params: {rollbackWindow: 0}
    matrix: {argo-rollouts: [v1.10.1]}
  - name: rollback-window
    label: old ReplicaSet running
    params: {oldReplicaSet: running, scaleDownDelaySeconds: 30}
    matrix: {argo-rollouts: [v1.10.1]}
  - name: rollback-window
    label: no last setWeight
    params: {steps: [5, pause]}
    matrix: {argo-rollouts: [v1.10.1]}
  # Deployments: long cells first.
  - name: stalled-update
    label: none ready
    matrix: {kubernetes: [v1.31.4, v1.34.3]}
  - name: rolling-update
    label: lingering
    params: {replicas: 15, linger: 8s}
    matrix: {kubernetes: [v1.31.4, v1.34.3]}
  - name: rolling-update
    label: fences
    matrix: {kubernetes: [v1.31.4, v1.34.3], replicas: [1, 10]}
  - name: rolling-update
    label: edges
    params: {maxSurge: 0, maxUnavailable: 1%}
    matrix: {kubernetes: [v1.31.4, v1.34.3], replicas: [1]}
  - name: rolling-update
    label: rollover
    params: {replicas: 10, meanwhile: rollover, held: 3}
    matrix: {kubernetes: [v1.31.4, v1.34.3]}
  - name: scaling
    label: to nothing and back
    matrix: {kubernetes: [v1.31.4, v1.34.3]}
  - name: single-replica-restart
    label: defaults
    matrix: {kubernetes: [v1.31.4, v1.34.3]}
  - name: single-replica-restart
    label: no surge
    params: {maxSurge: 0, maxUnavailable: 1}
    matrix: {kubernetes: [v1.31.4, v1.34.3]}
  # During a cluster upgrade: the controller manager is one minor version behind.
  - name: rolling-update
    label: half-way
    matrix: {kubernetes: [v1.34.3], kube-controller-manager: [v1.33.4]}
  gate: {claims: fail, guards: report}
