# The same rollback on every version group that the model tells apart, with
# both kinds of routing.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-versions
  summary: the rollback on Argo Rollouts v1.7.2, v1.8.2, v1.8.3, v1.9.2 and v1.10.1, by Services and by subsets
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollback-window
    matrix:
      argo-rollouts: [v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1]
      routing: [services, subsets]
