apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: shrinking
  namespace: shop
spec:
  replicas: 20
  selector:
    matchLabels: {app: shrinking}
  template:
    metadata:
      labels: {app: shrinking}
    spec:
      containers:
      - {name: app, image: "example.com/shrinking:1"}
  strategy:
    canary:
      canaryService: shrinking-canary
      stableService: shrinking
      trafficRouting: {istio: {virtualService: {name: shrinking}}}
      dynamicStableScale: true
      steps:
      - setWeight: 50
      - pause: {}
---
apiVersion: v1
kind: Service
metadata: {name: shrinking, namespace: shop}
spec: {selector: {app: shrinking}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: shrinking-canary, namespace: shop}
spec: {selector: {app: shrinking}, ports: [{port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shrinking, namespace: shop}
spec:
  hosts: [shrinking]
  http:
  - route:
    - {destination: {host: shrinking}, weight: 100}
    - {destination: {host: shrinking-canary}, weight: 0}
