# The cells that the Argo Rollouts gate runs instead of generated cases: the variants of the
# rollback in which releases have differed, its recovery options, and control cases. The gate adds
# cells of the scenario upgrade-noop, which replace the old controller with the new one. Those are
# not in this file, because they depend on both versions (parameters from and to) and on the
# manifests of --fleet (parameter fleet).
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-upgrade
  summary: rollbacks in which releases have differed, for reckon gate --drill
spec:
  cluster: {provider: embedded}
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
  # Step lists with the last setWeight removed, alone, absent, or followed by a pause.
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
