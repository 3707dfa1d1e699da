# The application exports its own metrics, and a ServiceMonitor scrapes them. Tests fill in the query and the condition.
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
      canaryMetadata:
        labels: {role: canary}
      trafficRouting:
        nginx: {stableIngress: web}
      steps:
      - setWeight: 10
      - analysis:
          templates:
          - templateName: health
          args:
          - {name: hash, valueFrom: {podTemplateHashValue: Latest}}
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
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web, namespace: shop}
spec:
  selector:
    matchLabels: {app: web}
  jobLabel: app
  podTargetLabels: [rollouts-pod-template-hash]
  endpoints:
  - port: http
    interval: 1s
    relabelings:
    - {sourceLabels: [__meta_kubernetes_pod_label_role], targetLabel: track}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: health, namespace: shop}
spec:
  args:
  - name: hash
  metrics:
  - name: requests
    interval: 30s
    count: 3
    successCondition: CONDITION
    provider:
      prometheus:
        address: http://127.0.0.1:9090
        query: |
          QUERY
