# Two ways to name a VirtualService of another namespace.
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: short, namespace: web}
spec:
  selector: {matchLabels: {app: short}}
  template: {metadata: {labels: {app: short}}, spec: {containers: [{name: app, image: app}]}}
  strategy:
    canary:
      stableService: short
      canaryService: short-next
      trafficRouting: {istio: {virtualService: {name: short.edge, routes: [main]}}}
      steps: [{setWeight: 30}, {pause: {}}]
---
{apiVersion: v1, kind: Service, metadata: {name: short, namespace: web}, spec: {selector: {app: short}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: short-next, namespace: web}, spec: {selector: {app: short}, ports: [{port: 80}]}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: short, namespace: edge}
spec:
  hosts: [short]
  http: [{name: main, route: [{destination: {host: short}, weight: 100}, {destination: {host: short-next}, weight: 0}]}]
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: long, namespace: web}
spec:
  selector: {matchLabels: {app: long}}
  template: {metadata: {labels: {app: long}}, spec: {containers: [{name: app, image: app}]}}
  strategy:
    canary:
      stableService: long
      canaryService: long-next
      trafficRouting: {istio: {virtualService: {name: long.edge.svc.cluster.local, routes: [main]}}}
      steps: [{setWeight: 30}, {pause: {}}]
---
{apiVersion: v1, kind: Service, metadata: {name: long, namespace: web}, spec: {selector: {app: long}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: long-next, namespace: web}, spec: {selector: {app: long}, ports: [{port: 80}]}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: long, namespace: edge}
spec:
  hosts: [long]
  http: [{name: main, route: [{destination: {host: long}, weight: 100}, {destination: {host: long-next}, weight: 0}]}]
