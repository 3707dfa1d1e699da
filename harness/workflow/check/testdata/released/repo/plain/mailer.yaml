apiVersion: apps/v1
kind: Deployment
metadata: {name: mailer, namespace: shop}
spec:
  replicas: 2
  strategy:
    rollingUpdate:
      maxUnavailable: 100%
  selector:
    matchLabels: {app: mailer}
  template:
    metadata:
      labels: {app: mailer}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
      - name: app
        image: example.com/mailer:1
        lifecycle: {preStop: {sleep: {seconds: 10}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: mailer, namespace: shop}
spec:
  minAvailable: 2
  selector:
    matchLabels: {app: mailer}
