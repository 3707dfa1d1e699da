# Rolls back inside rollbackWindow, with and without the last setWeight. It is meant for your own
# Rollout (docs/your-cluster.md): the update only changes an annotation, so the application is the
# same throughout.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: staged-rollback
  summary: rollbacks of your own Rollout on a staging cluster
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollout
    params:
      script:
      - update
      - promote full       # skipped unless the update waits at an indefinite pause
      - roll back          # jumps to the last setWeight while one pod is ready
      - drop last weight
      - roll back          # to the updated template again
      - promote full
      - roll back          # now the last setWeight is 5
      - until 5
      - promote full       # finishes the rollback
      replicas: 2
      minPodsPerReplicaSet: 1
      steps: [5, pause 10s, 100]
      rollbackWindow: 3
