# Fails its readiness probe at SIGTERM, and serves for 5 s more. It has no preStop hook.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fails-readiness
spec:
  replicas: 2
  selector:
    matchLabels:
      app: fails-readiness
  template:
    metadata:
      labels:
        app: fails-readiness
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node:1
          command: [/usr/bin/node, /app/unready.js]
          ports:
            - containerPort: 8080
          readinessProbe:
            httpGet:
              path: /ready
              port: 8080
            periodSeconds: 2
---
apiVersion: v1
kind: Service
metadata:
  name: fails-readiness
spec:
  selector:
    app: fails-readiness
  ports:
    - port: 80
      targetPort: 8080
