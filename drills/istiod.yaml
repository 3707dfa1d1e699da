# How proxy connections move when istiod replicas are added and removed. The 15 runs compare real
# istiods with the connection model.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod
  summary: proxy connections when istiod fails, scales or restarts
spec:
  cluster: {provider: embedded}
  repeat: 5
  scenarios:
  - {name: istiod-mass-eviction, label: six of eight, params: {replicas: 8, connections: 400, evict: 6, how: kill, replacedAfter: 10s}}
  - {name: istiod-scale-out, label: three to six, params: {replicas: 3, connections: 300, to: 6}}
  - {name: istiod-restart, label: all at once, params: {replicas: 4, connections: 300, maxSurge: 100%}}
  gate: {claims: fail, guards: report}
