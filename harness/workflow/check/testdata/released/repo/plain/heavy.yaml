apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: heavy
  namespace: shop
spec:
  replicas: 8
  selector:
    matchLabels: {app: heavy}
  template:
    metadata:
      labels: {app: heavy}
    spec:
      containers:
      - {name: app, image: "example.com/heavy:1"}
  strategy:
    canary:
      canaryService: heavy-canary
      stableService: heavy
      trafficRouting: {istio: {virtualService: {name: heavy}}}
      steps:
      - setWeight: 150
---
apiVersion: v1
kind: Service
metadata: {name: heavy, namespace: shop}
spec: {selector: {app: heavy}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: heavy-canary, namespace: shop}
spec: {selector: {app: heavy}, ports: [{port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: heavy, namespace: shop}
spec:
  hosts: [heavy]
  http:
  - route:
    - {destination: {host: heavy}, weight: 100}
    - {destination: {host: heavy-canary}, weight: 0}
