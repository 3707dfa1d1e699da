# The rollback's ways out, and the shapes of it that are safe or said to be.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-controls
  summary: abort and promote --full in the window, and the controls, on Argo Rollouts v1.7.2, v1.8.2, v1.8.3, v1.9.2 and v1.10.1
spec:
  cluster: {provider: embedded}
  parallel: 2
  releases: {argo-rollouts: [v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1]}
  scenarios:
  - name: rollback-window-abort
    label: abort
    params: {escape: abort, atWeight: 100}
  - name: rollback-window-abort
    label: promote --full
    params: {escape: promote-full}
  # No rollbackWindow: the steps are walked.
  - name: rollback-window
    label: no window
    params: {rollbackWindow: 0}
  # The old ReplicaSet is still up inside scaleDownDelaySeconds: no exposure.
  - name: rollback-window
    label: old ReplicaSet running
    params: {oldReplicaSet: running, scaleDownDelaySeconds: 30}
  # The stable version, v2, is scaled down with the weight: there is no way back left.
  - name: rollback-window
    label: dynamicStableScale
    params: {dynamicStableScale: true}
  # The last setWeight removed, alone, absent, and followed by a pause.
  - name: rollback-window
    matrix:
      steps:
      - [5, pause]
      - [100]
      - []
      - [5, 100, pause]
