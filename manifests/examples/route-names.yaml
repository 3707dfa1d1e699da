# Two ways to name a VirtualService of another namespace, for drill rollouts-reports.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: short, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: short}}
  template:
    metadata: {labels: {app: short}}
    spec:
      containers: [{name: app, image: "reckon.dev/drill:v1"}]
  strategy:
    canary:
      canaryService: short-canary
      stableService: short-stable
      trafficRouting: {istio: {virtualService: {name: short.mesh, routes: [primary]}}}
      steps: [{setWeight: 50}, {pause: {}}]
---
{apiVersion: v1, kind: Service, metadata: {name: short-canary, namespace: shop}, spec: {selector: {app: short}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: short-stable, namespace: shop}, spec: {selector: {app: short}, ports: [{port: 80}]}}
---
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: short, namespace: mesh}
spec:
  hosts: [short]
  http:
  - name: primary
    route: [{destination: {host: short-stable.shop}, weight: 100}, {destination: {host: short-canary.shop}, weight: 0}]
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: long, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: long}}
  template:
    metadata: {labels: {app: long}}
    spec:
      containers: [{name: app, image: "reckon.dev/drill:v1"}]
  strategy:
    canary:
      canaryService: long-canary
      stableService: long-stable
      trafficRouting: {istio: {virtualService: {name: long.mesh.svc.cluster.local, routes: [primary]}}}
      steps: [{setWeight: 50}, {pause: {}}]
---
{apiVersion: v1, kind: Service, metadata: {name: long-canary, namespace: shop}, spec: {selector: {app: long}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: long-stable, namespace: shop}, spec: {selector: {app: long}, ports: [{port: 80}]}}
---
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: long, namespace: mesh}
spec:
  hosts: [long]
  http:
  - name: primary
    route: [{destination: {host: long-stable.shop}, weight: 100}, {destination: {host: long-canary.shop}, weight: 0}]
