apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: ingress, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: app, image: "registry.example.com/web:1.2", ports: [{containerPort: 8080}]}
  strategy:
    canary:
      canaryService: web-canary
      stableService: web-stable
      trafficRouting: {ingress: {name: web}}
      steps: [{setWeight: 50}, {pause: {}}]
