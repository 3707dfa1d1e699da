# The drill that `make drill-kind` runs, with nothing simulated: the rollbackWindow incident on ten
# pods with istiod and a traffic client, the same without the last setWeight, an abort of that
# rollback, a single-pod restart, and a mass eviction.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: kind
  summary: the default drill with real pods and requests
spec:
  cluster: {provider: kind}
  scenarios:
  - name: rollback-window
    label: the incident
    params: {replicas: 10, steps: [5, pause, 100]}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollback-window
    label: no last setWeight
    params: {replicas: 10, steps: [5, pause]}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollback-window-abort
    params: {replicas: 10}
    matrix: {argo-rollouts: [v1.8.2]}
  - {name: single-replica-restart, label: drain}
  - name: deployment
    label: mass eviction
    params: {replicas: 8, rate: 50, script: [evict 75%]}
  gate: {claims: fail, guards: report}
