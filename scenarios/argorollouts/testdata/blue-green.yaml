apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: search, namespace: shop}
spec:
  replicas: 6
  selector: {matchLabels: {app: search}}
  strategy:
    blueGreen:
      activeService: search
      previewService: search-preview
      autoPromotionEnabled: false
      scaleDownDelaySeconds: 600
      prePromotionAnalysis:
        templates: [{templateName: smoke}]
  template:
    metadata: {labels: {app: search}}
    spec:
      containers:
      - {name: app, image: "registry.example.com/shop/search:1.2", ports: [{containerPort: 9200}]}
---
apiVersion: v1
kind: Service
metadata: {name: search, namespace: shop}
spec: {selector: {app: search}, ports: [{port: 80}]}
