apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: none, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: none}}
  template:
    metadata: {labels: {app: none}}
    spec:
      containers: [{name: app, image: "registry.example/none:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: none, namespace: shop, labels: {app: none}}
spec: {selector: {app: none}, ports: [{name: http, port: 80}]}
