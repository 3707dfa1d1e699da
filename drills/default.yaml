# The drill that `make drill` runs: the rollbackWindow incident on the version where it was
# analyzed, and a restart of a Deployment with one pod.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: default
  summary: a rollback inside rollbackWindow, and a single-pod restart
spec:
  cluster: {provider: embedded}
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
