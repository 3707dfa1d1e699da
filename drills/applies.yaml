# Side effects of `kubectl apply` or a chart upgrade: on the replica count that an autoscaler chose,
# and on pods that a PodDisruptionBudget seems to protect.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: applies
  summary: kubectl apply with an autoscaler or a shared PodDisruptionBudget
spec:
  cluster: {provider: embedded}
  parallel: 2
  scenarios:
  - name: autoscaled-apply
    matrix: {field: [kept, removed, absent]}
  - {name: shared-budget, label: one pod each}
  - {name: shared-budget, label: room for one more, params: {replicas: 3, minAvailable: 3}}
  gate: {claims: fail, guards: report}
