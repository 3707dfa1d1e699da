apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: traefik, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      containers: [{name: app, image: "registry.example/traefik:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: traefik-stable
      canaryService: traefik-canary
      trafficRouting: {traefik: {weightedTraefikServiceName: traefik}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: traefik-stable, namespace: shop, labels: {app: traefik}}
spec: {selector: {app: traefik}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: traefik-canary, namespace: shop, labels: {app: traefik}}
spec: {selector: {app: traefik}, ports: [{name: http, port: 80}]}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: traefik, namespace: shop}
spec: {weighted: {services: [{name: traefik-stable, port: 80, weight: 100}, {name: traefik-canary, port: 80, weight: 0}]}}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: traefik, namespace: shop}
spec: {routes: [{kind: Rule, match: "Host(`traefik.example.com`)", services: [{name: traefik, kind: TraefikService}]}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: traefik-dynamic, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: traefik-dynamic}}
  template:
    metadata: {labels: {app: traefik-dynamic}}
    spec:
      containers: [{name: app, image: "registry.example/traefik-dynamic:1"}]
  strategy:
    canary:
      stableService: traefik-dynamic-stable
      canaryService: traefik-dynamic-canary
      trafficRouting: {traefik: {weightedTraefikServiceName: traefik-dynamic}}
      dynamicStableScale: true
      steps: [{setWeight: 50}, {pause: {}}, {setWeight: 100}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: traefik-dynamic-stable, namespace: shop, labels: {app: traefik-dynamic}}
spec: {selector: {app: traefik-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: traefik-dynamic-canary, namespace: shop, labels: {app: traefik-dynamic}}
spec: {selector: {app: traefik-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: traefik-dynamic, namespace: shop}
spec: {weighted: {services: [{name: traefik-dynamic-stable, port: 80, weight: 100}, {name: traefik-dynamic-canary, port: 80, weight: 0}]}}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: traefik-dynamic, namespace: shop}
spec: {routes: [{kind: Rule, match: "Host(`traefik-dynamic.example.com`)", services: [{name: traefik-dynamic, kind: TraefikService}]}]}
