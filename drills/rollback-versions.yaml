# The same rollback on one release of each group of versions that behaves differently, with both
# kinds of routing.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-versions
  summary: the rollback on Argo Rollouts v1.7.2 to v1.10.1
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollback-window
    matrix:
      argo-rollouts: [v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1]
      routing: [services, subsets]
