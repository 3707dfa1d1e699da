# Other ways for istiod's replicas to come and go: one after the other, and hung in
# place of gone. (An upgrade is istiod-restart with its parameter to.)
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-ways
  summary: istiod is restarted one replica at a time, and hangs in place of ending
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: istiod-restart, label: one at a time, params: {replicas: 4, connections: 300, maxSurge: 25%}}
  - {name: istiod-mass-eviction, label: hung, params: {replicas: 6, connections: 300, evict: 2, how: stop, replacedAfter: 10s}}
  gate: {claims: fail, guards: report}
