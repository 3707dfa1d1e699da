# Recovery from the rollback incident on real pods, with the load of rollback-requests: how abort
# and promote --full affect the requests.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-escapes
  summary: abort and promote --full during a rollback, under load
spec:
  cluster: {provider: kind}
  scenarios:
  - name: rollback-window-abort
    label: abort
    params: {replicas: 10, escape: abort, rate: 400}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollback-window-abort
    label: promote-full
    params: {replicas: 10, escape: promote-full, rate: 400}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollback-window-abort
    label: promote-full by subsets
    params: {replicas: 10, escape: promote-full, routing: subsets, rate: 400}
    matrix: {argo-rollouts: [v1.8.2]}
  gate: {claims: fail, guards: report}
