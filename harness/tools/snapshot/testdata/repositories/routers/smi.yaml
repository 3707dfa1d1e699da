apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: smi, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: smi}}
  template:
    metadata: {labels: {app: smi}}
    spec:
      containers: [{name: app, image: "registry.example/smi:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: smi-stable
      canaryService: smi-canary
      trafficRouting: {smi: {rootService: smi, trafficSplitName: smi}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: smi-stable, namespace: shop, labels: {app: smi}}
spec: {selector: {app: smi}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: smi-canary, namespace: shop, labels: {app: smi}}
spec: {selector: {app: smi}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: smi, namespace: shop, labels: {app: smi}}
spec: {selector: {app: smi}, ports: [{name: http, port: 80}]}
---
apiVersion: split.smi-spec.io/v1alpha1
kind: TrafficSplit
metadata: {name: smi, namespace: shop}
spec: {service: smi, backends: [{service: smi-stable, weight: 100}, {service: smi-canary, weight: 0}]}
