apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: orders, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      containers: [{name: app, image: "registry.example/orders:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: orders, namespace: shop, labels: {app: orders}}
spec: {selector: {app: orders}, ports: [{name: http, port: 80}]}
