apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: shrinking, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: shrinking}}
  template:
    metadata: {labels: {app: shrinking}}
    spec:
      containers: [{name: app, image: "registry.example/shrinking:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: shrinking-stable
      canaryService: shrinking-canary
      trafficRouting: {istio: {virtualService: {name: shrinking, routes: [primary]}}}
      dynamicStableScale: true
      analysis: {templates: [{templateName: errors}]}
      steps: [{setWeight: 50}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: shrinking-stable, namespace: shop, labels: {app: shrinking}}
spec: {selector: {app: shrinking}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: shrinking-canary, namespace: shop, labels: {app: shrinking}}
spec: {selector: {app: shrinking}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shrinking, namespace: shop}
spec:
  hosts: [shrinking]
  http:
  - name: primary
    route:
    - {destination: {host: shrinking-stable}, weight: 100}
    - {destination: {host: shrinking-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: errors, namespace: shop}
spec:
  metrics:
  - name: errors
    interval: 30s
    successCondition: result[0] < 0.01
    failureCondition: result[0] > 0.1
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="shrinking-canary",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="shrinking-canary"}[2m]))
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: single, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: single}}
  template:
    metadata: {labels: {app: single}}
    spec:
      containers: [{name: app, image: "registry.example/single:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      trafficRouting: {istio: {virtualService: {name: single, routes: [primary]}, destinationRule: {name: single, stableSubsetName: stable, canarySubsetName: canary}}}
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: single, namespace: shop, labels: {app: single}}
spec: {selector: {app: single}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: single, namespace: shop}
spec:
  hosts: [single]
  http:
  - name: primary
    route:
    - {destination: {host: single, subset: stable}, weight: 100}
    - {destination: {host: single, subset: canary}, weight: 0}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: single, namespace: shop}
spec: {host: single, subsets: [{name: stable, labels: {app: single}}, {name: canary, labels: {app: single}}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: manual, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: manual}}
  template:
    metadata: {labels: {app: manual}}
    spec:
      containers: [{name: app, image: "registry.example/manual:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    blueGreen:
      activeService: manual
      previewService: manual-preview
      autoPromotionEnabled: false
      previewReplicaCount: 1
---
apiVersion: v1
kind: Service
metadata: {name: manual, namespace: shop, labels: {app: manual}}
spec: {selector: {app: manual}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: manual-preview, namespace: shop, labels: {app: manual}}
spec: {selector: {app: manual}, ports: [{name: http, port: 80}]}
