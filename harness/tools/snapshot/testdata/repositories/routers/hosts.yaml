apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: hosts, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: hosts}}
  template:
    metadata: {labels: {app: hosts}}
    spec:
      containers: [{name: app, image: "registry.example/hosts:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: hosts-stable
      canaryService: hosts-canary
      trafficRouting: {istio: {virtualService: {name: hosts, routes: [primary]}}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: hosts-stable, namespace: shop, labels: {app: hosts}}
spec: {selector: {app: hosts}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: hosts-canary, namespace: shop, labels: {app: hosts}}
spec: {selector: {app: hosts}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: hosts, namespace: shop}
spec:
  hosts: [hosts]
  http:
  - name: primary
    route:
    - {destination: {host: hosts-stable}, weight: 100}
    - {destination: {host: hosts-canary}, weight: 0}
