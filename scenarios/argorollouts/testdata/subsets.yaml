apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: subsets, namespace: shop}
spec:
  replicas: 12
  rollbackWindow: {revisions: 3}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: app, image: "registry.example.com/web:1.2", ports: [{containerPort: 8080}]}
  strategy:
    canary:
      minPodsPerReplicaSet: 2
      trafficRouting:
        istio:
          virtualService: {name: web, routes: [primary]}
          destinationRule: {name: web, canarySubsetName: canary, stableSubsetName: stable}
      steps: [{setWeight: 10}, {pause: {duration: 5m}}, {setWeight: 25}, {pause: {duration: 5m}}, {setWeight: 50}, {pause: {duration: 5m}}, {setWeight: 100}]
