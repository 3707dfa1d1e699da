# The drill of `make drill-kind`: nothing simulated. The incident again, on ten
# real pods behind a real istiod, with a client that counts who answered; the
# same with the last setWeight left out; and what a restart of one pod loses.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: kind
  summary: a rollback inside rollbackWindow and a restart of one pod, on real pods under real requests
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
