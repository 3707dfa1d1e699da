# Ignores SIGTERM, and is killed at the end of its grace period.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: no-handler
spec:
  replicas: 2
  selector:
    matchLabels:
      app: no-handler
  template:
    metadata:
      labels:
        app: no-handler
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node:1
          command: [/usr/bin/node, /app/plain.js]
          ports:
            - containerPort: 8080
          readinessProbe:
            httpGet:
              path: /
              port: 8080
            periodSeconds: 2
---
apiVersion: v1
kind: Service
metadata:
  name: no-handler
spec:
  selector:
    app: no-handler
  ports:
    - port: 80
      targetPort: 8080
