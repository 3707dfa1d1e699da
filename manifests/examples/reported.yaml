# Rollouts that reproduce upstream issues, for the drill rollouts-reports.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: analysed, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: analysed}}
  template:
    metadata: {labels: {app: analysed}}
    spec:
      containers: [{name: app, image: "reckon.dev/drill:v1"}]
  strategy:
    blueGreen:
      activeService: analysed-active
      previewService: analysed-preview
      scaleDownDelaySeconds: 5
      abortScaleDownDelaySeconds: 5
      prePromotionAnalysis: {templates: [{templateName: smoke-test}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: ping-pong, namespace: shop}
spec:
  replicas: 10
  selector: {matchLabels: {app: ping-pong}}
  template:
    metadata: {labels: {app: ping-pong}}
    spec:
      containers: [{name: app, image: "reckon.dev/drill:v1"}]
  strategy:
    canary:
      pingPong: {pingService: ping, pongService: pong}
      trafficRouting: {istio: {virtualService: {name: ping-pong, routes: [primary]}}}
      scaleDownDelaySeconds: 2
      steps: [{setWeight: 20}, {pause: {}}]
