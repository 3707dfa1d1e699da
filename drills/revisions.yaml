# How `kubectl rollout undo` changes the revision history, which pods a ReplicaSet adopts, and what
# is deleted together with its owner.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: revisions
  summary: rollout undo, pod adoption and cascading deletion
spec:
  cluster: {provider: embedded}
  parallel: 5
  scenarios:
  - name: revisions
    label: undo with limit 0
    params: {revisionHistoryLimit: 0}
  - name: revisions
    label: undo with limit 1
    params: {revisionHistoryLimit: 1}
  - name: revisions
    label: undo with limit 2
    params: {revisionHistoryLimit: 2}
  - name: revisions
    label: undo with limit 10
    params: {revisionHistoryLimit: 10}
  - name: revisions
    label: undo to revision 1
    params: {act: undo-to, toRevision: 1}
  # With revisionHistoryLimit 1, revision 1 is deleted once v3 exists.
  - name: revisions
    label: undo to a revision that is gone
    params: {act: undo-to, toRevision: 1, revisionHistoryLimit: 1}
  - name: revisions
    label: adopt
    params: {act: adopt}
  # Pods take a second to terminate, which shows the order of the deletions.
  - name: revisions
    label: delete in the background
    params: {act: delete, propagation: background, linger: 1s}
  - name: revisions
    label: delete in the foreground
    params: {act: delete, propagation: foreground, linger: 1s}
  - name: revisions
    label: delete and orphan
    params: {act: delete, propagation: orphan}
