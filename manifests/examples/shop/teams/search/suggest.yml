apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: suggest
  namespace: search
spec:
  replicas: 2
  selector:
    matchLabels:
      app: suggest
  strategy:
    canary:
      antiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
          weight: 100
      steps: []
  template:
    metadata:
      labels:
        app: suggest
    spec:
      containers:
      - name: suggest
        image: registry.example.com/search/suggest:3
        env:
        - {name: GOMAXPROCS, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
        resources: {limits: {cpu: 500m, memory: 128Mi}}
---
apiVersion: v1
kind: Service
metadata:
  name: suggest
  namespace: search
spec:
  selector: {app: suggest}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: suggest, namespace: search}
spec: {minAvailable: 1, selector: {matchLabels: {app: suggest}}}
