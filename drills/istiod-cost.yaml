# What istiod costs: memory and CPU of one replica against connections and endpoints. The
# grid is what the laws of memory are fitted to; the other cells hold them against what
# they were not fitted to. Alone on its machine, in about half an hour.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-cost
  summary: memory and CPU of one istiod with up to 400 proxies and 8,000 endpoints, after a slow ramp, a full push and a burst
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: istiod-cost
    label: grid
    matrix: {endpoints: [0, 500, 2000, 8000], connections: [50, 200, 400]}
  - {name: istiod-cost, label: again, params: {connections: 400}, matrix: {endpoints: [500, 2000]}}
  - {name: istiod-cost, label: own namespace only, params: {scope: namespace, connections: 400}, matrix: {endpoints: [2000, 8000]}}
  - {name: istiod-cost, label: between the points, params: {connections: 300, endpoints: 4000}}
  - {name: istiod-cost, label: usual request limit, params: {connections: 400, requestLimit: 0}, matrix: {endpoints: [2000, 8000]}}
  - {name: istiod-cost, label: memory limit, params: {connections: 400, endpoints: 8000, limit: 512}}
  gate: {claims: fail, guards: report}
