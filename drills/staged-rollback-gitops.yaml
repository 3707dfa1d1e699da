# staged-rollback for a Rollout that Argo CD or Flux manages (docs/your-cluster.md). Reckon
# never changes the spec: it prints each change for you to commit, and waits for the sync.
# Afterwards, revert the commit that removed the last setWeight.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: staged-rollback-gitops
  summary: staged-rollback for Argo CD or Flux; you commit each change
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollout
    params:
      script:
      - update by git
      - promote full             # skipped unless the update waits at an indefinite pause
      - roll back by git         # jumps to the last setWeight while one pod is ready
      - drop last weight by git
      - roll back by git         # to the updated template again
      - promote full
      - roll back by git         # now jumps only to the setWeight before it
      - until 5
      - promote full
      replicas: 2
      minPodsPerReplicaSet: 1
      steps: [5, pause 10s, 100]
      rollbackWindow: 3
