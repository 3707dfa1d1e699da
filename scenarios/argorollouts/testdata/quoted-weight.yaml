apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: quoted, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: app, image: "registry.example.com/web:1.2", ports: [{containerPort: 8080}]}
  strategy:
    canary: {steps: [{setWeight: "20"}]}
