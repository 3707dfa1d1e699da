apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: fine-grained
  namespace: shop
spec:
  replicas: 8
  selector:
    matchLabels: {app: fine-grained}
  template:
    metadata:
      labels: {app: fine-grained}
    spec:
      containers:
      - {name: app, image: "example.com/fine-grained:1"}
  strategy:
    canary:
      canaryService: fine-grained-canary
      stableService: fine-grained
      trafficRouting: {maxTrafficWeight: 1000, plugins: {example/router: {}}}
      steps:
      - setWeight: 5
---
apiVersion: v1
kind: Service
metadata: {name: fine-grained, namespace: shop}
spec: {selector: {app: fine-grained}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: fine-grained-canary, namespace: shop}
spec: {selector: {app: fine-grained}, ports: [{port: 80}]}
