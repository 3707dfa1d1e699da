apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: background, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: background}}
  template:
    metadata: {labels: {app: background}}
    spec:
      containers: [{name: app, image: "registry.example/background:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: background-stable
      canaryService: background-canary
      trafficRouting: {istio: {virtualService: {name: background, routes: [primary]}}}
      analysis: {templates: [{templateName: background}]}
      steps: [{setWeight: 50}, {pause: {duration: 5m}}, {setWeight: 100}, {pause: {duration: 5m}}]
---
apiVersion: v1
kind: Service
metadata: {name: background-stable, namespace: shop, labels: {app: background}}
spec: {selector: {app: background}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: background-canary, namespace: shop, labels: {app: background}}
spec: {selector: {app: background}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: background, namespace: shop}
spec:
  hosts: [background]
  http:
  - name: primary
    route:
    - {destination: {host: background-stable}, weight: 100}
    - {destination: {host: background-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: background, namespace: shop}
spec:
  metrics:
  - name: background
    interval: 30s
    successCondition: result[0] < 0.01
    failureCondition: result[0] > 0.1
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="background-canary",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="background-canary"}[2m]))
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: experiment, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: experiment}}
  template:
    metadata: {labels: {app: experiment}}
    spec:
      containers: [{name: app, image: "registry.example/experiment:1"}]
  strategy:
    canary:
      steps: [{experiment: {duration: 1m, templates: [{name: canary, specRef: canary}], analyses: [{name: errors, templateName: experiment}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: experiment, namespace: shop, labels: {app: experiment}}
spec: {selector: {app: experiment}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: experiment, namespace: shop}
spec:
  metrics:
  - name: experiment
    interval: 1m
    initialDelay: 2m
    failureLimit: 2
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="experiment-canary",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="experiment-canary"}[2m]))
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: previewed, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: previewed}}
  template:
    metadata: {labels: {app: previewed}}
    spec:
      containers: [{name: app, image: "registry.example/previewed:1"}]
  strategy:
    blueGreen:
      activeService: previewed
      previewService: previewed-preview
      prePromotionAnalysis: {templates: [{templateName: previewed}]}
---
apiVersion: v1
kind: Service
metadata: {name: previewed, namespace: shop, labels: {app: previewed}}
spec: {selector: {app: previewed}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: previewed-preview, namespace: shop, labels: {app: previewed}}
spec: {selector: {app: previewed}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: previewed, namespace: shop}
spec:
  metrics:
  - name: previewed
    interval: 30s
    count: 3
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="previewed-preview",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="previewed-preview"}[2m]))
