# Closes its listener at SIGTERM, after a preStop hook that sleeps for 10 s.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: closes-sleep
spec:
  replicas: 2
  selector:
    matchLabels:
      app: closes-sleep
  template:
    metadata:
      labels:
        app: closes-sleep
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node:1
          command: [/usr/bin/node, /app/close.js]
          ports:
            - containerPort: 8080
          readinessProbe:
            httpGet:
              path: /
              port: 8080
            periodSeconds: 2
          lifecycle:
            preStop:
              exec:
                command: [/bin/sh, -c, sleep 10]
---
apiVersion: v1
kind: Service
metadata:
  name: closes-sleep
spec:
  selector:
    app: closes-sleep
  ports:
    - port: 80
      targetPort: 8080
