# Answers 503 for 12 s, but its readiness probe tests only the port.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tcp-probe
spec:
  replicas: 2
  selector:
    matchLabels:
      app: tcp-probe
  template:
    metadata:
      labels:
        app: tcp-probe
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node:1
          command: [/usr/bin/node, /app/warm.js]
          ports:
            - containerPort: 8080
          readinessProbe:
            tcpSocket:
              port: 8080
            periodSeconds: 2
          lifecycle:
            preStop:
              sleep:
                seconds: 10
---
apiVersion: v1
kind: Service
metadata:
  name: tcp-probe
spec:
  selector:
    app: tcp-probe
  ports:
    - port: 80
      targetPort: 8080
