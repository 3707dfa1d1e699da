apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: scraped, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: scraped}}
  template:
    metadata: {labels: {app: scraped}}
    spec:
      containers: [{name: app, image: "registry.example/scraped:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: scraped-stable
      canaryService: scraped-canary
      trafficRouting: {istio: {virtualService: {name: scraped, routes: [primary]}}}
      steps: [{setWeight: 5}, {analysis: {templates: [{templateName: scraped}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: scraped-stable, namespace: shop, labels: {app: scraped}}
spec: {selector: {app: scraped}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: scraped-canary, namespace: shop, labels: {app: scraped}}
spec: {selector: {app: scraped}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: scraped, namespace: shop}
spec:
  hosts: [scraped]
  http:
  - name: primary
    route:
    - {destination: {host: scraped-stable}, weight: 100}
    - {destination: {host: scraped-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: scraped, namespace: shop}
spec:
  metrics:
  - name: scraped
    interval: 30s
    count: 3
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{service="scraped-canary",code=~"5.."}[1m])) or vector(0)
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: scraped, namespace: shop}
spec: {selector: {matchLabels: {app: scraped}}, endpoints: [{port: http, interval: 60s}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: by-pod, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: by-pod}}
  template:
    metadata: {labels: {app: by-pod}}
    spec:
      containers: [{name: app, image: "registry.example/by-pod:1", ports: [{name: http, containerPort: 8080}]}]
  strategy:
    canary:
      canaryMetadata: {labels: {role: canary}}
      steps: [{setWeight: 25}, {analysis: {templates: [{templateName: by-pod}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: by-pod, namespace: shop, labels: {app: by-pod}}
spec: {selector: {app: by-pod}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: by-pod, namespace: shop}
spec:
  metrics:
  - name: by-pod
    interval: 30s
    count: 3
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{job="shop/by-pod",role="canary",code=~"5.."}[2m]))
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: by-pod, namespace: shop}
spec: {selector: {matchLabels: {app: by-pod}}, podMetricsEndpoints: [{port: http}]}
