# Serves for 8 s after SIGTERM, and has no preStop hook.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: own-delay
spec:
  replicas: 2
  selector:
    matchLabels:
      app: own-delay
  template:
    metadata:
      labels:
        app: own-delay
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node:1
          command: [/usr/bin/node, /app/delay.js]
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
  name: own-delay
spec:
  selector:
    app: own-delay
  ports:
    - port: 80
      targetPort: 8080
