# An incident at full size: 20 of 24 istiods stop at once, with 862 proxies connected. The maximum
# connection age is shortened from 15 minutes to one. The second cell limits each istiod to 2 new
# streams per second instead of 20, which spreads connections more evenly but leaves proxies
# disconnected for longer. Needs about 4 GiB of memory.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-incident
  summary: losing 20 of 24 istiods with 862 proxies
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: istiod-mass-eviction, label: the usual limit, params: {replicas: 24, connections: 862, evict: 20, how: kill, replacedAfter: 20s, connectionAge: 60s}}
  - {name: istiod-mass-eviction, label: two a second, params: {replicas: 24, connections: 862, evict: 20, how: kill, replacedAfter: 20s, connectionAge: 60s, requestLimit: 2}}
  gate: {claims: fail, guards: report}
