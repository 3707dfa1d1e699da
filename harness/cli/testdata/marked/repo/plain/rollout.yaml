apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: pay
  namespace: shop
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: '{"env": "hushLastApplied"}'
    kapp.k14s.io/original: '{"env": "hushKappCopy"}'
spec:
  replicas: 2
  selector: {matchLabels: {app: pay}}
  rollbackWindow: {revisions: 3}
  template:
    metadata: {labels: {app: pay}}
    spec:
      initContainers:
      - {name: migrate, image: "shop/pay:1", args: [hushInitArg]}
      containers:
      - name: app
        image: shop/pay:1
        ports: [{name: http, containerPort: 8080}]
        envFrom: [{configMapRef: {name: pay}}, {secretRef: {name: pay}}]
        readinessProbe:
          httpGet: {port: 8080, httpHeaders: [{name: X-Probe, value: hushProbeHeader}]}
        livenessProbe:
          exec: {command: [check, hushProbeCommand]}
        lifecycle:
          postStart:
            httpGet: {port: 8080, httpHeaders: [{name: X-Hook, value: hushHookHeader}]}
          preStop:
            exec: {command: [/bin/sh, -c, drain hushHookCommand; sleep 45]}
        command: [serve, hushCommand]
        args: [--token=hushArg]
        env:
        - name: PASSWORD
          value: hushVariable
  strategy:
    canary:
      canaryService: pay-canary
      stableService: pay
      trafficRouting:
        managedRoutes: [{name: beta}]
        istio: {virtualService: {name: pay, routes: [primary]}}
      steps:
      - setWeight: 50
      - setHeaderRoute: {name: beta, match: [{headerName: x-beta, headerValue: {exact: hushStepHeader}}]}
      - analysis:
          templates: [{templateName: pay}]
          args: [{name: token, value: hushAnalysisArg}]
      - setWeight: 100
---
apiVersion: v1
kind: Service
metadata: {name: pay, namespace: shop}
spec: {selector: {app: pay}, ports: [{name: http, port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: pay-canary, namespace: shop}
spec: {selector: {app: pay}, ports: [{name: http, port: 80, targetPort: 8080}]}
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata: {name: pay, namespace: shop}
spec:
  hosts: [pay]
  http:
  - name: partner
    match: [{headers: {x-partner: {exact: hushMatchedHeader}}}]
    route: [{destination: {host: pay}}]
  - name: primary
    headers: {request: {set: {x-upstream: hushSetHeader}}}
    route:
    - {destination: {host: pay}, weight: 100}
    - {destination: {host: pay-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: pay, namespace: shop}
spec:
  args:
  - name: token
  - name: key
    value: hushTemplateArg
  metrics:
  - name: errors
    successCondition: result[0] < 0.05
    provider:
      prometheus:
        address: http://user:hushAddress@127.0.0.1:1
        headers: [{key: X-Scope, value: hushPrometheusHeader}]
        authentication: {oauth2: {tokenUrl: "http://127.0.0.1:1", clientId: a, clientSecret: hushClientSecret}}
        query: sum(rate(http_requests_total{code="500"}[1m]))
  - name: web
    successCondition: result == true
    provider:
      web:
        url: http://127.0.0.1:1/?key=hushQuery
        method: POST
        headers: [{key: Authorization, value: "hushWebHeader {{args.token}} {{args.key}}"}]
        body: hushBody
  - name: job
    provider:
      job:
        spec:
          template:
            spec:
              restartPolicy: Never
              containers: [{name: test, image: "shop/test:1", env: [{name: A, value: hushJobProvider}]}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: pay, namespace: shop}
data: {URL: hushConfigMap}
binaryData: {KEY: aHVzaEJpbmFyeURhdGE=}
---
apiVersion: v1
kind: Secret
metadata: {name: pay, namespace: shop}
immutable: true
stringData: {A: hushStringData}
data: {B: aHVzaFNlY3JldERhdGE=}
