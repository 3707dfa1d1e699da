# The incident of istiod-incident at its own time scale: the age of a connection is
# 15 minutes, so the run takes about 20.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-incident-15m
  summary: 19 of 24 istiods gone with 862 proxies, at the incident's own age of 15 minutes (takes 25 minutes)
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: istiod-mass-eviction, label: real time, params: {replicas: 24, connections: 862, evict: 19, how: kill, replacedAfter: 25s, connectionAge: 15m}}
  gate: {claims: fail, guards: report}
