# A rollback in the window with and without the step that it jumps to. Made for a Rollout
# of your own (docs/your-cluster.md): the update is the same program with another
# annotation, so that it ends where it began.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: staged-rollback
  summary: "roll back to weight 100, take the last setWeight out of the steps, roll back to 5, and leave by promote --full"
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollout
    params:
      script:
      - update
      - promote full       # skipped unless the update waits at an indefinite pause
      - roll back          # jumps to the last setWeight, with one pod there
      - drop last weight
      - roll back          # to the update again
      - promote full
      - roll back          # now the last setWeight is 5
      - until 5
      - promote full       # the way out of it
      replicas: 2
      minPodsPerReplicaSet: 1
      steps: [5, pause 10s, 100]
      rollbackWindow: 3
