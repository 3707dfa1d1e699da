# A rolling restart of istiod, and replicas that hang instead of exiting. To test an upgrade, run
# the scenario istiod-restart with its parameter `to`.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-ways
  summary: rolling restarts and hung replicas of istiod
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: istiod-restart, label: one at a time, params: {replicas: 4, connections: 300, maxSurge: 25%}}
  - {name: istiod-mass-eviction, label: hung, params: {replicas: 6, connections: 300, evict: 2, how: stop, replacedAfter: 10s}}
  gate: {claims: fail, guards: report}
