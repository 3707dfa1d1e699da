apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: no-range, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: no-range}}
  template:
    metadata: {labels: {app: no-range}}
    spec:
      containers: [{name: app, image: "registry.example/no-range:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: no-range-stable
      canaryService: no-range-canary
      trafficRouting: {istio: {virtualService: {name: no-range, routes: [primary]}}}
      steps: [{setWeight: 5}, {analysis: {templates: [{templateName: no-range}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: no-range-stable, namespace: shop, labels: {app: no-range}}
spec: {selector: {app: no-range}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: no-range-canary, namespace: shop, labels: {app: no-range}}
spec: {selector: {app: no-range}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: no-range, namespace: shop}
spec:
  hosts: [no-range]
  http:
  - name: primary
    route:
    - {destination: {host: no-range-stable}, weight: 100}
    - {destination: {host: no-range-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: no-range, namespace: shop}
spec:
  metrics:
  - name: no-range
    interval: 30s
    count: 3
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: rate(http_requests_total)
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: never-fails, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: never-fails}}
  template:
    metadata: {labels: {app: never-fails}}
    spec:
      containers: [{name: app, image: "registry.example/never-fails:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: never-fails-stable
      canaryService: never-fails-canary
      trafficRouting: {istio: {virtualService: {name: never-fails, routes: [primary]}}}
      steps: [{setWeight: 5}, {analysis: {templates: [{templateName: never-fails}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: never-fails-stable, namespace: shop, labels: {app: never-fails}}
spec: {selector: {app: never-fails}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: never-fails-canary, namespace: shop, labels: {app: never-fails}}
spec: {selector: {app: never-fails}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: never-fails, namespace: shop}
spec:
  hosts: [never-fails]
  http:
  - name: primary
    route:
    - {destination: {host: never-fails-stable}, weight: 100}
    - {destination: {host: never-fails-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: never-fails, namespace: shop}
spec:
  metrics:
  - name: never-fails
    interval: 30s
    count: 3
    failureLimit: 3
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="never-fails-canary",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="never-fails-canary"}[2m]))
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: diluted, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: diluted}}
  template:
    metadata: {labels: {app: diluted}}
    spec:
      containers: [{name: app, image: "registry.example/diluted:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: diluted-stable
      canaryService: diluted-canary
      trafficRouting: {istio: {virtualService: {name: diluted, routes: [primary]}}}
      steps: [{setWeight: 5}, {analysis: {templates: [{templateName: diluted}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: diluted-stable, namespace: shop, labels: {app: diluted}}
spec: {selector: {app: diluted}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: diluted-canary, namespace: shop, labels: {app: diluted}}
spec: {selector: {app: diluted}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: diluted, namespace: shop}
spec:
  hosts: [diluted]
  http:
  - name: primary
    route:
    - {destination: {host: diluted-stable}, weight: 100}
    - {destination: {host: diluted-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: diluted, namespace: shop}
spec:
  metrics:
  - name: diluted
    interval: 30s
    count: 3
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.1
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="diluted",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="diluted"}[2m]))
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: misspelt, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: misspelt}}
  template:
    metadata: {labels: {app: misspelt}}
    spec:
      containers: [{name: app, image: "registry.example/misspelt:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: misspelt-stable
      canaryService: misspelt-canary
      trafficRouting: {istio: {virtualService: {name: misspelt, routes: [primary]}}}
      steps: [{setWeight: 5}, {analysis: {templates: [{templateName: misspelt}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: misspelt-stable, namespace: shop, labels: {app: misspelt}}
spec: {selector: {app: misspelt}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: misspelt-canary, namespace: shop, labels: {app: misspelt}}
spec: {selector: {app: misspelt}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: misspelt, namespace: shop}
spec:
  hosts: [misspelt]
  http:
  - name: primary
    route:
    - {destination: {host: misspelt-stable}, weight: 100}
    - {destination: {host: misspelt-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: misspelt, namespace: shop}
spec:
  metrics:
  - name: misspelt
    interval: 30s
    count: 3
    successCondition: reslt[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="misspelt-canary",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="misspelt-canary"}[2m]))
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: no-data, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: no-data}}
  template:
    metadata: {labels: {app: no-data}}
    spec:
      containers: [{name: app, image: "registry.example/no-data:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: no-data-stable
      canaryService: no-data-canary
      trafficRouting: {istio: {virtualService: {name: no-data, routes: [primary]}}}
      steps: [{setWeight: 5}, {analysis: {templates: [{templateName: no-data}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: no-data-stable, namespace: shop, labels: {app: no-data}}
spec: {selector: {app: no-data}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: no-data-canary, namespace: shop, labels: {app: no-data}}
spec: {selector: {app: no-data}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: no-data, namespace: shop}
spec:
  hosts: [no-data]
  http:
  - name: primary
    route:
    - {destination: {host: no-data-stable}, weight: 100}
    - {destination: {host: no-data-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: no-data, namespace: shop}
spec:
  metrics:
  - name: no-data
    interval: 30s
    count: 3
    successCondition: result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="no-data-canary",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="no-data-canary"}[2m]))
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: no-traffic, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: no-traffic}}
  template:
    metadata: {labels: {app: no-traffic}}
    spec:
      containers: [{name: app, image: "registry.example/no-traffic:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: no-traffic-stable
      canaryService: no-traffic-canary
      trafficRouting: {istio: {virtualService: {name: no-traffic, routes: [primary]}}}
      steps: [{setWeight: 5}, {analysis: {templates: [{templateName: no-traffic}]}}]
---
apiVersion: v1
kind: Service
metadata: {name: no-traffic-stable, namespace: shop, labels: {app: no-traffic}}
spec: {selector: {app: no-traffic}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: no-traffic-canary, namespace: shop, labels: {app: no-traffic}}
spec: {selector: {app: no-traffic}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: no-traffic, namespace: shop}
spec:
  hosts: [no-traffic]
  http:
  - name: primary
    route:
    - {destination: {host: no-traffic-stable}, weight: 100}
    - {destination: {host: no-traffic-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: no-traffic, namespace: shop}
spec:
  metrics:
  - name: no-traffic
    interval: 30s
    count: 3
    successCondition: len(result) == 0 || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="no-traffic-canary",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="no-traffic-canary"}[2m]))
