apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: analysed, namespace: shop}
spec:
  replicas: 8
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: app, image: "registry.example.com/web:1.2", ports: [{containerPort: 8080}]}
  strategy:
    canary:
      canaryService: web-canary
      stableService: web-stable
      analysis: {templates: [{templateName: errors}], startingStep: 2}
      antiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: {weight: 50}}
      trafficRouting:
        managedRoutes: [{name: beta}]
        istio: {virtualServices: [{name: web, routes: [main]}, {name: web-internal, routes: [main]}]}
      steps:
      - setCanaryScale: {weight: 10}
      - setHeaderRoute: {name: beta, match: [{headerName: x-beta, headerValue: {exact: "1"}}]}
      - analysis: {templates: [{templateName: smoke}], args: [{name: host, value: web-canary}]}
      - setWeight: 25
      - pause: {duration: 1h}
      - setCanaryScale: {matchTrafficWeight: true}
      - setWeight: 75
      - pause: {}
