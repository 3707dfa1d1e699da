# What `reckon gate argo-rollouts OLD NEW` runs on both versions: the rollback in its
# window in the shapes in which releases did not do the same, its ways out, and its
# controls. To it come the cells of the scenario upgrade-noop, in which the new version
# takes the place of the old one: they are no part of this file, for they hold both
# versions (parameters from and to), and the manifests of --fleet (parameter fleet).
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-upgrade
  summary: what reckon gate argo-rollouts runs on both versions, rollbacks in their window with ways out and controls
spec:
  cluster: {provider: embedded}
  parallel: 2
  scenarios:
  - name: rollback-window
    matrix:
      routing: [services, subsets]
  - name: rollback-window-abort
    label: abort
    params: {escape: abort, atWeight: 100}
  - name: rollback-window-abort
    label: promote --full
    params: {escape: promote-full}
  # The last setWeight removed, alone, absent, and followed by a pause.
  - name: rollback-window
    matrix:
      steps:
      - [5, pause]
      - [100]
      - []
      - [5, 100, pause]
  - name: rollback-window
    label: no window
    params: {rollbackWindow: 0}
  - name: rollback-window
    label: old ReplicaSet running
    params: {oldReplicaSet: running, scaleDownDelaySeconds: 30}
  - name: rollback-window
    label: dynamicStableScale
    params: {dynamicStableScale: true}
  gate: {claims: fail, guards: report}
