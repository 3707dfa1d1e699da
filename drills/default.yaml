# The drill that `make drill` runs: the rollbackWindow incident on the version where it was analyzed,
# an abort of that rollback, a restart of a Deployment with one pod, and a mass eviction.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: default
  summary: a rollback and its abort, a single-pod restart, and a mass eviction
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
  - name: rollback-window-abort
    matrix: {argo-rollouts: [v1.8.2]}
  - {name: single-replica-restart, label: defaults}
  - name: single-replica-restart
    label: no surge
    params: {maxSurge: 0, maxUnavailable: 1}
  - name: rollout
    label: mass eviction
    params:
      rollout: ../manifests/examples/catalog.yaml
      replicas: 8
      replacementStartup: 5s
      script:
      - update             # pauses at 25 %
      - evict 100% stable  # the PodDisruptionBudget also counts the canary's pods
    matrix: {argo-rollouts: [v1.8.2]}
  gate: {claims: fail, guards: report}
