apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: till
  namespace: shop
spec:
  replicas: 8
  rollbackWindow: {revisions: 3}
  selector:
    matchLabels: {app: till}
  template:
    metadata:
      labels: {app: till}
    spec:
      containers:
      - {name: app, image: "example.com/till:1"}
  strategy:
    canary:
      canaryService: till-canary
      stableService: till
      trafficRouting: {istio: {virtualService: {name: till}}}
      steps:
      - setWeight: 5
      - setWeight: 100
---
apiVersion: v1
kind: Service
metadata: {name: till, namespace: shop}
spec: {selector: {app: till}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: till-canary, namespace: shop}
spec: {selector: {app: till}, ports: [{port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: till, namespace: shop}
spec:
  hosts: [till]
  http:
  - route:
    - {destination: {host: till}, weight: 100}
    - {destination: {host: till-canary}, weight: 0}
