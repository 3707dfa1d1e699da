apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: gateway, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: gateway}}
  template:
    metadata: {labels: {app: gateway}}
    spec:
      containers: [{name: app, image: "registry.example/gateway:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: gateway-stable
      canaryService: gateway-canary
      trafficRouting: {plugins: {argoproj-labs/gatewayAPI: {httpRoute: gateway, namespace: shop}}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: gateway-stable, namespace: shop, labels: {app: gateway}}
spec: {selector: {app: gateway}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: gateway-canary, namespace: shop, labels: {app: gateway}}
spec: {selector: {app: gateway}, ports: [{name: http, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: gateway, namespace: shop}
spec:
  parentRefs: [{name: edge}]
  rules: [{backendRefs: [{name: gateway-stable, port: 80, weight: 100}, {name: gateway-canary, port: 80, weight: 0}]}]
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: gateway-dynamic, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: gateway-dynamic}}
  template:
    metadata: {labels: {app: gateway-dynamic}}
    spec:
      containers: [{name: app, image: "registry.example/gateway-dynamic:1"}]
  strategy:
    canary:
      stableService: gateway-dynamic-stable
      canaryService: gateway-dynamic-canary
      trafficRouting: {plugins: {argoproj-labs/gatewayAPI: {httpRoute: gateway-dynamic, namespace: shop}}}
      dynamicStableScale: true
      steps: [{setWeight: 50}, {pause: {}}, {setWeight: 100}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: gateway-dynamic-stable, namespace: shop, labels: {app: gateway-dynamic}}
spec: {selector: {app: gateway-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: gateway-dynamic-canary, namespace: shop, labels: {app: gateway-dynamic}}
spec: {selector: {app: gateway-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: gateway-dynamic, namespace: shop}
spec:
  parentRefs: [{name: edge}]
  rules: [{backendRefs: [{name: gateway-dynamic-stable, port: 80, weight: 100}, {name: gateway-dynamic-canary, port: 80, weight: 0}]}]
