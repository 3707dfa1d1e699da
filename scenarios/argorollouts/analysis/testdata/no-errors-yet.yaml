# The service has never had an error, so there is no 5xx series, and the condition does not expect that.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: app
        image: reckon.dev/drill:v1
        ports:
        - {name: http, containerPort: 8080}
  strategy:
    canary:
      stableService: web-stable
      canaryService: web-canary
      trafficRouting:
        nginx: {stableIngress: web}
      steps:
      - setWeight: 10
      - analysis:
          templates:
          - templateName: health
---
apiVersion: v1
kind: Service
metadata: {name: web-stable, namespace: shop, labels: {app: web}}
spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: v1
kind: Service
metadata: {name: web-canary, namespace: shop, labels: {app: web}}
spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: shop}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - {path: /, pathType: Prefix, backend: {service: {name: web-stable, port: {number: 80}}}}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health, namespace: shop}
spec:
  metrics:
  - name: requests
    interval: 30s
    count: 3
    successCondition: result[0] < 0.02
    provider:
      prometheus:
        address: http://127.0.0.1:9090
        query: |
          sum(rate(nginx_ingress_controller_requests{ingress="web",status=~"5.."}[1m]))
          / sum(rate(nginx_ingress_controller_requests{ingress="web"}[1m]))
