# The drill of `make drill`: the incident that Reckon was built for, on the
# version that it was analysed on, and beside it what a restart of one pod costs.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: default
  summary: a rollback inside rollbackWindow on Argo Rollouts v1.8.2, and a restart of a one-replica Deployment
spec:
  cluster: {provider: embedded}
  parallel: 2
  scenarios:
  - name: rollback-window
    params:
      replicas: 20
      minPodsPerReplicaSet: 2
      steps: [{setWeight: 5}, {pause: {duration: 1s}}, {setWeight: 100}]
      routing: services
    matrix: {argo-rollouts: [v1.8.2]}
    guards: {overload: 1.5}
  - {name: single-replica-restart, label: defaults}
  - name: single-replica-restart
    label: no surge
    params: {maxSurge: 0, maxUnavailable: 1}
  gate: {claims: fail, guards: report}
