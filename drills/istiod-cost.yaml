# Memory and CPU of one istiod replica by number of connections and endpoints. The memory model is
# fitted to the grid of cells, and the other cells validate it. Run it on an otherwise idle machine.
# It takes about half an hour.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-cost
  summary: istiod's memory and CPU by proxies and endpoints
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
