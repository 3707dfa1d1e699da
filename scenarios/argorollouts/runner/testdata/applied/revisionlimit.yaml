apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: pay, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: pay}}
  strategy:
    blueGreen: {activeService: pay, previewService: pay-preview, scaleDownDelaySeconds: 30, scaleDownDelayRevisionLimit: 1}
  template:
    metadata: {labels: {app: pay}}
    spec:
      containers: [{name: app, image: "registry.example/pay:1"}]
