# What one `kubectl apply`, or one upgrade of a chart, does beside the new version: to the
# replicas that an autoscaler chose, and to pods that a budget seems to protect.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: applies
  summary: an apply over an autoscaler's replicas, and over StatefulSets under one budget
spec:
  cluster: {provider: embedded}
  parallel: 2
  scenarios:
  - name: autoscaled-apply
    matrix: {field: [kept, removed, absent]}
  - {name: shared-budget, label: one pod each}
  - {name: shared-budget, label: room for one more, params: {replicas: 3, minAvailable: 3}}
  gate: {claims: fail, guards: report}
