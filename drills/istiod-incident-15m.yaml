# istiod-incident in real time. The maximum connection age is 15 minutes, so the run takes 20 to 25
# minutes.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-incident-15m
  summary: losing 19 of 24 istiods, in real time (35 minutes)
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: istiod-mass-eviction, label: real time, params: {replicas: 24, connections: 862, evict: 19, how: kill, replacedAfter: 25s, connectionAge: 15m}}
  gate: {claims: fail, guards: report}
