apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: manual, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: manual}}
  template:
    metadata: {labels: {app: manual}}
    spec:
      containers: [{name: app, image: "registry.example/manual:1"}]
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
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: automatic, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: automatic}}
  template:
    metadata: {labels: {app: automatic}}
    spec:
      containers: [{name: app, image: "registry.example/automatic:1"}]
  strategy:
    blueGreen:
      activeService: automatic
      previewService: automatic-preview
      scaleDownDelaySeconds: 0
      maxUnavailable: 3
---
apiVersion: v1
kind: Service
metadata: {name: automatic, namespace: shop, labels: {app: automatic}}
spec: {selector: {app: automatic}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: automatic-preview, namespace: shop, labels: {app: automatic}}
spec: {selector: {app: automatic}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: verified, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: verified}}
  template:
    metadata: {labels: {app: verified}}
    spec:
      containers: [{name: app, image: "registry.example/verified:1"}]
  strategy:
    blueGreen:
      activeService: verified
      previewService: verified-preview
      postPromotionAnalysis: {templates: [{templateName: verified}]}
      scaleDownDelaySeconds: 1
---
apiVersion: v1
kind: Service
metadata: {name: verified, namespace: shop, labels: {app: verified}}
spec: {selector: {app: verified}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: verified-preview, namespace: shop, labels: {app: verified}}
spec: {selector: {app: verified}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: verified, namespace: shop}
spec:
  metrics:
  - name: verified
    interval: 30s
    count: 3
    successCondition: len(result) == 0 || isNaN(result[0]) || result[0] < 0.01
    provider:
      prometheus:
        address: http://prometheus.monitoring:9090
        query: sum(rate(http_requests_total{app="verified",code=~"5.."}[2m])) / sum(rate(http_requests_total{app="verified"}[2m]))
