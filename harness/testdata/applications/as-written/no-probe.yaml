# Listens after 12 s, and has no readiness probe.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: no-probe
spec:
  replicas: 2
  selector:
    matchLabels:
      app: no-probe
  template:
    metadata:
      labels:
        app: no-probe
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node:1
          command: [/usr/bin/node, /app/slow.js]
          ports:
            - containerPort: 8080
          lifecycle:
            preStop:
              sleep:
                seconds: 10
---
apiVersion: v1
kind: Service
metadata:
  name: no-probe
spec:
  selector:
    app: no-probe
  ports:
    - port: 80
      targetPort: 8080
