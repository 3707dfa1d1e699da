apiVersion: apps/v1
kind: Deployment
metadata: {name: mailer, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: mailer}}
  template:
    metadata: {labels: {app: mailer}}
    spec:
      containers: [{name: app, image: "registry.example/mailer:1"}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: mailer, namespace: shop}
spec: {minAvailable: 1, selector: {matchLabels: {app: mailer}}}
