apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: basic, namespace: shop}
spec:
  replicas: 5
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: app, image: "registry.example.com/web:1.2", ports: [{containerPort: 8080}]}
  strategy:
    canary:
      maxSurge: "25%"
      maxUnavailable: 0
      steps: [{setWeight: 20}, {pause: {}}, {setWeight: 40}, {pause: {duration: 10}}, {setWeight: 60}, {pause: {duration: 10}}]
