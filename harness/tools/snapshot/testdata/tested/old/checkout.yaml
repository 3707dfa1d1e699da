apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: checkout}}
  template:
    metadata: {labels: {app: checkout}}
    spec:
      containers: [{name: app, image: "registry.example/checkout:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: checkout-stable
      canaryService: checkout-canary
      trafficRouting: {istio: {virtualService: {name: checkout, routes: [primary]}}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
      scaleDownDelaySeconds: 2
---
apiVersion: v1
kind: Service
metadata: {name: checkout-stable, namespace: shop, labels: {app: checkout}}
spec: {selector: {app: checkout}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: checkout-canary, namespace: shop, labels: {app: checkout}}
spec: {selector: {app: checkout}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: checkout, namespace: shop}
spec:
  hosts: [checkout]
  http:
  - name: primary
    route:
    - {destination: {host: checkout-stable}, weight: 100}
    - {destination: {host: checkout-canary}, weight: 0}
