# Ways to recover from the rollback, and variants that are safe or said to be safe.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-controls
  summary: recovery options and safe variants of the rollback
spec:
  cluster: {provider: embedded}
  releases: {argo-rollouts: [v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1]}
  scenarios:
  - name: rollback-window-abort
    label: abort
    params: {escape: abort, atWeight: 100}
  - name: rollback-window-abort
    label: promote --full
    params: {escape: promote-full}
  # Without rollbackWindow, the rollback runs all steps.
  - name: rollback-window
    label: no window
    params: {rollbackWindow: 0}
  # Within scaleDownDelaySeconds, the old ReplicaSet still has all its pods.
  - name: rollback-window
    label: old ReplicaSet running
    params: {oldReplicaSet: running, scaleDownDelaySeconds: 30}
  # The stable version, v2, scales down with its weight, so it cannot take the traffic back.
  - name: rollback-window
    label: dynamicStableScale
    params: {dynamicStableScale: true}
  # Step lists with the last setWeight removed, alone, absent, or followed by a pause.
  - name: rollback-window
    matrix:
      steps:
      - [5, pause]
      - [100]
      - []
      - [5, 100, pause]
