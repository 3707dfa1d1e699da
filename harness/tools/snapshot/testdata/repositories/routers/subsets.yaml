apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: subsets, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: subsets}}
  template:
    metadata: {labels: {app: subsets}}
    spec:
      containers: [{name: app, image: "registry.example/subsets:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      trafficRouting: {istio: {virtualService: {name: subsets, routes: [primary]}, destinationRule: {name: subsets, stableSubsetName: stable, canarySubsetName: canary}}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: subsets, namespace: shop, labels: {app: subsets}}
spec: {selector: {app: subsets}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: subsets, namespace: shop}
spec:
  hosts: [subsets]
  http:
  - name: primary
    route:
    - {destination: {host: subsets, subset: stable}, weight: 100}
    - {destination: {host: subsets, subset: canary}, weight: 0}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: subsets, namespace: shop}
spec: {host: subsets, subsets: [{name: stable, labels: {app: subsets}}, {name: canary, labels: {app: subsets}}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: subsets-dynamic, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: subsets-dynamic}}
  template:
    metadata: {labels: {app: subsets-dynamic}}
    spec:
      containers: [{name: app, image: "registry.example/subsets-dynamic:1"}]
  strategy:
    canary:
      trafficRouting: {istio: {virtualService: {name: subsets-dynamic, routes: [primary]}, destinationRule: {name: subsets-dynamic, stableSubsetName: stable, canarySubsetName: canary}}}
      dynamicStableScale: true
      steps: [{setWeight: 50}, {pause: {}}, {setWeight: 100}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: subsets-dynamic, namespace: shop, labels: {app: subsets-dynamic}}
spec: {selector: {app: subsets-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: subsets-dynamic, namespace: shop}
spec:
  hosts: [subsets-dynamic]
  http:
  - name: primary
    route:
    - {destination: {host: subsets-dynamic, subset: stable}, weight: 100}
    - {destination: {host: subsets-dynamic, subset: canary}, weight: 0}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: subsets-dynamic, namespace: shop}
spec: {host: subsets-dynamic, subsets: [{name: stable, labels: {app: subsets-dynamic}}, {name: canary, labels: {app: subsets-dynamic}}]}
