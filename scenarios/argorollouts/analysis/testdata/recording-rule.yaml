# The query reads a recording rule over Linkerd's metrics.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: checkout}
  template:
    metadata:
      labels: {app: checkout}
    spec:
      containers:
      - name: app
        image: reckon.dev/drill:v1
        ports:
        - {name: http, containerPort: 8080}
  strategy:
    canary:
      stableService: checkout-stable
      canaryService: checkout-canary
      trafficRouting:
        istio:
          virtualService: {name: checkout, routes: [primary]}
      steps:
      - setWeight: 10
      - pause: {duration: 1m}
      - analysis:
          templates:
          - templateName: health
          args:
          - {name: service, value: checkout-canary}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health, namespace: shop}
spec:
  args:
  - name: service
  metrics:
  - name: requests
    interval: 30s
    count: 3
    failureLimit: 1
    successCondition: result[0] >= 0.97
    provider:
      prometheus:
        address: http://127.0.0.1:9090
        query: |
          service:availability:ratio1m{dst_service="{{args.service}}"}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: services, namespace: monitoring}
spec:
  groups:
  - name: services
    interval: 20s
    rules:
    - record: service:availability:ratio1m
      expr: sum by (dst_service) (rate(response_total{classification="success"}[1m])) / service:responses:rate1m
    - record: service:responses:rate1m
      expr: sum by (dst_service) (rate(response_total[1m]))
    - {record: unused:up, expr: sum(up)}
    - {alert: Down, expr: up == 0}
