apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: nginx, namespace: shop}
spec:
  replicas: 6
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
      trafficRouting: {nginx: {stableIngress: web}}
      maxSurge: 25%
      maxUnavailable: 0
      steps: [{setWeight: 10}, {pause: {duration: 60}}, {setWeight: 50}, {pause: {}}]
