apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: storefront
  namespace: web
  annotations:
    argocd.argoproj.io/sync-wave: "10"
spec:
  replicas: 4
  rollbackWindow: {revisions: 3}
  progressDeadlineSeconds: 600
  selector: {matchLabels: {app: storefront}}
  strategy:
    canary:
      scaleDownDelaySeconds: 5
      abortScaleDownDelaySeconds: 30
      trafficRouting:
        managedRoutes: [{name: beta-testers}]
        istio:
          virtualService: {name: storefront, routes: [primary]}
          destinationRule: {name: storefront, canarySubsetName: canary, stableSubsetName: stable}
      steps:
        - setCanaryScale: {weight: 25}
        - setHeaderRoute:
            name: beta-testers
            match: [{headerName: x-beta, headerValue: {exact: "1"}}]
        - pause: {}
        - setWeight: 50
        - pause: {duration: 5m}
  template:
    metadata:
      labels: {app: storefront, sidecar.istio.io/inject: "true"}
      annotations: {proxy.istio.io/config: '{"holdApplicationUntilProxyStarts": true}'}
    spec:
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: storefront}}}
      containers:
        - name: storefront
          image: registry.example.com/web/storefront:31
          ports: [{name: http-web, containerPort: 3000}]
          resources: {requests: {cpu: 200m, memory: 256Mi}, limits: {cpu: "1", memory: 512Mi}}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: assets, namespace: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: assets}}
  strategy:
    canary:
      canaryService: assets-canary
      stableService: assets-stable
      dynamicStableScale: true
      trafficRouting: {istio: {virtualServices: [{name: assets}]}}
      canaryMetadata: {labels: {track: canary}}
      stableMetadata: {labels: {track: stable}}
      steps: [{setWeight: 50}, {pause: {duration: 2}}]
  template:
    metadata: {labels: {app: assets}}
    spec:
      containers:
        - {name: nginx, image: "registry.example.com/web/assets:7", ports: [{containerPort: 8080}]}
