# An incident at its full size: 20 of 24 istiods gone at once, with 862 proxies. Its
# time is compressed from an age of 15 minutes to one of one. The second cell lets
# each istiod admit two streams a second in place of twenty: less uneven, for more time
# without a control plane. Wants about 4 GiB of memory.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-incident
  summary: 20 of 24 istiods gone at once with 862 proxies, with the usual request limit and with one of two a second
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: istiod-mass-eviction, label: the usual limit, params: {replicas: 24, connections: 862, evict: 20, how: kill, replacedAfter: 20s, connectionAge: 60s}}
  - {name: istiod-mass-eviction, label: two a second, params: {replicas: 24, connections: 862, evict: 20, how: kill, replacedAfter: 20s, connectionAge: 60s, requestLimit: 2}}
  gate: {claims: fail, guards: report}
