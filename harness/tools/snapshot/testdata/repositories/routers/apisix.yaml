apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: apisix, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: apisix}}
  template:
    metadata: {labels: {app: apisix}}
    spec:
      containers: [{name: app, image: "registry.example/apisix:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: apisix-stable
      canaryService: apisix-canary
      trafficRouting: {apisix: {route: {name: apisix}}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: apisix-stable, namespace: shop, labels: {app: apisix}}
spec: {selector: {app: apisix}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: apisix-canary, namespace: shop, labels: {app: apisix}}
spec: {selector: {app: apisix}, ports: [{name: http, port: 80}]}
