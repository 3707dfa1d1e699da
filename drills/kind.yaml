# The drill that `make drill-kind` runs, with nothing simulated: the rollbackWindow incident on ten
# pods with istiod and a traffic client, the same without the last setWeight, and a single-pod
# restart.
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
  - {name: single-replica-restart, label: drain}
  gate: {claims: fail, guards: report}
