# The istiod drill on real pods, with the chart's Deployment and PodDisruptionBudget, the Eviction
# API and kube-proxy. Changes to kube-proxy's rules are recorded, because they lag behind pod
# readiness.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-kind
  summary: evicting, scaling and restarting istiod pods
spec:
  cluster: {provider: kind}
  scenarios:
  - {name: istiod-mass-eviction, label: four of six, params: {replicas: 6, connections: 300, evict: 4, how: evict}}
  - {name: istiod-scale-out, label: three to six, params: {replicas: 3, connections: 300, to: 6}}
  - {name: istiod-restart, label: the chart's surge, params: {replicas: 4, connections: 300, maxSurge: 100%}}
  gate: {claims: fail, guards: report}
