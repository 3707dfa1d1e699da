# What becomes of the connections to istiod when its replicas come and go: 15 runs
# that hold real istiods against the connection model.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod
  summary: istiod loses six of eight replicas, doubles from three, and is restarted, with hundreds of proxies connected
spec:
  cluster: {provider: embedded}
  repeat: 5
  scenarios:
  - {name: istiod-mass-eviction, label: six of eight, params: {replicas: 8, connections: 400, evict: 6, how: kill, replacedAfter: 10s}}
  - {name: istiod-scale-out, label: three to six, params: {replicas: 3, connections: 300, to: 6}}
  - {name: istiod-restart, label: all at once, params: {replicas: 4, connections: 300, maxSurge: 100%}}
  gate: {claims: fail, guards: report}
