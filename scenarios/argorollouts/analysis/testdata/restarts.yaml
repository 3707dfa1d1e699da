# The analysis reads only the restarts of the new pods.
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
          - {name: hash, valueFrom: {podTemplateHashValue: Latest}}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health, namespace: shop}
spec:
  args:
  - name: hash
  metrics:
  - name: restarts
    interval: 30s
    count: 3
    failureLimit: 1
    successCondition: result[0] == 0
    provider:
      prometheus:
        address: http://127.0.0.1:9090
        query: |
          sum(kube_pod_container_status_restarts_total{namespace="shop",pod=~"checkout-{{args.hash}}-.*"})
